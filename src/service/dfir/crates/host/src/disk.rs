//! The folder of a node, and its lock.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::PathBuf;

/// One folder of private files.
#[derive(Clone)]
pub struct Disk {
    /// The path, which error messages use too.
    pub name: String,
}

/// An older copy of the folder is no remedy, because it has lost state too.
const DAMAGED_FOLDER_REMEDY: &str = "leave this node stopped; a member that has lost state could break earlier promises (docs/reference/runtime.md#a-damaged-folder)";

/// Why a folder cannot be used.
#[derive(Debug)]
pub enum FolderError {
    System(io::Error),
    /// A message for the user.
    Contents(String),
    /// What is damaged or missing, without the remedy.
    Damaged(String),
}

impl From<io::Error> for FolderError {
    fn from(error: io::Error) -> FolderError {
        FolderError::System(error)
    }
}

impl Disk {
    /// Creates the folder if necessary.
    pub fn open(&self) -> io::Result<()> {
        fs::DirBuilder::new().recursive(true).mode(0o700).create(&self.name)
    }

    pub fn describe(&self, error: impl Into<FolderError>) -> String {
        match error.into() {
            FolderError::System(error) => format!("cannot use {}: {error}", self.name),
            FolderError::Contents(message) => message,
            FolderError::Damaged(problem) => format!("{problem}; {DAMAGED_FOLDER_REMEDY}"),
        }
    }

    pub fn path(&self, file: &str) -> PathBuf {
        [&self.name, file].iter().collect()
    }

    pub fn list(&self) -> io::Result<Vec<String>> {
        let entries = fs::read_dir(&self.name)?;
        entries.map(|entry| Ok(entry?.file_name().to_string_lossy().into())).collect()
    }

    /// Creates a file with these contents, replacing any file of that name.
    pub fn create(&self, name: &str, bytes: &[u8], is_synced: bool) -> io::Result<File> {
        let mut file = File::options()
            .write(true)
            .create(true)
            .truncate(true)
            .mode(0o600)
            .open(self.path(name))?;
        file.write_all(bytes)?;
        if is_synced {
            file.sync_data()?;
        }
        Ok(file)
    }

    /// Replaces a file atomically, through one whose name ends in `suffix`.
    pub fn replace(
        &self,
        name: &str,
        suffix: &str,
        bytes: &[u8],
        is_synced: bool,
    ) -> io::Result<()> {
        let temporary = format!("{name}{suffix}");
        self.create(&temporary, bytes, is_synced)?;
        fs::rename(self.path(&temporary), self.path(name))?;
        self.sync()
    }

    pub fn remove(&self, name: &str) -> io::Result<()> {
        match fs::remove_file(self.path(name)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            result => result,
        }
    }

    /// Makes earlier creations and removals of files durable.
    pub fn sync(&self) -> io::Result<()> {
        File::open(&self.name)?.sync_all()
    }

    /// Locks the folder as `src/service/runtime/folder-lock.ts` does: each process announces itself with a
    /// file of its own, and then looks for the files of others.
    pub fn lock(&self) -> io::Result<Lock> {
        let pid = std::process::id() as i32;
        let own = format!("lock-{pid}-{}", start_of(pid));
        self.create(&own, &[], false)?;
        let lock = Lock(self.path(&own));
        for name in self.list()?.iter().filter(|&name| *name != own) {
            let parts = name.strip_prefix("lock-").and_then(|rest| rest.split_once('-'));
            let Some((Ok(pid), start)) = parts.map(|(pid, start)| (pid.parse(), start)) else {
                continue;
            };
            // A restarted container or machine uses the same process ids again.
            if is_running(pid) && [start, ""].contains(&start_of(pid).as_str()) {
                return Err(io::Error::other(format!("it is in use by process {pid}")));
            }
            self.remove(name)?;
        }
        Ok(lock)
    }
}

/// Unlocks the folder when it is dropped.
pub struct Lock(PathBuf);

impl Drop for Lock {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.0);
    }
}

/// Returns the time at which a process started, in clock ticks, or `""` if there is no /proc.
fn start_of(pid: i32) -> String {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
    stat.rsplit_once(')').and_then(|(_, fields)| fields.split(' ').nth(20)).unwrap_or("").into()
}

fn is_running(pid: i32) -> bool {
    // SAFETY: signal 0 only tests for the process. EPERM means that it belongs to another user.
    pid > 0
        && (unsafe { libc::kill(pid, 0) } == 0
            || io::Error::last_os_error().raw_os_error() == Some(libc::EPERM))
}
