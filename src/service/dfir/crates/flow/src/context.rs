//! What all clauses of a tick share: the member, the limits, and the faults so far.

use std::cell::{Cell, RefCell};

use compart_host::evaluator::{Fault, Limits, Start};

use crate::value::Id;

/// The failure of a partial operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Undefined(Box<Fault>);

impl Undefined {
    #[cold]
    pub(crate) fn expression(message: &str) -> Self {
        Self(Box::new(Fault { kind: "expression", message: message.into(), clause: None }))
    }

    pub(crate) fn function(message: String) -> Self {
        Self(Box::new(Fault { kind: "function", message, clause: None }))
    }

    pub(crate) fn at(self, clause: Option<u16>) -> Fault {
        Fault { clause, ..*self.0 }
    }
}

/// Evaluates an expression that may be undefined. This gives `?` a scope.
#[inline]
pub fn attempt<T>(expression: impl FnOnce() -> Result<T, Undefined>) -> Result<T, Undefined> {
    expression()
}

/// A join has examined too many facts.
pub struct Exceeded;

/// The budget of the search that decides whether a failed operation is a fault.
pub struct Search {
    steps: u64,
    failure: Undefined,
}

impl Search {
    /// Counts one fact. Reports the failure without proof once the budget is spent.
    pub fn step(&mut self) -> Result<(), Undefined> {
        self.steps = self.steps.checked_sub(1).ok_or_else(|| {
            let mut failure = self.failure.clone();
            failure.0.message += ", unless another literal protects the operation";
            failure
        })?;
        Ok(())
    }
}

pub struct Context {
    /// The value of `me`.
    pub me: Id,
    pub(crate) limits: Limits,
    /// True in a tick that starts from empty tables and the carried facts.
    pub(crate) is_first: Cell<bool>,
    /// True if the tick has changed what is carried, so that the next one may differ.
    pub(crate) has_carry_changed: Cell<bool>,
    /// The exclusive or of the hashes of carried facts, up to a constant. `None` unless it is needed.
    pub(crate) fingerprint: Cell<Option<u64>>,
    /// True if a runaway recursion derives nothing, and false if it fails the tick.
    pub(crate) skips_recursion: Cell<bool>,
    /// The fault that fails this tick. Joins examine no more facts after it.
    pub(crate) failure: RefCell<Option<Fault>>,
    pub(crate) skipped: RefCell<Vec<Fault>>,
    /// The clauses in which an operation failed, each with a failure and their number.
    suspects: RefCell<Vec<(u16, Undefined, u64)>>,
}

impl Context {
    pub fn new(start: &Start) -> Self {
        Self {
            me: Id(start.me),
            limits: start.limits,
            is_first: Cell::new(true),
            has_carry_changed: Cell::new(false),
            fingerprint: Cell::new(None),
            skips_recursion: Cell::new(false),
            failure: RefCell::default(),
            skipped: RefCell::default(),
            suspects: RefCell::default(),
        }
    }

    /// Returns true in the first tick, and in the tick after a failed one.
    #[inline]
    pub fn is_first(&self) -> bool {
        self.is_first.get()
    }

    /// Reports a fault that the tick can go on without. It fails the tick unless faults are skipped.
    #[cold]
    pub(crate) fn fault(&self, fault: Fault) {
        const REPORTED_MAX: usize = 16;
        if !self.limits.skips_faults {
            self.failure.borrow_mut().get_or_insert(fault);
        } else if self.skipped.borrow().len() < REPORTED_MAX {
            self.skipped.borrow_mut().push(fault);
        }
    }

    /// Returns the value, or reports the fault. No literal protects such an operation.
    #[inline]
    pub fn or_fault<T>(&self, clause: Option<u16>, result: Result<T, Undefined>) -> Option<T> {
        result.map_err(|failure| self.fault(failure.at(clause))).ok()
    }

    /// Fails the tick because it has exceeded a limit.
    #[cold]
    pub(crate) fn diverge(&self, clause: Option<u16>, message: String) {
        self.failure.borrow_mut().get_or_insert(Fault { kind: "tick-diverges", message, clause });
    }

    #[inline]
    pub(crate) fn has_failed(&self) -> bool {
        self.failure.borrow().is_some()
    }

    /// Notes a failed operation. A join mixes old and new facts and may run it before its guard, so
    /// only a search over the final facts of the tick can tell whether it is a fault.
    #[cold]
    pub(crate) fn suspect(&self, clause: u16, failure: Undefined) {
        let mut suspects = self.suspects.borrow_mut();
        match suspects.iter_mut().find(|suspect| suspect.0 == clause) {
            Some(suspect) => suspect.2 += 1,
            None => suspects.push((clause, failure, 1)),
        }
    }

    /// Searches each suspect clause for a faulty valuation.
    pub(crate) fn check_suspects(&self, find: impl Fn(u16, &mut Search) -> Result<(), Undefined>) {
        for (clause, failure, count) in self.suspects.take() {
            // If faults are skipped, the search decides only what is reported, so it must be cheap.
            let steps = if self.limits.skips_faults { 4096 + 64 * count } else { u64::MAX };
            if !self.has_failed() {
                self.or_fault(Some(clause), find(clause, &mut Search { steps, failure }));
            }
        }
    }
}
