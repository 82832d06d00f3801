//! Finds what repeats or grows while a run is unhealthy: messages with the same content, marks and measures.

use checks::__private::IDENTITIES;
use checks::__private::findings::Kind;
use sim_core::__private::whole;
use sim_core::{Measure, SimDuration, Time};

use crate::explain::explanation::index::{Event, Line, Parties, ends, grouped, largest, peers, whos};
use crate::explain::explanation::phrases::{at, counted, during, gap, names, quoted, span, they, times};
use crate::explain::explanation::story::{Rank, Story};
use crate::explain::explanation::subject::{Symptom, samples};
use crate::explain::explanation::trail::Trail;
use crate::explain::explanation::values::routes::Route;

/// Maximum number of marks in a finding.
const MARKS_MAX: usize = 4;
/// Maximum number of operations among which the one behind a mark is sought.
const RECENT_MAX: usize = 500;
/// Fewer events than this show no trend.
const TREND_MIN: usize = 10;
/// A mark or a measure is news if it grows by this factor.
const GROWTH_MIN: f64 = 5.0;

impl<'a> Story<'a> {
    /// Adds all that repeats, grows or is lost among `lines`, and the first sample of a measure that exceeds its bound.
    pub fn add_metric(&mut self, beyond: Option<&(String, Measure)>, lines: &'a [Line]) {
        if let Some((name, sample)) = beyond
            && let Some(line) = self
                .run
                .during(sample.at, sample.at)
                .iter()
                .find(|line| line.event == Event::Measure(sample.value) && line.name == name)
        {
            let text = format!(
                "{} at {} exceeds the bound for the first time: {}",
                quoted(name),
                line.who,
                sample.value
            );
            self.add(Rank::Key, Kind::Measure, text, &[line]);
        }
        self.add_overload(lines, &Parties::new());
        self.add_losses(self.below(1), lines);
    }

    /// Adds who reports a mark that occurs too often, and the messages that lead to its first occurrence.
    pub fn add_frequent_mark(&mut self, name: &str, lines: &'a [Line]) {
        let marks = Vec::from_iter(self.run.lines.iter().filter(|line| line.is_mark() && line.name == name));
        let Some(first) = marks.first() else { return self.add_metric(None, lines) };
        self.add_marks(Rank::Cause, &marks);
        self.add_report(Rank::Key, first);
        let mut sends =
            Vec::from_iter(self.run.chain(first).into_iter().filter(|link| link.is_send()).take(MARKS_MAX));
        sends.reverse();
        let (run, entries) = (self.run, &self.record.history.entries);
        let recent = (0..entries.partition_point(|entry| entry.invoked <= first.at)).rev().take(RECENT_MAX);
        match recent
            .filter_map(|index| Trail::of(run, index))
            .find(|trail| sends.last().is_some_and(|sent| sent.is_call() && trail.carriers.contains(sent)))
        {
            Some(trail) => self.add_sends(Rank::Event, &trail.carriers, 2 * MARKS_MAX),
            None => self.add_sends(Rank::Event, &sends, MARKS_MAX),
        }
        self.add_overload(lines, &whos(&marks));
        self.add_losses(Rank::Detail, lines);
    }

    /// Adds all that repeats or grows among `lines`. `blamed` are the nodes at which operations fail or wait.
    pub fn add_overload(&mut self, lines: &'a [Line], blamed: &Parties<'_>) {
        let Some(start) = lines.first() else { return };
        // The numbers in a program's messages repeat by chance.
        if self.run.scenario.model.external().is_none() {
            self.add_resends(start);
        }
        self.add_queueing(lines);
        self.add_load(lines);
        self.add_new_marks(lines);
        self.add_gauges(lines, blamed);
    }

    /// Returns `, 30 s after the last fault has ended` for a line that is a tenth of the run later than that.
    fn after_faults(&self, line: &Line) -> String {
        let since = self
            .healed()
            .map(|healed| line.at.since(healed))
            .filter(|since| since.0 > self.record.ended.0 / 10);
        since.map_or_else(String::new, |since| format!(", {} after the last fault has ended", span(since)))
    }

