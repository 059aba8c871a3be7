//! Decides which processes may talk to each other (`src/service/runtime/node/membership.ts`).
//!
//! The processes of a member share their fate: the hub assembles an incarnation from their lives,
//! and whoever then meets a new life restarts. A lost disk is noticed: a durable node evaluates
//! nothing until a majority of its peers have recorded the id of its volume.

use super::{EndReason, Env, Node};
use crate::volume::{PeerVolume, Volume, lacks_life, lacks_tick};
use crate::wire::control::{Process, Refused};
use std::collections::{BTreeMap, BTreeSet};

pub struct Membership {
    /// True once all processes of the member have agreed on this incarnation.
    pub is_assembled: bool,
    pub incarnation: i64,
    siblings: usize,
    /// The lives that make up this incarnation: of all siblings at the hub, and of the hub elsewhere.
    pinned: BTreeMap<usize, i64>,
    /// The highest life seen of each peer.
    latest: BTreeMap<usize, i64>,
    accepted_by: BTreeSet<usize>,
}

impl Membership {
    pub fn new(env: &Env) -> Membership {
        let siblings = env.manifest.siblings(env.me).len();
        Membership {
            is_assembled: siblings == 0,
            incarnation: env.volume.incarnation,
            siblings,
            pinned: BTreeMap::new(),
            latest: BTreeMap::new(),
            accepted_by: BTreeSet::new(),
        }
    }

    pub fn has_siblings(&self) -> bool {
        self.siblings > 0
    }
}

impl Node {
    /// Returns what this process tells its peers about itself.
    pub(super) fn process(&self) -> Process {
        let Env { volume, role, .. } = &self.env;
        Process {
            incarnation: self.membership.incarnation,
            life: volume.life,
            earlier_lives: volume.earlier_lives.clone(),
            earlier_ticks: volume.earlier_ticks.clone(),
            volume: volume.id.clone(),
            restarts_alone: role.restarts_alone,
        }
    }

    /// Returns true if the node may evaluate, because the loss of its disk would be noticed.
    pub(super) fn has_joined(&self) -> bool {
        let Env { volume, me, role, .. } = &self.env;
        (volume.has_joined && !volume.is_copy) || me.witnesses.is_empty() || role.durable.is_empty()
    }

    fn is_sibling(&self, peer: usize) -> bool {
        self.env.manifest.nodes[peer].domain == self.env.me.domain
    }

    pub(super) fn may_dial(&self, peer: usize) -> bool {
        self.membership.is_assembled || (self.env.is_hub() && self.is_sibling(peer))
    }

    /// Checks a process that has connected to this one.
    pub(super) fn check_hello(&mut self, peer: usize, process: &Process) -> Result<(), Refused> {
        self.check_volume(peer, process)?;
        if peer == self.env.me.hub {
            self.pin(peer, process.life)?;
            self.membership.incarnation = process.incarnation;
            return Ok(());
        }
        // A sibling that has not noticed the hub's restart may connect. Only its welcome counts.
        let is_current = if self.env.is_hub() {
            self.membership.pinned.get(&peer) == Some(&process.life)
        } else {
            process.incarnation == self.membership.incarnation
        };
        let is_allowed = self.membership.is_assembled && (is_current || !self.is_sibling(peer));
        if is_allowed { Ok(()) } else { Err(Refused::not_ready()) }
    }

    /// Checks a process that has accepted this one's connection.
    pub(super) fn check_welcome(&mut self, peer: usize, process: &Process) -> Result<(), Refused> {
        self.check_volume(peer, process)?;
        if !self.env.is_hub() || !self.is_sibling(peer) {
            return Ok(());
        }
        if process.restarts_alone {
            self.membership.pinned.remove(&peer);
        }
        self.pin(peer, process.life)?;
        if self.membership.pinned.len() == self.membership.siblings {
            self.assemble();
        }
        Ok(())
    }

    /// Notes that a peer has completed a handshake, and has therefore recorded this volume.
    pub(super) fn handle_accepted(&mut self, peer: usize) {
        let witnesses = &self.env.me.witnesses;
        if self.has_joined() || !witnesses.contains(&peer) {
            return;
        }
        self.membership.accepted_by.insert(peer);
        let all = witnesses.len();
        let needed = if self.env.volume.is_copy { all } else { all / 2 + 1 };
        if self.membership.accepted_by.len() >= needed
            && self.update_volume(|volume| (volume.has_joined, volume.is_copy) = (true, false))
        {
            self.advance();
        }
    }

    pub(super) fn handle_refused(&mut self, peer: usize, refused: &Refused) {
        let problem = match refused.reason.as_str() {
            "lost-disk" if !self.env.volume.has_joined => {
                "knew this node with another folder, so its durable state is lost"
            }
            "stale-process" => "has seen a later start of this node, so this folder is an old copy",
            "lost-writes" => "has seen later writes of this node, so this folder is an old copy",
            _ => return,
        };
        self.abort(
            EndReason::Outdated,
            format!("{} {problem}", self.env.manifest.nodes[peer].name),
        );
    }

    /// Ends this node if the peer has restarted since the member was assembled.
    fn pin(&mut self, peer: usize, life: i64) -> Result<(), Refused> {
        if self.membership.is_assembled
            && self.membership.pinned.get(&peer).is_some_and(|&pinned| pinned != life)
        {
            self.abort(
                EndReason::Sibling,
                format!("{} has restarted", self.env.manifest.nodes[peer].name),
            );
            return Err(Refused::not_ready());
        }
        self.membership.pinned.insert(peer, life);
        Ok(())
    }

    pub(super) fn assemble(&mut self) {
        if !std::mem::replace(&mut self.membership.is_assembled, true) {
            self.advance();
        }
    }

    fn check_volume(&mut self, peer: usize, process: &Process) -> Result<(), Refused> {
        let manifest = self.env.manifest;
        let (name, life) = (&manifest.nodes[peer].name, process.life);
        let known = self.env.volume.peers.get(name);
        if let Some(known) = known.filter(|known| known.volume != process.volume) {
            return Err(Refused::new(
                "lost-disk",
                format!("{name} had the volume {}", known.volume),
            ));
        }
        // A hello from a dead process can arrive late. Treating it as a new process would reset the
        // count of its successor, whose messages would then be delivered twice.
        let known = known.map(|known| known.life);
        let latest = known.or(self.membership.latest.get(&peer).copied()).unwrap_or(0);
        if life < latest || lacks_life(process, known.unwrap_or(-1)) {
            return Err(Refused::new(
                "stale-process",
                format!("{name} is at life {latest}, not {life}"),
            ));
        }
        if let Some(mark) = self.env.marks.get(peer).filter(|&mark| lacks_tick(process, mark)) {
            let detail = format!("{name} had reached tick {}", mark.tick);
            return Err(Refused::new("lost-writes", detail));
        }
        self.membership.latest.insert(peer, life);
        if known == Some(life) || !manifest.is_durable(&manifest.nodes[peer]) {
            return Ok(());
        }
        let record = PeerVolume { volume: process.volume.clone(), life };
        let is_recorded =
            self.update_volume(|volume| drop(volume.peers.insert(name.clone(), record)));
        if is_recorded { Ok(()) } else { Err(Refused::not_ready()) }
    }

    /// Returns false if the change could not be made durable. The node has then ended.
    fn update_volume(&mut self, change: impl FnOnce(&mut Volume)) -> bool {
        let Err(error) = self.env.volume.update(&self.env.disk, change) else { return true };
        self.abort(EndReason::Failed(crate::FailureKind::Disk), self.env.disk.describe(error));
        false
    }
}
