//! What an architect knows of a system that is to be built: the file of `squall advise`.

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};
use sim_core::describe::Describe;
use sim_core::network::link::LinkConfig;
use sim_core::network::topology::Topology;
use sim_core::random::distribution::Distribution;
use sim_core::time::Span;
use sim_core::units::Rate;

use crate::error::ScenarioError;
use crate::schema::Prices;
use crate::text::Document;

/// Requirements of a replicated store.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Needs {
    /// Purpose of the store, in a few words. Default: none.
    #[serde(default)]
    pub about: String,
    /// What a read may return.
    pub consistency: Consistency,
    /// Reads per second, over all clients.
    pub reads: Rate,
    /// Writes per second, over all clients.
    pub writes: Rate,
    /// Maximum number of nodes that hold data. A lock service or a master, where an architecture needs one, is a further node.
    /// Default: 3.
    #[serde(default = "three")]
    pub nodes: u32,
    /// Regions in which there are clients and nodes, in equal shares. Default: one region without a name.
    #[serde(default)]
    pub regions: Vec<String>,
    /// Round-trip times between pairs of regions, in either order. Messages take the shortest route. Default: none.
    #[serde(default)]
    pub rtt: Vec<(String, String, Span)>,
    /// Failures that the store must survive, one after the other. Default: `[Node]`.
    #[serde(default = "one_node")]
    pub survives: Vec<Failure>,
    /// Time for which a failure may leave a client without reads or without writes (recovery time objective), from 1 s to
    /// 10 min. Default: 30 s.
    #[serde(default = "half_a_minute")]
    pub downtime: Span,
    /// Stretch of acknowledged writes that a failure may destroy (recovery point objective). It needs `Eventual`, as a lost
    /// write breaks every other consistency. Where no node leads, any lost write is too much. Default: 0.
    #[serde(default)]
    pub data_loss: Span,
    /// Latency that 99% of the reads keep while nothing fails. Default: any.
    #[serde(default)]
    pub read_p99: Option<Span>,
    /// Latency that 99% of the writes keep while nothing fails. Default: any.
    #[serde(default)]
    pub write_p99: Option<Span>,
    /// Number of records. Some are popular: the k-th is used 1 / k as often as the first. Default: 10,000.
    #[serde(default = "ten_thousand")]
    pub keys: u64,
    /// Size of a record in bytes. Default: 1,000.
    #[serde(default = "a_thousand")]
    pub value_bytes: u32,
    /// Time that a node needs for a request, and for a message of another node. Default: 50 µs.
    #[serde(default = "some_work")]
    pub work: Span,
    /// Prices, in any currency. Default: 1 for a node and an hour, so that the cost counts nodes.
    #[serde(default = "nodes_alone")]
    pub prices: Prices,
}

/// What a read may return.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Describe)]
pub enum Consistency {
    /// Old values, as long as replicas agree in the end.
    #[default]
    Eventual,
    /// Old values, but none older than what the same session has written or read.
    Session,
    /// The latest value, as if there were one copy.
    Linearizable,
}

/// A failure that the store must survive. It lasts for 30 s, or longer than the tolerated downtime.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum Failure {
    /// A node is lost with its disk: the leader or primary, if there is one. For its last 2 s, it does not reach the other
    /// nodes. In the end, an empty one replaces it.
    Node,
    /// All nodes of a region lose their power, in each region in turn. For their last 2 s, they do not reach the other regions.
    Region,
    /// A region and its clients cannot reach the others, in each region in turn. The tolerated downtime applies to its
    /// clients too.
    Partition,
}

fn three() -> u32 {
    3
}

fn one_node() -> Vec<Failure> {
    vec![Failure::Node]
}

fn half_a_minute() -> Span {
    Span::secs(30)
}

fn ten_thousand() -> u64 {
    10_000
}

fn a_thousand() -> u32 {
    1_000
}

fn some_work() -> Span {
    Span::us(50)
}

