//! A node comes back from a crash with an older state than it had shown, from a damaged disk, or from a pause.

use std::collections::BTreeMap;

use checks::__private::findings::Kind;
use sim_core::__private::{Fault, ProcessEvent};
use sim_core::{Crash, Peer, Time, Value};

use super::question_of;
use crate::explain::explanation::failure::TrialResult;
use crate::explain::explanation::faults::is_crash;
use crate::explain::explanation::index::{Event, Line, grouped, peers};
use crate::explain::explanation::phrases::at;
use crate::explain::explanation::story::Story;
use crate::explain::explanation::trail::Trail;

/// Maximum number of crashes or pauses to examine, from the latest, and to test.
const EXAMINED_MAX: usize = 32;
const TESTED_MAX: usize = 3;

/// The lines of one node before a crash, and from its restart on.
struct Lives<'a> {
    before: Vec<&'a Line>,
    crash: &'a Line,
    after: Vec<&'a Line>,
}

/// A sentence about forgotten state, and the lines that show it.
type Sign<'a> = (String, Vec<&'a Line>);

impl<'a> Story<'a> {
    /// Returns the latest crashes that faults caused before the failure, each with its injection.
    pub(super) fn crashes(&self) -> Vec<(usize, &'a Line)> {
        let crashes =
            self.past().iter().rev().filter(|line| line.event == Event::Life(ProcessEvent::Crashed));
        crashes
            .filter_map(|crash| Some((*self.faults_behind(crash).first()?, crash)))
            .take(8 * EXAMINED_MAX)
            .collect()
    }

