//! The history of the log entries, votes and agreed state that a violated invariant involves.

use std::collections::{BTreeMap, BTreeSet};

use checks::__private::findings::{self, Kind};
use sim_core::__private::{Fault, Field};
use sim_core::Peer;

use super::stored::alike;
use crate::explain::explanation::index::{Event, Line, Parties, Party, StateChange, is_nothing, view};
use crate::explain::explanation::phrases::{at, names, shown};
use crate::explain::explanation::story::{Rank, Story};

/// Maximum number of votes that restarts lost to examine, from the latest.
const FORGOTTEN_MAX: usize = 16;
/// Maximum number of nodes whose views are compared.
const COMPARED_MAX: usize = 200;

impl<'a> Story<'a> {
    pub(super) fn add_entries(&mut self) {
        let run = self.run;
        let entries =
            Vec::from_iter(run.states.changes.iter().filter(|change| change.field().index.is_some()));
        let mut commits = Vec::from_iter(entries.iter().copied().filter(|change| change.after.is_committed));
        let is_of = |commit: &StateChange, entry: &Field| {
            (commit.after.index, commit.after.content()) == (entry.index, entry.content())
        };
        let (losses, stores): (Vec<&StateChange>, Vec<_>) = entries.iter().partition(|change| {
            change.is_loss() && commits.iter().any(|commit| is_of(commit, &change.before))
        });
        for (position, group) in alike(losses.into_iter()).iter().enumerate() {
            let leads = position == 0 && self.add_own_replacement(group[0]).is_none();
            self.add_changes(if leads { Rank::Cause } else { Rank::Event }, group);
        }
        if !run.states.beliefs.is_empty() && self.add_disagreement(run.last()).is_some() {
            self.subject.nodes.iter().for_each(|node| _ = self.add_belief(*node));
        }
        let mut seen = BTreeSet::new();
        commits.retain(|commit| !commit.is_boot && seen.insert((commit.after.index, commit.after.content())));
        commits.into_iter().for_each(|commit| _ = self.add_commit(commit, &entries));
        self.add_forgotten_votes();
        self.add_unearned_vote(&entries);
        let is_store = |change: &&StateChange| {
            !is_nothing(change.after.content()) && change.before.content() != change.after.content()
        };
        for group in alike(stores.into_iter().filter(is_store)).iter().rev() {
            let is_last = run.line(group[0].line) == run.cause(run.last());
            self.add_changes(if is_last { Rank::Detail } else { Rank::Event }, group);
        }
    }

    /// Adds that a node replaced a committed entry for a client or on a timer, not on another node's message.
    fn add_own_replacement(&mut self, change: &StateChange) -> Option<()> {
        let line = self.run.line(change.line).filter(|line| line.is_request() || line.is_timer())?;
        let (old, new) = (change.naming(change.before.content()), shown(change.after.content()));
        let text = format!(
            "{} already stores {old}, but puts {new} in its place{}",
            self.run.titled(line),
            self.run.on(line)
        );
        (!is_nothing(&new)).then(|| _ = self.cause(Kind::State, text, &[line]).dated())
    }

