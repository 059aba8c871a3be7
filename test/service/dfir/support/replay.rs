//! Replays scripts of inputs on generated roles, and prints one line per command. `scripts.ts`
//! defines the format.

use compart_flow::{Engine, Facts, Input, Outcome, Start};
use compart_host::evaluator::{DiskChange, Evaluator, Limits};

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn unhex(text: &str) -> Vec<u8> {
    (0..text.len()).step_by(2).map(|at| u8::from_str_radix(&text[at..at + 2], 16).unwrap()).collect()
}

/// Prints everything that a tick or a batch did. Only messages of one channel keep their order.
fn describe(outcome: &Outcome, changes: Vec<DiskChange>) -> String {
    let fact = |index: u32| hex(outcome.facts.get(index as usize));
    let mut words = Vec::new();
    for message in &outcome.messages {
        let partition = message.partition.map_or("?".into(), |partition| partition.to_string());
        words.push(format!("send:{}:{}:{partition}:{}", message.channel, message.member, fact(message.fact)));
    }
    words.extend(outcome.armed.iter().map(|&(site, index)| format!("arm:{site}:{}", fact(index))));
    for (relation, DiskChange { added, removed }) in changes.iter().enumerate() {
        words.extend(added.iter().map(|fact| format!("add:{relation}:{}", hex(fact))));
        words.extend(removed.iter().map(|fact| format!("remove:{relation}:{}", hex(fact))));
    }
    words.extend(outcome.skipped.iter().map(|fault| format!("skipped:{}", fault.kind)));
    words.extend(outcome.fault.iter().map(|fault| format!("fault:{}", fault.kind)));
    words.join(" ")
}

pub fn replay(engine_of: fn(usize, &str, &Start) -> Option<Engine>) {
    let mut engine: Option<Engine> = None;
    for line in std::io::stdin().lines().map(Result::unwrap) {
        let words: Vec<&str> = line.split(' ').filter(|word| !word.is_empty()).collect();
        let number = |at: usize| words[at].parse::<u64>().unwrap();
        let items = |from: usize| {
            words[from..].iter().map(|word| {
                let [kind, index, fact] = word.split(':').collect::<Vec<_>>()[..] else { panic!("{word}") };
                (kind, index.parse::<u16>().unwrap(), unhex(fact))
            })
        };
        if words[0] == "start" {
            let mut recovered = vec![Facts::default(); 64];
            for (_, relation, fact) in items(10) {
                recovered[usize::from(relation)].push(|bytes| bytes.extend(fact));
            }
            let limits = Limits { ticks: number(5), facts: number(6), join_steps: number(7), skips_faults: words[8] == "skip" };
            let recovered = (words[9] == "recovered").then_some(recovered);
            let start = Start { me: number(3) as u32, clients: number(4) as u32, limits, recovered };
            engine = engine_of(number(1) as usize, words[2], &start);
            println!();
            continue;
        }
        let engine = engine.as_mut().unwrap();
        let owned: Vec<_> = items(1).collect();
        let inputs: Vec<Input> = (owned.iter())
            .map(|&(kind, index, ref fact)| match kind {
                "message" => Input::Message { channel: index, fact },
                "timer" => Input::Timer { timer: index },
                _ => Input::Expiry { site: index, fact },
            })
            .collect();
        let mut outcome = Outcome::default();
        let text = match words[0] {
            "tick" => {
                outcome.fault = engine.tick(&inputs, &mut outcome).err();
                describe(&outcome, engine.take_disk_changes().unwrap_or_default())
            }
            "batch" => {
                engine.evaluate(&inputs, &mut outcome);
                describe(&outcome, outcome.ticks.iter().flat_map(|tick| tick.changes.clone()).flatten().collect())
            }
            "armed" => {
                let armed = owned.iter().filter(|(_, site, fact)| engine.is_armed(*site, fact));
                armed.map(|(_, site, fact)| format!("arm:{site}:{} ", hex(fact))).collect()
            }
            _ => {
                let disk = engine.durable_facts().into_iter();
                describe(&outcome, disk.map(|added| DiskChange { added, ..Default::default() }).collect())
            }
        };
        println!("{text}");
    }
}
