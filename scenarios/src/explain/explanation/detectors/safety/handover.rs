//! Follows a write of replicated programs through the changes of their leader.
//!
//! Squall sees no log and no vote of a program, only messages. But a write can be lost only if the nodes that confirmed it
//! and those that support a later leader have none in common, or if that common node or the new leader goes wrong. So the
//! story shows both groups, and what that node has said to each side.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::Peer;

use super::roles;
use crate::explain::explanation::candidate::{Candidate, Rank};
use crate::explain::explanation::case::Case;
use crate::explain::explanation::findings::{Handover, Miss, Role, Takeover};
use crate::explain::explanation::index::{Event, Index, Line, Lines, first_to_each, peers};
use crate::explain::explanation::trail::Trail;

/// A kind of message is rare if the kind that copies writes arrives this many times as often.
const RARITY: usize = 3;
/// Maximum number of takeovers in a story.
const TOLD_MAX: usize = 3;

/// How a write's server copies it to the others.
pub struct Replication<'a> {
    write: &'a Trail<'a>,
    request: &'a Line,
    /// The kind of message that brings the copies.
    kind: &'static str,
    /// The last answer to such a message from each node, between the request and the acknowledgement.
    answers: Lines<'a>,
    /// The takeovers up to the failure, the earliest first.
    takeovers: Vec<Takeover<'a>>,
}

/// What a node has seen since it last sent a copy.
#[derive(Default)]
struct Standing<'a> {
    last_copy: Option<&'a Line>,
    /// Whether it has sent a copy since it last got one or started.
    leads: bool,
    /// Whether another node has sent a copy since its takeover.
    has_rival: bool,
    rare_arrivals: Lines<'a>,
}

impl<'a> Replication<'a> {
    pub fn of(case: &Case<'a>) -> Option<Replication<'a>> {
        let run = case.run;
        let write =
            case.missed().filter(|write| run.has_programs() && write.entry.operation.key.is_some())?;
        let request = write.request?;
        let span = run.between(request, write.reply.unwrap_or(request));
        let is_replica = |node: Peer| (node.index() as u32) < case.record.own_nodes();
        let arrivals = span.iter().rev().filter(|line| line.is_arrival() && line.who == request.who);
        let answers = arrivals.filter(|line| is_replica(line.peer.id));
        let kind = copying_kind(run, write, &is_replica)?;
        let is_answer = |line: &&Line| run.question(line).is_some_and(|sent| sent.name == kind);
        let has_copied = write.onward(run).iter().any(|sent| sent.name == kind);
        let heard = write.answers().into_iter().filter(|line| has_copied && is_replica(line.peer.id));
        let answers = first_to_each(answers.filter(is_answer).chain(heard));
        Some(Replication { write, request, kind, answers, takeovers: takeovers(case, kind) })
    }

    pub fn has_takeovers(&self) -> bool {
        !self.takeovers.is_empty()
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
        let own = self.last_takeover(self.write.reply.unwrap_or(self.request)).map(Takeover::start);
        let last = case.read().and_then(|read| self.last_takeover(read.reply?)).map(Takeover::start);
        self.takeovers
            .iter()
            .filter(move |other| Some(other.start()) > own && last.is_none_or(|last| other.start() <= last))
    }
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
    let told =
        deciding.iter().copied().filter(|line| run.is_broadcast(line.name) && run.question(line).is_none());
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
    let mut holders = peers(&replication.answers);
    holders.insert(&acknowledgement.who);
    let outsiders =
        replication.later(case).filter(|own| !holders.contains(&*own.begin.who) && !own.triggers.is_empty());
    let is_unaware = |own: &&Takeover<'_>| {
        replication.copy_at(run, own.begin.who.id).is_none_or(|copy| copy > own.start())
    };
    let outsiders = Vec::from_iter(outsiders);
    let takeover = outsiders.iter().copied().find(is_unaware).or(outsiders.last().copied())?;
    // An answer that differs from the deciding one may be a refusal.
    let of_holders = takeover.triggers.iter().copied().filter(|vote| holders.contains(&*vote.peer));
    let shared = of_holders.min_by_key(|vote| vote.text != takeover.triggers[0].text);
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
    let start =
        replication.last_takeover(reply).map(Takeover::start).filter(|start| *start > replication.request)?;
    (reply.at.since(start.at) < roles::NEW_FOR)
        .then(|| Candidate::new(rank, Role::NewServer { start, reply }).decided_in(reply))
}

