//! `node.json`: the numbers that must rise from one start to the next, and the volumes of the
//! node's peers (ADR 31). `src/service/runtime/volume.ts` documents the fields.

use crate::clock::wall_clock_ms;
use crate::disk::{Disk, FolderError};
use crate::log::parse_file_name;
use crate::net::tls::random_bytes;
use crate::wire::control::Process;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io;

const FILE: &str = "node.json";
const SCHEMA: &str = "compart/node@1";
/// A folder remembers this many earlier lives, which must fit in a handshake.
const EARLIER_LIVES_MAX: usize = 100;

pub const LOST_DISK_REMEDY: &str = "move its latest folder here; a member without its state could break earlier promises (docs/operations.md)";

#[derive(Clone, Default, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Volume {
    schema: String,
    node: String,
    plan: String,
    pub id: String,
    pub starts: u64,
    pub life: i64,
    pub earlier_lives: Vec<i64>,
    pub incarnation: i64,
    pub has_joined: bool,
    pub retired: Option<String>,
    pub peers: BTreeMap<String, PeerVolume>,
}

#[derive(Clone, Deserialize, Serialize)]
pub struct PeerVolume {
    pub volume: String,
    pub life: i64,
}

/// What a node expects of its folder.
pub struct Tenant<'a> {
    pub node: &'a str,
    pub plan: &'a str,
    pub is_durable: bool,
    pub expects_data: bool,
}

impl Volume {
    /// Reads the folder's record, or makes one, and checks that this node may use the folder.
    pub fn open(disk: &Disk, tenant: Tenant) -> Result<Volume, FolderError> {
        let Tenant { node, plan, is_durable, expects_data } = tenant;
        let refuse =
            |problem: String| Err(FolderError::Contents(format!("{}{problem}", disk.name)));
        let files = disk.list()?;
        let has_log = files.iter().any(|file| parse_file_name(file).is_some());
        let mut found = None;
        if files.iter().any(|file| file == FILE) {
            let parsed = serde_json::from_slice::<Volume>(&std::fs::read(disk.path(FILE))?);
            let Some(record) = parsed.ok().filter(|record| record.schema == SCHEMA) else {
                return refuse(format!("/{FILE} is damaged; restore the folder from a copy"));
            };
            if record.node != node {
                return refuse(format!(
                    " belongs to {}, not to {node}; use another folder",
                    record.node
                ));
            }
            if record.plan != plan && (has_log || is_durable) {
                return refuse(
                    " holds the state of another plan; carry it over with `optimize migrate`"
                        .into(),
                );
            }
            found = Some(record).filter(|record| record.plan == plan);
        }
        if is_durable
            && !has_log
            && (expects_data || found.as_ref().is_some_and(|record| record.starts > 0))
        {
            return refuse(format!(
                " is empty, so the durable state of this node is lost; {LOST_DISK_REMEDY}"
            ));
        }
        match found {
            Some(Volume { retired: Some(reason), .. }) => {
                refuse(format!(": {reason}; {LOST_DISK_REMEDY}"))
            }
            Some(record) => Ok(record),
            None => Ok(Volume {
                schema: SCHEMA.into(),
                node: node.into(),
                plan: plan.into(),
                id: random_uuid()?,
                life: -1,
                incarnation: -1,
                ..Volume::default()
            }),
        }
    }

    /// Makes a change durable. After an error the record is unchanged.
    pub fn update(&mut self, disk: &Disk, change: impl FnOnce(&mut Volume)) -> io::Result<()> {
        let mut changed = self.clone();
        change(&mut changed);
        disk.replace(
            FILE,
            ".new",
            (serde_json::to_string_pretty(&changed)? + "\n").as_bytes(),
            true,
        )?;
        *self = changed;
        Ok(())
    }

    /// Lives follow the clock, so that two copies of one folder begin different ones.
    pub fn begin_next_life(&mut self) {
        if self.life >= 0 {
            self.earlier_lives.push(self.life);
        }
        self.earlier_lives.drain(..self.earlier_lives.len().saturating_sub(EARLIER_LIVES_MAX));
        self.life = (self.life + 1).max(wall_clock_ms().round() as i64);
        self.starts += 1;
        self.incarnation += 1;
    }
}

/// Returns true if a process runs on an old copy of its folder, which has no record of the life
/// `known`. The record keeps only the latest lives, so a number from before them proves nothing.
pub fn lacks_life(Process { life, earlier_lives, .. }: &Process, known: i64) -> bool {
    let is_forgotten =
        earlier_lives.len() >= EARLIER_LIVES_MAX && earlier_lives.iter().all(|&each| known < each);
    known >= 0 && known != *life && !earlier_lives.contains(&known) && !is_forgotten
}

fn random_uuid() -> io::Result<String> {
    let mut bytes: [u8; 16] = random_bytes()?;
    // These bits mark a random UUID (RFC 9562).
    (bytes[6], bytes[8]) = (bytes[6] & 0x0f | 0x40, bytes[8] & 0x3f | 0x80);
    let hex = format!("{:032x}", u128::from_be_bytes(bytes));
    Ok([&hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..]].join("-"))
}
