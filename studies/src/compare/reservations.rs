//! What the ranges of the unknown numbers leave of a comparison's answers, as sentences and as JSON.

use std::collections::{BTreeMap, BTreeSet};

use models::interface::planning::Unknown;
use scenarios::campaigns::caveat_tally::CaveatTally;
use scenarios::format::warnings::Warning;
use scenarios::runner::caveats::Caveat;
use serde::Serialize;
use sim_core::types::number::{percent_trimmed, whole};

use super::RunTable;
use super::answers::Question;
use super::comparison::Comparison;
use super::gate_result::GateResult;
use super::summary::names;
use crate::document::UnknownEntry;

/// A value at which a candidate stops being good.
#[derive(Clone, Debug)]
pub(super) struct Flip {
    /// Index of the number, or `None` for all numbers at their tight ends.
    pub(super) number: Option<usize>,
    pub(super) candidate: usize,
    pub(super) holds_at: f64,
    pub(super) fails_at: f64,
    /// The candidates that are good at `fails_at`.
    pub(super) instead: Vec<usize>,
}

#[derive(Clone, Debug)]
pub(super) struct Reservation {
    /// The candidates that the answer at the scenario's values names.
    pub(super) named: Vec<usize>,
    /// The candidates of which no value hints that they lose, and those of which none proves it.
    pub(super) throughout: Vec<usize>,
    pub(super) never_beaten: Vec<usize>,
    /// The flips of the candidates that are good at the scenario's values.
    pub(super) flips: Vec<Flip>,
    /// Whether the user asks this question.
    pub(super) is_main: bool,
}

impl Reservation {
    pub(super) fn flips_of_named(&self) -> impl Iterator<Item = &Flip> {
        self.flips.iter().filter(|flip| self.named.contains(&flip.candidate))
    }

    /// Returns the candidates to recommend in place of the named ones, or `None` if those hold throughout.
    fn choice(&self) -> Option<Vec<usize>> {
        self.flips_of_named().next()?;
        let is_proven = self.flips_of_named().all(|flip| !self.never_beaten.contains(&flip.candidate));
        let holds = |c: &usize| is_proven && self.flips.iter().all(|flip| flip.candidate != *c);
        Some(self.throughout.iter().copied().filter(holds).collect())
    }
}

/// The runs at other values of some numbers.
#[derive(Clone, Debug)]
pub(super) struct Sample {
    pub(super) numbers: Vec<String>,
    pub(super) runs: RunTable,
}

/// The result of trying the ranges. It is empty if they were not tried.
#[derive(Clone, Debug, Default)]
pub struct Reservations {
    pub(super) numbers: Vec<Unknown>,
    pub(super) questions: BTreeMap<Question, Reservation>,
    pub(super) samples: Vec<Sample>,
}

/// An unknown number in a document, with the answers that flip within its range.
#[derive(Clone, Debug, Serialize)]
pub struct RangeEntry {
    #[serde(flatten)]
    pub number: UnknownEntry,
    pub flips: Vec<FlipEntry>,
}

#[derive(Clone, Debug, Serialize)]
pub struct FlipEntry {
    pub question: String,
    pub candidate: String,
    /// Both are `None` if the answer flips with all numbers at their tight ends.
    pub holds_at: Option<f64>,
    pub fails_at: Option<f64>,
    pub instead: Vec<String>,
}

fn value(number: &Unknown, value: f64) -> String {
    if number.is_count { whole(value as u64) } else { percent_trimmed(value, 1) }
}

/// Formats an unknown number with its range, as in `stock.workers (4 to 1,024)`.
#[must_use]
pub fn with_range(number: &Unknown) -> String {
    let (low, high) = (number.tight.min(number.loose), number.tight.max(number.loose));
    format!("{} ({} to {})", number.name, value(number, low), value(number, high))
}

impl Reservations {
    /// Returns whether the scenario has unknown numbers, and their ranges were tried.
    #[must_use]
    pub fn are_tried(&self) -> bool {
        !self.numbers.is_empty()
    }

