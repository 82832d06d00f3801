//! The findings on operations, messages, marks and logs that any story may have.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use models::interface::exchanges::Logged;
use sim_core::{Time, Value};

use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::findings::Report;
use crate::explain::index::{Event, Index, Line, Lines, Party, first_to_each, group_by};
use crate::explain::trail::Trail;

/// Maximum number of an example's messages that a story lists.
const MESSAGES_MAX: usize = 4;
/// Maximum number of lines that a story quotes from the restarts of processes.
const BOOT_LOGS_MAX: usize = 3;

/// How an operation ends, after its server has got `answers`.
pub fn outcome_after<'a>(
    rank: Rank,
    trail: &Trail<'a>,
    sought: Option<&'a Value>,
    answers: Lines<'a>,
) -> Candidate<'a> {
    let request = trail.relay.map(|relay| relay.request).or(trail.request);
    let reply = trail.relay.map(|relay| relay.reply).or(trail.reply);
    let begin = trail.lines[0];
    let end = reply.filter(|_| trail.entry.is_ok()).or(trail.completion).unwrap_or(begin);
    let lines = [end, begin].into_iter().chain(request).chain(trail.completion).collect();
    Candidate::new(rank, Report::Outcome { operation: trail.operation, lines, sought, answers })
}

pub fn outcome<'a>(trail: &Trail<'a>, sought: Option<&'a Value>) -> Candidate<'a> {
    outcome_after(Rank::Key, trail, sought, Vec::new())
}

pub fn remark(rank: Rank, mark: &Line) -> Candidate<'_> {
    Candidate::new(rank, Report::Remark(mark))
}

/// The first mark of each name among `marks`, for at most `count` names.
pub fn remarks<'a>(rank: Rank, marks: &[&'a Line], count: usize) -> Vec<Candidate<'a>> {
    group_by(marks, &|mark| mark.name).iter().take(count).map(|same| remark(rank, same[0])).collect()
}

/// At most `count` findings on messages. Those of one hop and fate share a finding.
pub fn sends<'a>(case: &Case<'a>, rank: Rank, sends: &[&'a Line], count: usize) -> Vec<Candidate<'a>> {
    let run = case.run;
    let calls = sends.iter().filter(|sent| sent.is_call());
    let replies = BTreeSet::from_iter(calls.filter_map(|call| Some(run.answer(call)?.id)));
    let sends = Vec::from_iter(sends.iter().copied().filter(|sent| !replies.contains(&sent.id)));
    let groups = group_by(&sends, &|sent| (sent.hop(), run.arrival(sent).is_some()));
    groups.into_iter().take(count).map(|group| Candidate::new(rank, Report::Sends(group))).collect()
}

/// The last message with values that a node receives from each of a few others among `lines`.
pub fn inputs<'a>(case: &Case<'a>, node: &Party, lines: &'a [Line]) -> Vec<Candidate<'a>> {
    let run = case.run;
    let arrivals = lines.iter().rev().filter(|line| line.is_arrival() && *line.who == *node);
    let loaded = arrivals.filter(|line| run.cause(line).is_some_and(|sent| run.carries_a_value(sent)));
    let receipt = |line| Candidate::new(Rank::Event, Report::Receipt(line));
    first_to_each(loaded).into_iter().take(3).map(receipt).collect()
}

/// What the nodes log up to the end of an operation: the processes' last restarts, the first traceback or remark on that
/// operation, and the last line of any other node, such as an autoscaler. Omits a remark that is `cited`.
pub fn logs<'a>(case: &Case<'a>, trail: &Trail<'a>, cited: &BTreeSet<u64>) -> Vec<Candidate<'a>> {
    let run = case.run;
    let before = run.before(trail.end);
    if !run.has_processes() {
        let newest_first: Lines<'a> = before.iter().rev().filter(|line| is_log(run, line)).collect();
        let by_node = group_by(&newest_first, &|line| line.who.id);
        return by_node.iter().take(2).map(|logs| log(logs[0], None)).collect();
    }
    let mut found = boot_logs(run, before, cited);
    let mut marks = before.iter().filter(|line| line.is_mark());
    found.extend(marks.find_map(|mark| traceback(run, trail, mark, cited)));
    found
}

fn is_log(run: &Index<'_>, line: &Line) -> bool {
    line.event == Event::Log && run.logged(line) != Logged::State
}

fn log<'a>(line: &'a Line, handler: Option<&'a Line>) -> Candidate<'a> {
    Candidate::new(Rank::Key, Report::Log { line, handler })
}

/// The first lines that each process logs at its last restart among `lines`.
fn boot_logs<'a>(run: &'a Index<'a>, lines: &'a [Line], cited: &BTreeSet<u64>) -> Vec<Candidate<'a>> {
    let is_restart = |line: &&Line| line.event == Event::Boot && line.at > Time::ZERO;
    let newest_first: Lines<'a> = lines.iter().rev().filter(is_restart).collect();
    let by_node = group_by(&newest_first, &|boot| boot.who.id);
    let mut boots: Lines<'a> = by_node.iter().map(|boots| boots[0]).collect();
    // The last event that a cause cites is the closest to the failure.
    let last_mention =
        |boot: &Line| cited.iter().rfind(|id| run.line(**id).is_some_and(|line| line.who == boot.who));
    boots.sort_by_key(|boot| Reverse(last_mention(boot)));
    let mut logs = Vec::new();
    for (index, boot) in boots.into_iter().enumerate() {
        let count = if index == 0 { 2 } else { 1 };
        logs.extend(run.effects(boot).filter(|line| is_log(run, line)).take(count));
    }
    let by_text = group_by(&logs, &|line| &*line.text);
    by_text.iter().take(BOOT_LOGS_MAX).map(|same| log(same[0], run.cause(same[0]))).collect()
}

/// The lines that a process logs right after a mark, if there are several, or if one is news about the operation.
fn traceback<'a>(
    run: &'a Index<'a>,
    trail: &Trail<'a>,
    mark: &'a Line,
    cited: &BTreeSet<u64>,
) -> Option<Candidate<'a>> {
    let logs: Lines<'a> = run.after(mark).iter().take_while(|line| is_log(run, line)).collect();
    let last = logs.last()?;
    // An error that the client takes for a result, such as a missing key, is no news.
    let is_result =
        trail.entry.is_ok() && run.cause(mark).is_some_and(|step| run.effects(step).any(Line::is_reply));
    let is_news = trail.lines.contains(&mark) && !cited.contains(&mark.id) && !is_result;
    (logs.len() > 1 || is_news).then(|| Candidate::new(Rank::Key, Report::Traceback { mark, last }))
}

/// The attempts, the messages and the outcome of one operation.
pub fn example<'a>(case: &Case<'a>, trail: &Trail<'a>) -> Vec<Candidate<'a>> {
    let mut found = Vec::new();
    let attempts = trail.select(|line| line.event == Event::Attempt);
    if !attempts.is_empty() {
        let finding = Report::Attempts { operation: trail.operation, attempts, begin: trail.lines[0] };
        found.push(Candidate::new(Rank::Event, finding));
    }
    found.push(outcome(trail, None));
    let messages = trail.select(Line::is_send);
    found.extend(sends(case, Rank::Event, &messages, MESSAGES_MAX));
    if let Some(reply) = trail.select(Line::is_reply).pop().filter(|_| messages.is_empty()) {
        found.push(Candidate::new(Rank::Detail, Report::Reply(reply)));
    }
    found
}
