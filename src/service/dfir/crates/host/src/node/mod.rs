//! One life of a node: its state, its start and its end. This is `src/service/runtime/node` and
//! `src/service/runtime/transport` in Rust, and those files give the reasons for the rules.
//!
//! One thread owns everything. Each turn reads the sockets that have input, evaluates one batch, and
//! writes once to each link.

mod admission;
mod evaluation;
mod inbound;
mod lease;
mod link;
mod membership;
mod queue;
mod retransmit;
mod timers;
mod waves;

use crate::FailureKind;
use crate::clock::{Clock, Jitter, NEVER, Time};
use crate::disk::Disk;
use crate::evaluator::{Evaluator, Outcome};
use crate::event::Events;
use crate::log::Log;
use crate::logger::Logger;
use crate::manifest::{Manifest, NodeInfo, Role};
use crate::marks::Marks;
use crate::metrics::Timings;
use crate::net::socket::Socket;
use crate::net::tls::Tls;
use crate::settings::{Address, Limits, Settings};
use crate::status::{Counters, Status};
use crate::volume::Volume;
use crate::wire::control::{Probe, Signal};
use admission::Admission;
use evaluation::Held;
use inbound::{Inbound, Paused};
use lease::Lease;
use link::Link;
use membership::Membership;
use queue::Queue;
use serde_json::json;
use std::collections::VecDeque;
use std::rc::Rc;
use std::task::Waker;
use timers::Timers;
use waves::{Waiter, Waves};

/// What all lives of a node in one process share.
pub struct Env {
    pub manifest: &'static Manifest,
    pub me: &'static NodeInfo,
    pub role: &'static Role,
    pub settings: &'static Settings,
    pub limits: &'static Limits,
    /// The address of each node, if it is known. The node starts once it has the list.
    pub addresses: Option<Vec<Option<Address>>>,
    pub tls: Option<Tls>,
    pub disk: Disk,
    pub volume: Volume,
    pub marks: Marks,
    /// The last tick of the node's own log that is durable.
    pub durable_tick: u64,
    pub clock: Clock,
    pub jitter: Jitter,
    pub logger: Logger,
    pub counters: Counters,
    pub timings: Timings,
    pub events: Events,
    /// Requests another turn of the event loop.
    pub waker: Waker,
    /// The start of the process, in milliseconds since 1970.
    pub started_ms: f64,
    /// Set when the node's readiness or its links may have changed.
    pub has_changed: bool,
    /// The last number that was given to a connection.
    pub last_number: u64,
}

impl Env {
    fn is_hub(&self) -> bool {
        self.me.hub == self.me.index
    }

    fn next_number(&mut self) -> u64 {
        self.last_number += 1;
        self.last_number
    }
}

/// The reason why a node ended itself. The host decides what follows.
#[derive(Clone, Copy, PartialEq)]
pub enum EndReason {
    Failed(FailureKind),
    /// A peer knows a later folder of this node.
    Outdated,
    /// Another process of the member has restarted.
    Sibling,
    /// A fault or a backlog that is gone with the volatile state.
    Recoverable,
}

#[derive(Clone, Copy, PartialEq)]
enum Phase {
    Waiting,
    Running,
    Stopping,
    Ended,
}

#[derive(Clone, Copy)]
enum InputKind {
    Message(u16),
    Timer(u16),
}

pub struct Node {
    pub env: Env,
    /// Why the node has ended itself, until the host takes it.
    pub end: Option<(EndReason, String)>,
    phase: Phase,
    evaluator: Box<dyn Evaluator>,
    /// `None` if the role has no durable relation.
    log: Option<Log>,
    membership: Membership,
    lease: Lease,
    waves: Waves,
    admission: Admission,
    timers: Timers,
    inbound: Inbound,
    /// Indexed by node.
    links: Vec<Link>,
    inbox: Queue<InputKind>,
    /// The facts whose delay has passed, with their sites.
    expired: Queue<u16>,
    /// Probes, each with the number of inputs that must be evaluated before it.
    probes: VecDeque<(u64, Probe, Waiter)>,
    /// Each entry has the tick that must be durable before it leaves.
    held: VecDeque<(u64, Held)>,
    spare_outcomes: Vec<Rc<Outcome>>,
    /// The number of inputs that take `batch_ms`, at the speed of the last batch.
    affordable: usize,
    behind_until: Time,
    flush_began: Time,
    has_evaluated_input: bool,
    was_paused: bool,
    is_dialing: bool,
    /// True once the node has waited `connect_ms` for its links.
    is_impatient: bool,
    /// The checks in a row that have found a stopping node drained.
    idle_rounds: u32,
    connect_deadline: Time,
    housekeeping_deadline: Time,
    poll_deadline: Time,
    announce_deadline: Time,
    drain_deadline: Time,
}

