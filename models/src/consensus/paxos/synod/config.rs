//! Settings of single-decree Paxos, with their defaults and validation.

use std::ops::Range;

use serde::{Deserialize, Serialize};
use sim_core::{ConfigError, Describe, Distribution, SimDuration};

/// Maximum number of nodes in each role. Every acceptor writes to every learner, so messages grow quadratically.
const ROLE_NODES_MAX: usize = 99;
/// Maximum number of characters in a value.
const VALUE_LENGTH_MAX: usize = 24;
/// Minimum timeout and mean backoff, which bounds the number of messages.
const WAIT_MIN: SimDuration = SimDuration::ms(1);

/// Single-decree Paxos: the proposers p0, p1, … offer values, the acceptors a0, a1, … choose one, and the learners
/// find out which. It has no clients. § refers to Lamport, "Paxos Made Simple" (2001).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Synod {
    /// The proposers. Default: one, with the value `tea`.
    pub(super) proposers: Vec<SynodProposer>,
    /// Number of acceptors. Default: 3.
    pub(super) acceptors: u32,
    /// Number of learners. Default: 1.
    pub(super) learners: u32,
    /// Time that a proposer waits for a majority in each phase, before it tries a higher number. Default: 1 s.
    pub(super) timeout: SimDuration,
    /// Time that a proposer waits after a refusal, before it tries a higher number. Default: uniform from 0 to 1 s.
    pub(super) backoff: Distribution,
    /// Deliberate bug, for the checks to find. Default: none.
    pub(super) bug: Option<SynodBug>,
}

/// A proposer of single-decree Paxos.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub(super) struct SynodProposer {
    /// The value that it proposes if no promise reports another.
    pub(super) value: String,
    /// Time from each boot to its first prepare request. Default: 0.
    #[serde(default)]
    pub(super) start: SimDuration,
}

/// A deliberate bug, and the rule that it breaks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub(super) enum SynodBug {
    /// A proposer proposes its own value, whatever the promises report (§2.2, phase 2a).
    IgnoresAccepted,
    /// A proposer adopts the reported proposal with the lowest number instead of the highest (§2.2, phase 2a).
    AdoptsLowest,
    /// An acceptor accepts a proposal although it has promised a higher number (§2.2, phase 2b).
    BreaksPromises,
    /// An acceptor stores its accepted proposal but not its promise, so a restart erases the promise (§2.5).
    ForgetsPromises,
}

impl Default for Synod {
    fn default() -> Synod {
        Synod {
            proposers: vec![SynodProposer { value: "tea".into(), start: SimDuration::ZERO }],
            acceptors: 3,
            learners: 1,
            timeout: SimDuration::ms(1000),
            backoff: Distribution::Uniform { min: SimDuration::ZERO, max: SimDuration::ms(1000) },
            bug: None,
        }
    }
}

impl Synod {
    /// The acceptors follow the proposers.
    pub(super) fn acceptor_nodes(&self) -> Range<u32> {
        let first = self.proposers.len() as u32;
        first..first.saturating_add(self.acceptors)
    }

    pub(super) fn learner_nodes(&self) -> Range<u32> {
        let first = self.acceptor_nodes().end;
        first..first.saturating_add(self.learners)
    }

    pub(super) fn majority(&self) -> usize {
        self.acceptors as usize / 2 + 1
    }

    /// Returns the name of an invalid field and the reason.
    pub(super) fn check(&self, nodes: u32) -> Result<(), ConfigError> {
        let fail = |field: &str, reason: String| Err(ConfigError::new(field, reason));
        for (field, count) in [
            ("proposers", self.proposers.len()),
            ("acceptors", self.acceptors as usize),
            ("learners", self.learners as usize),
        ] {
            if !(1..=ROLE_NODES_MAX).contains(&count) {
                return fail(field, format!("expected 1 to {ROLE_NODES_MAX} {field}, found {count}"));
            }
        }
        for (index, SynodProposer { value, .. }) in self.proposers.iter().enumerate() {
            if value.trim().is_empty()
                || value.chars().count() > VALUE_LENGTH_MAX
                || value.contains(char::is_control)
            {
                let reason = format!("expected 1 to {VALUE_LENGTH_MAX} printable characters");
                return fail(&format!("proposers[{index}].value"), reason);
            }
        }
        self.backoff.validate().map_err(|error| error.within("backoff"))?;
        if self.backoff.mean().is_some_and(|mean| mean < WAIT_MIN) {
            return fail("backoff", format!("the mean must be {WAIT_MIN} at least"));
        }
        if self.timeout < WAIT_MIN {
            return fail("timeout", format!("{WAIT_MIN} at least, found {}", self.timeout));
        }
        let needed = self.learner_nodes().end;
        if nodes != needed {
            let reason = format!(
                "the three roles have {needed} nodes, found {nodes}; set `model.Synod.acceptors` instead"
            );
            return fail("cluster.nodes", reason);
        }
        Ok(())
    }
}
