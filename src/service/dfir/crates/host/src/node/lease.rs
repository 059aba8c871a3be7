//! Makes the processes of a member pause together (`src/service/runtime/node/member-lease.ts`).
//!
//! The hub pings the others. It pauses while one of them owes a pong, and says so in its pings. The
//! others pause when told to, or when the pings cease.

use super::{Env, Node};
use crate::clock::{NEVER, Time};
use crate::wire::control::Signal;

pub struct Lease {
    /// At the hub: each sibling, with the time of its oldest unanswered ping or `NEVER`.
    unanswered: Vec<(usize, Time)>,
    expires_at: Time,
    next_ping: Time,
    is_running: bool,
    /// The number of flushes at the previous ping, or `None` if the log was idle then.
    flushes_at_ping: Option<u64>,
}

impl Lease {
    pub fn new(env: &Env) -> Lease {
        let siblings = if env.is_hub() { env.manifest.siblings(env.me) } else { Vec::new() };
        let unanswered = siblings.into_iter().map(|node| (node, NEVER)).collect();
        Lease {
            unanswered,
            expires_at: NEVER,
            next_ping: NEVER,
            is_running: false,
            flushes_at_ping: None,
        }
    }

    /// Ends any pause for good, so that a stopping process can finish its work.
    pub fn stop(&mut self) {
        (self.is_running, self.next_ping) = (false, NEVER);
    }

    fn renew(&mut self, env: &Env) {
        self.expires_at = env.clock.now() + env.limits.ping_ms + env.limits.pong_ms;
    }

    fn update_expiry(&mut self, env: &Env) {
        self.expires_at = self.unanswered.iter().map(|&(_, since)| since).fold(NEVER, f64::min)
            + env.limits.pong_ms;
    }
}

impl Node {
    /// Returns true if this process must not evaluate. Never true in a member with one process.
    pub(super) fn is_paused(&self) -> bool {
        self.lease.is_running && self.env.clock.now() >= self.lease.expires_at
    }

    pub(super) fn start_lease(&mut self) {
        self.lease.is_running = true;
        if !self.env.is_hub() {
            self.lease.renew(&self.env);
        } else if self.membership.has_siblings() {
            self.ping();
        }
    }

    /// Handles a ping from the hub. Returns true if it is to be answered.
    pub(super) fn handle_ping(&mut self, is_paused: bool) -> bool {
        if is_paused {
            self.lease.expires_at = f64::NEG_INFINITY;
        } else {
            self.lease.renew(&self.env);
        }
        !self.is_disk_stalled()
    }

    /// Pings a sibling whose link has just opened, since it does nothing until its first ping.
    pub(super) fn ping_opened(&mut self, peer: usize) {
        if self.lease.is_running && self.lease.unanswered.iter().any(|&(node, _)| node == peer) {
            self.ping();
        }
    }

    /// Handles a pong. Those of other members answer probes, and say nothing about this member.
    pub(super) fn renew_lease(&mut self, peer: usize) {
        let was_paused = self.is_paused();
        let Some((_, since)) = self.lease.unanswered.iter_mut().find(|(node, _)| *node == peer)
        else {
            return;
        };
        *since = NEVER;
        self.lease.update_expiry(&self.env);
        if was_paused && !self.is_paused() {
            self.ping();
        }
    }

    pub(super) fn check_lease_deadline(&mut self) {
        if self.env.clock.is_due(&mut self.lease.next_ping) {
            self.ping();
        }
    }

    fn ping(&mut self) {
        let is_paused = self.is_disk_stalled() || self.is_paused();
        for (node, since) in &mut self.lease.unanswered {
            *since = since.min(self.env.clock.now());
            self.links[*node].signal(Signal::Ping { is_paused });
            self.links[*node].flush();
        }
        self.lease.update_expiry(&self.env);
        self.lease.next_ping = self.env.clock.after(self.env.limits.ping_ms);
    }

    /// Returns true if one flush has lasted since the previous call. It holds up all messages.
    fn is_disk_stalled(&mut self) -> bool {
        let flushes =
            self.log.as_ref().filter(|log| !log.is_idle()).map(|_| self.env.counters.flushes);
        std::mem::replace(&mut self.lease.flushes_at_ping, flushes) == flushes && flushes.is_some()
    }
}
