//! Weighs a candidate's gains against its losses over all days.

use crate::bad_days::Severity;
use crate::compare::judged::Judged;
use crate::harm::{Harm, Loss};

/// A bad day's difference below this size does not count.
const NEGLIGIBLE: f64 = 0.001;
/// A bad day's loss below this weight is small beside any gain as written.
pub(super) const MINOR: f64 = 0.01;
/// A loss of this weight is small only beside a gain on the same day.
pub(super) const MAJOR: f64 = 0.1;
/// A gain outweighs a loss if it is this many times as large.
const LEAD: f64 = 2.0;
/// A bad day's failures may rise by this share of what they are anyway.
const ANYWAY: f64 = 0.25;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The candidate gains, and its losses are small or come only on extreme days.
    Better,
    /// It has a loss that is not small, and a larger gain.
    Trade,
    Worse,
    Same,
}

/// A loss of either side on one day.
#[derive(Clone, Debug)]
pub struct Item {
    /// Index of the day.
    pub day: usize,
    pub severity: Severity,
    pub loss: Loss,
}

/// A candidate against a rival.
#[derive(Clone, Debug)]
pub struct Balance {
    pub candidate: usize,
    pub rival: usize,
    /// The rival's losses, the weightiest first.
    pub gains: Vec<Item>,
    pub losses: Vec<Item>,
    /// The losses that are not small.
    pub reversals: Vec<Item>,
    /// The unknown numbers at other values of which there is such a loss.
    pub unknowns: Vec<String>,
}

impl Verdict {
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Verdict::Better => "better",
            Verdict::Trade => "trade",
            Verdict::Worse => "worse",
            Verdict::Same => "same",
        }
    }
}

/// Returns the size of a loss, weighted by how often its day comes.
#[must_use]
pub fn weight(severity: Severity, loss: &Loss) -> f64 {
    loss.size
        * match severity {
            Severity::AsWritten => 10.0,
            _ if loss.size < NEGLIGIBLE => 0.0,
            Severity::Common => 1.0,
            Severity::Severe => 0.5,
            Severity::Extreme => 0.1,
        }
}

impl Item {
    pub(super) fn weight(&self) -> f64 {
        weight(self.severity, &self.loss)
    }
}

impl Balance {
    /// The first of `days` is the one as written.
    pub(super) fn of(days: &[Judged], [candidate, rival]: [usize; 2]) -> Balance {
        let (gains, losses) = (items(days, [rival, candidate]), items(days, [candidate, rival]));
        let mut balance =
            Balance { candidate, rival, gains, losses, reversals: Vec::new(), unknowns: Vec::new() };
        let reverses = |item: &&Item| {
            let beside = balance.gains.iter().find(|gain| gain.day == item.day);
            balance.is_reversed_by(item.severity, &item.loss, beside.map(|gain| &gain.loss))
        };
        balance.reversals = balance.losses.iter().filter(reverses).cloned().collect();
        balance.unknowns = balance.deciding_numbers(days);
        balance
    }

    /// Returns whether a loss is reason enough to keep the rival. `beside` is the largest gain of the same day.
    pub(super) fn is_reversed_by(&self, severity: Severity, loss: &Loss, beside: Option<&Loss>) -> bool {
        let weight = weight(severity, loss);
        let gains_by = |limit: Severity| self.gains.iter().any(|gain| gain.severity <= limit);
        let best = self.gains.first().map_or(0.0, Item::weight);
        if loss.harm == Harm::Safety {
            return true;
        }
        if weight == 0.0 || beside.is_some_and(|gain| gain.size >= LEAD * loss.size) {
            return false;
        }
        let is_excused = match severity {
            Severity::AsWritten => false,
            Severity::Extreme => gains_by(Severity::Severe),
            Severity::Common | Severity::Severe => {
                let [before, after] = loss.means;
                let adds_little =
                    loss.harm == Harm::Failures && after < before && before - after < ANYWAY * (1.0 - before);
                weight < MINOR && gains_by(Severity::AsWritten)
                    || adds_little && weight < MINOR.max(LEAD * best)
            }
        };
        !is_excused && (weight >= MAJOR || LEAD * weight > best)
    }

    fn deciding_numbers(&self, days: &[Judged]) -> Vec<String> {
        let mut deciding: Vec<&[String]> = Vec::new();
        for day in days {
            for sample in &day.reservations.samples {
                let proven = |pair| day.plan.losses(&sample.runs, pair).into_iter().filter(Loss::is_proven);
                let beside = proven([self.rival, self.candidate]).next();
                if proven([self.candidate, self.rival])
                    .any(|loss| self.is_reversed_by(day.severity(), &loss, beside.as_ref()))
                {
                    deciding.push(&sample.numbers);
                }
            }
        }
        // If one number decides alone, all of them together say nothing new.
        let fewest = deciding.iter().map(|numbers| numbers.len()).min();
        deciding.retain(|numbers| Some(numbers.len()) == fewest);
        let mut names = deciding.concat();
        names.sort();
        names.dedup();
        names
    }

    /// Returns the verdict at the scenario's values.
    #[must_use]
    pub fn verdict(&self) -> Verdict {
        match (self.gains.first(), self.reversals.first()) {
            (None, None) => Verdict::Same,
            (Some(_), None) => Verdict::Better,
            (Some(gain), Some(loss)) if gain.weight() > loss.weight() && gain.loss.size > loss.loss.size => {
                Verdict::Trade
            }
            (_, Some(_)) => Verdict::Worse,
        }
    }

    /// Returns the loss to set beside the gain.
    #[must_use]
    pub fn worst(&self) -> Option<&Item> {
        self.reversals.first().or(self.losses.first())
    }

    /// Returns the reversal of the least severity. Among several failures, it is the lowest level of the one that harms most.
    #[must_use]
    pub fn mildest(&self, days: &[Judged]) -> Option<&Item> {
        // Without a gain, a trifle is a reversal too, and would hide the day that matters.
        let least = (self.reversals.first()?.weight() / 10.0).min(MINOR / 2.0);
        let first =
            self.reversals.iter().filter(|item| item.weight() >= least).min_by_key(|item| item.severity)?;
        let Some(failure) = &days[first.day].day else { return Some(first) };
        let level =
            |item: &Item| days[item.day].day.as_ref().filter(|own| own.is_like(failure)).map(|own| own.level);
        let alike = self.reversals.iter().filter_map(|item| Some((level(item)?, item)));
        alike.min_by(|a, b| a.0.total_cmp(&b.0)).map(|(_, item)| item)
    }
}

/// Returns the losses of the first of a pair that count, the weightiest first.
pub(super) fn items(days: &[Judged], pair: [usize; 2]) -> Vec<Item> {
    let mut all = Vec::new();
    for (index, day) in days.iter().enumerate() {
        all.extend(day.losses(pair).into_iter().map(|loss| Item {
            day: index,
            severity: day.severity(),
            loss,
        }));
    }
    all.retain(|item| item.weight() > 0.0);
    all.sort_by(|a, b| b.weight().total_cmp(&a.weight()));
    all
}
