//! The write-ahead log, in the format of `src/service/runtime/log`. `log-N` holds the ticks after tick N,
//! and `snapshot-N` holds all facts as of tick N.
//!
//! A failed write or flush is final, because the state of the file is unknown after it.

mod record;
mod recovery;

use crate::disk::{Disk, FolderError};
use crate::evaluator::{DiskChange, Facts};
use crate::event::{Event, Events};
use crate::settings::Durability;
use crate::wire::frames::reset;
use crate::wire::shape::Shape;
use crate::wire::write_count;
pub use recovery::Recovered;
use serde_json::json;
use std::fs::File;
use std::io::{self, Write as _};
use std::sync::mpsc;

const MAGIC: &[u8] = b"compart1";
/// A record of ticks begins with the number of the first (8 bytes) and their count (4 bytes).
const TICKS_START: usize = record::HEADER + 12;

#[derive(Clone, Copy, PartialEq)]
pub enum FileKind {
    Log,
    Snapshot,
}

fn file_name(kind: FileKind, tick: u64) -> String {
    format!("{}-{tick:016}", if kind == FileKind::Log { "log" } else { "snapshot" })
}

/// Returns the kind and the tick of a log or a snapshot, and `None` for any other file.
pub fn parse_file_name(name: &str) -> Option<(FileKind, u64)> {
    let tick = name.split_once('-')?.1.parse().ok()?;
    let mut kinds = [FileKind::Log, FileKind::Snapshot].into_iter();
    kinds.find(|&kind| file_name(kind, tick) == name).map(|kind| (kind, tick))
}

pub struct LogOptions<'a> {
    pub disk: &'a Disk,
    pub plan: &'a str,
    pub node: &'a str,
    /// One shape for each durable relation.
    pub shapes: &'a [Shape],
    pub durability: Durability,
    /// A tick that is known to have been durable. A log that ends earlier is refused.
    pub tick_min: u64,
    /// A snapshot replaces the log once that exceeds both this size and twice the last snapshot.
    pub bytes_max: usize,
}

/// A record or a snapshot that makes all ticks up to `tick` durable.
pub struct Write {
    kind: FileKind,
    tick: u64,
    bytes: Vec<u8>,
}

enum Writer {
    Blocking(Files),
    /// Group commit: ticks accumulate while this thread flushes.
    Thread(mpsc::Sender<Write>),
}

pub struct Log {
    writer: Writer,
    /// The start of every file.
    header: Vec<u8>,
    relations: usize,
    bytes_max: usize,
    file_bytes: usize,
    snapshot_bytes: usize,
    /// The record of the ticks after `submitted`, and a buffer for the next one.
    pending: Vec<u8>,
    spare: Vec<u8>,
    /// The last tick that is buffered, that is being written, and that is durable.
    pub appended: u64,
    submitted: u64,
    pub flushed: u64,
}

