//! Turns batches of inputs into ticks of a flow, as `src/engine/exec/evaluator.ts` does for the
//! Node engine.

use std::rc::Rc;

use compart_host::evaluator::{DiskChange, Evaluator, Facts, Fault, Input, Outcome, Start, Tick};

use crate::context::{Context, Search, Undefined};
use crate::disk::Durable;
use crate::relation::State;

/// The generated code around the flow of a role.
pub trait Role: State {
    fn context(&self) -> &Context;

    /// Loads the static tables and the member lists. `clients` is [`Start::clients`].
    fn load_statics(&self, clients: u32);

    /// Inserts the `init` facts. Those of durable relations hold only at the very first start.
    fn load_initial(&self, is_restart: bool);

    fn deliver(&self, input: &Input);

    /// Returns true if a tick may have only one input.
    fn is_sequential(&self) -> bool {
        false
    }

    /// Returns true if a channel comes from clients.
    fn is_request(&self, channel: u16) -> bool;

    /// Returns the failure of a valuation of the clause in which no literal is false, if any.
    fn find_fault(&self, clause: u16, search: &mut Search) -> Result<(), Undefined>;

    /// Hands the messages and the started delays of the tick to the host.
    fn flush(&self, outcome: &mut Outcome);

    /// Visits the durable relations in the order of their declarations.
    fn each_durable(&self, visit: &mut dyn FnMut(&dyn Durable));

    fn is_armed(&self, site: u16, fact: &[u8]) -> bool;
}

/// A repeated state is looked for only after this many ticks without input.
const WATCH_AFTER_TICKS: u64 = 4096;

pub struct Engine {
    role: Rc<dyn Role>,
    /// Runs one tick of the flow.
    run_flow: Box<dyn FnMut()>,
    is_restart: bool,
    has_ticked: bool,
    is_settled: bool,
    /// The messages of the first tick since the last log entry that has changed the disk.
    first_write: Option<std::ops::Range<usize>>,
}

impl Engine {
    pub fn new(role: Rc<dyn Role>, run_flow: Box<dyn FnMut()>, start: &Start) -> Self {
        role.load_statics(start.clients);
        let mut recovered = start.recovered.iter().flatten();
        role.each_durable(&mut |durable| {
            if let Some(facts) = recovered.next() {
                durable.recover(facts);
            }
        });
        let is_restart = start.recovered.is_some();
        Self { role, run_flow, is_restart, has_ticked: false, is_settled: false, first_write: None }
    }

    /// Returns true if a tick without input would change and send nothing.
    pub fn is_settled(&self) -> bool {
        self.is_settled
    }

    /// Runs one tick, and adds its messages, delays and skipped faults to `outcome`. A failed tick
    /// has no effect.
    pub fn tick(&mut self, inputs: &[Input], outcome: &mut Outcome) -> Result<(), Fault> {
        let was_first = self.role.context().is_first();
        // An incremental tick joins new facts with old ones, so it may exceed a limit that the facts
        // of the tick alone do not. Only a failure from empty tables counts.
        if let Err(fault) = self.attempt(inputs) {
            if was_first { Err(fault) } else { self.attempt(inputs) }?;
        }
        let (role, context) = (&*self.role, self.role.context());
        let first_message = outcome.messages.len();
        role.flush(outcome);
        context.has_carry_changed.set(false);
        role.end(context);
        // A first tick is always logged, so that a restart is never mistaken for a first start.
        let (must_log, mut has_written) = (!self.has_ticked && !self.is_restart, false);
        if must_log || context.has_carry_changed.get() {
            role.each_durable(&mut |durable| has_written |= durable.record() || must_log);
        }
        if has_written {
            self.first_write.get_or_insert(first_message..outcome.messages.len());
        }
        outcome.skipped.append(&mut context.skipped.borrow_mut());
        self.is_settled = inputs.is_empty() && self.has_ticked && !context.has_carry_changed.get();
        self.has_ticked = true;
        context.is_first.set(false);
        Ok(())
    }

    fn attempt(&mut self, inputs: &[Input]) -> Result<(), Fault> {
        let (role, context) = (&*self.role, self.role.context());
        // A request can be discarded. Any other input may be a replicated command, which the
        // replica would only ask for again.
        context.skips_recursion.set(match inputs {
            [Input::Message { channel, .. }] => !role.is_request(*channel),
            _ => inputs.len() < 2,
        });
        if !self.has_ticked {
            role.load_initial(self.is_restart);
        }
        inputs.iter().for_each(|input| role.deliver(input));
        (self.run_flow)();
        context.check_suspects(|clause, search| role.find_fault(clause, search));
        role.check(context);
        let Some(fault) = context.failure.take() else { return Ok(()) };
        role.rewind();
        context.is_first.set(true);
        context.skipped.take();
        Err(fault)
    }

