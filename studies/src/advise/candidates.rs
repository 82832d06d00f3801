//! Builds the candidates of `squall advise`. Each architecture in `architectures.ron` becomes two scenarios: a load
//! test and a failure test.
//!
//! All candidates have the same clients and failure times, so that they are comparable.

use std::sync::Arc;

use scenarios::format::error::ScenarioError;
use scenarios::format::schema::{Prices, Scenario};
use scenarios::format::validated::ValidScenario;
use scenarios::syntax::Document;
use serde::Deserialize;
use sim_core::faults::TriggerCondition;
use sim_core::types::describe::Shape;
use sim_core::{ClockConfig, Describe as _, DiskConfig, Distribution, ProcessorConfig, SimDuration};

use super::failures;
use super::failures::FailurePlan;
use super::requirements_file::{COUNT_MAX, Consistency, Requirements};
use super::sites::Sites;
use super::traffic::{LoadTest, Traffic, timeout};

/// An entry of `architectures.ron`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Architecture {
    /// The name shown in results.
    pub name: String,
    /// A one-sentence description.
    pub about: String,
    /// The consistency that the architecture guarantees. Runs can refute a guarantee, but not prove one.
    pub guarantees: Consistency,
    /// Real products with this architecture, each with the settings that it needs.
    #[serde(default)]
    pub products: Vec<String>,
    /// Minimum number of data nodes.
    fewest: u32,
    /// True if the architecture always has exactly `fewest` data nodes.
    #[serde(default)]
    is_fixed: bool,
    /// An event that identifies the worst node to lose, such as becoming leader. `None` if all nodes are equal.
    #[serde(default)]
    pub(super) worst: Option<TriggerCondition>,
    #[serde(default)]
    pub(super) coordinator: Option<Coordinator>,
    /// True if timestamps order the writes. The scenario then uses perfect clocks, so that only failures lose writes.
    #[serde(default)]
    last_write_wins: bool,
    /// The model's RON text, with placeholders such as `{nodes}`.
    model: String,
    /// The requirements of the study that this architecture belongs to.
    #[serde(skip)]
    pub(super) requirements: Option<Arc<Requirements>>,
}

/// An extra node without data that chooses the primary or configures the chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub(super) enum Coordinator {
    /// A lock service or a witness.
    Locks,
    /// The master of a chain.
    Master,
    /// A human operator, simulated as a lock service that costs nothing and never fails.
    Operator,
}

/// A candidate design: an architecture with a node count, for a set of requirements.
pub(super) struct Design<'a> {
    pub(super) architecture: &'a Architecture,
    /// Number of data nodes.
    pub(super) nodes: u32,
    pub(super) requirements: &'a Requirements,
    pub(super) sites: Sites<'a>,
}

/// Start time of the clients, late enough for every cluster to have a leader.
pub(super) const START: SimDuration = SimDuration::secs(5);
/// The shortest simulated outage with a manual promotion: the 20 s lease, minus the part of the lease during which the
/// failing primary still serves requests.
const SIMULATED_PROMOTION: SimDuration = SimDuration::secs(16);
/// Cap on the per-request processing time in a failure test, which raises that time to make up for its lower traffic.
/// Above the cap, heartbeats alone would keep the nodes busy.
const SCALED_WORK_MAX: SimDuration = SimDuration::ms(2);

/// Parses the built-in `architectures.ron`.
pub(super) fn architectures() -> Result<Vec<Architecture>, ScenarioError> {
    Ok(Document::parse(include_str!("architectures.ron"), "architectures.ron", Shape::NOTHING, &[])?
        .read()?)
}

impl Coordinator {
    /// Returns the coordinator's node name in scenarios.
    pub(super) fn node(self) -> String {
        if self == Coordinator::Master { "master0" } else { "locks0" }.into()
    }
}

