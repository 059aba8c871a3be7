//! A process of `optimize run`. It exchanges the messages of `src/service/runtime/control.ts` with the
//! supervisor as JSON lines, on a socket that it inherits as file descriptor 3.

use crate::clock::{Throttle, cpu_ms, wall_clock_ms};
use crate::event::{Event, Events};
use crate::settings::{Address, Settings};
use crate::status::{Status, resident_bytes};
use serde::Deserialize;
use serde_json::{Value, json};
use std::cell::Cell;
use std::io::{self, BufRead, BufReader, Lines, Write};
use std::os::fd::BorrowedFd;
use std::os::unix::net::UnixStream;

/// The argument with which the supervisor starts a process.
pub const FLAG: &str = "--compart-node";

/// The first message.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Start {
    plan: String,
    settings: Settings,
    status_ms: f64,
}

#[derive(Deserialize)]
#[serde(tag = "kind", rename_all = "lowercase")]
pub enum ToNode {
    Peers { addresses: Vec<Option<Address>> },
    Report,
    Metrics,
    Throttle { setting: Throttle },
    Stop,
}

pub struct Supervisor {
    socket: UnixStream,
    /// The messages after the first, until `forward` takes them.
    lines: Cell<Option<Lines<BufReader<UnixStream>>>>,
    /// The plan hash that the supervisor expects.
    pub plan: String,
    /// The interval between status reports.
    pub status_ms: f64,
}

impl Supervisor {
    /// Waits for the first message.
    pub fn connect() -> io::Result<(Supervisor, Settings)> {
        // SAFETY: nothing closes this descriptor. If it is not open, duplicating it fails.
        let socket = UnixStream::from(unsafe { BorrowedFd::borrow_raw(3) }.try_clone_to_owned()?);
        socket.set_nonblocking(false)?;
        let mut lines = BufReader::new(socket.try_clone()?).lines();
        let Start { plan, settings, status_ms } =
            serde_json::from_str(&lines.next().ok_or(io::ErrorKind::UnexpectedEof)??)?;
        Ok((Supervisor { socket, lines: Some(lines).into(), plan, status_ms }, settings))
    }

    /// Passes all further messages to the event loop.
    pub fn forward(&self, events: Events) {
        let lines = self.lines.take().into_iter().flatten();
        std::thread::spawn(move || {
            for message in lines.map_while(|line| serde_json::from_str(&line.ok()?).ok()) {
                events.send(Event::Control(message));
            }
            events.send(Event::Orphaned);
        });
    }

    pub fn send(&self, message: Value) {
        // If the supervisor has exited, the thread of `forward` notices.
        let _ = (&self.socket).write_all(format!("{message}\n").as_bytes());
    }

    pub fn report(&self, status: &Status) {
        let mut status = json!(status);
        status["cpuUs"] = json!((cpu_ms() * 1e3) as u64);
        status["residentBytes"] = json!(resident_bytes());
        status["atMs"] = json!(wall_clock_ms());
        self.send(json!({ "kind": "status", "status": status }));
    }
}
