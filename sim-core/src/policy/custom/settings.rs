//! A custom policy in a scenario.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, OnceLock};

use serde::{Deserialize, Serialize};

use super::decision::Decision;
use super::expressions::{Expressions, Program};
use super::interface::Policy;
use super::number::Number;
use super::registry::{self, Params};
use crate::types::config_error::ConfigError;
use crate::types::describe::Describe;
use crate::types::nearest::{nearest, unknown};

/// Your own policy, as assignments or in Rust. `squall explain inputs` lists the names that assignments can read and set.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct CustomPolicy {
    /// Named constants, which `--set` and `--vary` can change. Durations count in seconds. Default: none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) params: BTreeMap<String, Number>,
    /// Variables that last as long as the process, with their first values. Default: none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) state: BTreeMap<String, Number>,
    /// Variables of which `balance_by` has a copy for each instance, and `admit_by` for each caller. Default: none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) peer_state: BTreeMap<String, Number>,
    /// Assignments that make the decision, in order: `"wait = min(cap, base * 2 ** attempt)"`. Default: none, for `rust`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) decide: Vec<String>,
    /// Assignments that update the state when an attempt or a request ends. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) observe: Vec<String>,
    /// Number of random instances among which `balance_by` chooses. Default: all available ones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sample: Option<u32>,
    /// Name of a policy that your crate registers. It replaces the assignments and their state. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    rust: Option<String>,
    #[serde(skip)]
    compiled: Compiled,
}

/// The compiled assignments, which all copies of the settings share. They follow from the other fields.
#[derive(Clone, Default)]
struct Compiled(Arc<OnceLock<Result<Arc<Program>, ConfigError>>>);

impl CustomPolicy {
    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self, decision: Decision) -> Result<(), ConfigError> {
        let has_peers = matches!(decision, Decision::Admit | Decision::Balance);
        let has_expressions =
            self.decide.len() + self.observe.len() + self.state.len() + self.peer_state.len() > 0;
        let refusals = [
            (
                self.sample.is_some() && decision != Decision::Balance,
                "sample",
                "only `balance_by` has a sample",
            ),
            (self.sample == Some(0), "sample", "at least 1"),
            (
                !self.peer_state.is_empty() && !has_peers,
                "peer_state",
                "only for `admit_by` and `balance_by`; use `state`",
            ),
            (
                !self.observe.is_empty() && decision == Decision::Scale,
                "observe",
                "an autoscaler sees no requests; use `decide`",
            ),
            (
                self.rust.is_some() && has_expressions,
                "rust",
                "replaces `decide`, `observe` and the state; remove those",
            ),
        ];
        match refusals.iter().find(|(applies, ..)| *applies) {
            Some((_, field, reason)) => Err(ConfigError::new(*field, *reason)),
            None => self.start(decision).map(drop),
        }
    }

    /// Returns whether an assignment reads an input.
    #[must_use]
    pub fn reads(&self, decision: Decision, input: &str) -> bool {
        self.program(decision).is_ok_and(|program| program.reads(input))
    }

    /// Like [`CustomPolicy::reads`], but true for any policy in Rust.
    #[must_use]
    pub fn may_read(&self, decision: Decision, input: &str) -> bool {
        self.rust.is_some() || self.reads(decision, input)
    }

    /// Returns each parameter that has no effect, with the one that it may stand for.
    #[must_use]
    pub fn unread_params(&self, decision: Decision) -> Vec<(&str, Option<&str>)> {
        let (read, unread): (Vec<&str>, Vec<&str>) =
            self.params.keys().map(String::as_str).partition(|name| self.may_read(decision, name));
        unread.into_iter().map(|name| (name, nearest(name, read.iter().copied()))).collect()
    }

    fn program(&self, decision: Decision) -> Result<Arc<Program>, ConfigError> {
        self.compiled.0.get_or_init(|| Program::compile(self, decision).map(Arc::new)).clone()
    }

    /// Creates the policy of one client or node.
    pub(super) fn start(&self, decision: Decision) -> Result<Box<dyn Policy>, ConfigError> {
        let Some(name) = &self.rust else {
            return Ok(Box::new(Expressions::new(self.program(decision)?)));
        };
        let all = registry::all();
        if all.is_empty() {
            return Err(ConfigError::new(
                "rust",
                format!("unknown policy \"{name}\"; use `cargo run --` in the crate that registers it"),
            ));
        }
        let entry = all.iter().find(|entry| entry.name == name);
        let entry = entry.ok_or_else(|| {
            ConfigError::new("rust", unknown("policy", name, all.iter().map(|own| own.name)))
        })?;
        let mut params: BTreeMap<_, _> = entry.defaults.iter().copied().collect();
        for (name, number) in &self.params {
            match params.get_mut(name.as_str()) {
                Some(value) => *value = number.get(),
                None => {
                    return Err(ConfigError::new(
                        "params",
                        unknown("parameter", name, params.keys().copied()),
                    ));
                }
            }
        }
        (entry.new)(&Params(params)).map_err(|error| ConfigError::new("params", error.to_string()))
    }
}

impl PartialEq for Compiled {
    fn eq(&self, _: &Compiled) -> bool {
        true
    }
}

impl fmt::Debug for Compiled {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("..")
    }
}