impl Log {
    /// Recovers from disk and starts a new file. Group commit reports each write to `events`.
    pub fn open(options: LogOptions, events: &Events) -> Result<(Log, Recovered), FolderError> {
        let LogOptions { disk, plan, node, shapes, durability, tick_min, bytes_max } = options;
        let owner = format!(r#"{{"plan":{},"node":{}}}"#, json!(plan), json!(node));
        let recovered = recovery::recover(disk, &owner, shapes, tick_min)?;
        let tick = recovered.tick;
        let mut header = [MAGIC, &[0; record::HEADER], owner.as_bytes()].concat();
        record::seal(&mut header[MAGIC.len()..]);
        let is_synced = durability != Durability::None;
        let mut files = Files { disk: disk.clone(), header: header.clone(), is_synced, log: None };
        let mut snapshot_bytes = 0;
        match &recovered.image {
            // Recovery may have read data that was never flushed, so write all of it again.
            Some(image) => {
                let mut snapshot = snapshot_of(&header, tick, image);
                snapshot_bytes = snapshot.bytes.len();
                files.perform(&mut snapshot)?;
            }
            None => files.begin_log(tick)?,
        }
        let writer = match durability {
            Durability::Group => Writer::Thread(files.spawn(events.clone())?),
            Durability::None | Durability::Each => Writer::Blocking(files),
        };
        let log = Log {
            writer,
            header,
            relations: shapes.len(),
            bytes_max,
            file_bytes: 0,
            snapshot_bytes,
            pending: Vec::new(),
            spare: Vec::new(),
            appended: tick,
            submitted: tick,
            flushed: tick,
        };
        Ok((log, recovered))
    }

    pub fn is_idle(&self) -> bool {
        self.flushed == self.appended
    }

    pub fn is_flushing(&self) -> bool {
        self.flushed < self.submitted
    }

    pub fn pending_bytes(&self) -> usize {
        self.pending.len()
    }

    /// Buffers the changes of a tick until the next `commit`.
    pub fn append(&mut self, changes: &[DiskChange]) {
        if self.pending.is_empty() {
            self.pending.resize(TICKS_START, 0);
        }
        self.appended += 1;
        for change in changes {
            write_facts(&mut self.pending, &change.removed);
            write_facts(&mut self.pending, &change.added);
        }
        // A relation without an entry has two empty lists.
        self.pending.extend(std::iter::repeat_n(0, 2 * (self.relations - changes.len())));
    }

    /// Writes the buffered ticks. There must be some, and no flush may be in progress. `image` must
    /// reflect exactly the last of them. The caller passes the completed write to [`Log::finish`]:
    /// with group commit it arrives as an event, and otherwise it is returned.
    pub fn commit(&mut self, image: impl FnOnce() -> Vec<Facts>) -> Option<io::Result<Write>> {
        let tick = self.appended;
        let mut write = if self.file_bytes > self.bytes_max.max(2 * self.snapshot_bytes) {
            reset(&mut self.pending);
            snapshot_of(&self.header, tick, &image())
        } else {
            let mut bytes = std::mem::replace(&mut self.pending, std::mem::take(&mut self.spare));
            let (first, count) = bytes[record::HEADER..TICKS_START].split_at_mut(8);
            first.copy_from_slice(&((self.submitted + 1) as f64).to_le_bytes());
            count.copy_from_slice(&((tick - self.submitted) as u32).to_le_bytes());
            Write { kind: FileKind::Log, tick, bytes }
        };
        self.submitted = tick;
        match &mut self.writer {
            Writer::Blocking(files) => Some(files.perform(&mut write).map(|()| write)),
            Writer::Thread(writes) => {
                writes.send(write).err().map(|_| Err(io::Error::other("the writer has stopped")))
            }
        }
    }

    pub fn finish(&mut self, Write { kind, tick, mut bytes }: Write) {
        match kind {
            FileKind::Log => self.file_bytes += bytes.len(),
            FileKind::Snapshot => (self.file_bytes, self.snapshot_bytes) = (0, bytes.len()),
        }
        self.flushed = tick;
        reset(&mut bytes);
        self.spare = bytes;
    }
}

fn snapshot_of(header: &[u8], tick: u64, image: &[Facts]) -> Write {
    let mut bytes = [header, &[0; record::HEADER]].concat();
    for facts in image {
        write_facts(&mut bytes, facts);
    }
    Write { kind: FileKind::Snapshot, tick, bytes }
}

fn write_facts(to: &mut Vec<u8>, facts: &Facts) {
    write_count(to, facts.len());
    for fact in facts.iter() {
        to.extend_from_slice(fact);
        // The terminator makes even a fact without columns take a byte.
        to.push(0);
    }
}

/// The side of the log that waits for the disk.
struct Files {
    disk: Disk,
    header: Vec<u8>,
    is_synced: bool,
    log: Option<File>,
}

impl Files {
    /// The thread ends when the returned sender is dropped.
    fn spawn(mut self, events: Events) -> io::Result<mpsc::Sender<Write>> {
        let (sender, writes) = mpsc::channel::<Write>();
        std::thread::Builder::new().name("log".into()).spawn(move || {
            for mut write in writes {
                events.send(Event::Written(self.perform(&mut write).map(|()| write)));
            }
        })?;
        Ok(sender)
    }

    fn perform(&mut self, Write { kind, tick, bytes }: &mut Write) -> io::Result<()> {
        if *kind == FileKind::Snapshot {
            if bytes.len() > u32::MAX as usize {
                return Err(io::Error::other("the durable state exceeds 4 GiB"));
            }
            record::seal(&mut bytes[self.header.len()..]);
            self.disk.replace(&file_name(*kind, *tick), ".tmp", bytes, self.is_synced)?;
            return self.begin_log(*tick);
        }
        record::seal(bytes);
        let log = self.log.as_mut().expect("opening the log begins a file");
        log.write_all(bytes)?;
        if self.is_synced { log.sync_data() } else { Ok(()) }
    }

    /// An old log with this name holds no tick that the snapshot lacks, so it can be overwritten.
    fn begin_log(&mut self, tick: u64) -> io::Result<()> {
        self.log = Some(self.disk.create(
            &file_name(FileKind::Log, tick),
            &self.header,
            self.is_synced,
        )?);
        self.disk.sync()?;
        for name in self.disk.list()? {
            if name.ends_with(".tmp") || parse_file_name(&name).is_some_and(|(_, old)| old < tick) {
                self.disk.remove(&name)?;
            }
        }
        Ok(())
    }
}
