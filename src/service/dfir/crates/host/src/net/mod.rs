//! Listening and connecting. Each handshake is a task, which hands its socket to the event loop.

pub mod socket;
pub mod stream;
pub mod tls;

use crate::event::{Event, Events};
use crate::settings::Address;
use socket::Socket;
use std::collections::VecDeque;
use std::io;
use std::time::Duration;
use tls::{Tls, node_identity};
use tokio::io::unix::AsyncFd;
use tokio::net::{TcpListener, TcpStream, UnixListener, UnixStream};
use tokio::task::AbortHandle;

/// The wait can be long, because a new connection displaces one that is stuck in its handshake.
const TLS_HANDSHAKE: Duration = Duration::from_secs(30);
/// The idle time after which TCP checks that the peer's host still knows the connection.
const KEEP_ALIVE: Duration = Duration::from_secs(5);
/// The delay after a failure to accept, which usually means that no file descriptor is free.
const ACCEPT_RETRY: Duration = Duration::from_millis(50);

pub struct Listener {
    fd: AsyncFd<socket2::Socket>,
    /// Has a real port if port 0 was requested.
    pub address: Address,
}

impl Listener {
    pub async fn bind(address: &Address) -> io::Result<Listener> {
        let (socket, address) = match address {
            Address::Unix { path } => {
                (UnixListener::bind(path)?.into_std()?.into(), address.clone())
            }
            Address::Tcp { host, port } => {
                let listener = TcpListener::bind((host.as_str(), *port)).await?;
                let port = listener.local_addr()?.port();
                (listener.into_std()?.into(), Address::Tcp { host: host.clone(), port })
            }
        };
        let fd = socket::register(socket)?;
        fd.get_ref().listen(511)?;
        Ok(Listener { fd, address })
    }

    pub async fn accept(&self) -> socket2::Socket {
        loop {
            let accepted =
                self.fd.async_io(tokio::io::Interest::READABLE, socket2::Socket::accept).await;
            match accepted.and_then(|(socket, _)| configure(socket, &self.address)) {
                Ok(socket) => return socket,
                Err(_) => tokio::time::sleep(ACCEPT_RETRY).await,
            }
        }
    }

    /// Accepts connections for ever. Strangers can hold connections in the handshake, so one beyond
    /// `handshakes_max` displaces the oldest. Refusing it would let them lock out the real peers.
    pub async fn serve(self, tls: Option<Tls>, handshakes_max: usize, events: Events) {
        let mut handshakes = VecDeque::<AbortHandle>::new();
        loop {
            let socket = self.accept().await;
            let (session, events) = (tls.as_ref().map(Tls::accept).transpose(), events.clone());
            let handshake = tokio::spawn(async move {
                let opened = async {
                    tokio::time::timeout(TLS_HANDSHAKE, Socket::open(socket, session?)).await?
                };
                events.send(opened.await.map_or_else(
                    |error| Event::Unauthenticated(error.to_string()),
                    Event::Accepted,
                ));
            });
            handshakes.retain(|each| !each.is_finished());
            handshakes.push_back(handshake.abort_handle());
            if tls.is_some() && handshakes.len() > handshakes_max {
                handshakes.pop_front().inspect(|oldest| oldest.abort());
            }
        }
    }
}

/// Connects to a node and checks its identity. The host name is resolved again at each attempt.
pub async fn dial(address: Address, tls: Option<Tls>, node: &str) -> io::Result<Box<Socket>> {
    let socket = match &address {
        Address::Unix { path } => UnixStream::connect(path).await?.into_std()?.into(),
        Address::Tcp { host, port } => {
            TcpStream::connect((host.as_str(), *port)).await?.into_std()?.into()
        }
    };
    let socket =
        Socket::open(configure(socket, &address)?, tls.as_ref().map(Tls::connect).transpose()?)
            .await?;
    match &socket.identities {
        Some(proved) if !proved.contains(&node_identity(node)) => Err(io::Error::other(format!(
            "the certificate at {node}'s address is that of {}",
            proved.join(", ")
        ))),
        _ => Ok(socket),
    }
}

fn configure(socket: socket2::Socket, address: &Address) -> io::Result<socket2::Socket> {
    socket.set_nonblocking(true)?;
    if let Address::Tcp { .. } = address {
        socket.set_tcp_nodelay(true)?;
        // The interval is that of Node.js. The system's default would take minutes to find a dead host.
        let probes = socket2::TcpKeepalive::new()
            .with_time(KEEP_ALIVE)
            .with_interval(Duration::from_secs(1));
        socket.set_tcp_keepalive(&probes)?;
    }
    Ok(socket)
}
