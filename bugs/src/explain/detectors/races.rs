//! Races within an async node: the delays that a failure needs, updates of a file that overlap, and an early request.

use sim_core::nodes::tasks::TaskEvent;

use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::findings::Race;
use crate::explain::index::{Event, Line, TaskLine};
use crate::explain::subject::Symptom;
use crate::explain::trials::{Edit, Experiment, SETTLING};

/// Number of a run's last file calls in which to look for an overlap.
const CALLS_MAX: usize = 200;

pub fn delays<'a>(case: &Case<'a>) -> Option<Candidate<'a>> {
    let first = case.run.task_lines().find(|own| matches!(own.event, TaskEvent::Delayed(_)))?;
    Some(Candidate::cause(Race::Delays(first.line)).needing(Experiment::TasksInOrder))
}

/// A request that makes a node panic only because the node has just started, or changed its role.
pub fn early_request<'a>(case: &Case<'a>) -> Option<Candidate<'a>> {
    let run = case.run;
    if run.scenario.model.runtime().is_none() || case.subject.symptom != Symptom::Panic {
        return None;
    }
    let node = case.record.violation.as_ref()?.node;
    let request = run.lines.iter().rfind(|line| line.is_request() && line.who.id == node)?;
    let is_change =
        |line: &&Line| line.who.id == node && (line.status().is_some() || line.event == Event::Boot);
    let change =
        run.before(request).iter().rfind(is_change).filter(|line| request.at.since(line.at) < SETTLING)?;
    Some(
        Candidate::cause(Race::EarlyRequest { request, change }).needing(Experiment::Try(Edit::LaterClients)),
    )
}

/// The last write by a task that had read its file before another task wrote it.
pub fn overlapping_updates<'a>(case: &Case<'a>, rank: Rank) -> Option<Candidate<'a>> {
    let run = case.run;
    let past = run.task_lines().rev().filter(|own| own.line.at <= case.subject.until);
    let calls = Vec::from_iter(past.filter(|own| path_of(own).is_some()).take(CALLS_MAX));
    let is_write = |call: &&TaskLine<'_>| matches!(call.event, TaskEvent::Writes(_));
    let finding =
        calls.iter().enumerate().filter(|(_, call)| is_write(call)).find_map(|(index, write)| {
            let path = path_of(write)?;
            let is_on_file =
                |call: &&TaskLine<'_>| call.line.who == write.line.who && path_of(call) == Some(path);
            let earlier = calls[index + 1..].iter().filter(is_on_file);
            let read = earlier.clone().find(|call| call.task == write.task).filter(|call| !is_write(call))?;
            let between = earlier.take_while(|call| call.task != write.task).find(is_write)?;
            let restarts = |line: &Line| line.event == Event::Boot && line.who == write.line.who;
            (!run.between(read.line, write.line).iter().any(restarts)).then_some(Race::Overlap {
                task: write.task,
                other: between.task,
                path,
                read: read.line,
                between: between.line,
                write: write.line,
            })
        })?;
    Some(Candidate::new(rank, finding))
}

fn path_of<'a>(call: &TaskLine<'a>) -> Option<&'a str> {
    match call.event {
        TaskEvent::Reads(path) | TaskEvent::Writes(path) => Some(path),
        _ => None,
    }
}
