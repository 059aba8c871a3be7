//! The receiving side of a node (`src/service/runtime/transport/inbound.ts`). It checks handshakes and
//! messages, acknowledges the reliable ones, and buffers the replies to clients.
//!
//! A peer may speak only as the node or the clients that its certificate names, and only on the
//! channels that the program gives them.

use super::waves::Waiter;
use super::{Env, InputKind, Node};
use crate::clock::{NEVER, Time, wall_clock_ms};
use crate::manifest::Path;
use crate::marks::Mark;
use crate::net::socket::Socket;
use crate::net::stream::Stream;
use crate::net::tls::{covers_clients, node_identity};
use crate::wire::control::{self, Hello, Introduction, Process, Refused, Signal};
use crate::wire::frames::{
    CHANNEL_0, FrameLimits, FrameReader, MESSAGE_BYTES_MAX, REQUEST_BYTES_MAX,
};
use crate::wire::frames::{reset, write_message};
use crate::wire::{Decoded, Malformed, Reader};
use serde_json::json;
use std::ops::Range;

/// The peers that a node does not read from. Outsiders are all but those of its own member.
#[derive(Clone, Copy, PartialEq, PartialOrd, Default)]
pub enum Paused {
    #[default]
    None,
    Clients,
    Outsiders,
    All,
}

#[derive(Clone, Copy, PartialEq)]
enum Peer {
    Unknown,
    /// The handshake with this node is complete, and its `resume` frame is still to come.
    Resuming(usize),
    Node(usize),
    /// Holds the index of the external role.
    Clients(usize),
    Closed,
}

struct Connection {
    number: u64,
    /// `None` once the peer is `Closed`. The connection is removed at the end of the turn.
    stream: Option<Stream>,
    frames: FrameReader,
    peer: Peer,
    /// The first identity that the peer has proved.
    identity: Option<String>,
    /// By channel: the places at which a message must name its sender, if the peer may send it.
    permissions: Vec<Option<&'static [Path]>>,
    /// The members that the peer speaks for.
    members: Range<u64>,
    /// A new connection of clients with the same token replaces this one.
    token: String,
    handshake_deadline: Time,
    /// The number of frames read and of bytes sent at the last progress, and its time.
    read_progress: (u64, Time),
    write_progress: (u64, Time),
    /// Bytes read since the last acknowledgement.
    unacknowledged_bytes: usize,
    /// Replies that wait for the next flush.
    out: Vec<u8>,
}

impl Connection {
    fn unsent(&self) -> usize {
        self.stream.as_ref().map_or(0, |stream| stream.socket.queued())
    }

    fn write_with(&mut self, encode: impl FnOnce(&mut Vec<u8>)) {
        if let Some(stream) = &mut self.stream {
            stream.write_with(encode);
        }
    }

    /// Returns true unless the peer is authenticated and none of its identities matches.
    fn has_proved(&self, matches: impl Fn(&str) -> bool) -> bool {
        let identities = self.stream.as_ref().and_then(|stream| stream.socket.identities.as_ref());
        identities.is_none_or(|identities| identities.iter().any(|each| matches(each)))
    }

    /// Dropping the result closes the socket at once.
    fn close(&mut self) -> Option<Box<Socket>> {
        (self.peer, self.handshake_deadline) = (Peer::Closed, NEVER);
        self.stream.take().map(|stream| stream.socket)
    }

    fn refuse(&mut self, refused: &Refused, env: &mut Env) {
        if !refused.is_temporary() {
            env.counters.count_refusal(&refused.reason);
            let fields = json!({ "peer": self.identity, "reason": refused.reason, "detail": refused.detail });
            env.logger.warn(fields, "refused a connection");
        }
        self.write_with(|to| control::write_json(to, control::REFUSED, refused));
        if let Some(socket) = self.close() {
            socket.end();
        }
    }

    fn apply_pause(&mut self, paused: Paused, env: &Env) {
        // A peer that has not introduced itself may be a sibling.
        let from = match self.peer {
            Peer::Clients(_) => Paused::Clients,
            Peer::Resuming(node) | Peer::Node(node)
                if env.manifest.nodes[node].domain != env.me.domain =>
            {
                Paused::Outsiders
            }
            _ => Paused::All,
        };
        if let Some(stream) = &mut self.stream {
            stream.set_paused(paused >= from);
        }
    }

