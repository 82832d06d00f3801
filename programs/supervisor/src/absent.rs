//! Stands in for `traced` on platforms without virtual time.

use std::convert::Infallible;
use std::io;
use std::path::Path;
use std::time::{Duration, SystemTime};

use crate::command::Command;
use crate::inputs::Input;
use crate::inspection::Inspection;
use crate::step::{Clocks, Step};

pub(crate) const IS_SUPPORTED: bool = false;

pub(crate) enum Program {}

pub(crate) fn probe() -> Result<(), String> {
    let detail = if cfg!(target_os = "linux") { " with glibc, on x86-64 or ARM64" } else { "" };
    Err(format!("virtual time requires Linux{detail}"))
}

pub(crate) fn has_real_counter() -> bool {
    false
}

pub(crate) fn stamp(_: &Input) -> u64 {
    0
}

pub(crate) fn environment_stamp(_: &Command) -> u64 {
    0
}

pub(crate) fn changed_at(_: &Path) -> Option<SystemTime> {
    None
}

impl Program {
    pub(crate) fn spawn(_: &Command, _: Clocks, _: Option<Infallible>) -> io::Result<Program> {
        Err(io::ErrorKind::Unsupported.into())
    }

    pub(crate) fn step(&mut self, _: Clocks, _: &[u8]) -> Step {
        match *self {}
    }

    pub(crate) fn inspect(&mut self, _: Inspection) {
        match *self {}
    }

    pub(crate) fn cpu_time(&self) -> Duration {
        match *self {}
    }
}
