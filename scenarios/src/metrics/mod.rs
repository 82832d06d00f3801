//! Reads a metric's name as a set of words: a quantity, a statistic, whom it covers and when, in any order.
//!
//! `write_p99` and `p99_of_writes` both resolve to the full name `latency_write_ms_p99`. Runs, results and stored files
//! have only full names. [`requirement`] reads a bound on a metric.

mod listing;
pub mod requirement;
mod suggestions;
#[cfg(test)]
mod tests;
mod whom;
mod words;

use checks::metric::declaration::Unit;
use checks::metric::on_request::{
    self, Figure, LAG_TIME, MARK_PREFIX, Phase, Selection, Statistic, is_kind_or_client,
};
use checks::metric::{self, MetricDescriptor};
use indexmap::IndexSet;
use models::interface::CommonQuantity;
use sim_core::SimDuration;

pub use listing::definition;
pub(crate) use listing::{explain, listing};
use whom::Whom;
use words::Words;

/// Each name and alias of a glossary term that has a `metric`, with that metric.
pub const SYNONYMS: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/metric_synonyms.rs"));

/// The common quantities that the operations of any clients have.
pub(crate) const OF_CLIENTS: [(CommonQuantity, &str); 6] = [
    (CommonQuantity::Availability, "availability"),
    (CommonQuantity::ErrorRate, "error_rate"),
    (CommonQuantity::Errors, "errors"),
    (CommonQuantity::Throughput, "throughput_per_s"),
    (CommonQuantity::Latency, "latency_ms_p99"),
    (CommonQuantity::Downtime, "downtime_ms"),
];

/// The words that mean something in the metrics of one scenario.
#[derive(Clone, Debug, Default)]
pub struct MetricWords {
    pub(crate) model: &'static str,
    /// The metric of each common quantity that the scenario has. The first entry of a quantity counts.
    pub(crate) quantities: Vec<(CommonQuantity, &'static str)>,
    pub(crate) entry_points: Vec<String>,
    pub(crate) services: Vec<String>,
    /// `None` if the model does not declare its marks.
    pub(crate) marks: Option<Vec<&'static str>>,
    /// The full names in a run, if there was one. Only a run shows a model's measures and its consumer groups.
    pub(crate) seen: Vec<String>,
}

/// The reason why a name stands for no metric, or for several.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unresolved {
    pub message: String,
    /// A name of the same kind of quantity that can take its place.
    pub meant: Option<String>,
}

/// The full names that some words stand for, or the reason why a known quantity has none.
type Reading = Result<Vec<String>, String>;

impl MetricWords {
    /// Returns the full name of the metric that `typed` stands for.
    ///
    /// # Errors
    /// The words have no reading or several, or the model does not measure their quantity.
    pub fn resolve(&self, typed: &str) -> Result<String, Unresolved> {
        match self.read(typed).as_deref() {
            Ok([name]) if has_other_unit(typed, name) => {
                let message =
                    format!("\"{typed}\" has another unit than {name}; name a metric without its unit");
                Err(Unresolved { message, meant: None })
            }
            Ok([name]) => Ok(name.clone()),
            Ok([]) => Err(self.unknown(typed)),
            Ok(names) => {
                let message =
                    format!("\"{typed}\" has several readings; write \"{}\"", names.join("\" or \""));
                Err(Unresolved { message, meant: None })
            }
            Err(reason) => Err(Unresolved { message: reason.clone(), meant: None }),
        }
    }