impl Node {
    pub fn new(env: Env, evaluator: Box<dyn Evaluator>, log: Option<Log>) -> Node {
        let nodes = env.manifest.nodes.len();
        let mut node = Node {
            end: None,
            phase: Phase::Waiting,
            evaluator,
            log,
            membership: Membership::new(&env),
            lease: Lease::new(&env),
            waves: Waves::default(),
            admission: Admission::new(env.limits),
            timers: Timers::default(),
            inbound: Inbound::new(nodes),
            links: (0..nodes).map(|peer| Link::new(peer, env.me.links.contains(&peer))).collect(),
            inbox: Queue::new(),
            expired: Queue::new(),
            probes: VecDeque::new(),
            held: VecDeque::new(),
            spare_outcomes: Vec::new(),
            affordable: usize::MAX,
            behind_until: f64::NEG_INFINITY,
            flush_began: 0.0,
            has_evaluated_input: false,
            was_paused: false,
            is_dialing: false,
            is_impatient: false,
            idle_rounds: 0,
            connect_deadline: NEVER,
            housekeeping_deadline: NEVER,
            poll_deadline: NEVER,
            announce_deadline: NEVER,
            drain_deadline: NEVER,
            env,
        };
        node.housekeep();
        node.connect();
        node
    }

    /// Frees the state of this life before the next one is recovered.
    pub fn into_env(self) -> Env {
        self.env
    }

    /// Connects to the peers. The host calls this whenever it changes their addresses.
    pub fn connect(&mut self) {
        self.dial_all();
        self.advance();
    }

    pub fn accept(&mut self, socket: Box<Socket>) {
        if !self.is_ended() {
            self.inbound.accept(socket, &mut self.env);
        }
    }

    /// Reads, handles the deadlines if the clock's alarm has rung, evaluates and writes.
    pub fn turn(&mut self, has_alarm: bool) {
        for &peer in &self.env.me.links {
            self.poll_link(peer);
        }
        self.poll_inbound();
        // The marks of peers are written before this node acts on the messages behind them.
        self.write_marks(false);
        if has_alarm && !self.is_ended() {
            self.check_deadlines();
        }
        if self.has_work() && !self.is_ended() {
            if self.process_inbox() && self.has_work() {
                self.env.waker.wake_by_ref();
            }
            self.apply_back_pressure();
        }
        // A flush that has just ended leaves the ticks that were buffered meanwhile.
        self.commit();
    }

    /// Stops gracefully: ignores clients and timers, and finishes pending work within `drain_ms`.
    pub fn stop(&mut self) {
        match self.phase {
            Phase::Waiting => self.finish(),
            Phase::Running => {
                self.phase = Phase::Stopping;
                self.timers = Timers::default();
                self.lease.stop();
                self.drain_deadline = self.env.clock.after(self.env.limits.drain_ms);
                self.apply_back_pressure();
            }
            Phase::Stopping | Phase::Ended => {}
        }
    }

    pub fn is_ended(&self) -> bool {
        self.phase == Phase::Ended
    }

    /// Returns true while a write is in progress. The folder cannot be recovered until it is done.
    pub fn is_flushing(&self) -> bool {
        self.log.as_ref().is_some_and(Log::is_flushing)
    }

