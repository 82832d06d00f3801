//! Finds where slow operations spend their time, and what an operation without an answer waits for.

use std::collections::BTreeSet;

use checks::__private::findings::Kind;
use models::__private::Wait;
use sim_core::{SimDuration, Time};

use crate::explain::explanation::index::{Event, Line, Party, ends, grouped, largest, peers, whos};
use crate::explain::explanation::phrases::{
    at, counted, during, gap, kinds, median, names, quoted, setting, span, they,
};
use crate::explain::explanation::story::{Rank, Story};
use crate::explain::explanation::subject::Symptom;
use crate::explain::explanation::trail::Trail;

/// Maximum number of fields in the description of a node's state.
const FIELDS_MAX: usize = 10;

impl<'a> Story<'a> {
    pub fn add_slowness(&mut self) {
        let gaps =
            Vec::from_iter(self.witnesses.iter().filter_map(|trail| Some((trail, trail.longest_gap()?))));
        let place = |start: &Line| match start.event {
            Event::Send { .. } | Event::Attempt | Event::Reply { .. } | Event::Lost(_) | Event::Sync => {
                (start.what, start.hop())
            }
            _ => ("", (start.who.group, None, "")),
        };
        let starts = largest(grouped(&Vec::from_iter(gaps.iter().map(|(_, gap)| gap.0)), &place), 1).concat();
        let own = Vec::from_iter(gaps.iter().filter(|(_, gap)| starts.contains(&gap.0)));
        if let Some((example, (first, _))) = own.get(own.len() / 2) {
            let (name, nodes, others) = (quoted(first.name), names(whos(&starts)), names(peers(&starts)));
            let place = match first.event {
                Event::Send { .. } | Event::Attempt | Event::Reply { .. } => {
                    format!("for the message {name} from {nodes} to be handled by {others}")
                }
                Event::Lost(_) => format!("after the message {name} from {others} to {nodes} is lost"),
                Event::Sync => format!("for a sync at {nodes}"),
                Event::Invoke => "at the client".into(),
                _ => format!("at {nodes}"),
            };

            let usual = span(self.usual_latency());
            let length = span(SimDuration(median(
                own.iter().map(|(_, (from, until))| until.at.since(from.at).0).collect(),
            )));
            let share = self.share(starts.len(), "slow operation");
            let text = format!(
                "In {share}, the longest wait is {place}: {length} in the median. The median operation takes {usual} in all"
            );
            self.cause(Kind::Wait, text, &starts);
            self.add_round_trips(example);
            self.add_waits(example);
            self.add_example(example);
        }
        let unhealthy = self.run.during(self.subject.since, self.subject.until);
        self.add_overload(unhealthy, &whos(&starts));
        self.add_losses(Rank::Detail, unhealthy);
    }

    /// Returns the median latency of the successful operations.
    pub fn usual_latency(&self) -> SimDuration {
        let served = self.record.history.entries.iter().filter(|entry| entry.is_ok());
        SimDuration(median(served.map(|entry| entry.completed.since(entry.invoked).0).collect()))
    }

    /// Adds the most frequent hop of an operation in which no single wait takes a third of the time.
    fn add_round_trips(&mut self, trail: &Trail<'a>) -> Option<()> {
        let ((begin, end), (from, until)) = (ends(&trail.lines), trail.longest_gap()?);
        let sends = largest(
            grouped(&trail.select(|line| line.is_send() || line.event == Event::Attempt), &Line::hop),
            1,
        )
        .pop()?;
        let mut text =
            format!("No single wait dominates the {} of {}. For it, ", gap(begin, end), trail.call);
        text += &format!(
            "{} {} to {} {}",
            they(&whos(&sends), "send"),
            kinds(&sends),
            names(peers(&sends)),
            during(&sends)
        );
        let is_spread = sends.len() > 3 && until.at.since(from.at).0 * 3 < end.at.since(begin.at).0;
        is_spread.then(|| _ = self.cause(Kind::Wait, text, &sends).citing(&[begin, end]))
    }