    /// Returns the name to resolve for a metric, a bound or a gate. A time as the bound of a consumer's lag selects the lag
    /// as a time.
    #[must_use]
    pub fn name_for<'t>(&self, text: &'t str) -> &'t str {
        let typed = &text[requirement::name_in(text)];
        let is_time = |amount: &str| amount.parse::<f64>().is_err() && amount.parse::<SimDuration>().is_ok();
        let has_time = requirement::parts(text).is_some_and(|(.., amount)| is_time(amount));
        if has_time && self.resolve(typed).is_ok_and(|name| name == "lag_max") { LAG_TIME } else { typed }
    }

    /// Adds the full names of the metrics that runs had.
    #[must_use]
    pub fn with_seen(self, seen: Vec<String>) -> MetricWords {
        MetricWords { seen, ..self }
    }

    /// Returns whether this full name counts a mark that the model declares.
    #[must_use]
    pub fn has_mark(&self, name: &str) -> bool {
        name.strip_prefix(MARK_PREFIX)
            .zip(self.marks.as_ref())
            .is_some_and(|(mark, marks)| marks.contains(&mark))
    }

    /// Returns the metric that measures a common quantity.
    #[must_use]
    pub fn metric_of(&self, quantity: CommonQuantity) -> Option<&'static str> {
        self.quantities.iter().find(|(own, _)| *own == quantity).map(|(_, metric)| *metric)
    }

    fn read(&self, typed: &str) -> Reading {
        if self.is_full_name(typed) {
            return Ok(vec![typed.into()]);
        }
        if typed.contains(['!', '%', '=', '<', '*', '+']) {
            return Ok(Vec::new());
        }
        let (mut names, mut refusal) = (IndexSet::new(), None);
        for (whom, rest) in whom::readings(self, &words::split(typed)) {
            let Some(words) = Words::of(&rest) else { continue };
            match self.read_words(typed, &words, whom.as_ref()) {
                Ok(found) => names.extend(found),
                Err(reason) => refusal = refusal.or(Some(reason)),
            }
        }
        // Results print a mark without its prefix.
        let mark = format!("{MARK_PREFIX}{typed}");
        match refusal {
            Some(reason) if names.is_empty() => Err(reason),
            _ if names.contains(&mark) => Ok(vec![mark]),
            _ => Ok(names.into_iter().collect()),
        }
    }

    /// Returns whether `name` is a declared name, whose placeholder has a possible value.
    fn is_full_name(&self, name: &str) -> bool {
        if self.seen.iter().any(|seen| seen == name) {
            return true;
        }
        let Some((pattern, part)) = metric::family(name) else { return false };
        if metric::quantity(name).is_none() {
            return true;
        }
        match placeholder(pattern).map(|(_, placeholder, _)| placeholder) {
            None => CommonQuantity::ALL.iter().all(|quantity| quantity.name() != name),
            Some("part") if pattern.ends_with('>') => Phase::parse(part).is_some(),
            Some("kind" | "client") => is_kind_or_client(part) || part == "invoke",
            Some("entry point") => is_kind_or_client(part) || self.entry_points.iter().any(|own| own == part),
            Some("edge") => part.contains('→'),
            Some(_) if pattern.starts_with(MARK_PREFIX) => {
                self.marks.as_ref().is_none_or(|marks| marks.contains(&part))
            }
            Some(_) => true,
        }
    }

    fn read_words(&self, typed: &str, words: &Words, whom: Option<&Whom>) -> Reading {
        if let Some(reading) = self.read_common(typed, words, whom) {
            return reading;
        }
        let mut names = self.named(words, whom);
        for (_, metric) in SYNONYMS.iter().filter(|(term, _)| words.is(term)) {
            // A term may say whom it covers.
            let (own, metric) = match metric.split_once('_').filter(|(kind, _)| is_kind_or_client(kind)) {
                Some((kind, rest)) => (Some(Whom::Operations(kind.into())), rest),
                None => (None, *metric),
            };
            let (whom, Some(words)) = (whom.or(own.as_ref()), words.with_quantity_of(metric)) else {
                continue;
            };
            match self.read_common(typed, &words, whom) {
                Some(Err(_)) if !names.is_empty() => {}
                Some(reading) => names.extend(reading?),
                None => names.extend(self.named(&words, whom)),
            }
        }
        Ok(names)
    }

    /// Returns the declared names and the marks that have these words, or else such names of a run.
    fn named(&self, words: &Words, whom: Option<&Whom>) -> Vec<String> {
        let mut names = declared(words, whom);
        if whom.is_none() {
            let marks = self.marks.iter().flatten().map(|mark| format!("{MARK_PREFIX}{mark}"));
            names.extend(words.select(marks.flat_map(|name| spellings(&name))));
        }
        if whom.is_none() && names.is_empty() {
            names = words.select(self.seen.iter().flat_map(|name| spellings(name)));
        }
        names
    }

    /// Returns `None` unless the words have a common quantity, or retries. A statistic alone is that of the latency.
    fn read_common(&self, typed: &str, words: &Words, whom: Option<&Whom>) -> Option<Reading> {
        let is_bare = words.quantity.is_empty() && words.statistic.is_some();
        let quantity = match CommonQuantity::ALL.iter().find(|quantity| words.is(quantity.name())) {
            Some(quantity) => *quantity,
            None if is_bare => CommonQuantity::Latency,
            None if words.is("retries") && self.metric_of(CommonQuantity::Errors).is_some() => {
                return Some(self.select(typed, Figure::Retries, words, whom));
            }
            None => return None,
        };
        let Some(metric) = self.metric_of(quantity) else { return Some(Err(self.not_measured(typed))) };
        if let Some(Selection { figure, whom: None, when: None }) = Selection::parse(metric) {
            return Some(self.select(typed, figure, words, whom));
        }
        if whom.is_none() && words.statistic.is_none() && words.when.is_none() {
            return Some(Ok(vec![metric.into()]));
        }
        let names = declared(&words.with_quantity_of(metric)?, whom);
        let refusal =
            || format!("{} does not measure \"{typed}\", only {} as a whole", self.model, quantity.name());
        Some(if names.is_empty() { Err(refusal()) } else { Ok(names) })
    }

    /// Returns the name of a figure of some operations.
    fn select(&self, typed: &str, figure: Figure, words: &Words, whom: Option<&Whom>) -> Reading {
        let refuse = |reason: &str| Err(format!("{} does not measure \"{typed}\": {reason}", self.model));
        let figure = match (figure, &words.statistic) {
            (Figure::Latency(_), Some(statistic)) => Figure::Latency(Statistic::clone(statistic)),
            (_, Some(statistic)) => {
                return refuse(&format!("a run has one such value; remove \"{statistic}\""));
            }
            (figure, None) => figure,
        };
        let is_inner = matches!(whom, Some(Whom::Service(_) | Whom::Edge(_)));
        let are_calls_counted = figure == Figure::Retries && !self.services.is_empty();
        if is_inner && matches!(figure, Figure::Latency(_)) {
            return refuse(&format!(
                "it has latencies only at its entry points: {}",
                self.entry_points.join(", ")
            ));
        }
        if figure == Figure::Downtime && (is_inner || words.when.is_some()) {
            return refuse("a downtime covers the whole run, and only the operations of clients");
        }
        if let Some(phase) = words.when.filter(|_| is_inner || are_calls_counted) {
            return refuse(&format!("services count only over the whole run; remove \"{}\"", phase.word()));
        }
        if are_calls_counted && !matches!(whom, None | Some(Whom::Edge(_))) {
            return refuse("retries belong to an edge; write CALLER_to_CALLEE_retries");
        }
        Ok(vec![Selection { figure, whom: whom.map(|whom| whom.name().into()), when: words.when }.name()])
    }
}

