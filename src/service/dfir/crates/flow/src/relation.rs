//! A relation of a role, and the batches of changes that flow into it.

use std::cell::{Cell, Ref, RefCell};
use std::hash::{DefaultHasher, Hasher};

use compart_host::evaluator::Fault;

use crate::codec::Value;
use crate::context::{Context, Exceeded, Undefined};
use crate::index::shrink;
use crate::records::{Kind, NEW};
use crate::table::{Hashers, Lead, Table};

/// A part of the state of a role.
pub trait State {
    /// Reports limits that the tick exceeds. It runs before `end`.
    fn check(&self, _context: &Context) {}

    /// Ends a tick that has succeeded.
    fn end(&self, _context: &Context) {}

    /// Undoes a failed tick, so that the next one derives everything from the carried facts.
    fn rewind(&self);
}

/// Says when a derived fact holds.
#[derive(Clone, Copy)]
pub enum Support {
    /// From this tick until its derivation is retracted.
    Now,
    /// In this tick only. The clause is evaluated from scratch in each tick.
    NowOnce,
    /// From the next tick until the tick after its derivation is retracted.
    Next,
    /// In the next tick only.
    NextOnce,
}

/// The derivations that one clause has inserted (weight 1) or retracted (weight -1) in a tick.
pub struct Changes<R>(pub(crate) Option<Box<Batch<R>>>);

impl<R> Changes<R> {
    pub const NONE: Self = Self(None);
}

pub(crate) struct Batch<R> {
    pub clause: u16,
    pub support: Support,
    pub facts: Vec<(R, i32)>,
    /// Derivations of rows that the head already has, by number.
    pub known: Vec<(u32, i32)>,
}

/// The state of one run of a clause.
pub struct Join<'a, R> {
    context: &'a Context,
    pub(crate) batch: Box<Batch<R>>,
    steps: u64,
}

impl<R: Value> Join<'_, R> {
    /// Counts one examined fact.
    #[inline]
    pub fn step(&mut self) -> Result<(), Exceeded> {
        self.steps = self.steps.checked_sub(1).ok_or(Exceeded)?;
        Ok(())
    }

    /// Evaluates a partial operation. The join must drop the valuation if there is no result.
    #[inline]
    pub fn attempt<T>(&self, operation: impl FnOnce() -> Result<T, Undefined>) -> Option<T> {
        operation().map_err(|failure| self.context.suspect(self.batch.clause, failure)).ok()
    }

    /// Returns the value, or reports a fault that no literal can protect.
    #[inline]
    pub fn or_fault<T>(&self, result: Result<T, Undefined>) -> Option<T> {
        self.context.or_fault(Some(self.batch.clause), result)
    }

    #[inline]
    pub fn derive(&mut self, fact: R, weight: i32) {
        self.batch.facts.push((fact, weight));
    }

    /// Derives a fact that was read from the table of the head, without copying it.
    #[inline]
    pub fn keep(&mut self, head: &Table<R>, row: &R, weight: i32) {
        self.batch.known.push((head.number_of(row), weight));
    }
}

/// Keeps the buffers of one batch for the next clause.
pub(crate) struct Spare<R>(Cell<Option<Box<Batch<R>>>>);

impl<R: Value> Spare<R> {
    pub fn new() -> Self {
        Self(Cell::new(None))
    }

    #[inline]
    pub fn run(
        &self,
        context: &Context,
        clause: u16,
        support: Support,
        body: impl FnOnce(&mut Join<R>) -> Result<(), Exceeded>,
    ) -> Changes<R> {
        let mut join = self.start(context, clause, support);
        if body(&mut join).is_err() {
            context.diverge(Some(clause), "a join looks at too many facts".into());
        }
        Changes(Some(join.batch))
    }

    #[inline(never)]
    fn start<'a>(&self, context: &'a Context, clause: u16, support: Support) -> Join<'a, R> {
        let new = || Box::new(Batch { clause, support, facts: Vec::new(), known: Vec::new() });
        let mut batch = self.0.take().unwrap_or_else(new);
        (batch.clause, batch.support) = (clause, support);
        let steps = if context.has_failed() { 0 } else { context.limits.join_steps };
        Join { context, batch, steps }
    }

    /// Takes back a batch that has been drained.
    #[inline]
    pub fn recycle(&self, mut batch: Box<Batch<R>>) {
        shrink(&mut batch.facts);
        shrink(&mut batch.known);
        self.0.set(Some(batch));
    }
}

pub struct Relation<R: 'static> {
    name: &'static str,
    pub(crate) table: RefCell<Table<R>>,
    pub(crate) spare: Spare<R>,
    /// False while the tick has no work to do for this relation.
    pub(crate) is_dirty: Cell<bool>,
}

impl<R: Value> Relation<R> {
    pub fn new(name: &'static str, kind: Kind, hashers: Hashers<R>, lead: Option<Lead<R>>) -> Self {
        let table = RefCell::new(Table::new(kind, hashers, lead));
        Self { name, table, spare: Spare::new(), is_dirty: Cell::new(false) }
    }

