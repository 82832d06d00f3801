//! The candidates: each architecture of `architectures.ron` as two scenarios, a load test and a failure test.
//!
//! All candidates have the same clients and the same times of failures, so that they are comparable.

use std::sync::Arc;

use serde::Deserialize;
use sim_core::describe::{Describe as _, Shape};
use sim_core::disk::DiskConfig;
use sim_core::fault::Event;
use sim_core::processor::ProcessorConfig;
use sim_core::random::distribution::Distribution;
use sim_core::time::Span;
use sim_core::world::ClockConfig;

use super::failures::{self, Failures};
use super::needs::{COUNT_MAX, Consistency, Requirements};
use super::sites::Sites;
use super::traffic::{LoadTest, Traffic, timeout};
use crate::error::ScenarioError;
use crate::load::Loaded;
use crate::schema::{Prices, Scenario};
use crate::text::Document;

/// An architecture, as `architectures.ron` describes it.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Architecture {
    /// Its name in results.
    pub name: String,
    /// A description in one sentence.
    pub about: String,
    /// The consistency that it guarantees. Runs can refute a guarantee, but not prove one.
    pub guarantees: Consistency,
    /// Products that work this way, each with the settings that it takes.
    #[serde(default)]
    pub products: Vec<String>,
    /// Minimum number of nodes with data.
    fewest: u32,
    /// Whether it has exactly `fewest` nodes with data.
    #[serde(default)]
    is_fixed: bool,
    /// An event that only the most important node causes; `None` if all nodes are equal.
    #[serde(default)]
    pub(super) worst: Option<Event>,
    #[serde(default)]
    pub(super) coordinator: Option<Coordinator>,
    /// Whether timestamps order the writes. Clocks are then exact, so that only failures lose writes.
    #[serde(default)]
    last_write_wins: bool,
    /// The model, with words in braces for numbers.
    model: String,
    /// The requirements of the study that it belongs to.
    #[serde(skip)]
    pub(super) requirements: Option<Arc<Requirements>>,
}

/// A further node without data, which chooses the primary or the chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub(super) enum Coordinator {
    /// A lock service or a witness.
    Locks,
    /// The master of a chain.
    Master,
    /// A lock service that stands for a person. It costs nothing and never fails.
    Operator,
}

/// An architecture with a number of nodes, for some requirements.
pub(super) struct Design<'a> {
    pub(super) architecture: &'a Architecture,
    /// Number of nodes with data.
    pub(super) nodes: u32,
    pub(super) requirements: &'a Requirements,
    pub(super) sites: Sites<'a>,
}

/// Clients begin when every cluster has a leader.
pub(super) const START: Span = Span::secs(5);
/// The shortest outage that a simulated operator causes: the lease of 20 s, less the time in which the dying primary still serves.
const SIMULATED_PROMOTION: Span = Span::secs(16);
/// Maximum time for a request in a failure test whose traffic is scaled down. With more, heartbeats alone would be a load.
const SCALED_WORK_MAX: Span = Span::ms(2);

/// All architectures.
pub(super) fn architectures() -> Result<Vec<Architecture>, ScenarioError> {
    Ok(Document::parse(include_str!("architectures.ron"), "architectures.ron", Shape::NOTHING, &[])?
        .read()?)
}

impl Coordinator {
    /// Its name in scenarios.
    pub(super) fn node(self) -> String {
        if self == Coordinator::Master { "master0" } else { "locks0" }.into()
    }
}

impl Architecture {
    /// The numbers of nodes to try: the minimum with a node in each region, and the maximum.
    pub(super) fn sizes(&self, requirements: &Requirements) -> Vec<u32> {
        let max = requirements.nodes.min(COUNT_MAX);
        let min =
            if self.is_fixed { self.fewest } else { self.fewest.max(requirements.regions.len() as u32) };
        match () {
            () if min > max => Vec::new(),
            () if min == max || self.is_fixed => vec![min],
            () => vec![min, max],
        }
    }

    /// Whether it has replicas. Without them, a lost write means that all data is lost.
    pub(super) fn is_replicated(&self) -> bool {
        self.fewest > 1
    }

    /// Whether an operator promotes the standby.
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

    /// Its name in results.
    pub(super) fn label(&self) -> String {
        format!("{}, {} node{}", self.architecture.name, self.nodes, if self.nodes == 1 { "" } else { "s" })
    }

    /// The scenario with the file's load and without a failure. It has no checks.
    pub(super) fn load_test(&self) -> Result<Scenario, ScenarioError> {
        let test = LoadTest::of(self.requirements);
        let mut scenario = self.scenario(test.traffic, self.requirements.work)?;
        scenario.about.push_str(", without a failure");
        scenario.run.duration = START + test.warm_up + test.window;
        scenario.run.drain = timeout(&self.sites).times(2.0);
        Ok(scenario)
    }