    fn acknowledge(&mut self, sender: &mut Sender) {
        if sender.acknowledged != sender.received {
            (sender.acknowledged, self.unacknowledged_bytes) = (sender.received, 0);
            self.write_with(|to| control::write_sequence(to, control::ACK, sender.received));
        }
    }
}

/// The state of one sending process, which survives reconnections.
#[derive(Clone, Default)]
struct Sender {
    life: Option<i64>,
    /// The numbers of the last reliable message that was received, and that was acknowledged.
    received: u64,
    acknowledged: u64,
}

#[derive(Default)]
pub struct Inbound {
    connections: Vec<Connection>,
    /// Indexed by node.
    senders: Vec<Sender>,
    paused: Paused,
    /// The connection that got the last reply, which usually gets the next too.
    last_replied: usize,
    /// The payload of one reply.
    reply: Vec<u8>,
}

impl Inbound {
    pub fn new(nodes: usize) -> Inbound {
        Inbound { senders: vec![Sender::default(); nodes], ..Inbound::default() }
    }

    fn open(&self) -> impl Iterator<Item = &Connection> {
        self.connections.iter().filter(|each| each.peer != Peer::Closed)
    }

    pub fn connections(&self) -> usize {
        self.open().count()
    }

    /// Returns the bytes that are queued for clients.
    pub fn queued(&self) -> usize {
        let clients = self.open().filter(|each| matches!(each.peer, Peer::Clients(_)));
        clients.map(|each| each.out.len() + each.unsent()).sum()
    }

    pub fn accept(&mut self, socket: Box<Socket>, env: &mut Env) {
        let identity = socket.identities.as_ref().and_then(|all| all.first().cloned());
        // Each certificate has its own limit, so that no client can lock out other clients or nodes.
        let same = self.open().filter(|each| each.identity == identity).count();
        let mut connection = Connection {
            number: env.next_number(),
            stream: Some(Stream::new(socket, &env.waker)),
            frames: FrameReader::default(),
            peer: Peer::Unknown,
            identity,
            permissions: Vec::new(),
            members: 0..0,
            token: String::new(),
            handshake_deadline: env.clock.after(env.limits.handshake_ms),
            read_progress: (0, env.clock.now()),
            write_progress: (0, env.clock.now()),
            unacknowledged_bytes: 0,
            out: Vec::new(),
        };
        if same >= env.limits.connections_max {
            let detail = format!("at most {} connections are allowed", env.limits.connections_max);
            return connection.refuse(&Refused::new("too-many-connections", detail), env);
        }
        connection.apply_pause(self.paused, env);
        self.connections.push(connection);
    }

    /// Buffers a reply until the next `flush`, or drops it if the client is not connected.
    pub fn send_to_client(&mut self, channel: u16, client: u32, fact: &[u8], env: &mut Env) {
        let peer = Peer::Clients(env.manifest.channels[usize::from(channel)].to);
        let serves = |each: &Connection| each.peer == peer && each.members.contains(&client.into());
        if !self.connections.get(self.last_replied).is_some_and(serves) {
            let Some(at) = self.connections.iter().position(serves) else {
                return env.counters.unknown_client += 1;
            };
            self.last_replied = at;
        }
        reset(&mut self.reply);
        self.reply.extend_from_slice(&client.to_le_bytes());
        self.reply.extend_from_slice(fact);
        write_message(
            &mut self.connections[self.last_replied].out,
            channel,
            &self.reply,
            env.limits.frame_bytes_max,
        );
        env.counters.to_clients += 1;
    }

    /// Sends a signal on the connection with this number, if it is still open.
    pub fn signal(&mut self, number: u64, signal: Signal) {
        if let Some(connection) = self.connections.iter_mut().find(|each| each.number == number) {
            connection.write_with(|to| signal.write(to));
        }
    }

    pub fn flush(&mut self, env: &mut Env) {
        for connection in self.connections.iter_mut().filter(|each| !each.out.is_empty()) {
            // Only the earlier backlog counts, since one reply may be larger than the limit.
            let clients = (connection.members.end - connection.members.start) as usize;
            if connection.unsent() > env.limits.client_queue_bytes + clients * REQUEST_BYTES_MAX {
                env.counters.cut_off += 1;
                connection.close();
            } else if let Some(stream) = &mut connection.stream {
                stream.write(&connection.out);
            }
            reset(&mut connection.out);
        }
    }

    /// Stops reading from these peers, and resumes reading from all others.
    pub fn pause(&mut self, paused: Paused, env: &Env) {
        if std::mem::replace(&mut self.paused, paused) != paused {
            self.connections.iter_mut().for_each(|each| each.apply_pause(paused, env));
        }
    }

