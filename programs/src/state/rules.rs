//! Checks the rules of Raft's Figure 2 that keep its safety properties. A broken rule shows long before a broken
//! property, which may need several more faults.
//!
//! The rules compare nodes, so they hold only if the cluster is fixed and each node reports before its messages arrive.

use std::collections::BTreeMap;

use super::Breach;
use super::log::Log;

const TERM_RULE: &str = "term rule";
const ONE_VOTE: &str = "one-vote rule";
const MAJORITY: &str = "majority rule";
const ELECTION_RESTRICTION: &str = "election restriction";
const COMMIT_RULE: &str = "commit rule";
const PERSISTENCE: &str = "persistence rule";
pub(super) const RULES: [&str; 6] =
    [TERM_RULE, ONE_VOTE, MAJORITY, ELECTION_RESTRICTION, COMMIT_RULE, PERSISTENCE];

/// The term and the index of a log's last entry. A greater one is more up to date (§5.4.1).
type LogEnd = (u64, u64);

/// What the nodes of a cluster have reported. It outlasts their crashes.
#[derive(Debug)]
pub(super) struct Rules {
    nodes: BTreeMap<String, Known>,
    leaders: BTreeMap<u64, String>,
    /// The highest index that a node has reported as committed, and the term of its entry.
    committed: Option<(u64, u64)>,
}

#[derive(Debug, Default)]
struct Known {
    term: u64,
    vote: Option<String>,
    /// The votes that the node has reported, by term.
    votes: BTreeMap<u64, Vote>,
    /// The last index that a snapshot has replaced. A snapshot has only committed entries.
    snapshot: u64,
    /// The term of each entry after the snapshot.
    terms: Vec<u64>,
}

#[derive(Debug)]
struct Vote {
    candidate: String,
    /// The end of the voter's log at that time.
    end: Option<LogEnd>,
    /// Whether the node has sent a message that may carry the vote. Until then, a crash may still erase it.
    is_sent: bool,
}

/// The state that a line leaves a node in.
pub(super) struct Report<'a> {
    pub(super) node: &'a str,
    /// Whether no earlier line of this process was checked.
    pub(super) is_first: bool,
    pub(super) term: u64,
    /// `None` if the process reports no votes.
    pub(super) vote: Option<Option<&'a str>>,
    pub(super) is_leader: bool,
    /// The log, and the first index that the line has changed.
    pub(super) log: Option<(&'a Log, u64)>,
    pub(super) commit: u64,
}

impl Known {
    /// Returns `None` if the log ends with a snapshot, whose term no node reports.
    fn end(&self) -> Option<LogEnd> {
        let term = self.terms.last().copied().or((self.snapshot == 0).then_some(0))?;
        Some((term, self.snapshot + self.terms.len() as u64))
    }

    fn lacks(&self, index: u64, term: u64) -> bool {
        index > self.snapshot && self.terms.get((index - self.snapshot - 1) as usize) != Some(&term)
    }

    fn copy(&mut self, log: &Log, changed_from: u64) {
        let from = if log.snapshot == self.snapshot { changed_from } else { 0 };
        self.snapshot = log.snapshot;
        self.terms.truncate(from.saturating_sub(log.snapshot + 1) as usize);
        self.terms.extend(log.since(from).map(|(_, entry)| entry.term));
    }
}

impl Rules {
    pub(super) fn new(names: &[String]) -> Rules {
        let nodes = names.iter().map(|name| (name.clone(), Known::default())).collect();
        Rules { nodes, leaders: BTreeMap::new(), committed: None }
    }

    /// Notes that a node has sent a message to another.
    pub(super) fn sent(&mut self, node: &str, receiver: &str) {
        let Some(known) = self.nodes.get_mut(node) else { return };
        if let Some(vote) = known.votes.get_mut(&known.term) {
            vote.is_sent |= vote.candidate == receiver || vote.candidate == node;
        }
    }

    pub(super) fn check(&mut self, report: &Report<'_>) -> Result<(), Breach> {
        let known = self.nodes.entry(report.node.into()).or_default();
        if report.is_first {
            check_restart(known, report)?;
            known.votes.retain(|_, vote| vote.is_sent);
        } else {
            Breach::unless(known.term <= report.term, TERM_RULE, || {
                format!("goes back from term {} to term {}", known.term, report.term)
            })?;
        }
        known.term = report.term;
        known.vote = report.vote.flatten().map(String::from);
        if let Some((log, changed_from)) = report.log {
            known.copy(log, changed_from);
        }
        if let Some(candidate) = report.vote.flatten() {
            self.vote(report.node, report.term, candidate)?;
        }
        if report.is_leader && !self.leaders.contains_key(&report.term) {
            self.leaders.insert(report.term, report.node.into());
            if report.vote.is_some() {
                self.check_votes(report.node, report.term)?;
            }
        }
        self.check_commit(report)
    }

