use std::net::SocketAddr;

use dfir_rs::DemuxEnum;
use serde::{Deserialize, Serialize};

pub type Key = String;

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Versioned {
    pub version: u64,
    pub text: String,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Request {
    /// Stores a text unless a later version is known.
    Write { key: Key, entry: Versioned },
    Read(Key),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Reply {
    Written { key: Key },
    Found { key: Key, text: Option<String> },
}

#[derive(DemuxEnum)]
pub enum Routed {
    Write(Key, Versioned, SocketAddr),
    Read(Key, SocketAddr),
}

impl From<(Request, SocketAddr)> for Routed {
    fn from((request, from): (Request, SocketAddr)) -> Self {
        match request {
            Request::Write { key, entry } => Self::Write(key, entry, from),
            Request::Read(key) => Self::Read(key, from),
        }
    }
}