    pub(super) fn add_forgotten_state(&mut self) -> Option<()> {
        let mut found = Vec::new();
        for (injection, crash) in self.crashes().into_iter().take(EXAMINED_MAX) {
            let is_open = |lives: &Lives<'_>| {
                !self.told_faults.contains(&injection) && self.damage_before(lives.after[0]).is_none()
            };
            let Some(lives) = self.lives(crash).filter(is_open) else { continue };
            let signs = [
                self.unwritten_write(&lives),
                self.same_answer(&lives),
                self.older_epoch(&lives),
                self.same_reply(&lives),
            ];
            found.extend(
                signs.into_iter().enumerate().find_map(|(rank, sign)| Some((rank, injection, crash, sign?))),
            );
        }
        found.sort_by_key(|(rank, ..)| *rank);
        let mut alone = found
            .iter()
            .take(TESTED_MAX)
            .map(|one| (one, self.instead(Some(one.1), one.2.at, &Fault::Pause)));
        // Other crashes may cause failures of their own.
        let together = || {
            found
                .first()
                .map(|one| (one, self.instead(None, one.2.at, &Fault::Pause)))
                .filter(|(_, all)| !all.fails())
        };
        let ((_, injection, crash, (text, lines)), tested) =
            alone.find(|(_, tested)| tested.cures()).or_else(together)?;
        let keeping =
            self.loses_unsynced(crash).then(|| self.instead(None, crash.at, &Fault::Crash(Crash::KeepAll)));
        let is_kill = self.trials.planned(*injection) == Some(&Fault::Crash(Crash::KeepAll));
        self.told_faults.push(*injection);
        let draft = self.cause(Kind::ForgottenState, text.clone(), &[crash]).citing(lines).proven(&tested);
        let is_kept = keeping.as_ref().map_or(is_kill, |kept| kept.result == TrialResult::Remains);
        _ = keeping.map(|kept| if is_kept { draft.tried(&kept) } else { draft.proven(&kept) });
        if is_kept && tested.cures() {
            draft.and(format!(". So {} does not write this state, or does not read it back", crash.who), &[]);
        }
        Some(())
    }

    fn lives(&self, crash: &'a Line) -> Option<Lives<'a>> {
        let (boot, is_own) =
            (self.restart_after(crash).filter(|boot| boot.at <= self.subject.until)?, |line: &&Line| {
                line.who == crash.who
            });
        let before = self.run.before(crash).iter().rev().filter(is_own);
        let mut before =
            Vec::from_iter(before.take_while(|line| line.event != Event::Life(ProcessEvent::Up)));
        before.reverse();
        let after = self.run.between(boot, self.past().last()?).iter().filter(is_own);
        Some(Lives { before, crash, after: after.take_while(|line| !line.is_down()).collect() })
    }

    /// The node acknowledged the missed write, and was not seen to write or sync from then until the crash.
    fn unwritten_write(&self, Lives { before, crash, after }: &Lives<'a>) -> Option<Sign<'a>> {
        let write = self.witness(self.subject.missed)?;
        let (request, reply) = (write.request?, write.reply.filter(|reply| reply < crash)?);
        // A real server's client may run on another node than the server that it calls.
        let has_servers = self.run.scenario.model.external().is_some_and(|model| model.has_servers());
        let callees = Some(self.heard_by(&reply.who, self.run.between(request, reply)))
            .filter(|heard| has_servers && !heard.is_empty());
        before.first().filter(|first| {
            **first < request && callees.map_or(reply.who == crash.who, |all| all.contains(&*crash.who))
        })?;
        let sync = match self.run.scenario.model.external() {
            None => " before it has written anything to its disk",
            Some(_) => "",
        };
        let text = format!(
            "{} acknowledges {} at {}. {}{sync}, and restarts at {}",
            reply.who,
            write.call,
            at(reply.at),
            self.goes_down(crash),
            at(after[0].at)
        );
        (!before.iter().any(|line| *line >= request && line.writes))
            .then(|| (text, vec![request, reply, after[0]]))
    }

    /// The node gives the same reply to two of the witness's operations, one in each life.
    fn same_reply(&self, Lives { before, crash, after }: &Lives<'a>) -> Option<Sign<'a>> {
        let has_result = |trail: &&Trail<'_>| {
            !trail.is_read()
                && trail.entry.value().is_some_and(|value| !matches!(value, Value::Nil | Value::Bool(_)))
        };
        let replies = || self.witnesses.iter().filter(has_result).filter_map(|trail| trail.reply);
        let again = replies().find(|reply| after.contains(reply))?;
        let first =
            replies().find(|reply| reply.who == again.who && reply < crash && reply.text == again.text)?;
        let [first_at, boot_at, again_at] = [first, after[0], again].map(|line| at(line.at));
        let mut text = format!(
            "{} replies {first} at {first_at}. {}, restarts at {boot_at}, and replies the same at {again_at}",
            first.who,
            self.goes_down(crash)
        );
        let last = before.iter().copied().rfind(|line| line.is_reply());
        text.extend(last.map(|last| format!(". Its last reply before the crash was {last}")));
        Some((text, [first, after[0], again].into_iter().chain(last).collect()))
    }

    /// The node gave an answer to one node only, and gives the same answer to another after the restart.
    fn same_answer(&self, lives: &Lives<'a>) -> Option<Sign<'a>> {
        let run = self.run;
        // An answer that went to two nodes within one life is not exclusive.
        let exclusive = |lines: &[&'a Line]| -> BTreeMap<&'a str, &'a Line> {
            let groups =
                grouped(&Vec::from_iter(lines.iter().copied().filter(|line| line.is_send())), &|line| {
                    &*line.text
                });
            groups
                .into_iter()
                .filter(|same| peers(same).len() == 1)
                .map(|same| (&*same[0].text, same[0]))
                .collect()
        };
        let (before, after) = (exclusive(&lives.before), exclusive(&lives.after));
        let is_answer = |line: &Line| run.arrival(line).is_some() && question_of(run, line).is_some();
        let (first, again) = after
            .iter()
            .filter_map(|(text, again)| Some((*before.get(text)?, *again)))
            .filter(|(first, again)| first.peer != again.peer && is_answer(first) && is_answer(again))
            .filter(|(_, again)| run.arrival(again).is_some_and(|arrival| self.is_decisive(arrival)))
            .max_by_key(|(_, again)| again.id)
            .filter(|(_, again)| !self.is_shared_freely(again))?;
        let [first_at, boot_at, again_at] = [first, lives.after[0], again].map(|line| at(line.at));
        let text = format!(
            "{} sends {first} to {} at {first_at}, restarts at {boot_at}, and sends the same to {} at {again_at}. \
             In the trace, no node gives such an answer to two nodes within one life",
            first.who, first.peer, again.peer
        );
        Some((text, vec![first, lives.after[0], again]))
    }

    /// Returns whether the next status of an answer's receiver follows from such an answer. Without any status, it may.
    fn is_decisive(&self, arrival: &Line) -> bool {
        let is_status = |line: &&Line| line.who == arrival.who && line.status().is_some();
        match self.run.after(arrival).iter().find(is_status) {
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
        let form = |line: &Line| line.text.replace(|letter: char| letter.is_ascii_digit(), "");
        let mut receivers: BTreeMap<Peer, BTreeMap<&str, Peer>> = BTreeMap::new();
        self.run.lines.iter().any(|line| {
            let own = receivers.entry(line.who.id).or_default();
            if line.event == Event::Boot {
                own.clear();
            }
            line.is_send()
                && line.name == answer.name
                && form(line) == form(answer)
                && *own.entry(&line.text).or_insert(line.peer.id) != line.peer.id
        })
    }

    /// The node reports a lower epoch after the restart than the one in which it had sent a message.
    fn older_epoch(&self, Lives { before, after, .. }: &Lives<'a>) -> Option<Sign<'a>> {
        let run = self.run;
        let back = *after.iter().find(|line| line.status().is_some())?;
        let sends = || before.iter().copied().filter(|line| line.is_send());
        // A message that is still on its way also shows what its sender knew.
        let latest = [sends().rfind(|line| run.arrival(line).is_some()), sends().next_back()];
        let (sent, shown) = latest.into_iter().flatten().find_map(|sent| {
            let shown = run.status_line(run.cause(sent)?)?;
            (back.status()?.epoch < shown.status()?.epoch).then_some((sent, shown))
        })?;
        let (boot_at, now, then) = (at(after[0].at), run.role(back), run.role(shown));
        let text = format!(
            "{} comes back from a crash at {boot_at} with an older state than it had shown: as {now}. \
             As {then}, it had sent {sent} to {}",
            sent.who, sent.peer
        );
        Some((text, vec![sent, shown, after[0], back]))
    }

    /// Returns the latest fault that changed a node's disk since its previous boot.
    fn damage_before(&self, boot: &Line) -> Option<usize> {
        let previous =
            self.run.before(boot).iter().rfind(|line| line.event == Event::Boot && line.who == boot.who);
        let times = previous.map_or(Time::ZERO, |line| line.at)..=boot.at;
        self.injections().into_iter().find(|index| {
            let (fault, planned) = (&self.record.faults[*index], self.trials.planned(*index));
            planned.is_some_and(|own| own.destroys_data() && !is_crash(own))
                && times.contains(&fault.at)
                && fault.targets.contains(&boot.who.id)
        })
    }

    /// Adds that a node booted from a damaged disk and went on, if the failure needs the damage.
    pub(super) fn add_damaged_disk(&mut self) -> Option<()> {
        let goes_on = |boot: &&Line| self.run.next_down(boot).is_none_or(|down| down.at > boot.at);
        let boots = self
            .past()
            .iter()
            .rev()
            .filter(|line| line.event == Event::Boot && line.at > Time::ZERO)
            .take(EXAMINED_MAX);
        let damaged = boots
            .filter_map(|boot| Some((boot, self.damage_before(boot)?)))
            .filter(|(boot, _)| goes_on(boot));
        let (boot, injection) = damaged
            .take(TESTED_MAX)
            .find(|(_, injection)| self.without(*injection).result == TrialResult::Gone)?;
        let text = format!(". {} restarts from that disk at {}, and does not halt", boot.who, at(boot.at));
        self.add_needed_fault(injection, text, &[boot])
    }

    /// Adds that a node acted after a pause on what it knew before, if the failure needs the pause.
    pub(super) fn add_act_after_pause(&mut self) -> Option<()> {
        let (run, is_pause) = (self.run, |index: &usize| self.trials.planned(*index) == Some(&Fault::Pause));
        let acts = self
            .injections()
            .into_iter()
            .filter(is_pause)
            .filter_map(|index| Some((index, self.act_after(index)?)));
        let (injection, act) = acts.take(TESTED_MAX).find(|(index, act)| {
            let (is_in_witness, tested) =
                (self.witnesses.iter().any(|trail| trail.lines.contains(act)), self.without(*index));
            is_in_witness && tested.cures()
                || tested.result == TrialResult::Gone
                    && self.trials.is_likely_after(self.record.faults[*index].at)
        })?;
        let served = self.witnesses.iter().find(|trail| trail.reply == Some(act));
        let did =
            served.map_or_else(|| format!("sends {act} to"), |trail| format!("answers {} of", trail.call));
        let mut text = format!(
            ". Then {} {did} {}, before it has handled any message sent since the pause began",
            act.who, act.peer
        );
        let is_rival = |line: &&Line| {
            line.is_arrival()
                && line.who == act.peer
                && line.peer != act.who
                && line.name == act.name
                && *line < act
        };
        let rival = run
            .arrival(act)
            .and_then(|_| run.during(self.record.faults[injection].at, act.at).iter().rfind(is_rival));
        text.extend(rival.map(|rival| format!(". This arrives late, after {rival} from {}", rival.peer)));
        self.add_needed_fault(injection, text, &[act, rival.unwrap_or(act)])
    }

    /// Returns what a node sends after a pause, before it handles any message that was sent to it since the pause began.
    /// Prefers a reply to one of the subject's operations.
    fn act_after(&self, injection: usize) -> Option<&'a Line> {
        let (run, fault) = (self.run, &self.record.faults[injection]);
        let lines = run.during(fault.until?, self.subject.until);
        fault.targets.iter().find_map(|node| {
            let is_news = |line: &Line| {
                line.is_down() || line.is_arrival() && run.cause(line).is_some_and(|sent| sent.at > fault.at)
            };
            let unaware =
                || lines.iter().filter(|line| line.who.id == *node).take_while(|line| !is_news(line));
            let is_subject = |line: &&Line| self.witnesses.iter().any(|trail| trail.reply == Some(line));
            // A node that serves none of the witness's operations across the pause does not act on them.
            let serves = |trail: &Trail<'_>| {
                trail.request.is_some_and(|own| own.who.id == *node) && trail.end.at > fault.at
            };
            let is_involved = self.witnesses.is_empty() || self.witnesses.iter().any(serves);
            unaware().find(is_subject).or_else(|| unaware().find(|line| line.is_send() && is_involved))
        })
    }
}
