//! Finds where operations fail, what the failed ones have in common, and one example.

use std::collections::BTreeSet;

use checks::__private::findings::Kind;
use sim_core::Time;

use crate::explain::explanation::index::{Event, Line, grouped, largest, peers, whos};
use crate::explain::explanation::phrases::{at, because, counted, during, gap, kinds, names, they};
use crate::explain::explanation::story::{Rank, Story};
use crate::explain::explanation::trail::Trail;

/// Maximum number of an example's messages that a story lists.
const MESSAGES_MAX: usize = 4;

/// The names of the marks that many healthy operations report too.
type Routine = BTreeSet<&'static str>;

impl<'a> Story<'a> {
    pub fn add_failures(&mut self) {
        let (run, entries) = (self.run, &self.record.history.entries);
        let controls =
            &Trail::sample(run, &Vec::from_iter((0..entries.len()).filter(|index| entries[*index].is_ok())));
        let marks = Vec::from_iter(controls.iter().flat_map(|trail| trail.select(Line::is_mark)));
        let common =
            grouped(&marks, &|mark| mark.name).into_iter().filter(|same| same.len() * 2 > controls.len());
        let routine: Routine = common.map(|same| same[0].name).collect();
        let unhealthy = run.during(self.subject.since, self.subject.until);
        let points = Vec::from_iter(self.witnesses.iter().map(|trail| self.point_of(trail, &routine)));
        let kind_of = |point: &Line| match point.event {
            Event::Mark => (point.what, None, point.name),
            Event::Lost(_) => (point.what, point.who.group, because(point)),
            Event::Invoke => (point.what, None, ""),
            _ => ("", point.who.group, ""),
        };
        let mut kinds = largest(grouped(&points, &kind_of), 2);
        kinds.retain(|kind| kind.len() * 20 >= points.len());
        let witnesses = self.witnesses;
        let example =
            |kind: &[&Line]| &witnesses[points.iter().position(|point| *point == kind[0]).unwrap_or(0)];
        let Some(main) = kinds.first() else { return self.add_metric(None, unhealthy) };
        let (outage, first) = (self.add_outage(), example(main));
        let worst = self.during_fault(outage.unwrap_or(unhealthy));
        let is_leaderless = self.add_leadership(worst, first);
        if is_leaderless || main[0].is_lost() {
            self.add_losses(Rank::Cause, if is_leaderless { worst } else { unhealthy });
        }
        // An action is a suspect if one of its kind comes shortly before the first failure.
        let recent =
            run.during(Time(first.entry.invoked.0.saturating_sub(self.record.ended.0 / 5) + 1), main[0].at);
        let suspects = BTreeSet::from_iter(recent.iter().filter(|line| line.is_mark()).map(Line::hop));
        self.add_actions_in(Rank::Cause, self.past(), &|action| suspects.contains(&action.hop()));
        for (position, kind) in kinds.iter().enumerate().filter(|_| !is_leaderless) {
            self.add_failure(kind, example(kind), &routine);
            self.add_prelude(kind[0], &routine);
            _ = (position == 0)
                .then(|| self.add_skipped_call(first, kind[0], controls).or_else(|| self.add_waits(first)));
        }
        if main[0].is_mark() && run.scenario.model.get().capabilities().exchanges.is_some() {
            self.add_states(main[0], &[&main[0].who]);
        }
        self.add_example(first);
        if self.add_hot_keys(first).is_none() && !is_leaderless && !main[0].is_lost() {
            self.add_overload(unhealthy, &whos(main));
        }
    }

