//! The interface between the host and the code of a role.
//!
//! Facts cross it in their wire encoding (docs/reference/clients.md#the-wire-format), which is
//! canonical. The host is therefore compiled once for all programs.

/// A list of encoded facts in one buffer.
#[derive(Clone, Debug, Default)]
pub struct Facts {
    bytes: Vec<u8>,
    ends: Vec<usize>,
}

impl Facts {
    /// Appends the fact that `encode` writes to the end of the buffer.
    #[inline]
    pub fn push(&mut self, encode: impl FnOnce(&mut Vec<u8>)) {
        encode(&mut self.bytes);
        self.ends.push(self.bytes.len());
    }

    /// Returns the fact at `index`. Panics if there is none.
    #[inline]
    pub fn get(&self, index: usize) -> &[u8] {
        let start = if index == 0 { 0 } else { self.ends[index - 1] };
        &self.bytes[start..self.ends[index]]
    }

    pub fn iter(&self) -> impl Iterator<Item = &[u8]> {
        (0..self.len()).map(|index| self.get(index))
    }

    #[inline]
    pub fn len(&self) -> usize {
        self.ends.len()
    }

    #[inline]
    pub fn is_empty(&self) -> bool {
        self.ends.is_empty()
    }

    /// Keeps the first `len` facts.
    pub fn truncate(&mut self, len: usize) {
        self.ends.truncate(len);
        self.bytes.truncate(self.ends.last().copied().unwrap_or(0));
    }
}

/// One input of a tick. The host has checked that a message is well-formed.
#[derive(Clone, Copy, Debug)]
pub enum Input<'a> {
    /// `channel` indexes the channels of the program.
    Message { channel: u16, fact: &'a [u8] },
    /// `timer` indexes the timers of the role.
    Timer { timer: u16 },
    /// `site` indexes the delays (`after D since r`) of the role.
    Expiry { site: u16, fact: &'a [u8] },
}

/// A message to send. Several messages may share one fact.
#[derive(Clone, Copy, Debug)]
pub struct Outgoing {
    /// Indexes the channels of the program.
    pub channel: u16,
    /// Indexes the clauses of the role, for error messages.
    pub clause: u16,
    /// The receiving member or client. The host checks that it exists.
    pub member: u32,
    /// The partition of that member, or `None` if the partition key cannot be evaluated.
    /// On a channel that enters a family, it is `group * partitions + partition`.
    pub partition: Option<u32>,
    /// Indexes `Outcome::facts`.
    pub fact: u32,
}

/// What one tick changes in one durable relation.
#[derive(Clone, Debug, Default)]
pub struct DiskChange {
    pub added: Facts,
    pub removed: Facts,
}

/// One tick. Its messages may depend on the disk changes of earlier ticks, but not on its own.
#[derive(Clone, Debug, Default)]
pub struct Tick {
    /// The end of its messages in `Outcome::messages`. They start where the previous tick's end.
    pub messages_end: usize,
    /// The changes by durable relation, in the order of declaration. `None` if the tick needs no
    /// log entry. The list is empty for a first tick that changes nothing, which is still logged.
    pub changes: Option<Vec<DiskChange>>,
}

/// A fault of the program, such as a division by zero.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    /// One of the kinds of `src/engine/exec/fault.ts`, such as `expression` or `tick-limit`.
    pub kind: &'static str,
    pub message: String,
    /// Indexes the clauses of the role.
    pub clause: Option<u16>,
}

/// The result of a batch. The host reuses one value, to keep its buffers.
#[derive(Debug, Default)]
pub struct Outcome {
    pub ticks: Vec<Tick>,
    pub messages: Vec<Outgoing>,
    pub facts: Facts,
    /// The delays that started: the site, and the index of the fact in `facts`.
    pub armed: Vec<(u16, u32)>,
    /// The first few faults that the process survived.
    pub skipped: Vec<Fault>,
    /// The fault that ended the batch. The evaluator must not be used after it.
    pub fault: Option<Fault>,
}

impl Outcome {
    pub fn clear(&mut self) {
        self.ticks.clear();
        self.messages.clear();
        self.facts.truncate(0);
        self.armed.clear();
        self.skipped.clear();
        self.fault = None;
    }
}

/// The limits of docs/reference/language.md#limits.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Ticks of one node without input.
    pub ticks: u64,
    /// Facts that one recursion derives in a tick, and facts that one relation carries.
    pub facts: u64,
    /// Facts that one join examines in a tick.
    pub join_steps: u64,
    /// Whether the node goes on after a fault.
    pub skips_faults: bool,
}

/// What an evaluator starts from.
#[derive(Clone, Debug)]
pub struct Start {
    /// The member's number.
    pub me: u32,
    /// The number of clients that a clause finds when it lists an external role without a size.
    pub clients: u32,
    pub limits: Limits,
    /// The facts on disk by durable relation, or `None` at the first start.
    pub recovered: Option<Vec<Facts>>,
}

/// The code and the state of one process.
pub trait Evaluator {
    /// Evaluates a batch, and ticks until the node is settled. `outcome` must be empty. The first
    /// call has no inputs, and runs the tick in which the initial facts hold.
    fn evaluate(&mut self, inputs: &[Input], outcome: &mut Outcome);

    /// Returns the facts of each durable relation, including changes that are not flushed yet.
    fn durable_facts(&self) -> Vec<Facts>;

    /// Returns true if the delay of this fact is still running.
    fn is_armed(&self, site: u16, fact: &[u8]) -> bool;
}

/// A compiled program, as the generated `main` passes it to [`crate::main`].
#[derive(Clone, Copy)]
pub struct Program {
    /// The JSON document of `src/service/dfir/manifest.ts`: nodes, channels, types, timers and the like.
    pub manifest: &'static str,
    /// Creates the evaluator of a role. Returns `None` if the program has no such role.
    pub evaluator: fn(role: &str, start: Start) -> Option<Box<dyn Evaluator>>,
}
