//! The supervisor's tests, as one binary. They run the programs in `programs/`.
#![cfg(target_os = "linux")]

mod determinism;
mod harness;
mod hosts;
mod limits;
mod machines;
mod spawning;
mod waits;
