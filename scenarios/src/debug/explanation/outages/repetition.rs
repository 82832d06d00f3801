//! Tells what repeats or grows while a run is unhealthy: marks, messages with the same content, traffic and measures.

use std::collections::BTreeSet;
use std::ops::Range;

use checks::__private::IDENTITIES;
use sim_core::__private::{counted, whole};
use sim_core::{Measure, Peer, SimDuration, Time};

use super::log::{Event, Tally, What, largest};
use super::routes::{Hop, hops};
use super::story::{Part, Story, span, times};
use super::subject::Symptom;
use crate::debug::explanation::steps;

/// Maximum number of marks in a sentence.
const MARKS_MAX: usize = 4;
/// Fewer events than this show no trend.
const TREND_MIN: u64 = 10;
/// A mark or a measure is news if it grows by this factor.
const GROWTH_MIN: f64 = 5.0;

/// The findings of a story so far.
#[derive(Default)]
pub(super) struct Known {
    /// The marks that it has mentioned.
    pub(super) marks: BTreeSet<&'static str>,
    /// The nodes at which operations fail or wait.
    pub(super) nodes: BTreeSet<Peer>,
}

impl Story<'_> {
    /// Adds all that repeats, grows or is lost in `range`.
    pub(super) fn tell_trends(&mut self, range: &Range<usize>) {
        self.tell_overload(range, &Known::default());
        self.tell_losses(if self.causes() == 0 { Part::Cause } else { Part::Detail }, range);
    }

    /// Adds all that repeats or grows in `range`.
    pub(super) fn tell_overload(&mut self, range: &Range<usize>, known: &Known) {
        if range.is_empty() {
            return;
        }
        self.tell_resends(range);
        self.tell_waits(range);
        self.tell_new_marks(range, known);
        self.tell_gauges(range, known);
    }

    /// Returns `, 30 s after the last fault has ended` for an event that is a tenth of the run later than that.
    fn after_faults(&self, position: usize) -> String {
        let record = self.log.record;
        let healed = self.log.healed();
        let since = healed
            .map(|healed| self.log[position].at.since(healed))
            .filter(|since| since.0 > record.ended.0 / 10);
        since.map_or_else(String::new, |since| format!(", {} after the last fault has ended", span(since)))
    }

    /// Adds the hops that send the same values or records much more often in `range` than before.
    fn tell_resends(&mut self, range: &Range<usize>) {
        let mut found: Vec<(u64, Hop)> = Vec::new();
        // A mark that occurs too often may count rare repeats.
        let is_sought = matches!(self.subject.symptom, Symptom::Mark(_));
        for hop in hops(self.log) {
            let usual = hop.usual_count();
            // The number of values, of their repeats, and of the sends of the most repeated one.
            let count = |accepts: &dyn Fn(usize) -> bool| {
                let counts = hop.sends.values().filter(|sends| accepts(sends.last)).map(|sends| sends.count);
                counts.fold((0, 0, 0), |(values, extra, max), count| {
                    (values + 1, extra + count.saturating_sub(usual), count.max(max))
                })
            };
            let (before, (values, extra, max)) =
                (count(&|last| last < range.start), count(&|last| last >= range.start));
            let is_endless = max >= 5 * usual && max > 2 * before.2;
            let is_common = extra * 5 >= values * usual && extra * before.0 >= 3 * before.1 * values;
            if usual <= 3
                && hop.sends.len() as u64 >= TREND_MIN
                && extra >= TREND_MIN
                && (is_endless || is_common || is_sought)
            {
                found.insert(found.partition_point(|(other, _)| *other >= extra), (extra, hop));
            }
        }
        found.dedup_by_key(|(_, hop)| (hop.key.0, hop.key.2));
        found.iter().take(2).for_each(|(_, hop)| self.tell_resend(hop));
    }

    fn tell_resend(&mut self, hop: &Hop) {
        let (log, usual) = (self.log, hop.usual_count());
        let repeated = || hop.sends.values().filter(|sends| sends.count > usual);
        let Some(worst) = repeated().max_by_key(|sends| sends.count) else { return };
        let ends: Vec<usize> = repeated().flat_map(|sends| [sends.first, sends.last]).collect();
        let Some(all) = log.summary(&ends) else { return };
        let last = ends.iter().copied().max().unwrap_or(all.last);
        let count = repeated().count() as u64;
        let what = match hop.has_ranges {
            true => "records from the same position".into(),
            false if count == 1 => "one message".into(),
            false if self.scenario.model.get().constants().values => {
                format!("the same {}", counted(count, "value"))
            }
            false => format!("the same {}", counted(count, "request")),
        };
        let mut text = format!(
            "{} {what} to {} again and again: {} until {}{}. For example, {} goes out {}",
            self.they(&all.whos, "send"),
            self.names(&all.peers),
            counted(repeated().map(|sends| sends.count - usual).sum(), "repeat"),
            self.at(last),
            self.after_faults(last),
            self.quote(worst.last),
            times(worst.count),
        );
        let mut early = repeated().filter(|_| !hop.has_ranges).map(|sends| sends.first);
        if let Some(answer) = early.find_map(|send| log.answer(log.arrival(send)?)) {
            text += &format!(". One of the first attempts gets the answer {}", self.quote(answer));
        }
        let fresh = hop.sends.values().map(|sends| sends.first).max().unwrap_or(last);
        // A hop also carries nothing new once the clients have stopped.
        let load_end = log.record.history.entries.last().map_or(Time::ZERO, |entry| entry.invoked);
        if log[last].at.min(load_end).since(log[fresh].at).0 > log.record.ended.0 / 20 {
            text += &format!(". After {}, this hop carries nothing new", self.at(fresh));
        }
        self.add(Part::Cause, worst.first, text, log.result(worst.first).as_slice());
    }

    /// Adds the marks that are much more frequent in `range` than before.
    fn tell_new_marks(&mut self, range: &Range<usize>, known: &Known) {
        let log = self.log;
        let marks = |range: Range<usize>| {
            let marks = log.select(range, &|event| {
                event.what == What::Mark && !log.terminology.is_election_mark(event.name)
            });
            log.by_name(&marks)
        };
        let seconds = |from: usize, until: usize| log[until].at.since(log[from].at).as_secs_f64();
        let (healthy, length) = (seconds(0, range.start), seconds(range.start, range.end - 1));
        let before = marks(0..range.start);
        let is_new = |tally: &Tally| {
            let earlier = before.iter().find(|other| log[other.first].name == log[tally.first].name);
            earlier.is_none_or(|earlier| {
                tally.count as f64 * healthy >= GROWTH_MIN * earlier.count as f64 * length
            })
        };
        let mut new = marks(range.clone());
        new.retain(|tally| is_new(tally) && !known.marks.contains(log[tally.first].name));
        let firsts: BTreeSet<usize> =
            largest(new.clone(), MARKS_MAX).iter().map(|tally| tally.first).collect();
        new.retain(|tally| firsts.contains(&tally.first));
        let repeated: Vec<&Tally> = new.iter().filter(|tally| tally.count >= 3).collect();
        if let Some(last) = repeated.iter().map(|tally| tally.last).max() {
            let clause = |tally: &&Tally| {
                format!(
                    "{} {} {}",
                    self.they(&tally.whos, "report"),
                    steps::quoted(log[tally.first].name),
                    times(tally.count)
                )
            };
            let clauses: Vec<String> = repeated.iter().map(clause).collect();
            let (from, until) = (self.at(repeated[0].first), self.at(last));
            let text =
                format!("from {from} until {until}{}, {}", self.after_faults(last), clauses.join("; "));
            self.add(Part::Cause, repeated[0].first, text, &[]);
        }
        new.iter().for_each(|tally| self.tell_marks_of(Part::Detail, tally.first));
    }

    /// Adds the marks of the handler that reports `mark`, with its input.
    pub(super) fn tell_marks_of(&mut self, part: Part, mark: usize) {
        let log = self.log;
        let Some(handler) = log.cause(mark) else { return };
        let marks = self.quote_names(&log.effects(handler, What::Mark));
        let mut text = format!("{} reports {marks}{}", self.who(mark), self.trigger(Some(handler)));
        let is_named_timer = log[handler].what == What::Timer && !log.text(handler).is_empty();
        if let Some(arm) = log.cause(handler).filter(|_| is_named_timer) {
            text +=
                &format!(", which it set {} earlier{}", self.gap(arm, handler), self.trigger(log.cause(arm)));
        }
        self.add(part, handler, text, &[handler]);
    }

    /// Adds the two measures whose maximum grows most in `range`. Those of the nodes at which operations fail or wait come
    /// first.
    fn tell_gauges(&mut self, range: &Range<usize>, known: &Known) {
        let log = self.log;
        let (onset, end) = (log[range.start].at, log[range.end - 1].at);
        // Without a fault, the trouble has begun before its first symptom.
        let healthy = if log.healed().is_some() { onset } else { Time(onset.0 / 4) };
        let mut grown: Vec<((bool, f64), &str, Measure, i64)> = Vec::new();
        for (name, samples) in
            log.record.measures.iter().filter(|(name, _)| !IDENTITIES.contains(&name.as_str()))
        {
            let during = samples.iter().filter(|sample| sample.at > onset && sample.at <= end);
            let Some(&peak) = during.max_by_key(|sample| (known.nodes.contains(&sample.node), sample.value))
            else {
                continue;
            };
            let before = samples.iter().filter(|sample| sample.node == peak.node && sample.at <= healthy);
            let Some(usual) = before.map(|sample| sample.value).max() else { continue };
            let rank = (known.nodes.contains(&peak.node), peak.value as f64 / usual.max(1) as f64);
            // Some measures are a part of another, and then have the same peak.
            let is_known = grown.iter().any(|(_, _, other, _)| other.value == peak.value);
            if rank.1 >= GROWTH_MIN && peak.value >= TREND_MIN as i64 && !is_known {
                grown.insert(grown.partition_point(|(other, ..)| *other >= rank), (rank, name, peak, usual));
            }
        }
        for ((is_blamed, _), name, peak, usual) in grown.into_iter().take(2) {
            let Some(position) = log.between(peak.at, peak.at).next() else { continue };
            let amount = |value: i64| match (name.ends_with("_ns"), value.max(0).cast_unsigned()) {
                (true, ns) => span(SimDuration(ns)),
                (false, count) => whole(count),
            };
            let text = format!(
                "{} at {} grows from at most {} before {} to {} at {}",
                steps::quoted(name),
                self.name(peak.node),
                amount(usual),
                steps::at(healthy),
                amount(peak.value),
                steps::at(peak.at),
            );
            self.add(
                if is_blamed || self.causes() == 0 { Part::Cause } else { Part::Detail },
                position,
                text,
                &[],
            );
        }
    }

    /// Adds who reports a mark that occurs too often, and the messages that lead to its first occurrence.
    pub(super) fn tell_mark(&mut self, name: &str, range: &Range<usize>) {
        let log = self.log;
        let marks = log.select(log.all(), &|event| event.what == What::Mark && event.name == name);
        let Some(all) = log.summary(&marks) else { return self.tell_trends(range) };
        let text =
            format!("{} {} {}", self.they(&all.whos, "report"), steps::quoted(name), self.during(&all));
        self.add(Part::Cause, all.first, text, &[]);
        self.tell_marks_of(Part::Event, all.first);
        let mut sends = log.chain(all.first);
        sends.retain(|link| log[*link].what == What::Send);
        sends.truncate(MARKS_MAX);
        sends.reverse();
        self.tell_sends(&sends, MARKS_MAX, &|mark| mark != name);
        self.tell_overload(range, &Known { marks: BTreeSet::from([log[all.first].name]), nodes: all.whos });
        self.tell_losses(Part::Detail, range);
    }

    /// Adds the first sample of a measure that exceeds its bound.
    pub(super) fn tell_sample(&mut self, name: &str, sample: &Measure) {
        let is_it =
            |event: &Event| event.what == What::Measure && event.who == sample.node && event.name == name;
        if let Some(position) = self.log.find(self.log.between(sample.at, sample.at), &is_it) {
            let text = format!(
                "{} at {} exceeds the bound for the first time: {}",
                steps::quoted(name),
                self.who(position),
                sample.value
            );
            self.add(Part::Event, position, text, &[]);
        }
    }
}
