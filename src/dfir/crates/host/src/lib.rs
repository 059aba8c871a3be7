//! Runs one node of a compart deployment.

pub mod evaluator;