fn nodes_alone() -> Prices {
    Prices { node_hour: 1.0, region_gigabyte: 0.0 }
}

/// The one-way latency within a region.
const WITHIN: Span = Span::us(250);
/// The number of nodes is bounded, for each architecture is simulated with it.
const NODES_MAX: u32 = 15;

impl Needs {
    /// Reads and checks a file's text. `origin` is what messages call it.
    ///
    /// # Errors
    /// What is wrong, and where.
    pub fn parse(text: &str, origin: &str, overrides: &[String]) -> Result<Needs, ScenarioError> {
        let document = Document::parse(text, origin, overrides)?;
        let needs: Needs = document.read()?;
        let wrong = |(path, message): (String, String)| document.wrong(&path, &message, &needs.regions);
        needs.check().map_err(wrong)?;
        Ok(needs)
    }

    fn check(&self) -> Result<(), (String, String)> {
        let fail = |path: &str, why: String| Err((path.to_string(), why));
        if !(1..=NODES_MAX).contains(&self.nodes) {
            return fail("nodes", format!("1 to {NODES_MAX}, found {}", self.nodes));
        }
        if !(Span::secs(1)..=Span::secs(600)).contains(&self.downtime) {
            return fail("downtime", format!("1 s to 10 min, found {}", self.downtime));
        }
        if self.keys == 0 || self.keys > 10_000_000 {
            return fail("keys", format!("1 to 10000000, found {}", self.keys));
        }
        if let Err((field, why)) = self.prices.check() {
            return fail(&format!("prices.{field}"), why);
        }
        if let Some(place) = (1..self.regions.len()).find(|i| self.regions[..*i].contains(&self.regions[*i]))
        {
            return fail(&format!("regions[{place}]"), format!("\"{}\" is there twice", self.regions[place]));
        }
        for (i, failure) in self.survives.iter().enumerate() {
            if *failure != Failure::Node && self.regions.len() < 2 {
                let why = format!("{failure:?} needs two regions or more; name them in `regions`");
                return fail(&format!("survives[{i}]"), why);
            }
        }
        for (i, (a, b, _)) in self.rtt.iter().enumerate() {
            if let Some((end, name)) =
                [(0, a), (1, b)].into_iter().find(|(_, own)| !self.regions.contains(own))
            {
                return fail(&format!("rtt[{i}][{end}]"), format!("there is no region \"{name}\""));
            }
        }
        match self.topology().map(|topology| topology.validate()) {
            Some(Err(why)) => fail("rtt", why.strip_prefix("rtt: ").unwrap_or(&why).to_string()),
            _ => Ok(()),
        }
    }

    /// How long a failure lasts: longer than the tolerated downtime, so that waiting for its end is no answer, and than the
    /// leases of a primary.
    pub(super) fn failure(&self) -> Span {
        (self.downtime.times(1.25) + Span::secs(5)).max(Span::secs(30))
    }

    /// The links within a region, which are also those of a system without regions.
    pub(super) fn link(&self) -> LinkConfig {
        LinkConfig::with_latency(Distribution::LogNormal { median: WITHIN, sigma: 0.4 })
    }

    /// The regions and the ways between them, if there are several.
    pub(super) fn topology(&self) -> Option<Topology> {
        if self.regions.len() < 2 {
            return None;
        }
        let regions: IndexMap<String, Vec<String>> =
            self.regions.iter().map(|name| (name.clone(), Vec::new())).collect();
        let jitter = LinkConfig::with_latency(Distribution::Exponential { mean: Span::ms(1) });
        Some(Topology { rtt: self.rtt.clone(), ..Topology::new(regions, self.link(), jitter) })
    }

    /// The longest round trip between two nodes.
    pub(super) fn rtt_max(&self) -> Span {
        let ways = self.topology().and_then(|topology| topology.distances().ok()).unwrap_or_default();
        let longest = ways.into_iter().max().unwrap_or_default();
        longest.saturating_add(longest).saturating_add(WITHIN).saturating_add(WITHIN)
    }
}