    pub fn check_deadlines(&mut self, env: &mut Env) {
        for connection in &mut self.connections {
            if env.clock.is_due(&mut connection.handshake_deadline) {
                env.counters.timed_out += 1;
                connection.close();
            }
        }
    }

    /// Sends acknowledgements, and closes connections that are stuck in a frame or do not read.
    pub fn housekeep(&mut self, env: &mut Env) {
        let now = env.clock.now();
        let has_stalled = |progress: &mut (u64, Time), count: u64, is_exempt: bool| {
            if is_exempt || count != progress.0 {
                *progress = (count, now);
            }
            now - progress.1 > env.limits.frame_ms
        };
        for connection in &mut self.connections {
            if let Peer::Node(node) = connection.peer {
                connection.acknowledge(&mut self.senders[node]);
            }
            let Connection {
                stream: Some(stream),
                frames,
                peer,
                read_progress,
                write_progress,
                ..
            } = connection
            else {
                continue;
            };
            let is_backlogged = matches!(peer, Peer::Clients(_))
                && stream.socket.queued() > env.limits.client_queue_bytes;
            if has_stalled(write_progress, stream.socket.drained, !is_backlogged) {
                env.counters.cut_off += 1;
                connection.close();
            } else if has_stalled(
                read_progress,
                frames.frames,
                !frames.has_partial_frame() || stream.is_paused(),
            ) {
                env.counters.timed_out += 1;
                connection.close();
            }
        }
    }

    pub fn close(&mut self) {
        self.connections.iter_mut().filter_map(Connection::close).for_each(Socket::end);
    }
}

impl Node {
    /// Reads once from each connection that has input.
    pub(super) fn poll_inbound(&mut self) {
        for at in 0..self.inbound.connections.len() {
            let connection = &mut self.inbound.connections[at];
            let Some(stream) = &mut connection.stream else { continue };
            match stream.poll(&mut connection.frames.buffer) {
                Ok(0) => {}
                Ok(bytes) => self.read_connection(at, bytes),
                Err(_) => drop(connection.close()),
            }
        }
        self.inbound.connections.retain(|each| each.peer != Peer::Closed);
    }

    fn read_connection(&mut self, at: usize, bytes: usize) {
        let mut frames = std::mem::take(&mut self.inbound.connections[at].frames);
        let read = self.handle_frames(at, &mut frames);
        let (connection, env) = (&mut self.inbound.connections[at], &mut self.env);
        connection.frames = frames;
        connection.unacknowledged_bytes += bytes;
        match (read, connection.peer) {
            (Ok(()), Peer::Node(node)) => {
                let sender = &mut self.inbound.senders[node];
                let is_many = sender.received - sender.acknowledged >= env.limits.ack_every;
                if is_many || connection.unacknowledged_bytes >= env.limits.ack_bytes {
                    connection.acknowledge(sender);
                }
            }
            (Ok(()), _) => {}
            (Err(Malformed::FrameLength), Peer::Clients(_)) => {
                let detail = format!("a request may have at most {REQUEST_BYTES_MAX} bytes");
                connection.refuse(&Refused::new("too-large", detail), env);
            }
            (Err(problem), _) => {
                env.counters.malformed += 1;
                let fields = json!({ "peer": connection.identity, "problem": problem.to_string() });
                env.logger.warn(fields, "closed a connection after malformed input");
                connection.close();
            }
        }
    }

    fn handle_frames(&mut self, at: usize, frames: &mut FrameReader) -> Decoded<()> {
        let limits = self.env.limits;
        loop {
            let peer = self.inbound.connections[at].peer;
            let (frame, joined) = match peer {
                Peer::Closed => return Ok(()),
                Peer::Unknown => (limits.handshake_bytes_max, 0),
                Peer::Resuming(_) | Peer::Node(_) => (limits.frame_bytes_max, MESSAGE_BYTES_MAX),
                Peer::Clients(_) => (REQUEST_BYTES_MAX, REQUEST_BYTES_MAX),
            };
            let Some((tag, payload)) = frames.next(FrameLimits { frame, joined })? else {
                return Ok(());
            };
            match (peer, tag) {
                (Peer::Node(_) | Peer::Clients(_), CHANNEL_0..) => {
                    self.handle_message(at, tag - CHANNEL_0, payload)?
                }
                (Peer::Node(node), control::MARK) => {
                    let life = self.inbound.senders[node].life.expect("the node has said hello");
                    self.env.marks.set(node, Mark { life, tick: control::read_sequence(payload)? });
                }
                (Peer::Node(node), _) => {
                    self.handle_signal(at, node, Signal::read(tag, payload)?)?
                }
                (Peer::Clients(_), _) => return Err(Malformed::UnknownTag),
                (Peer::Unknown, control::HELLO) => {
                    self.handle_hello(at, control::read_hello(payload)?)
                }
                (Peer::Resuming(node), control::RESUME) => {
                    self.handle_resume(at, node, control::read_sequence(payload)?)?
                }
                (Peer::Resuming(node), control::REFUSED) => {
                    self.inbound.connections[at].close();
                    self.handle_refused(node, &control::read_refused(payload)?);
                }
                _ => return Err(Malformed::OutOfTurn),
            }
        }
    }

