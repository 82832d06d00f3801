//! Shows how a node serves an operation, message by message. A program has no other state that Squall could show.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::collections::FxIndexMap;
use sim_core::{Call, Entry, Time};

use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::findings::{Exchange, Served};
use crate::explain::index::{Event, Index, Line, Lines, Parties};
use crate::explain::trail::Trail;
use crate::explain::trials::Experiment;

/// Maximum number of a server's log lines in the finding on one operation.
const LOGS_MAX: usize = 2;
/// Maximum number of the other updates that a story examines.
const UPDATES_MAX: usize = 2_000;
/// Maximum number of lost replies whose call a story looks for again.
const LOST_MAX: usize = 100;

/// The way in which an update goes.
#[derive(PartialEq, Eq, Hash)]
struct Course {
    loses_message: bool,
    is_slow: bool,
    is_negative: bool,
    is_ok: bool,
    /// The kinds of the answers to its last message, and to the others.
    last_answer: Option<Option<&'static str>>,
    answers: BTreeSet<Option<&'static str>>,
    last_mark: Option<&'static str>,
}

/// The messages that a server sends after a request, their replies, and its own reply.
pub fn served<'a>(case: &Case<'a>, rank: Rank, trail: &Trail<'a>) -> Option<Candidate<'a>> {
    let run = case.run;
    let request = trail.request?;
    let own = trail.select(|line| line.who == request.who);
    let reply = trail.relay.and(trail.reply).or(own.iter().copied().rfind(|line| line.is_reply()));
    let sends = turns(run, trail);
    let is_message = |line: &Line| line.is_send() && line.who == request.who && Some(line) != reply;
    let is_silent = sends.is_empty() && !run.between(request, trail.end).iter().any(is_message);
    // The line after a mark belongs to that mark.
    let is_log = |line: &&Line| run.is_own_log(line) && !run.before(line).last().is_some_and(Line::is_mark);
    let acts = if run.has_programs() { trail.own_acts(run) } else { own };
    let mut logs = Vec::from_iter(acts.into_iter().filter(is_log));
    logs.drain(..logs.len().saturating_sub(LOGS_MAX));
    let answers = trail.answers();
    let turns = by_importance(run, &sends, &answers);
    let mut triggers = reply.map_or_else(Vec::new, |reply| run.inputs_of(reply));
    triggers.retain(|line| line.is_arrival() && *line != request);
    if turns.is_empty() && logs.is_empty() && reply.is_none() && !is_silent {
        return None;
    }
    let served = Served {
        operation: trail.operation,
        request,
        relay: trail.relay,
        turns,
        logs,
        reply,
        triggers,
        answers,
        is_silent,
    };
    Some(Candidate::new(rank, Exchange::Served(served)))
}

/// Returns the messages that an operation's server sends for it, apart from its reply.
fn turns<'a>(run: &'a Index<'a>, trail: &Trail<'a>) -> Lines<'a> {
    let Some(request) = trail.request else { return Vec::new() };
    let is_turn = |line: &&Line| {
        line.is_send() && line.who == request.who && *line > request && Some(*line) != trail.reply
    };
    let own = if run.has_programs() {
        program_turns(run, trail)
    } else {
        [&trail.lines[..], &trail.effects].concat()
    };
    // A retry on a timer has no link to the request. It has the kind of an earlier message, and a program's has its text.
    let is_retry = |line: &&Line| {
        let is_alike = |earlier: &&Line| {
            earlier.hop() == line.hop() && (!run.has_programs() || earlier.text == line.text)
        };
        run.chain(line).last().is_some_and(|root| root.is_timer()) && own.iter().any(is_alike)
    };
    let retries = run.between(request, trail.end).iter().filter(is_turn).filter(is_retry);
    let all = own.iter().copied().filter(is_turn).chain(retries);
    BTreeMap::from_iter(all.map(|line| (line.id, line))).into_values().collect()
}

fn program_turns<'a>(run: &'a Index<'a>, trail: &Trail<'a>) -> Lines<'a> {
    // A request may wait for other work, such as an election. Only the last message of that is its own.
    let last_question =
        trail.reply.and_then(|reply| run.question(run.cause(reply).filter(|step| step.is_arrival())?));
    // The step that ends it may end others too, and a relay goes on answering its leader.
    let is_for_another = |line: &Line| {
        run.is_result(line) || run.arrival(line).and_then(|arrival| run.question(arrival)).is_some()
    };
    let sends = trail.own_acts(run).into_iter().filter(|line| line.is_send() && !is_for_another(line));
    sends.chain(last_question).collect()
}

