//! Evaluates batches, and enforces write-ahead logging: a message leaves only after all earlier
//! ticks are durable (`src/service/runtime/node/node.ts` and `dispatcher.ts`).

use super::waves::Waiter;
use super::{EndReason, Env, InputKind, Node, Phase};
use crate::FailureKind;
use crate::clock::NEVER;
use crate::evaluator::{Fault, Input, Outcome, Outgoing};
use crate::log::{Log, Write};
use crate::marks::Mark;
use crate::settings::{Batching, Durability, OnFault};
use crate::wire::control::Probe;
use crate::wire::frames::MESSAGE_BYTES_MAX;
use serde_json::json;
use std::io;
use std::ops::Range;
use std::rc::Rc;

/// With `--batching none`, the number of inputs evaluated before yielding to the network.
const UNBATCHED_MAX: usize = 64;
/// A slow batch does not shrink the next below this size.
const BATCH_MIN: usize = 16;
/// The number of outcomes that are kept for their buffers.
const SPARE_OUTCOMES_MAX: usize = 4;

/// What waits for the log.
pub enum Held {
    Messages(Rc<Outcome>, Range<usize>),
    Probe(Probe, Waiter),
}

impl Node {
    /// Passes a probe on behind the messages that the inputs received so far will cause.
    pub(super) fn enqueue_probe(&mut self, probe: Probe, waiter: Waiter) {
        self.probes.push_back((self.inbox.taken + self.inbox.len() as u64, probe, waiter));
    }

    pub(super) fn has_work(&self) -> bool {
        !self.inbox.is_empty() || !self.expired.is_empty() || !self.probes.is_empty()
    }

    /// Evaluates one batch, and writes its messages. Returns false if the node may not evaluate.
    pub(super) fn process_inbox(&mut self) -> bool {
        let is_paused = self.is_paused();
        self.env.counters.pauses += u64::from(is_paused && !self.was_paused);
        self.was_paused = is_paused;
        if is_paused || self.phase == Phase::Waiting {
            return false;
        }
        self.idle_rounds = 0;
        let is_batched = self.env.settings.batching == Batching::Tick;
        // Expiries get their own tick, because a message in the same tick could delete the fact.
        while !self.expired.is_empty() && !self.is_ended() {
            self.expire(if is_batched { self.expired.len() } else { 1 });
        }
        let (batches, size) = if is_batched { (1, self.batch_size()) } else { (UNBATCHED_MAX, 1) };
        for _ in 0..batches {
            if !self.inbox.is_empty() && !self.is_ended() {
                self.evaluate_inbox(size.min(self.inbox.len()));
            }
        }
        while let Some(&(_, probe, waiter)) =
            self.probes.front().filter(|(inputs, ..)| *inputs <= self.inbox.taken)
        {
            self.probes.pop_front();
            match self.held.back() {
                None => self.handle_probe(probe, waiter),
                Some(&(tick, _)) => self.held.push_back((tick, Held::Probe(probe, waiter))),
            }
        }
        self.flush();
        true
    }

    /// A tick can take time in proportion to the state, however few inputs it has. So a batch takes
    /// a share of the backlog that rises with the backlog (`src/service/runtime/node/batch-sizer.ts`).
    fn batch_size(&self) -> usize {
        let (backlog, limits) = (self.inbox.len(), self.env.limits);
        let share = (backlog * backlog.min(limits.inbox_high)).div_ceil(limits.inbox_high);
        share.max(self.affordable.min(limits.batch_max))
    }

    fn evaluate_inbox(&mut self, size: usize) {
        let began = self.env.clock.now();
        let mut outcome = self.spare_outcomes.pop().unwrap_or_default();
        let counters = &mut self.env.counters;
        let inputs = self.inbox.iter().take(size).map(|(kind, fact)| match kind {
            InputKind::Message(channel) => Input::Message { channel, fact },
            InputKind::Timer(timer) => {
                counters.timers += 1;
                Input::Timer { timer }
            }
        });
        self.evaluator.evaluate(&inputs.collect::<Vec<_>>(), unshared(&mut outcome));
        self.inbox.take(size);
        self.env.counters.batches += 1;
        self.has_evaluated_input = true;
        self.apply(outcome);
        let (limits, now) = (self.env.limits, self.env.clock.now());
        self.env.timings.batch.observe(now - began);
        self.admission.note_batch(now - began, now, limits);
        self.affordable =
            BATCH_MIN.max((limits.batch_ms * size as f64 / (now - began)).ceil() as usize);
        if size > limits.inbox_high {
            self.behind_until = now + limits.behind_ms;
        }
    }

