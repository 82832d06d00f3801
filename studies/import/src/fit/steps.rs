//! Builds the steps of a route from its flows.
//!
//! Each flow has a cursor: the time up to which the steps so far account for it.

use std::collections::BTreeSet;

use sim_core::types::number::{counted, duration, whole};

use super::flow::{Attempts, Burst, Flow, Slot};
use super::order::{Split, split};
use super::{Fitter, distribution};
use crate::scenario::yaml::Yaml;
use crate::scenario::{Line, Step, for_each_step};
use crate::statistics::Moments;

pub(super) struct Builder<'a> {
    fitter: &'a Fitter<'a>,
    flows: &'a [Flow<'a>],
    cursors: Vec<i64>,
    /// Number of parallel branches around the current step. Within one, a pause is no own time of the request.
    branches: u32,
    /// Mean time in nanoseconds below which a step is left out.
    negligible: f64,
}

impl<'a> Builder<'a> {
    /// Returns the steps that describe the flows.
    pub(super) fn build(fitter: &'a Fitter<'a>, flows: &'a [Flow<'a>]) -> Vec<Line> {
        let own: Vec<i64> = flows.iter().map(|flow| flow.own_time(flow.start, flow.request.end)).collect();
        let cursors = flows.iter().map(|flow| flow.start).collect();
        let mut builder =
            Builder { fitter, flows, cursors, branches: 0, negligible: Moments::of(&own).mean() * 0.004 };
        let slots: BTreeSet<Slot> =
            flows.iter().flat_map(|flow| &flow.bursts).map(|burst| burst.slot).collect();
        let all: Vec<usize> = (0..flows.len()).collect();
        let mut lines = builder.sequence(&all, &slots.into_iter().collect::<Vec<_>>());
        lines.extend(builder.work_until_next(&all));
        lines
    }

    /// Returns the steps from the cursors to the end of the last of `slots`.
    fn sequence(&mut self, members: &[usize], slots: &[Slot]) -> Vec<Line> {
        let slots: Vec<Slot> =
            slots.iter().copied().filter(|slot| !self.having(members, &[*slot]).is_empty()).collect();
        let blocks = match (slots.len() > 1).then(|| self.split(members, &slots)) {
            Some(Split::Series(blocks)) => blocks,
            _ => Vec::from_iter((!slots.is_empty()).then_some(slots)),
        };
        let (mut lines, mut rest) = (Vec::new(), &blocks[..]);
        // The slots of the latest block that all flows have, and the index of its first line.
        let mut previous: Option<(&[Slot], usize)> = None;
        while let Some(block) = rest.first() {
            let with = self.having(members, block);
            let lacks = |member: &usize| with.binary_search(member).is_err() && self.goes_on(*member);
            let without: Vec<usize> = members.iter().copied().filter(lacks).collect();
            if without.is_empty() {
                previous = Some((block, lines.len()));
                lines.extend(self.block(&with, block));
                rest = &rest[1..];
                continue;
            }
            // The following blocks that occur only with this one share its condition.
            let depends = |next: &&Vec<Slot>| self.having(&without, next).is_empty();
            let (own, later) = rest.split_at(1 + rest[1..].iter().take_while(depends).count());
            match previous.take().filter(|(slots, _)| self.follows_failure(&with, &without, slots)) {
                Some((_, first)) => {
                    let line = self.fallback(lines.split_off(first), &with, &own.concat());
                    lines.push(line);
                }
                None => lines.extend(self.optional(&with, &without, &own.concat())),
            }
            rest = later;
        }
        lines
    }

    /// Returns whether the flows `with` are those in which a call of `slots` failed.
    fn follows_failure(&self, with: &[usize], without: &[usize], slots: &[Slot]) -> bool {
        let has_failed = |member: &&usize| {
            let bursts = slots.iter().filter_map(|slot| self.flows[**member].burst(*slot));
            bursts.flat_map(|burst| &burst.calls).any(Attempts::failed)
        };
        let (followed, ignored) =
            (with.iter().filter(has_failed).count(), without.iter().filter(has_failed).count());
        10 * followed >= 9 * with.len().max(3) && 10 * ignored <= followed
    }

    /// Returns the step that runs `first`, and after a failure the calls of `slots`.
    fn fallback(&mut self, mut first: Vec<Line>, members: &[usize], slots: &[Slot]) -> Line {
        for_each_step(&mut first, &mut |line| {
            if let Step::Call(edge) | Step::Spread(_, edge) = &mut line.step {
                edge.settings.retain(|setting| setting.key != "optional");
            }
        });
        let comment = format!("{} fell back after a failed call", counted(members.len() as u64, "request"));
        Step::Try([first, self.sequence(members, slots)]).because(comment)
    }

    /// Returns the steps for slots that only the flows `with` have.
    fn optional(&mut self, with: &[usize], without: &[usize], slots: &[Slot]) -> Vec<Line> {
        let leads: Vec<i64> =
            with.iter().map(|member| self.pause(*member, self.start_of(*member, slots))).collect();
        let others: Vec<i64> =
            without.iter().map(|member| self.pause(*member, self.next_start(*member))).collect();
        let (lead, other) = (Moments::of(&leads), Moments::of(&others));
        let is_same =
            (lead.mean() - other.mean()).abs() <= (2.0 * lead.error_beside(&other)).max(0.03 * lead.mean());
        let has_own_work = self.branches == 0 && lead.mean() > self.negligible;
        let mut lines = Vec::new();
        if has_own_work && is_same {
            lines.extend(self.work(&[with, without].concat(), &[leads, others].concat()));
            with.iter().for_each(|member| self.cursors[*member] = self.start_of(*member, slots));
            without.iter().for_each(|member| self.cursors[*member] = self.next_start(*member));
        }
        let (mut taken, mut skipped) = (self.sequence(with, slots), None);
        if has_own_work {
            taken.extend(self.work_until_next(with));
            skipped = self.work_until_next(without);
        }
        let share = with.len() as f64 / (with.len() + without.len()) as f64;
        let step = match skipped {
            None => Step::Maybe(share, taken),
            Some(work) => Step::OneOf(vec![(100.0 * share, taken), (100.0 * (1.0 - share), vec![work])]),
        };
        let total = counted((with.len() + without.len()) as u64, "request");
        lines.push(step.because(format!("{} of {total}", whole(with.len() as u64))));
        lines
    }

    /// Returns the steps for slots that no cut divides. Each flow has at least one of them.
    fn block(&mut self, members: &[usize], slots: &[Slot]) -> Vec<Line> {
        let division = (slots.len() > 1).then(|| self.split(members, slots));
        if let Some(Split::Exclusive(groups)) = &division {
            let choice = |group: &Vec<Slot>| {
                let own = self.having(members, group);
                let mut lines = self.sequence(&own, group);
                lines.extend((self.branches == 0).then(|| self.work_until_next(&own)).flatten());
                (100.0 * own.len() as f64 / members.len() as f64, lines)
            };
            let comment = format!("percentages of {}", counted(members.len() as u64, "request"));
            return vec![Step::OneOf(groups.iter().map(choice).collect()).because(comment)];
        }
        if let Some(Split::Series(_)) = division {
            return self.sequence(members, slots);
        }
        let mut lines =
            Vec::from_iter(self.work_until(members, |builder, member| builder.start_of(member, slots)));
        match division {
            Some(Split::Parallel(groups)) => lines.push(self.parallel(members, &groups)),
            _ => {
                let bursts =
                    members.iter().filter_map(|member| Some((*member, self.flows[*member].burst(slots[0])?)));
                let bursts: Vec<(usize, &Burst<'_>)> = bursts.collect();
                bursts
                    .iter()
                    .for_each(|(member, burst)| self.cursors[*member] = self.cursors[*member].max(burst.end));
                let bursts: Vec<_> =
                    bursts.into_iter().map(|(member, burst)| (&self.flows[member], burst)).collect();
                lines.extend(self.fitter.burst(slots[0].target, &bursts, self.negligible));
            }
        }
        lines
    }

    fn parallel(&mut self, members: &[usize], groups: &[Vec<Slot>]) -> Line {
        let (start, mut end) = (self.cursors.clone(), self.cursors.clone());
        self.branches += 1;
        let mut branches = Vec::new();
        for group in groups {
            self.cursors.clone_from(&start);
            branches.push(self.sequence(members, group));
            end.iter_mut().zip(&self.cursors).for_each(|(end, cursor)| *end = *cursor.max(end));
        }
        self.branches -= 1;
        self.cursors = end;
        Step::Parallel(branches).because("these calls overlap")
    }

    fn split(&self, members: &[usize], slots: &[Slot]) -> Split {
        split(&members.iter().map(|member| &self.flows[*member]).collect::<Vec<_>>(), slots)
    }

    fn having(&self, members: &[usize], slots: &[Slot]) -> Vec<usize> {
        let has = |member: &usize| self.flows[*member].bursts.iter().any(|burst| slots.contains(&burst.slot));
        members.iter().copied().filter(has).collect()
    }

    /// Returns whether a flow shows what comes after its cursor. One that a failed call ended does not.
    fn goes_on(&self, member: usize) -> bool {
        let flow = &self.flows[member];
        !flow.is_cut_short() || flow.bursts.iter().any(|burst| burst.start >= self.cursors[member])
    }

    fn start_of(&self, member: usize, slots: &[Slot]) -> i64 {
        let first = self.flows[member].bursts.iter().find(|burst| slots.contains(&burst.slot));
        first.map_or(i64::MIN, |burst| burst.start).max(self.cursors[member])
    }

    /// Returns the start of the flow's next call, or the end of its request.
    fn next_start(&self, member: usize) -> i64 {
        let (flow, cursor) = (&self.flows[member], self.cursors[member]);
        let next = flow
            .bursts
            .iter()
            .find(|burst| burst.start > cursor || (burst.start == cursor && burst.end > cursor));
        next.map_or(flow.request.end, |burst| burst.start).max(cursor)
    }

    fn pause(&self, member: usize, until: i64) -> i64 {
        let cursor = self.cursors[member];
        if self.branches > 0 { (until - cursor).max(0) } else { self.flows[member].own_time(cursor, until) }
    }

    fn work_until_next(&mut self, members: &[usize]) -> Option<Line> {
        let complete: Vec<usize> = members.iter().copied().filter(|member| self.goes_on(*member)).collect();
        self.work_until(&complete, Builder::next_start)
    }

    /// Moves the cursors to `until`, and returns the step for the time on the way.
    fn work_until(&mut self, members: &[usize], until: impl Fn(&Builder<'a>, usize) -> i64) -> Option<Line> {
        let advance = |member: &usize| {
            let end = until(self, *member);
            let pause = self.pause(*member, end);
            self.cursors[*member] = end;
            pause
        };
        let pauses: Vec<i64> = members.iter().map(advance).collect();
        self.work(members, &pauses)
    }

    /// Returns the step for a time, of which each member has one sample.
    fn work(&self, members: &[usize], samples: &[i64]) -> Option<Line> {
        let step = if self.branches > 0 { Step::Io } else { Step::Work };
        let half = |is_heavy: bool| -> Vec<i64> {
            let own = members
                .iter()
                .zip(samples)
                .filter(|(member, _)| self.flows[**member].is_heavy == Some(is_heavy));
            own.map(|(_, sample)| *sample).collect()
        };
        let (heavy, light) = (half(true), half(false));
        // The key selects each half equally often, so the samples must divide in the same way.
        let is_even = 100 * heavy.len().min(light.len()) >= 47 * samples.len().max(100);
        if !is_even
            || Moments::of(&heavy).mean() - Moments::of(&light).mean() < self.fitter.classes.difference_min
        {
            return time_step(step, samples, self.negligible);
        }
        let [heavy, light] = [heavy, light].map(|samples| Vec::from_iter(time_step(step, &samples, 0.0)));
        Some(
            Step::Halves([heavy, light])
                .because("the heavier half of the requests, the same in all services"),
        )
    }
}

/// Returns a step that takes the time of `samples`, unless their mean is at most `negligible`.
pub(super) fn time_step(step: fn(Yaml) -> Step, samples: &[i64], negligible: f64) -> Option<Line> {
    let mean = Moments::of(samples).mean();
    let comment = || format!("{}, mean {}", counted(samples.len() as u64, "sample"), duration(mean));
    (mean > negligible.max(1.0)).then(|| step(distribution::times(samples)).because(comment()))
}