    pub fn status(&self) -> Status<'_> {
        let held = self
            .held
            .iter()
            .map(|(_, held)| if let Held::Messages(_, range) = held { range.len() } else { 0 });
        Status {
            counters: &self.env.counters,
            inbox: self.inbox.len() + self.admission.waiting(),
            queued: self.peer_links().map(Link::queued).sum::<usize>() + self.inbound.queued(),
            held: held.sum(),
            connections: self.inbound.connections(),
            connected: self.peer_links().all(Link::is_open),
            waits_for: self.waits_for(),
            incarnation: self.membership.incarnation,
            starts: self.env.volume.starts,
        }
    }

    /// A node is ready if its member runs, it keeps up with its input, and it reaches at least half
    /// of the members of each role that it sends to.
    fn waits_for(&self) -> Option<String> {
        let Env { manifest, me, limits, clock, .. } = &self.env;
        let what = if matches!(self.phase, Phase::Stopping | Phase::Ended) {
            "a restart"
        } else if !self.membership.is_assembled || self.is_paused() {
            "the rest of its member"
        } else if !self.has_joined() && self.env.volume.is_copy {
            "all of its peers to check that its folder is the latest"
        } else if !self.has_joined() {
            "a majority of its peers to record its new folder"
        } else if self.phase == Phase::Waiting {
            "its links to open"
        } else if self.inbox.len() > limits.inbox_high || clock.now() < self.behind_until {
            "its backlog to clear"
        } else {
            let away: Vec<usize> =
                me.links.iter().copied().filter(|&peer| !self.links[peer].is_open()).collect();
            let scarce = away.iter().map(|&peer| &manifest.nodes[peer]).find(|peer| {
                2 * manifest.count_members(&away, peer) > manifest.roles[peer.role].members
            })?;
            let role = &manifest.roles[scarce.role];
            let group = if role.groups > 1 { format!(".{}", scarce.group) } else { String::new() };
            return Some(format!("half of the members of {}{group}", role.name));
        };
        Some(what.into())
    }

    fn peer_links(&self) -> impl Iterator<Item = &Link> {
        self.env.me.links.iter().map(|&peer| &self.links[peer])
    }

    fn dial_all(&mut self) {
        for &peer in &self.env.me.links {
            self.dial(peer);
        }
    }

    fn dial(&mut self, peer: usize) {
        let address = self.env.addresses.as_ref().and_then(|all| all.get(peer)?.clone());
        if let Some(address) = address.filter(|_| self.may_dial(peer)) {
            self.links[peer].connect_to(&address, &mut self.env);
        }
    }

    /// Takes the next steps towards evaluation, if their conditions hold.
    fn advance(&mut self) {
        if self.phase != Phase::Waiting
            || self.env.addresses.is_none()
            || !self.membership.is_assembled
        {
            return;
        }
        if !std::mem::replace(&mut self.is_dialing, true) {
            self.dial_all();
            self.start_lease();
            self.connect_deadline = self.env.clock.after(self.env.limits.connect_ms);
        }
        if !self.has_joined() || !(self.is_impatient || self.peer_links().all(Link::is_open)) {
            return;
        }
        self.phase = Phase::Running;
        self.env.logger.info(json!({ "incarnation": self.membership.incarnation }), "running");
        self.timers = Timers::start(&mut self.env);
        self.evaluate_first_tick();
        self.env.has_changed = true;
        self.env.waker.wake_by_ref();
    }

    fn check_deadlines(&mut self) {
        // Queued timer events would make every timeout expire at once after a pause.
        let is_paused = self.is_paused();
        self.timers.check_deadlines(&mut self.env, &mut self.expired, |timer| {
            if !is_paused {
                self.inbox.push(InputKind::Timer(timer), &[]);
            }
        });
        self.check_lease_deadline();
        self.check_admission_deadline();
        self.inbound.check_deadlines(&mut self.env);
        for &peer in &self.env.me.links {
            self.check_link_deadline(peer);
        }
        if self.env.clock.is_due(&mut self.connect_deadline) {
            self.is_impatient = true;
            self.advance();
        }
        // Peers that get no messages, such as a standby leader, hear of the last durable tick too.
        if self.env.clock.is_due(&mut self.announce_deadline) {
            self.links.iter_mut().for_each(|link| link.announce(&self.env));
            self.flush();
        }
        if self.env.clock.is_due(&mut self.housekeeping_deadline) {
            self.housekeep();
        }
        if self.env.clock.is_due(&mut self.poll_deadline) {
            self.apply_back_pressure();
            self.idle_rounds += u32::from(self.phase == Phase::Stopping && self.is_drained());
        }
        if self.idle_rounds > 2 || self.env.clock.is_due(&mut self.drain_deadline) {
            self.finish();
        }
    }

    /// Ends a graceful stop.
    fn finish(&mut self) {
        self.write_marks(true);
        self.close();
    }

    /// Ends the node if the marks cannot be written.
    fn write_marks(&mut self, is_flushed: bool) {
        if let Err(error) = self.env.marks.write(is_flushed) {
            let message = format!("writing to disk failed: {error}");
            self.abort(EndReason::Failed(FailureKind::Disk), message);
        }
    }

    fn housekeep(&mut self) {
        self.inbound.housekeep(&mut self.env);
        self.env.marks.flush_in_background();
        for &peer in &self.env.me.links {
            self.housekeep_link(peer);
            // This engine never hibernates, so its peers on Node.js must keep their pace too.
            self.links[peer].signal(Signal::Awake);
            self.links[peer].flush();
        }
        self.apply_back_pressure();
        self.housekeeping_deadline = self.env.clock.after(self.env.limits.housekeeping_ms);
    }

    fn flush(&mut self) {
        for &peer in &self.env.me.links {
            self.links[peer].flush();
        }
        self.inbound.flush(&mut self.env);
    }

    /// Pauses or resumes reading according to the backlogs. Clients are paused first.
    fn apply_back_pressure(&mut self) {
        let limits = self.env.limits;
        let stranded =
            self.peer_links().filter(|link| !link.is_open()).map(Link::queued).max().unwrap_or(0);
        if stranded > limits.queue_max_bytes {
            return self.abort(
                EndReason::Recoverable,
                format!("{stranded} bytes are queued for a peer that does not read"),
            );
        }
        // The inbox and the log drain without help from any peer, so pausing all cannot deadlock.
        let (inputs, log_bytes) =
            (self.inbox.len() + self.held.len(), self.log.as_ref().map_or(0, Log::pending_bytes));
        let exceeds = |factor: usize| {
            inputs > factor * limits.inbox_high || log_bytes > factor * limits.log_high_bytes
        };
        let is_paused = self.is_paused();
        let is_high = exceeds(1)
            || self.admission.is_full(limits)
            || self.peer_links().any(|link| link.backlog() > limits.queue_high_bytes)
            || is_paused
            || self.phase == Phase::Stopping;
        let paused = match (exceeds(4), is_high) {
            // The exception is the inbox of a paused node, which waits for a ping.
            (true, _) if is_paused || self.phase == Phase::Waiting => Paused::Outsiders,
            (true, _) => Paused::All,
            (false, true) => Paused::Clients,
            (false, false) => Paused::None,
        };
        self.inbound.pause(paused, &self.env);
        // Backlogs shrink without any input at this node.
        if is_high && self.poll_deadline == NEVER {
            self.poll_deadline = self.env.clock.after(limits.poll_ms);
        }
    }

    fn is_drained(&self) -> bool {
        let is_durable = self.log.as_ref().is_none_or(Log::is_idle) && self.held.is_empty();
        let is_sent = self.peer_links().all(Link::is_drained) && self.inbound.queued() == 0;
        is_durable
            && is_sent
            && self.admission.waiting() + self.inbox.len() + self.expired.len() == 0
    }

    /// Ends the node at once, as a crash would.
    fn abort(&mut self, reason: EndReason, message: String) {
        if !self.is_ended() {
            self.close();
            self.end = Some((reason, message));
        }
    }

    /// Stops sending and receiving for good.
    fn close(&mut self) {
        self.phase = Phase::Ended;
        self.lease.stop();
        self.links.iter_mut().for_each(Link::close);
        self.inbound.close();
    }
}