    #[inline]
    fn handle_message(&mut self, at: usize, index: u16, fact: &[u8]) -> Decoded<()> {
        let (connection, env) = (&mut self.inbound.connections[at], &mut self.env);
        let Some(&Some(sender_paths)) = connection.permissions.get(usize::from(index)) else {
            return Err(Malformed::UnknownTag);
        };
        let channel = &env.manifest.channels[usize::from(index)];
        let mut from = Reader(fact);
        channel.shape.read(&mut from)?;
        from.finish()?;
        let names_sender = |path: &Path| {
            let id =
                channel.shape.number_at(Reader(fact), path).and_then(|id| u64::try_from(id).ok());
            id.is_some_and(|id| connection.members.contains(&id))
        };
        if !sender_paths.iter().all(names_sender) {
            let detail = format!(
                "a message on `{}` names a sender other than this connection's",
                channel.name
            );
            connection.refuse(&Refused::new("forbidden", detail), env);
            return Ok(());
        }
        let Peer::Node(node) = connection.peer else {
            env.counters.from_clients += 1;
            self.offer(index, fact);
            return Ok(());
        };
        env.counters.received += 1;
        self.inbound.senders[node].received += u64::from(channel.is_sequenced);
        // A peer that repeats its request for a state transfer must not get a copy each time.
        if !channel.is_sequenced && self.links[node].unacked() > env.limits.queue_lossy_bytes {
            env.counters.dropped += 1;
        } else {
            self.inbox.push(InputKind::Message(index), fact);
        }
        Ok(())
    }

    fn handle_signal(&mut self, at: usize, node: usize, signal: Signal) -> Decoded<()> {
        let number = self.inbound.connections[at].number;
        let is_running = match signal {
            Signal::Ping { is_paused } if node == self.env.me.hub => {
                // The hub pings only after it has assembled the member.
                self.assemble();
                self.handle_ping(is_paused)
            }
            Signal::Probe(probe) if (probe.id.origin as usize) < self.links.len() => {
                self.enqueue_probe(probe, Waiter::Peer { connection: number, id: probe.id });
                !self.is_paused()
            }
            Signal::Awake => return Ok(()),
            Signal::Ping { .. } | Signal::Probe(_) => return Err(Malformed::BadValue),
            Signal::Pong | Signal::Echo { .. } => return Err(Malformed::UnknownTag),
        };
        if is_running {
            self.inbound.signal(number, Signal::Pong);
        }
        Ok(())
    }

    fn handle_resume(&mut self, at: usize, node: usize, first: u64) -> Decoded<()> {
        let sender = &mut self.inbound.senders[node];
        // After this node restarts, the sender continues with the first message that it never sent.
        if first != sender.received + 1 && !(sender.received == 0 && first > 0) {
            return Err(Malformed::BadValue);
        }
        (sender.received, sender.acknowledged) = (first - 1, first - 1);
        self.inbound.connections[at].peer = Peer::Node(node);
        self.handle_accepted(node);
        // The peer is evidently back, so the link to it need not wait for its backoff.
        self.dial(node);
        Ok(())
    }

    fn handle_hello(&mut self, at: usize, hello: Hello) {
        let accepted = self.accept_hello(at, hello);
        let mut welcome = json!(self.process());
        let connection = &mut self.inbound.connections[at];
        match accepted {
            Err(refused) => connection.refuse(&refused, &mut self.env),
            Ok(received) => {
                welcome["received"] = json!(received);
                welcome["timeMs"] = json!(wall_clock_ms() as u64);
                connection.handshake_deadline = NEVER;
                connection.write_with(|to| control::write_json(to, control::WELCOME, &welcome));
                connection.apply_pause(self.inbound.paused, &self.env);
            }
        }
    }

