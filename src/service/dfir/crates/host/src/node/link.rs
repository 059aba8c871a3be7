//! The sending side of the connection to one other node (`src/service/runtime/transport/link.ts`).
//!
//! After a reconnection, the same peer process receives all reliable messages after the one that it
//! reports. A restarted peer receives only messages that were never sent, because its predecessor
//! may have processed the others.

use super::retransmit::RetransmitBuffer;
use super::{Env, Node};
use crate::clock::{NEVER, Time};
use crate::event::Event;
use crate::net::socket::Socket;
use crate::net::stream::Stream;
use crate::settings::Address;
use crate::wire::control::{self, Process, Signal};
use crate::wire::frames::{FrameLimits, FrameReader, reset, write_message};
use crate::wire::{Decoded, Malformed};
use serde_json::json;
use std::io::{self, ErrorKind};
use tokio::task::AbortHandle;

/// On a starved machine, handshakes would keep missing a fixed deadline and repeat their work.
const PATIENCE_MAX: f64 = 4.0;

#[derive(Clone, Copy, PartialEq, Default)]
enum State {
    /// The link has no address yet, or is backing off.
    Waiting,
    /// It is connecting, or in the handshake.
    Greeting,
    Open,
    /// The node has ended, or never sends to this peer.
    #[default]
    Closed,
}

#[derive(Default)]
pub struct Link {
    peer: usize,
    state: State,
    address: Option<Address>,
    /// The number of the attempt to connect that is in progress, and its task.
    dialing: Option<(u64, AbortHandle)>,
    stream: Option<Stream>,
    frames: FrameReader,
    out: Vec<u8>,
    unacked: RetransmitBuffer,
    /// The end of the backoff, or of the time for the handshake.
    deadline: Time,
    failures: i32,
    /// The multiple of `handshake_ms` that the next handshake may take.
    patience: f64,
    /// The reason that was last logged for the link being down.
    problem: Option<String>,
    /// The latest process of the peer, and the last reliable message that was sent to it.
    peer_life: Option<i64>,
    last_sent: u64,
    /// The last durable tick that was announced on this connection.
    announced: u64,
    /// The bytes that had left at the last housekeeping round with progress, and its time.
    drained: u64,
    drained_at: Time,
    /// True if the peer read nothing between the last two housekeeping rounds.
    is_stuck: bool,
    was_acknowledged: bool,
    /// The total size of the messages sent.
    pub sent_bytes: u64,
}

impl Link {
    pub fn new(peer: usize, is_used: bool) -> Link {
        let state = if is_used { State::Waiting } else { State::Closed };
        Link { peer, state, deadline: NEVER, patience: 1.0, ..Link::default() }
    }

    pub fn is_open(&self) -> bool {
        self.state == State::Open
    }

    fn unsent(&self) -> usize {
        self.stream.as_ref().map_or(0, |stream| stream.socket.queued())
    }

    pub fn unacked(&self) -> usize {
        self.unacked.frames().len()
    }

    /// Returns the bytes that are unsent or unacknowledged.
    pub fn queued(&self) -> usize {
        self.out.len() + self.unsent().max(self.unacked())
    }

    /// Returns the part of `queued` that justifies slowing down clients. Lossy messages for a peer
    /// that has stopped reading do not, because the protocol may well do without that peer.
    pub fn backlog(&self) -> usize {
        if self.is_stuck { self.unacked() } else { self.queued() }
    }

    /// Returns true if all writes have left this process.
    pub fn is_drained(&self) -> bool {
        self.out.is_empty() && self.unsent() == 0
    }

    /// Sets the peer's address, and connects at once if the link is waiting.
    pub fn connect_to(&mut self, address: &Address, env: &mut Env) {
        self.address = Some(address.clone());
        self.failures = 0;
        if self.state == State::Waiting {
            self.dial(env);
        }
    }

    /// Buffers a message until the next `flush`, or counts it as dropped.
    #[inline]
    pub fn send(&mut self, channel: u16, is_sequenced: bool, fact: &[u8], env: &mut Env) {
        if !is_sequenced && (!self.is_open() || self.unsent() > env.limits.queue_lossy_bytes) {
            env.counters.dropped += 1;
            return;
        }
        self.announce(env);
        let start = self.out.len();
        write_message(&mut self.out, channel, fact, env.limits.frame_bytes_max);
        self.sent_bytes += (self.out.len() - start) as u64;
        env.counters.sent += 1;
        if is_sequenced {
            self.unacked.add(&self.out[start..]);
            if self.is_open() {
                self.last_sent = self.unacked.last;
            } else {
                self.out.truncate(start);
            }
        }
    }

    /// Buffers the number of the last durable tick, unless the peer has it. It precedes the messages
    /// that may depend on that tick, so whoever acts on them would notice its loss.
    #[inline]
    pub fn announce(&mut self, env: &Env) {
        if self.announced != env.durable_tick && self.is_open() {
            self.announced = env.durable_tick;
            control::write_sequence(&mut self.out, control::MARK, self.announced);
        }
    }

