//! Relations with lattice columns. A merge cannot be undone, so the unmerged facts are kept too.

use crate::codec::Value;
use crate::context::{Context, Exceeded, Undefined};
use crate::records::{Kind, NEW};
use crate::relation::{Changes, Join, Relation, State, Support};
use crate::table::{Hashers, Table, distinct};

pub struct Lattice<R: 'static> {
    /// The derived facts. Its second index is on the columns that are not lattices.
    pub unmerged: Relation<R>,
    /// One fact per key. Its first index is on those columns.
    pub merged: Relation<R>,
    same_key: fn(&R, &R) -> bool,
    merge: fn(&R, &R) -> Result<R, Undefined>,
}

impl<R: Value> Lattice<R> {
    pub fn new(
        name: &'static str,
        kind: Kind,
        [unmerged, merged]: [Hashers<R>; 2],
        same_key: fn(&R, &R) -> bool,
        merge: fn(&R, &R) -> Result<R, Undefined>,
    ) -> Self {
        let unmerged = Relation::new(name, kind, unmerged, None);
        Self { unmerged, merged: Relation::new(name, Kind::Derived, merged, None), same_key, merge }
    }

    /// See [`Relation::derive`].
    pub fn derive(
        &self,
        context: &Context,
        clause: u16,
        support: Support,
        body: impl FnOnce(&mut Join<R>) -> Result<(), Exceeded>,
    ) -> Changes<R> {
        self.unmerged.derive(context, clause, support, body)
    }

    pub fn apply(&self, changes: Changes<R>) -> &Self {
        self.unmerged.apply(changes);
        self
    }

    pub fn insert(&self, fact: R) {
        self.unmerged.insert(fact);
    }

    /// Completes the relation for this tick, and returns its merged facts.
    pub fn seal(&self, context: &Context) -> &Relation<R> {
        let unmerged = self.unmerged.seal().read();
        if !unmerged.has_changed() {
            return &self.merged;
        }
        let merged = &mut *self.merged.table.borrow_mut();
        let fact = |row: u32| &unmerged.rows[row as usize];
        let (inserted, deleted): (Vec<u32>, Vec<u32>) =
            unmerged.records.changed.iter().partition(|&&row| unmerged.records.is_in(row, NEW));
        let key_hash = |row| unmerged.records.indexes[1].hash_of(row);
        for row in distinct(&deleted, &key_hash, &|a, b| (self.same_key)(fact(a), fact(b))) {
            if let Some(current) = self.current(merged, fact(row)) {
                merged.records.set_holds(current, false);
            }
            for other in unmerged.probe(NEW, 1, key_hash(row)) {
                self.merge_into(merged, other, context);
            }
        }
        for row in inserted {
            self.merge_into(merged, fact(row), context);
        }
        merged.records.list_changes();
        self.merged.is_dirty.set(true);
        &self.merged
    }

    /// Returns the row that holds for the key of `fact`.
    fn current(&self, merged: &Table<R>, fact: &R) -> Option<u32> {
        let mut facts = merged.probe(NEW, 0, merged.hashers[0](fact));
        facts.find(|other| (self.same_key)(other, fact)).map(|other| merged.number_of(other))
    }

    /// Merges a fact into the one with its key. Returns the row of the result if that has grown.
    pub(crate) fn merge_into(
        &self,
        merged: &mut Table<R>,
        fact: &R,
        context: &Context,
    ) -> Option<u32> {
        let mut grown = fact.clone();
        if let Some(current) = self.current(merged, fact) {
            let old = &merged.rows[current as usize];
            let result = context.or_fault(None, (self.merge)(old, fact));
            grown = result.unwrap_or_else(|| old.max(fact).clone());
            if grown == *old {
                return None;
            }
            merged.records.set_holds(current, false);
        }
        let row = merged.intern(grown);
        merged.records.set_holds(row, true);
        Some(row)
    }
}

impl<R: Value> State for Lattice<R> {
    fn check(&self, context: &Context) {
        self.unmerged.check(context);
    }

    fn end(&self, context: &Context) {
        self.unmerged.end(context);
        self.merged.end(context);
    }

    fn rewind(&self) {
        self.unmerged.rewind();
        self.merged.rewind();
    }
}
