//! The native engine of a served page. Each request runs in a child process of this program, so the page can stop an
//! endless run, and a crash or a lack of memory ends only that request.
//!
//! The child reads the request as one line of standard input and writes the reply to standard output. It exits as soon
//! as its standard input closes. That is how the server stops it, and why no child outlives the server.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write as _};
use std::path::PathBuf;
use std::process::{ChildStdin, Command, Stdio};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread;

use serde_json::json;

use super::request;

/// The hidden flag of `play` that makes this program the child.
pub(super) const FLAG: &str = "answer-request";

/// Maximum number of requests that run at once. A page sends at most four.
const RUNNING_MAX: usize = 16;

/// Runs requests, and stops them. A batch is a name that a page gives to the requests that it may stop together.
pub(super) struct Engine {
    program: PathBuf,
    jobs: Mutex<Jobs>,
}

#[derive(Default)]
struct Jobs {
    /// The batch and the standard input of each child, by process ID.
    running: BTreeMap<u32, (u64, ChildStdin)>,
    /// Batches that were stopped. A request can arrive after the stop that the page sent later.
    stopped: BTreeSet<u64>,
}

impl Engine {
    pub(super) fn new() -> io::Result<Engine> {
        // On Linux, this path names the running program even after a build has replaced its file.
        let running = PathBuf::from("/proc/self/exe");
        let program =
            if cfg!(target_os = "linux") && running.exists() { running } else { std::env::current_exe()? };
        Ok(Engine { program, jobs: Mutex::default() })
    }

    /// Returns the JSON reply to `request`, which must be one line. The field `panic` reports a failure of the child.
    pub(super) fn ask(&self, batch: u64, request: &[u8]) -> Vec<u8> {
        self.run(batch, request)
            .unwrap_or_else(|error| json!({ "panic": error.to_string() }).to_string().into())
    }

    /// Ends all requests of a batch.
    pub(super) fn stop(&self, batch: u64) {
        let mut jobs = self.jobs();
        jobs.stopped.insert(batch);
        jobs.running.retain(|_, (own, _)| *own != batch);
    }

    fn run(&self, batch: u64, request: &[u8]) -> io::Result<Vec<u8>> {
        let mut jobs = self.jobs();
        let stopped = || json!({ "error": "stopped" }).to_string().into_bytes();
        if jobs.stopped.contains(&batch) {
            return Ok(stopped());
        }
        if jobs.running.len() >= RUNNING_MAX {
            return Err(io::Error::other(format!("{RUNNING_MAX} runs are in progress; stop one, or wait")));
        }
        let mut command = Command::new(&self.program);
        command.args(["play", &format!("--{FLAG}")]);
        #[cfg(feature = "programs")]
        crate::cli::consent::give_to_page(&mut command);
        let mut child =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
        let id = child.id();
        if let Some(mut input) = child.stdin.take() {
            // A child that cannot read has failed, and its exit status says why.
            let _ = input.write_all(request).and_then(|()| input.write_all(b"\n"));
            jobs.running.insert(id, (batch, input));
        }
        drop(jobs);
        let output = child.wait_with_output();
        if self.jobs().running.remove(&id).is_none() {
            return Ok(stopped());
        }
        let output = output?;
        if !output.status.success() {
            let message = String::from_utf8_lossy(&output.stderr);
            return Err(io::Error::other(format!("{} ({})", message.trim(), output.status)));
        }
        // A custom model may have printed lines before the reply.
        Ok(output.stdout.rsplit(|byte| *byte == b'\n').next().unwrap_or_default().to_vec())
    }

    fn jobs(&self) -> MutexGuard<'_, Jobs> {
        self.jobs.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The child's side: answers the request on standard input.
pub(super) fn answer_request() -> io::Result<()> {
    let mut line = String::new();
    io::stdin().read_line(&mut line)?;
    thread::Builder::new().spawn(|| {
        let _ = io::copy(&mut io::stdin(), &mut io::sink());
        std::process::exit(130)
    })?;
    let reply = request::reply(line.as_bytes());
    let mut output = io::stdout().lock();
    output.write_all(b"\n")?;
    output.write_all(&reply)?;
    output.flush()
}
