//! `node.json`: the numbers that must rise from one start to the next, and the volumes of the
//! node's peers. `src/service/runtime/volume.ts` documents the fields.

use crate::clock::wall_clock_ms;
use crate::disk::{Disk, FolderError};
use crate::log::parse_file_name;
use crate::marks::{self, Mark};
use crate::net::tls::random_bytes;
use crate::wire::control::Process;
use crc32c::crc32c;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io;
use std::os::unix::fs::MetadataExt;

pub const FILE: &str = "node.json";
const ORIGIN_FILE: &str = "origin";
const VOUCHED_FILE: &str = "vouched";
const SCHEMA: &str = "compart/node@2";
/// Begins the last member of the file, which holds the checksum of all earlier bytes.
const CHECKSUM_KEY: &str = ",\n  \"checksum\": ";
/// A folder remembers this many earlier lives, which must fit in a handshake.
const EARLIER_LIVES_MAX: usize = 100;

pub const LOST_DISK_REMEDY: &str = "move its latest folder here; a member without its state could break earlier promises (docs/reference/runtime.md)";
pub const COPY_WARNING: &str = "the folder may be a copy, so every peer must find it up to date (docs/reference/runtime.md#a-damaged-folder)";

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
    pub earlier_ticks: Vec<i64>,
    pub incarnation: i64,
    pub has_joined: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    origin: Option<String>,
    #[serde(default)]
    pub is_copy: bool,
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
    pub waits_for_peers: bool,
}

impl Volume {
    /// Reads the folder's record, or makes one, and checks that this node may use the folder.
    pub fn open(disk: &Disk, tenant: Tenant) -> Result<Volume, FolderError> {
        let Tenant { node, plan, is_durable, expects_data, waits_for_peers } = tenant;
        let refuse =
            |problem: String| Err(FolderError::Contents(format!("{}{problem}", disk.name)));
        let files = disk.list()?;
        let has_log = files.iter().any(|file| parse_file_name(file).is_some());
        let mut found = None;
        if files.iter().any(|file| file == FILE) {
            let Some(record) = parse(&std::fs::read(disk.path(FILE))?) else {
                let problem = "is damaged, or was written by another version of compart";
                return Err(FolderError::Damaged(format!("{}/{FILE} {problem}", disk.name)));
            };
            if record.node != node {
                return refuse(format!(
                    " belongs to {}, not to {node}; use another folder",
                    record.node
                ));
            }
            if record.plan != plan && (has_log || is_durable) {
                return refuse(
                    " holds the state of another plan; start it with the plan and the version of \
                     compart that wrote it. `optimize migrate` carries over a program without a log"
                        .into(),
                );
            }
            found = Some(record).filter(|record| record.plan == plan);
        }
        if is_durable && !has_log && (expects_data || found.is_some()) {
            return refuse(format!(
                " is empty, so the durable state of this node is lost; {LOST_DISK_REMEDY}"
            ));
        }
        match found {
            Some(Volume { retired: Some(reason), .. }) => {
                refuse(format!(": {reason}; {LOST_DISK_REMEDY}"))
            }
            Some(record) if is_durable && waits_for_peers => Ok(Volume { is_copy: true, ..record }),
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
        let text = serde_json::to_string_pretty(&changed)?;
        let body = &text[..text.len() - "\n}".len()];
        disk.replace(FILE, ".new", with_checksum(body).as_bytes(), true)?;
        *self = changed;
        Ok(())
    }

    /// Notes whether the folder has been copied since its last start.
    pub fn check_origin(&mut self, disk: &Disk) -> io::Result<()> {
        if !disk.path(ORIGIN_FILE).try_exists()? {
            disk.create(ORIGIN_FILE, &[], false)?;
        }
        let is_vouched = disk.path(VOUCHED_FILE).try_exists()?;
        disk.remove(VOUCHED_FILE)?;
        disk.sync()?;
        let status = disk.path(ORIGIN_FILE).metadata()?;
        let origin = (status.ctime() * 1_000_000_000 + status.ctime_nsec()).to_string();
        // A folder from `migrate` has joined without a start, and nothing tells it from its copies.
        let is_new = self.starts == 0 && !self.has_joined;
        let has_changed = !is_new && self.origin.as_ref() != Some(&origin);
        self.is_copy = (has_changed || self.is_copy) && !is_vouched;
        self.origin = Some(origin);
        Ok(())
    }

    /// Lives follow the clock, so that two copies of one folder begin different ones. `tick` is the
    /// last tick that was recovered.
    pub fn begin_next_life(&mut self, tick: u64) {
        if self.life >= 0 {
            self.earlier_lives.push(self.life);
            self.earlier_ticks.push(tick as i64);
        }
        for list in [&mut self.earlier_lives, &mut self.earlier_ticks] {
            list.drain(..list.len().saturating_sub(EARLIER_LIVES_MAX));
        }
        self.life = (self.life + 1).max(wall_clock_ms().round() as i64);
        self.starts += 1;
        self.incarnation += 1;
    }

    /// Returns the last tick that the folder itself knows to have been durable.
    pub fn last_durable_tick(&self, disk: &Disk, mark: Option<Mark>) -> Result<u64, FolderError> {
        if mark.is_none() && self.starts > 0 {
            let problem = format!("{}/{} is missing or damaged", disk.name, marks::FILE);
            return Err(FolderError::Damaged(problem));
        }
        let recovered = self.earlier_ticks.last().map_or(0, |&tick| tick as u64);
        Ok(recovered.max(mark.map_or(0, |mark| mark.tick)))
    }
}

fn with_checksum(body: &str) -> String {
    format!("{body}{CHECKSUM_KEY}{}\n}}\n", crc32c(body.as_bytes()))
}

fn parse(bytes: &[u8]) -> Option<Volume> {
    let text = std::str::from_utf8(bytes).ok()?;
    let (body, _) = text.rsplit_once(CHECKSUM_KEY)?;
    let record: Volume = serde_json::from_str(text).ok()?;
    (with_checksum(body) == text && record.schema == SCHEMA).then_some(record)
}

/// Returns true if a folder lacks a tick that a peer has heard of from one of its earlier lives.
pub fn lacks_tick(Process { earlier_lives, earlier_ticks, .. }: &Process, known: Mark) -> bool {
    let mut lives = earlier_lives.iter().zip(earlier_ticks);
    lives.any(|(&life, &recovered)| life == known.life && recovered < known.tick as i64)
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
