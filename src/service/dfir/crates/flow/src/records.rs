//! The support of each row of a table, for the counting algorithm (Gupta, Mumick and Subrahmanian,
//! "Maintaining Views Incrementally", SIGMOD 1993). The work of a tick is proportional to the number
//! of rows that it touches.

use crate::index::{Index, shrink};
use crate::relation::Support;

/// Selects the facts that a join reads.
#[derive(Clone, Copy)]
pub struct View(u16);

/// The facts of the previous tick.
pub const OLD: View = View(HELD);
/// The facts of this tick.
pub const NEW: View = View(HOLDS);

const HELD: u16 = 1;
const HOLDS: u16 = 1 << 1;
/// The row is in the list of touched rows.
const TOUCHED: u16 = 1 << 2;
/// The previous tick carried the row into this one.
const CARRIED: u16 = 1 << 3;
/// The row holds in this tick, whatever its count is.
const NOW_ONCE: u16 = 1 << 4;
/// The row is carried into the next tick, whatever its count is.
const NEXT_ONCE: u16 = 1 << 5;
/// The row holds without the recursive clauses of its relation.
const BASE: u16 = 1 << 6;

/// Says how the facts of a table outlive a tick.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// Clauses derive and carry them.
    Derived,
    /// The same, and all of them are carried: `persist r`.
    Persisted,
    /// They are dropped, because no clause needs the facts of the previous tick.
    PerTick,
    /// The same, and a fact may be listed twice, because that changes no result.
    Listed,
    /// They are loaded from outside: static tables, member lists and stable views.
    Given,
    /// They are the messages of a clause that sends only when its body becomes true.
    Sent,
}

impl Kind {
    #[inline]
    pub(crate) fn is_per_tick(self) -> bool {
        matches!(self, Kind::PerTick | Kind::Listed)
    }
}

#[derive(Clone, Copy, Default)]
struct Record {
    /// The number of derivations by `:-` clauses.
    now: i32,
    /// The number of derivations by `:+` clauses.
    next: i32,
    flags: u16,
    /// The position in the list of touched rows, while rows are removed.
    position: u32,
}

impl Record {
    #[inline]
    fn has(self, flags: u16) -> bool {
        self.flags & flags != 0
    }

    #[inline]
    fn set(&mut self, flag: u16, is_set: bool) {
        self.flags = if is_set { self.flags | flag } else { self.flags & !flag };
    }

    #[inline]
    fn is_supported(self) -> bool {
        self.now > 0 || self.has(NOW_ONCE | CARRIED)
    }

    #[inline]
    fn will_be_carried(self, kind: Kind) -> bool {
        match kind {
            Kind::Given => self.has(CARRIED),
            Kind::Persisted if self.has(HOLDS) => true,
            _ => self.next > 0 || self.has(NEXT_ONCE),
        }
    }
}

pub(crate) struct Records {
    pub kind: Kind,
    records: Vec<Record>,
    /// The indexes that are maintained.
    pub indexes: Vec<Index>,
    /// The rows whose support may differ from the previous tick.
    pub touched: Vec<u32>,
    /// The rows that were inserted or deleted in this tick.
    pub changed: Vec<u32>,
    /// The rows that a recursion has derived since its last round.
    pub pending: Vec<u32>,
    /// The rows that the last tick started or stopped to carry.
    pub flipped: Vec<u32>,
    /// The rows that `end` has removed, each by a `swap_remove`.
    pub removed: Vec<u32>,
    /// By row: whether it is left, if `end` has removed many rows at once instead. Otherwise empty.
    pub is_kept: Vec<bool>,
    pub old_count: usize,
    pub new_count: usize,
    pub carried_count: usize,
    pub has_shrunk: bool,
}