    /// Adapts the caveats of the comparison. Its numbers are no longer assumed, unless a run within their ranges ended early.
    #[must_use]
    pub fn qualify(&self, mut caveats: CaveatTally) -> CaveatTally {
        let ended_early = self.samples.iter().find_map(|sample| {
            let (key, reason) = sample.runs.panics().chain(sample.runs.limited()).next()?;
            let reason = format!(
                "a run within the range ended early, so other values may change the answer: {reason}"
            );
            Some((key.seed, Warning::Doubtful { setting: sample.numbers.join(", "), reason }))
        });
        if let Some((seed, warning)) = ended_early {
            caveats.add_to_all(seed, Caveat::Setting(warning));
            return caveats;
        }
        if self.are_tried() { caveats.without_assumptions() } else { caveats }
    }

    /// Returns whether a run within the ranges has ended early.
    pub(super) fn are_incomplete(&self) -> bool {
        self.samples.iter().any(|sample| sample.runs.panics().chain(sample.runs.limited()).next().is_some())
    }

    /// Returns the numbers for whose sake a question of the user has no recommendation.
    pub(super) fn withholding(&self) -> Vec<String> {
        let is_open =
            |own: &&Reservation| own.is_main && own.choice().is_some_and(|choice| choice.is_empty());
        self.numbers_of(self.questions.values().filter(is_open).flat_map(Reservation::flips_of_named))
    }

    fn main_flips(&self) -> impl Iterator<Item = (&Question, &Flip)> {
        let main = self.questions.iter().filter(|(_, reservation)| reservation.is_main);
        main.flat_map(|(question, reservation)| reservation.flips.iter().map(move |flip| (question, flip)))
    }

    /// Returns the names of the numbers on which it depends whether a candidate is good.
    #[must_use]
    pub fn deciding(&self, candidate: usize) -> Vec<String> {
        self.numbers_of(self.main_flips().map(|(_, flip)| flip).filter(|flip| flip.candidate == candidate))
    }

