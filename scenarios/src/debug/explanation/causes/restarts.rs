//! The fact that a node came back from a crash with an older state than it had shown to others, or from a
//! damaged disk.

use std::collections::BTreeMap;

use sim_core::__private::{Fault, ProcessEvent};
use sim_core::{Crash, Time};

use super::faults::FaultTests;
use super::{CURED, proof, question_of};
use crate::debug::explanation::explainer::Explainer;
use crate::debug::explanation::index::{Event, Line};
use crate::debug::explanation::steps::{at, quoted};
use crate::debug::explanation::trials::Trial;

/// Maximum number of crashes to examine, from the latest.
const EXAMINED_MAX: usize = 32;
/// Maximum number of crashes to test.
const TESTED_MAX: usize = 3;

/// The lines of one node before a crash and after its restart.
struct Lives<'a> {
    before: Vec<&'a Line>,
    crash: &'a Line,
    /// The first line is the boot.
    after: Vec<&'a Line>,
}

/// A sentence about forgotten state, and the lines that show it.
type Sign<'a> = (String, Vec<&'a Line>);

impl<'a> Explainer<'a> {
    pub(super) fn add_forgotten_state(&mut self) {
        let mut found = Vec::new();
        for (injection, crash) in self.crashes().into_iter().take(EXAMINED_MAX) {
            let lives = self.lives(crash);
            if self.told_faults.contains(&injection)
                || lives.after.first().is_none_or(|boot| self.damage_before(boot).is_some())
            {
                continue;
            }
            let signs = [self.unwritten_write(&lives), self.same_answer(&lives), self.older_epoch(&lives)];
            found.extend(
                signs.into_iter().enumerate().find_map(|(rank, sign)| Some((rank, injection, crash, sign?))),
            );
        }
        found.sort_by_key(|(rank, ..)| *rank);
        let trials = self.trials;
        let all: Vec<usize> = self.crashes().into_iter().map(|(injection, _)| injection).collect();

        let mut separate =
            found.iter().take(TESTED_MAX).filter(|(_, injection, ..)| trials.is_separate(*injection));
        let alone = separate.find_map(|one| Some((one, self.proof_by_pause(one.1, one.2)?)));
        // Other crashes may cause failures of their own.
        let together = || {
            let first = found.first().filter(|first| all.len() > 1 || !trials.is_separate(first.1))?;
            Some((first, proof(self.pausing(&all, first.2), "If nodes only pause and keep their memory")?))
        };
        let Some(((_, injection, crash, (sign, evidence)), proof)) = alone.or_else(together) else { return };
        let keeping = Fault::Crash(Crash::KeepAll);
        let disk = match trials.planned(*injection) {
            Some(Fault::Crash(Crash::Wipe)) => " The crash wipes its disk.",
            Some(fault)
                if *fault == keeping
                    || trials.remains(&|scenario| trials.replace(scenario, &all, &keeping)) =>
            {
                " Keeping unsynced writes does not help: it does not write this state, or does not read it back."
            }
            _ => "",
        };
        self.add_mechanism(crash, format!("{sign}{disk}{proof}"), evidence);
        self.told_faults.insert(*injection);
    }

    /// Runs with pauses in place of the crashes behind `injections`.
    fn pausing(&self, injections: &[usize], crash: &Line) -> Trial {
        self.trials.with(crash.at, &|scenario| self.trials.replace(scenario, injections, &Fault::Pause))
    }

    /// Returns the sentence about a run with a pause in place of a crash, or `None` if the failure remains.
    pub(in crate::debug::explanation) fn proof_by_pause(
        &self,
        injection: usize,
        crash: &Line,
    ) -> Option<String> {
        let condition = if self.trials.is_separate(injection) {
            "If it only pauses and keeps its memory"
        } else {
            "If nodes only pause and keep their memory"
        };
        proof(self.pausing(&[injection], crash), condition)
    }

    /// Returns the latest fault that changed a node's disk since its previous boot.
    fn damage_before(&self, boot: &Line) -> Option<usize> {
        let previous = self
            .run
            .between(0, boot.id)
            .iter()
            .rfind(|line| line.event == Event::Boot && line.who == boot.who);
        let times = previous.map_or(Time::ZERO, |line| line.at)..=boot.at;
        (0..self.record.faults.len()).rfind(|index| {
            let damages = self
                .trials
                .planned(*index)
                .is_some_and(|fault| fault.destroys_data() && !matches!(fault, Fault::Crash(_)));
            damages && times.contains(&self.record.faults[*index].at) && self.targets(*index, &boot.who)
        })
    }

    /// Adds that a node booted from a damaged disk and went on, if the failure needs the damage.
    pub(super) fn add_damaged_disk(&mut self, faults: &FaultTests) {
        let boots = self.past().iter().rev().filter(|line| line.event == Event::Boot && line.at > Time::ZERO);
        let mut damaged = boots.take(EXAMINED_MAX).filter_map(|boot| Some((boot, self.damage_before(boot)?)));
        let Some((boot, injection)) = damaged.find(|(_, injection)| faults.needed.contains(injection)) else {
            return;
        };
        let halt = Event::Life(ProcessEvent::Halted);
        if self.run.during(boot.at, boot.at).iter().any(|line| line.event == halt && line.who == boot.who) {
            return;
        }
        let text = format!(
            "At {}, {}. {} restarts from that disk at {}, and does not halt. Without {}, {CURED}.",
            at(self.record.faults[injection].at),
            self.fault_text(injection),
            boot.who,
            at(boot.at),
            faults.phrase(injection, "damage")
        );
        self.add_mechanism(boot, text, self.line_of(injection).as_slice());
        self.told_faults.insert(injection);
    }

