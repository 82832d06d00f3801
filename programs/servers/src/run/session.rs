//! What outlives a node's crash in one run: the machines with their disks, and the progress of forming the cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use programs::state::Reports;
use sim_core::nodes::machine::MachineEvent;
use sim_core::{Crash, SimDuration};
use supervisor::{Machine, Mount, MountSource, PowerLoss};
use tempfile::TempDir;

use super::diagnosis::Diagnosis;
use super::start::Delay;
use super::test_commands::Evidence;
use super::{Ctx, damage, image};
use crate::config::{FileSystem, Servers};
use crate::plan::{Plan, Source};

/// One run.
pub struct Session {
    pub(super) settings: Servers,
    nodes: u32,
    /// The time at which all faults end.
    pub(super) heal_at: SimDuration,
    plan: OnceLock<Result<Arc<Plan>, String>>,
    /// See `Message::is_powered`.
    pub(super) is_powered: Vec<Arc<AtomicBool>>,
    shared: Mutex<Shared>,
}

#[derive(Default)]
pub(super) struct Shared {
    machines: BTreeMap<usize, (Machine, TempDir)>,
    /// The nodes that have been ready at some time.
    pub(super) ready: BTreeSet<usize>,
    /// The groups whose `migrate` has succeeded.
    pub(super) migrated: BTreeSet<usize>,
    /// The nodes that keep the cluster from forming, other than those that only wait for another.
    pub(super) delays: BTreeMap<usize, Delay>,
    /// The refused system calls without which a server has got ready, so that they explain no later failure to start.
    pub(super) needless_calls: BTreeSet<String>,
    /// Whether the fault `Run` has started a command.
    pub(super) has_run_command: bool,
    /// The nodes whose disk a fault has wiped or damaged.
    pub(super) wiped: BTreeSet<usize>,
    /// The steps of forming the cluster that are done: the wait for all nodes, and then each command of `init`.
    pub(super) init_steps: usize,
    /// Whether the client's `init` has succeeded.
    pub(super) has_data: bool,
    /// Whether an operation has succeeded, and why one has not. A client's reason replaces a node's.
    pub(super) has_succeeded: bool,
    pub(super) last_failure: Option<String>,
    /// The groups of which a node has sent a packet since the `load` began.
    pub(super) senders: BTreeSet<usize>,
    /// A sentence for each of the first servers that have exited and started again.
    pub(super) exits: Vec<String>,
    pub(super) evidence: Evidence,
    pub(super) reports: Reports,
}

impl Shared {
    /// Gives a node a new disk, after the nodes whose folders it mounts.
    fn install(&mut self, plan: &Plan, index: usize) -> Result<(), Diagnosis> {
        let mut of_others = Vec::new();
        for (at, source) in &plan.nodes[index].mounts {
            let Source::Node(other, path) = source else { continue };
            if !self.machines.contains_key(other) {
                self.install(plan, *other)?;
            }
            let real = self.machines[other].0.real_path(path).ok_or_else(|| {
                let (path, name) = (path.display(), &plan.nodes[*other].name);
                Diagnosis::cannot_start(format!(
                    "`mounts` names {path}, which is in none of {name}'s own folders"
                ))
            })?;
            of_others.push(Mount { at: at.clone(), source: MountSource::Real(real) });
        }
        // Other nodes' mounts lead into the folder, so it outlives the disk.
        let folder = match self.machines.remove(&index) {
            Some((_, folder)) => folder,
            None => TempDir::with_prefix("squall-")?,
        };
        fs::read_dir(&folder)?.try_for_each(|entry| fs::remove_dir_all(entry?.path()))?;
        self.machines.insert(index, (image::installed(plan, index, folder.path(), of_others)?, folder));
        Ok(())
    }
}

impl Session {
    pub(crate) fn new(settings: &Servers, nodes: u32, heal_at: SimDuration) -> Session {
        let is_powered = (0..nodes).map(|_| Arc::default()).collect();
        Session {
            settings: settings.clone(),
            nodes,
            heal_at,
            plan: OnceLock::new(),
            is_powered,
            shared: Mutex::new(Shared { reports: Reports::new(&settings.ignored), ..Shared::default() }),
        }
    }

    pub(super) fn plan(&self) -> Result<Arc<Plan>, String> {
        let admit =
            || Plan::admitted(&self.settings, self.nodes).map(Arc::new).map_err(|error| error.message);
        self.plan.get_or_init(admit).clone()
    }

    pub(super) fn shared(&self) -> MutexGuard<'_, Shared> {
        self.shared.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn spared_nodes(&self) -> u32 {
        let groups = self.settings.groups.iter().zip(self.settings.counts(self.nodes));
        groups.filter(|(group, _)| self.settings.spares(group)).map(|(_, count)| count).sum()
    }

    pub(super) fn is_initialized(&self) -> bool {
        self.shared().has_data
    }

    /// Returns a node's machine for its start number `life`, with what its last crash has left on the disk.
    pub(super) fn boot(&self, plan: &Plan, index: usize, ctx: Ctx<'_, '_>) -> Result<Machine, Diagnosis> {
        let (life, crash, seed) = (ctx.life(), ctx.last_crash(), ctx.rng().bits());
        let mut shared = self.shared();
        self.is_powered[index].store(false, Relaxed);
        if crash == Some(Crash::Wipe) {
            shared.wiped.insert(index);
        }
        let loss = match crash {
            Some(Crash::LoseUnsynced) => Some(PowerLoss::Clean),
            Some(Crash::Torn) => Some(PowerLoss::Torn(seed)),
            _ => None,
        };
        if let Some((loss, (machine, _))) = loss.zip(shared.machines.get(&index)) {
            let losses = machine.lose_power(loss)?;
            losses.iter().for_each(|loss| ctx.report(MachineEvent::Lost(damage::lost_change(loss))));
            self.settings.keeper.note_power_loss(index, ctx.now(), losses, machine)?;
        }
        if crash == Some(Crash::Wipe) || !shared.machines.contains_key(&index) {
            shared.install(plan, index)?;
        }
        let machine = &shared.machines[&index].0;
        machine.set_file_system(match self.settings.file_system {
            FileSystem::Ext4 => supervisor::FileSystem::Ext4,
            FileSystem::Xfs => supervisor::FileSystem::Xfs,
            FileSystem::Posix => supervisor::FileSystem::Posix,
        });
        machine.boot(life, self.settings.groups[plan.nodes[index].group].disk_size.map(|size| size.0));
        Ok(machine.clone())
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        self.settings.keeper.keep(std::mem::take(&mut self.shared().machines));
    }
}
