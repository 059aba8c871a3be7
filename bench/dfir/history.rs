//! Times the generated code of Paxos with few and with many kept facts. The two sizes take turns.

#![allow(unused)]

mod functions;
mod roles;

use std::time::Instant;

use compart_flow::{Engine, Id, Input, Outcome, Start, Text, Value};
use compart_host::evaluator::{Evaluator, Limits};

const SIZES: [i64; 2] = [100, 1_000_000];
const ROUNDS: usize = 15;
const COMMANDS_PER_ROUND: i64 = 20_000;

struct Process {
    engine: Engine,
    outcome: Outcome,
    kept: i64,
    slot: i64,
}

impl Process {
    fn new(role: &str, kept: i64) -> Self {
        let limits = Limits { ticks: u64::MAX, facts: u64::MAX, join_steps: u64::MAX, skips_faults: false };
        let engine = roles::engine(role, &Start { me: 0, clients: 1, limits, recovered: None }).unwrap();
        let mut process = Self { engine, outcome: Outcome::default(), kept, slot: 0 };
        process.evaluate(&[]);
        process
    }

    fn evaluate(&mut self, inputs: &[Input]) {
        self.outcome.clear();
        self.engine.evaluate(inputs, &mut self.outcome);
        assert_eq!(self.outcome.fault, None);
    }

    fn receive(&mut self, channel: &str, fact: impl Value) {
        let channel = CHANNELS.iter().position(|name| *name == channel).unwrap() as u16;
        let mut bytes = Vec::new();
        fact.encode(&mut bytes);
        self.evaluate(&[Input::Message { channel, fact: &bytes }]);
    }

    /// Returns a put that is the command of the next slot. Its key is far from the previous one.
    fn next_command(&mut self) -> ((Id, i64, i64, Text), i64) {
        self.slot += 1;
        let key = self.slot * 611_953 % self.kept;
        ((Id(0), self.slot, key, format!("{:016}", self.slot).into()), self.slot - 1)
    }
}

/// An acceptor logs one more slot, votes for it, and truncates the oldest one.
fn accept(process: &mut Process) {
    let (command, slot) = process.next_command();
    process.receive("p2a", (Id(0), command, slot, 1i64));
    assert_eq!(process.outcome.messages.len(), 1);
    process.receive("cut", ((slot - process.kept).max(0),));
}

/// A replica executes a put on its store, and answers it.
fn execute(process: &mut Process) {
    let decision = process.next_command();
    process.receive("out", decision);
    assert_eq!(process.outcome.messages.len(), 1);
}

fn main() {
    for (role, step) in [("acceptor", accept as fn(&mut Process)), ("replica", execute)] {
        let mut processes = SIZES.map(|kept| Process::new(role, kept));
        for process in &mut processes {
            (0..process.kept + COMMANDS_PER_ROUND).for_each(|_| step(process));
        }
        let mut times = [Vec::new(), Vec::new()];
        for _ in 0..ROUNDS {
            for (process, times) in processes.iter_mut().zip(&mut times) {
                let start = Instant::now();
                (0..COMMANDS_PER_ROUND).for_each(|_| step(process));
                times.push(start.elapsed().as_secs_f64() * 1e6 / COMMANDS_PER_ROUND as f64);
            }
        }
        let [few, many] = times.map(|mut times| *times.select_nth_unstable_by(ROUNDS / 2, f64::total_cmp).1);
        println!("| {role} | {few:.2} µs | {many:.2} µs | {:.2}x |", many / few);
    }
}
