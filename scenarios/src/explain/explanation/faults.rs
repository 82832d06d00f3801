//! The faults and the platform's actions in a story, and the trials that remove or replace a fault.

use std::collections::BTreeSet;

use checks::__private::findings::{self, Finding, Kind};
use sim_core::__private::{Change, DropReason, Fault, PlannedFault, ProcessEvent};
use sim_core::{Crash, SimDuration, Time};

use super::failure::TrialResult;
use super::index::{Event, Line, grouped, whos};
use super::phrases::{at, counted, during, names};
use super::story::{Rank, Story};
use super::trials::{Tested, remove_line};

/// Maximum number of injections to test, of faults in a story, and of kinds of action.
const TESTED_MAX: usize = 14;
const TOLD_MAX: usize = 3;
const ACTIONS_MAX: usize = 4;

pub fn is_crash(fault: &Fault) -> bool {
    matches!(fault, Fault::Crash(_) | Fault::Restart)
}

impl<'a> Story<'a> {
    /// Returns the time at which an injection ends.
    fn end_of(&self, injection: usize) -> Time {
        let (fault, lasts) = (&self.record.faults[injection], self.trials.planned(injection).is_some());
        fault.until.unwrap_or(if lasts { self.record.ended } else { fault.at })
    }

    /// Returns the injections up to the failure that have an effect, latest first.
    pub fn injections(&self) -> Vec<usize> {
        let counts = |index: &usize| {
            let (fault, change) = (&self.record.faults[*index], self.trials.intervention(*index));
            fault.at <= self.subject.until
                && fault.no_effect.is_none()
                && !matches!(change, Some(Change::Reseed { .. }))
        };
        (0..self.record.faults.len()).rev().filter(counts).collect()
    }

    /// Returns the time at which the last fault of the run ends.
    pub fn healed(&self) -> Option<Time> {
        let effective =
            (0..self.record.faults.len()).filter(|index| self.record.faults[*index].no_effect.is_none());
        effective.map(|index| self.end_of(index)).max()
    }

    /// Returns the longest part of `lines` in which one fault is active, or all of them if no fault covers a third.
    pub fn during_fault(&self, lines: &'a [Line]) -> &'a [Line] {
        let overlap = |index: usize| {
            let rest = &lines[lines.partition_point(|line| line.at <= self.record.faults[index].at)..];
            &rest[..rest.partition_point(|line| line.at < self.end_of(index))]
        };
        let longest = self.injections().into_iter().map(overlap).max_by_key(|part| part.len());
        longest.filter(|part| part.len() * 3 >= lines.len()).unwrap_or(lines)
    }

    /// Returns the injections that are of the kind, and at the time, to have caused a loss or the end of a process.
    pub fn faults_behind(&self, harm: &Line) -> Vec<usize> {
        let fits = |index: &usize| {
            let fault = &self.record.faults[*index];
            let is_of_kind = match (self.trials.planned(*index), harm.event) {
                (None, event) => {
                    event == Event::Lost(Some(DropReason::ByChange))
                        && self.message_of(*index) == self.run.cause(harm)
                }
                (Some(Fault::Partition { .. }), event) => {
                    let mut sides = self
                        .record
                        .parted
                        .iter()
                        .filter(|own| own.fault == *index)
                        .flat_map(|own| &own.groups);
                    event == Event::Lost(Some(DropReason::Blocked))
                        && !sides.any(|side| side.contains(&harm.who.id) && side.contains(&harm.peer.id))
                }
                (Some(planned), Event::Lost(Some(reason))) => {
                    let is_on_link =
                        [&harm.who, &harm.peer].iter().any(|end| fault.targets.contains(&end.id));
                    planned.affects_links() && is_on_link && reason != DropReason::Blocked
                }
                (Some(planned), _) => is_crash(planned) && fault.targets.contains(&harm.who.id),
            };
            is_of_kind && (fault.at..=self.end_of(*index)).contains(&harm.at)
        };
        self.injections().into_iter().filter(fits).collect()
    }

    /// Returns `n0 loses power at 1.000 s` for the end of a process, in the words of its fault.
    pub fn goes_down(&self, down: &Line) -> String {
        let fault = self
            .faults_behind(down)
            .first()
            .filter(|_| down.event == Event::Life(ProcessEvent::Crashed))
            .copied();
        let text = fault.and_then(|index| findings::fault_on(self.record, index, down.who.id));
        format!("{} at {}", text.unwrap_or(format!("{} stops", down.who)), at(down.at))
    }

    /// Returns whether the end of a process loses the data that it has not synced. A program's files are real, and stay.
    pub fn loses_unsynced(&self, down: &Line) -> bool {
        let fault = self.faults_behind(down).first().and_then(|index| self.trials.planned(*index));
        matches!(fault, Some(Fault::Crash(Crash::LoseUnsynced | Crash::Torn) | Fault::Restart))
            && self.run.scenario.model.external().is_none_or(|model| model.has_servers())
    }

    pub fn restart_after(&self, down: &Line) -> Option<&'a Line> {
        self.run.after(down).iter().find(|line| line.event == Event::Boot && line.who == down.who)
    }

