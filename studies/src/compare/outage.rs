//! Detects outages: runs in which most of a candidate's operations fail. A mean or median over all runs would hide a
//! rare outage.

use scenarios::campaigns::run_summary::AVAILABILITY;

use super::comparison::Comparison;
use super::{RunKey, RunTable};

/// A run whose availability is below this fraction counts as an outage.
const OUTAGE_THRESHOLD: f64 = 0.5;

/// Returns the seeds for which a candidate had an outage.
pub(super) fn seeds(runs: &RunTable, seeds: &[u64], candidate: usize) -> Vec<u64> {
    let availability = |seed: u64| runs.get(RunKey { seed, candidate })?.value(AVAILABILITY);
    seeds
        .iter()
        .copied()
        .filter(|seed| availability(*seed).is_some_and(|share| share < OUTAGE_THRESHOLD))
        .collect()
}

impl Comparison {
    /// Returns whether every candidate has an outage in most runs, so that none can be recommended.
    #[must_use]
    pub fn is_outage(&self) -> bool {
        !self.seeds.is_empty() && self.outages.iter().all(|outages| outages.len() * 2 > self.seeds.len())
    }

    /// Returns the `metastable` command that searches for a load and fault that bring down the best candidate. Returns
    /// `None` if the best candidate already has outages, or if no other candidate has any.
    #[must_use]
    pub fn metastable_command(&self) -> Option<String> {
        let bests = || self.metrics.values().filter_map(|metric| Some((metric.best?, &metric.alike)));
        let is_good = |c: &usize| bests().all(|(best, alike)| best == *c || alike.contains(c));
        let best = bests().map(|(best, _)| best).find(is_good)?;
        let is_saved =
            self.outages[best].is_empty() && self.outages.iter().any(|outages| !outages.is_empty());
        let (scenario, overrides, _) = &self.scenarios[best];
        is_saved.then(|| scenarios::runner::replay::command("metastable", scenario, overrides, None))
    }

    /// Returns a sentence that counts a candidate's outages, if any. The sentence includes a command to replay the
    /// first outage, unless the report of unexpected verdicts already gives a command.
    pub(super) fn outage_summary(&self, candidate: usize) -> Option<String> {
        let (outages, (scenario, overrides, _)) = (&self.outages[candidate], &self.scenarios[candidate]);
        let first = outages.first()?;
        let but = if self.is_sound(candidate) { "" } else { "; not recommended" };
        let command = match self.unexpected[candidate] {
            0 => {
                format!(
                    "; the first: {}",
                    scenarios::runner::replay::command("run", scenario, overrides, *first)
                )
            }
            _ => String::new(),
        };
        Some(format!(
            "{}: an outage in {} of {} runs, in which less than half of the operations succeed{but}{command}",
            self.labels[candidate],
            outages.len(),
            self.seeds.len(),
        ))
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicBool;

    use scenarios::campaigns::seeds::SeedShard;
    use scenarios::campaigns::{Campaign, Candidate};
    use scenarios::format::validated::ValidScenario;

    use crate::compare::dominance::MARGIN;
    use crate::compare::{Comparison, Metric, Plan};
    use crate::looks::Looks;

    /// A service that handles 100 requests per second per instance, under a load of 250.
    const SHOP: &str = r#"(
        about: "A shop",
        model: Service(
            users: (calls: [(to: "shop", policies: [Timeout("200ms")])]),
            services: { "shop": (instances: 1, workers: 1, steps: [Work("10ms")]) },
            prices: { "shop": (instance_hour: 36, million_requests: 400) },
        ),
        cluster: (nodes: 2),
        network: (link: (latency: "1ms")),
        clients: [(count: 1, load: Open(rate: "250/s"), mix: (operations: [(Invoke(0), 1)], keys: 0), routing: Node(0),
                   retry: (timeout: "10s", attempts: 1))],
        run: (duration: "9s", drain: "1s"),
        checks: [],
    )"#;

    /// Compares the shop at the given instance counts by median latency.
    fn compared(instances: &[u32]) -> Comparison {
        compared_of(SHOP, instances)
    }

    fn compared_of(shop: &str, instances: &[u32]) -> Comparison {
        let candidate = |count: &u32| {
            let set = [format!("model.Service.services.shop.instances={count}")];
            let loaded = ValidScenario::parse("shop", shop, &set).unwrap_or_else(|reason| panic!("{reason}"));
            Candidate { label: format!("{count}"), loaded }
        };
        let plan = Plan {
            candidates: instances.iter().map(candidate).collect(),
            baseline: 0,
            metrics: vec![Metric::known("latency_ms_p50")],
            bounds: Vec::new(),
            seeds: 1..13,
            precision: None,
            seeds_max: 100,
            looks: Looks::default(),
            part: SeedShard::WHOLE,
            margin: MARGIN,
            typed_names: Default::default(),
        };
        let stop = AtomicBool::new(false);
        plan.run(&mut Campaign::new(2, &(), &stop)).0
    }

    #[test]
    fn where_every_candidate_is_an_outage_none_is_recommended() {
        let found = compared(&[1, 2]);
        let text = found.conclusions.join("\n");
        assert!(found.is_outage() && text.contains("Every candidate has an outage"), "{text}");
        assert!(!text.contains("choose") && text.contains("an outage in 12 of 12 runs"), "{text}");
    }

    #[test]
    fn an_outage_is_told_and_the_cheapest_of_those_that_work_is_chosen() {
        let found = compared(&[1, 5, 6]);
        let text = found.conclusions.join("\n");
        assert!(text.contains("1: an outage in 12 of 12 runs") && text.contains("choose 5"), "{text}");
        let beyond = found.metastable_command().expect("the best one has its limits too");
        assert!(beyond.contains(" metastable shop --set ") && beyond.contains("instances="), "{beyond}");
        assert_eq!(compared(&[5, 6]).metastable_command(), None);
        // Each instance runs for 10 s at 36 per hour, and about 2,250 requests cost 400 per million.
        let costs = found.costs.expect("prices");
        for (cost, instances) in costs.into_iter().zip([1.0, 5.0, 6.0]) {
            assert!((cost - 0.1 * instances - 0.9).abs() < 0.05, "{instances} instances cost {cost}");
        }
    }

    #[test]
    fn neither_an_outage_nor_a_candidate_that_fails_is_recommended_without_a_word() {
        let checked = SHOP.replace("checks: []", "checks: [Available(\"99.9%\")]");
        let found = compared_of(&checked, &[1, 3, 2]);
        let text = found.conclusions.join("\n");
        assert!(!found.is_sound(0) && found.is_sound(1), "{text}");
        assert!(text.contains("choose 3") && !text.contains("or 1"), "{text}");
        let doubt = "every candidate had an unexpected result in most runs";
        assert!(!text.contains(doubt), "{text}");
        let too_slow = SHOP.replace("checks: []", "checks: [Latency(share: \"50%\", below: \"1ms\")]");
        let text = compared_of(&too_slow, &[3, 4]).conclusions.join("\n");
        assert!(text.ends_with(doubt), "{text}");
    }
}