impl Records {
    pub fn new(kind: Kind, indexes: usize) -> Self {
        Self {
            kind,
            records: Vec::new(),
            indexes: vec![Index::default(); indexes],
            touched: Vec::new(),
            changed: Vec::new(),
            pending: Vec::new(),
            flipped: Vec::new(),
            removed: Vec::new(),
            is_kept: Vec::new(),
            old_count: 0,
            new_count: 0,
            carried_count: 0,
            has_shrunk: false,
        }
    }

    #[inline]
    pub fn push(&mut self) {
        self.records.push(Record::default());
    }

    #[inline]
    pub fn is_in(&self, row: u32, view: View) -> bool {
        self.records[row as usize].has(view.0)
    }

    #[inline]
    pub fn count(&self, view: View) -> usize {
        if view.0 == HELD { self.old_count } else { self.new_count }
    }

    #[inline]
    pub fn is_carried(&self, row: u32) -> bool {
        self.records[row as usize].has(CARRIED)
    }

    #[inline]
    fn touch(&mut self, row: u32) -> &mut Record {
        let record = &mut self.records[row as usize];
        if !record.has(TOUCHED) {
            record.flags |= TOUCHED;
            self.touched.push(row);
        }
        record
    }

    #[inline]
    pub fn support(&mut self, row: u32, support: Support, weight: i32) {
        if self.kind.is_per_tick() {
            self.records[row as usize].flags = HOLDS;
            self.new_count = self.records.len();
            return;
        }
        let record = self.touch(row);
        match support {
            Support::Now => record.now += weight,
            Support::Next => record.next += weight,
            Support::NowOnce => record.flags |= NOW_ONCE,
            Support::NextOnce => record.flags |= NEXT_ONCE,
        }
    }

    /// Sets whether a row is carried into the coming tick. Call it between ticks.
    pub fn set_carried(&mut self, row: u32, is_carried: bool) {
        let was_carried = self.is_carried(row);
        self.touch(row).set(CARRIED, is_carried);
        self.carried_count =
            self.carried_count + usize::from(is_carried) - usize::from(was_carried);
    }

    /// Sets whether a row holds, for tables whose facts do not follow from their counts.
    pub fn set_holds(&mut self, row: u32, holds: bool) {
        self.touch(row).set(HOLDS, holds);
    }

    /// Decides from their support which touched rows hold.
    pub fn decide(&mut self) {
        for &row in &self.touched {
            let record = &mut self.records[row as usize];
            record.set(HOLDS, record.is_supported());
        }
    }

    /// Lists the changes of the tick, once it is known which rows hold.
    pub fn list_changes(&mut self) {
        self.changed.clear();
        self.new_count = self.old_count;
        for &row in &self.touched {
            match self.records[row as usize].flags & (HELD | HOLDS) {
                HOLDS => self.new_count += 1,
                HELD => {
                    self.new_count -= 1;
                    self.has_shrunk = true;
                }
                _ => continue,
            }
            self.changed.push(row);
        }
    }

    /// Starts a recursion from the rows that have gained support. Returns true if one has lost it.
    pub fn extend_base(&mut self) -> bool {
        let mut has_lost = false;
        for &row in &self.touched {
            let record = &mut self.records[row as usize];
            let is_base = record.is_supported();
            has_lost |= record.has(BASE) && !is_base;
            record.set(BASE, is_base);
            if is_base && !record.has(HOLDS) {
                record.flags |= HOLDS;
                self.pending.push(row);
            }
        }
        has_lost
    }

    /// Makes the rows hold for which `holds` is true, and lets a recursion start from all of them.
    pub fn restart(&mut self, holds: fn(&Self, u32) -> bool) {
        self.pending.clear();
        for row in 0..self.records.len() as u32 {
            let holds = holds(self, row);
            if holds != self.is_in(row, NEW) {
                self.set_holds(row, holds);
            }
            if holds {
                self.pending.push(row);
            }
        }
    }

    pub fn is_supported(&self, row: u32) -> bool {
        self.records[row as usize].is_supported()
    }

