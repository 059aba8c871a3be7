//! The rows of a relation with their indexes, as joins read them.

use smallvec::SmallVec;

use crate::codec::Value;
use crate::index::{Index, hash, shrink};
use crate::records::{Kind, NEW, Records, View};
use crate::recursion::Round;

/// One hash function per index. The first index also finds a row when it is derived again.
pub type Hashers<R> = &'static [fn(&R) -> u32];

/// An integer column that the first `indexes` indexes of a table have in common. It is often a
/// sequence number that almost identifies a fact. One index on it then serves for all of them.
pub struct Lead<R> {
    pub column: fn(&R) -> i64,
    pub indexes: usize,
}

/// A table gives up its lead column once more rows than this share a value in it.
const SHARED_ROWS_MAX: usize = 12;

pub struct Table<R: 'static> {
    pub(crate) rows: Vec<R>,
    pub(crate) records: Records,
    pub(crate) hashers: Hashers<R>,
    lead: Option<fn(&R) -> i64>,
    /// The number of indexes after the first that the lead column stands in for.
    shared: usize,
    /// The rows that the previous round of a recursion derived.
    pub(crate) frontier: Vec<u32>,
}

impl<R: Value> Table<R> {
    pub(crate) fn new(kind: Kind, hashers: Hashers<R>, lead: Option<Lead<R>>) -> Self {
        let shared = lead.as_ref().map_or(0, |lead| lead.indexes - 1);
        let records = Records::new(kind, hashers.len() - shared);
        let lead = lead.map(|lead| lead.column);
        Self { rows: Vec::new(), records, hashers, lead, shared, frontier: Vec::new() }
    }

    #[inline]
    fn first_hash(&self, row: &R) -> u32 {
        self.lead.map_or_else(|| self.hashers[0](row), |column| hash(column(row)))
    }

    /// Returns the number of a row, which is added without support if it is new.
    #[inline(never)]
    pub(crate) fn intern(&mut self, row: R) -> u32 {
        let mut others = 0;
        if let Some(index) = self.records.indexes.first() {
            let first = self.first_hash(&row);
            if self.records.kind != Kind::Listed {
                for at in index.find(first) {
                    if self.rows[at as usize] == row {
                        return at;
                    }
                    others += 1;
                }
            }
            self.records.indexes[0].push(first);
            let hashers = &self.hashers[1 + self.shared..];
            for (index, hasher) in self.records.indexes[1..].iter_mut().zip(hashers) {
                index.push(hasher(&row));
            }
        }
        self.records.push();
        self.rows.push(row);
        if others >= SHARED_ROWS_MAX && self.lead.is_some() {
            self.give_up_lead();
        }
        self.rows.len() as u32 - 1
    }

    #[cold]
    fn give_up_lead(&mut self) {
        let indexes = self.hashers[..=self.shared].iter().map(|hasher| {
            let mut index = Index::default();
            self.rows.iter().for_each(|row| index.push(hasher(row)));
            index
        });
        self.records.indexes.splice(..1, indexes);
        (self.lead, self.shared) = (None, 0);
    }

    pub(crate) fn holds(&self, row: &R) -> bool {
        let candidates = self.records.indexes[0].find(self.first_hash(row));
        self.select(candidates, NEW).any(|other| other == row)
    }

    #[inline(never)]
    pub(crate) fn end(&mut self) {
        if self.records.kind.is_per_tick() {
            self.records.clear();
            self.rows.clear();
        } else {
            self.records.end();
            for row in self.records.removed.drain(..) {
                self.rows.swap_remove(row as usize);
            }
            if !self.records.is_kept.is_empty() {
                let mut is_kept = self.records.is_kept.drain(..);
                self.rows.retain(|_| is_kept.next() == Some(true));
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
        self.select(self.index(index).find(hash), view)
    }

    /// Like `probe`, for an index that contains the lead column, whose value is `lead`.
    #[inline]
    pub fn seek(
        &self,
        view: View,
        index: usize,
        lead: i64,
        hash_of_key: impl FnOnce() -> u32,
    ) -> impl Iterator<Item = &R> {
        self.probe(view, index, if self.lead.is_some() { hash(lead) } else { hash_of_key() })
    }

    #[inline]
    fn index(&self, index: usize) -> &Index {
        &self.records.indexes[index.saturating_sub(self.shared)]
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
        let range = range.filter(|(low, high)| high - low < 8 * self.rows.len() as i64);
        let all = 0..if range.is_some() { 0 } else { self.rows.len() as u32 };
        let (low, high) = range.unwrap_or((1, 0));
        let between = (low..high + 1).flat_map(move |value| {
            let candidates = self.index(index).find(hash(value));
            candidates.filter(move |&at| column(&self.rows[at as usize]) == value)
        });
        self.select(between.chain(all), view)
    }

    /// Returns the number of a row that this table has returned.
    #[inline]
    pub(crate) fn number_of(&self, row: &R) -> u32 {
        let bytes = std::ptr::from_ref(row).addr() - self.rows.as_ptr().addr();
        (bytes / size_of::<R>().max(1)) as u32
    }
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
