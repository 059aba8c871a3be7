//! What tasks and threads tell the event loop. Open connections are polled directly instead.

use crate::log::Write;
use crate::metrics::Scrape;
use crate::net::socket::Socket;
use crate::supervisor::ToNode;
use std::io;
use tokio::sync::mpsc;

pub enum Event {
    Accepted(Box<Socket>),
    /// The TLS handshake of an inbound connection failed for this reason.
    Unauthenticated(String),
    /// The attempt with this number to connect to a peer has ended.
    Dialed {
        peer: usize,
        attempt: u64,
        result: io::Result<Box<Socket>>,
    },
    Written(io::Result<Write>),
    Scrape(Scrape),
    Control(ToNode),
    /// The supervisor has exited.
    Orphaned,
    Signal(libc::c_int),
}

#[derive(Clone)]
pub struct Events(pub mpsc::UnboundedSender<Event>);

impl Events {
    pub fn send(&self, event: Event) {
        // The receiver is gone only while the process exits.
        let _ = self.0.send(event);
    }
}