    /// The scenario with the file's failures. Its nodes are about as busy as under the file's load. It has no checks.
    pub(super) fn failure_test(&self) -> Result<Scenario, ScenarioError> {
        let (traffic, Requirements { work, cores, .. }) =
            (Traffic::during_failures(self.requirements), self.requirements);
        let factor = Traffic::stated(self.requirements).weight() / traffic.weight();
        let mut scenario = if factor > 1.0 {
            let scaled = work.times(factor / f64::from(*cores)).min(SCALED_WORK_MAX.max(*work));
            let mut scenario = self.scenario(traffic, scaled)?;
            scenario.cluster.processor.workers = 1;
            scenario
        } else {
            self.scenario(traffic, work.times(factor))?
        };
        let failures = Failures::of(self);
        (scenario.faults, scenario.run.duration) = (failures.lines, failures.at);
        scenario.run.drain = Span::secs(10);
        Ok(scenario)
    }

    /// The real length of a simulated outage. Runs skip the uneventful part of a long failure and of the wait for an operator.
    pub(super) fn real_outage(&self, simulated: Span) -> Span {
        let downtime = self.requirements.downtime;
        let mut outage = simulated;
        if simulated >= failures::until_the_end(downtime) {
            outage = outage + Span(failures::length(downtime).0 - failures::simulated_length(downtime).0);
        }
        if self.architecture.is_manual() && simulated >= SIMULATED_PROMOTION.times(0.5) {
            outage = outage.max(simulated + self.skipped_promotion());
        }
        outage
    }

    /// The longest simulated outage that meets the requirement: the inverse of [`Design::real_outage`].
    pub(super) fn simulated_downtime(&self) -> Span {
        let downtime = self.requirements.downtime;
        let limit = downtime.min(failures::until_the_end(downtime));
        if !self.architecture.is_manual() {
            return limit;
        }
        let with_operator = Span(downtime.0.saturating_sub(self.skipped_promotion().0));
        limit.min(with_operator.max(SIMULATED_PROMOTION.times(0.5)))
    }

    fn skipped_promotion(&self) -> Span {
        Span(self.requirements.promotion.0.saturating_sub(SIMULATED_PROMOTION.0))
    }

    fn scenario(&self, traffic: Traffic, work: Span) -> Result<Scenario, ScenarioError> {
        let Design { architecture, nodes, requirements, sites } = self;
        let all = nodes + u32::from(architecture.coordinator.is_some());
        let text = format!(
            "(description: \"\", model: {}, cluster: (nodes: {all}), network: (), run: (duration: \"1s\"), checks: [])",
            self.model()
        );
        let mut scenario: Scenario =
            Document::parse(&text, &architecture.name, Scenario::SHAPE, &[])?.read()?;
        let purpose =
            if requirements.about.is_empty() { String::new() } else { format!("{}: ", requirements.about) };
        scenario.about = format!("{purpose}{}", self.label());
        let cluster = &mut scenario.cluster;
        cluster.disk = DiskConfig {
            sync: Distribution::Uniform { min: Span::us(200), max: Span::ms(2) },
            bandwidth: None,
        };
        if !architecture.last_write_wins {
            cluster.clock = ClockConfig { offset: Span::ms(10), drift_ppm: 50.0, ..ClockConfig::default() };
        }
        let (work, workers) = (Distribution::Fixed(work), requirements.cores);
        cluster.processor =
            ProcessorConfig { message: work.clone(), request: work, workers, ..ProcessorConfig::default() };
        // A scenario pays for every node, but an operator is no machine.
        let paid = if architecture.is_manual() { f64::from(*nodes) / f64::from(all) } else { 1.0 };
        cluster.prices =
            Some(Prices { node_hour: requirements.prices.node_hour * paid, ..requirements.prices });
        match sites.topology() {
            Some(topology) => (scenario.network.topology, cluster.places) = (Some(topology), self.zones(all)),
            None => scenario.network.link = Sites::link(),
        }
        scenario.clients = traffic.clients(requirements);
        Ok(scenario)
    }

    /// The zones of all nodes.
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

    /// The model with its numbers.
    fn model(&self) -> String {
        let rtt = self.sites.rtt_max();
        let heartbeat = rtt.max(Span::ms(50));
        let times = |factor: f64| heartbeat.times(factor).to_string();
        // Patroni's defaults take over within half a minute; 20 s is the shortest lease that it allows.
        let is_patient = self.requirements.downtime >= Span::secs(40);
        let (lease, every) = if is_patient { ("30s", "10s") } else { ("20s", "5s") };
        let numbers = [
            ("nodes", self.nodes.to_string()),
            ("heartbeat", heartbeat.to_string()),
            ("election", times(4.0)),
            ("elections", times(8.0)),
            ("timeout", times(20.0)),
            ("patience", rtt.times(2.0).max(Span::secs(1)).to_string()),
            ("lease", lease.into()),
            ("loop", every.into()),
        ];
        let put =
            |text: String, (word, number): &(&str, String)| text.replace(&format!("{{{word}}}"), number);
        numbers.iter().fold(self.architecture.model.clone(), put)
    }
}

/// A scenario under a name, read again, so that it is as valid as one in a file.
pub(super) fn loaded(name: &str, scenario: &Scenario) -> Result<Loaded, ScenarioError> {
    Loaded::parse(name, &scenario.to_brief_text(), &[])
}
