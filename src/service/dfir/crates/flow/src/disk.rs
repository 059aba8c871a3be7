//! The link between a durable relation and the log. The disk holds what the relation carries.

use std::cell::RefCell;

use compart_host::evaluator::{DiskChange, Facts};

use crate::codec::{Value, decode};
use crate::index::Keyed;
use crate::relation::{Relation, State};

/// The net changes to one durable relation since the last log entry, by fact.
pub struct Disk<R>(RefCell<Keyed<R, i8>>);

impl<R> Default for Disk<R> {
    fn default() -> Self {
        Self(RefCell::default())
    }
}

impl<R: Value> State for Disk<R> {
    fn rewind(&self) {}
}

/// A durable relation, whatever its columns are.
pub trait Durable {
    fn recover(&self, facts: &Facts);
    /// Notes the changes of the tick that has just ended. Returns true if there are any.
    fn record(&self) -> bool;
    fn take_changes(&self) -> DiskChange;
    fn facts(&self) -> Facts;
}

/// The changes, the table whose carried facts are on disk, and the stable view if one is read.
impl<R: Value> Durable for (&Disk<R>, &Relation<R>, Option<&Relation<R>>) {
    fn recover(&self, facts: &Facts) {
        for fact in facts.iter().map(decode::<R>) {
            if let Some(stable) = self.2 {
                stable.load(fact.clone(), true);
            }
            self.1.load(fact, true);
        }
    }

    fn record(&self) -> bool {
        let changes = &mut *self.0.0.borrow_mut();
        self.1.each_flipped(|fact, is_carried| {
            let at = changes.entry(fact.clone());
            changes.entries[at].1 += if is_carried { 1 } else { -1 };
            if changes.entries[at].1 == 0 {
                changes.swap_remove(at);
            }
            if let Some(stable) = self.2 {
                stable.load(fact.clone(), is_carried);
            }
        });
        !self.1.read().records.flipped.is_empty()
    }

    fn take_changes(&self) -> DiskChange {
        let changes = &mut *self.0.0.borrow_mut();
        let mut taken = DiskChange::default();
        for (fact, net) in &changes.entries {
            let list = if *net > 0 { &mut taken.added } else { &mut taken.removed };
            list.push(|bytes| fact.encode(bytes));
        }
        changes.clear();
        taken
    }

    fn facts(&self) -> Facts {
        let (table, mut facts) = (self.1.read(), Facts::default());
        for (row, fact) in (0..).zip(&table.rows) {
            if table.records.is_carried(row) {
                facts.push(|bytes| fact.encode(bytes));
            }
        }
        facts
    }
}