    /// Returns the number of rows that the tick will carry.
    pub fn next_carried_count(&self) -> usize {
        self.touched.iter().fold(self.carried_count, |count, &row| {
            let record = self.records[row as usize];
            count + usize::from(record.will_be_carried(self.kind))
                - usize::from(record.has(CARRIED))
        })
    }

    /// Ends the tick. The caller must apply `removed` and `is_kept` to its rows.
    pub fn end(&mut self) {
        self.changed.clear();
        self.has_shrunk = false;
        self.old_count = self.new_count;
        // The rows that the next tick must examine again move to the front, the flipped ones first.
        let (mut kept, mut flips) = (0, 0);
        for at in 0..self.touched.len() {
            let row = self.touched[at];
            let record = &mut self.records[row as usize];
            let is_carried = record.will_be_carried(self.kind);
            let has_flipped = is_carried != record.has(CARRIED);
            let stays = has_flipped || record.has(NOW_ONCE | NEXT_ONCE);
            record.set(CARRIED, is_carried);
            record.set(HELD, record.has(HOLDS));
            record.set(NOW_ONCE | NEXT_ONCE, false);
            record.set(TOUCHED, stays);
            if stays {
                self.touched[kept] = row;
                if has_flipped {
                    self.carried_count = self.carried_count + 2 * usize::from(is_carried) - 1;
                    self.touched.swap(kept, flips);
                    flips += 1;
                }
                kept += 1;
            } else if record.flags == 0 && record.now == 0 && record.next == 0 {
                self.removed.push(row);
            }
        }
        self.touched.truncate(kept);
        if !self.removed.is_empty() {
            self.remove_rows();
        }
        for at in 0..flips {
            self.flipped.push(self.touched[at]);
        }
    }

    fn remove_rows(&mut self) {
        for (position, &row) in self.touched.iter().enumerate() {
            self.records[row as usize].position = position as u32;
        }
        if self.removed.len() >= 16 && self.removed.len() * 4 >= self.records.len() {
            self.compact();
        }
        // In descending order, the row that fills a hole is never one that is still to be removed.
        if self.removed.len() > 1 {
            self.removed.sort_unstable_by(|a, b| b.cmp(a));
        }
        for &row in &self.removed {
            self.indexes.iter_mut().for_each(|index| index.swap_remove(row));
            self.records.swap_remove(row as usize);
            if let Some(moved) = self.records.get(row as usize).filter(|moved| moved.has(TOUCHED)) {
                self.touched[moved.position as usize] = row;
            }
        }
        shrink(&mut self.records);
    }

    /// Removes the rows in one sequential pass, which misses the cache far less often.
    fn compact(&mut self) {
        self.is_kept.resize(self.records.len(), true);
        self.removed.drain(..).for_each(|row| self.is_kept[row as usize] = false);
        self.indexes.iter_mut().for_each(|index| index.retain(&self.is_kept));
        let mut is_kept = self.is_kept.iter();
        self.records.retain(|_| is_kept.next() == Some(&true));
        for (row, record) in (0..).zip(&self.records).filter(|(_, record)| record.has(TOUCHED)) {
            self.touched[record.position as usize] = row;
        }
    }

    pub fn clear(&mut self) {
        self.indexes.iter_mut().for_each(Index::clear);
        self.records.clear();
        self.new_count = 0;
        shrink(&mut self.records);
    }

    /// Undoes a failed tick. Only what the previous tick carried or sent is left.
    pub fn rewind(&mut self) {
        let kept = if self.kind == Kind::Sent { HELD } else { CARRIED };
        for list in [&mut self.touched, &mut self.changed, &mut self.pending] {
            list.clear();
        }
        for row in 0..self.records.len() {
            let flags = self.records[row].flags & kept;
            self.records[row] = Record { flags, ..Record::default() };
            self.touch(row as u32);
        }
        if self.kind != Kind::Sent {
            self.old_count = 0;
        }
        self.new_count = self.old_count;
        self.has_shrunk = false;
    }
}