    /// Adds a fault that the failure needs as a cause, with `text` about its effect.
    pub fn add_needed_fault(&mut self, injection: usize, text: String, lines: &[&Line]) -> Option<()> {
        let tested = self.without(injection);
        self.told_faults.push(injection);
        self.push(Rank::Cause, self.fault(injection)?).dated().and(text, lines).proven(&tested);
        Some(())
    }

    /// Tests the faults behind a harm, which the story then lists.
    pub fn blame(&mut self, harm: &Line) -> Tested {
        let suspects = Vec::from_iter(self.faults_behind(harm).into_iter().take(TOLD_MAX));
        let tested = suspects
            .iter()
            .map(|index| self.without(*index))
            .find(|tested| tested.cures() || suspects.len() == 1);
        self.told_faults.extend(suspects);
        tested.unwrap_or(Tested::NOT)
    }

    /// Runs without one injection or, if that settles nothing, without all injections of its fault.
    pub fn without(&self, injection: usize) -> Tested {
        let alone = self.without_one(injection);
        if alone.result == TrialResult::Remains { alone } else { self.without_any(injection) }
    }

    /// Like [`Story::without`], also if other injections of the fault would suffice.
    pub fn without_any(&self, injection: usize) -> Tested {
        let alone = self.without_one(injection);
        if alone.cures() {
            return alone;
        }
        Some(self.without_series(injection)).filter(|all| all.result == TrialResult::Gone).unwrap_or(alone)
    }

    /// Returns the two wordings of a trial on an injection. In `condition`, `{}` stands for the injection.
    fn wordings(&self, injection: usize, condition: &str) -> [String; 2] {
        let noun = match self.trials.planned(injection) {
            Some(Fault::Partition { .. }) => "partition",
            Some(Fault::Pause) => "pause",
            Some(Fault::Crash(_)) => "crash",
            Some(_) => "fault",
            None => "intervention",
        };
        let Finding { at: begin, text, .. } = findings::fault(self.record, injection);
        let name = format!("the {noun} at {}", at(begin));
        [condition.replace("{}", &name), condition.replace("{}", &format!("{name} ({text})"))]
    }

    fn without_series(&self, injection: usize) -> Tested {
        let (trials, series) = (self.trials, self.trials.series(injection));
        let [short, long] = self.wordings(
            injection,
            if series.len() > 1 { "Without {} and its repetitions" } else { "Without {}" },
        );
        let first = &self.record.faults[series[0]];
        trials.on(&trials.base, [&short, &long], first.at, &|scenario| remove_line(scenario, first.line))
    }

