//! The messages that a tick sends on one channel. They leave only if the tick succeeds.

use std::cell::RefCell;

use compart_host::evaluator::{Outcome, Outgoing};

use crate::aggregate::sorted;
use crate::codec::Value;
use crate::context::{Context, Exceeded};
use crate::index::{hash, shrink};
use crate::relation::{Changes, Join, Relation, Spare, State, Support};
use crate::table::distinct;
use crate::value::Id;

struct Pending<F> {
    /// The destination, the fact and the clause.
    messages: Vec<(Id, F, u16)>,
    may_repeat: bool,
}

pub struct Outbox<F> {
    channel: u16,
    is_ordered: bool,
    pending: RefCell<Pending<F>>,
    spare: Spare<(Id, F)>,
}

impl<F: Value> Outbox<F> {
    /// `channel` indexes the channels of the program.
    pub fn new(channel: u16, is_ordered: bool) -> Self {
        let pending = RefCell::new(Pending { messages: Vec::new(), may_repeat: false });
        Self { channel, is_ordered, pending, spare: Spare::new() }
    }

    /// See [`Relation::derive`].
    #[inline]
    pub fn derive(
        &self,
        context: &Context,
        clause: u16,
        support: Support,
        body: impl FnOnce(&mut Join<(Id, F)>) -> Result<(), Exceeded>,
    ) -> Changes<(Id, F)> {
        self.spare.run(context, clause, support, body)
    }

    /// Queues the messages of a clause. `are_distinct` promises that it derives none twice.
    #[inline]
    pub fn send(&self, changes: Changes<(Id, F)>, are_distinct: bool) {
        let Some(mut batch) = changes.0 else { return };
        let pending = &mut *self.pending.borrow_mut();
        pending.may_repeat |=
            !batch.facts.is_empty() && !(are_distinct && pending.messages.is_empty());
        let clause = batch.clause;
        pending.messages.extend(batch.facts.drain(..).map(|((to, fact), _)| (to, fact, clause)));
        self.spare.recycle(batch);
    }

    /// Queues the messages that a clause over state derives now, but did not in the previous tick.
    #[inline]
    pub fn send_new(&self, clause: u16, sent: &Relation<(Id, F)>, changes: Changes<(Id, F)>) {
        sent.apply(changes);
        if sent.seal().is_dirty.get() {
            let pending = &mut *self.pending.borrow_mut();
            let before = pending.messages.len();
            sent.each_inserted(|(to, fact)| pending.messages.push((*to, fact.clone(), clause)));
            pending.may_repeat |= before > 0 && pending.messages.len() > before;
        }
    }

    /// Hands the messages to the host. `route` returns the partition of a fact.
    #[inline]
    pub fn flush(&self, outcome: &mut Outcome, route: fn(&F) -> Option<u32>) {
        if !self.pending.borrow().messages.is_empty() {
            self.flush_messages(outcome, route);
        }
    }

    #[inline(never)]
    fn flush_messages(&self, outcome: &mut Outcome, route: fn(&F) -> Option<u32>) {
        let Pending { messages, may_repeat } = &mut *self.pending.borrow_mut();
        let mut previous: Option<(&F, Option<u32>)> = None;
        let send = |at: usize| {
            let (to, fact, clause) = &messages[at];
            // A broadcast is encoded once.
            let partition = match previous {
                Some((same, partition)) if same == fact => partition,
                _ => {
                    outcome.facts.push(|bytes| fact.encode(bytes));
                    previous.insert((fact, route(fact))).1
                }
            };
            let (channel, fact) = (self.channel, outcome.facts.len() as u32 - 1);
            outcome.messages.push(Outgoing {
                channel,
                clause: *clause,
                member: to.0,
                partition,
                fact,
            });
        };
        if messages.len() > 1 && (*may_repeat || self.is_ordered) {
            self.select(messages, *may_repeat).into_iter().for_each(send);
        } else {
            (0..messages.len()).for_each(send);
        }
        messages.clear();
        shrink(messages);
        *may_repeat = false;
    }

    /// Returns the positions of the distinct messages, in the order in which they leave.
    fn select(&self, messages: &[(Id, F, u16)], may_repeat: bool) -> Vec<usize> {
        let mut all: Vec<u32> = (0..messages.len() as u32).collect();
        if may_repeat {
            let key = |at: u32| (messages[at as usize].0, &messages[at as usize].1);
            all = distinct(&all, &|at| hash(key(at)), &|a, b| key(a) == key(b)).into_vec();
        }
        if !self.is_ordered {
            return all.into_iter().map(|at| at as usize).collect();
        }
        let fact = |at: usize| &messages[all[at] as usize].1;
        sorted(all.len(), &|a, b| fact(a).cmp(fact(b)))
            .into_iter()
            .map(|at| all[at] as usize)
            .collect()
    }
}

impl<F: Value> State for Outbox<F> {
    fn rewind(&self) {
        self.pending.borrow_mut().messages.clear();
    }
}