    fn expire(&mut self, count: usize) {
        let armed = self
            .expired
            .iter()
            .take(count)
            .filter(|&(site, fact)| self.evaluator.is_armed(site, fact));
        let inputs: Vec<_> = armed.map(|(site, fact)| Input::Expiry { site, fact }).collect();
        if !inputs.is_empty() {
            let mut outcome = self.spare_outcomes.pop().unwrap_or_default();
            self.env.counters.timers += inputs.len() as u64;
            self.evaluator.evaluate(&inputs, unshared(&mut outcome));
            self.has_evaluated_input = true;
            self.apply(outcome);
        }
        self.expired.take(count);
    }

    /// Runs the tick in which the initial facts hold.
    pub(super) fn evaluate_first_tick(&mut self) {
        let mut outcome = Outcome::default();
        self.evaluator.evaluate(&[], &mut outcome);
        self.apply(outcome.into());
        self.flush();
    }

    /// Logs the ticks of a batch, and sends or holds their messages.
    fn apply(&mut self, outcome: Rc<Outcome>) {
        for fault in &outcome.skipped {
            self.survive(&self.describe(&fault.message, fault.clause));
        }
        self.env.counters.ticks += outcome.ticks.len() as u64;
        let mut start = 0;
        for tick in &outcome.ticks {
            let messages = std::mem::replace(&mut start, tick.messages_end)..tick.messages_end;
            let (mut needed, flushed) =
                self.log.as_ref().map_or((0, 0), |log| (log.appended, log.flushed));
            if let (Some(log), Some(changes)) = (&mut self.log, &tick.changes) {
                log.append(changes);
                // The other processes of a member outlive this one for a while. They must never act
                // on a tick whose flush may still be lost
                // (docs/explanations/arguments.md#real-crashes).
                needed += u64::from(self.membership.has_siblings());
            }
            if self.held.is_empty() && needed <= flushed {
                self.send(&outcome, messages);
            } else if !messages.is_empty() {
                self.held.push_back((needed, Held::Messages(outcome.clone(), messages)));
            }
            if self.is_ended() {
                return;
            }
        }
        for &(site, fact) in &outcome.armed {
            self.timers.arm(site, outcome.facts.get(fact as usize), &mut self.env);
        }
        if let Some(fault) = &outcome.fault {
            return self.handle_fault(fault);
        }
        self.recycle(outcome);
        self.commit();
    }

    fn recycle(&mut self, outcome: Rc<Outcome>) {
        if Rc::strong_count(&outcome) == 1 && self.spare_outcomes.len() < SPARE_OUTCOMES_MAX {
            self.spare_outcomes.push(outcome);
        }
    }

    /// Writes the ticks that are buffered, unless a flush is in progress.
    pub(super) fn commit(&mut self) {
        let is_due =
            |log: &&mut Log| !log.is_idle() && !log.is_flushing() && self.phase != Phase::Ended;
        let Some(log) = self.log.as_mut().filter(is_due) else { return };
        self.flush_began = self.env.clock.now();
        if let Some(written) = log.commit(|| self.evaluator.durable_facts()) {
            self.handle_written(written);
        }
    }

    /// Sends, in their original order, the messages that waited for a write.
    pub fn handle_written(&mut self, written: io::Result<Write>) {
        let Some(log) = &mut self.log else { return };
        match written {
            Ok(write) => log.finish(write),
            Err(error) => {
                // This overrides a restart in place, since the state of the file is unknown.
                self.close();
                self.end = Some((
                    EndReason::Failed(FailureKind::Disk),
                    format!("writing to disk failed: {error}"),
                ));
                return;
            }
        }
        let flushed = log.flushed;
        self.env.counters.flushes += 1;
        self.env.timings.flush.observe(self.env.clock.now() - self.flush_began);
        self.env.durable_tick = flushed;
        let mark = Mark { life: self.env.volume.life, tick: flushed };
        self.env.marks.set(self.env.me.index, mark);
        self.write_marks(self.env.settings.durability == Durability::Each);
        if self.announce_deadline == NEVER {
            self.announce_deadline = self.env.clock.after(self.env.limits.announce_ms);
        }
        while !self.is_ended() && self.held.front().is_some_and(|&(tick, _)| tick <= flushed) {
            match self.held.pop_front() {
                Some((_, Held::Messages(outcome, messages))) => {
                    self.send(&outcome, messages);
                    self.recycle(outcome);
                }
                Some((_, Held::Probe(probe, waiter))) => self.handle_probe(probe, waiter),
                None => {}
            }
        }
        self.flush();
    }

