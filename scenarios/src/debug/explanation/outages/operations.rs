//! Tells where operations fail, what the failed ones have in common, and one example.

use std::collections::BTreeSet;
use std::ops::Range;

use sim_core::__private::counted;
use sim_core::Time;

use super::log::{Event, Tally, TallyKey, What, largest};
use super::repetition::Known;
use super::story::{Part, Story, drop_reason, times};
use super::trail::Trail;
use crate::debug::explanation::steps;

/// Maximum number of an example's messages that a story lists.
const MESSAGES_MAX: usize = 4;

impl Story<'_> {
    /// Adds the story of failed operations. Returns the interval in which faults matter.
    pub(super) fn tell_failures(&mut self, failed: &[usize]) -> (Time, Time) {
        let log = self.log;
        let trails = self.trails(failed);
        let last = trails.last().and_then(|trail| trail.events.last()).map_or(Time::ZERO, |end| log[*end].at);
        let until = self.subject.until.max(last);
        let range = log.between(self.subject.onset, until);
        let outage = self.tell_outage(failed);
        let worst = self.during_fault(outage.as_ref().unwrap_or(&range));
        if !worst.is_empty() {
            self.tell_cut_off_leader(&worst);
            self.tell_failed_elections(&worst);
        }
        let is_leaderless = self.causes() > 0;
        let routine = self.routine_marks(failed);
        let points: Vec<usize> = trails.iter().map(|trail| self.fault_of(trail, &routine)).collect();
        let mut kinds = largest(log.tally(&points, &|point| self.kind_of(point)), 2);
        kinds.retain(|kind| kind.count as usize * 20 >= points.len());
        if is_leaderless {
            self.tell_disagreement();
            self.tell_losses(Part::Cause, &worst);
        } else if kinds.first().is_some_and(|kind| matches!(log[kind.first].what, What::Drop(_))) {
            self.tell_losses(Part::Cause, &range);
        }
        let (mut known, mut is_explained) = (Known::default(), is_leaderless);
        for (rank, kind) in kinds.iter().enumerate() {
            let Some(example) = points.iter().position(|point| *point == kind.first) else { continue };
            let trail = &trails[example];
            if !is_leaderless {
                let share = share(kind.count, trails.len(), failed.len(), "failed operation");
                let text = format!("in {share}, {}", self.describe_failure(kind, trail, &routine));
                self.add(Part::Cause, kind.first, text, &[]);
                self.tell_prelude(kind.first, &routine);
            }
            let marks = trail.select(log, &|event| event.what == What::Mark);
            known.marks.extend(marks.iter().map(|mark| log[*mark].name));
            if rank == 0 {
                is_explained |= self.tell_hot_keys(failed, trail.operation);
                known.nodes.extend(&kind.whos);
                self.tell_example(trail, &routine);
            }
        }
        if !is_explained {
            self.tell_overload(&range, &known);
        }
        (log.record.history.entries[failed[0]].invoked, until)
    }

    /// Adds the longest interval without a success and returns it, if it holds a third of the failed operations.
    fn tell_outage(&mut self, failed: &[usize]) -> Option<Range<usize>> {
        let (log, entries) = (self.log, &self.log.record.history.entries);
        let succeeds = |index: i64| entries.get(index as usize).is_some_and(sim_core::Entry::is_ok);
        let mut bounds = vec![0];
        bounds.extend(log.select(log.all(), &|event| event.what == What::Complete && succeeds(event.number)));
        bounds.push(log.events.len() - 1);
        let begun = |at: Time| failed.partition_point(|index| entries[*index].invoked < at);
        let inside = |pair: &&[usize]| begun(log[pair[1]].at) - begun(log[pair[0]].at);
        let pair =
            bounds.windows(2).max_by_key(inside).filter(|pair| inside(pair) * 3 >= failed.len().max(9))?;
        let text = format!("no operation succeeds until {}", self.at(pair[1]));
        self.add(Part::Event, pair[0], text, &[]);
        Some(pair[0]..pair[1])
    }

    /// Returns the marks that many of the other operations report too.
    pub(super) fn routine_marks(&self, affected: &[usize]) -> BTreeSet<&'static str> {
        let (log, entries) = (self.log, &self.log.record.history.entries);
        let is_control = |index: &usize| entries[*index].is_ok() && affected.binary_search(index).is_err();
        let controls = self.trails(&(0..entries.len()).filter(is_control).collect::<Vec<_>>());
        let marks: Vec<usize> =
            controls.iter().flat_map(|trail| trail.select(log, &|event| event.what == What::Mark)).collect();
        let tallies = log.by_name(&marks);
        let common = tallies.iter().filter(|tally| tally.count as usize * 2 > controls.len());
        common.map(|tally| log[tally.first].name).collect()
    }

    fn is_telling(&self, position: usize, routine: &BTreeSet<&str>) -> bool {
        let event = &self.log[position];
        event.what == What::Mark
            && !routine.contains(event.name)
            && !self.log.terminology.is_election_mark(event.name)
    }

    /// Returns the event at which an operation goes wrong: the first telling mark among the causes of its end, else
    /// another mark, a lost message, or the last node that received it.
    fn fault_of(&self, trail: &Trail, routine: &BTreeSet<&str>) -> usize {
        let (log, own) = (self.log, self.cargo_for(trail.operation));
        let carries = |send: usize| log.cargo_of(send).any(|cargo| Some(cargo) == own);
        let lost = trail.select(log, &|event| matches!(event.what, What::Drop(_))).first().copied();
        let passed = trail.select(log, &|event| event.what == What::Send);
        let brings =
            |arrival: &usize| log[*arrival].what == What::Request || log.cause(*arrival).is_some_and(carries);
        // A node that has passed a request on, and then reports a timeout or an error, only shows the symptom.
        let gives_up = |mark: usize| {
            log.cause(mark).is_some_and(|handler| !brings(&handler))
                && passed.iter().any(|send| *send < mark && log[*send].who == log[mark].who && carries(*send))
        };
        let is_telling = |mark: &usize| self.is_telling(*mark, routine) && !gives_up(*mark);
        let in_chain =
            trail.chain.iter().rev().flat_map(|link| log.effects(*link, What::Mark)).find(is_telling);
        let marked = in_chain.or_else(|| trail.events.iter().copied().find(is_telling));
        let marked = marked.filter(|mark| lost.is_none_or(|lost| *mark < lost || log[lost].peer.is_client()));
        let received = trail.select(log, &|event| matches!(event.what, What::Request | What::Message));

        // Retries visit the same nodes again, so the deepest node is the last one to be visited for the first time.
        let brought: Vec<usize> = received.into_iter().filter(brings).collect();
        let deepest = log
            .tally(&brought, &|arrival| (log.group(log[arrival].who), 0, ""))
            .pop()
            .map(|tally| tally.first);
        marked.or(lost).or(deepest).unwrap_or(trail.events[0])
    }

    fn kind_of(&self, point: usize) -> TallyKey<'static> {
        let event = &self.log[point];
        match event.what {
            What::Mark => (0, 0, event.name),
            What::Drop(reason) => (1, self.log.group(event.who), drop_reason(reason)),
            _ => (2, self.log.group(event.who), ""),
        }
    }

    fn describe_failure(&self, kind: &Tally, trail: &Trail, routine: &BTreeSet<&str>) -> String {
        let (log, event) = (self.log, &self.log[kind.first]);
        match event.what {
            What::Mark => {
                let handler = log.cause(kind.first);
                let mut marks = handler.map_or_else(Vec::new, |handler| log.effects(handler, What::Mark));
                marks.retain(|mark| self.is_telling(*mark, routine));
                let trigger = self.trigger(handler);
                format!(
                    "{} {}, first at {}{trigger}",
                    self.they(&kind.whos, "report"),
                    self.quote_names(&marks),
                    self.at(kind.first)
                )
            }
            What::Drop(reason) => format!(
                "the message {} from {} to {} is lost: {}",
                steps::quoted(event.name),
                self.names(&kind.peers),
                self.names(&kind.whos),
                drop_reason(reason)
            ),
            What::Message | What::Request => {
                let answers = trail.select(log, &|other| {
                    matches!(other.what, What::Send | What::Reply)
                        && (other.who, other.peer) == (event.who, event.peer)
                });
                let end = trail.events[trail.events.len() - 1];
                let fate = match answers.first() {
                    Some(answer) if log[*answer].at == event.at => {
                        format!("is answered with {} at once", self.quote(*answer))
                    }
                    Some(answer) => format!(
                        "is answered with {} after {}",
                        self.quote(*answer),
                        self.gap(kind.first, *answer)
                    ),
                    None => format!("ends {} after it has arrived there", self.gap(kind.first, end)),
                };
                let marks = trail.chain.iter().rev().flat_map(|link| log.effects(*link, What::Mark));
                let mark = marks.into_iter().find(|mark| self.is_telling(*mark, routine));
                let mark = mark.map_or_else(String::new, |mark| {
                    format!(", when {} reports {}", self.who(mark), self.quote(mark))
                });
                format!(
                    "the request gets no further than {}. The first of them {fate}{mark}",
                    self.names(&kind.whos)
                )
            }
            _ => "the client sends no request".into(),
        }
    }

    /// Adds the last other mark of a node that reports the mark at `point` for a message. Either its notice crosses that
    /// message, or senders go on sending to it.
    fn tell_prelude(&mut self, point: usize, routine: &BTreeSet<&str>) {
        let (log, node) = (self.log, self.log[point].who);
        let arrival =
            log.cause(point).filter(|handler| log[point].what == What::Mark && log[*handler].is_heard());
        let Some(arrival) = arrival else { return };
        let is_other = |mark: &usize| {
            log[*mark].who == node && log[*mark].name != log[point].name && self.is_telling(*mark, routine)
        };
        let Some(mark) = (0..arrival).rfind(is_other) else { return };
        let Some(handler) = log.cause(mark) else { return };
        let marks = self.quote_names(&log.effects(handler, What::Mark));
        let mut text = format!(
            "at {}, {} reports {marks}{}",
            self.at(handler),
            self.name(node),
            self.trigger(Some(handler))
        );
        let caller = log[arrival].peer;
        let notice = log.effects(handler, What::Send).into_iter().find(|send| log[*send].peer == caller);
        let crossing = notice.and_then(|notice| Some((notice, log.arrival(notice)?, log.cause(arrival)?)));
        if let Some((notice, noticed, sent)) = crossing.filter(|(_, noticed, sent)| noticed > sent) {
            let is_from_caller =
                |event: &Event| event.is_heard() && event.who == node && event.peer == caller;
            if let Some(last) = log.find_last(0..handler, &is_from_caller) {
                text += &format!(
                    ", {} after the last message from {}",
                    self.gap(last, handler),
                    self.name(caller)
                );
            }
            let (notice, gap, sent) = (self.quote(notice), self.gap(sent, noticed), self.quote(sent));
            text += &format!(
                ". Its {notice} reaches {} {gap} after that node has sent {sent}: the two messages cross",
                self.name(caller)
            );
            return self.add(Part::Cause, handler, text, &[noticed, arrival]);
        }
        let next = log.after(point).find(is_other).unwrap_or(log.events.len());
        let same = log.select(handler..next, &|event| {
            event.what == What::Mark && event.who == node && event.name == log[point].name
        });
        let count = |name: &str| log.record.marks.get(name).copied().unwrap_or(0);
        if let Some(all) = log.summary(&same).filter(|_| count(log[mark].name) * 5 <= count(log[point].name))
        {
            text += &format!(
                ". Messages keep arriving there, and it reports {} {}",
                self.quote(point),
                self.during(&all)
            );
            self.add(Part::Cause, handler, text, &[]);
        }
    }

    /// Adds the attempts, messages, marks and outcome of one operation.
    pub(super) fn tell_example(&mut self, trail: &Trail, routine: &BTreeSet<&str>) {
        let log = self.log;
        let attempts = trail.select(log, &|event| event.what == What::Attempt);
        if let Some(all) = log.summary(&attempts) {
            let again = if all.count > 1 {
                format!(", {} until {}", times(all.count), self.at(all.last))
            } else {
                self.loss(all.first)
            };
            let text = format!(
                "{} sends {} to {}{again}",
                self.who(all.first),
                self.call(trail.operation),
                self.names(&all.peers)
            );
            self.add(Part::Event, all.first, text, log.result(all.first).as_slice());
        }
        if let Some((end, text)) = self.outcome(trail.operation, None) {
            self.add(Part::Event, end, text, &[end]);
        }
        let sends = trail.select(log, &|event| event.what == What::Send && event.who != event.peer);
        self.tell_sends(&sends, MESSAGES_MAX, &|mark| !routine.contains(mark));
        if let Some(&reply) =
            trail.select(log, &|event| event.what == What::Reply).last().filter(|_| sends.is_empty())
        {
            let text = format!("{} answers {}: {}", self.who(reply), self.peer(reply), self.quote(reply));
            self.add(Part::Detail, reply, text, &[]);
        }
    }
}

/// Returns `8 of the 9 failed operations`, or `80 of a sample of 100 of the 900 failed operations`.
pub(super) fn share(count: u64, examined: usize, all: usize, noun: &str) -> String {
    let all_of_them = counted(all as u64, noun);
    match (count as usize == examined, examined == all) {
        (true, true) if all == 1 => format!("the only {noun}"),
        (true, true) => format!("all {all_of_them}"),
        (false, true) => format!("{count} of the {all_of_them}"),
        (true, false) => format!("all {count} sampled from the {all_of_them}"),
        (false, false) => format!("{count} of {examined} sampled from the {all_of_them}"),
    }
}
