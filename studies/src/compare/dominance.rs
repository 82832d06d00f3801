//! Detects candidates that are the same system in different sizes. `#[describe(size)]` marks the settings that count as
//! sizes. A larger system costs more, so a comparison recommends it only for a meaningful gain.
//!
//! Scenarios are compared in serialized form, so varied fields and hand-written files behave alike. A candidate that is
//! larger in one field and smaller in another is neither larger nor smaller. If the scenarios define prices, cost
//! decides instead.

use checks::metric::services::cost;
use scenarios::format::schema::{CheckSpec, Scenario};
use scenarios::format::validated::ValidScenario;
use serde_json::Value;
use sim_core::Describe as _;
use sim_core::types::describe::{Member, Shape};
use sim_core::types::units::Bandwidth;

use super::RunTable;
use super::comparison::{Comparison, MetricComparison};
use crate::harm::is_within_margin;

/// Default indifference margin: a relative gain below this does not justify a larger system.
pub const MARGIN: f64 = 0.02;

/// Serializes a candidate's scenario without `description` and `demonstrates`, which do not affect the system.
fn settings(loaded: &ValidScenario) -> Value {
    let plain = Scenario { description: String::new(), demonstrates: Vec::new(), ..loaded.scenario.clone() };
    serde_json::to_value(plain).unwrap_or_default()
}

/// Returns the indexes of the candidates that are smaller versions of the same system as `than`.
pub(crate) fn smaller<'l>(
    candidates: impl Iterator<Item = &'l ValidScenario>,
    than: &ValidScenario,
) -> Vec<usize> {
    let than = settings(than);
    candidates
        .enumerate()
        .filter(|(_, candidate)| only_larger(&settings(candidate), &than))
        .map(|(index, _)| index)
        .collect()
}

/// Returns, for each candidate, the indexes of the candidates that are larger versions of the same system.
pub(super) fn larger(candidates: &[&ValidScenario]) -> Vec<Vec<usize>> {
    if candidates.windows(2).all(|pair| pair[0].hash == pair[1].hash) {
        return vec![Vec::new(); candidates.len()];
    }
    let all: Vec<Value> = candidates.iter().map(|item| settings(item)).collect();
    let larger_than = |item: &Value| (0..all.len()).filter(|other| only_larger(item, &all[*other])).collect();
    all.iter().map(larger_than).collect()
}

/// Returns whether scenario `b` differs from `a` only by having larger values in size fields.
fn only_larger(a: &Value, b: &Value) -> bool {
    a != b && grows(Scenario::SHAPE, a, b)
}

/// Returns whether `a` and `b` are equal except for size fields that are larger in `b`.
fn grows(shape: Shape, a: &Value, b: &Value) -> bool {
    match (shape, a, b) {
        _ if a == b => true,
        (Shape::Optional(inner), ..) => grows(*inner, a, b),
        (Shape::List(item), Value::Array(a), Value::Array(b)) => {
            a.len() == b.len() && a.iter().zip(b).all(|(a, b)| grows(*item, a, b))
        }
        (Shape::Tuple(shapes), Value::Array(a), Value::Array(b)) => {
            shapes.iter().zip(a.iter().zip(b)).all(|(shape, (a, b))| grows(*shape, a, b))
        }
        (_, Value::Object(a), Value::Object(b)) => {
            let entry_grows = |((name, a), b): ((&String, &Value), &Value)| match shape {
                _ if a == b => true,
                Shape::Map([_, value]) => grows(*value, a, b),
                _ => shape.member(name).is_some_and(|member| member_grows(&member, a, b)),
            };
            a.keys().eq(b.keys()) && a.iter().zip(b.values()).all(entry_grows)
        }
        _ => false,
    }
}

fn member_grows(member: &Member, a: &Value, b: &Value) -> bool {
    let amount =
        |value: &Value| value.as_f64().or_else(|| Some(value.as_str()?.parse::<Bandwidth>().ok()?.get()));
    match (amount(a), amount(b)) {
        (Some(a), Some(b)) if member.is_size => a < b,
        _ => grows(member.shape, a, b),
    }
}

/// Returns a candidate's mean cost, if its scenario defines prices.
pub(super) fn cost(runs: &RunTable, seeds: &[u64], candidate: usize) -> Option<f64> {
    let costs = runs.values(seeds, candidate, cost::NAME).filter(|costs| !costs.is_empty())?;
    Some(costs.iter().sum::<f64>() / costs.len() as f64)
}

/// Relative tolerance within which two costs count as equal.
const COST_TOLERANCE: f64 = 1e-3;