    fn lives(&self, crash: &'a Line) -> Lives<'a> {
        let is_own = |line: &&Line| line.who == crash.who;
        let before = self.run.between(0, crash.id).iter().rev().filter(is_own);
        let mut before: Vec<&Line> =
            before.take_while(|line| line.event != Event::Life(ProcessEvent::Up)).collect();
        before.reverse();
        let after =
            self.run.between(crash.id + 1, u64::MAX).iter().take_while(|line| line.at <= self.subject.until);
        let after = after.filter(is_own).skip_while(|line| line.event != Event::Boot);
        Lives {
            before,
            crash,
            after: after.take_while(|line| line.event != Event::Life(ProcessEvent::Crashed)).collect(),
        }
    }

    /// The node acknowledged the missed write, and was not seen to write or sync from then until the crash.
    fn unwritten_write(&self, lives: &Lives<'a>) -> Option<Sign<'a>> {
        let write = self.handling(self.subject.missed)?;
        let (request, reply) = (write.request?, write.reply?);
        let mut since = lives.before.iter().skip_while(|line| line.id != request.id).peekable();
        if since.peek().is_none() || reply.id > lives.crash.id || since.any(|line| line.writes) {
            return None;
        }
        let text = format!(
            "{} acknowledges {} at {}, and crashes at {} before any sync. It restarts at {}.",
            reply.who,
            write.call,
            at(reply.at),
            at(lives.crash.at),
            at(lives.after[0].at)
        );
        Some((text, vec![request, write.end]))
    }

    /// The node gave an answer to one node only, and gives the same answer to another after the restart.
    fn same_answer(&self, lives: &Lives<'a>) -> Option<Sign<'a>> {
        let run = self.run;
        // An answer that went to two nodes within one life is not exclusive.
        let exclusive = |lines: &[&'a Line]| {
            let mut first: BTreeMap<&'a str, Option<&'a Line>> = BTreeMap::new();
            for line in lines.iter().filter(|line| line.is_send()) {
                let known = first.entry(&line.text).or_insert(Some(line));
                *known = known.filter(|known| known.peer == line.peer);
            }
            first
        };
        let (before, after) = (exclusive(&lives.before), exclusive(&lives.after));
        let pairs = after.iter().filter_map(|(text, again)| Some(((*before.get(text)?)?, (*again)?)));
        let is_answer = |line: &Line| run.arrival(line).is_some() && question_of(run, line).is_some();
        let (first, again) = pairs
            .filter(|(first, again)| first.peer != again.peer && is_answer(first) && is_answer(again))
            .filter(|(_, again)| self.is_decisive(again))
            .max_by_key(|(_, again)| again.id)
            .filter(|(_, again)| !self.is_shared_freely(again))?;
        let text = format!(
            "{} forgets an answer in a crash. It sends {} to {} at {}, restarts at {}, and sends the same to {} at {}.",
            first.who,
            quoted(&first.text),
            first.peer,
            at(first.at),
            at(lives.after[0].at),
            again.peer,
            at(again.at)
        );
        Some((
            text,
            [run.arrival(first), Some(lives.after[0]), run.arrival(again)].into_iter().flatten().collect(),
        ))
    }

    /// Returns whether the next status of an answer's receiver follows from such an answer. Without any status, it may.
    fn is_decisive(&self, answer: &Line) -> bool {
        let Some(arrival) = self.run.arrival(answer) else { return false };
        let is_status = |line: &&Line| line.who == arrival.who && line.status().is_some();
        match self.run.between(arrival.id, u64::MAX).iter().find(is_status) {
            // A node may store its new status before it reports it.
            Some(next) => self
                .run
                .causes(next)
                .find(|line| line.is_arrival())
                .is_some_and(|step| step.text == arrival.text),
            None => !self.past().iter().any(|line| is_status(&line)),
        }
    }

    /// Returns whether any node gives one answer of this form to two nodes without a crash in between, as with a refusal.
    fn is_shared_freely(&self, answer: &Line) -> bool {
        fn form(line: &Line) -> impl Iterator<Item = char> {
            line.text.chars().filter(|letter| !letter.is_ascii_digit())
        }
        let mut receivers: BTreeMap<&str, BTreeMap<&str, &str>> = BTreeMap::new();
        self.past().iter().any(|line| {
            if line.event == Event::Boot {
                receivers.remove(line.who.as_str());
            }
            line.is_send()
                && line.kind() == answer.kind()
                && form(line).eq(form(answer))
                && *receivers.entry(&line.who).or_default().entry(&line.text).or_insert(&line.peer)
                    != line.peer
        })
    }

    /// The node reports a lower epoch after the restart than the one in which it had sent a message.
    fn older_epoch(&self, lives: &Lives<'a>) -> Option<Sign<'a>> {
        let sent = *lives.before.iter().rfind(|line| line.is_send() && self.run.arrival(line).is_some())?;
        let shown = lives
            .before
            .iter()
            .rev()
            .filter(|line| line.cause <= sent.cause)
            .find_map(|line| line.status())?;
        let back = *lives.after.iter().find(|line| line.status().is_some())?;
        let now = back.status().filter(|now| now.epoch < shown.epoch)?;
        let text = format!(
            "{} comes back from a crash at {} with an older state than it had shown: as {} of term {}. As {} of term {}, it had sent {} to {}.",
            sent.who,
            at(lives.after[0].at),
            now.role,
            now.epoch,
            shown.role,
            shown.epoch,
            quoted(&sent.text),
            sent.peer
        );
        Some((text, self.run.arrival(sent).into_iter().chain([back]).collect()))
    }
}
