//! Runs one workload of `bench/egraph/compare-egg.ts` in egg and prints the result as one line of
//! JSON. The workload is read from standard input, with one line per setting, term, goal and rule,
//! so that both engines use the same text.

mod lambda;
mod math;
mod processor;
mod workload;

use std::io::Read;

fn main() {
    let mut text = String::new();
    std::io::stdin()
        .read_to_string(&mut text)
        .expect("standard input is text");
    let workload = workload::Workload::parse(&text);
    let outcome = match workload.language.as_str() {
        "plain-math" => workload::run::<math::Math, ()>(&workload, |_, _| unreachable!()),
        "math" => workload::run(&workload, math::rule),
        "lambda" => workload::run(&workload, lambda::rule),
        other => panic!("no language {other}"),
    };
    println!("{outcome}");
}
