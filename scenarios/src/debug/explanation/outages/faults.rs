//! Tells the faults of a story.

use std::ops::Range;

use sim_core::__private::{Fault, Injection, counted, short};
use sim_core::{Crash, Ratio, SimDuration, Time};

use super::log::{Tally, What};
use super::story::{Part, Story, span};
use crate::debug::explanation::steps;

/// Maximum number of faults in a story.
const FAULTS_MAX: usize = 4;

impl Story<'_> {
    fn injection(&self, position: usize) -> Option<&Injection> {
        let injection = self.log.record.faults.get(self.log[position].number as usize);
        injection.filter(|injection| self.log[position].what == What::Fault && injection.no_effect.is_none())
    }

    /// Adds the faults that are active between two times, or else the last one before. Injections of one fault line share
    /// a sentence. Faults at the nodes of the story come first.
    pub(super) fn tell_faults(&mut self, (from, until): (Time, Time)) {
        let log = self.log;
        let mut earlier = log.select(log.between(Time::ZERO, until), &|event| event.what == What::Fault);
        earlier.retain(|position| self.injection(*position).is_some());
        let fault = |position: usize| &log.record.faults[log[position].number as usize];
        let is_active = |position: &usize| log.fault_ends[log[*position].number as usize] >= from;
        let mut active: Vec<usize> = earlier.iter().copied().filter(is_active).collect();
        if active.is_empty() && !self.is_about_a_value() {
            active.extend(earlier.last());
        }
        let lines = log.tally(&active, &|position| (fault(position).line as u32, 0, ""));
        let (near, far): (Vec<&Tally>, Vec<&Tally>) = lines
            .iter()
            .partition(|line| fault(line.first).targets.iter().any(|target| self.mentions(*target)));
        for tally in near.into_iter().chain(far).take(FAULTS_MAX) {
            let first = fault(tally.first);
            let targets: Vec<String> = first.targets.iter().map(|target| self.name(*target)).collect();
            let mut text = match self.scenario.faults.get(first.line).map(|line| &line.fault) {
                Some(Fault::Slow { factor, extra }) => {
                    slowdown(&steps::names(&targets), *factor, *extra, first.until)
                }
                Some(Fault::Errors(share)) => errors(&targets, *share, first.until),
                _ => steps::fault(first, &targets),
            };
            if tally.count > 1 {
                let more = counted(tally.count - 1, "more time");
                text += &format!("; this fault is injected {more}, last at {}", self.at(tally.last));
            }
            self.add_first(Part::Event, tally.first, text);
        }
    }

    /// Returns the longest part of `range` in which one fault is active, or all of it if no fault covers a third of it.
    pub(super) fn during_fault(&self, range: &Range<usize>) -> Range<usize> {
        let log = self.log;
        let overlap = |(start, end): (Time, Time)| {
            let own = log.between(Time(start.0 + 1), Time(end.0.saturating_sub(1)));
            own.start.max(range.start)..own.end.min(range.end)
        };
        let longest = log.faults().map(overlap).max_by_key(ExactSizeIterator::len);
        longest.filter(|overlap| overlap.len() * 3 >= range.len()).unwrap_or(range.clone())
    }

    /// Returns whether the end of a process at `down` loses the data that it has not synced.
    pub(super) fn loses_unsynced(&self, down: usize) -> bool {
        let injection = self
            .log
            .cause(down)
            .and_then(|cause| self.log.chain(cause).into_iter().find_map(|link| self.injection(link)));
        let line = injection.and_then(|injection| self.scenario.faults.get(injection.line));
        line.is_some_and(|line| {
            matches!(line.fault, Fault::Crash(Crash::LoseUnsynced | Crash::Torn | Crash::Wipe))
        })
    }
}

fn errors(nodes: &[String], share: Ratio, until: Option<Time>) -> String {
    let returns = if nodes.len() == 1 { "returns" } else { "return" };
    format!("{} {returns} errors for {share} of requests{}", steps::names(nodes), end(until))
}

fn end(until: Option<Time>) -> String {
    until.map_or_else(String::new, |until| format!(", until {}", steps::at(until)))
}

fn slowdown(nodes: &str, factor: f64, extra: SimDuration, until: Option<Time>) -> String {
    let factor = (factor != 1.0).then(|| format!("work takes {} times as long", short(factor)));
    let extra = (extra > SimDuration::ZERO).then(|| format!("each handler takes {} more", span(extra)));
    let effects: Vec<String> = factor.into_iter().chain(extra).collect();
    format!("the CPU of {nodes} slows down: {}{}", effects.join(", and "), end(until))
}