    /// Adds the first commit of a content, with the nodes that store it then. It is a cause if these are no majority,
    /// or if the entry is from an earlier term.
    fn add_commit(&mut self, commit: &StateChange, entries: &[&'a StateChange]) -> Option<()> {
        let (run, line, content) = (self.run, self.run.line(commit.line)?, commit.after.content());
        let (mut holders, nodes) = (holders(entries, commit, commit.line), run.siblings(&line.who).len() + 1);
        holders.retain(|_, own| *own == content);
        let older =
            commit.after.term.filter(|term| run.status_at(line).is_some_and(|status| *term < status.epoch));
        let mut text = format!("{} commits {}{}", run.titled(line), commit.naming(content), run.on(line));
        text += &format!(". It is stored on {} of {nodes} nodes: {}", holders.len(), names(holders.keys()));
        text.extend(
            older.map(|term| {
                format!(". The entry is an earlier one,{}", findings::of_epoch(self.record, term))
            }),
        );
        let rank = if holders.len() * 2 <= nodes || older.is_some() { Rank::Cause } else { Rank::Key };
        self.add(rank, Kind::State, text, &[line]).dated();
        // The node on whose answer the entry is committed may lack it, and may have reported why.
        let mut own = run
            .causes(line)
            .skip(1)
            .take_while(|cause| cause.who == line.peer && !holders.contains_key(&*line.peer));
        let question = own.find(|cause| cause.is_arrival() && cause.peer == line.who)?;
        let sent = run.cause(question)?;
        let copies = Vec::from_iter(
            run.between(sent, line).iter().filter(|copy| copy.is_arrival() && run.cause(copy) == Some(sent)),
        );
        let mark = copies.iter().flat_map(|copy| run.marks(copy)).next()?;
        let twice = if copies.len() > 1 { " twice, as the network duplicates it" } else { "" };
        let mut text = format!("{} has sent {line}, but does not store the entry", line.peer);
        text += &format!(
            ". At {}, it handles {question} from {}{twice}, and reports {mark}",
            at(question.at),
            question.peer
        );
        self.cause(Kind::State, text, &[question, line, mark]).citing(&copies);
        Some(())
    }

    /// Adds the votes that restarts lost. A vote is a headline field that names an involved node.
    fn add_forgotten_votes(&mut self) {
        let involved = BTreeSet::from_iter(self.subject.nodes.iter().map(|node| self.record.name_of(*node)));
        let forgets = |change: &&StateChange| {
            change.is_boot && change.is_loss() && involved.contains(change.before.content())
        };
        let forgotten =
            Vec::from_iter(self.run.states.changes.iter().rev().filter(forgets).take(FORGOTTEN_MAX));
        let cause =
            forgotten.iter().position(|loss| !self.is_explained() && self.add_changed_mind(loss).is_some());
        // The other losses are harmless if one explains the failure.
        for change in forgotten.iter().skip(cause.unwrap_or(0)).take(if cause.is_some() { 1 } else { 2 }) {
            self.add_changes(Rank::Key, &[change]);
        }
    }

    /// Adds that a node lost a field in a restart and then gave it another content without reaching a later epoch.
    fn add_changed_mind(&mut self, loss: &StateChange) -> Option<()> {
        let (run, old) = (self.run, &loss.before);
        let mut later =
            run.states.changes.iter().filter(|next| next.line > loss.line && next.node == loss.node);
        let next = later.find(|next| {
            (next.after.name, &next.after.item) == (old.name, &old.item) && !is_nothing(next.after.content())
        })?;
        let (boot, line) = (run.line(loss.line)?, run.line(next.line)?);
        let (injection, crash) =
            self.crashes().into_iter().find(|(_, crash)| crash.who == boot.who && *crash < boot)?;
        let (then, now) = (
            run.before(crash).iter().rfind(|line| line.who == crash.who && line.status().is_some())?,
            run.status_line(line)?,
        );
        if now.status()?.epoch > then.status()?.epoch || next.after.content() == old.content() {
            return None;
        }
        let tested = Some(self.instead(Some(injection), crash.at, &Fault::Pause))
            .filter(|tested| !tested.refutes())?;
        let mut text = format!("{} has {} as {}", loss.node, loss.naming(old.content()), run.role(then));
        text += &format!(", and comes back from a crash at {} without that", at(boot.at));
        text += &format!(
            ". At {}, as {}, it has {}{}",
            at(line.at),
            run.role(now),
            next.naming(next.after.content()),
            run.on(line)
        );
        self.told_faults.push(injection);
        self.cause(Kind::ForgottenState, text, &[line, boot, then, now]).proven(&tested);
        Some(())
    }

    /// Adds a vote for the node of the violation, if that lacks an entry of the voter.
    fn add_unearned_vote(&mut self, entries: &[&'a StateChange]) -> Option<()> {
        let (run, mut voters) = (self.run, BTreeSet::new());
        let winner = run.nodes.get(self.record.violation.as_ref()?.node.index())?;
        let latest = run
            .states
            .changes
            .iter()
            .rev()
            .filter(|change| change.field().is_headline && voters.insert(change.node.id));
        let (vote, entry) = latest.filter(|vote| vote.after.content() == winner.name).find_map(|vote| {
            let mut own = entries.iter().filter(|entry| entry.node == vote.node && entry.line < vote.line);
            Some(vote).zip(own.rfind(|entry| {
                let held = holders(entries, entry, vote.line);
                held.get(&*vote.node) == Some(&entry.after.content()) && !held.contains_key(&**winner)
            }))
        })?;
        let (line, stored, voted) =
            (run.line(vote.line)?, entry.naming(entry.after.content()), vote.naming(&winner.name));
        let text = format!(
            "{} stores {stored}, which {winner} lacks. Yet at {}, {0}: {voted}{}",
            vote.node,
            at(line.at),
            run.on(line)
        );
        self.cause(Kind::State, text, &[line]);
        Some(())
    }

    /// Adds that running nodes differ, at a line, in the state on which they should agree.
    pub fn add_disagreement(&mut self, line: &'a Line) -> Option<()> {
        let (mut views, nodes) =
            (BTreeMap::<String, Parties<'_>>::new(), self.run.nodes.iter().map(|node| &**node));
        for (node, state, _) in
            self.run.probe(self.subject, line.at, &Vec::from_iter(nodes.take(COMPARED_MAX)))
        {
            views.entry(view(&state)).or_default().insert(node);
        }
        views.remove("");
        let parts = Vec::from_iter(views.iter().map(|(text, nodes)| format!("{text} for {}", names(nodes))));
        (parts.len() > 1).then(|| {
            _ = self.cause(Kind::State, format!("the nodes differ: {}", parts.join("; ")), &[line]).dated()
        })
    }

    /// Adds how a node came to its view of that state.
    fn add_belief(&mut self, node: Peer) -> Option<()> {
        let (run, beliefs) = (self.run, &self.run.states.beliefs);
        let belief =
            beliefs.iter().rfind(|belief| run.line(belief.line).is_some_and(|line| line.who.id == node))?;
        let line = run.line(belief.line).filter(|line| line.event != Event::Boot)?;
        let is_first = beliefs.iter().find(|other| other.text == belief.text)?.line == line.id;
        let epoch = run
            .status_at(line)
            .map(|status| status.epoch)
            .filter(|epoch| is_first && belief.committed_term.is_some_and(|term| term < *epoch));
        let early = epoch.map(|epoch| {
            format!(", before it has committed an entry{}", findings::of_epoch(self.record, epoch))
        });
        let text = format!(
            "{} changes to {}{}, and keeps it from then on",
            run.titled(line),
            belief.text,
            early.unwrap_or_default()
        );
        self.add(if epoch.is_some() { Rank::Cause } else { Rank::Key }, Kind::State, text, &[line]).dated();
        Some(())
    }
}

/// Returns the content that each node has at the index of `entry`, after line `line`.
fn holders<'c>(entries: &[&'c StateChange], entry: &StateChange, line: u64) -> BTreeMap<&'c Party, &'c str> {
    let place = |change: &StateChange| (change.field().name, change.field().index);
    let there = entries.iter().filter(|change| change.line <= line && place(change) == place(entry));
    let mut held = BTreeMap::from_iter(there.map(|change| (&*change.node, change.after.content())));
    held.retain(|_, content| !is_nothing(content));
    held
}
