//! A socket that the event loop polls. It has no task of its own, so one loop owns all the state of
//! a node, and a turn skips the sockets on which nothing has happened.

use super::socket::Socket;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};

/// Marks one stream as ready, and wakes the event loop.
struct Bell {
    has_rung: AtomicBool,
    event_loop: Waker,
}

impl Wake for Bell {
    fn wake(self: Arc<Self>) {
        self.has_rung.store(true, Ordering::Relaxed);
        self.event_loop.wake_by_ref();
    }
}

pub struct Stream {
    pub socket: Box<Socket>,
    bell: Arc<Bell>,
    waker: Waker,
    is_paused: bool,
    /// A write has failed. Reading then continues until end of file, even if it is paused.
    is_broken: bool,
}

impl Stream {
    pub fn new(socket: Box<Socket>, event_loop: &Waker) -> Stream {
        let bell = Arc::new(Bell { has_rung: false.into(), event_loop: event_loop.clone() });
        let waker = Waker::from(bell.clone());
        waker.wake_by_ref();
        Stream { socket, bell, waker, is_paused: false, is_broken: false }
    }

    /// Sends as much as the system takes now, and queues the rest.
    pub fn write(&mut self, bytes: &[u8]) {
        self.socket.queue(bytes);
        self.flush();
    }

    /// Sends the frames that `encode` writes.
    pub fn write_with(&mut self, encode: impl FnOnce(&mut Vec<u8>)) {
        let mut bytes = Vec::new();
        encode(&mut bytes);
        self.write(&bytes);
    }

    fn flush(&mut self) {
        if let Poll::Ready(Err(_)) = self.socket.poll_flush(&mut Context::from_waker(&self.waker)) {
            self.is_broken = true;
            self.waker.wake_by_ref();
        }
    }

    pub fn is_paused(&self) -> bool {
        self.is_paused
    }

    pub fn set_paused(&mut self, is_paused: bool) {
        if std::mem::replace(&mut self.is_paused, is_paused) && !is_paused {
            self.waker.wake_by_ref();
        }
    }

    /// Continues to send, and appends one chunk of input. Returns the size of that chunk. An error
    /// means that the connection has ended.
    pub fn poll(&mut self, to: &mut Vec<u8>) -> io::Result<usize> {
        if !self.bell.has_rung.load(Ordering::Relaxed) {
            return Ok(0);
        }
        self.bell.has_rung.store(false, Ordering::Relaxed);
        self.flush();
        let (context, before) = (&mut Context::from_waker(&self.waker), to.len());
        let is_read =
            (!self.is_paused || self.is_broken) && self.socket.poll_read(context, to)?.is_ready();
        if is_read && self.socket.is_readable(context) {
            self.waker.wake_by_ref();
        }
        Ok(to.len() - before)
    }
}