    #[inline]
    pub fn read(&self) -> Ref<'_, Table<R>> {
        self.table.borrow()
    }

    /// Runs the join of a clause whose head is this relation.
    #[inline]
    pub fn derive(
        &self,
        context: &Context,
        clause: u16,
        support: Support,
        body: impl FnOnce(&mut Join<R>) -> Result<(), Exceeded>,
    ) -> Changes<R> {
        self.spare.run(context, clause, support, body)
    }

    #[inline]
    pub fn apply(&self, changes: Changes<R>) -> &Self {
        if let Some(batch) = changes.0 {
            self.apply_batch(batch);
        }
        self
    }

    #[inline(never)]
    fn apply_batch(&self, mut batch: Box<Batch<R>>) {
        let table = &mut *self.table.borrow_mut();
        for (fact, weight) in batch.facts.drain(..) {
            let row = table.intern(fact);
            table.records.support(row, batch.support, weight);
        }
        for (row, weight) in batch.known.drain(..) {
            table.records.support(row, batch.support, weight);
        }
        self.is_dirty.set(true);
        self.spare.recycle(batch);
    }

    /// Makes an input or an initial fact hold in the coming tick.
    pub fn insert(&self, fact: R) {
        let table = &mut *self.table.borrow_mut();
        let row = table.intern(fact);
        table.records.support(row, Support::NowOnce, 1);
        self.is_dirty.set(true);
    }

    /// Sets whether a fact is carried into the coming tick.
    pub fn load(&self, fact: R, is_carried: bool) {
        let table = &mut *self.table.borrow_mut();
        let row = table.intern(fact);
        table.records.set_carried(row, is_carried);
        self.is_dirty.set(true);
    }

    /// Completes the relation for this tick, after all of its `:-` clauses have been applied.
    #[inline]
    pub fn seal(&self) -> &Self {
        if self.is_dirty.get() {
            let records = &mut self.table.borrow_mut().records;
            if !records.kind.is_per_tick() {
                records.decide();
                records.list_changes();
            }
        }
        self
    }

    /// Carries exactly the facts that `source` holds. This serves lattices, and the stable view of
    /// a durable relation that no clause carries.
    pub fn mirror(&self, source: &Self) {
        let table = &mut *self.table.borrow_mut();
        for (fact, weight) in source.read().changes() {
            let row = table.intern(fact.clone());
            table.records.support(row, Support::Next, weight);
            self.is_dirty.set(true);
        }
    }

    /// Returns the facts that have started to hold in this tick.
    pub(crate) fn each_inserted(&self, mut visit: impl FnMut(&R)) {
        let table = self.read();
        for &row in &table.records.changed {
            if table.records.is_in(row, NEW) {
                visit(&table.rows[row as usize]);
            }
        }
    }

    /// Visits the facts that the last tick started (true) or stopped (false) to carry.
    pub(crate) fn each_flipped(&self, mut visit: impl FnMut(&R, bool)) {
        let table = self.read();
        for &row in &table.records.flipped {
            visit(&table.rows[row as usize], table.records.is_carried(row));
        }
    }

    #[inline(never)]
    fn end_dirty(&self, context: &Context) {
        let mut table = self.table.borrow_mut();
        table.records.flipped.clear();
        table.end();
        // A flipped row stays touched, so the next tick clears `flipped`.
        self.is_dirty.set(!table.records.touched.is_empty());
        if table.records.flipped.is_empty() {
            return;
        }
        drop(table);
        context.has_carry_changed.set(true);
        if let Some(fingerprint) = context.fingerprint.get() {
            context.fingerprint.set(Some(fingerprint ^ self.hash_of_flips()));
        }
    }

    #[cold]
    fn hash_of_flips(&self) -> u64 {
        let mut all = 0;
        self.each_flipped(|fact, _| {
            let mut bytes = self.name.as_bytes().to_vec();
            bytes.push(0);
            fact.encode(&mut bytes);
            let mut hasher = DefaultHasher::new();
            hasher.write(&bytes);
            all ^= hasher.finish();
        });
        all
    }
}

impl<R: Value> State for Relation<R> {
    #[inline]
    fn check(&self, context: &Context) {
        if self.is_dirty.get() && self.read().rows.len() as u64 > context.limits.facts {
            let records = &self.read().records;
            if records.kind != Kind::Given {
                check_size(self.name, records.carried_count, records.next_carried_count(), context);
            }
        }
    }

    #[inline]
    fn end(&self, context: &Context) {
        if self.is_dirty.get() {
            self.end_dirty(context);
        }
    }

    fn rewind(&self) {
        let table = &mut *self.table.borrow_mut();
        table.frontier.clear();
        if table.records.kind.is_per_tick() {
            table.end();
        } else {
            table.records.rewind();
            self.is_dirty.set(true);
        }
    }
}

/// Applies the limit on the facts that one relation carries (docs/reference/language.md#limits).
#[cold]
fn check_size(name: &str, before: usize, after: usize, context: &Context) {
    let limit = context.limits.facts as usize;
    let message = || format!("`{name}` holds more than {limit} facts");
    if after.saturating_sub(before) > limit {
        context.diverge(None, message());
    } else if after > limit && after > before {
        context.fault(Fault { kind: "tick-diverges", message: message(), clause: None });
    }
}