    /// Returns the arrival of an operation's innermost call that fails, or that its caller stops waiting for.
    pub(super) fn failing_call(&self, trail: &Trail<'a>) -> Option<&'a Line> {
        let (run, calls) = (self.run, trail.select(Line::is_call));
        let inner = |(arrival, end): &(&'a Line, &'a Line)| {
            let own =
                calls.iter().rev().filter(|call| call.who == arrival.who && (*arrival..*end).contains(*call));
            own.filter_map(|call| Some((run.arrival(call)?, run.answer(call).filter(|answer| answer < end))))
                .find(|(arrival, answer)| {
                    arrival < end
                        && answer
                            .is_none_or(|answer| matches!(answer.event, Event::Send { is_error: true, .. }))
                })
                .map(|(arrival, answer)| (arrival, answer.unwrap_or(end)))
        };
        let request = *trail.select(Line::is_request).last()?;
        std::iter::successors(inner(&(request, trail.end)), inner).last().map(|(arrival, _)| arrival)
    }

    /// Adds what the nodes on an operation's way wait for, in the middle of its longest wait.
    pub(super) fn add_waits(&mut self, trail: &Trail<'a>) -> Option<()> {
        let (run, (from, until)) = (self.run, trail.longest_gap()?);
        run.scenario.model.get().capabilities().exchanges?;
        let visits = trail.select(|line| {
            line.is_request() || line.is_arrival() && run.cause(line).is_some_and(Line::is_call)
        });
        if run.scenario.model.external().is_some() {
            return self.add_open_calls(trail, &visits);
        }
        let is_long = self.subject.symptom == Symptom::Slow || until.at.since(from.at) > self.usual_latency();
        let now =
            run.during(from.at, Time(u64::midpoint(from.at.0, until.at.0))).last().filter(|_| is_long)?;
        if !self.add_work(now, &Vec::from_iter(whos(&visits))).contains(&&*from.who) {
            self.add_states(now, &[&from.who]);
        }
        self.add_imbalance(from)
    }

    /// Adds the work in progress at the busiest of `nodes`, at the time of a line. Returns the nodes that have any.
    pub fn add_work<'p>(&mut self, now: &Line, nodes: &[&'p Party]) -> Vec<&'p Party> {
        let mut probed = self.run.probe(self.subject, now.at, nodes);
        probed.retain(|(.., waits)| !waits.is_empty());
        probed.sort_by_key(|(.., waits)| u32::MAX - waits[0].count);
        let list = |waits: &[Wait]| Vec::from_iter(waits.iter().take(6).map(Wait::to_string)).join("; ");
        let parts =
            Vec::from_iter(probed.iter().take(3).map(|(node, _, waits)| format!("{node}, {}", list(waits))));
        if !parts.is_empty() {
            // A single request in progress is no sign of trouble.
            let is_busy = probed.iter().any(|(.., waits)| waits.len() > 1 || waits[0].count > 1);
            self.add(
                if is_busy { Rank::Cause } else { Rank::Event },
                Kind::Wait,
                format!("on {}", parts.join(". On ")),
                &[now],
            )
            .dated();
        }
        probed.into_iter().map(|(node, ..)| node).collect()
    }

    /// Adds the state that the model shows of `nodes`, at the time of a line.
    pub(super) fn add_states(&mut self, now: &Line, nodes: &[&Party]) {
        for (node, state, _) in self.run.probe(self.subject, now.at, nodes) {
            let fields = Vec::from_iter(
                state.as_slice().iter().filter(|field| field.index.is_none()).take(FIELDS_MAX).map(setting),
            );
            _ = (fields.len() > 1).then(|| {
                self.add(Rank::Key, Kind::State, format!("{node} shows {}", fields.join("; ")), &[now])
            });
        }
    }

    /// Adds that the node of a wait gets far more than its share of its group's calls.
    fn add_imbalance(&mut self, wait: &'a Line) -> Option<()> {
        let (run, node) = (self.run, &wait.who);
        let is_to_group = |line: &&Line| line.is_call() && line.peer.group == node.group;
        let calls =
            Vec::from_iter(run.during(self.subject.since, self.subject.until).iter().filter(is_to_group));
        let (own, serving) =
            (calls.iter().filter(|call| call.peer == *node).count(), run.siblings(node).len() + 1);
        let second = largest(grouped(&calls, &|call| call.peer.id), 2).get(1).map_or(0, Vec::len);
        let (from, until) = (at(calls.first()?.at), at(calls.last()?.at));
        let text = format!(
            "From {from} to {until}, {own} of the {} to its group go to {node}",
            counted(calls.len(), "call")
        );
        (serving > 1 && own > 2 * second.max(10)).then(|| _ = self.cause(Kind::Message, text, &calls))
    }

    /// Adds the first calls without a reply in time, from the operation's server on. A process shows no more of its waits.
    fn add_open_calls(&mut self, trail: &Trail<'a>, visits: &[&'a Line]) -> Option<()> {
        let (run, mut node, mut seen) = (self.run, &visits.first()?.who, BTreeSet::new());
        self.add_exchange(Rank::Cause, trail);
        while seen.insert(node) && seen.len() <= 3 {
            // A node that still answers others after a call does not wait for that one.
            let is_own = |line: &&Line| line.who == *node;
            let active = run.before(trail.end).iter().filter(is_own).rfind(|line| line.is_reply());
            let is_open = |call: &&Line| {
                call.is_call()
                    && run
                        .answer(call)
                        .and_then(|answer| run.arrival(answer))
                        .is_none_or(|answer| answer > trail.end)
            };
            let since = active.filter(|last| *last < visits[0]).unwrap_or(visits[0]);
            let call = run.between(since, trail.end).iter().filter(is_own).find(is_open);
            if let Some(last) = active.filter(|last| *last < visits[0] && seen.len() == 1) {
                let text = format!(
                    "{node} replies {last} to {}, and then to no client until {}",
                    last.peer,
                    at(trail.end.at)
                );
                self.add(Rank::Key, Kind::Wait, text, &[last, trail.end]);
            }
            let call = call?;
            let mut text =
                format!("{node} sends {call} to {}{}{}", call.peer, run.trigger(call), run.if_lost(call));
            text += &format!(". It still has no reply at {}", at(trail.end.at));
            self.cause(Kind::Wait, text, &[call, trail.end]).dated();
            node = &run.arrival(call)?.who;
        }
        Some(())
    }
}
