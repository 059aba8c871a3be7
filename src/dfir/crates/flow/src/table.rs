//! The rows of a relation with their indexes, as joins read them.

use smallvec::SmallVec;

use crate::codec::Value;
use crate::index::{Index, hash, shrink};
use crate::records::{Kind, NEW, Records, View};
use crate::recursion::Round;

/// One hash function per index. The first index also finds a row when it is derived again.
pub type Hashers<R> = &'static [fn(&R) -> u32];

pub struct Table<R: 'static> {
    pub(crate) rows: Vec<R>,
    pub(crate) records: Records,
    pub(crate) hashers: Hashers<R>,
    /// The rows that the previous round of a recursion derived.
    pub(crate) frontier: Vec<u32>,
}

impl<R: Value> Table<R> {
    pub(crate) fn new(kind: Kind, hashers: Hashers<R>) -> Self {
        let records = Records::new(kind, hashers.len());
        Self { rows: Vec::new(), records, hashers, frontier: Vec::new() }
    }

    /// Returns the number of a row, which is added without support if it is new.
    #[inline(never)]
    pub(crate) fn intern(&mut self, row: R) -> u32 {
        let primary = self.hashers[0](&row);
        let known = self.records.indexes[0].find(primary).find(|&at| self.rows[at as usize] == row);
        known.unwrap_or_else(|| {
            self.records.indexes[0].push(primary);
            for (index, hasher) in self.records.indexes.iter_mut().zip(self.hashers).skip(1) {
                index.push(hasher(&row));
            }
            self.records.push();
            self.rows.push(row);
            self.rows.len() as u32 - 1
        })
    }

    #[inline(never)]
    pub(crate) fn end(&mut self) {
        if self.records.kind == Kind::PerTick {
            self.records.clear();
            self.rows.clear();
        } else {
            self.records.end();
            for row in self.records.removed.drain(..) {
                self.rows.swap_remove(row as usize);
            }
        }
        shrink(&mut self.rows);
    }

    #[inline]
    pub fn is_empty(&self, view: View) -> bool {
        self.records.count(view) == 0
    }

    #[inline]
    pub fn has_changed(&self) -> bool {
        !self.records.changed.is_empty()
    }

    #[inline]
    fn select(&self, rows: impl Iterator<Item = u32>, view: View) -> impl Iterator<Item = &R> {
        rows.filter(move |&at| self.records.is_in(at, view)).map(|at| &self.rows[at as usize])
    }

    #[inline]
    pub fn scan(&self, view: View) -> impl Iterator<Item = &R> {
        self.select(0..self.rows.len() as u32, view)
    }

    /// Returns the facts whose key in an index has this hash. The caller must compare the columns.
    #[inline]
    pub fn probe(&self, view: View, index: usize, hash: u32) -> impl Iterator<Item = &R> {
        self.select(self.records.indexes[index].find(hash), view)
    }

    /// Returns each inserted fact with the weight 1, and each deleted one with -1.
    #[inline]
    pub fn changes(&self) -> impl Iterator<Item = (&R, i32)> {
        let weight = |at| if self.records.is_in(at, NEW) { 1 } else { -1 };
        self.records.changed.iter().map(move |&at| (&self.rows[at as usize], weight(at)))
    }

    /// Returns the sum of the weights of the changed facts that pass a test.
    #[inline]
    pub fn net_change(&self, test: impl Fn(&R) -> bool) -> i32 {
        self.changes().filter(|(row, _)| test(row)).map(|(_, weight)| weight).sum()
    }

    /// Returns one changed fact for each distinct value of `key`.
    pub fn changes_by<'a, K: Eq + std::hash::Hash>(
        &'a self,
        key: impl Fn(&'a R) -> K,
    ) -> impl Iterator<Item = &'a R> {
        let key = |at: u32| key(&self.rows[at as usize]);
        let rows = distinct(&self.records.changed, &|at| hash(key(at)), &|a, b| key(a) == key(b));
        rows.into_iter().map(|at| &self.rows[at as usize])
    }

    /// Returns the facts that a round of a recursion must join, because no earlier one has.
    #[inline]
    pub fn fresh(&self, round: Round) -> impl Iterator<Item = &R> {
        let inserted: &[u32] = if round.reads_inputs { &self.records.changed } else { &[] };
        self.select(self.frontier.iter().chain(inserted).copied(), NEW)
    }

    /// Returns the least and the greatest value of a column among the changes, provided that as many
    /// facts were inserted as deleted. Only values in between can then change sides of this bound.
    pub fn moved(&self, column: fn(&R) -> i64) -> Option<(i64, i64)> {
        let values = || self.changes().map(|(row, _)| column(row));
        let is_replaced = self.records.old_count == self.records.new_count;
        values().min().zip(values().max()).filter(|_| is_replaced)
    }

    /// Returns at least the facts whose column is in the range, and all facts without a range.
    /// `index` must be on that column.
    pub fn near(
        &self,
        view: View,
        index: usize,
        column: fn(&R) -> i64,
        range: Option<(i64, i64)>,
    ) -> impl Iterator<Item = &R> {
        let rows: Vec<u32> = match range {
            Some((low, high)) if high - low < 8 * self.rows.len() as i64 => {
                let column = |at: u32| column(&self.rows[at as usize]);
                rows_between(&self.records.indexes[index], low, high, &column)
            }
            _ => (0..self.rows.len() as u32).collect(),
        };
        self.select(rows.into_iter(), view)
    }

    /// Returns the number of a row that this table has returned.
    #[inline]
    pub(crate) fn number_of(&self, row: &R) -> u32 {
        let bytes = std::ptr::from_ref(row).addr() - self.rows.as_ptr().addr();
        (bytes / size_of::<R>().max(1)) as u32
    }
}

fn rows_between(index: &Index, low: i64, high: i64, column: &dyn Fn(u32) -> i64) -> Vec<u32> {
    let rows = |value| index.find(hash(value)).filter(move |&at| column(at) == value);
    (low..=high).flat_map(rows).collect()
}

/// Keeps the first of all equal rows.
pub(crate) fn distinct(
    rows: &[u32],
    hash: &dyn Fn(u32) -> u32,
    equal: &dyn Fn(u32, u32) -> bool,
) -> SmallVec<[u32; 4]> {
    let mut kept = SmallVec::<[u32; 4]>::new();
    let mut index = (rows.len() > 4).then(Index::default);
    for &row in rows {
        if let Some(index) = &mut index {
            let hash = hash(row);
            if index.find(hash).any(|at| equal(kept[at as usize], row)) {
                continue;
            }
            index.push(hash);
        } else if kept.iter().any(|&other| equal(other, row)) {
            continue;
        }
        kept.push(row);
    }
    kept
}