    fn without_one(&self, injection: usize) -> Tested {
        let (trials, fault, series) =
            (self.trials, &self.record.faults[injection], self.trials.series(injection));
        let [short, long] = self.wordings(injection, "Without {}");
        // The links that a repeated fault cuts depend on its random draws. Ending one injection at once keeps the others.
        let is_alone = series.iter().all(|other| *other >= injection || self.end_of(*other) <= fault.at);
        if series.len() > 1
            && is_alone
            && trials
                .planned(injection)
                .is_some_and(|own| own.affects_links() || matches!(own, Fault::Partition { .. }))
        {
            let end =
                Change::End { fault: trials.base.fault_ids()[fault.line], at: SimDuration(fault.at.0 + 1) };
            return trials
                .on(&trials.base, [&short, &long], fault.at, &|scenario| scenario.changes.push(end.clone()));
        }
        let Some((base, line)) = trials.separated(injection) else { return Tested::NOT };
        trials.on(&base, [&short, &long], fault.at, &|scenario| remove_line(scenario, line))
    }

    /// Runs with another fault in place of one crash, or of all if there is no `injection`.
    pub fn instead(&self, injection: Option<usize>, from: Time, other: &Fault) -> Tested {
        let replace = |line: &mut PlannedFault| {
            if line.fault.is_momentary() && line.lasts.is_none() {
                *line = line.clone().lasting(SimDuration(1));
            }
            line.fault = other.clone();
        };
        let condition =
            if *other == Fault::Pause { "If {} is only a pause" } else { "If {} keeps unsynced writes" };
        let crashes = |index: &usize| self.trials.planned(*index).is_some_and(is_crash);
        let all: Vec<usize> = (0..self.record.faults.len()).filter(crashes).collect();
        let Some(injection) = injection.or((all.len() == 1).then(|| all[0])) else {
            return self.trials.with(&condition.replace("{}", "every crash"), from, &|scenario| {
                scenario.faults.iter_mut().filter(|line| is_crash(&line.fault)).for_each(replace);
            });
        };
        let Some((base, line)) = self.trials.separated(injection) else { return Tested::NOT };
        let [short, long] = self.wordings(injection, condition);
        self.trials.on(&base, [&short, &long], from, &|scenario| replace(&mut scenario.faults[line]))
    }