/// Groups the messages of one kind that leave together for different nodes. Of a long exchange, the last message says
/// most, and then the first and the last of each kind and reply. Within a group, one whose answer the server waits for does.
fn by_importance<'a>(run: &'a Index<'a>, sends: &[&'a Line], answers: &[&Line]) -> Vec<Lines<'a>> {
    let mut groups: Vec<Lines<'a>> = Vec::new();
    for sent in sends {
        let fits = |group: &&mut Lines<'a>| {
            (group[0].at, group[0].name) == (sent.at, sent.name)
                && group.iter().all(|own| own.peer != sent.peer)
        };
        match groups.last_mut().filter(fits) {
            Some(group) => group.push(sent),
            None => groups.push(vec![sent]),
        }
    }
    for group in &mut groups {
        group.sort_by_key(|sent| answers.iter().all(|answer| answer.peer != sent.peer));
    }
    let course = |group: &Lines<'a>| (group[0].name, run.answer(group[0]).map(|answer| answer.name));
    let courses = Vec::from_iter(groups.iter().map(course));
    let weight = |index: usize| {
        let is_last = index + 1 == courses.len();
        let is_first_of_course = !courses[..index].contains(&courses[index]);
        let is_last_of_course = !courses[index + 1..].contains(&courses[index]);
        (!is_last, !is_first_of_course, !is_last_of_course)
    };
    let mut numbered = Vec::from_iter(groups.into_iter().enumerate());
    numbered.sort_by_key(|(index, _)| weight(*index));
    numbered.into_iter().map(|(_, group)| group).collect()
}

/// How the subject's operations are served. `is_followed` says that the story already follows their element. With a leader,
/// a lost message is no cause, since a majority suffices.
pub fn of_witnesses<'a>(case: &Case<'a>, is_followed: bool, has_leader: bool) -> Vec<Candidate<'a>> {
    let subject = case.subject;
    let candidate = |trail: &Trail<'a>| {
        let is_suspect = ignores_error(case.run, trail) || subject.aborted == Some(trail.operation);
        let loss = trail.select(Line::is_lost).first().copied().filter(|_| !has_leader);
        let is_key =
            subject.read.is_none() || [subject.read, subject.missed].contains(&Some(trail.operation));
        let served = served(case, if is_key { Rank::Key } else { Rank::Event }.or_cause(is_suspect), trail)?;
        Some(served.blaming(case, loss).if_confirmed(Rank::Cause))
    };
    case.witnesses
        .iter()
        .filter(|trail| !is_followed || !trail.answers().is_empty())
        .filter_map(candidate)
        .collect()
}

/// Returns whether an update succeeds although its last call has failed.
fn ignores_error(run: &Index<'_>, trail: &Trail<'_>) -> bool {
    let last = trail.select(Line::is_call).pop().and_then(|call| run.answer(call));
    let is_update =
        !trail.is_read() && !matches!(trail.entry.operation.call, Call::Cas { .. } | Call::Invoke { .. });
    is_update
        && trail.entry.is_ok()
        && last.is_some_and(|answer| matches!(answer.event, Event::Send { is_error: true, .. }))
}

/// The last time that the server of `last` asked another node about its key.
pub fn earlier_question<'a>(case: &Case<'a>, last: &Trail<'a>) -> Option<Candidate<'a>> {
    let entries = &case.record.history.entries;
    let is_alike = |index: &usize| entries[*index].operation.key == last.entry.operation.key;
    let mut earlier = (0..last.operation)
        .rev()
        .filter(is_alike)
        .take(UPDATES_MAX)
        .filter_map(|index| Trail::of(case.run, index));
    let asking = earlier.find(|trail| trail.server() == last.server() && !trail.answers().is_empty())?;
    served(case, Rank::Key, &asking)
}

/// What another node reports as it answers a call of some operations. That is a cause only for an operation's last call,
/// since a further call may repair it.
pub fn remark<'a>(case: &Case<'a>, trails: &[Trail<'a>]) -> Option<(Rank, Exchange<'a>)> {
    let run = case.run;
    let calls =
        trails.iter().rev().flat_map(|trail| trail.select(Line::is_call).into_iter().rev().enumerate());
    let remarks = calls.filter_map(|(position, call)| {
        let mark = run.marks(run.arrival(call)?).pop()?;
        Some((Rank::Detail.or_cause(position == 0), Exchange::Remark { mark, answer: run.answer(call)? }))
    });
    remarks.min_by_key(|(rank, _)| *rank)
}

