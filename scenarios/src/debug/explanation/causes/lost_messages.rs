//! The fact that the messages which would have carried a write to other nodes were lost.

use std::collections::BTreeMap;

use sim_core::__private::{DropReason, Fault};

use super::CURED;
use super::faults::FaultTests;
use crate::debug::explanation::draft::{Rank, Source};
use crate::debug::explanation::explainer::Explainer;
use crate::debug::explanation::handling::{Handling, first_to_each};
use crate::debug::explanation::index::{Event, Line};
use crate::debug::explanation::steps::{at, loss_reason, names, quoted};

impl<'a> Explainer<'a> {
    /// Returns the messages by which a write spreads, one for each receiver.
    ///
    /// A node may send nothing at once, or nothing to a node that is silent. The last earlier message to that node then
    /// stands for the write, if it was lost and no later one arrived before line `by`.
    pub(super) fn carriers(&self, write: &Handling<'a>, by: u64) -> Vec<&'a Line> {
        let (run, mut carriers, Some(request)) = (self.run, write.onward(), write.request) else {
            return Vec::new();
        };
        let is_own = |line: &&Line| line.is_send() && line.who == request.who;
        let earlier = || run.between(0, request.id).iter().rev().filter(is_own);
        let mut counts: BTreeMap<Option<&str>, u64> = BTreeMap::new();
        earlier().for_each(|line| *counts.entry(line.kind()).or_default() += 1);
        let usual = counts.into_iter().max_by_key(|(_, count)| *count).and_then(|(kind, _)| kind);
        let kind = carriers.first().map_or(usual, |line| line.kind());
        for last in first_to_each(earlier().filter(|line| line.kind() == kind)) {
            let is_on_link = |line: &&Line| is_own(line) && line.peer == last.peer && line.kind() == kind;
            let mut later = run.between(request.id, by).iter().filter(is_on_link);
            let is_silent = !later.any(|line| run.arrival(line).is_some_and(|arrival| arrival.id < by));
            if is_silent && self.loss_of(last).is_some() && carriers.iter().all(|sent| sent.peer != last.peer)
            {
                carriers.push(last);
            }
        }
        carriers
    }

    fn loss_of(&self, sent: &Line) -> Option<(&'a Line, Option<DropReason>)> {
        let fate = self.run.fate(sent)?;
        if let Event::Lost(reason) = fate.event { Some((fate, reason)) } else { None }
    }

    /// Adds that the carriers `lost` of a write did not arrive, with the fault that the failure needs for that.
    pub(super) fn add_lost(
        &mut self,
        write: &Handling<'a>,
        read: Option<&Handling<'a>>,
        lost: &[&'a Line],
        faults: &FaultTests,
    ) {
        let Some((first, (loss, reason))) =
            lost.first().and_then(|first| Some((*first, self.loss_of(first)?)))
        else {
            return;
        };
        let receivers: Vec<&str> = lost.iter().map(|sent| sent.peer.as_str()).collect();
        let (them, pronoun) = (names(&receivers), if receivers.len() == 1 { "it" } else { "them" });
        let is_on_link = |line: &&Line| {
            line.is_send()
                && line.who == first.who
                && line.kind() == first.kind()
                && receivers.contains(&line.peer.as_str())
        };
        let is_lost = |line: &&Line| self.loss_of(line).is_some();
        let before: Vec<&Line> =
            self.run.between(0, first.id).iter().rev().filter(is_on_link).take_while(is_lost).collect();
        let after: Vec<&Line> =
            self.run.between(first.id, u64::MAX).iter().filter(is_on_link).take_while(is_lost).collect();
        let (count, begin, end) =
            (before.len() + after.len(), before.last().unwrap_or(&first), after.last().unwrap_or(&first));
        let what = if count > lost.len() {
            format!(
                "{count} {} messages in a row from {} to {pronoun} are lost between {} and {}",
                quoted(first.kind().unwrap_or_default()),
                first.who,
                at(begin.at),
                at(end.at)
            )
        } else {
            format!("{} from {} is lost at {}", quoted(&first.text), first.who, at(loss.at))
        };
        let verb = if receivers.len() == 1 { "does" } else { "do" };
        let mut text =
            format!("{them} {verb} not receive {}: {what}, because {}.", write.call, loss_reason(reason));
        if let Some(request) = write.request.filter(|request| end.id < request.id) {
            text += &format!(
                " No later one has arrived when {} gets the write, at {}.",
                request.who,
                at(request.at)
            );
        }
        if let Some(reply) = read.and_then(|read| read.reply) {
            let relying = if receivers.contains(&reply.who.as_str()) {
                String::new()
            } else {
                format!(", relying on {them}")
            };
            text += &format!(" {} still answers the read at {}{relying}.", reply.who, at(reply.at));
        }
        if let Some(injection) =
            faults.needed.iter().copied().find(|index| self.explains_loss(*index, loss, reason))
        {
            let is_partition = matches!(self.trials.planned(injection), Some(Fault::Partition { .. }));
            let noun = if is_partition { "partition" } else { "fault" };
            text += &format!(" Without {}, {CURED}.", faults.phrase(injection, noun));
            self.told_faults.insert(injection);
        } else {
            self.add_faults_behind(loss, reason);
        }
        let evidence: Vec<&Line> = lost.iter().filter_map(|sent| self.run.fate(sent)).collect();
        self.add_mechanism(loss, text, &evidence);
    }

    /// Adds the latest faults that can have caused a loss as events. If they overlap, the failure needs neither alone.
    fn add_faults_behind(&mut self, loss: &Line, reason: Option<DropReason>) {
        const TOLD_MAX: usize = 2;
        let fitting =
            (0..self.record.faults.len()).rev().filter(|index| self.explains_loss(*index, loss, reason));
        for injection in fitting.take(TOLD_MAX).collect::<Vec<_>>() {
            if let Some(line) = self.line_of(injection) {
                self.drafts.add((Source::Engine, Rank::Key), line, self.fault_text(injection), &[]);
            }
        }
    }

    /// Returns whether a fault is of the kind, and at the time, to have caused a loss.
    fn explains_loss(&self, injection: usize, loss: &Line, reason: Option<DropReason>) -> bool {
        let fault = &self.record.faults[injection];
        let fits = self.trials.planned(injection).is_some_and(|planned| match planned {
            Fault::Partition { .. } => reason == Some(DropReason::Blocked),
            Fault::Crash(_) | Fault::Restart => reason.is_none() && self.targets(injection, &loss.who),
            _ => planned.affects_links() && !matches!(reason, None | Some(DropReason::Blocked)),
        });
        fits && fault.at <= loss.at && fault.until.is_none_or(|until| loss.at <= until)
    }
}