    /// Adds the longest interval without a success and returns it, if it holds a third of the failed operations.
    fn add_outage(&mut self) -> Option<&'a [Line]> {
        let (run, entries, failed) = (self.run, &self.record.history.entries, &self.subject.operations);
        let succeeds = |line: &&Line| {
            line.event == Event::Completed
                && line.operation.is_some_and(|index| entries[index as usize].is_ok())
        };
        let bounds = Vec::from_iter(
            [&run.lines[0]].into_iter().chain(run.lines.iter().filter(succeeds)).chain([run.last()]),
        );
        let begun = |line: &Line| failed.partition_point(|index| entries[*index].invoked < line.at);
        let inside = |pair: &&[&Line]| begun(pair[1]) - begun(pair[0]);
        let pair =
            bounds.windows(2).max_by_key(inside).filter(|pair| inside(pair) * 3 >= failed.len().max(9))?;
        let end = if succeeds(&pair[1]) { "" } else { ", the end of the trace" };
        self.add(
            Rank::Key,
            Kind::Outage,
            format!("no further operation succeeds until {}{end}", at(pair[1].at)),
            pair,
        );
        Some(run.between(pair[0], pair[1]))
    }

    /// Adds that a node answers without a call that it makes for most successful operations, and the state of both.
    fn add_skipped_call(&mut self, trail: &Trail<'a>, point: &'a Line, controls: &[Trail<'a>]) -> Option<()> {
        let run = self.run;
        let answer = run
            .answer(run.cause(point).filter(|sent| sent.is_call())?)
            .filter(|answer| *answer < trail.end)?;
        let is_skipped = |call: &Line| {
            call.is_call()
                && call.who.group == point.who.group
                && trail.carriers.iter().all(|own| own.peer.group != call.peer.group)
        };
        let usual =
            Vec::from_iter(controls.iter().filter_map(|control| control.select(is_skipped).first().copied()));
        let usual = largest(grouped(&usual, &Line::hop), 1)
            .pop()
            .filter(|same| same.len() * 2 > controls.len() && !trail.carriers.is_empty())?;
        let text = format!(
            "{} answers {} without any call to {}, which most successful operations make",
            answer.who,
            trail.call,
            names(peers(&usual))
        );
        self.cause(Kind::Message, text, &[answer, trail.lines[0]]).citing(&usual).dated();
        self.add_states(answer, &[&answer.who, &usual[0].peer]);
        Some(())
    }

    fn is_telling(&self, line: &Line, routine: &Routine) -> bool {
        self.is_plain(line) && !routine.contains(line.name)
    }

    /// Returns the line at which an operation goes wrong: the first telling mark among the causes of its end, else
    /// another mark, a lost message, or its arrival at the node that it waits for.
    fn point_of(&self, trail: &Trail<'a>, routine: &Routine) -> &'a Line {
        let (run, lost) = (self.run, trail.select(Line::is_lost).first().copied());
        let brings = |line: &Line| {
            line.is_request()
                || line.is_arrival() && run.cause(line).is_some_and(|sent| trail.carriers.contains(&sent))
        };
        // A node that has passed a request on, and then reports a timeout or an error, only shows the symptom.
        let gives_up = |mark: &Line| {
            !run.cause(mark).is_some_and(brings)
                && trail.carriers.iter().any(|sent| *sent < mark && sent.who == mark.who)
        };
        let in_chain = trail.chain.iter().rev().flat_map(|link| run.marks(link).into_iter().rev());
        let marked = in_chain
            .chain(trail.lines.iter().copied())
            .find(|mark| self.is_telling(mark, routine) && !gives_up(mark));
        let marked = marked.filter(|mark| lost.is_none_or(|lost| *mark < lost || lost.peer.id.is_client()));
        // Retries visit the same nodes again, so the deepest node is the last one to be visited for the first time.
        let deepest =
            || grouped(&trail.select(brings), &|arrival| arrival.who.group).pop().map(|visits| visits[0]);
        marked.or(lost).or_else(|| self.failing_call(trail)).or_else(deepest).unwrap_or(trail.lines[0])
    }

    /// Returns `8 of the 9 failed operations`, or `80 of 100 sampled from the 900 failed operations`.
    pub(super) fn share(&self, count: usize, noun: &str) -> String {
        let (examined, all) = (self.witnesses.len(), self.subject.operations.len());
        match (count == examined, examined == all, counted(all, noun)) {
            (true, true, _) if all == 1 => format!("the only {noun}"),
            (true, true, all) => format!("all {all}"),
            (false, true, all) => format!("{count} of the {all}"),
            (_, false, all) => format!("{count} of {examined} sampled from the {all}"),
        }
    }

    fn add_failure(&mut self, kind: &[&'a Line], trail: &Trail<'a>, routine: &Routine) {
        let (run, first, nodes) = (self.run, kind[0], whos(kind));
        let mut cited = Vec::new();
        let text = match first.event {
            Event::Mark => format!(
                "{} {}, as at {}{}",
                they(&nodes, "report"),
                run.glossed(kind),
                at(first.at),
                run.trigger(first)
            ),
            Event::Lost(_) => format!(
                "a message of kind {} from {} to {} is lost: {}",
                kinds(kind),
                names(peers(kind)),
                names(nodes),
                because(first)
            ),
            Event::Invoke => "no request reaches a node".into(),
            _ => {
                let own = run
                    .of_operation(trail.operation)
                    .into_iter()
                    .find(|line| line.is_reply() && line.link() == first.link());
                let answer =
                    own.or_else(|| run.answer(run.cause(first)?)).filter(|answer| *answer < trail.end);
                let mark = trail
                    .chain
                    .iter()
                    .rev()
                    .flat_map(|link| run.marks(link))
                    .find(|mark| self.is_telling(mark, routine));
                cited.extend([answer.unwrap_or(trail.end)].into_iter().chain(mark));
                let mut text = format!("the request reaches {}. In the first, ", names(nodes));
                text += &match answer {
                    Some(answer) => format!("{} answers {answer} after {}", answer.who, gap(first, answer)),
                    None => format!(
                        "the operation ends {} after that, and has waited for {} in vain",
                        gap(first, trail.end),
                        first.who
                    ),
                };
                text + &mark
                    .map(|mark| format!("; {} reports {}", mark.who, run.glossed(&[mark])))
                    .unwrap_or_default()
            }
        };
        let text = format!("In {}, {text}", self.share(kind.len(), "failed operation"));
        self.cause(Kind::FailedOperations, text, kind).citing(&cited);
    }

    /// Adds the last other mark of a node that reports the mark at `point` for a message. Either its notice crosses that
    /// message, or senders go on sending to it.
    fn add_prelude(&mut self, point: &'a Line, routine: &Routine) -> Option<()> {
        let run = self.run;
        let arrival = run.cause(point).filter(|handler| point.is_mark() && handler.is_arrival())?;
        let is_other =
            |line: &&Line| line.who == point.who && line.name != point.name && self.is_telling(line, routine);
        let (mark, next) =
            (run.before(arrival).iter().rfind(is_other)?, run.after(point).iter().find(is_other));
        let (handler, sent, caller) = (run.cause(mark)?, run.cause(arrival)?, &arrival.peer);
        let notice = run
            .effects(handler)
            .find(|line| line.is_send() && line.peer == *caller)
            .and_then(|line| run.arrival(line));
        if let Some(notice) = notice.filter(|notice| *notice > sent) {
            let last =
                run.before(handler).iter().rfind(|line| line.is_arrival() && line.link() == arrival.link());
            let mut text = last
                .map(|last| format!(", {} after the last message from {caller}", gap(last, handler)))
                .unwrap_or_default();
            text += &format!(
                ". Its {notice} reaches {caller} {} after that node has sent {sent}: the two messages cross",
                gap(sent, notice)
            );
            self.add_report(Rank::Cause, mark).and(text, &[notice, sent]).citing(last.as_slice());
        } else if self.record.marks.get(mark.name)? * 5 <= *self.record.marks.get(point.name)? {
            let is_same = |line: &&Line| line.is_mark() && line.who == point.who && line.name == point.name;
            let same =
                Vec::from_iter(run.between(handler, next.unwrap_or(run.last())).iter().filter(is_same));
            self.add_report(Rank::Cause, mark).and(
                format!(". Messages keep arriving there, and it reports {point} {}", during(&same)),
                &same,
            );
        }
        Some(())
    }

    /// Adds the attempts, messages, marks and outcome of one operation.
    pub fn add_example(&mut self, trail: &Trail<'a>) {
        let attempts = trail.select(|line| line.event == Event::Attempt);
        if let Some(first) = attempts.first() {
            let again =
                if attempts.len() > 1 { format!(", {}", during(&attempts)) } else { self.run.if_lost(first) };
            let text = format!("{} sends {} to {}{again}", first.who, trail.call, names(peers(&attempts)));
            self.add(Rank::Event, Kind::Message, text, &attempts).citing(&trail.lines[..1]);
        }
        self.add_outcome(Rank::Key, trail, None);
        let sends = trail.select(Line::is_send);
        self.add_sends(Rank::Event, &sends, MESSAGES_MAX);
        if let Some(reply) = trail.select(Line::is_reply).last().filter(|_| sends.is_empty()) {
            self.add(
                Rank::Detail,
                Kind::Message,
                format!("{} replies {reply} to {}", reply.who, reply.peer),
                &[reply],
            );
        }
        self.add_logs(trail);
    }
}
