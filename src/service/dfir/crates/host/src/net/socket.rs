//! A connected TCP or Unix socket, with or without TLS. Writes never wait: they queue in memory.

use super::tls::identities_of;
use crate::wire::frames::reset;
use rustls::Connection;
use std::cell::RefCell;
use std::future::poll_fn;
use std::io::{self, BufRead, ErrorKind, Read, Write};
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::io::unix::AsyncFd;

/// The time after `end` until the socket is closed, even if the peer has not read everything.
const LINGER: Duration = Duration::from_secs(1);

thread_local! {
    /// All sockets share one buffer for reading, so that an idle one needs no memory.
    static CHUNK: RefCell<Vec<u8>> = RefCell::new(vec![0; 256 << 10]);
}

pub struct Socket {
    fd: AsyncFd<socket2::Socket>,
    tls: Option<Connection>,
    /// Bytes for the network. Those before `sent` have left.
    out: Vec<u8>,
    sent: usize,
    /// The total number of bytes that have left.
    pub drained: u64,
    /// Plaintext that arrived together with the end of the handshake.
    early: Vec<u8>,
    /// The identities that the peer has proved, or `None` without authentication.
    pub identities: Option<Vec<String>>,
}

impl Socket {
    /// Completes the TLS handshake, if there is one. The socket must be non-blocking.
    pub async fn open(socket: socket2::Socket, tls: Option<Connection>) -> io::Result<Box<Socket>> {
        let fd = register(socket)?;
        let mut socket = Box::new(Socket {
            fd,
            tls,
            out: Vec::new(),
            sent: 0,
            drained: 0,
            early: Vec::new(),
            identities: None,
        });
        let mut early = Vec::new();
        while let Some(tls) = &mut socket.tls {
            tls.set_buffer_limit(None);
            if !tls.is_handshaking() {
                let certificate = tls.peer_certificates().and_then(<[_]>::first);
                socket.identities = Some(certificate.map_or(Vec::new(), identities_of));
                break;
            }
            socket.queue(&[]);
            poll_fn(|context| socket.poll_flush(context)).await?;
            if let Err(error) = poll_fn(|context| socket.poll_read(context, &mut early)).await {
                // The alert tells the peer why, as when its certificate has expired.
                socket.end();
                return Err(error);
            }
        }
        socket.early = early;
        Ok(socket)
    }

    /// Returns the number of written bytes that have not left yet.
    pub fn queued(&self) -> usize {
        self.out.len() - self.sent
    }

    /// Adds bytes to the queue, behind anything that TLS itself has to send.
    pub fn queue(&mut self, bytes: &[u8]) {
        let Some(tls) = &mut self.tls else { return self.out.extend_from_slice(bytes) };
        tls.writer().write_all(bytes).expect("the buffer has no limit");
        while tls.wants_write() {
            tls.write_tls(&mut self.out).expect("writing to memory succeeds");
        }
    }

    /// Sends the queue. It is discarded after an error, and reading then finds out what happened.
    pub fn poll_flush(&mut self, context: &mut Context) -> Poll<io::Result<()>> {
        while self.queued() > 0 {
            let mut guard = ready!(self.fd.poll_write_ready(context))?;
            let Ok(result) = guard.try_io(|fd| fd.get_ref().write(&self.out[self.sent..])) else {
                continue;
            };
            let count = *result.as_ref().unwrap_or(&self.queued());
            self.drained += count as u64;
            self.sent += count;
            if self.queued() == 0 {
                reset(&mut self.out);
                self.sent = 0;
            } else if self.sent > self.queued() {
                self.out.drain(..std::mem::take(&mut self.sent));
            }
            result?;
        }
        Poll::Ready(Ok(()))
    }

    /// Reads once, and appends the plaintext, which may be none. The end of the stream is the error
    /// `UnexpectedEof`.
    pub fn poll_read(&mut self, context: &mut Context, to: &mut Vec<u8>) -> Poll<io::Result<()>> {
        if !self.early.is_empty() {
            to.append(&mut self.early);
            return Poll::Ready(Ok(()));
        }
        CHUNK.with_borrow_mut(|chunk| {
            let count = loop {
                let mut guard = ready!(self.fd.poll_read_ready(context))?;
                let Ok(result) = guard.try_io(|fd| fd.get_ref().read(chunk)) else { continue };
                let count = result?;
                // A short read has emptied the socket, so a second system call would find nothing.
                if count < chunk.len() {
                    guard.clear_ready();
                }
                break count;
            };
            Poll::Ready(match &mut self.tls {
                _ if count == 0 => Err(ErrorKind::UnexpectedEof.into()),
                Some(tls) => decrypt(tls, &chunk[..count], to),
                None => to.write_all(&chunk[..count]),
            })
        })
    }

    /// Returns true if `poll_read` may have more. Otherwise the context is woken when it does.
    pub fn is_readable(&self, context: &mut Context) -> bool {
        self.fd.poll_read_ready(context).is_ready()
    }

    /// Sends the remaining bytes, then closes.
    pub fn end(mut self: Box<Self>) {
        if let Some(tls) = &mut self.tls {
            while tls.wants_write() && tls.write_tls(&mut self.out).is_ok() {}
            tls.send_close_notify();
            while tls.wants_write() && tls.write_tls(&mut self.out).is_ok() {}
        }
        tokio::spawn(tokio::time::timeout(LINGER, async move {
            poll_fn(|context| self.poll_flush(context)).await?;
            self.fd.get_ref().shutdown(std::net::Shutdown::Write)?;
            // Closing with unread input would reset the connection, and could destroy the last bytes.
            while poll_fn(|context| self.poll_read(context, &mut Vec::new())).await.is_ok() {}
            io::Result::Ok(())
        }));
    }
}

/// Makes the runtime watch a socket.
pub fn register(socket: socket2::Socket) -> io::Result<AsyncFd<socket2::Socket>> {
    // SAFETY: the socket owns its descriptor, and nothing replaces the socket.
    Ok(unsafe { AsyncFd::register(socket) }?)
}

fn decrypt(tls: &mut Connection, mut chunk: &[u8], to: &mut Vec<u8>) -> io::Result<()> {
    let before = to.len();
    while !chunk.is_empty() {
        // Nothing is consumed once the peer has closed the session.
        if tls.read_tls(&mut chunk)? == 0 {
            return if to.len() > before { Ok(()) } else { Err(ErrorKind::UnexpectedEof.into()) };
        }
        tls.process_new_packets().map_err(io::Error::other)?;
        let mut reader = tls.reader();
        while let Ok(plaintext @ [_, ..]) = reader.fill_buf() {
            to.extend_from_slice(plaintext);
            let count = plaintext.len();
            reader.consume(count);
        }
    }
    Ok(())
}
