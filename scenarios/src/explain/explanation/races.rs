//! Races within an async node: the delays that a failure needs, updates of a file that overlap, and an early request.

use checks::__private::findings::Kind;
use sim_core::__private::{TaskDelay, TaskEvent, TaskName};
use sim_core::{Load, SimDuration, Time};

use super::index::{Event, Line};
use super::phrases::{gap, span};
use super::story::{Rank, Story};
use super::subject::Symptom;
use crate::search::shrink::task_order::with_delays;

/// Maximum number of delays to name, and of runs in which to find them.
const NAMED_MAX: usize = 3;
const RUNS_MAX: usize = 60;
/// Number of a run's last file calls in which to look for an overlap.
const CALLS_MAX: usize = 200;
/// A trial gives a node this much more time to settle into its role.
const SETTLING: SimDuration = SimDuration::ms(100);

type TaskLine<'a> = (&'a Line, TaskName, &'a TaskEvent);

impl<'a> Story<'a> {
    pub fn add_races(&mut self) {
        let run = self.run;
        let lines = run.tasks.iter().filter_map(|(id, task, event)| Some((run.line(*id)?, *task, event)));
        let lines = Vec::from_iter(lines);
        self.add_delays(&lines);
        self.add_overlapping_updates(self.below(1), &lines);
        self.add_early_request();
    }

    fn add_delays(&mut self, lines: &[TaskLine<'a>]) -> Option<()> {
        let delay_of = |(.., event): &TaskLine<'_>| match event {
            TaskEvent::Delayed(delay) => Some(delay.clone()),
            _ => None,
        };
        let (first, ..) = lines.iter().find(|line| delay_of(line).is_some())?;
        let (trials, all) = (self.trials, Vec::from_iter(lines.iter().filter_map(delay_of)));
        let condition = "If tasks run in the order in which they become ready";
        let in_order = trials.with(condition, Time::ZERO, &|own| *own = with_delays(own, &[]));
        // A delay also shifts the timing, which another cause may depend on.
        let is_listed = trials.base.runtime.delays.is_some();
        let has_proof =
            self.drafts.iter().any(|draft| draft.rank == Rank::Cause && !draft.finding.trials.is_empty());
        if !in_order.cures() || !is_listed && has_proof {
            return None;
        }
        let needed = self.needed(all.clone());
        if needed.len() > NAMED_MAX {
            let text = format!("The scheduler delays {} tasks; `shrink` finds those that matter", all.len());
            self.cause(Kind::Race, text, &[first]).proven(&in_order);
            return None;
        }
        for delay in &needed {
            let index = lines.iter().position(|line| delay_of(line).as_ref() == Some(delay))?;
            let (line, task, event) = lines[index];
            let meanwhile = lines[index + 1..]
                .iter()
                .filter(|other| other.0.who == line.who)
                .take_while(|other| other.1 != task && other.0.at.since(line.at).0 <= 2 * delay.by.0);
            let ahead = Vec::from_iter(meanwhile.filter(|other| *other.2 == TaskEvent::Overtakes(task)));
            let draft = self.cause(Kind::Race, format!("{task} of {} {event}", line.who), &[line]).dated();
            for (index, (line, other, _)) in ahead.iter().enumerate() {
                let text =
                    if index == 0 { format!(", so {other} runs first") } else { format!(", then {other}") };
                draft.and(text, &[line]);
            }
            if Some(delay) == needed.last() {
                draft.proven(&in_order);
            }
        }
        Some(())
    }

    /// Removes delays for as long as this very failure remains.
    fn needed(&self, mut delays: Vec<TaskDelay>) -> Vec<TaskDelay> {
        let (mut size, mut runs) = (delays.len(), 0..RUNS_MAX);
        while size > 1 {
            size = size.min(delays.len()).div_ceil(2);
            for (start, _) in (0..delays.len()).step_by(size).rev().zip(&mut runs) {
                let rest = [&delays[..start], &delays[delays.len().min(start + size)..]].concat();
                if !rest.is_empty() && self.trials.keeps_failure(&with_delays(&self.trials.base, &rest)) {
                    delays = rest;
                }
            }
        }
        delays
    }

    /// Adds a request that makes a node panic only because the node has just started, or changed its role.
    fn add_early_request(&mut self) -> Option<()> {
        let run = self.run;
        run.scenario
            .model
            .runtime()
            .filter(|_| self.subject.symptom == Symptom::Panic && self.below(1) == Rank::Cause)?;
        let node = self.record.violation.as_ref()?.node;
        let request = run.lines.iter().rfind(|line| line.is_request() && line.who.id == node)?;
        let is_change =
            |line: &&Line| line.who.id == node && (line.status().is_some() || line.event == Event::Boot);
        let change = run
            .before(request)
            .iter()
            .rfind(is_change)
            .filter(|line| request.at.since(line.at) < SETTLING)?;
        let condition = format!("If the clients' operations begin {} later", span(SETTLING));
        let later = self.trials.with(&condition, Time::ZERO, &|own| {
            for clients in &mut own.clients {
                match &mut clients.load {
                    Load::Script(steps) => steps.iter_mut().for_each(|step| step.at = step.at + SETTLING),
                    _ => clients.start = clients.start + SETTLING,
                }
            }
        });
        let event = change.status().map_or("starts".into(), |_| format!("becomes {}", run.role(change)));
        let text = format!("{} gets a request {} after it {event}", request.who, gap(change, request));
        later.cures().then(|| _ = self.cause(Kind::Race, text, &[request, change]).dated().proven(&later))
    }

    /// Adds the last write by a task that had read its file before another task wrote it.
    fn add_overlapping_updates(&mut self, rank: Rank, lines: &[TaskLine<'a>]) -> Option<()> {
        let calls = lines.iter().rev().filter(|(line, ..)| line.at <= self.subject.until);
        let calls = calls.filter_map(|(line, task, event)| match event {
            TaskEvent::Reads(path) => Some((*line, *task, path, false)),
            TaskEvent::Writes(path) => Some((*line, *task, path, true)),
            _ => None,
        });
        let calls = Vec::from_iter(calls.take(CALLS_MAX));
        let (text, cited) =
            calls.iter().enumerate().find_map(|(index, &(write, task, path, is_write))| {
                let earlier =
                    || calls[index + 1..].iter().filter(|call| call.0.who == write.who && call.2 == path);
                let &(read, ..) = earlier().find(|call| call.1 == task).filter(|call| is_write && !call.3)?;
                let &(between, other, ..) =
                    earlier().take_while(|call| call.1 != task).find(|call| call.3)?;
                let restarts = |line: &Line| line.event == Event::Boot && line.who == write.who;
                let text = format!(
                    "{task} of {} reads {path} and then writes it, but {other} has written it in between",
                    write.who
                );
                (!self.run.between(read, write).iter().any(restarts))
                    .then_some((text, [read, between, write]))
            })?;
        self.add(rank, Kind::Race, text, &cited).dated();
        Some(())
    }
}
