//! Gives a study's metrics their full names, and turns their measurement on. The name of a check stands for its failure
//! rate.

use std::cell::OnceCell;

use checks::metric::failure_rate::FailureRate;
use checks::metric::{self, is_known};
use indexmap::{IndexMap, IndexSet};
use models::interface::CommonQuantity;
use scenarios::campaigns::MARK_PREFIX;
use scenarios::catalog::typed_overrides::longer_run;
use scenarios::format::error::ScenarioError;
use scenarios::format::escape::quoted;
use scenarios::format::schema::CheckSpec;
use scenarios::format::short_forms::Reading;
use scenarios::format::validated::ValidScenario;
use scenarios::metrics::requirement::{Requirement, name_in, parts};
use scenarios::metrics::{self, Unresolved};
use scenarios::resolve::load;
use scenarios::runner::attempt;
use scenarios::syntax::nearest;

use super::named_check::NamedCheck;
use crate::refuse;

/// Something that a study adds to its request.
#[derive(Clone, Copy, Debug)]
pub enum Completion<'a> {
    /// Some words stand for a metric.
    Metric { typed: &'a str, full: &'a str, definition: &'a str },
    /// An override adds a check to one scenario, or else to all.
    Check { addition: &'a str, scenario: Option<&'a str> },
    /// This override makes all runs long enough for the varied faults.
    Duration { line: &'a str },
    /// These overrides give the healthy scenarios of several models the same work.
    SameWork { overrides: &'a [String] },
}

/// The name that the user typed, by the metric's full name.
pub type TypedNames = IndexMap<String, String>;

/// Resolves the names of one study.
pub(crate) struct Resolver<'a> {
    /// Lacks a scenario that does not load. The study reports that.
    scenarios: Vec<Trial>,
    overrides: &'a mut Vec<String>,
    on_completion: &'a dyn Fn(Completion<'_>),
    pub(crate) typed: TypedNames,
}

/// A scenario, which runs only if a name depends on its results.
struct Trial {
    loaded: ValidScenario,
    usual: OnceCell<Vec<String>>,
    monitored: OnceCell<Vec<String>>,
}