    /// Returns the number of the last reliable message that was received from the sender.
    fn accept_hello(
        &mut self,
        at: usize,
        Hello { version, plan, to, role, from }: Hello,
    ) -> Result<u64, Refused> {
        let Env { manifest, me, .. } = self.env;
        if version != control::PROTOCOL_VERSION {
            let detail = format!(
                "this node uses protocol version {}, not {version}",
                control::PROTOCOL_VERSION
            );
            return Err(Refused::new("protocol-version", detail));
        }
        if plan != manifest.plan {
            return Err(Refused::new("plan-hash", "this node runs another plan"));
        }
        if to != me.name {
            return Err(Refused::new("wrong-node", format!("this is {}, not {to}", me.name)));
        }
        match from {
            Introduction::Clients { first, count, token } => {
                self.accept_clients(at, &role, first..first + count, token).map(|()| 0)
            }
            Introduction::Node { member, part, process } => {
                let mut others = manifest.nodes.iter().filter(|node| node.index != me.index);
                let found = others.find(|node| {
                    (&manifest.roles[node.role].name, node.member, node.part)
                        == (&role, member, part)
                });
                let detail = format!("{role}:{member}/{part} is not another node of this plan");
                self.accept_node(
                    at,
                    found.ok_or(Refused::new("unknown-sender", detail))?.index,
                    &process,
                )
            }
        }
    }

    fn accept_node(&mut self, at: usize, node: usize, process: &Process) -> Result<u64, Refused> {
        let Env { manifest, me, .. } = self.env;
        let (name, member) = (&manifest.nodes[node].name, manifest.nodes[node].member);
        if !self.inbound.connections[at].has_proved(|identity| identity == node_identity(name)) {
            return Err(Refused::new(
                "forbidden",
                format!("the certificate is not that of {name}"),
            ));
        }
        self.check_hello(node, process)?;
        let Inbound { connections, senders, .. } = &mut self.inbound;
        for earlier in connections
            .iter_mut()
            .filter(|each| [Peer::Resuming(node), Peer::Node(node)].contains(&each.peer))
        {
            earlier.close();
        }
        if senders[node].life != Some(process.life) {
            senders[node] = Sender { life: Some(process.life), received: 0, acknowledged: 0 };
        }
        let connection = &mut connections[at];
        connection.permissions = vec![None; manifest.channels.len()];
        for accepted in me.accepts.iter().filter(|each| each.from.contains(&node)) {
            connection.permissions[accepted.channel] = Some(&accepted.sender_paths);
        }
        (connection.peer, connection.members) = (Peer::Resuming(node), member..member + 1);
        Ok(senders[node].received)
    }

    fn accept_clients(
        &mut self,
        at: usize,
        name: &str,
        ids: Range<u64>,
        token: String,
    ) -> Result<(), Refused> {
        let Env { manifest, me, .. } = self.env;
        let described = format!("{name}:{} to {}", ids.start, ids.end as i64 - 1);
        let found = manifest
            .roles
            .iter()
            .position(|role| role.name == name && role.is_external && ids.end <= role.members);
        let Some(role) = found.filter(|_| !ids.is_empty()) else {
            return Err(Refused::new(
                "unknown-sender",
                format!("{described} are not all clients of this plan"),
            ));
        };
        let connections = &mut self.inbound.connections;
        if !connections[at]
            .has_proved(|identity| covers_clients(identity, name, ids.start, ids.end - 1))
        {
            return Err(Refused::new(
                "forbidden",
                format!("the certificate does not cover {described}"),
            ));
        }
        if !self.membership.is_assembled {
            return Err(Refused::not_ready());
        }
        let overlaps = |each: &Connection| {
            each.peer == Peer::Clients(role)
                && each.members.start < ids.end
                && ids.start < each.members.end
        };
        if connections.iter().any(|each| overlaps(each) && each.token != token) {
            return Err(Refused::new(
                "clients-taken",
                format!("{described} overlap with another connection"),
            ));
        }
        for earlier in connections.iter_mut().filter(|each| overlaps(each)) {
            earlier.close();
        }
        let connection = &mut connections[at];
        let channels = manifest.channels.iter();
        connection.permissions = channels
            .map(|each| {
                (each.from == role && each.to == me.role).then_some(each.sender_path.as_slice())
            })
            .collect();
        (connection.peer, connection.members, connection.token) = (Peer::Clients(role), ids, token);
        Ok(())
    }
}
