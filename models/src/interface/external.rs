//! What generic code must know about a model whose nodes are processes outside Squall.

use sim_core::clients::Refiner;
use sim_core::engine::nodes::any_node::AnyConfig;
use sim_core::faults::{Fault, PlannedFault};
use sim_core::records::Record;
use sim_core::records::terminology::MethodNames;
use sim_core::{NodeGroup, SimDuration, Violation};

use super::Cluster;

/// Name of the check that reports a broken program. A scenario does not list it.
pub const CHECK: &str = "program";

/// Begins the mark of a failure after which its run could go on. The name for [`External::ignored`] follows.
pub const FAILED: &str = "failed: ";

/// A command of a test that had not finished at the end of its run.
pub struct Unfinished {
    /// The time after the last fault from which it counts as stuck.
    pub limit: SimDuration,
    /// The failure if it is.
    pub violation: Violation,
    /// Whether it may run for ever in a scenario without the check of that violation.
    pub may_be_endless: bool,
    /// The mark by which another run shows that it can finish. A test's last command needs none.
    pub success_mark: Option<String>,
}

/// A model whose nodes are processes. Its runs cost about a thousand times more for each event, so searches make few
/// of them. Its invariants are always checked: they report a process that crashes or breaks the protocol.
pub trait External {
    /// Creates the source of one run's operations.
    fn refiner(&self) -> Box<dyn Refiner>;

    /// Returns the protocol's names for the clients' calls.
    fn method_names(&self) -> MethodNames;

    /// Returns whether a violation of the invariants proves a bug. If not, the run has reached a limit.
    fn is_bug(&self, violation: &Violation) -> bool;

    /// Returns whether a violation breaks a rule of replicated logs, so that the invariants name its entries.
    fn is_of_logs(&self, violation: &Violation) -> bool;

    /// Returns the name of the check that a violation fails. If the scenario lacks that check, it fails [`CHECK`].
    fn check_of(&self, _violation: &Violation) -> Option<&'static str> {
        None
    }

    /// Returns the property that a mark is about, and whether its run has satisfied it. At least one run of a campaign
    /// must.
    fn property<'m>(&self, _mark: &'m str) -> Option<(&'m str, bool)> {
        None
    }

    /// Returns a name and a sentence for each of the processes' own checks that a whole run has left untested.
    fn untested(&self, _record: &Record) -> Vec<(&'static str, String)> {
        Vec::new()
    }

    /// Returns a name and a sentence for each suspicious event of a whole run that no check forbids.
    fn lapses(&self, _record: &Record) -> Vec<(&'static str, String)> {
        Vec::new()
    }

    /// Returns the failures that do not end a run, after the path of their setting.
    fn ignored(&self) -> (&'static str, &[String]);

    /// Returns the mark with which a test's last command succeeds.
    fn last_mark(&self) -> Option<&'static str> {
        None
    }

    /// Returns the test commands that a run has not waited for, from the one that is likeliest to be stuck.
    fn unfinished(&self, _record: &Record) -> Vec<Unfinished> {
        Vec::new()
    }

    /// Returns the faults that a group must survive, if it lists them.
    fn survives(&self, _group: &str) -> Option<&[Fault]> {
        None
    }

    /// Returns the time before which no fault may begin, after the path of its setting.
    fn faults_from(&self) -> Option<(&'static str, SimDuration)> {
        None
    }

    /// Returns the groups for a run whose faults end at `heal_at`, if the nodes must know that.
    fn groups_until(&self, _cluster: &Cluster, _heal_at: SimDuration) -> Option<Vec<NodeGroup<AnyConfig>>> {
        None
    }

    /// Returns why equal seeds give different runs on this machine, if they do.
    fn unrepeatable(&self) -> Option<String>;

    /// Returns whether the processes are servers: they keep their data on Squall's disk, and they form a cluster before
    /// the first client starts.
    fn has_servers(&self) -> bool {
        false
    }

    /// Checks a fault that only a node with a machine of its own can apply.
    ///
    /// # Errors
    /// Returns the reason why these nodes cannot.
    fn check_machine_fault(&self, fault: &Fault) -> Result<(), String> {
        Err(needs_servers(fault))
    }

    /// Returns the file systems that the nodes may have, each with the override that selects it. Their own is first.
    fn file_systems(&self) -> Vec<(&'static str, String)> {
        Vec::new()
    }

    /// Returns the name of each file that a capsule records, and a hash of its contents. `stored` has the names that
    /// earlier runs have found.
    fn binaries(&self, nodes: u32, stored: &[&str]) -> Vec<(String, u64)>;

    /// Returns the name of a fault, if its users know it by another than its path.
    fn fault_name(&self, _fault: &PlannedFault) -> Option<String> {
        None
    }

    /// Returns the limit of the results that every report states, as a sentence.
    fn caveat(&self) -> Option<&'static str> {
        None
    }
}

/// Returns the error for a fault that only real servers have.
#[must_use]
pub fn needs_servers(fault: &Fault) -> String {
    let or = if matches!(fault, Fault::Reset { .. }) { ", or async nodes" } else { "" };
    format!("{} requires the model Servers{or}", fault.name())
}
