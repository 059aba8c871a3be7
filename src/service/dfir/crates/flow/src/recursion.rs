//! Semi-naive evaluation of relations that depend on each other within a tick.
//!
//! Clauses that do not read these relations are counted as usual, and form the base. Counting does
//! not work for the others, because a cycle of derivations would support itself. The relations are
//! therefore extended while their inputs grow, and computed again from the base after a deletion.

use std::cell::Cell;

use crate::codec::Value;
use crate::context::Context;
use crate::lattice::Lattice;
use crate::records::{NEW, Records};
use crate::relation::{Changes, Relation, State};

/// The item that circulates in the loop of a recursion until it reaches a fixpoint.
#[derive(Clone, Copy)]
pub struct Round {
    /// True if the round must join the facts that other relations have gained in this tick.
    pub(crate) reads_inputs: bool,
}

/// The facts that a recursion starts from.
#[derive(Clone, Copy)]
pub enum Restart {
    All,
    Base,
    Carried,
}

/// A relation of a recursion.
pub trait Recursive {
    fn is_dirty(&self) -> bool;
    /// Adds the new facts of the base. Returns true if the base has lost a fact.
    fn extend_base(&self, context: &Context) -> bool;
    fn restart(&self, from: Restart, context: &Context);
    /// Makes the facts that the last round derived the frontier, and returns their number.
    fn advance(&self) -> usize;
}

/// A relation that a recursion reads but does not derive.
pub trait Changing {
    /// Returns whether it has changed in this tick, and whether it has lost a fact.
    fn change(&self) -> (bool, bool);
}

pub struct Recursion {
    /// True if all of the relations are persisted, so that no deletion can remove a fact.
    is_persisted: bool,
    /// The number of facts derived in this tick.
    derived: Cell<u64>,
    /// True if the recursion exceeded a limit when it last ran.
    is_skipped: Cell<bool>,
}

impl Recursion {
    pub fn new(is_persisted: bool) -> Self {
        Self { is_persisted, derived: Cell::new(0), is_skipped: Cell::new(false) }
    }

    /// Returns the first round, or `None` if there is nothing to derive.
    #[inline]
    pub fn start(
        &self,
        context: &Context,
        own: &[&dyn Recursive],
        positive: &[&dyn Changing],
        negated: &[&dyn Changing],
    ) -> Option<Round> {
        let has_changed = |inputs: &[&dyn Changing]| inputs.iter().any(|input| input.change().0);
        let has_shrunk = |inputs: &[&dyn Changing]| inputs.iter().any(|input| input.change().1);
        let is_idle = !own.iter().any(|each| each.is_dirty()) && !has_changed(positive);
        if is_idle && !has_changed(negated) || context.has_failed() {
            return None;
        }
        let has_lost = own.iter().fold(false, |lost, each| each.extend_base(context) | lost);
        let may_shrink = has_lost || has_shrunk(positive) || has_changed(negated);
        let restart = if self.is_skipped.get() || may_shrink && !self.is_persisted {
            Some(Restart::Base)
        } else {
            has_shrunk(negated).then_some(Restart::All)
        };
        if let Some(from) = restart {
            own.iter().for_each(|each| each.restart(from, context));
        }
        self.derived.set(0);
        let frontier: usize = own.iter().map(|each| each.advance()).sum();
        let reads_inputs = restart.is_none() && has_changed(positive);
        let has_work = frontier > 0 || reads_inputs;
        if !has_work {
            self.is_skipped.set(false);
        }
        has_work.then_some(Round { reads_inputs })
    }

    /// Ends a round, and returns the next one unless the fixpoint has been reached.
    pub fn advance(&self, context: &Context, clause: u16, own: &[&dyn Recursive]) -> Option<Round> {
        let frontier: usize = own.iter().map(|each| each.advance()).sum();
        self.derived.set(self.derived.get() + frontier as u64);
        let limit = context.limits.facts;
        if self.derived.get() > limit {
            context.diverge(Some(clause), format!("one tick derives more than {limit} facts"));
        }
        if !context.has_failed() {
            self.is_skipped.set(self.is_skipped.get() && frontier > 0);
            return (frontier > 0).then_some(Round { reads_inputs: false });
        }
        // A recursion that was skipped before is not the fault of this tick's input.
        if context.limits.skips_faults && (context.skips_recursion.get() || self.is_skipped.get()) {
            context.fault(context.failure.take()?);
            self.is_skipped.set(true);
            own.iter().for_each(|each| each.restart(Restart::Carried, context));
        }
        None
    }
}