impl<'a> Resolver<'a> {
    /// Takes each scenario with its own overrides. The resolver appends to `overrides`, which are for all.
    pub(crate) fn new<'s>(
        scenarios: impl IntoIterator<Item = (&'s str, &'s [String])>,
        overrides: &'a mut Vec<String>,
        on_completion: &'a dyn Fn(Completion<'_>),
    ) -> Resolver<'a> {
        let trial = |(name, own): (&str, &[String])| {
            // An override may be valid only together with the varied settings.
            let loaded =
                load(name, &[own, overrides.as_slice()].concat()).or_else(|_| load(name, own)).ok()?;
            Some(Trial { loaded, usual: OnceCell::new(), monitored: OnceCell::new() })
        };
        let scenarios = scenarios.into_iter().filter_map(trial).collect();
        Resolver { scenarios, overrides, on_completion, typed: TypedNames::new() }
    }

    /// Replaces the name in a metric, a bound or a gate. That of a common quantity never stands for a check.
    pub(crate) fn metric_or_check(&mut self, text: &mut String) -> Result<(), ScenarioError> {
        let is_common = CommonQuantity::ALL.iter().any(|quantity| quantity.name() == &text[name_in(text)]);
        if !is_common && self.check(text)? { Ok(()) } else { self.metric(text) }
    }

    /// Resolves a bound, whose amount then gets the unit of its metric.
    pub(crate) fn bound(&mut self, bound: &mut Requirement) -> Result<(), ScenarioError> {
        self.metric_or_check(&mut bound.text)?;
        *bound = bound.text.parse().or_else(refuse)?;
        Ok(())
    }

    /// Replaces the name of a check by its failure rate, and adds the check if all scenarios lack it. Returns false if
    /// `text` names no check.
    pub(crate) fn check(&mut self, text: &mut String) -> Result<bool, ScenarioError> {
        let place = name_in(text);
        let name = &text[place.clone()];
        let found: Vec<NamedCheck> =
            self.scenarios.iter().filter_map(|own| NamedCheck::find(&own.loaded.scenario, name)).collect();
        let Some(check) = found.first() else { return Ok(false) };
        if text.starts_with("most:")
            || parts(text).is_some_and(|(_, comparison, _)| comparison.starts_with('>'))
        {
            return refuse(format!(
                "{text} asks for more failures, because {name} stands for the share of runs that fail that check; \
                 write {} or {}",
                quoted(&format!("{name}<=1%")),
                quoted(&format!("least:{name}"))
            ));
        }
        text.replace_range(place, &check.metric);
        if let Some(addition) = check.addition.clone().filter(|_| found.iter().all(|other| other == check)) {
            self.add_check(addition);
        }
        Ok(true)
    }

    /// Adds a bound to the checks, and returns the name of its failure rate.
    pub(crate) fn bound_as_check(&mut self, text: &str) -> Result<String, ScenarioError> {
        let (mut text, place) = (text.to_string(), name_in(text));
        let full = self.full_name(self.name_for(&text))?;
        text.replace_range(place, &full);
        let check = CheckSpec::of_bound(&text).or_else(refuse)?;
        self.add_check(format!("checks+={text:?}"));
        Ok(FailureRate::Check(&check.name()).metric())
    }

    /// Replaces the words of a metric by its full name, and asks the scenarios to measure it.
    pub(crate) fn metric(&mut self, text: &mut String) -> Result<(), ScenarioError> {
        let place = name_in(text);
        let typed = self.name_for(text);
        // The study has a more specific error for each of these.
        if typed.is_empty() || typed.contains(':') && !is_known(typed) || self.scenarios.is_empty() {
            return Ok(());
        }
        let full = self.full_name(typed)?;
        // A full name that runs already have leaves the scenario as it is, and with it the stored runs.
        let lacks = |own: &Trial| {
            own.loaded.scenario.needs_request(&full) && (typed != full || !own.usual().contains(&full))
        };
        let request = format!("metrics+={full:?}");
        if !self.overrides.contains(&request) && self.scenarios.iter().any(lacks) {
            self.overrides.push(request);
        }
        text.replace_range(place, &full);
        Ok(())
    }

    /// Gives all candidates one duration, if a fault needs a longer run. `varied` has the overrides that only some get.
    pub(crate) fn fit_duration(&mut self, varied: impl Iterator<Item = String>) {
        let all = Vec::from_iter(self.overrides.iter().cloned().chain(varied));
        let loaded = || self.scenarios.iter().map(|own| &own.loaded);
        let is_longer = |reading: &Reading| matches!(reading, Reading::Follower(line) if line.starts_with("run.duration="));
        let has_grown = self.scenarios.len() > 1 && loaded().any(|own| own.readings.iter().any(is_longer));
        let needed = loaded().filter_map(|own| longer_run(&own.scenario, &all)).max();
        if has_grown || needed.is_some() {
            let longest = loaded().map(|own| own.scenario.run.duration).chain(needed).max();
            let line = format!("run.duration={}", longest.unwrap_or_default());
            (self.on_completion)(Completion::Duration { line: &line });
            self.overrides.push(line);
        }
    }

    fn name_for<'t>(&self, text: &'t str) -> &'t str {
        self.scenarios.first().map_or(&text[name_in(text)], |own| own.words().name_for(text))
    }

    fn add_check(&mut self, addition: String) {
        if !self.overrides.contains(&addition) {
            (self.on_completion)(Completion::Check { addition: &addition, scenario: None });
            self.overrides.push(addition);
        }
    }

    /// Returns the name on which the scenarios that have the metric agree, and reports its definition.
    fn full_name(&mut self, typed: &str) -> Result<String, ScenarioError> {
        let refuse =
            |Unresolved { message, meant }| Err(ScenarioError::Word { message, typed: typed.into(), meant });
        let mut results: Vec<_> = self.scenarios.iter().map(|own| own.words().resolve(typed)).collect();
        if results.iter().all(Result::is_err) {
            results = self.scenarios.iter().map(|own| own.resolve_by_run(typed)).collect();
        }
        let names: IndexSet<&str> = results.iter().flatten().map(String::as_str).collect();
        let full = match (Vec::from_iter(names).as_slice(), results.first()) {
            ([name], _) => name.to_string(),
            ([], Some(Err(unresolved))) => return refuse(unresolved.clone()),
            ([], _) => typed.into(),
            (names, _) => {
                let names = names.join("\" or \"");
                let message =
                    format!("the scenarios measure \"{typed}\" in different ways; write \"{names}\"");
                return refuse(Unresolved { message, meant: None });
            }
        };
        let is_new = self.typed.insert(full.clone(), typed.into()).is_none();
        if is_new && (full != typed || metric::family(&full).is_none()) {
            let definition = &metrics::definition(&full).unwrap_or_default();
            (self.on_completion)(Completion::Metric { typed, full: &full, definition });
        }
        Ok(full)
    }
}

impl Trial {
    fn words(&self) -> metrics::MetricWords {
        self.loaded.scenario.metric_words()
    }

    fn usual(&self) -> &Vec<String> {
        self.usual.get_or_init(|| names_in_run(&self.loaded))
    }

    /// Resolves a name among those that only a run shows. The error may suggest a check.
    fn resolve_by_run(&self, typed: &str) -> Result<String, Unresolved> {
        let scenario = &self.loaded.scenario;
        let seen = self.monitored.get_or_init(|| {
            let monitored = scenario.monitoring().and_then(|line| self.loaded.with(&[line]).ok());
            monitored.map_or_else(|| self.usual().clone(), |loaded| names_in_run(&loaded))
        });
        self.words().with_seen(seen.clone()).resolve(typed).map_err(|unresolved| {
            let checks: Vec<String> = scenario.checks.iter().map(CheckSpec::name).collect();
            match nearest(typed, checks.iter().map(String::as_str)).filter(|_| unresolved.meant.is_none()) {
                Some(check) => Unresolved {
                    message: format!(
                        "{} has no metric \"{typed}\"; did you mean \"{check}\"?",
                        self.loaded.name
                    ),
                    meant: Some(check.into()),
                },
                None => unresolved,
            }
        })
    }
}

fn names_in_run(loaded: &ValidScenario) -> Vec<String> {
    let outcome = attempt(loaded, loaded.seed());
    let marks = outcome.record.marks.keys().map(|mark| format!("{MARK_PREFIX}{mark}"));
    outcome.metrics.keys().cloned().chain(marks).collect()
}

/// Returns the override that adds the check in a metric, a bound or a gate, if the scenario lacks it.
pub(crate) fn missing_check(scenario: &str, overrides: &[String], text: &str) -> Option<String> {
    let name = &text[name_in(text)];
    FailureRate::of_metric(name)?;
    NamedCheck::find(&load(scenario, overrides).ok()?.scenario, name)?.addition
}