    /// Buffers a signal behind the messages, or drops it if the link is not open.
    pub fn signal(&mut self, signal: Signal) {
        if self.is_open() {
            signal.write(&mut self.out);
        }
    }

    pub fn flush(&mut self) {
        if let Some(stream) = self.stream.as_mut().filter(|_| !self.out.is_empty()) {
            stream.write(&self.out);
            reset(&mut self.out);
        }
    }

    pub fn close(&mut self) {
        self.state = State::Closed;
        if let Some(stream) = self.disconnect() {
            stream.socket.end();
        }
    }

    fn disconnect(&mut self) -> Option<Stream> {
        if let Some((_, task)) = self.dialing.take() {
            task.abort();
        }
        (self.deadline, self.frames) = (NEVER, FrameReader::default());
        reset(&mut self.out);
        self.stream.take()
    }

    fn dial(&mut self, env: &mut Env) {
        let Some(address) = self.address.clone() else { return };
        let (peer, attempt, tls, events) =
            (self.peer, env.next_number(), env.tls.clone(), env.events.clone());
        let name = &env.manifest.nodes[peer].name;
        let task = tokio::spawn(async move {
            events.send(Event::Dialed {
                peer,
                attempt,
                result: crate::net::dial(address, tls, name).await,
            });
        });
        self.state = State::Greeting;
        self.dialing = Some((attempt, task.abort_handle()));
        self.deadline = env.clock.after(env.limits.handshake_ms * self.patience);
    }

    /// Logs why the link is down, once for each new reason.
    fn report(&mut self, problem: String, is_expected: bool, env: &mut Env) {
        if self.problem.as_ref() == Some(&problem) {
            return;
        }
        let fields = json!({ "peer": env.manifest.nodes[self.peer].name, "problem": problem });
        if is_expected {
            env.logger.info(fields, "a link is down");
        } else {
            env.logger.warn(fields, "a link is down");
        }
        self.problem = Some(problem);
    }

    /// Fails if no message with this number was sent yet.
    fn acknowledge(&mut self, sequence: u64) -> Decoded<()> {
        if sequence > self.last_sent {
            return Err(Malformed::BadValue);
        }
        self.unacked.discard(sequence);
        Ok(())
    }

    /// Opens the link, and retransmits what the process `life` still needs.
    fn resume(&mut self, life: i64, received: u64, env: &mut Env) -> Decoded<()> {
        if self.peer_life == Some(life) {
            self.acknowledge(received)?;
        } else if received == 0 {
            env.counters.lost_with_peer += self.unacked.discard(self.last_sent);
        } else {
            return Err(Malformed::BadValue);
        }
        env.counters.reconnects += u64::from(self.peer_life.replace(life).is_some());
        env.counters.resent += self.last_sent - self.unacked.discarded;
        (self.state, self.deadline, self.problem) = (State::Open, NEVER, None);
        (self.failures, self.patience, self.last_sent) = (0, 1.0, self.unacked.last);
        control::write_sequence(&mut self.out, control::RESUME, self.unacked.discarded + 1);
        self.announced = 0;
        self.announce(env);
        self.out.extend_from_slice(self.unacked.frames());
        self.flush();
        Ok(())
    }
}

impl Node {
    pub fn handle_dialed(&mut self, peer: usize, attempt: u64, result: io::Result<Box<Socket>>) {
        if self.links[peer].dialing.take_if(|(current, _)| *current == attempt).is_none() {
            return;
        }
        let mut stream = match result {
            Ok(socket) => Stream::new(socket, &self.env.waker),
            Err(error) => return self.handle_link_error(peer, &error),
        };
        let Env { manifest, me, role, .. } = self.env;
        let mut from = json!(self.process());
        (from["kind"], from["role"]) = (json!("node"), json!(role.name));
        (from["member"], from["part"]) = (json!(me.member), json!(me.part));
        let to = &manifest.nodes[peer].name;
        let hello = json!({ "compart": control::PROTOCOL_VERSION, "plan": manifest.plan, "from": from, "to": to });
        stream.write_with(|to| control::write_json(to, control::HELLO, &hello));
        self.links[peer].stream = Some(stream);
    }

    /// Handles what has arrived on a link: the answer to its hello, acknowledgements and signals.
    pub(super) fn poll_link(&mut self, peer: usize) {
        let link = &mut self.links[peer];
        let Some(stream) = &mut link.stream else { return };
        match stream.poll(&mut link.frames.buffer) {
            Ok(0) => return,
            Ok(_) => {}
            Err(error) => return self.handle_link_error(peer, &error),
        }
        let mut frames = std::mem::take(&mut link.frames);
        let limits = FrameLimits { frame: self.env.limits.handshake_bytes_max, joined: 0 };
        while self.links[peer].stream.is_some() {
            let handled = match frames.next(limits) {
                Ok(None) => return self.links[peer].frames = frames,
                Ok(Some((tag, payload))) => self.handle_link_frame(peer, tag, payload),
                Err(problem) => Err(problem),
            };
            if let Err(problem) = handled {
                self.env.counters.malformed += 1;
                self.links[peer].report(
                    format!("malformed input: {problem}"),
                    false,
                    &mut self.env,
                );
                self.lose_link(peer);
            }
        }
    }

