//! Detects when the work that a node has caused is done (`src/service/runtime/node/waves.ts`). This
//! is the echo algorithm (Chang, 1982), restricted to the links that carry traffic. Half of the
//! members of each role are enough, so that a slow minority holds nobody up.

use super::Node;
use crate::clock::Time;
use crate::manifest::Manifest;
use crate::wire::control::{Probe, Signal, WaveId};
use std::collections::BTreeMap;

/// Who waits for the end of a wave.
#[derive(Clone, Copy)]
pub enum Waiter {
    /// This node's admission control, for the measurement with this number.
    Admission { number: u64, began: Time },
    /// The peer that sent a probe on the connection with this number.
    Peer { connection: u64, id: WaveId },
}

struct Wave {
    /// The first probe of the wave that reached this node.
    first: Probe,
    /// The bytes sent to each node, and the number of replies to clients, up to that time.
    sent_bytes: Vec<u64>,
    replies: u64,
    awaited: Vec<usize>,
    unanswered: Vec<usize>,
    waiters: Vec<Waiter>,
    has_replied: bool,
}

impl Wave {
    fn is_done(&self, manifest: &Manifest) -> bool {
        self.unanswered.iter().map(|&node| &manifest.nodes[node]).all(|late| {
            2 * manifest.count_members(&self.unanswered, late)
                <= manifest.count_members(&self.awaited, late)
        })
    }
}

#[derive(PartialEq)]
enum Silence {
    Probed,
    /// A wave was abandoned meanwhile, so later waves do not wait for this peer.
    Stopped,
}

#[derive(Default)]
pub struct Waves {
    /// The latest wave of each origin. It replaces an unfinished one, so nothing needs to expire.
    latest: BTreeMap<u32, Wave>,
    /// The peers that owe a pong.
    silent: BTreeMap<usize, Silence>,
}

impl Waves {
    pub fn handle_pong(&mut self, peer: usize) {
        self.silent.remove(&peer);
    }
}

impl Node {
    /// Passes a probe on with the next flush. The wave may never end, so its origin needs a timeout.
    pub(super) fn handle_probe(&mut self, probe: Probe, waiter: Waiter) {
        let mut wave = match self.waves.latest.remove(&probe.id.origin) {
            Some(known) if probe.id <= known.first.id => known,
            previous => self.spread(probe, previous),
        };
        // A probe from further along may have come round a cycle, and would wait for itself.
        let is_answered = probe.id < wave.first.id
            || probe.depth > wave.first.depth
            || wave.is_done(self.env.manifest);
        if is_answered {
            self.notify(waiter, wave.has_replied);
        } else {
            wave.waiters.push(waiter);
        }
        self.waves.latest.insert(probe.id.origin, wave);
    }

    pub(super) fn handle_echo(&mut self, peer: usize, id: WaveId, has_replied: bool) {
        let Some(wave) = self.waves.latest.get_mut(&id.origin).filter(|wave| wave.first.id == id)
        else {
            return;
        };
        wave.unanswered.retain(|&node| node != peer);
        wave.has_replied |= has_replied;
        if wave.is_done(self.env.manifest) {
            let has_replied = wave.has_replied;
            for waiter in std::mem::take(&mut wave.waiters) {
                self.notify(waiter, has_replied);
            }
        }
    }

    fn notify(&mut self, waiter: Waiter, has_replied: bool) {
        match waiter {
            Waiter::Peer { connection, id } => {
                self.inbound.signal(connection, Signal::Echo { id, has_replied })
            }
            Waiter::Admission { number, began } => {
                let manifest = self.env.manifest;
                let has_replies =
                    manifest.channels.iter().any(|each| manifest.roles[each.to].is_external);
                self.env.timings.quota.observe(self.env.clock.now() - began);
                self.handle_measured(number, has_replied || !has_replies);
            }
        }
    }

    fn spread(&mut self, first: Probe, previous: Option<Wave>) -> Wave {
        let silent = &mut self.waves.silent;
        if let Some(abandoned) = previous.as_ref().filter(|wave| !wave.is_done(self.env.manifest)) {
            for &node in &abandoned.unanswered {
                silent.entry(node).and_modify(|silence| *silence = Silence::Stopped);
            }
        }
        let mut awaited = Vec::new();
        for (node, link) in self.links.iter_mut().enumerate() {
            // A link with less than a byte per request carries only heartbeats and the like.
            let bytes = link.sent_bytes - previous.as_ref().map_or(0, |wave| wave.sent_bytes[node]);
            if !link.is_open() || bytes < first.requests.into() {
                continue;
            }
            link.signal(Signal::Probe(Probe { depth: first.depth.wrapping_add(1), ..first }));
            if *silent.entry(node).or_insert(Silence::Probed) == Silence::Probed {
                awaited.push(node);
            }
        }
        let replies = self.env.counters.to_clients;
        Wave {
            first,
            sent_bytes: self.links.iter().map(|link| link.sent_bytes).collect(),
            replies,
            unanswered: awaited.clone(),
            awaited,
            waiters: Vec::new(),
            has_replied: replies > previous.map_or(0, |wave| wave.replies),
        }
    }
}
