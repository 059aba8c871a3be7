//! Runs one node of a compart deployment.

pub mod evaluator;

pub use evaluator::Program;

/// Runs the node that the command line names, and returns the exit status of the process.
pub fn main(_program: Program) -> std::process::ExitCode {
    std::process::ExitCode::FAILURE
}