impl Architecture {
    /// Returns the node counts to try: the smallest that puts a node in each region, and the largest allowed.
    pub(super) fn node_counts(&self, requirements: &Requirements) -> Vec<u32> {
        let max = requirements.nodes.min(COUNT_MAX);
        let min =
            if self.is_fixed { self.fewest } else { self.fewest.max(requirements.regions.len() as u32) };
        match () {
            () if min > max => Vec::new(),
            () if min == max || self.is_fixed => vec![min],
            () => vec![min, max],
        }
    }

    /// Returns true if the architecture has replicas. Without them, losing one disk loses all data.
    pub(super) fn is_replicated(&self) -> bool {
        self.fewest > 1
    }

    /// Returns true if a human operator promotes the standby.
    pub(super) fn is_manual(&self) -> bool {
        self.coordinator == Some(Coordinator::Operator)
    }
}

impl<'a> Design<'a> {
    pub(super) fn new(
        architecture: &'a Architecture,
        nodes: u32,
        requirements: &'a Requirements,
    ) -> Design<'a> {
        Design { architecture, nodes, requirements, sites: Sites::of(requirements) }
    }

    /// Returns the name shown in results: the architecture and its node count.
    pub(super) fn label(&self) -> String {
        format!("{}, {} node{}", self.architecture.name, self.nodes, if self.nodes == 1 { "" } else { "s" })
    }

    /// Builds the load test: the required load, no failures, and no checks.
    pub(super) fn load_test(&self) -> Result<Scenario, ScenarioError> {
        let test = LoadTest::of(self.requirements);
        let mut scenario = self.scenario(test.traffic, self.requirements.service_time)?;
        scenario.description.push_str(", without a failure");
        scenario.run.duration = START + test.warm_up + test.window;
        scenario.run.drain = timeout(&self.sites).times(2.0);
        Ok(scenario)
    }

    /// Builds the failure test, without checks. Processing time is scaled so that nodes are about as busy as under the
    /// required load.
    pub(super) fn failure_test(&self) -> Result<Scenario, ScenarioError> {
        let (traffic, Requirements { service_time, cores, .. }) =
            (Traffic::during_failures(self.requirements), self.requirements);
        let factor = Traffic::stated(self.requirements).weight() / traffic.weight();
        let mut scenario = if factor > 1.0 {
            let scaled =
                service_time.times(factor / f64::from(*cores)).min(SCALED_WORK_MAX.max(*service_time));
            let mut scenario = self.scenario(traffic, scaled)?;
            scenario.cluster.processor.workers = 1;
            scenario
        } else {
            self.scenario(traffic, service_time.times(factor))?
        };
        let failures = FailurePlan::of(self);
        (scenario.faults, scenario.run.duration) = (failures.lines, failures.at);
        scenario.run.drain = SimDuration::secs(10);
        Ok(scenario)
    }

    /// Converts a simulated outage to its real length, which may be longer: runs simulate only part of a long failure,
    /// and only part of the wait for an operator.
    pub(super) fn real_outage(&self, simulated: SimDuration) -> SimDuration {
        let downtime = self.requirements.downtime;
        let mut outage = simulated;
        if simulated >= failures::full_outage_min(downtime) {
            outage =
                outage + SimDuration(failures::length(downtime).0 - failures::simulated_length(downtime).0);
        }
        if self.architecture.is_manual() && simulated >= SIMULATED_PROMOTION.times(0.5) {
            outage = outage.max(simulated + self.skipped_promotion());
        }
        outage
    }

    /// Returns the longest simulated outage that meets the downtime requirement. This is the inverse of
    /// [`Design::real_outage`].
    pub(super) fn simulated_downtime(&self) -> SimDuration {
        let downtime = self.requirements.downtime;
        let limit = downtime.min(failures::full_outage_min(downtime));
        if !self.architecture.is_manual() {
            return limit;
        }
        let with_operator = SimDuration(downtime.0.saturating_sub(self.skipped_promotion().0));
        limit.min(with_operator.max(SIMULATED_PROMOTION.times(0.5)))
    }

    fn skipped_promotion(&self) -> SimDuration {
        SimDuration(self.requirements.promotion_time.0.saturating_sub(SIMULATED_PROMOTION.0))
    }

    fn scenario(&self, traffic: Traffic, work: SimDuration) -> Result<Scenario, ScenarioError> {
        let Design { architecture, nodes, requirements, sites } = self;
        let all = nodes + u32::from(architecture.coordinator.is_some());
        let text = format!(
            "(description: \"\", model: {}, cluster: (nodes: {all}), network: (), run: (duration: \"1s\"), checks: [])",
            self.model()
        );
        let mut scenario: Scenario =
            Document::parse(&text, &architecture.name, Scenario::SHAPE, &[])?.read()?;
        let purpose = if requirements.description.is_empty() {
            String::new()
        } else {
            format!("{}: ", requirements.description)
        };
        scenario.description = format!("{purpose}{}", self.label());
        let cluster = &mut scenario.cluster;
        cluster.disk = DiskConfig {
            sync: Distribution::Uniform { min: SimDuration::us(200), max: SimDuration::ms(2) },
            bandwidth: None,
        };
        if !architecture.last_write_wins {
            cluster.clock =
                ClockConfig { offset: SimDuration::ms(10), drift_ppm: 50.0, ..ClockConfig::default() };
        }
        let (work, workers) = (Distribution::Fixed(work), requirements.cores);
        cluster.processor =
            ProcessorConfig { message: work.clone(), request: work, workers, ..ProcessorConfig::default() };
        // A scenario charges for every node, but the node that simulates the operator should be free. Lower the price
        // per node to compensate.
        let paid = if architecture.is_manual() { f64::from(*nodes) / f64::from(all) } else { 1.0 };
        cluster.prices =
            Some(Prices { node_hour: requirements.prices.node_hour * paid, ..requirements.prices });
        match sites.topology() {
            Some(topology) => (scenario.network.topology, cluster.zones) = (Some(topology), self.zones(all)),
            None => scenario.network.link = Sites::link(),
        }
        scenario.clients = traffic.clients(requirements);
        Ok(scenario)
    }

    /// Returns the zone of each node.
    fn zones(&self, all: u32) -> Vec<String> {
        let witness = self.requirements.witness.as_ref();
        let zone = |slot: u32| match witness {
            Some(region)
                if slot == self.nodes && self.architecture.coordinator == Some(Coordinator::Locks) =>
            {
                region.clone()
            }
            _ => self.sites.zone(slot),
        };
        (0..all).map(zone).collect()
    }

    /// Returns the model's RON text with its placeholders filled in.
    fn model(&self) -> String {
        let rtt = self.sites.rtt_max();
        let heartbeat = rtt.max(SimDuration::ms(50));
        let times = |factor: f64| heartbeat.times(factor).to_string();
        // The leases follow Patroni, a PostgreSQL failover manager: 30 s is its default and 20 s its minimum.
        let allows_long_lease = self.requirements.downtime >= SimDuration::secs(40);
        let (lease, every) = if allows_long_lease { ("30s", "10s") } else { ("20s", "5s") };
        let numbers = [
            ("nodes", self.nodes.to_string()),
            ("heartbeat", heartbeat.to_string()),
            ("election", times(4.0)),
            ("elections", times(8.0)),
            ("timeout", times(20.0)),
            ("patience", rtt.times(2.0).max(SimDuration::secs(1)).to_string()),
            ("lease", lease.into()),
            ("loop", every.into()),
        ];
        let put =
            |text: String, (word, number): &(&str, String)| text.replace(&format!("{{{word}}}"), number);
        numbers.iter().fold(self.architecture.model.clone(), put)
    }
}

/// Serializes and reparses a scenario, so that it gets the same validation as a file.
pub(super) fn loaded(name: &str, scenario: &Scenario) -> Result<ValidScenario, ScenarioError> {
    ValidScenario::parse(name, &scenario.to_brief_text(), &[])
}