    fn is_majority(&self, count: usize) -> bool {
        2 * count > self.nodes.len()
    }

    fn vote(&mut self, node: &str, term: u64, candidate: &str) -> Result<(), Breach> {
        // Some designs keep the leader in the vote's variable. A vote for a leader changes nothing.
        if self.leaders.get(&term).is_some_and(|leader| leader == candidate) {
            return Ok(());
        }
        let candidacy = self.nodes.get(candidate).and_then(|known| known.votes.get(&term));
        let candidates_end = candidacy.filter(|vote| vote.candidate == candidate).and_then(|vote| vote.end);
        let known = self.nodes.entry(node.into()).or_default();
        if let Some(earlier) = known.votes.get(&term) {
            return Breach::unless(earlier.candidate == candidate, ONE_VOTE, || {
                format!(
                    "votes for {candidate} in term {term}, in which it has voted for {}",
                    earlier.candidate
                )
            });
        }
        let end = known.end();
        known.votes.insert(term, Vote { candidate: candidate.into(), end, is_sent: false });
        let Some((own, other)) = end.zip(candidates_end) else { return Ok(()) };
        Breach::unless(own <= other, ELECTION_RESTRICTION, || {
            format!(
                "votes for {candidate} in term {term}, whose log {}, although its own {}",
                ends(other),
                ends(own)
            )
        })
    }

    fn check_votes(&self, leader: &str, term: u64) -> Result<(), Breach> {
        let has_voted = |known: &Known| known.votes.get(&term).is_some_and(|vote| vote.candidate == leader);
        let count = self.nodes.iter().filter(|(name, known)| *name == leader || has_voted(known)).count();
        Breach::unless(self.is_majority(count), MAJORITY, || {
            format!(
                "leads term {term}, although only {count} of {} nodes voted for it in that term",
                self.nodes.len()
            )
        })
    }

    /// An entry is safe if no node that lacks it can win an election. By log matching, the last stands for all.
    fn check_commit(&mut self, report: &Report<'_>) -> Result<(), Breach> {
        let Some((log, _)) = report.log else { return Ok(()) };
        let commit = report.commit.min(log.last());
        let newest = log.get(commit).map(|entry| (commit, entry.term));
        let is_new = newest > self.committed;
        self.committed = self.committed.max(newest);
        let Some((index, term)) = self.committed else { return Ok(()) };
        let can_win = |known: &Known| {
            let Some(end) = known.end() else { return false };
            let voters = self.nodes.values().filter(|voter| voter.end().is_some_and(|own| own <= end));
            self.is_majority(voters.count())
        };
        let Some((rival, _)) =
            self.nodes.iter().find(|(_, known)| known.lacks(index, term) && can_win(known))
        else {
            return Ok(());
        };
        let entry = format!("entry of term {term} at index {index}");
        let copies = self.nodes.values().filter(|known| !known.lacks(index, term)).count();
        let danger = format!(
            "{copies} of {} nodes have it, and {rival} could win an election without it",
            self.nodes.len()
        );
        let (property, what) = match (is_new, report.is_first) {
            (true, _) => (
                COMMIT_RULE,
                format!("is in term {}, and commits the {entry} too early: {danger}", report.term),
            ),
            (false, true) => (
                PERSISTENCE,
                format!("restarts with another log, so the committed {entry} is not safe: {danger}"),
            ),
            (false, false) => {
                (COMMIT_RULE, format!("changes its log, so the committed {entry} is not safe: {danger}"))
            }
        };
        Err(Breach { property, what, entry: Some(index) })
    }
}

/// A new process must know the last vote that left its node.
fn check_restart(known: &Known, report: &Report<'_>) -> Result<(), Breach> {
    let Some((term, vote)) = known.votes.iter().rfind(|(_, vote)| vote.is_sent) else { return Ok(()) };
    let candidate = &vote.candidate;
    Breach::unless(*term <= report.term, PERSISTENCE, || {
        format!("restarts in term {}, although it has voted for {candidate} in term {term}", report.term)
    })?;
    let had_it = known.term == *term && known.vote.as_ref() == Some(candidate);
    let has_lost_it = had_it && *term == report.term && report.vote == Some(None);
    Breach::unless(!has_lost_it, PERSISTENCE, || {
        format!("restarts without its vote for {candidate} in term {term}")
    })
}

fn ends((term, index): LogEnd) -> String {
    if index == 0 { "is empty".into() } else { format!("ends with term {term} at index {index}") }
}