/// The other updates that may have a part in the failure: one for each course that they take, the rarest first. These are
/// the updates around the witness, or all for a witness of reads alone, such as a wrong sum.
pub fn other_updates<'a>(case: &Case<'a>) -> Vec<Candidate<'a>> {
    let run = case.run;
    let is_sum = case.witnesses.iter().all(Trail::is_read);
    let updates = related_updates(case, if is_sum { Time::ZERO } else { case.witnesses[0].entry.invoked });
    let usual_ns = run.usual_latency().0;
    let mut courses: FxIndexMap<Course, Vec<&Trail<'a>>> = FxIndexMap::default();
    for trail in &updates {
        courses.entry(course(run, trail, usual_ns)).or_default().push(trail);
    }
    courses.sort_by_key(|course, same| (!course.loses_message, !course.is_slow, same.len()));
    let mut found = Vec::new();
    for same in courses.values().take(if is_sum { 5 } else { 3 }) {
        let spread = same
            .iter()
            .rev()
            .filter(|_| is_sum)
            .filter_map(|trail| Some((*trail, gossip_sends(run, trail)?)));
        let spread =
            spread.max_by_key(|(_, sends)| sends[1..].iter().any(|later| later.text == sends[0].text));
        let example = spread.as_ref().map_or(same[0], |(trail, _)| trail);
        let loss = example.effects.iter().copied().find(|line| line.is_lost());
        let served = served(case, Rank::Event.or_cause(ignores_error(run, example)), example);
        found.extend(served.map(|served| served.blaming(case, loss).if_confirmed(Rank::Cause)));
        found.extend(spread.map(|(_, sends)| gossip(run, &sends)));
    }
    found.extend(remark(case, &updates).map(|(rank, finding)| Candidate::new(rank, finding)));
    if is_sum {
        found.extend(repeated_call(case));
    }
    found
}

fn related_updates<'a>(case: &Case<'a>, since: Time) -> Vec<Trail<'a>> {
    let subject = case.subject;
    let is_other = |(index, entry): &(usize, &Entry)| {
        let key = entry.operation.key;
        let is_update = !entry.operation.call.is_read_only() && entry.operation.call != Call::Add(0);
        let is_related = key.is_none() || subject.keys.contains(&None) || subject.keys.contains(&key);
        is_update
            && is_related
            && entry.invoked < subject.until
            && entry.completed > since
            && !subject.operations.contains(index)
    };
    let others = case.record.history.entries.iter().enumerate().filter(is_other).take(UPDATES_MAX);
    others.filter_map(|(index, _)| Trail::of(case.run, index)).collect()
}

fn course<'a>(run: &'a Index<'a>, trail: &Trail<'a>, usual_ns: u64) -> Course {
    let answer = |sent: &Line| Some(run.arrival(run.answer(sent)?)?.name);
    let mut answers = Vec::from_iter(turns(run, trail).into_iter().map(answer));
    Course {
        loses_message: trail.effects.iter().any(|line| line.is_lost()),
        is_slow: trail.end.at.since(trail.entry.invoked).0 / 10 > usual_ns,
        is_negative: matches!(trail.entry.operation.call, Call::Add(..0)),
        is_ok: trail.entry.is_ok(),
        last_answer: answers.pop(),
        answers: answers.into_iter().collect(),
        last_mark: trail.select(Line::is_mark).pop().map(|mark| mark.name),
    }
}

/// A call that a witness's server handles, and that comes again after its reply is lost.
fn repeated_call<'a>(case: &Case<'a>) -> Option<Candidate<'a>> {
    let run = case.run;
    let servers = Parties::from_iter(case.witnesses.iter().filter_map(Trail::server));
    let calls = case.past().iter().filter(|line| line.is_call() && servers.contains(&*line.peer));
    let lost = calls.filter_map(|call| {
        let answer = run.answer(call)?;
        Some((run.arrival(call)?, answer, run.loss(answer)?))
    });
    lost.take(LOST_MAX).find_map(|(first, answer, loss)| {
        let is_same =
            |line: &&Line| line.is_arrival() && line.link() == first.link() && line.text == first.text;
        let is_retry = |line: &&Line| run.chain(line).last().is_some_and(|root| root.is_timer());
        let again = run.after(answer).iter().filter(is_same).find(is_retry)?;
        let candidate = Candidate::cause(Exchange::RepeatedCall { first, answer, again });
        Some(match case.faults_behind(loss).first() {
            Some(fault) => candidate.tested(Experiment::WithoutAny(*fault)).if_refuted(Rank::Key),
            None => candidate,
        })
    })
}

/// For an update that causes no message: returns its server's last message with values before it, and the next two to the
/// same node.
fn gossip_sends<'a>(run: &'a Index<'a>, trail: &Trail<'a>) -> Option<Lines<'a>> {
    let reply = trail.reply.filter(|_| !trail.effects.iter().any(|line| line.is_send()))?;
    let is_loaded = |line: &&Line| line.who == reply.who && line.is_send() && run.carries_a_value(line);
    let last = run.before(reply).iter().rfind(is_loaded)?;
    let is_next = |line: &&Line| line.is_send() && line.link() == last.link() && line.name == last.name;
    let sends = Vec::from_iter([last].into_iter().chain(run.after(reply).iter().filter(is_next).take(2)));
    (sends.len() > 1).then_some(sends)
}

fn gossip<'a>(run: &'a Index<'a>, sends: &[&'a Line]) -> Candidate<'a> {
    let first = sends[0];
    let is_input = |line: &&Line| line.is_arrival() && line.who == first.who && line.name == first.name;
    let with_input = |pair: &[&'a Line]| (run.between(pair[0], pair[1]).iter().rfind(is_input), pair[1]);
    Candidate::new(Rank::Key, Exchange::Gossip { first, later: sends.windows(2).map(with_input).collect() })
}
