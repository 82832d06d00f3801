//! Finds the changes of leader among programs, which need not report any role.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::{Peer, SimDuration, Time};

use super::roles;
use crate::explain::case::Case;
use crate::explain::findings::Takeover;
use crate::explain::index::{Event, Index, Line, Lines, actors_of, largest_group};

/// A kind of message is rare if a leader's commonest kind arrives this many times as often.
const RARITY: usize = 3;
/// The time before a write in which only some nodes may send a leader's heartbeat.
const BEATS_WITHIN: SimDuration = SimDuration::ms(500);

type Kinds = BTreeSet<&'static str>;

/// What a node has seen since it last sent a leader's message, called a copy here.
#[derive(Default)]
struct Standing<'a> {
    last_copy: Option<&'a Line>,
    /// Whether it has sent a copy since it last got one or started.
    leads: bool,
    /// Whether another node has sent a copy since its takeover.
    has_rival: bool,
    rare_arrivals: Lines<'a>,
}

/// A program that reports no roles takes over when it begins to send a leader's messages after some rare ones, such as
/// votes. A leader has got a write in `request`, and copies it in messages of `kind`.
pub fn all<'a>(case: &Case<'a>, request: &Line, kind: &'static str) -> Vec<Takeover<'a>> {
    let run = case.run;
    let past = case.past();
    if past.iter().any(Line::leads) {
        return past.iter().filter(|line| line.leads()).map(|begin| roles::takeover(run, begin)).collect();
    }
    let leading = Kinds::from_iter(heartbeat(run, request).into_iter().chain([kind]));
    let rare = rare_kinds(run, &leading);
    let mut standings: BTreeMap<Peer, Standing<'a>> = BTreeMap::new();
    let mut found = Vec::new();
    for line in past {
        // A leader is none any longer once another node sends copies, whether or not it knows.
        if line.is_send() && leading.contains(line.name) {
            standings
                .iter_mut()
                .filter(|(node, _)| **node != line.who.id)
                .for_each(|(_, other)| other.has_rival = true);
        }
        let standing = standings.entry(line.who.id).or_default();
        if line.event == Event::Boot {
            *standing = Standing::default();
        } else if line.is_arrival() && leading.contains(line.name) {
            standing.leads = false;
        } else if line.is_arrival() && rare.contains(line.name) {
            standing.rare_arrivals.push(line);
        } else if line.is_send() && leading.contains(line.name) {
            let new =
                (!standing.leads || standing.has_rival).then(|| takeover(run, standing, line)).flatten();
            let has_rival = standing.leads && standing.has_rival && new.is_none();
            *standing = Standing { last_copy: Some(line), leads: true, has_rival, rare_arrivals: Vec::new() };
            // The first copy of the write's own leader has nothing to do with that write.
            let copy = || first_copy(case, line, kind).filter(|_| line.who != request.who || line > request);
            found.extend(new.map(|new| Takeover { copy: copy(), ..new }));
        }
    }
    found
}

/// Returns the kind that a leader sends most often to several nodes on a timer, unless all nodes send it.
fn heartbeat(run: &Index<'_>, request: &Line) -> Option<&'static str> {
    let is_beat = |line: &&Line| {
        line.is_send() && run.is_broadcast(line.name) && run.cause(line).is_some_and(Line::is_timer)
    };
    let own = Lines::from_iter(run.lines.iter().filter(|line| line.who == request.who).filter(is_beat));
    let kind = largest_group(&own, &|sent| sent.name)?[0].name;
    let recent = run.during(Time(request.at.0.saturating_sub(BEATS_WITHIN.0)), request.at);
    let beats = Lines::from_iter(recent.iter().filter(|line| line.name == kind).filter(is_beat));
    (actors_of(&beats).len() <= run.siblings(&request.who).len()).then_some(kind)
}

/// Returns the first message of `kind` that a new leader sends in its life.
fn first_copy<'a>(case: &Case<'a>, begin: &'a Line, kind: &str) -> Option<&'a Line> {
    let own = case.run.between(begin, case.past().last()?).iter().filter(|line| line.who == begin.who);
    own.take_while(|line| !line.is_down()).find(|line| line.is_send() && line.name == kind)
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
    Some(Takeover { begin, triggers, asked, earlier_candidacy: None, is_tallied: false, log, copy: None })
}

/// Returns the kinds of message that arrive seldom, and do not belong to a client's operation.
fn rare_kinds(run: &Index<'_>, leading: &Kinds) -> Kinds {
    /// The arrivals of one kind, and those of them that a request causes, that answer a leader or that cause a reply.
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
        let is_for_leader = run.question(arrival).is_some_and(|asked| leading.contains(asked.name));
        count.serving +=
            usize::from(is_for_request || is_for_leader || run.effects(arrival).any(Line::is_reply));
    }
    let usual = leading.iter().filter_map(|kind| Some(counts.get(kind)?.all)).max().unwrap_or(0);
    counts.retain(|_, count| count.all * RARITY <= usual && count.serving * 2 <= count.all);
    counts.into_keys().collect()
}
