//! The state that a process reports in its log, and the invariants that it asks for.

mod line;
mod log;
mod raft;
mod rules;
#[cfg(test)]
mod tests;
mod view;

use std::collections::{BTreeMap, BTreeSet};

use models::interface::external::FAILED;
use serde_json::Value as Json;
use sim_core::records::Record;

use crate::message::intern;
use crate::secrets;
use line::{Checked, Line, quoted};
pub(crate) use line::{MARKER, is_whole};
use log::{Change, Log};
use rules::{Report, Rules};

const MALFORMED: &str = "bad state line";
/// The name of the assertion follows.
const ASSERTION: &str = "assertion: ";
const AGREEMENT: &str = "agreement";

/// The marks that count what was checked.
const ASSERTIONS: &str = "assertion checked";
const KEYS: &str = "key to agree on";
const COMPARISONS: &str = "agreement checked";
const RAFT_LINES: &str = "state checked as Raft";
pub(crate) const RULE_LINES: &str = "state checked by Raft's rules";
const LEADERS: &str = "leader checked";
const COMMITS: &str = "committed entry checked";

/// The name of the doubt about a run in which no node has reported a commit.
pub(crate) const NO_COMMIT: &str = "no commit";

/// Maximum number of different roles and names of values in a run.
const NAMES_MAX: usize = 100;

/// The state of one process.
#[derive(Default)]
pub struct ReportedState {
    role: Option<&'static str>,
    term: Option<u64>,
    /// `None` if the process reports no votes.
    vote: Option<Option<String>>,
    /// The term that it leads. A line with only a later term ends that, and claims no new one.
    leads: Option<u64>,
    log: Option<Log>,
    commit: u64,
    values: BTreeMap<&'static str, Json>,
    check: Checked,
}

/// What all processes of a run have reported.
#[derive(Debug, Default)]
pub struct Reports {
    /// The failures that do not end the run.
    ignored: Vec<String>,
    /// The marks of the ignored failures so far, and of the one that ends the run.
    failed: BTreeSet<&'static str>,
    fatal: Option<&'static str>,
    names: BTreeSet<&'static str>,
    /// The first value of each key, and its node.
    agreed: BTreeMap<String, (Json, String)>,
    raft: raft::History,
    /// `None` if the nodes and their messages are unknown.
    rules: Option<Rules>,
    /// Whether the run judges only terms, votes and roles.
    ignores_logs: bool,
    assertions: u64,
    comparisons: u64,
    raft_lines: u64,
    rule_lines: u64,
}

/// The reason why a line ends the run.
#[derive(Clone, Debug)]
pub struct Breach {
    /// The name of the broken rule.
    pub property: &'static str,
    /// Follows the node's name in a sentence.
    pub what: String,
    /// The index of the log entry that it is about.
    pub entry: Option<u64>,
}

impl Breach {
    /// Returns whether a property with this name proves a bug. A malformed line does not.
    #[must_use]
    pub fn is_bug(property: &str) -> bool {
        property.starts_with(ASSERTION) || property == AGREEMENT || Breach::is_of_raft(property)
    }

    /// Returns whether Raft has a property or a rule with this name.
    #[must_use]
    pub fn is_of_raft(property: &str) -> bool {
        raft::PROPERTIES.contains(&property) || rules::RULES.contains(&property)
    }

    /// Returns a sentence that names the broken property of Raft, if it is one.
    #[must_use]
    pub fn rule(&self) -> Option<String> {
        Breach::is_of_raft(self.property).then(|| format!("That breaks Raft's {}.", self.property))
    }

    fn unless(holds: bool, property: &'static str, what: impl FnOnce() -> String) -> Result<(), Breach> {
        if holds { Ok(()) } else { Err(Breach { property, what: what(), entry: None }) }
    }

    fn malformed(reason: String) -> Breach {
        Breach { property: MALFORMED, what: format!("wrote a state line that {reason}"), entry: None }
    }
}

