//! The order in which nodes start, and what each still lacks.

use sim_core::SimDuration;

use super::Site;
use super::diagnosis::Diagnosis;
use super::session::Shared;
use crate::plan::Plan;

const EXITS_MAX: usize = 3;

/// The reason why a node keeps its cluster from starting.
#[derive(Clone)]
pub(super) struct Delay {
    /// A clause such as "the server is not ready".
    pub(super) reason: String,
    /// The last lines of the command that it waits for.
    pub(super) log: Vec<String>,
}

/// What a node does next before its server may start.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Turn {
    Wait,
    Migrate,
    Serve,
}

impl Site {
    pub(super) fn is_before_load(&self) -> bool {
        let settings = &self.session.settings;
        settings.load.is_some() && settings.antithesis().is_some_and(|test| self.now.monotonic < test.start.0)
    }

    /// Records that a server has exited and will start again, for the message of a failed `load` or `check`.
    pub(super) fn note_exit(&self, headline: &str) {
        let exits = &mut self.session.shared().exits;
        if self.session.settings.load.is_some() && exits.len() < EXITS_MAX {
            let at = SimDuration(self.now.monotonic).as_secs_f64();
            exits.push(format!("At {at:.3} s on {}, {headline}, and started again.", self.node().name));
        }
    }

    pub(super) fn turn(&self) -> Turn {
        let (shared, node) = (self.session.shared(), self.node());
        let groups = &self.session.settings.groups;
        let mut others = self.plan.nodes.iter().enumerate();
        let is_first = self.plan.nodes.iter().position(|other| other.group == node.group) == Some(self.index);
        if others.any(|(index, other)| {
            self.group().after.contains(&groups[other.group].name) && !shared.ready.contains(&index)
        }) {
            Turn::Wait
        } else if node.migration.is_none() || shared.migrated.contains(&node.group) {
            Turn::Serve
        } else if is_first {
            Turn::Migrate
        } else {
            Turn::Wait
        }
    }
}

impl Shared {
    /// Returns the first node that delays the start, with its reason as a clause.
    pub(super) fn first_delay(&self, plan: &Plan) -> Option<(String, &Delay)> {
        let (index, delay) = self.delays.first_key_value()?;
        Some((format!("on {}, {}", plan.nodes[*index].name, delay.reason), delay))
    }

    /// Describes a cluster that has not formed when its test is due.
    pub(super) fn late(&self, plan: &Plan, advice: &str) -> Diagnosis {
        let Some((reason, delay)) = self.first_delay(plan) else {
            return Diagnosis::cannot_start(format!(
                "the test is due, but the nodes are still starting; {advice}"
            ));
        };
        Diagnosis::cannot_start(format!("the test is due, but {reason}"))
            .with_output(&delay.log)
            .with_lines([format!("If it only needs more time, {advice}.")].into_iter())
    }
}
