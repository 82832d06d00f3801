//! A node handles a message twice, or after one that was sent later.

use std::collections::BTreeSet;

use checks::__private::findings::Kind;
use sim_core::__private::{Change, Fault};
use sim_core::{Ratio, SimDuration, Time};

use crate::explain::explanation::failure::TrialResult;
use crate::explain::explanation::index::{Event, Index, Line};
use crate::explain::explanation::phrases::{at, during, names};
use crate::explain::explanation::story::Story;
use crate::explain::explanation::trials::{Tested, remove_faults};
use crate::format::schema::Scenario;
use crate::runner::links::with_links;

/// Maximum number of arrivals to examine, from the latest.
const EXAMINED_MAX: usize = 4_000;
/// Maximum number of duplicates that a trial reproduces. Each slows down every message.
const DUPLICATES_MAX: usize = 2_000;
/// Maximum number of duplicates, and of late messages, to test.
const TESTED_MAX: usize = 6;

/// Returns the intervention that delivers the message of line `sent` after a fixed time.
fn delivery(sent: &Line, after: SimDuration) -> Option<Change> {
    let Event::Send { number, .. } = sent.event else { return None };
    Some(Change::Deliver {
        from: sent.who.to_string(),
        to: sent.peer.to_string(),
        kind: sent.name.into(),
        number,
        after,
    })
}

/// Returns the intervention that causes an arrival, if that is a duplicate.
fn duplication(run: &Index<'_>, again: &Line) -> Option<Change> {
    let after = again.at.since(run.original_of(again)?.at);
    let Change::Deliver { from, to, kind, number, .. } = delivery(run.cause(again)?, after)? else {
        return None;
    };
    Some(Change::Duplicate { from, to, kind, number, after })
}

fn remove_duplicates(scenario: &mut Scenario) {
    *scenario = with_links(scenario, |link| link.duplicate = Ratio::ZERO);
    remove_faults(scenario, |fault| matches!(fault, Fault::Duplicate(_)));
    scenario.changes.retain(|change| !matches!(change, Change::Duplicate { .. }));
}

impl<'a> Story<'a> {
    /// Adds a message that a node acted on although it was a duplicate or late, if the failure needs that.
    pub(super) fn add_odd_delivery(&mut self) {
        // A delivery cannot undo a write that has not begun yet.
        let (run, since) = (self.run, self.subject.missed.map_or(Time::ZERO, |_| self.subject.since));
        let arrivals =
            Vec::from_iter(run.during(since, self.subject.until).iter().filter(|line| line.is_arrival()));
        let weight = |line: &Line| u8::from(line.writes) + u8::from(!run.marks(line).is_empty());
        let mut acted =
            Vec::from_iter(arrivals.iter().rev().take(EXAMINED_MAX).copied().filter(|line| weight(line) > 0));
        acted.sort_by_key(|line| weight(line) < 2);
        _ = self
            .add_duplicate(&acted)
            .or_else(|| self.add_late_message(&acted))
            .or_else(|| self.add_duplicates(&arrivals, &acted));
    }

