//! The state of aggregate heads (docs/reference/language.md#aggregates).

use std::cell::{RefCell, RefMut};
use std::cmp::Ordering;
use std::collections::BTreeMap;

use smallvec::SmallVec;

use crate::codec::Value;
use crate::context::Undefined;
use crate::index::Keyed;
use crate::relation::{Join, State};
use crate::value::List;

/// The distinct values of one aggregate in one group, each with its number of derivations. A count
/// may be negative until all changes of the tick have been added.
pub struct Bag<V> {
    entries: Entries<V>,
    /// The sum of `addend` over the distinct values.
    sum: i128,
}

enum Entries<V> {
    /// In any order. Most groups are this small, and need no allocation.
    Few(SmallVec<[(V, i32); FEW]>),
    Many(BTreeMap<V, i32>),
}

const FEW: usize = 3;

impl<V> Default for Bag<V> {
    fn default() -> Self {
        Self { entries: Entries::Few(SmallVec::new()), sum: 0 }
    }
}

impl<V: Value> Bag<V> {
    #[inline]
    pub fn add(&mut self, value: V, weight: i32) {
        self.add_to_sum(0, value, weight);
    }

    /// Adds a value that contributes `addend` to the sum.
    #[inline(never)]
    pub fn add_to_sum(&mut self, addend: i64, value: V, weight: i32) {
        let before = self.count();
        match &mut self.entries {
            Entries::Few(entries) => match entries.iter().position(|entry| entry.0 == value) {
                Some(at) if entries[at].1 == -weight => _ = entries.swap_remove(at),
                Some(at) => entries[at].1 += weight,
                None if entries.len() < 4 * FEW => entries.push((value, weight)),
                None => {
                    let mut many = BTreeMap::new();
                    many.extend(entries.drain(..).chain([(value, weight)]));
                    self.entries = Entries::Many(many);
                }
            },
            Entries::Many(entries) => {
                let count = entries.remove(&value).unwrap_or(0) + weight;
                if count != 0 {
                    entries.insert(value, count);
                }
            }
        }
        self.sum += i128::from(addend) * i128::from(self.count() - before);
    }

    #[inline]
    pub fn count(&self) -> i64 {
        match &self.entries {
            Entries::Few(entries) => entries.len() as i64,
            Entries::Many(entries) => entries.len() as i64,
        }
    }

    pub fn sum(&self) -> Result<i64, Undefined> {
        crate::int::exact(self.sum)
    }

    /// Panics if the bag is empty.
    pub fn min(&self) -> &V {
        let least = match &self.entries {
            Entries::Few(entries) => entries.iter().map(|entry| &entry.0).min(),
            Entries::Many(entries) => entries.keys().next(),
        };
        least.expect("a group has a value")
    }

    /// Panics if the bag is empty.
    pub fn max(&self) -> &V {
        let greatest = match &self.entries {
            Entries::Few(entries) => entries.iter().map(|entry| &entry.0).max(),
            Entries::Many(entries) => entries.keys().next_back(),
        };
        greatest.expect("a group has a value")
    }

    pub fn collect(&self) -> List<V> {
        match &self.entries {
            Entries::Few(entries) => {
                let order = sorted(entries.len(), &|a, b| entries[a].0.cmp(&entries[b].0));
                List::of(order.into_iter().map(|at| entries[at].0.clone()))
            }
            Entries::Many(entries) => List::of(entries.keys().cloned()),
        }
    }
}

/// Sorts positions. One copy of the sorting code serves all types.
pub(crate) fn sorted(len: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut order: Vec<usize> = (0..len).collect();
    order.sort_by(|&a, &b| compare(a, b));
    order
}

/// The head fact of a group. A clause with a default has none outside the groups of its `over`.
type Head<R> = Result<Option<R>, Undefined>;

struct Group<A, R> {
    bags: A,
    /// The number of derivations.
    size: i32,
    /// The head fact that the group has derived.
    fact: Option<R>,
    is_dirty: bool,
}

impl<A: Default, R> Default for Group<A, R> {
    fn default() -> Self {
        Self { bags: A::default(), size: 0, fact: None, is_dirty: false }
    }
}