    fn handle_link_frame(&mut self, peer: usize, tag: u16, payload: &[u8]) -> Decoded<()> {
        let link = &mut self.links[peer];
        match (link.state, tag) {
            (State::Greeting, control::WELCOME) => {
                let (process, received) = control::read_welcome(payload)?;
                self.handle_welcome(peer, &process, received)?;
            }
            (_, control::REFUSED) => {
                let refused = control::read_refused(payload)?;
                link.report(
                    format!("{}: {}", refused.reason, refused.detail),
                    refused.is_temporary(),
                    &mut self.env,
                );
                self.lose_link(peer);
                self.handle_refused(peer, &refused);
            }
            (State::Open, control::ACK) => {
                link.acknowledge(control::read_sequence(payload)?)?;
                link.was_acknowledged = true;
            }
            (State::Open, control::PONG | control::ECHO) => {
                if let Signal::Echo { id, has_replied } = Signal::read(tag, payload)? {
                    self.handle_echo(peer, id, has_replied);
                } else {
                    self.renew_lease(peer);
                    self.waves.handle_pong(peer);
                }
            }
            _ => return Err(Malformed::OutOfTurn),
        }
        Ok(())
    }

    fn handle_welcome(&mut self, peer: usize, process: &Process, received: u64) -> Decoded<()> {
        let verdict = self.check_welcome(peer, process);
        let link = &mut self.links[peer];
        if link.state == State::Closed {
            return Ok(());
        }
        if let Err(refused) = verdict {
            link.report(format!("{}: {}", refused.reason, refused.detail), false, &mut self.env);
            if let Some(mut stream) = link.stream.take() {
                stream.write_with(|to| control::write_json(to, control::REFUSED, &refused));
                stream.socket.end();
            }
            self.lose_link(peer);
            return Ok(());
        }
        link.resume(process.life, received, &mut self.env)?;
        self.handle_accepted(peer);
        self.ping_opened(peer);
        self.advance();
        self.env.has_changed = true;
        Ok(())
    }

    fn handle_link_error(&mut self, peer: usize, error: &io::Error) {
        let link = &mut self.links[peer];
        // A peer that rejects this node's certificate just closes the connection.
        if error.kind() != ErrorKind::UnexpectedEof || !link.is_open() {
            link.report(
                error.to_string(),
                error.kind() == ErrorKind::ConnectionRefused,
                &mut self.env,
            );
        }
        self.lose_link(peer);
    }

    /// Closes the connection at once, and tries again after an exponential backoff with jitter.
    fn lose_link(&mut self, peer: usize) {
        let (link, env) = (&mut self.links[peer], &mut self.env);
        link.disconnect();
        if link.state == State::Closed {
            return;
        }
        env.has_changed |= link.is_open();
        let longest =
            env.limits.redial_max_ms.min(env.limits.redial_ms * 2f64.powi(link.failures.min(20)));
        link.state = State::Waiting;
        link.failures += 1;
        link.deadline = env.clock.after(env.jitter.between(longest / 2.0, longest));
    }

    pub(super) fn check_link_deadline(&mut self, peer: usize) {
        let link = &mut self.links[peer];
        if !self.env.clock.is_due(&mut link.deadline) {
            return;
        }
        if link.state == State::Waiting {
            return link.dial(&mut self.env);
        }
        link.patience = PATIENCE_MAX.min(2.0 * link.patience);
        self.env.counters.timed_out += 1;
        self.lose_link(peer);
    }

    /// Disconnects a peer that has stopped reading, which frees its backlog.
    pub(super) fn housekeep_link(&mut self, peer: usize) {
        let (link, env) = (&mut self.links[peer], &mut self.env);
        let drained = link.stream.as_ref().map_or(0, |stream| stream.socket.drained);
        let was_acknowledged = std::mem::take(&mut link.was_acknowledged);
        link.is_stuck = link.unsent() > 0 && drained == link.drained && !was_acknowledged;
        if link.unsent() <= env.limits.queue_lossy_bytes || !link.is_stuck {
            (link.drained, link.drained_at) = (drained, env.clock.now());
        } else if env.clock.now() - link.drained_at > env.limits.frame_ms {
            env.counters.cut_off += 1;
            env.logger.warn(
                json!({ "peer": env.manifest.nodes[peer].name }),
                "disconnected a peer that has stopped reading",
            );
            self.lose_link(peer);
        }
    }
}