    fn numbers_of<'f>(&self, flips: impl Iterator<Item = &'f Flip>) -> Vec<String> {
        let indexes: Vec<Option<usize>> = flips.map(|flip| flip.number).collect();
        let is_meant = |index: &usize| indexes.contains(&Some(*index)) || indexes.contains(&None);
        (0..self.numbers.len()).filter(is_meant).map(|index| self.numbers[index].name.clone()).collect()
    }

    /// Returns the sentence that replaces the answer to a question, unless that holds throughout.
    pub(super) fn answer(&self, question: &Question, found: &Comparison) -> Option<String> {
        let reservation = self.questions.get(question)?;
        let throughout = &reservation.choice()?;
        let numbers = self.numbers_of(reservation.flips_of_named()).join(", ");
        Some(match throughout[..] {
            [] => {
                format!("{question}: no recommendation, because the answer depends on the unknown {numbers}")
            }
            _ => format!(
                "{question}: choose {}; the others lose at some values of the unknown {numbers}",
                names(found, throughout)
            ),
        })
    }

    /// Says where the answers flip and how to measure the numbers, or that they hold.
    #[must_use]
    pub fn sentences(&self, found: &Comparison) -> Vec<String> {
        let deciding = self.all_deciding();
        let idle: Vec<String> =
            self.numbers.iter().filter(|number| !deciding.contains(number)).map(with_range).collect();
        let idle = (!idle.is_empty()).then(|| {
            let claim = match found.few_seeds_note() {
                Some(_) => "The seeds are too few to show whether an answer",
                None => "No answer",
            };
            format!("{claim} changes within the range of the unknown {}", idle.join(", "))
        });
        let orders = Reservations::measurements([self].into_iter(), &Reservations::default());
        idle.into_iter().chain(self.flips(found)).chain(orders).collect()
    }

    fn all_deciding(&self) -> Vec<&Unknown> {
        let names = self.numbers_of(self.main_flips().map(|(_, flip)| flip));
        self.numbers.iter().filter(|number| names.contains(&number.name)).collect()
    }

    /// Says how to measure the numbers that decide in any of `all`, except those that decide in `known`.
    pub fn measurements<'r>(
        all: impl Iterator<Item = &'r Reservations>,
        known: &Reservations,
    ) -> Vec<String> {
        let (known, mut by_order) = (known.all_deciding(), BTreeMap::<&str, BTreeSet<String>>::new());
        for number in all.flat_map(Reservations::all_deciding).filter(|number| !known.contains(number)) {
            by_order.entry(number.measurement).or_default().insert(with_range(number));
        }
        by_order
            .into_iter()
            .map(|(order, numbers)| format!("To measure {}: {order}", Vec::from_iter(numbers).join(", ")))
            .collect()
    }

    /// Says where the answers flip.
    #[must_use]
    pub fn flips(&self, found: &Comparison) -> Vec<String> {
        let place = |flip: &Flip| match flip.number.map(|index| &self.numbers[index]) {
            Some(number) => {
                format!(
                    "with {} at {}, but not at {}",
                    number.name,
                    value(number, flip.holds_at),
                    value(number, flip.fails_at)
                )
            }
            None => "at the scenario's values, but not with all unknown numbers at their tight ends".into(),
        };
        let sentence = |(question, flip): (&Question, &Flip)| {
            let (label, place) = (&found.labels[flip.candidate], place(flip));
            match (question, &flip.instead[..]) {
                (Question::Gate(_) | Question::Bound(_), _) => {
                    format!("For {question}, {label} passes {place}")
                }
                (_, []) => format!("For {question}, {label} is good {place}, where none is"),
                _ => format!(
                    "For {question}, {label} is good {place}, where {} does better",
                    names(found, &flip.instead)
                ),
            }
        };
        let of_metrics = self.main_flips().any(|(question, _)| matches!(question, Question::Metric(_)));
        let shown = self.main_flips().filter(|(question, _)| {
            **question != Question::Overall || !of_metrics || !found.bounds.is_empty()
        });
        shown.map(sentence).collect()
    }

    /// Makes a bound undecided for the candidates that break it at some value.
    pub(super) fn amend_bounds(&self, found: &mut Comparison) {
        for bound in &mut found.bounds {
            let flips = self
                .questions
                .get(&Question::Bound(bound.text.clone()))
                .into_iter()
                .flat_map(|own| &own.flips);
            flips.for_each(|flip| bound.kept[flip.candidate] = None);
        }
    }

    /// Takes back the winners and the passes that do not hold throughout.
    pub(super) fn amend(&self, found: &mut Comparison) {
        for (question, choice) in
            self.questions.iter().filter_map(|(question, own)| Some((question, own.choice()?)))
        {
            if let Some(metric) =
                if let Question::Metric(name) = question { found.metrics.get_mut(name) } else { None }
            {
                metric.best = choice.first().copied();
                metric.alike = choice.iter().skip(1).copied().collect();
            }
        }
        for passage in &mut found.passages {
            let numbers = self.failing(passage, &found.labels).join(", ");
            if !numbers.is_empty() {
                passage.cast_doubt(&format!(
                    "it does not pass at some values of the unknown {numbers}; measure that, and give it with --set"
                ));
            }
            found.conclusions.push(passage.summary());
        }
    }

    /// Returns the numbers at some value of which a gate fails, although it passes at the scenario's.
    pub(super) fn failing(&self, passage: &GateResult, labels: &[String]) -> Vec<String> {
        let flips =
            self.questions.get(&Question::Gate(passage.gate.clone())).into_iter().flat_map(|own| &own.flips);
        self.numbers_of(flips.filter(|flip| labels[flip.candidate] == passage.candidate))
    }

    pub(super) fn entries(&self, found: &Comparison) -> Vec<RangeEntry> {
        let flip = |(question, flip): (&Question, &Flip)| FlipEntry {
            question: question.to_string(),
            candidate: found.labels[flip.candidate].clone(),
            holds_at: flip.number.map(|_| flip.holds_at),
            fails_at: flip.number.map(|_| flip.fails_at),
            instead: flip.instead.iter().map(|c| found.labels[*c].clone()).collect(),
        };
        let number = |(index, number): (usize, &Unknown)| {
            let own = self.main_flips().filter(|(_, flip)| flip.number.is_none_or(|own| own == index));
            RangeEntry { number: UnknownEntry::of(number), flips: own.map(flip).collect() }
        };
        self.numbers.iter().enumerate().map(number).collect()
    }
}