impl State for Recursion {
    fn rewind(&self) {}
}

impl<R: Value> Changing for Relation<R> {
    #[inline]
    fn change(&self) -> (bool, bool) {
        let table = self.read();
        (table.has_changed(), table.records.has_shrunk)
    }
}

impl<R: Value> Relation<R> {
    /// Adds the facts that a recursive clause has derived in one round.
    pub fn extend(&self, _context: &Context, changes: Changes<R>) {
        let Some(mut batch) = changes.0 else { return };
        let table = &mut *self.table.borrow_mut();
        for (fact, _) in batch.facts.drain(..) {
            let row = table.intern(fact);
            if !table.records.is_in(row, NEW) {
                table.records.set_holds(row, true);
                table.records.pending.push(row);
            }
        }
        self.is_dirty.set(true);
        self.spare.recycle(batch);
    }

    /// Completes a relation of a recursion for this tick.
    #[inline]
    pub fn seal_fixpoint(&self) -> &Self {
        if self.is_dirty.get() {
            let table = &mut *self.table.borrow_mut();
            table.frontier.clear();
            table.records.pending.clear();
            table.records.list_changes();
        }
        self
    }
}

impl<R: Value> Recursive for Relation<R> {
    fn is_dirty(&self) -> bool {
        self.is_dirty.get()
    }

    fn extend_base(&self, _context: &Context) -> bool {
        self.table.borrow_mut().records.extend_base()
    }

    fn restart(&self, from: Restart, _context: &Context) {
        let table = &mut *self.table.borrow_mut();
        table.records.restart(match from {
            Restart::All => |records, row| records.is_in(row, NEW),
            Restart::Base => Records::is_supported,
            Restart::Carried => Records::is_carried,
        });
        self.is_dirty.set(self.is_dirty.get() || !table.rows.is_empty());
    }

    fn advance(&self) -> usize {
        let table = &mut *self.table.borrow_mut();
        std::mem::swap(&mut table.frontier, &mut table.records.pending);
        table.records.pending.clear();
        table.frontier.len()
    }
}

impl<R: Value> Lattice<R> {
    /// See [`Relation::extend`].
    pub fn extend(&self, context: &Context, changes: Changes<R>) {
        let Some(mut batch) = changes.0 else { return };
        for (fact, _) in batch.facts.drain(..) {
            self.grow(&fact, context);
        }
        self.unmerged.spare.recycle(batch);
    }

    pub fn seal_fixpoint(&self) -> &Relation<R> {
        self.merged.seal_fixpoint()
    }

    fn grow(&self, fact: &R, context: &Context) {
        let merged = &mut *self.merged.table.borrow_mut();
        let grown = self.merge_into(merged, fact, context);
        merged.records.pending.extend(grown);
        self.merged.is_dirty.set(true);
    }
}

impl<R: Value> Recursive for Lattice<R> {
    fn is_dirty(&self) -> bool {
        self.unmerged.is_dirty.get()
    }

    fn extend_base(&self, context: &Context) -> bool {
        self.unmerged.seal().each_inserted(|fact| self.grow(fact, context));
        self.unmerged.change().1
    }

    fn restart(&self, from: Restart, context: &Context) {
        if let Restart::All = from {
            return self.merged.restart(from, context);
        }
        // No merged fact has a count or is carried, so none is left.
        self.merged.restart(Restart::Base, context);
        let unmerged = self.unmerged.read();
        for fact in unmerged.scan(NEW) {
            if matches!(from, Restart::Base)
                || unmerged.records.is_carried(unmerged.number_of(fact))
            {
                self.grow(fact, context);
            }
        }
    }

    fn advance(&self) -> usize {
        self.merged.advance()
    }
}
