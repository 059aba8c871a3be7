//! Crash recovery: loads the latest snapshot and replays the logs. A torn last write is discarded.
//! Any other damage is an error, because less than was once durable could contradict earlier replies.

use super::record::{self, End};
use super::{FileKind, MAGIC, file_name, parse_file_name};
use crate::disk::{Disk, FolderError};
use crate::evaluator::Facts;
use crate::wire::shape::Shape;
use crate::wire::{Decoded, Malformed, Reader};
use std::collections::HashMap;
use std::ops::Range;

pub struct Recovered {
    /// The facts of each durable relation, or `None` if nothing was ever written.
    pub image: Option<Vec<Facts>>,
    pub tick: u64,
    /// Describes the torn write that was discarded.
    pub truncated: Option<String>,
}

/// Reads the durable state, which must include the tick `tick_min`. `owner` is the text that the
/// files must begin with.
pub fn recover(
    disk: &Disk,
    owner: &str,
    shapes: &[Shape],
    tick_min: u64,
) -> Result<Recovered, FolderError> {
    let mut files: Vec<_> = disk.list()?.iter().filter_map(|name| parse_file_name(name)).collect();
    files.sort_by_key(|&(_, tick)| tick);
    let ticks_of = |kind| files.iter().filter(move |file| file.0 == kind).map(|file| file.1);
    let snapshot = ticks_of(FileKind::Snapshot).next_back();
    let logs: Vec<u64> = ticks_of(FileKind::Log).collect();
    // A log is created after its snapshot, and is removed only once the next log exists.
    let missing = match (logs.first(), snapshot) {
        (None, Some(tick)) => Some(file_name(FileKind::Log, tick)),
        (Some(&oldest), _) if oldest > snapshot.unwrap_or(0) => {
            Some(file_name(FileKind::Snapshot, oldest))
        }
        _ => None,
    };
    if let Some(file) = missing {
        return Err(FolderError::Damaged(format!("{}/{file} is missing", disk.name)));
    }
    let image = shapes.iter().map(|_| HashMap::new()).collect();
    let mut recovery =
        Recovery { disk, owner, shapes, image, added: 0, tick: 0, file: String::new() };
    if let Some(tick) = snapshot {
        recovery.read_snapshot(tick)?;
    }
    let mut truncated = None;
    for (at, &tick) in logs.iter().enumerate() {
        truncated = recovery.read_log(tick, at + 1 == logs.len())?;
    }
    if recovery.tick < tick_min {
        let end =
            format!("the log ends at tick {}, but tick {tick_min} was durable", recovery.tick);
        return Err(FolderError::Damaged(format!("{} has lost data: {end}", disk.name)));
    }
    let is_empty = snapshot.is_none() && recovery.tick == 0;
    let image = (!is_empty).then(|| recovery.image.into_iter().map(in_order_of_addition).collect());
    Ok(Recovered { image, tick: recovery.tick, truncated })
}

/// The facts of one relation, each with the time of its addition.
type Relation = HashMap<Box<[u8]>, u64>;

/// The order of a hash map would make the same folder give different runs.
fn in_order_of_addition(relation: Relation) -> Facts {
    let mut entries: Vec<_> = relation.into_iter().collect();
    entries.sort_unstable_by_key(|&(_, added)| added);
    let mut facts = Facts::default();
    for (fact, _) in entries {
        facts.push(|to| to.extend_from_slice(&fact));
    }
    facts
}

struct Recovery<'a> {
    disk: &'a Disk,
    owner: &'a str,
    shapes: &'a [Shape],
    image: Vec<Relation>,
    added: u64,
    tick: u64,
    /// The name of the file that is being read.
    file: String,
}

struct Scan {
    bytes: Vec<u8>,
    /// The records after the header.
    payloads: Vec<Range<usize>>,
    end: End,
}

#[derive(Clone, Copy)]
enum Action {
    Add,
    Remove,
    Skip,
}

