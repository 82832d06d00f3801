//! The gate and the release check. Each selects from the same steps, which run two at a time.

mod benchmarks;
mod budget;
mod examples;
mod features;
pub mod gate;
mod lanes;
mod lints;
mod long_tests;
mod parts;
mod passes;
mod readme;
pub mod release_check;
mod signatures;
pub mod steps;
mod tools;

use clap::ValueEnum;

/// The name of a step or a part on the command line.
fn name(value: &impl ValueEnum) -> String {
    value.to_possible_value().expect("no variant is skipped").get_name().into()
}

fn names(values: &[impl ValueEnum], separator: &str) -> String {
    Vec::from_iter(values.iter().map(name)).join(separator)
}
