//! Follows a write of replicated programs through the changes of their leader.
//!
//! Squall sees no log and no vote of a program, only messages. But a write can be lost only if the nodes that confirmed it
//! and those that support a later leader have none in common, or if that common node or the new leader goes wrong. So the
//! story shows both groups, and what that node has said to each side.

use std::collections::BTreeSet;

use sim_core::Peer;

use super::{roles, takeovers};
use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::findings::{Handover, Miss, Role, Takeover};
use crate::explain::index::{Index, Line, Lines, first_to_each, peers_of};
use crate::explain::trail::Trail;

/// Answers differ from write to write if they have this many texts.
const TEXTS_MIN: usize = 5;
/// Maximum number of takeovers in a story.
const TOLD_MAX: usize = 3;

/// How a write's server copies it to the others.
pub struct Replication<'a> {
    write: &'a Trail<'a>,
    /// The write's arrival at the node that copies it.
    request: &'a Line,
    /// The kind of message that brings the copies.
    kind: &'static str,
    /// The last answer to such a message from each node, between the request and the acknowledgement.
    answers: Lines<'a>,
    /// The takeovers up to the failure, the earliest first.
    takeovers: Vec<Takeover<'a>>,
}

impl<'a> Replication<'a> {
    pub fn of(case: &Case<'a>) -> Option<Replication<'a>> {
        let run = case.run;
        let write =
            case.missed().filter(|write| run.has_programs() && write.entry.operation.key.is_some())?;
        let is_replica = |node: Peer| (node.index() as u32) < case.record.own_nodes();
        let proposal = proposal(run, write);
        let (request, kind) = match proposal {
            Some((arrival, copy)) => (arrival, copy.name),
            None => (write.request?, copying_kind(run, write, &is_replica)?),
        };
        let span = run.between(request, write.reply.unwrap_or(request));
        let is_copy =
            |sent: &Line| sent.name == kind && (proposal.is_none() || run.mentions(sent, write.entry));
        let is_answer = |line: &&Line| {
            line.is_arrival() && line.who == request.who && run.question(line).is_some_and(is_copy)
        };
        let has_copied = proposal.is_none() && write.onward(run).iter().any(|sent| sent.name == kind);
        let heard = write.answers().into_iter().filter(|_| has_copied);
        let answers = span.iter().rev().filter(is_answer).chain(heard);
        let answers = first_to_each(answers.filter(|line| is_replica(line.peer.id)));
        Some(Replication { write, request, kind, answers, takeovers: takeovers::all(case, request, kind) })
    }

    pub fn has_takeovers(&self) -> bool {
        !self.takeovers.is_empty()
    }

    /// Returns the last known step for the write at the node that copies it.
    fn last_step(&self) -> &'a Line {
        self.write.reply.filter(|reply| reply.who == self.request.who).unwrap_or(self.request)
    }

    fn last_takeover(&self, step: &Line) -> Option<&Takeover<'a>> {
        self.takeovers.iter().rfind(|own| own.begin.who == step.who && own.start() <= step)
    }

    /// Returns the first copy that a node receives of those sent since the request.
    fn copy_at(&self, run: &'a Index<'a>, node: Peer) -> Option<&'a Line> {
        let is_copy = |line: &&Line| line.is_arrival() && line.who.id == node && line.name == self.kind;
        run.after(self.request).iter().filter(is_copy).find(|line| run.cause(line) > Some(self.request))
    }

    /// Returns the takeovers that follow that of the write's server, up to that of the read's.
    fn later(&self, case: &Case<'a>) -> impl DoubleEndedIterator<Item = &Takeover<'a>> {
        let own = self.last_takeover(self.last_step()).map(Takeover::start);
        let last = read_step(case).and_then(|step| self.last_takeover(step)).map(Takeover::start);
        self.takeovers
            .iter()
            .filter(move |other| Some(other.start()) > own && last.is_none_or(|last| other.start() <= last))
    }
}

/// Returns the reply to the read, or the leader's message on which a follower replies.
fn read_step<'a>(case: &Case<'a>) -> Option<&'a Line> {
    let run = case.run;
    let reply = case.read()?.reply?;
    let told = run.inputs_of(reply).into_iter().find(|line| is_told(run, line));
    told.and_then(|arrival| run.cause(arrival)).or(Some(reply))
}

/// Returns whether a line is the arrival of a broadcast that answers no question.
fn is_told(run: &Index<'_>, line: &Line) -> bool {
    line.is_arrival() && run.is_broadcast(line.name) && run.question(line).is_none()
}

/// Returns a write's arrival at a leader and the first copy, if the node that the client asks works out the result itself.
fn proposal<'a>(run: &'a Index<'a>, write: &Trail<'a>) -> Option<(&'a Line, &'a Line)> {
    let arrivals = write.passes.iter().filter(|_| write.relay.is_none()).filter_map(|sent| run.arrival(sent));
    let is_copy = |line: &&Line| run.mentions(line, write.entry) && run.is_broadcast(line.name);
    let proposals = arrivals.filter_map(|arrival| Some((arrival, run.effects(arrival).find(is_copy)?)));
    proposals.filter(|(_, copy)| Some(*copy) < write.reply).max_by_key(|(arrival, _)| arrival.id)
}

/// Returns an earlier message with the text of an answer, although such answers differ from write to write.
fn premature_answer<'a>(run: &'a Index<'a>, replication: &Replication<'a>) -> Option<&'a Line> {
    replication.answers.iter().find_map(|answer| {
        let is_alike = |line: &&Line| line.is_send() && line.name == answer.name;
        let earlier = Lines::from_iter(run.before(replication.write.lines[0]).iter().filter(is_alike));
        let texts = BTreeSet::from_iter(earlier.iter().map(|sent| &sent.text));
        let is_same =
            |sent: &&Line| sent.who == answer.peer && sent.peer == answer.who && sent.text == answer.text;
        earlier.into_iter().find(is_same).filter(|_| texts.len() >= TEXTS_MIN)
    })
}