/// Returns the text before a pattern's placeholder, the placeholder's word, and the text after it.
fn placeholder(pattern: &str) -> Option<(&str, &str, &str)> {
    let (before, rest) = pattern.split_once('<')?;
    let (word, after) = rest.split_once('>')?;
    Some((before, word, after))
}

fn all_declared() -> impl Iterator<Item = &'static MetricDescriptor> {
    metric::all().chain(on_request::METRICS)
}

/// Returns the declared names that have these words, with their placeholders filled.
fn declared(words: &Words, whom: Option<&Whom>) -> Vec<String> {
    let filled = |metric: &MetricDescriptor| match (placeholder(metric.name), whom) {
        (None, None) => Some((Words::of_name(metric.name)?, metric.name.to_string())),
        (Some((before, "part", "")), None) => {
            let name = format!("{before}{}", words.when?.word());
            Some((Words::of_name(&name)?, name))
        }
        (Some((before, word, after)), Some(whom)) if whom.fills(word) => {
            Some((Words::of_name(&format!("{before}{after}"))?, format!("{before}{}{after}", whom.name())))
        }
        _ => None,
    };
    words.select(all_declared().filter_map(filled))
}

/// Returns the words of a full name, with and without the prefix of a mark or a measure.
fn spellings(name: &str) -> Vec<(Words, String)> {
    let short = name.strip_prefix(MARK_PREFIX).or(name.strip_prefix("measure_"));
    let forms = [name].into_iter().chain(short);
    forms.filter_map(|form| Some((Words::of_name(form)?, name.to_string()))).collect()
}

/// Returns whether `typed` states a unit of time, or a rate, that the metric `name` lacks.
fn has_other_unit(typed: &str, name: &str) -> bool {
    let has = |name: &str, unit: &str| words::split(name).iter().any(|word| word == unit);
    let is_time = matches!(metric::unit(name), Some(Unit::Milliseconds(_)));
    has(typed, "s") && !has(name, "s") || has(typed, "ms") && !has(name, "ms") && !is_time
}