    /// Runs a tick with the inputs, and then ticks without input until the node is settled.
    fn settle(&mut self, inputs: &[Input], outcome: &mut Outcome) -> Result<(), Fault> {
        if let Err(fault) = self.tick(inputs, outcome) {
            return self.isolate(fault, inputs, outcome);
        }
        let role = Rc::clone(&self.role);
        let Context { fingerprint, limits, .. } = role.context();
        let stuck = |kind, message| Err(Fault { kind, message, clause: None });
        // Brent's cycle detection compares each state with the one at the last power of two.
        let mut reference = None;
        let mut ticks: u64 = 1;
        while !self.is_settled {
            if ticks >= limits.ticks {
                let limit = format!("the limit of {ticks} ticks without input");
                return stuck(
                    "tick-limit",
                    format!("the process reached {limit}; `--limit-ticks` raises it"),
                );
            }
            if ticks >= WATCH_AFTER_TICKS && ticks.is_power_of_two() {
                reference = fingerprint.get().or(Some(0));
                fingerprint.set(reference);
            }
            self.tick(&[], outcome)?;
            ticks += 1;
            if reference.is_some() && reference == fingerprint.get() && !self.is_settled {
                let message = "the process never settles: its ticks without input repeat a state";
                return stuck("never-settles", message.into());
            }
        }
        fingerprint.set(None);
        Ok(())
    }

    /// Settles after each input. An earlier input may have cancelled an expiry.
    fn settle_each(&mut self, inputs: &[Input], outcome: &mut Outcome) -> Result<(), Fault> {
        for &input in inputs {
            match input {
                Input::Expiry { site, fact } if !self.role.is_armed(site, fact) => {}
                _ => self.settle(&[input], outcome)?,
            }
        }
        Ok(())
    }

    /// Repeats a failed tick with one input at a time, and discards each input that fails alone.
    fn isolate(
        &mut self,
        mut fault: Fault,
        inputs: &[Input],
        outcome: &mut Outcome,
    ) -> Result<(), Fault> {
        if inputs.is_empty() || !self.role.context().limits.skips_faults {
            return Err(fault);
        }
        if inputs.len() > 1 {
            return inputs.chunks(1).try_for_each(|input| self.settle(input, outcome));
        }
        fault.message += ", so its input was discarded";
        outcome.skipped.push(fault);
        self.settle(&[], outcome)
    }

    /// Returns the net changes to the disk since the last call, or `None` if no tick wrote.
    pub fn take_disk_changes(&mut self) -> Option<Vec<DiskChange>> {
        self.first_write.take()?;
        let mut changes = Vec::new();
        self.role.each_durable(&mut |durable| changes.push(durable.take_changes()));
        Some(changes)
    }
}

impl Evaluator for Engine {
    /// All disk changes of a batch form one log entry. The messages of the ticks after the first
    /// change may depend on any part of it, so they count as a later tick.
    fn evaluate(&mut self, inputs: &[Input], outcome: &mut Outcome) {
        outcome.fault = if inputs.len() > 1 && self.role.is_sequential() {
            self.settle_each(inputs, outcome).err()
        } else {
            self.settle(inputs, outcome).err()
        };
        outcome.skipped.truncate(16);
        if outcome.fault.is_some() && self.role.context().limits.skips_faults {
            // The node restarts, and must not find the cause of the fault on disk.
            outcome.messages.clear();
            outcome.armed.clear();
            return;
        }
        if let Some(messages) = self.first_write.clone() {
            outcome.ticks.push(Tick { messages_end: messages.start, changes: None });
            outcome
                .ticks
                .push(Tick { messages_end: messages.end, changes: self.take_disk_changes() });
        }
        outcome.ticks.push(Tick { messages_end: outcome.messages.len(), changes: None });
    }

    fn durable_facts(&self) -> Vec<Facts> {
        let mut facts = Vec::new();
        self.role.each_durable(&mut |durable| facts.push(durable.facts()));
        facts
    }

    fn is_armed(&self, site: u16, fact: &[u8]) -> bool {
        self.role.is_armed(site, fact)
    }
}
