//! Which node to run, and how. The TypeScript types of the same names document the fields.

use serde::{Deserialize, Serialize};
use std::fmt;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Settings {
    pub name: String,
    /// The text of `program.json`.
    pub program_record: String,
    /// The time after which the program's clients send a request again, if they do.
    pub retry_ms: Option<f64>,
    pub clients: u32,
    pub batching: Batching,
    pub durability: Durability,
    pub limits: Limits,
    pub seed: u64,
    pub address: Address,
    pub metrics_address: Option<Address>,
    /// `None` accepts anyone, without encryption.
    pub credentials: Option<Credentials>,
    pub folder: String,
    /// True if the node is known to have written durable state, so an empty folder means its loss.
    pub expects_data: bool,
    #[serde(default)]
    pub waits_for_peers: bool,
}

#[derive(Clone, Copy, PartialEq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Batching {
    Tick,
    None,
}

#[derive(Clone, Copy, PartialEq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Durability {
    None,
    Group,
    Each,
}

#[derive(Clone, Copy, PartialEq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum OnFault {
    Skip,
    Stop,
}

/// See `src/service/runtime/limits.ts` and `src/service/wire/limits.ts`.
#[derive(Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Limits {
    pub exec: ExecLimits,
    pub frame_bytes_max: usize,
    pub client_queue_bytes: usize,
    pub redial_ms: f64,
    pub redial_max_ms: f64,
    pub handshake_bytes_max: usize,
    pub handshake_ms: f64,
    pub frame_ms: f64,
    pub connect_ms: f64,
    pub connections_max: usize,
    pub batch_max: usize,
    pub batch_ms: f64,
    pub inbox_high: usize,
    pub behind_ms: f64,
    pub queue_high_bytes: usize,
    pub queue_lossy_bytes: usize,
    pub queue_max_bytes: usize,
    pub log_high_bytes: usize,
    pub log_bytes_max: usize,
    pub ack_every: u64,
    pub ack_bytes: usize,
    pub housekeeping_ms: f64,
    pub poll_ms: f64,
    pub announce_ms: f64,
    pub ping_ms: f64,
    pub pong_ms: f64,
    pub admission_ms: f64,
    pub quota_min: usize,
    pub waiting_high_bytes: usize,
    pub drain_ms: f64,
}

#[derive(Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ExecLimits {
    pub facts_per_tick_max: u64,
    pub join_steps_max: u64,
    pub settle_ticks_max: u64,
    pub on_fault: OnFault,
}

/// PEM texts.
#[derive(Deserialize)]
pub struct Credentials {
    pub ca: String,
    pub cert: String,
    pub key: String,
}

#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(tag = "kind", rename_all = "lowercase")]
pub enum Address {
    Tcp { host: String, port: u16 },
    Unix { path: String },
}

impl Address {
    /// Parses `host:port`, `[IPv6]:port` or the absolute path of a Unix socket.
    pub fn parse(text: &str) -> Option<Address> {
        if text.starts_with('/') {
            return Some(Address::Unix { path: text.into() });
        }
        let (host, digits) = text.rsplit_once(':')?;
        let port = digits.parse().ok().filter(|&port| port > 0 && !digits.starts_with('+'))?;
        let host = match host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
            Some(bracketed) => bracketed,
            None if host.contains([':', '/', ' ']) => return None,
            None => host,
        };
        (!host.is_empty()).then(|| Address::Tcp { host: host.into(), port })
    }
}

impl fmt::Display for Address {
    fn fmt(&self, to: &mut fmt::Formatter) -> fmt::Result {
        match self {
            Address::Unix { path } => write!(to, "{path}"),
            Address::Tcp { host, port } if host.contains(':') => write!(to, "[{host}]:{port}"),
            Address::Tcp { host, port } => write!(to, "{host}:{port}"),
        }
    }
}