impl ReportedState {
    /// Reads a line of the log of `node`, and calls `set_status` with a new role or term.
    ///
    /// # Errors
    /// If it is a state line that is malformed or breaks an invariant.
    pub fn read(
        &mut self,
        text: &str,
        node: &str,
        reports: &mut Reports,
        mut set_status: impl FnMut(&'static str, u64),
    ) -> Result<(), Breach> {
        let lines = Line::all_in(text).map_err(Breach::malformed)?;
        lines.into_iter().try_for_each(|line| self.apply(line, node, reports, &mut set_status))
    }

    fn apply(
        &mut self,
        mut line: Line,
        node: &str,
        reports: &mut Reports,
        set_status: &mut dyn FnMut(&'static str, u64),
    ) -> Result<(), Breach> {
        let old_status = (self.role, self.term);
        let (had_led, old_commit, old_check) = (self.leads, self.commit, self.check);
        let change = self.update(&mut line, reports).map_err(Breach::malformed)?;
        if let Some(role) = self.role.filter(|_| (self.role, self.term) != old_status) {
            set_status(role, self.term.unwrap_or(0));
        }
        let is_first = self.check != old_check;
        let change = if is_first { Change { from: 1, replaced: None } } else { change };
        if self.check >= Checked::Raft {
            reports.raft_lines += 1;
            self.check_raft(node, &change, had_led, old_commit, reports)?;
        }
        if self.check == Checked::RaftRules {
            reports.rule_lines += u64::from(self.vote.is_some());
            self.check_rules(node, &change, is_first, reports)?;
        }
        reports.check(line, node)
    }

    /// Returns whether the process has reported a replicated log.
    #[must_use]
    pub fn has_log(&self) -> bool {
        self.log.is_some()
    }

    /// Returns a number that is higher for a log that is more up to date (Raft §5.4.1).
    #[must_use]
    pub fn progress(&self) -> u64 {
        let of_log = |log: &Log| log.get(log.last()).map_or(0, |entry| entry.term) << 40 | log.last();
        self.log.as_ref().map_or(self.commit, of_log)
    }

    fn update(&mut self, line: &mut Line, reports: &mut Reports) -> Result<Change, String> {
        self.check = self.check.max(line.check);
        if line.term.is_some_and(|term| Some(term) != self.term) {
            self.vote = self.vote.take().map(|_| None);
        }
        self.vote = line.vote.take().or(self.vote.take());
        self.term = line.term.or(self.term);
        self.leads = self.leads.filter(|term| Some(*term) == self.term);
        if let Some(role) = &line.role {
            self.role = Some(reports.name(role)?);
            self.leads = self.term.filter(|_| role == "leader");
        }
        self.commit = line.commit.unwrap_or(self.commit);
        if self.check >= Checked::Raft
            && self.term.is_none()
            && (self.role == Some("leader") || self.commit > 0)
        {
            return Err("lacks \"term\", which the check \"raft\" requires".into());
        }
        for (name, value) in std::mem::take(&mut line.values) {
            self.values.insert(reports.name(&name)?, value);
        }
        if let Some(snapshot) = line.snapshot {
            self.log.get_or_insert_default().compact(snapshot);
        }
        let Some(entries) = line.log.take() else {
            return Ok(Change { from: self.log.as_ref().map_or(0, Log::last) + 1, replaced: None });
        };
        let log = self.log.get_or_insert_default();
        log.replace(line.from.unwrap_or(log.snapshot + 1), entries)
    }

    fn check_raft(
        &self,
        node: &str,
        change: &Change,
        had_led: Option<u64>,
        old_commit: u64,
        reports: &mut Reports,
    ) -> Result<(), Breach> {
        let history = &mut reports.raft;
        if let Some(term) = self.leads {
            history.elect(node, term)?;
        }
        let Some(log) = self.log.as_ref().filter(|_| !reports.ignores_logs) else { return Ok(()) };
        history.append(node, log, change, self.leads.filter(|_| self.leads == had_led))?;
        if let Some(term) = self.leads {
            history.lead(log, term)?;
        }
        let unchecked = log.since(change.from.min(old_commit + 1));
        for (index, entry) in unchecked.take_while(|(index, _)| *index <= self.commit) {
            history.commit(node, self.term.unwrap_or(0), index, entry)?;
        }
        Ok(())
    }

    fn check_rules(
        &self,
        node: &str,
        change: &Change,
        is_first: bool,
        reports: &mut Reports,
    ) -> Result<(), Breach> {
        let Some(rules) = &mut reports.rules else {
            return Err(Breach::malformed(
                "asks for \"raft-rules\", which real servers lack; use \"raft\"".into(),
            ));
        };
        rules.check(&Report {
            node,
            is_first,
            term: self.term.unwrap_or(0),
            vote: self.vote.as_ref().map(Option::as_deref),
            is_leader: self.leads.is_some(),
            log: self.log.as_ref().filter(|_| !reports.ignores_logs).map(|log| (log, change.from)),
            commit: self.commit,
        })
    }
}

impl Reports {
    /// Creates the reports of a run that goes on after the `ignored` failures.
    #[must_use]
    pub fn new(ignored: &[String]) -> Reports {
        Reports { ignored: ignored.to_vec(), ..Reports::default() }
    }

    /// Names the nodes of a cluster whose messages [`Reports::sent`] gets.
    pub(crate) fn of_nodes(self, names: &[String], ignores_logs: bool) -> Reports {
        Reports { rules: Some(Rules::new(names)), ignores_logs, ..self }
    }

    /// Notes that a node has sent a message to another.
    pub(crate) fn sent(&mut self, node: &str, receiver: &str) {
        if let Some(rules) = self.rules.as_mut().filter(|_| self.raft_lines > 0) {
            rules.sent(node, receiver);
        }
    }

    /// Notes a failure after which the run could go on, and returns whether it does.
    pub fn ignores(&mut self, property: &str) -> bool {
        let mark = intern(&format!("{FAILED}{property}"));
        let is_ignored = self.ignored.iter().any(|name| name == property);
        if is_ignored {
            self.failed.insert(mark);
        } else {
            // Of two failures in one step, the run reports the later one.
            self.fatal = Some(mark);
        }
        is_ignored
    }

    /// Returns the counts of what has been checked, and the failures, as marks.
    pub fn marks(&self) -> impl Iterator<Item = (&'static str, u64)> + use<> {
        let counts = [
            (ASSERTIONS, self.assertions),
            (KEYS, self.agreed.len() as u64),
            (COMPARISONS, self.comparisons),
            (RAFT_LINES, self.raft_lines),
            (RULE_LINES, self.rule_lines),
            (LEADERS, self.raft.leaders.len() as u64),
            (COMMITS, self.raft.committed.len() as u64),
        ];
        counts
            .into_iter()
            .filter(|(_, count)| *count > 0)
            .chain(self.failed.clone().into_iter().chain(self.fatal).map(|mark| (mark, 1)))
    }

    /// Returns a name and a sentence for each invariant that had nothing to check in a run.
    #[must_use]
    pub fn untested(record: &Record) -> Vec<(&'static str, String)> {
        let doubts = [
            (
                KEYS,
                COMPARISONS,
                "no agreement",
                "no two nodes reported the same key in \"agree\", so none were compared",
            ),
            (
                RAFT_LINES,
                LEADERS,
                "no leader",
                "no node reported the role \"leader\", so the check \"raft\" has tested no election",
            ),
            (
                RAFT_LINES,
                COMMITS,
                NO_COMMIT,
                "no node reported a \"commit\" within its \"log\", so the check \"raft\" has tested no commit",
            ),
        ];
        let has = |mark: &str| record.marks.contains_key(mark);
        let found = doubts.into_iter().filter(|(asked, tested, ..)| has(asked) && !has(tested));
        found.map(|(.., name, sentence)| (name, sentence.into())).collect()
    }

    fn name(&mut self, text: &str) -> Result<&'static str, String> {
        if let Some(known) = self.names.get(text) {
            return Ok(known);
        }
        if self.names.len() == NAMES_MAX {
            return Err(format!(
                "exceeds {NAMES_MAX} roles and names of values; put those that vary into one object"
            ));
        }
        let name = intern(text);
        self.names.insert(name);
        Ok(name)
    }

    fn check(&mut self, line: Line, node: &str) -> Result<(), Breach> {
        for (name, holds) in line.assertions {
            self.assertions += 1;
            if !holds {
                let property =
                    intern(&format!("{ASSERTION}{}", files::shortened(&secrets::masked_result(&name), 160)));
                Breach::unless(self.ignores(property), property, || {
                    format!("fails its assertion {}", quoted(&name.into()))
                })?;
            }
        }
        for (key, value) in line.agreements {
            let (first, other) =
                self.agreed.entry(key.clone()).or_insert_with(|| (value.clone(), node.into()));
            self.comparisons += u64::from(other != node);
            Breach::unless(*first == value, AGREEMENT, || {
                format!(
                    "disagrees on {}: it has {}, and {other} has had {}",
                    quoted(&key.into()),
                    quoted(&value),
                    quoted(first)
                )
            })?;
        }
        Ok(())
    }
}