/// Returns the commonest kind among the messages that lead to a write's acknowledgement. One that goes to several nodes
/// comes first.
fn copying_kind<'a>(
    run: &'a Index<'a>,
    write: &Trail<'a>,
    is_replica: &dyn Fn(Peer) -> bool,
) -> Option<&'static str> {
    let inputs = write.reply.into_iter().flat_map(|reply| run.inputs_of(reply));
    let deciding = Lines::from_iter(inputs.filter(|line| line.is_arrival()));
    let asked = deciding.iter().filter_map(|answer| run.question(answer)).chain(write.onward(run));
    // A follower acknowledges on the word of its leader.
    let told = deciding.iter().copied().filter(|line| is_told(run, line));
    let kinds = asked.chain(told).filter(|line| is_replica(line.peer.id)).map(|line| line.name);
    let count = |kind: &str| run.lines.iter().filter(|line| line.is_send() && line.name == kind).count();
    BTreeSet::from_iter(kinds).into_iter().max_by_key(|kind| (run.is_broadcast(kind), count(kind)))
}

/// The first later leader that has not confirmed the write, and the node that supports both sides.
pub fn handover<'a>(case: &Case<'a>, replication: &Replication<'a>) -> Option<Candidate<'a>> {
    let run = case.run;
    // Squall does not know who has the write, unless its server has asked them, or nobody.
    let is_known = !replication.answers.is_empty() || replication.write.is_answered_alone(run);
    let acknowledgement = replication.write.reply.filter(|_| is_known)?;
    let mut holders = peers_of(&replication.answers);
    holders.insert(&replication.request.who);
    let is_outsider = |own: &&Takeover<'_>| !holders.contains(&*own.begin.who) && !own.triggers.is_empty();
    let outsiders: Vec<&Takeover<'a>> = replication.later(case).filter(is_outsider).collect();
    let is_unaware = |own: &&Takeover<'_>| {
        replication.copy_at(run, own.begin.who.id).is_none_or(|copy| copy > own.start())
    };
    let takeover = outsiders.iter().copied().find(is_unaware).or(outsiders.last().copied())?;
    // An answer that differs from the deciding one may be a refusal.
    let votes_of_holders = takeover.triggers.iter().copied().filter(|vote| holders.contains(&*vote.peer));
    let shared = votes_of_holders.min_by_key(|vote| vote.text != takeover.triggers[0].text);
    let vote = shared.and_then(|vote| run.cause(vote));
    let down = vote.and_then(|vote| {
        let between = if vote < acknowledgement {
            run.between(vote, acknowledgement)
        } else {
            run.between(replication.request, vote)
        };
        between.iter().find(|line| line.is_down() && line.who == vote.who)
    });
    let finding = Handover {
        operation: replication.write.operation,
        acknowledgement,
        answers: replication.answers.clone(),
        premature: premature_answer(run, replication),
        takeover: takeover.clone(),
        shared,
        down,
        unreached_by: is_unaware(&takeover).then_some(replication.kind),
    };
    // Of the common node's two answers, the later one goes against the earlier.
    let confirmation =
        replication.answers.iter().find(|own| Some(&own.peer) == shared.map(|vote| &vote.peer));
    let answers = vote.into_iter().chain(confirmation.and_then(|own| run.cause(own)));
    let deciding = answers.max_by_key(|sent| sent.id).unwrap_or(acknowledgement);
    Some(Candidate::cause(Role::Handover(finding)).decided_in(deciding))
}

/// The read's server has itself answered a copy that the write's server sent for the write.
pub fn ignored_copy<'a>(case: &Case<'a>, replication: &Replication<'a>) -> Option<Candidate<'a>> {
    let reply = case.read()?.reply?;
    let answer = replication.answers.iter().find(|answer| answer.peer == reply.who)?;
    // A message of that kind without the value may be a mere heartbeat.
    let carriers = case.run.carriers(replication.write.entry.operation.call.value()?);
    let copy =
        case.run.question(answer).filter(|sent| *sent > replication.request && carriers.contains(sent))?;
    let arrival = case.run.arrival(copy).filter(|arrival| *arrival < reply)?;
    Some(Candidate::cause(Miss::Ignored { reply, arrival }).decided_in(reply))
}

/// The read's server answers soon after it has taken over.
pub fn new_server<'a>(case: &Case<'a>, rank: Rank, replication: &Replication<'a>) -> Option<Candidate<'a>> {
    let reply = case.read()?.reply?;
    let start = replication.last_takeover(reply)?.start();
    let is_new = start > replication.request && reply.at.since(start.at) < roles::NEW_FOR;
    is_new.then(|| Candidate::new(rank, Role::NewServer { start, reply }).decided_in(reply))
}

/// How the servers of the read and of the write have taken over, and who has in between. Omits those that are `told`.
pub fn takeovers_around<'a>(
    case: &Case<'a>,
    replication: &Replication<'a>,
    told: &[&Line],
) -> Vec<Candidate<'a>> {
    let read = read_step(case);
    let own =
        read.into_iter().chain([replication.last_step()]).filter_map(|step| replication.last_takeover(step));
    let mut seen = BTreeSet::from_iter(told.iter().map(|line| line.id));
    let all = own.chain(replication.later(case)).filter(|takeover| seen.insert(takeover.begin.id));
    all.take(TOLD_MAX).map(|takeover| Candidate::new(Rank::Key, Role::Takeover(takeover.clone()))).collect()
}
