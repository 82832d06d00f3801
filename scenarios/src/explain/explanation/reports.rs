//! The findings on messages, marks and logs that any story may have.

use std::collections::BTreeSet;

use checks::__private::findings::Kind;
use sim_core::Time;

use super::index::{Event, Line, Party, first_to_each, grouped, peers, whos};
use super::phrases::{at, during, gap, names, they};
use super::story::{Draft, Rank, Story};
use super::trail::Trail;

impl<'a> Story<'a> {
    /// Returns whether a line is a mark, and neither a step of an election nor an action of the platform.
    pub fn is_plain(&self, line: &Line) -> bool {
        let terminology = &self.run.terminology;
        line.is_mark()
            && !terminology.is_election_mark(line.name)
            && terminology.action_of(line.name).is_none()
    }

    /// Returns whether a mark occurs for fewer than a tenth of the operations.
    pub fn is_rare(&self, line: &Line) -> bool {
        let is_few = |count: &u64| *count <= (self.record.history.entries.len() as u64 / 10).max(5);
        self.is_plain(line) && self.record.marks.get(line.name).is_none_or(is_few)
    }

    /// Adds a series of equal marks.
    pub fn add_marks(&mut self, rank: Rank, marks: &[&'a Line]) {
        let text = format!("{} {} {}", they(&whos(marks), "report"), self.run.glossed(marks), during(marks));
        self.add(rank, Kind::Mark, text, marks);
    }

    /// Adds the marks of the handler that reports `mark`, with its input.
    pub fn add_report(&mut self, rank: Rank, mark: &'a Line) -> &mut Draft {
        let (run, handler) = (self.run, self.run.cause(mark).unwrap_or(mark));
        let marks = [vec![mark], run.marks(handler)].concat();
        let mut text = format!("{} reports {}{}", mark.who, run.glossed(&marks), run.on(handler));
        let arm = run.cause(handler).filter(|_| handler.is_timer() && !handler.text.is_empty());
        text.extend(
            arm.map(|arm| format!(", which it set {} earlier{}", gap(arm, handler), run.trigger(arm))),
        );
        self.add(rank, Kind::Mark, text, &marks).citing(&[handler, arm.unwrap_or(handler)]).dated()
    }

    /// Adds at most `count` findings on messages. Those of one hop and fate share a finding.
    pub fn add_sends(&mut self, rank: Rank, sends: &[&'a Line], count: usize) {
        let run = self.run;
        let replies = BTreeSet::from_iter(
            sends.iter().filter(|sent| sent.is_call()).filter_map(|call| Some(run.answer(call)?.id)),
        );
        let sends = Vec::from_iter(sends.iter().copied().filter(|sent| !replies.contains(&sent.id)));
        for group in grouped(&sends, &|sent| (sent.hop(), run.arrival(sent).is_some())).iter().take(count) {
            let (first, (outcome, end)) = (group[0], run.outcome_of(group[0]));
            let draft = self.add(
                rank,
                Kind::Message,
                format!("{} sends {first} to {}{outcome}", first.who, first.peer),
                &[first, end],
            );
            let marks = run.arrival(first).map_or_else(Vec::new, |arrival| run.marks(arrival));
            if !marks.is_empty() {
                draft.and(format!("; {} reports {}", first.peer, run.glossed(&marks)), &marks);
            }
            if let [_, .., last] = group[..] {
                let (more, fate) = (&group[1..], if run.arrival(first).is_some() { "" } else { " in vain" });
                let sending = format!("{} {} more{fate}", they(&whos(more), "send"), more.len());
                draft.and(format!(". {sending} to {}, until {}", names(peers(more)), at(last.at)), more);
            }
        }
    }

    /// Adds the last message with values that a node receives from each of a few others among `lines`.
    pub fn add_inputs(&mut self, node: &Party, lines: &'a [Line]) {
        let arrivals = lines.iter().rev().filter(|line| line.is_arrival() && *line.who == *node);
        let loaded =
            arrivals.filter(|line| self.run.cause(line).is_some_and(|sent| self.run.carries_a_value(sent)));
        for line in first_to_each(loaded).into_iter().take(3) {
            self.add(
                Rank::Event,
                Kind::Message,
                format!("{node} receives {line} from {}", line.peer),
                &[line],
            );
        }
    }

    /// Adds what the nodes log up to the end of an operation: a process's last restart, its first traceback or its
    /// remark on that operation, and the last line of any other node, such as an autoscaler.
    pub fn add_logs(&mut self, trail: &Trail<'a>) -> Option<()> {
        let (run, is_log) = (self.run, |line: &&Line| line.event == Event::Log);
        if run.scenario.model.external().is_none() {
            let logs = Vec::from_iter(run.before(trail.end).iter().rev().filter(is_log));
            for own in grouped(&logs, &|line| line.who.id).iter().take(2) {
                self.add(Rank::Key, Kind::Mark, format!("{} logs {}", own[0].who, own[0]), &own[..1]);
            }
            return None;
        }
        if let Some(boot) =
            run.before(trail.end).iter().rfind(|line| line.event == Event::Boot && line.at > Time::ZERO)
        {
            for line in run.effects(boot).filter(is_log).take(2) {
                self.add(Rank::Key, Kind::Mark, format!("{} logs {line}{}", line.who, run.on(boot)), &[line]);
            }
        }
        let (mark, last) = run.before(trail.end).iter().filter(|line| line.is_mark()).find_map(|mark| {
            let log = Vec::from_iter(run.after(mark).iter().take_while(is_log));
            Some((mark, *log.last()?))
                .filter(|_| log.len() > 1 || trail.lines.contains(&mark) && !self.cites(&[mark]))
        })?;
        self.add(
            Rank::Key,
            Kind::Mark,
            format!("{} reports {mark}, and logs {last}", mark.who),
            &[mark, last],
        );
        Some(())
    }
}