    /// Buffers messages until the next flush. One that cannot be sent is a fault of the program.
    fn send(&mut self, outcome: &Outcome, messages: Range<usize>) {
        for message in &outcome.messages[messages] {
            if let Err(problem) = self.route(message, outcome.facts.get(message.fact as usize)) {
                let fault = self.describe(&problem, Some(message.clause));
                if !self.survive(&fault) {
                    return self.abort(EndReason::Failed(FailureKind::Program), fault);
                }
            }
            if self.env.settings.batching == Batching::None {
                self.flush();
            }
        }
    }

    #[inline]
    fn route(
        &mut self,
        &Outgoing { channel: index, member, partition, .. }: &Outgoing,
        fact: &[u8],
    ) -> Result<(), String> {
        let Env { manifest, me, .. } = self.env;
        let channel = &manifest.channels[usize::from(index)];
        let (name, role) = (&channel.name, &manifest.roles[channel.to]);
        if u64::from(member) >= role.members {
            return Err(format!(
                "`{name}` addresses {}:{member}; there are {}",
                role.name, role.members
            ));
        }
        let bytes = fact.len() + if role.is_external { 6 } else { 2 };
        if bytes > MESSAGE_BYTES_MAX {
            return Err(format!(
                "cannot send `{name}`: the message has {bytes} bytes, but at most {MESSAGE_BYTES_MAX} are allowed"
            ));
        }
        if role.is_external {
            self.inbound.send_to_client(index, member, fact, &mut self.env);
            return Ok(());
        }
        let part = partition.filter(|&part| (part as usize) < role.groups * role.parts);
        let part =
            part.ok_or_else(|| format!("the partition key of `{name}` cannot be evaluated"))?;
        let (selected, part) = (part as usize / role.parts, part as usize % role.parts);
        let group = if channel.stays_in_group { me.group } else { selected };
        let to =
            role.first_node + (group * role.members as usize + member as usize) * role.parts + part;
        if to == me.index {
            self.inbox.push(InputKind::Message(index), fact);
        } else {
            self.links[to].send(index, channel.is_sequenced, fact, &mut self.env);
        }
        Ok(())
    }

    /// Formats a fault as `message (node, clause)`.
    fn describe(&self, message: &str, clause: Option<u16>) -> String {
        match clause.and_then(|clause| self.env.role.clauses.get(usize::from(clause))) {
            Some(clause) => format!("{message} ({}, {clause})", self.env.me.name),
            None => format!("{message} ({})", self.env.me.name),
        }
    }

    /// Ends the node after a fault that the evaluator could not skip.
    fn handle_fault(&mut self, fault: &Fault) {
        let text = self.describe(&fault.message, fault.clause);
        // A fault without any input would recur after a restart.
        let reason = if self.has_evaluated_input && self.survive(&text) {
            EndReason::Recoverable
        } else if fault.kind == "tick-limit" {
            EndReason::Failed(FailureKind::Limit)
        } else {
            EndReason::Failed(FailureKind::Program)
        };
        self.abort(reason, text);
    }

    /// Reports a fault of the program. Returns false if the node must stop because of it.
    fn survive(&mut self, fault: &str) -> bool {
        let env = &mut self.env;
        if env.limits.exec.on_fault == OnFault::Stop {
            return false;
        }
        env.counters.faults += 1;
        env.counters.last_fault = Some(fault.into());
        env.logger.warn(json!({ "fault": fault }), "the program has faulted");
        true
    }
}

/// Empties a spare outcome for the next batch.
fn unshared(outcome: &mut Rc<Outcome>) -> &mut Outcome {
    let outcome = Rc::get_mut(outcome).expect("a spare outcome has no held messages");
    outcome.clear();
    outcome
}