impl Recovery<'_> {
    fn read_snapshot(&mut self, tick: u64) -> Result<(), FolderError> {
        // A snapshot is renamed only after it is durable, so it cannot be torn.
        let scan = match self.scan(FileKind::Snapshot, tick)? {
            Some(scan) if scan.end == End::Whole => scan,
            Some(Scan { end: End::Torn(at) | End::Corrupt(at, _), .. }) => {
                return Err(self.corruption(at, "the snapshot is damaged"));
            }
            _ => return Err(self.corruption(0, "the snapshot is damaged")),
        };
        let mut has_more = true;
        for payload in scan.payloads {
            let part = self.read_snapshot_part(Reader(&scan.bytes[payload]));
            has_more = part.map_err(|problem| self.undecodable(problem))?;
        }
        if has_more {
            return Err(self.corruption(0, "the snapshot is damaged"));
        }
        self.tick = tick;
        Ok(())
    }

    /// Reads one record of a snapshot. Returns true if another must follow.
    fn read_snapshot_part(&mut self, mut from: Reader) -> Decoded<bool> {
        for relation in 0..self.shapes.len() {
            self.read_facts(&mut from, relation, Action::Add)?;
        }
        let has_more = !from.0.is_empty() && from.u8()? == 1;
        from.finish().map(|()| has_more)
    }

    /// Replays one log. Returns a description of its torn tail, which only the last may have.
    fn read_log(&mut self, tick: u64, is_last: bool) -> Result<Option<String>, FolderError> {
        let scan = match self.scan(FileKind::Log, tick)? {
            Some(scan) => scan,
            None if is_last => return Ok(Some(format!("{} has no header", self.file))),
            None => return Err(self.corruption(0, "the header of the log is missing")),
        };
        let truncated = match scan.end {
            End::Whole => None,
            End::Torn(at) if is_last => {
                Some(format!("the last record of {}, at byte {at}", self.file))
            }
            End::Torn(at) => {
                return Err(self.corruption(at, "the record is truncated, but another log follows"));
            }
            End::Corrupt(at, reason) => return Err(self.corruption(at, &reason)),
        };
        for payload in scan.payloads {
            let at = payload.start;
            let gap = self
                .replay(Reader(&scan.bytes[payload]))
                .map_err(|problem| self.undecodable(problem))?;
            if let Some(tick) = gap {
                let reason =
                    format!("tick {tick} follows tick {}, so ticks are missing", self.tick);
                return Err(self.corruption(at, &reason));
            }
        }
        Ok(truncated)
    }

    /// Applies the ticks of one record. Returns the number of a tick that comes too early.
    fn replay(&mut self, mut from: Reader) -> Decoded<Option<u64>> {
        let first = from.int()?.max(0) as u64;
        for tick in first..first + u64::from(from.u32()?) {
            if tick > self.tick + 1 {
                return Ok(Some(tick));
            }
            // The snapshot already includes older ticks.
            let actions =
                if tick > self.tick { [Action::Remove, Action::Add] } else { [Action::Skip; 2] };
            for relation in 0..self.shapes.len() {
                for action in actions {
                    self.read_facts(&mut from, relation, action)?;
                }
            }
            self.tick = self.tick.max(tick);
        }
        from.finish().map(|()| None)
    }

    fn read_facts(&mut self, from: &mut Reader, relation: usize, action: Action) -> Decoded<()> {
        for _ in 0..from.count()? {
            let fact = self.shapes[relation].read(from)?;
            from.u8()?;
            self.added += 1;
            match action {
                Action::Add => self.image[relation].insert(fact.into(), self.added),
                Action::Remove => self.image[relation].remove(fact),
                Action::Skip => None,
            };
        }
        Ok(())
    }

    /// Scans a file and checks its owner. Returns `None` if not even the header was written.
    fn scan(&mut self, kind: FileKind, tick: u64) -> Result<Option<Scan>, FolderError> {
        self.file = file_name(kind, tick);
        let bytes = std::fs::read(self.disk.path(&self.file))?;
        if bytes.iter().all(|&byte| byte == 0) {
            return Ok(None);
        }
        if !bytes.starts_with(MAGIC) && !MAGIC.starts_with(&bytes) {
            return Err(self.corruption(0, "the file does not start with a log header"));
        }
        let (mut payloads, end) = record::scan(&bytes, MAGIC.len());
        if payloads.is_empty() {
            return if let End::Corrupt(at, reason) = end {
                Err(self.corruption(at, &reason))
            } else {
                Ok(None)
            };
        }
        let header = String::from_utf8_lossy(&bytes[payloads.remove(0)]);
        if header != self.owner {
            let problem = format!("the file belongs to {header}, not to {}", self.owner);
            return Err(FolderError::Contents(format!(
                "{}/{}: {problem}; use another folder",
                self.disk.name, self.file
            )));
        }
        Ok(Some(Scan { bytes, payloads, end }))
    }

    fn undecodable(&self, problem: Malformed) -> FolderError {
        self.corruption(
            0,
            &format!("a record has a valid checksum but cannot be decoded ({problem})"),
        )
    }

    fn corruption(&self, at: usize, reason: &str) -> FolderError {
        let problem = format!("{}/{} is corrupt at byte {at}: {reason}", self.disk.name, self.file);
        FolderError::Damaged(problem)
    }
}
