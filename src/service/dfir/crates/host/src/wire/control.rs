//! The control frames, as `src/service/wire/handshake.ts` and `src/service/wire/signals.ts` define them.

use super::frames::write_frame;
use super::{Decoded, Malformed, Reader, safe_integer};
use serde::Serialize;
use serde_json::Value;

pub const PROTOCOL_VERSION: u64 = 3;

pub const HELLO: u16 = 0;
pub const WELCOME: u16 = 1;
pub const REFUSED: u16 = 2;
pub const RESUME: u16 = 3;
pub const ACK: u16 = 4;
pub const PING: u16 = 5;
pub const PONG: u16 = 6;
pub const PROBE: u16 = 7;
pub const ECHO: u16 = 8;
pub const MARK: u16 = 10;
pub const AWAKE: u16 = 11;

/// Tells the processes that have run one node apart.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Process {
    pub incarnation: i64,
    pub life: i64,
    pub earlier_lives: Vec<i64>,
    pub earlier_ticks: Vec<i64>,
    pub volume: String,
    pub restarts_alone: bool,
}

pub struct Hello {
    pub version: u64,
    pub plan: String,
    pub to: String,
    /// The name of the sender's role.
    pub role: String,
    pub from: Introduction,
}

pub enum Introduction {
    Node { member: u64, part: u64, process: Process },
    Clients { first: u64, count: u64, token: String },
}

#[derive(Serialize)]
pub struct Refused {
    pub reason: String,
    pub detail: String,
}

impl Refused {
    pub fn new(reason: &str, detail: impl AsRef<str>) -> Refused {
        Refused { reason: reason.into(), detail: detail.as_ref().chars().take(400).collect() }
    }

    pub fn not_ready() -> Refused {
        Refused::new("not-ready", "the member is starting")
    }

    /// Returns true if a later attempt will succeed.
    pub fn is_temporary(&self) -> bool {
        self.reason == "not-ready"
    }
}

pub fn write_json(to: &mut Vec<u8>, tag: u16, body: &impl Serialize) {
    write_frame(to, tag, &serde_json::to_vec(body).expect("all keys are strings"));
}

pub fn read_hello(payload: &[u8]) -> Decoded<Hello> {
    let body = read_json(payload)?;
    let from = &body["from"];
    Ok(Hello {
        version: natural(&body["compart"])?,
        plan: string(&body["plan"])?,
        to: string(&body["to"])?,
        role: string(&from["role"])?,
        from: if from["kind"] == "node" {
            let (member, part) = (natural(&from["member"])?, natural(&from["part"])?);
            Introduction::Node { member, part, process: process_of(from)? }
        } else {
            let (first, count) = (natural(&from["first"])?, natural(&from["count"])?);
            Introduction::Clients { first, count, token: string(&from["token"])? }
        },
    })
}

/// Returns the process that has answered, and the last reliable message that it has received.
pub fn read_welcome(payload: &[u8]) -> Decoded<(Process, u64)> {
    let body = read_json(payload)?;
    Ok((process_of(&body)?, natural(&body["received"])?))
}

pub fn read_refused(payload: &[u8]) -> Decoded<Refused> {
    let body = read_json(payload)?;
    Ok(Refused { reason: string(&body["reason"])?, detail: string(&body["detail"])? })
}

fn process_of(body: &Value) -> Decoded<Process> {
    Ok(Process {
        earlier_lives: integers(&body["earlierLives"])?,
        earlier_ticks: integers(&body["earlierTicks"])?,
        incarnation: natural(&body["incarnation"])? as i64,
        life: natural(&body["life"])? as i64,
        volume: string(&body["volume"])?,
        restarts_alone: body["restartsAlone"] == true,
    })
}

fn read_json(payload: &[u8]) -> Decoded<Value> {
    serde_json::from_str(&String::from_utf8_lossy(payload)).map_err(|_| Malformed::BadValue)
}

fn integer(value: &Value) -> Decoded<i64> {
    safe_integer(value.as_f64().ok_or(Malformed::BadValue)?)
}

fn integers(value: &Value) -> Decoded<Vec<i64>> {
    match value {
        Value::Null => Ok(Vec::new()),
        Value::Array(values) => values.iter().map(integer).collect(),
        _ => Err(Malformed::BadValue),
    }
}

fn natural(value: &Value) -> Decoded<u64> {
    integer(value)?.try_into().map_err(|_| Malformed::BadValue)
}

fn string(value: &Value) -> Decoded<String> {
    let text = value.as_str().filter(|text| text.encode_utf16().count() <= 1024);
    text.map(String::from).ok_or(Malformed::BadValue)
}

/// Writes a `resume`, an `ack` or a `mark` frame.
pub fn write_sequence(to: &mut Vec<u8>, tag: u16, sequence: u64) {
    write_frame(to, tag, &(sequence as f64).to_le_bytes());
}

pub fn read_sequence(payload: &[u8]) -> Decoded<u64> {
    let mut from = Reader(payload);
    let value = from.int()?;
    from.finish()?;
    value.try_into().map_err(|_| Malformed::BadValue)
}

/// Identifies a wave of probes: the node that began it, its process, and a counter.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
pub struct WaveId {
    pub origin: u32,
    pub life: f64,
    pub number: f64,
}

/// Asks for an echo once the messages before it, and those that they caused, are evaluated.
#[derive(Clone, Copy)]
pub struct Probe {
    pub id: WaveId,
    /// The number of links that the wave has crossed.
    pub depth: u32,
    /// The number of client requests that the wave follows.
    pub requests: u32,
}

/// `Ping` and `Probe` travel with the messages. `Pong` and `Echo` answer them.
/// `Awake` keeps a group from hibernating, and has no answer.
#[derive(Clone, Copy)]
pub enum Signal {
    Ping { is_paused: bool },
    Probe(Probe),
    Awake,
    Pong,
    Echo { id: WaveId, has_replied: bool },
}

impl Signal {
    pub fn write(self, to: &mut Vec<u8>) {
        let (tag, id, words): (_, _, &[u32]) = match self {
            Signal::Ping { is_paused } => (PING, None, &[is_paused.into()]),
            Signal::Probe(probe) => (PROBE, Some(probe.id), &[probe.depth, probe.requests]),
            Signal::Awake => (AWAKE, None, &[]),
            Signal::Pong => (PONG, None, &[]),
            Signal::Echo { id, has_replied } => (ECHO, Some(id), &[has_replied.into()]),
        };
        let mut payload = Vec::with_capacity(28);
        if let Some(id) = id {
            payload.extend(id.origin.to_le_bytes());
            payload.extend(id.life.to_le_bytes());
            payload.extend(id.number.to_le_bytes());
        }
        payload.extend(words.iter().flat_map(|word| word.to_le_bytes()));
        write_frame(to, tag, &payload);
    }

    pub fn read(tag: u16, payload: &[u8]) -> Decoded<Signal> {
        let from = &mut Reader(payload);
        let read_id = |from: &mut Reader| {
            Ok(WaveId { origin: from.u32()?, life: from.f64()?, number: from.f64()? })
        };
        let signal = match tag {
            PING => Signal::Ping { is_paused: from.u32()? != 0 },
            PROBE => Signal::Probe(Probe {
                id: read_id(from)?,
                depth: from.u32()?,
                requests: from.u32()?,
            }),
            AWAKE => Signal::Awake,
            PONG => Signal::Pong,
            ECHO => Signal::Echo { id: read_id(from)?, has_replied: from.u32()? != 0 },
            _ => return Err(Malformed::UnknownTag),
        };
        from.finish().map(|()| signal)
    }
}