    /// Adds the routes that send the same values or records much more often from `start` on than before.
    fn add_resends(&mut self, start: &Line) {
        let mut found = Vec::new();
        for route in Route::all(self.run) {
            let usual = route.usual_count();
            // The number of values, of their repeats, and of the sends of the most repeated one.
            let [before, (values, extra, max)] = [true, false].map(|is_early| {
                let counts =
                    route.sends.iter().filter(|same| (ends(same).1 < start) == is_early).map(Vec::len);
                counts.fold((0, 0, 0), |(values, extra, max), count| {
                    (values + 1, extra + count.saturating_sub(usual), count.max(max))
                })
            });
            let is_endless = max >= 5 * usual && max > 2 * before.2;
            let is_common = extra * 5 >= values * usual
                && extra as u64 * before.0 as u64 >= 3 * before.1 as u64 * values as u64;
            // A mark that occurs too often may count rare repeats.
            let is_sought = matches!(self.subject.symptom, Symptom::Mark(_));
            if usual <= 3
                && route.sends.len().min(extra) >= TREND_MIN
                && (is_endless || is_common || is_sought)
            {
                found.push((extra, route));
            }
        }
        found.sort_by_key(|(extra, _)| usize::MAX - extra);
        found.dedup_by_key(|(_, route)| (route.hop.0, route.hop.2));
        found.iter().take(2).for_each(|(_, route)| _ = self.add_resend(route));
    }

    fn add_resend(&mut self, route: &Route<'a>) -> Option<()> {
        let (run, usual) = (self.run, route.usual_count());
        let repeated = Vec::from_iter(route.sends.iter().filter(|same| same.len() > usual).cloned());
        let (worst, all) = (repeated.iter().max_by_key(|same| same.len())?, repeated.concat());
        let (last, noun) = (
            all.iter().max_by_key(|sent| sent.id)?,
            if run.scenario.model.get().constants().values { "value" } else { "request" },
        );
        let what = if route.has_ranges {
            "records from the same position".into()
        } else {
            format!("the same {}", counted(repeated.len(), noun))
        };
        let mut text =
            format!("{} {what} to {} again and again", they(&whos(&all), "send"), names(peers(&all)));
        text += &format!(
            ": {} until {}{}",
            counted(all.len() - usual * repeated.len(), "repeat"),
            at(last.at),
            self.after_faults(last)
        );
        text += &format!(". The content of {} goes out {}", worst[0], times(worst.len()));
        let answer = [worst]
            .into_iter()
            .filter(|_| !route.has_ranges)
            .find_map(|same| run.answer(same[0]).map(|answer| (same[0], answer)));
        text.extend(answer.map(|(sent, answer)| {
            format!(". The first attempt gets the answer {answer} after {}", gap(sent, answer))
        }));
        let fresh = route.sends.iter().map(|same| same[0]).max_by_key(|sent| sent.id)?;
        // A route also carries nothing new once the clients have stopped.
        if last.at.min(self.record.history.entries.last()?.invoked).since(fresh.at).0
            > self.record.ended.0 / 20
        {
            text += &format!(". After {}, this hop carries nothing new{}", at(fresh.at), run.so_far());
        }
        let (sent, answer) = answer.unwrap_or((last, last));
        self.cause(Kind::Retry, text, worst).citing(&[last, fresh, sent, answer]);
        Some(())
    }

    /// Adds that clients begin operations at a much higher rate among `lines` than at first.
    fn add_load(&mut self, lines: &'a [Line]) -> Option<()> {
        let parts = [self.run.during(Time::ZERO, Time(lines[0].at.0 / 2)), lines];
        let [before, now] =
            parts.map(|part| Vec::from_iter(part.iter().filter(|line| line.event == Event::Invoke)));
        let rate = |all: &[&Line]| {
            Some(all.len() as f64 / all.get(2 * TREND_MIN..)?.last()?.at.since(all[0].at).as_secs_f64())
        };
        let (old, new) = (rate(&before)?, rate(&now).filter(|rate| rate.is_finite())?);
        let text = format!(
            "clients begin an operation {} ({new:.1}/s), after {} ({old:.1}/s)",
            during(&now),
            during(&before)
        );
        (new > 1.5 * old).then(|| _ = self.add(Rank::Key, Kind::Measure, text, &now).citing(&before))
    }

