//! The fact that a node acted after a pause, on what it knew before.

use sim_core::__private::{Fault, ProcessEvent};

use super::CURED;
use super::faults::FaultTests;
use crate::debug::explanation::explainer::Explainer;
use crate::debug::explanation::index::{Event, Line};
use crate::debug::explanation::steps::{at, quoted};

impl<'a> Explainer<'a> {
    pub(super) fn add_act_after_pause(&mut self, faults: &FaultTests) {
        let pauses = faults.needed.iter().filter(|index| self.trials.planned(**index) == Some(&Fault::Pause));
        let Some((injection, (resumed, act))) =
            pauses.into_iter().find_map(|index| Some((*index, self.act_after(*index)?)))
        else {
            return;
        };
        let (run, paused) = (self.run, self.record.faults[injection].at);
        let served = self.handlings.iter().map(|(_, handling)| handling);
        let did = match served
            .into_iter()
            .find(|handling| handling.reply.is_some_and(|reply| reply.id == act.id))
        {
            Some(handling) => format!("answers {} of {}", handling.call, act.peer),
            None => format!("sends {} to {}", quoted(&act.text), act.peer),
        };
        let mut text = format!(
            "{} is paused from {} to {}. Then it {did}, on what it knew before the pause.",
            act.who,
            at(paused),
            at(resumed.at)
        );
        let arrival = run.arrival(act);
        let mut evidence: Vec<&Line> = [Some(resumed), arrival].into_iter().flatten().collect();
        if let Some(arrival) = arrival.filter(|arrival| arrival.is_arrival()) {
            let is_rival = |line: &&Line| {
                line.is_arrival()
                    && line.who == arrival.who
                    && line.peer != act.who
                    && line.kind() == act.kind()
            };
            if let Some(rival) = run.during(paused, resumed.at).iter().rfind(is_rival) {
                text += &format!(" This arrives late, after {} from {}.", quoted(&rival.text), rival.peer);
                evidence.push(rival);
            }
        }
        self.add_mechanism(
            act,
            format!("{text} Without {}, {CURED}.", faults.phrase(injection, "pause")),
            &evidence,
        );
        self.told_faults.insert(injection);
    }

    /// Returns the end of a pause, and what the node then sends before it handles any message that was sent to it since
    /// the pause began. Prefers a reply to one of the subject's operations.
    fn act_after(&self, injection: usize) -> Option<(&'a Line, &'a Line)> {
        let (run, fault) = (self.run, &self.record.faults[injection]);
        let lines = run.during(fault.until?, self.subject.until);
        let is_target = |line: &Line| self.targets(injection, &line.who);
        let mut ends = lines
            .iter()
            .take_while(|line| Some(line.at) == fault.until)
            .filter(|line| line.event == Event::Life(ProcessEvent::Resumed) && is_target(line));
        ends.find_map(|resumed| {
            let own = || lines.iter().filter(|line| line.id > resumed.id && line.who == resumed.who);
            let is_news =
                |line: &Line| line.is_arrival() && run.cause(line).is_some_and(|sent| sent.at > fault.at);
            let unaware = || own().take_while(|line| !is_news(line));
            let is_subject = |line: &&Line| {
                self.handlings
                    .iter()
                    .any(|(_, handling)| handling.reply.is_some_and(|reply| reply.id == line.id))
            };
            let is_act =
                |line: &&Line| line.is_send() || matches!(line.event, Event::Reply { is_done: true, .. });
            Some((resumed, unaware().find(is_subject).or_else(|| unaware().find(is_act))?))
        })
    }
}