/// The groups of one clause. `K` has the plain arguments, `A` one [`Bag`] per aggregate and per default, and `R` is
/// the head fact.
pub struct Groups<K, A, R>(RefCell<GroupTable<K, A, R>>);

pub struct GroupTable<K, A, R> {
    groups: Keyed<K, Group<A, R>>,
    dirty: Vec<usize>,
}

impl<K, A, R> Default for Groups<K, A, R> {
    fn default() -> Self {
        Self(RefCell::new(GroupTable { groups: Keyed::default(), dirty: Vec::new() }))
    }
}

impl<K, A, R> Groups<K, A, R> {
    #[inline]
    pub fn open(&self) -> RefMut<'_, GroupTable<K, A, R>> {
        self.0.borrow_mut()
    }
}

impl<K: Value, A: Default, R: Value> GroupTable<K, A, R> {
    /// Counts a derivation, and returns the bags to which its values must be added.
    #[inline(never)]
    pub fn update(&mut self, key: K, weight: i32) -> &mut A {
        let at = self.groups.entry(key);
        let group = &mut self.groups.entries[at].1;
        group.size += weight;
        if !std::mem::replace(&mut group.is_dirty, true) {
            self.dirty.push(at);
        }
        &mut group.bags
    }

    /// Replaces the head facts of the groups that have changed.
    pub fn flush(&mut self, join: &mut Join<R>, head: impl Fn(&K, &A) -> Head<R>) {
        self.dirty.retain(|&at| {
            let (key, group) = &mut self.groups.entries[at];
            group.is_dirty = false;
            let fact =
                if group.size > 0 { join.or_fault(head(key, &group.bags)).flatten() } else { None };
            if fact != group.fact {
                if let Some(old) = std::mem::replace(&mut group.fact, fact.clone()) {
                    join.derive(old, -1);
                }
                if let Some(new) = fact {
                    join.derive(new, 1);
                }
            }
            group.size == 0
        });
        self.dirty.sort_unstable();
        while let Some(at) = self.dirty.pop() {
            self.groups.swap_remove(at);
        }
    }

    /// Derives the head fact of each group, for a clause that is evaluated from scratch.
    pub fn drain(&mut self, join: &mut Join<R>, head: impl Fn(&K, &A) -> Head<R>) {
        for (key, group) in &self.groups.entries {
            if let Some(fact) = join.or_fault(head(key, &group.bags)).flatten() {
                join.derive(fact, 1);
            }
        }
        self.clear();
    }

    fn clear(&mut self) {
        self.groups.clear();
        self.dirty.clear();
    }
}

impl<K: Value, A: Default, R: Value> State for Groups<K, A, R> {
    fn rewind(&self) {
        self.open().clear();
    }
}

/// Numbers the distinct values of a tick, for `index<..>`.
pub struct Ranks<V, T>(Vec<(V, T)>);

impl<V, T> Default for Ranks<V, T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<V: Value, T> Ranks<V, T> {
    /// Adds a ranked value with the other arguments of its head.
    #[inline]
    pub fn push(&mut self, value: V, others: T) {
        self.0.push((value, others));
    }

    /// Returns the rank and the other arguments of each value.
    pub fn ranked(&self) -> impl Iterator<Item = (i64, &T)> {
        let order = sorted(self.0.len(), &|a, b| self.0[a].0.cmp(&self.0[b].0));
        let (mut rank, mut previous) = (-1, None);
        order.into_iter().map(move |at| {
            let (value, others) = &self.0[at];
            rank += i64::from(previous.replace(value) != Some(value));
            (rank, others)
        })
    }
}

/// The last result of a clause that is evaluated from scratch whenever one of its inputs changes.
pub struct Recomputed<R>(RefCell<Vec<R>>);

impl<R> Default for Recomputed<R> {
    fn default() -> Self {
        Self(RefCell::default())
    }
}

impl<R: Value> Recomputed<R> {
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.0.borrow().is_empty()
    }

    /// Remembers what the join has derived, and retracts the previous result.
    pub fn replace(&self, join: &mut Join<R>) {
        let facts = join.batch.facts.iter().map(|(fact, _)| fact.clone()).collect();
        self.0.replace(facts).into_iter().for_each(|old| join.derive(old, -1));
    }
}

impl<R: Value> State for Recomputed<R> {
    fn rewind(&self) {
        self.0.take();
    }
}