/// How the servers of the read and of the write have taken over, and who has in between. Omits those that are `told`.
pub fn takeovers_around<'a>(
    case: &Case<'a>,
    replication: &Replication<'a>,
    told: &[&Line],
) -> Vec<Candidate<'a>> {
    let serving = case.read().into_iter().chain([replication.write]);
    let own = serving.filter_map(|trail| replication.last_takeover(trail.reply.or(trail.request)?));
    let mut seen = BTreeSet::from_iter(told.iter().map(|line| line.id));
    let all = own.chain(replication.later(case)).filter(|takeover| seen.insert(takeover.begin.id));
    all.take(TOLD_MAX).map(|takeover| Candidate::new(Rank::Key, Role::Takeover(takeover.clone()))).collect()
}

/// A program that reports no roles takes over when it begins to send copies after some rare messages, such as votes.
fn takeovers<'a>(case: &Case<'a>, kind: &str) -> Vec<Takeover<'a>> {
    let run = case.run;
    let past = case.past();
    if past.iter().any(Line::leads) {
        return past.iter().filter(|line| line.leads()).map(|begin| roles::takeover(run, begin)).collect();
    }
    let rare = rare_kinds(run, kind);
    let mut standings: BTreeMap<Peer, Standing<'a>> = BTreeMap::new();
    let mut found = Vec::new();
    for line in past {
        // A leader is none any longer once another node sends copies, whether or not it knows.
        if line.is_send() && line.name == kind {
            standings
                .iter_mut()
                .filter(|(node, _)| **node != line.who.id)
                .for_each(|(_, other)| other.has_rival = true);
        }
        let standing = standings.entry(line.who.id).or_default();
        if line.event == Event::Boot {
            *standing = Standing::default();
        } else if line.is_arrival() && line.name == kind {
            standing.leads = false;
        } else if line.is_arrival() && rare.contains(line.name) {
            standing.rare_arrivals.push(line);
        } else if line.is_send() && line.name == kind {
            let new =
                (!standing.leads || standing.has_rival).then(|| takeover(run, standing, line)).flatten();
            let has_rival = standing.leads && standing.has_rival && new.is_none();
            *standing = Standing { last_copy: Some(line), leads: true, has_rival, rare_arrivals: Vec::new() };
            found.extend(new);
        }
    }
    found
}

/// Returns the takeover that ends with the copy `begin`, if the node has asked for support since its last copy, or has got
/// some as a follower.
fn takeover<'a>(run: &'a Index<'a>, standing: &Standing<'a>, begin: &'a Line) -> Option<Takeover<'a>> {
    let arrivals = &standing.rare_arrivals;
    let asked = arrivals
        .iter()
        .rev()
        .find_map(|answer| run.question(answer))
        .filter(|asked| Some(*asked) > standing.last_copy);
    let mut triggers = match asked {
        Some(asked) => {
            let is_answer = |line: &&Line| {
                run.question(line).is_some_and(|own| own.at == asked.at && own.name == asked.name)
            };
            Lines::from_iter(arrivals.iter().copied().filter(is_answer))
        }
        None => {
            let last = arrivals.last().filter(|_| !standing.leads)?;
            let is_alike = |line: &&Line| line.name == last.name && last.at.since(line.at) < roles::NEW_FOR;
            Lines::from_iter(arrivals.iter().copied().filter(is_alike))
        }
    };
    triggers.reverse();
    let log =
        triggers.iter().find_map(|trigger| run.effects(trigger).filter(|line| run.is_own_log(line)).last());
    Some(Takeover { begin, triggers, asked, earlier_candidacy: None, is_tallied: false, log })
}

/// Returns the kinds of message that arrive seldom, and do not belong to a client's operation.
fn rare_kinds(run: &Index<'_>, kind: &str) -> BTreeSet<&'static str> {
    /// The arrivals of one kind, and those of them that a request causes or that cause a reply.
    #[derive(Default)]
    struct Count {
        all: usize,
        serving: usize,
    }
    let mut counts: BTreeMap<&str, Count> = BTreeMap::new();
    for arrival in run.lines.iter().filter(|line| line.is_arrival()) {
        let is_for_request =
            run.cause(arrival).and_then(|sent| run.cause(sent)).is_some_and(Line::is_request);
        let count = counts.entry(arrival.name).or_default();
        count.all += 1;
        count.serving += usize::from(is_for_request || run.effects(arrival).any(Line::is_reply));
    }
    let usual = counts.get(kind).map_or(0, |count| count.all);
    counts.retain(|_, count| count.all * RARITY <= usual && count.serving * 2 <= count.all);
    counts.into_keys().collect()
}
