//! The high-water marks of a node: the last durable tick of its own log, and the last that it has
//! heard of from each peer. `src/service/runtime/marks.ts` documents the file.

use crate::disk::Disk;
use crc32c::crc32c;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

pub const FILE: &str = "marks";
const SLOT_BYTES: usize = 32;
const CHECKED_BYTES: usize = 16;

/// The process `life` of a node has made its log durable up to `tick`.
#[derive(Clone, Copy)]
pub struct Mark {
    pub life: i64,
    pub tick: u64,
}

#[derive(Default)]
pub struct Marks {
    bytes: Vec<u8>,
    /// A flush in the background holds a second reference.
    file: Option<Arc<File>>,
    is_written: bool,
    is_flushed: bool,
}

impl Marks {
    /// Reads the marks of a plan with this many nodes. Changes nothing.
    pub fn read(disk: &Disk, nodes: usize) -> io::Result<Marks> {
        let mut bytes = match std::fs::read(disk.path(FILE)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
            read => read?,
        };
        bytes.resize(nodes * SLOT_BYTES, 0);
        Ok(Marks { bytes, is_written: true, is_flushed: true, ..Marks::default() })
    }

    /// Returns the mark of the node with this index, or `None` if it is missing or damaged.
    pub fn get(&self, node: usize) -> Option<Mark> {
        let (checked, rest) = self.bytes[node * SLOT_BYTES..].split_at(CHECKED_BYTES);
        let number = |at: usize| Some(f64::from_le_bytes(*checked[at..].first_chunk()?));
        let mark = Mark { life: number(0)? as i64, tick: number(8)? as u64 };
        rest.starts_with(&crc32c(checked).to_le_bytes()).then_some(mark)
    }

    /// Changes a mark in memory, until the next `write`.
    pub fn set(&mut self, node: usize, Mark { life, tick }: Mark) {
        let (checked, rest) = self.bytes[node * SLOT_BYTES..].split_at_mut(CHECKED_BYTES);
        checked[..8].copy_from_slice(&(life as f64).to_le_bytes());
        checked[8..].copy_from_slice(&(tick as f64).to_le_bytes());
        rest[..4].copy_from_slice(&crc32c(checked).to_le_bytes());
        self.is_written = false;
    }

    /// Replaces the file atomically and durably, and keeps it open.
    pub fn create(&mut self, disk: &Disk) -> io::Result<()> {
        disk.replace(FILE, ".new", &self.bytes, true)?;
        self.file = Some(File::options().write(true).open(disk.path(FILE))?.into());
        self.is_written = true;
        Ok(())
    }

    /// Hands the changes to the operating system, and makes them durable if `is_flushed`.
    pub fn write(&mut self, is_flushed: bool) -> io::Result<()> {
        let Some(file) = &self.file else { return Ok(()) };
        if !self.is_written {
            file.write_all_at(&self.bytes, 0)?;
            (self.is_written, self.is_flushed) = (true, false);
        }
        if is_flushed && !self.is_flushed {
            file.sync_data()?;
            self.is_flushed = true;
        }
        Ok(())
    }

    /// Flushes without waiting. After a failure the marks only lag, so it is not reported.
    pub fn flush_in_background(&mut self) {
        let is_due = |file: &&Arc<File>| !self.is_flushed && Arc::strong_count(file) == 1;
        if let Some(file) = self.file.as_ref().filter(is_due).cloned() {
            self.is_flushed = std::thread::Builder::new().spawn(move || file.sync_data()).is_ok();
        }
    }
}
