//! A node's disk at its first start: the project, its `files`, and what its `setup` commands make of them.
//!
//! The commands run with a fixed seed, so all runs share the result.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use sim_core::SimDuration;
use sim_core::env::fingerprint::content_hash;
use supervisor::{Clocks, End, Image, Machine, Mount, MountSource};
use tempfile::TempDir;

use super::diagnosis::Diagnosis;
use super::image_cache::Entry;
use super::process::Supervised;
use super::{WAKEUP_NS, nanoseconds};
use crate::plan::{Job, Plan, Source};

/// The virtual time after which a command is taken to be a server.
const SETUP_TIME_MAX: SimDuration = SimDuration::secs(600);
const VERSION_TIME_MAX: SimDuration = SimDuration::secs(2);
const VERSION_LINES: usize = 4;

type Slot = Arc<OnceLock<Result<Image, Diagnosis>>>;

/// By a hash of all that determines an image.
static IMAGES: Mutex<BTreeMap<u64, Slot>> = Mutex::new(BTreeMap::new());

/// Returns a new machine for a node, with its files in `root`. Its `setup` does not see the mounts `of_others`.
pub(super) fn installed(
    plan: &Plan,
    index: usize,
    root: &Path,
    of_others: Vec<Mount>,
) -> Result<Machine, Diagnosis> {
    let node = &plan.nodes[index];
    if node.setup.is_empty() {
        return with_files(plan, index, root, of_others);
    }
    let commands = format!("{:?}", (&node.setup, &node.mounts));
    let project = node.project.as_ref().map(|project| &project.hashes);
    let key = content_hash(&(index, plan.hosts(), &node.files, commands, &plan.binaries, project));
    let slot = IMAGES.lock().unwrap_or_else(PoisonError::into_inner).entry(key).or_default().clone();
    let image = slot.get_or_init(|| {
        let kept = Entry::new(key, &node.setup[0].command);
        if let Some(image) = kept.as_ref().and_then(Entry::load) {
            return Ok(image);
        }
        let folder = TempDir::with_prefix("squall-")?;
        let machine = with_files(plan, index, folder.path(), Vec::new())?;
        (0..).zip(&node.setup).try_for_each(|(number, job)| {
            run(&machine, job, (index as u64) << 32 | number, SETUP_TIME_MAX).map(drop)
        })?;
        let image = machine.image()?;
        // A cache that cannot be written only costs time.
        let _ = kept.map(|entry| entry.store(&image, &machine.inputs(), folder.path()));
        Ok(image)
    });
    let machine = empty(plan, index, root, of_others)?;
    machine.install(image.as_ref().map_err(Diagnosis::clone)?)?;
    Ok(machine)
}

fn empty(plan: &Plan, index: usize, root: &Path, mut mounts: Vec<Mount>) -> Result<Machine, Diagnosis> {
    let own = root.join("mounted");
    for (number, (at, source)) in plan.nodes[index].mounts.iter().enumerate() {
        let file = own.join(number.to_string());
        let source = match source {
            // The link leads nowhere on the real machine, so it is mounted itself.
            Source::Link(target) => {
                fs::create_dir_all(&own).and_then(|()| symlink(target, &file))?;
                MountSource::Real(file)
            }
            Source::Text(text) => {
                fs::create_dir_all(&own).and_then(|()| fs::write(&file, text))?;
                MountSource::Real(file)
            }
            Source::Real(path) => MountSource::Real(path.clone()),
            Source::Disk => MountSource::Disk,
            Source::Node(..) => continue,
        };
        mounts.push(Mount { at: at.clone(), source });
    }
    Machine::with_mounts(root, plan.hosts(), index, mounts).map_err(|error| match error.kind() {
        std::io::ErrorKind::InvalidInput => Diagnosis::cannot_start(error.to_string()),
        _ => error.into(),
    })
}

fn with_files(plan: &Plan, index: usize, root: &Path, of_others: Vec<Mount>) -> Result<Machine, Diagnosis> {
    let machine = empty(plan, index, root, of_others)?;
    plan.nodes[index].project.iter().try_for_each(|project| project.write_to(&machine.folder()))?;
    for (name, text) in &plan.nodes[index].files {
        let path = machine.folder().join(name);
        path.parent().map_or(Ok(()), fs::create_dir_all)?;
        fs::write(path, text)?;
    }
    Ok(machine)
}

/// Returns the start of what a program prints for `--version`, on a machine of its own.
pub(super) fn version(plan: &Plan, job: &Job) -> Option<String> {
    let folder = TempDir::with_prefix("squall-").ok()?;
    let (machine, job) =
        (empty(plan, 0, folder.path(), Vec::new()).ok()?, job.alone(vec!["--version".into()]));
    let lines = run(&machine, &job, 0, VERSION_TIME_MAX).ok()?.last_output.excerpt();
    Some(lines[..lines.len().min(VERSION_LINES)].join("\n")).filter(|text| text.contains(char::is_numeric))
}

fn run(machine: &Machine, job: &Job, seed: u64, limit: SimDuration) -> Result<Supervised, Diagnosis> {
    let mut process = Supervised::spawn(machine, job, seed, Clocks::default(), false)?;
    let mut now = Some(0);
    while let Some(time) = now.filter(|time| *time < limit.0) {
        machine.advance(SimDuration(time).into())?;
        match process.step(Clocks { monotonic: time, wall: time }).and_then(|output| output.end) {
            Some(End::Exited(0)) => return Ok(process),
            Some(end) => return Err(Diagnosis::ended(&process, &end).before_start("in its setup")),
            None => {}
        }
        let wanted = [process.wake_at(), machine.take_packets().1.map(nanoseconds)];
        now = wanted.into_iter().flatten().min().map(|at| at.max(time + WAKEUP_NS));
    }
    Err(Diagnosis::cannot_start(format!("{} does not end, and a command of `setup` must", job.name))
        .with_log(&process))
}
