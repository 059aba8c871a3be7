//! The counters and the status of a node, with the fields of `src/service/runtime/status.ts`.

use serde::Serialize;
use std::collections::BTreeMap;

/// Declares the counters, each with the name and the help text of its metric.
macro_rules! counters {
    ($($field:ident: $metric:literal, $help:literal;)*) => {
        /// Totals since the process started.
        #[derive(Default, Serialize)]
        #[serde(rename_all = "camelCase")]
        pub struct Counters {
            $(#[doc = $help] pub $field: u64,)*
            pub last_fault: Option<String>,
            /// Connections refused, by reason.
            pub refused: BTreeMap<String, u64>,
        }

        impl Counters {
            /// Returns the name, the help text and the value of each metric.
            pub fn totals(&self) -> Vec<(&'static str, &'static str, u64)> {
                vec![$((concat!("compart_", $metric, "_total"), $help, self.$field)),*]
            }
        }
    };
}

counters! {
    received: "messages_received", "Messages received from other nodes.";
    sent: "messages_sent", "Messages sent to other nodes.";
    from_clients: "requests", "Requests received from clients.";
    to_clients: "replies", "Replies sent to clients.";
    dropped: "messages_dropped", "Lossy messages dropped because the peer was away or too slow.";
    lost_with_peer: "messages_lost_with_peer", "Reliable messages that a dead peer may have lost.";
    resent: "messages_resent", "Reliable messages retransmitted after a reconnection.";
    unknown_client: "replies_dropped", "Replies dropped because their client was not connected.";
    shed: "requests_shed", "Requests dropped because they waited too long for admission.";
    pauses: "pauses", "Times that the node paused because a sibling did not respond.";
    faults: "faults", "Faults of the program that the node has survived.";
    ticks: "ticks", "Ticks evaluated.";
    batches: "batches", "Groups of inputs that were evaluated together.";
    timers: "timer_events", "Timer and expiry events.";
    flushes: "flushes", "Completed flushes of the log.";
    reconnects: "reconnects", "Links that were opened again.";
    malformed: "connections_malformed", "Connections closed after a violation of the protocol.";
    timed_out: "connections_timed_out", "Connections closed because a frame took too long.";
    cut_off: "connections_cut_off", "Connections closed because the peer stopped reading.";
}

impl Counters {
    pub fn count_refusal(&mut self, reason: &str) {
        *self.refused.entry(reason.into()).or_default() += 1;
    }
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Status<'a> {
    pub counters: &'a Counters,
    pub inbox: usize,
    pub queued: usize,
    pub held: usize,
    pub connections: usize,
    pub connected: bool,
    /// What keeps the node from serving, as a noun phrase.
    pub waits_for: Option<String>,
    pub incarnation: i64,
    pub starts: u64,
}

/// Returns the resident memory of this process, or 0 if the system has no /proc.
pub fn resident_bytes() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
    line.and_then(|line| line.trim_end_matches("kB").trim().parse().ok())
        .map_or(0, |kib: u64| kib << 10)
}
