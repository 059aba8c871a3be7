//! `after D since r`: tracks which facts of `r` have a running delay. The host keeps the time.

use std::cell::RefCell;

use compart_host::evaluator::Outcome;

use crate::codec::Value;
use crate::context::Context;
use crate::index::Keyed;
use crate::records::NEW;
use crate::relation::{Relation, State};

pub struct Delay<R> {
    site: u16,
    /// The facts of the relation, each with whether its delay has expired.
    facts: RefCell<Keyed<R, bool>>,
}

impl<R: Value> Delay<R> {
    /// `site` indexes the delays of the role.
    pub fn new(site: u16) -> Self {
        Self { site, facts: RefCell::default() }
    }

    /// Starts the delays of the facts that `source` has gained, and ends those in `expired`.
    pub fn update(
        &self,
        context: &Context,
        source: &Relation<R>,
        expired: &Relation<R>,
        outcome: &mut Outcome,
    ) {
        let (source, facts) = (source.read(), &mut *self.facts.borrow_mut());
        // After a failed tick, deleted facts appear in no change, and kept ones appear as inserted.
        if context.is_first() {
            for at in (0..facts.entries.len()).rev() {
                let fact = &facts.entries[at].0;
                if !source.holds(fact) {
                    facts.swap_remove(at);
                }
            }
        }
        let mut started = Vec::new();
        for (fact, weight) in source.changes() {
            match facts.position(fact) {
                Some(at) if weight < 0 => facts.swap_remove(at),
                None if weight > 0 => {
                    facts.entry(fact.clone());
                    started.push(fact);
                }
                _ => {}
            }
        }
        for fact in expired.read().scan(NEW) {
            if let Some(at) = facts.position(fact) {
                facts.entries[at].1 = true;
            }
        }
        for fact in started.into_iter().filter(|fact| is_running(facts, fact)) {
            outcome.armed.push((self.site, outcome.facts.len() as u32));
            outcome.facts.push(|bytes| fact.encode(bytes));
        }
    }

    pub fn is_armed(&self, fact: &R) -> bool {
        is_running(&self.facts.borrow(), fact)
    }
}

fn is_running<R: Value>(facts: &Keyed<R, bool>, fact: &R) -> bool {
    facts.position(fact).is_some_and(|at| !facts.entries[at].1)
}

impl<R: Value> State for Delay<R> {
    fn rewind(&self) {}
}