impl Comparison {
    /// Returns the adjective for the result of [`Comparison::smallest`]: "cheapest" or "smallest".
    pub(super) fn smallest_word(&self) -> &'static str {
        if self.costs.is_some() { "cheapest" } else { "smallest" }
    }

    /// Returns the cheapest candidates in `among`. Without prices, returns those that have no smaller version in
    /// `among`.
    pub(super) fn smallest(&self, among: &[usize]) -> Vec<usize> {
        if let Some(costs) = &self.costs {
            let min_cost = among.iter().map(|c| costs[*c]).fold(f64::INFINITY, f64::min);
            let is_least = |c: &usize| costs[*c] <= min_cost * (1.0 + COST_TOLERANCE);
            return among.iter().copied().filter(is_least).collect();
        }
        let has_smaller = |c: &usize| among.iter().any(|other| self.larger[*other].contains(c));
        among.iter().copied().filter(|c| !has_smaller(c)).collect()
    }

    /// Returns the cheapest or smallest candidate for which `may` returns true and whose mean is within the margin of
    /// `best`'s mean. Falls back to `best`.
    pub(super) fn cheapest_near_best(
        &self,
        metric: &MetricComparison,
        best: usize,
        may: impl Fn(usize) -> bool,
    ) -> usize {
        let mean = |c: usize| metric.candidates[c].mean;
        let near = |c: usize| is_within_margin(metric.better, mean(c), mean(best), self.margin);
        let is_smaller = |c: usize| match &self.costs {
            Some(costs) => costs[c] < costs[best] * (1.0 - COST_TOLERANCE),
            None => self.larger[c].contains(&best),
        };
        let smaller: Vec<usize> =
            (0..self.labels.len()).filter(|c| is_smaller(*c) && near(*c) && may(*c)).collect();
        self.smallest(&smaller).first().copied().unwrap_or(best)
    }

    /// Returns a sentence that names the smallest candidate that passes its scenario's checks in every run. Returns
    /// `None` unless candidates differ in size or cost and all have threshold checks.
    pub(super) fn smallest_passing(
        &self,
        candidates: &[&ValidScenario],
        is_sound: &[bool],
    ) -> Option<String> {
        let bounds = |loaded: &&ValidScenario| {
            loaded.scenario.all_checks().any(|check| {
                matches!(
                    check,
                    CheckSpec::Available(_)
                        | CheckSpec::Live(_)
                        | CheckSpec::Latency { .. }
                        | CheckSpec::Objective { .. }
                        | CheckSpec::Share { .. }
                        | CheckSpec::Metric(..)
                )
            })
        };
        let is_alike = self.costs.is_none() && self.larger.iter().all(Vec::is_empty);
        if is_alike || !candidates.iter().all(bounds) || self.seeds.is_empty() {
            return None;
        }
        let sound: Vec<usize> =
            (0..self.labels.len()).filter(|c| self.unexpected[*c] == 0 && is_sound[*c]).collect();
        let smallest: Vec<&str> =
            self.smallest(&sound).into_iter().map(|c| self.labels[c].as_str()).collect();
        Some(match smallest.as_slice() {
            [] => "no candidate passes the scenario's own checks in every run".to_string(),
            labels => format!(
                "the {} candidate that fails none of the scenario's own checks in {} runs: {}",
                self.smallest_word(),
                self.seeds.len(),
                labels.join(" or ")
            ),
        })
    }
}

#[cfg(test)]
mod tests {
    use checks::metric::descriptor::Better;
    use scenarios::resolve::load;

    use super::{MARGIN, is_within_margin, larger};

    fn sizes(name: &str, sets: &[&[&str]]) -> Vec<Vec<usize>> {
        let load = |set: &&[&str]| {
            let set: Vec<String> = set.iter().map(ToString::to_string).collect();
            load(name, &set).unwrap_or_else(|reason| panic!("{reason}"))
        };
        let all: Vec<_> = sets.iter().map(load).collect();
        larger(&all.iter().collect::<Vec<_>>())
    }

    #[test]
    fn what_is_near_enough_depends_on_what_it_is() {
        let is_near = |better, mean, best| is_within_margin(better, mean, best, MARGIN);
        assert!(is_near(Better::Less, 71.1, 69.8) && !is_near(Better::Less, 72.0, 69.8));
        assert!(is_near(Better::More, 0.9899, 0.99) && !is_near(Better::More, 0.989, 0.99));
        assert!(is_near(Better::More, 981.0, 1_000.0) && !is_near(Better::More, 979.0, 1_000.0));
    }

    #[test]
    fn more_of_the_same_is_larger() {
        let workers = |n: u32| format!("model.Service.services.front.workers={n}");
        let (two, three) = (workers(2), workers(3));
        let slower = "network.link.latency=1ms";
        let found = sizes("service/m-m-1", &[&[], &[&two], &[&three], &[&two, slower]]);
        assert_eq!(found, [vec![1, 2], vec![2], vec![], vec![]], "another latency is another system");
        // The cluster grows automatically to fit the extra instances.
        let found = sizes("service/m-m-1", &[&["model.Service.services.front.instances=2"], &[]]);
        assert_eq!(found, [vec![], vec![0]]);
    }

    #[test]
    fn declared_sizes_count_and_other_numbers_do_not() {
        let front = "model.Service.services.front";
        for (scenario, path, [small, large], is_size) in [
            ("service/m-m-1", format!("{front}.cores"), ["(count:8)", "(count:64)"], true),
            ("service/m-m-1", format!("{front}.cores"), ["(count:2,quota:0.5)", "(count:2,quota:1.5)"], true),
            ("service/m-m-1", "network.link.bandwidth".into(), ["900kB/s", "1MB/s"], true),
            ("service/m-m-1", "clients[0].count".into(), ["1", "2"], false),
            ("raft/leader-crash", "cluster.nodes".into(), ["5", "7"], true),
            ("raft/leader-crash", "cluster.processor.workers".into(), ["1", "4"], true),
            ("raft/leader-crash", "model.Raft.in_flight_max".into(), ["1", "4"], false),
        ] {
            let found = sizes(scenario, &[&[&format!("{path}={small}")], &[&format!("{path}={large}")]]);
            assert_eq!(found, [if is_size { vec![1] } else { vec![] }, vec![]], "{path}");
        }
    }
}
