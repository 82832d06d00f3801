//! The candidates: each architecture of `architectures.ron` as a scenario with the load and the failures of a file.
//!
//! All candidates have the same clients, one in each region, and the same times of failures, so that they are comparable.

use serde::Deserialize;
use sim_core::client::load::{Arrivals, Load};
use sim_core::client::retry::{Backoff, Jitter, RetryConfig};
use sim_core::client::workload::{Ask, Mix, Popularity};
use sim_core::client::{ClientConfig, Routing};
use sim_core::disk::DiskConfig;
use sim_core::fault::{Crash, Event, Fault, PlannedFault, Shape, Target, Trigger};
use sim_core::lists::CollectVec as _;
use sim_core::processor::ProcessorConfig;
use sim_core::random::distribution::Distribution;
use sim_core::time::Span;
use sim_core::units::Rate;
use sim_core::world::ClockConfig;

use super::needs::{Consistency, Failure, Needs};
use crate::error::ScenarioError;
use crate::load::Loaded;
use crate::schema::Scenario;
use crate::text::Document;

/// An architecture, as `architectures.ron` describes it.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Architecture {
    /// Its name in results.
    pub name: String,
    /// How it works.
    pub about: String,
    /// The consistency that it guarantees. Runs can refute a guarantee, but not prove one.
    pub guarantees: Consistency,
    /// The number of nodes with data that it makes sense with.
    fewest: u32,
    /// The number from which more are of no use.
    #[serde(default)]
    most: Option<u32>,
    /// What only the node does whose loss hurts most; all nodes are equal if there is none.
    #[serde(default)]
    worst: Option<Event>,
    /// A further node without data: a lock service or a master.
    #[serde(default)]
    apart: Option<String>,
    /// The model, with words in braces for numbers.
    model: String,
}

const ARCHITECTURES: &str = include_str!("architectures.ron");

/// All architectures.
pub(super) fn architectures() -> Result<Vec<Architecture>, ScenarioError> {
    Ok(Document::parse(ARCHITECTURES, "architectures.ron", &[])?.read()?)
}

/// Clients begin when every cluster has a leader.
const START: Span = Span::secs(5);
/// The time in which nothing fails, and between two failures.
const CALM: Span = Span::secs(20);
/// A node or region that fails is cut off for so long before.
const DYING: Span = Span::secs(2);

impl Architecture {
    /// The numbers of nodes to try: the fewest that a region or a majority needs, and all that there may be.
    pub(super) fn sizes(&self, needs: &Needs) -> Vec<u32> {
        let fewest = if self.fewest == 1 { 1 } else { self.fewest.max(needs.regions.len() as u32) };
        let most = self.most.unwrap_or(needs.nodes).min(needs.nodes);
        let mut sizes = vec![fewest, most];
        sizes.retain(|size| (fewest..=most).contains(size));
        sizes.dedup();
        sizes
    }

    /// The scenario with this many nodes that hold data, without checks.
    pub(super) fn scenario(&self, needs: &Needs, nodes: u32) -> Result<Scenario, ScenarioError> {
        let text = format!(
            "(about: \"\", model: {}, cluster: (nodes: {}), network: (), run: (duration: \"1s\"), checks: [])",
            self.model(needs, nodes),
            nodes + u32::from(self.apart.is_some())
        );
        let mut scenario: Scenario = Document::parse(&text, &self.name, &[])?.read()?;
        let purpose = if needs.about.is_empty() { String::new() } else { format!("{}: ", needs.about) };
        scenario.about = format!("{purpose}{}, {}", self.name, counted(nodes, "node"));
        scenario.cluster.disk = DiskConfig {
            sync: Distribution::Uniform { min: Span::us(200), max: Span::ms(2) },
            bandwidth: None,
        };
        scenario.cluster.clock =
            ClockConfig { offset: Span::ms(10), drift_ppm: 50.0, ..ClockConfig::default() };
        let work = Distribution::Fixed(needs.work);
        scenario.cluster.processor =
            ProcessorConfig { message: work.clone(), request: work, ..ProcessorConfig::default() };
        scenario.cluster.prices = Some(needs.prices);
        match needs.topology() {
            Some(topology) => scenario.network.topology = Some(topology),
            None => scenario.network.link = needs.link(),
        }
        scenario.clients = vec![clients(needs)];
        let failures = self.failures(needs, nodes);
        (scenario.faults, scenario.run.duration) = (failures.lines, failures.at);
        scenario.run.drain = Span::secs(10);
        Ok(scenario)
    }

    /// Whether a leader or primary replicates the writes, which a takeover can lose.
    pub(super) fn has_leader(&self) -> bool {
        matches!(self.worst, Some(Event::Sends(_)))
    }

    /// The model with its numbers.
    fn model(&self, needs: &Needs, nodes: u32) -> String {
        let rtt = needs.rtt_max();
        let heartbeat = rtt.max(Span::ms(50));
        let times = |factor: u64| Span(heartbeat.0 * factor).to_string();
        // Patroni's defaults take over within half a minute; 20 s is the shortest lease that it allows.
        let is_patient = needs.downtime >= Span::secs(40);
        let (lease, every) = if is_patient { ("30s", "10s") } else { ("20s", "5s") };
        let numbers = [
            ("nodes", nodes.to_string()),
            ("heartbeat", heartbeat.to_string()),
            ("election", times(4)),
            ("elections", times(8)),
            ("timeout", times(20)),
            ("patience", (rtt + rtt).max(Span::secs(1)).to_string()),
            ("lease", lease.into()),
            ("loop", every.into()),
            ("safety", "5s".into()),
        ];
        let put =
            |text: String, (word, number): &(&str, String)| text.replace(&format!("{{{word}}}"), number);
        numbers.iter().fold(self.model.clone(), put)
    }