    /// Adds the marks that are much more frequent among `lines` than before.
    fn add_new_marks(&mut self, lines: &'a [Line]) -> Option<()> {
        let (run, start, end) = (self.run, lines.first()?, lines.last()?);
        // The marks that come with an action, or with a reply to a client, only repeat those.
        let is_echo =
            |line: &Line| line.is_reply() || line.is_mark() && run.terminology.action_of(line.name).is_some();
        let is_plain = |line: &&Line| {
            self.is_plain(line) && !run.cause(line).is_some_and(|step| run.effects(step).any(is_echo))
        };
        let [before, mut new] = [run.before(start), lines].map(|part| {
            grouped(&Vec::from_iter(part.iter().filter(|line| line.is_mark())), &|mark| mark.name)
        });
        let ratio = end.at.since(start.at).as_secs_f64() / start.at.since(run.lines[0].at).as_secs_f64();
        let is_new = |same: &[&Line]| {
            before.iter().all(|old| {
                old[0].name != same[0].name || same.len() as f64 >= GROWTH_MIN * old.len() as f64 * ratio
            })
        };
        new.retain(|same| is_new(same) && !self.cites(same) && same.iter().any(is_plain));
        let mut new = largest(new, MARKS_MAX);
        new.sort_by_key(|same| same[0].id);
        let mut firsts = Vec::from_iter(new.iter().map(|same| same[0]));
        firsts.dedup_by_key(|mark| run.cause(mark));
        firsts.into_iter().for_each(|mark| _ = self.add_report(Rank::Detail, mark));
        new.retain(|same| same.len() >= 3);
        let (first, last) =
            (new.first()?[0], new.iter().map(|same| ends(same).1).max_by_key(|last| last.id)?);
        let clauses = Vec::from_iter(
            new.iter()
                .map(|same| format!("{} {} {}", they(&whos(same), "report"), same[0], times(same.len()))),
        );
        let text = format!(
            "From {} to {}{}, {}",
            at(first.at),
            at(last.at),
            self.after_faults(last),
            clauses.join("; ")
        );
        let draft = self.add(
            self.below(if self.has(&[Kind::Action]) { 0 } else { 3 }),
            Kind::Mark,
            text,
            &[first, last],
        );
        new.iter().for_each(|same| _ = draft.citing(same));
        Some(())
    }

    /// Adds the two measures whose maximum grows most among `lines`. Those of the blamed nodes come first.
    fn add_gauges(&mut self, lines: &'a [Line], blamed: &Parties<'_>) {
        // Without a fault, the trouble has begun before its first symptom.
        let healthy = if self.healed().is_some() { lines[0].at } else { Time(lines[0].at.0 / 4) };
        let value = |line: &Line| if let Event::Measure(value) = line.event { value } else { 0 };
        let measures = Vec::from_iter(
            lines.iter().filter(|line| value(line) >= TREND_MIN as i64 && !IDENTITIES.contains(&line.name)),
        );
        let mut grown =
            Vec::from_iter(grouped(&measures, &|line| line.name).into_iter().filter_map(|series| {
                let peak =
                    series.into_iter().max_by_key(|line| (blamed.contains(&*line.who), value(line)))?;
                let before = samples(self.record, peak.name)
                    .iter()
                    .filter(|sample| sample.node == peak.who.id && sample.at <= healthy);
                let usual = before.map(|sample| sample.value).max()?;
                let growth = value(peak) / usual.max(1);
                (growth as f64 >= GROWTH_MIN).then_some((!blamed.contains(&*peak.who), -growth, peak, usual))
            }));
        grown.sort_by_key(|(is_elsewhere, shrinkage, ..)| (*is_elsewhere, *shrinkage));
        // Some measures are a part of another, and then have the same peak.
        grown.dedup_by_key(|(.., peak, _)| value(peak));
        for (is_elsewhere, _, peak, usual) in grown.into_iter().take(2) {
            let amount = |number: u64| {
                if peak.name.ends_with("_ns") { span(SimDuration(number)) } else { whole(number) }
            };
            let [from, to] = [usual, value(peak)].map(|number| amount(number.max(0).cast_unsigned()));
            let text = format!(
                "{} at {} grows from at most {from} before {} to {to} at {}",
                quoted(peak.name),
                peak.who,
                at(healthy),
                at(peak.at)
            );
            self.add(
                self.below(if is_elsewhere || self.has(&[Kind::Action]) { 1 } else { 4 }),
                Kind::Measure,
                text,
                &[peak],
            );
        }
    }
}