    fn add_duplicate(&mut self, acted: &[&'a Line]) -> Option<()> {
        let (run, trials) = (self.run, self.trials);
        let suspects = Vec::from_iter(
            acted.iter().filter(|line| line.writes && run.original_of(line).is_some()).take(TESTED_MAX),
        );
        // Interventions replace the random duplicates, so that a trial can omit one.
        let mut base = suspects.first().map(|_| trials.base.clone())?;
        remove_duplicates(&mut base);
        base.changes.extend(run.lines.iter().filter_map(|line| duplication(run, line)).take(DUPLICATES_MAX));
        let (again, tested) = suspects.into_iter().filter(|_| trials.repeats(&base)).find_map(|again| {
            let (own, change) =
                (duplication(run, again)?, format!("Without the duplicate of {again} at {}", at(again.at)));
            let tested = trials.on(&base, ["Without this duplicate", &change], again.at, &|scenario| {
                scenario.changes.retain(|other| *other != own)
            });
            (tested.result == TrialResult::Gone && trials.is_likely_after(again.at))
                .then_some((again, tested))
        })?;
        let (first, newer) = (run.original_of(again)?, run.overtaker_of(again));
        let mut text = format!(
            "{} handles {again} from {} twice. The duplicate arrives at {}",
            again.who,
            again.peer,
            at(again.at)
        );
        text.extend(newer.map(|newer| format!(", after the newer {newer}")));
        self.cause(Kind::Duplicate, text + &self.reaction(again), &[again, first])
            .citing(newer.as_slice())
            .proven(&tested);
        Some(())
    }

    /// Adds that the failure needs duplicates, if it needs no single one.
    fn add_duplicates(&mut self, arrivals: &[&'a Line], acted: &[&'a Line]) -> Option<()> {
        let all =
            Vec::from_iter(arrivals.iter().copied().filter(|line| self.run.original_of(line).is_some()));
        let is_at_server =
            |line: &&&Line| self.witnesses.iter().any(|trail| trail.server() == Some(&line.who));
        let has_value =
            |line: &&&Line| self.run.cause(line).is_some_and(|sent| self.run.carries_a_value(sent));
        let again = acted
            .iter()
            .find(|line| all.contains(line))
            .or(all.iter().filter(is_at_server).find(has_value))
            .or(all.last())
            .filter(|_| !self.is_explained())?;
        let tested = self.trials.with("If the network duplicates nothing", Time::ZERO, &remove_duplicates);
        let first = self
            .run
            .original_of(again)
            .filter(|_| tested.result == TrialResult::Gone && self.trials.is_likely_after(Time::ZERO))?;
        let text = format!(
            "{} handles {again} from {} twice. The duplicate arrives at {}",
            again.who,
            again.peer,
            at(again.at)
        );
        self.cause(Kind::Duplicate, text, &[again, first])
            .and(format!(". Duplicates arrive {}", during(&all)), &all)
            .proven(&tested);
        Some(())
    }

    fn add_late_message(&mut self, acted: &[&'a Line]) -> Option<()> {
        let (run, trials) = (self.run, self.trials);
        // A model that shows its state also shows whether the message has replaced a part of it.
        let losses = BTreeSet::from_iter(
            run.states.changes.iter().filter(|change| change.is_loss()).map(|change| change.line),
        );
        let is_harmful = |late: &Line| run.states.changes.is_empty() || losses.contains(&late.id);
        let originals = acted.iter().filter(|line| run.original_of(line).is_none() && is_harmful(line));
        let overtaken = originals.filter_map(|late| Some((*late, run.cause(late)?, self.overtaker(late)?)));
        let (late, earlier, tested) = overtaken.take(TESTED_MAX).find_map(|(late, sent, earlier)| {
            let tested = self.delivered(sent, SimDuration(earlier.at.since(sent.at).0 / 2), "in order");
            // Most late messages are harmless, so one that the node does not remark on needs more evidence.
            let counts = match tested.result {
                _ if late.writes && !run.marks(late).is_empty() => {
                    tested.claim.is_some() && tested.result != TrialResult::Remains
                }
                result => result == TrialResult::Gone && trials.is_likely_after(sent.at),
            };
            (counts && trials.is_likely_after(late.at)).then_some((late, earlier, tested))
        })?;
        let mut text = format!("{late} from {} reaches {} late, at {}", late.peer, late.who, at(late.at));
        text +=
            &format!(": after {earlier} from {}, which was sent later{}", earlier.peer, self.reaction(late));
        self.cause(Kind::LateMessage, text, &[late, earlier]).proven(&tested);
        Some(())
    }

    /// Runs with another latency for one message.
    pub(super) fn delivered(&self, sent: &Line, after: SimDuration, how: &str) -> Tested {
        let [short, long] = ["it".into(), format!("{sent}, sent at {},", at(sent.at))]
            .map(|it| format!("If {it} arrives {how}"));
        self.trials.on(&self.trials.base, [&short, &long], sent.at, &|scenario| {
            scenario.changes.extend(delivery(sent, after))
        })
    }

    /// Returns an arrival that has overtaken `late`: on the same link, or from another node with the same kind if that
    /// took less than half as long.
    fn overtaker(&self, late: &'a Line) -> Option<&'a Line> {
        let (run, sent) = (self.run, self.run.cause(late)?);
        let is_rival = |other: &&Line| {
            let is_quicker =
                |own: &Line| own > sent && other.at.since(own.at).0 * 2 < late.at.since(sent.at).0;
            other.is_arrival()
                && other.writes
                && (&other.who, other.name) == (&late.who, late.name)
                && run.cause(other).is_some_and(is_quicker)
        };
        run.overtaker_of(late).or_else(|| run.between(sent, late).iter().rfind(is_rival))
    }

    fn reaction(&self, step: &Line) -> String {
        let reports = self.run.marks(step).first().map(|mark| format!("reports {mark}"));
        let acts = step.writes.then(|| "writes to its disk".into()).into_iter().chain(reports);
        format!(". {} still acts on it: it {}", step.who, names(acts))
    }
}
