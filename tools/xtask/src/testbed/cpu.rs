//! Measures the CPU time of a command of Squall, apart from that of the programs that it starts.

use std::io::{Read, Seek};
use std::process::Output;
use std::time::Duration;
use std::{fs, thread};

use anyhow::{Context, Result};
use serde_json::Value;

use super::Testbed;

/// The unit of times in `/proc`, which is the same on every x86-64 Linux.
const TICKS_PER_SECOND: f64 = 100.0;

pub struct CpuSeconds {
    pub own: f64,
    children: f64,
}

impl CpuSeconds {
    pub fn total(&self) -> f64 {
        self.own + self.children
    }
}

/// Runs a command that must pass, and reads its CPU time before `wait` merges the two parts.
pub fn measure(testbed: &Testbed, arguments: &str) -> Result<(Value, CpuSeconds)> {
    let (stdout, stderr) = (tempfile::tempfile()?, tempfile::tempfile()?);
    let mut child =
        testbed.command(arguments).stdout(stdout.try_clone()?).stderr(stderr.try_clone()?).spawn()?;
    let cpu = loop {
        if let Some(cpu) = cpu_after_exit(&fs::read_to_string(format!("/proc/{}/stat", child.id()))?)? {
            break cpu;
        }
        thread::sleep(Duration::from_millis(50));
    };
    let output = Output { status: child.wait()?, stdout: contents(stdout)?, stderr: contents(stderr)? };
    Ok((super::passed(arguments, &output)?, cpu))
}

/// Parses `/proc/PID/stat`, whose fields 14 to 17 are the user and system times of a process and of its children.
fn cpu_after_exit(stat: &str) -> Result<Option<CpuSeconds>> {
    let fields: Vec<_> = stat.rsplit(") ").next().unwrap_or_default().split(' ').collect();
    let field = |number: usize| fields.get(number - 3).copied().context("/proc/PID/stat is too short");
    let seconds = |number| anyhow::Ok(field(number)?.parse::<f64>()? / TICKS_PER_SECOND);
    let cpu = CpuSeconds { own: seconds(14)? + seconds(15)?, children: seconds(16)? + seconds(17)? };
    Ok((field(3)? == "Z").then_some(cpu))
}

fn contents(mut file: fs::File) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    file.rewind()?;
    file.read_to_end(&mut bytes)?;
    Ok(bytes)
}