    /// The failures, one after the other. Each lasts longer than the tolerated downtime.
    fn failures(&self, needs: &Needs, nodes: u32) -> Failures {
        let mut all = Failures { lines: Vec::new(), at: START + CALM, lasts: needs.failure() };
        let regions = 0..needs.regions.len();
        for failure in &needs.survives {
            match failure {
                Failure::Node => all.lose(Crash::Wipe, self.worst.as_ref(), vec!["n0".into()]),
                Failure::Region => {
                    let regions = regions.clone().map(|region| self.within(needs, nodes, region));
                    regions.for_each(|own| all.lose(Crash::LoseUnsynced, None, own));
                }
                // Of two regions, each is cut off when the other is.
                Failure::Partition if regions.len() == 2 => all.cut_off(self.sides(needs, nodes, 0)),
                Failure::Partition => {
                    regions.clone().for_each(|region| all.cut_off(self.sides(needs, nodes, region)));
                }
            }
        }
        all
    }

    /// The nodes of a region. A lock service or a master stands for a replicated one: with three regions or more, it survives
    /// the loss of any.
    fn within(&self, needs: &Needs, nodes: u32, region: usize) -> Vec<String> {
        let regions = needs.regions.len();
        let own = (0..nodes).filter(|node| *node as usize % regions == region).map(|node| format!("n{node}"));
        let apart = self.apart.iter().filter(|_| regions < 3 && nodes as usize % regions == region);
        own.chain(apart.cloned()).collect_vec()
    }

    /// A region with its client, and all others.
    fn sides(&self, needs: &Needs, nodes: u32, region: usize) -> Vec<Vec<String>> {
        let regions = needs.regions.len();
        let mut inside = self.within(needs, nodes, region);
        let all = (0..nodes).map(|node| format!("n{node}")).chain(self.apart.clone());
        let mut outside: Vec<String> = all.filter(|name| !inside.contains(name)).collect_vec();
        inside.push(format!("c{region}"));
        outside.extend((0..regions).filter(|other| *other != region).map(|other| format!("c{other}")));
        vec![inside, outside]
    }
}

/// A plan of failures with calm between them.
struct Failures {
    lines: Vec<PlannedFault>,
    /// When the next one begins.
    at: Span,
    /// How long each lasts.
    lasts: Span,
}

impl Failures {
    /// Nodes lose their links to the others, and then crash. They are the one that causes an event, or those named.
    fn lose(&mut self, crash: Crash, event: Option<&Event>, nodes: Vec<String>) {
        let from = self.at;
        self.at = from + DYING + self.lasts + CALM;
        // A region may have no node. All runs are of one length all the same.
        if nodes.is_empty() {
            return;
        }
        let target = if event.is_some() { Target::Cause } else { Target::Nodes(nodes) };
        let when = |after: Span| match event.cloned() {
            Some(event) => Trigger::On { event, after, skip: 0, times: 1, from },
            None => Trigger::At(from + after),
        };
        let cut_off = PlannedFault::new(when(Span::ZERO), target.clone(), Fault::partition(Shape::Isolate));
        let crash = PlannedFault::new(when(DYING), target, Fault::Crash(crash));
        self.lines.extend([cut_off.lasting(DYING), crash.lasting(self.lasts)]);
    }

    /// Groups cannot reach each other.
    fn cut_off(&mut self, groups: Vec<Vec<String>>) {
        let partition = Fault::partition(Shape::Groups(groups));
        self.lines.push(PlannedFault::new(Trigger::At(self.at), Target::All, partition).lasting(self.lasts));
        self.at = self.at + self.lasts + CALM;
    }
}

/// A client in each region, or three where there is one region.
fn clients(needs: &Needs) -> ClientConfig {
    let count = if needs.regions.len() > 1 { needs.regions.len() as u32 } else { 3 };
    let rate = |total: Rate| total.get() / f64::from(count);
    let (reads, writes) = (rate(needs.reads), rate(needs.writes));
    let load = Load::Open {
        rate: Rate::per_second(reads + writes).unwrap_or(needs.reads),
        arrivals: Arrivals::default(),
    };
    let operations = vec![(Ask::Read, needs.reads.get()), (Ask::Write, needs.writes.get())];
    let mix = Mix {
        popularity: Popularity::Zipf(1.0),
        value_bytes: needs.value_bytes,
        ..Mix::new(operations, needs.keys)
    };
    let rtt = needs.rtt_max();
    let timeout = Span(rtt.0 * 4).max(Span::ms(500));
    let backoff = Backoff::Exponential { base: Span::ms(50), cap: Span::secs(1), jitter: Jitter::Full };
    let retry = RetryConfig { backoff, ..RetryConfig::new(timeout, 4) };
    ClientConfig { routing: Routing::Near, retry, start: START, ..ClientConfig::new(count, load, mix) }
}

/// A number with its noun.
pub(super) fn counted(count: u32, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

/// A scenario under a name, read again, so that it is as valid as one in a file.
pub(super) fn loaded(name: &str, scenario: &Scenario) -> Result<Loaded, ScenarioError> {
    Loaded::parse(name, &scenario.to_brief_text(), &[])
}