    /// Returns the send that an intervention concerns.
    pub fn message_of(&self, injection: usize) -> Option<&'a Line> {
        let (Change::Drop { from, to, kind, number }
        | Change::Delay { from, to, kind, number, .. }
        | Change::Deliver { from, to, kind, number, .. }
        | Change::Duplicate { from, to, kind, number, .. }) = self.trials.intervention(injection)?
        else {
            return None;
        };
        let at = self.record.faults[injection].at;
        self.run.during(at, at).iter().find(|sent| {
            matches!(sent.event, Event::Send { number: own, .. } if own == *number)
                && (&sent.who.name, &sent.peer.name, sent.name) == (from, to, kind)
        })
    }

    /// Returns the record's finding about an injection, with its end and its line of the trace.
    pub fn fault(&self, injection: usize) -> Option<Finding> {
        let (fault, mut finding) = (&self.record.faults[injection], findings::fault(self.record, injection));
        let (own, sent) = (self.run.injections.get(&(fault.line, fault.at)), self.message_of(injection));
        let near = sent.or(self.run.during(fault.at, fault.at).first());
        finding.events.push(own.copied().or(near.map(|line| line.id))?);
        finding.text.extend(
            fault.until.filter(|until| *until > fault.at).map(|until| format!(", until {}", at(until))),
        );
        finding.text.extend(sent.map(|sent| format!(": {sent}")));
        Some(finding)
    }

    /// Adds the faults that findings rest on. Tests the others, and adds those that the failure needs or may need.
    pub fn add_faults(&mut self) {
        let (faults, subject, mut lines) = (&self.record.faults, self.subject, BTreeSet::new());
        let told = Vec::from_iter(self.told_faults.iter().filter_map(|index| self.fault(*index)));
        told.into_iter().for_each(|finding| _ = self.push(Rank::Key, finding));
        let mut others = self.injections();
        others.retain(|index| !self.told_faults.contains(index));
        // Those that are closest to the start of the trouble come first.
        others.sort_by_key(|index| {
            (self.end_of(*index) < subject.since, faults[*index].at.since(subject.since))
        });
        // A check of the whole run is seldom decided by one injection of many.
        others.retain(|index| !subject.is_aggregate() || lines.insert(faults[*index].line));
        let mut lines = BTreeSet::from_iter(self.told_faults.iter().map(|index| faults[*index].line));
        let (is_proven, mut needed, mut listed) =
            (self.drafts.iter().any(|draft| !draft.finding.trials.is_empty()), 0, 0);
        let (is_unexplained, is_open) =
            (self.below(1) == Rank::Cause, !is_proven && self.told_faults.is_empty());
        for injection in others.into_iter().take(if is_proven { TOLD_MAX } else { TESTED_MAX }) {
            let Some(mut finding) = self.fault(injection).filter(|_| needed < TOLD_MAX) else { continue };
            let (is_first, series) = (lines.insert(faults[injection].line), self.trials.series(injection));
            let tested = match (subject.is_aggregate(), is_first) {
                (true, _) => self.without_series(injection),
                (_, true) => self.without_any(injection),
                _ => self.without_one(injection),
            };
            if subject.is_aggregate() && series.len() > 1 {
                finding.text += &format!("; this fault is injected {} in all", counted(series.len(), "time"));
            }
            if tested.result == TrialResult::Gone {
                // Any change ends a failure that needs exact timing, so the trial alone does not make a cause.
                let is_robust = || match subject.is_aggregate() {
                    true => self.trials.is_likely_after(finding.at) || self.trials.is_exhausted.get(),
                    false => self.trials.is_decisive(&tested, finding.at),
                };
                let is_cause = !is_proven && (is_unexplained || is_robust());
                let draft = self.push(if is_cause { Rank::Cause } else { Rank::Event }, finding);
                _ = is_cause.then(|| draft.dated().proven(&tested));
                if subject.is_aggregate() {
                    self.drafts.rotate_right(1);
                }
                needed += 1;
            } else if is_first
                && listed < TOLD_MAX
                && (subject.is_aggregate() && needed == 0 || is_open && !tested.refutes())
            {
                self.push(if subject.is_aggregate() { Rank::Key } else { Rank::Detail }, finding);
                listed += 1;
            }
        }
    }

    /// Adds the platform's actions up to the failure, unless a cause cites them.
    pub fn add_actions(&mut self) {
        self.add_actions_in(Rank::Event, self.past(), &|_| true);
    }

    /// Adds the actions among `lines` that `counts` selects, one finding for each kind.
    pub fn add_actions_in(&mut self, rank: Rank, lines: &'a [Line], counts: &dyn Fn(&Line) -> bool) {
        let run = self.run;
        let told = self.drafts.iter().filter(|draft| draft.finding.kind == Kind::Action);
        let told = Vec::from_iter(told.filter_map(|draft| Some(run.line(draft.finding.events[0])?.hop())));
        let is_action = |line: &&Line| line.is_mark() && run.terminology.action_of(line.name).is_some();
        let actions = Vec::from_iter(
            lines.iter().filter(is_action).filter(|line| counts(line) && !told.contains(&line.hop())),
        );
        for (position, group) in grouped(&actions, &Line::hop).iter().take(ACTIONS_MAX).enumerate() {
            let (who, action) = (&group[0].who, run.terminology.action_of(group[0].name).unwrap_or_default());
            let rank = if position < 2 { rank } else { rank.max(Rank::Key) };
            let draft = self.add(rank, Kind::Action, format!("{who} {action}"), group).dated();
            if group.len() > 1 {
                draft.and(format!(". That happens {}, on {}", during(group), names(whos(group))), &[]);
            }
            if position == 0
                && rank == Rank::Cause
                && let Some(before) = run.before(group[0]).iter().rfind(|line| line.at < group[0].at)
            {
                self.add_work(before, &[who]);
            }
        }
    }
}
