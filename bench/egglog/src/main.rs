//! Runs an egglog program from standard input and prints the result as one line of JSON. It uses
//! the same allocator as egglog's command-line tool.

#[path = "../../egg/src/processor.rs"]
mod processor;

use egglog::{CommandOutput, EGraph};
use processor::processor_seconds;
use std::io::Read;

#[global_allocator]
static GLOBAL: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() {
    let mut text = String::new();
    std::io::stdin()
        .read_to_string(&mut text)
        .expect("standard input is text");
    let mut egraph = EGraph::new(1);
    let start = processor_seconds();
    egraph
        .parse_and_run_program(None, &text)
        .expect("the program runs");
    let seconds = processor_seconds() - start;
    let nodes: usize = match egraph.print_size(None) {
        Ok(CommandOutput::PrintAllFunctionsSize(sizes)) => sizes.iter().map(|(_, size)| size).sum(),
        _ => panic!("functions have sizes"),
    };
    println!(
        "{{\"milliseconds\":{:.3},\"nodes\":{nodes}}}",
        seconds * 1000.0
    );
}
