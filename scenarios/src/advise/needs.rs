//! The file of `squall advise`: an architect's requirements, and their validation.

use serde::{Deserialize, Deserializer, Serialize};
use sim_core::describe::Describe;
use sim_core::time::Span;
use sim_core::units::Rate;

use super::sites::Sites;
use crate::error::ScenarioError;
use crate::schema::Prices;
use crate::text::{Document, Kind, raise, read_by, tree_of};

/// Declares a struct with the fields that [`Needs`] and [`Requirements`] share, followed by its own.
macro_rules! with_shared_fields {
    ($(#[$attribute:meta])* pub struct $name:ident { $($own:tt)* }) => {
        $(#[$attribute])*
        #[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
        #[serde(deny_unknown_fields)]
        pub struct $name {
            /// Purpose of the store, in a few words. Default: none.
            #[serde(default, alias = "description")]
            #[describe(prefer_alias)]
            pub about: String,
            /// What a read may return.
            pub consistency: Consistency,
            /// Reads per second, over all clients.
            pub reads: Rate,
            /// Writes per second, over all clients.
            pub writes: Rate,
            /// Maximum number of nodes that hold data; Squall tries up to 15. A witness, lock service or master is a further node.
            /// Default: 3.
            #[serde(default = "three")]
            pub nodes: u32,
            /// Regions in which there are clients and nodes, in equal shares. Default: one region without a name.
            #[serde(default)]
            pub regions: Vec<String>,
            /// Round-trip times between pairs of regions, in either order. Messages take the shortest route. Default: none.
            #[serde(default)]
            pub rtt: Vec<(String, String, Span)>,
            /// Time for which a failure may leave a client without reads or without writes (recovery time objective). Default: 30 s.
            #[serde(default = "half_a_minute", alias = "rto", alias = "recovery_time")]
            pub downtime: Span,
            /// Stretch of acknowledged writes that a failure may destroy (recovery point objective). It helps only with `Eventual`, as
            /// a lost write breaks every other consistency. Default: 0.
            #[serde(default, alias = "rpo", alias = "recovery_point")]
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
            #[serde(default = "some_work", alias = "service_time")]
            #[describe(prefer_alias)]
            pub work: Span,
            /// Prices, in any currency. Default: 1 for a node and an hour, so that the cost counts nodes.
            #[serde(default = "nodes_alone")]
            pub prices: Prices,
            $($own)*
        }
    };
}

with_shared_fields! {
    /// Requirements of a replicated store.
    #[non_exhaustive]
    pub struct Requirements {
        /// Failures that the store must survive, one after the other. Default: `[Node]`.
        #[serde(default = "one_node")]
        pub survives: Vec<Disaster>,
        /// Availability zones in each region: their names, or their number. Default: three if the store must survive the loss of
        /// a zone, else one.
        #[serde(default, alias = "availability_zones", deserialize_with = "zones")]
        pub zones: Vec<String>,
        /// Round-trip time between two zones of a region. Default: 1 ms.
        #[serde(default = "a_millisecond")]
        pub zone_rtt: Span,
        /// A further region without clients and data, for the witness or lock service of a primary. `rtt` must connect it.
        /// Default: none.
        #[serde(default)]
        pub witness: Option<String>,
        /// Time that an operator needs to notice a failure and promote a standby, 20 s at least. Default: 10 min.
        #[serde(default = "ten_minutes", alias = "promotion_time")]
        #[describe(prefer_alias)]
        pub promotion: Span,
        /// Number of requests and messages that a node handles in parallel. Default: 1.
        #[serde(default = "one")]
        pub cores: u32,
    }
}

with_shared_fields! {
    /// The basic [`Requirements`], which can be built by a literal.
    pub struct Needs {
        /// Failures that the store must survive, one after the other. Default: `[Node]`.
        #[serde(default = "one_node")]
        pub survives: Vec<Failure>,
    }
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

/// A failure that the store must survive, in [`Needs`]. [`Disaster`] also has the loss of a zone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum Failure {
    /// As [`Disaster::Node`].
    Node,
    /// As [`Disaster::Region`].
    Region,
    /// As [`Disaster::Partition`].
    Partition,
}

/// A failure that the store must survive. It lasts longer than the tolerated downtime, and 30 s at least.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[non_exhaustive]
pub enum Disaster {
    /// A node is lost with its disk: the leader or primary, if there is one. For its last 2 s, it does not reach the other
    /// nodes. In the end, an empty one replaces it.
    Node,
    /// All nodes of an availability zone lose their power, in each zone in turn. For their last 2 s, they do not reach the other
    /// zones.
    #[serde(alias = "AvailabilityZone")]
    Zone,
    /// All nodes of a region lose their power, in each region in turn. For their last 2 s, they do not reach the other regions.
    Region,
    /// A region and its clients cannot reach the others, in each region in turn. The tolerated downtime applies to its
    /// clients too.
    Partition,
}

impl From<Failure> for Disaster {
    fn from(failure: Failure) -> Disaster {
        match failure {
            Failure::Node => Disaster::Node,
            Failure::Region => Disaster::Region,
            Failure::Partition => Disaster::Partition,
        }
    }
}

fn three() -> u32 {
    3
}

fn one_node<F: From<Failure>>() -> Vec<F> {
    vec![Failure::Node.into()]
}

fn one() -> u32 {
    1
}

fn a_millisecond() -> Span {
    Span::ms(1)
}

fn ten_minutes() -> Span {
    Span::secs(600)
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

/// Maximum number of regions, of zones in a region, and of simulated nodes with data.
pub(super) const COUNT_MAX: u32 = 15;
/// Maximum of all lengths of time, which keeps their sums and multiples from overflowing.
const SPAN_MAX: Span = Span::secs(366 * 86_400);

/// Names for a number of zones: `a`, `b` and so on.
pub(super) fn zone_names(count: u32) -> Vec<String> {
    ('a'..='z').take(count as usize).map(String::from).collect()
}

fn zones<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    let node = tree_of(deserializer)?;
    let names = match node.kind {
        Kind::Number(_) => read_by(&node, |own| u32::deserialize(own)).map(zone_names),
        _ => read_by(&node, |own| Vec::deserialize(own)),
    };
    names.map_err(raise)
}

/// The path of an invalid field, and the reason.
type Invalid = (String, String);

fn fail(path: &str, why: String) -> Result<(), Invalid> {
    Err((path.to_string(), why))
}

impl Requirements {
    /// Reads and validates a file's text. `origin` is its name in messages.
    ///
    /// # Errors
    /// The invalid field, with its position.
    pub fn parse(text: &str, origin: &str, overrides: &[String]) -> Result<Requirements, ScenarioError> {
        let document = Document::parse(text, origin, Requirements::SHAPE, overrides)?;
        let requirements: Requirements = document.read()?;
        requirements.validate_in(&document)?;
        Ok(requirements)
    }

    fn validate_in(&self, document: &Document) -> Result<(), ScenarioError> {
        let valid = self.validate_amounts().and_then(|()| self.validate_sites());
        let regions: Vec<String> = self.regions.iter().chain(&self.witness).cloned().collect();
        Ok(valid.map_err(|(path, why)| document.wrong(&path, &why, &regions))?)
    }

    fn validate_amounts(&self) -> Result<(), Invalid> {
        for (field, count) in
            [("nodes", self.nodes.into()), ("keys", self.keys), ("cores", self.cores.into())]
        {
            if count == 0 {
                return fail(field, "at least 1, found 0".into());
            }
        }
        let second = Span::secs(1);
        for (field, span, min, max) in [
            ("downtime", self.downtime, Span::ZERO, SPAN_MAX),
            ("data_loss", self.data_loss, Span::ZERO, SPAN_MAX),
            ("promotion", self.promotion, Span::secs(20), SPAN_MAX),
            ("zone_rtt", self.zone_rtt, Span::ZERO, second),
        ] {
            if !(min..=max).contains(&span) {
                return fail(field, format!("{min} to {max}, found {span}"));
            }
        }
        self.prices.check().or_else(|(field, why)| fail(&format!("prices.{field}"), why))
    }

    fn validate_sites(&self) -> Result<(), Invalid> {
        for (field, names) in [("regions", &self.regions), ("zones", &self.zones)] {
            if names.len() > COUNT_MAX as usize {
                return fail(field, format!("at most {COUNT_MAX} {field}"));
            }
            if let Some(i) = (1..names.len()).find(|i| names[..*i].contains(&names[*i])) {
                return fail(&format!("{field}[{i}]"), format!("\"{}\" is there twice", names[i]));
            }
        }
        for (i, failure) in self.survives.iter().enumerate() {
            let why = match failure {
                Disaster::Zone if self.zones.len() == 1 && self.regions.len() < 2 => {
                    "Zone needs two zones or more; write `zones: 3`".to_string()
                }
                Disaster::Region | Disaster::Partition if self.regions.len() < 2 => {
                    format!("{failure:?} needs two regions or more; name them in `regions`")
                }
                _ => continue,
            };
            return fail(&format!("survives[{i}]"), why);
        }
        if self.witness.as_ref().is_some_and(|name| self.regions.is_empty() || self.regions.contains(name)) {
            let why =
                "the witness needs a region of its own; `regions` names only those with clients and data";
            return fail("witness", why.into());
        }
        let is_known = |name: &String| self.regions.contains(name) || self.witness.as_ref() == Some(name);
        for (i, (a, b, _)) in self.rtt.iter().enumerate() {
            if let Some((end, name)) = [(0, a), (1, b)].into_iter().find(|(_, name)| !is_known(name)) {
                return fail(&format!("rtt[{i}][{end}]"), format!("there is no region \"{name}\""));
            }
        }
        match Sites::of(self).topology().map(|topology| topology.validate()) {
            Some(Err(why)) => fail("rtt", why.strip_prefix("rtt: ").unwrap_or(&why).to_string()),
            _ => Ok(()),
        }
    }

    /// The basic requirements. The loss of a zone appears in them as the loss of a node.
    pub(super) fn needs(&self) -> Needs {
        let basic = |failure: &Disaster| match failure {
            Disaster::Node | Disaster::Zone => Failure::Node,
            Disaster::Region => Failure::Region,
            Disaster::Partition => Failure::Partition,
        };
        let all = self.clone();
        Needs {
            survives: all.survives.iter().map(basic).collect(),
            about: all.about,
            consistency: all.consistency,
            reads: all.reads,
            writes: all.writes,
            nodes: all.nodes,
            regions: all.regions,
            rtt: all.rtt,
            downtime: all.downtime,
            data_loss: all.data_loss,
            read_p99: all.read_p99,
            write_p99: all.write_p99,
            keys: all.keys,
            value_bytes: all.value_bytes,
            work: all.work,
            prices: all.prices,
        }
    }
}

impl From<Needs> for Requirements {
    fn from(needs: Needs) -> Requirements {
        Requirements {
            survives: needs.survives.into_iter().map(Disaster::from).collect(),
            zones: Vec::new(),
            zone_rtt: a_millisecond(),
            witness: None,
            promotion: ten_minutes(),
            cores: one(),
            about: needs.about,
            consistency: needs.consistency,
            reads: needs.reads,
            writes: needs.writes,
            nodes: needs.nodes,
            regions: needs.regions,
            rtt: needs.rtt,
            downtime: needs.downtime,
            data_loss: needs.data_loss,
            read_p99: needs.read_p99,
            write_p99: needs.write_p99,
            keys: needs.keys,
            value_bytes: needs.value_bytes,
            work: needs.work,
            prices: needs.prices,
        }
    }
}

impl Needs {
    /// Like [`Requirements::parse`], for a file with the basic fields only.
    ///
    /// # Errors
    /// The invalid field, with its position.
    pub fn parse(text: &str, origin: &str, overrides: &[String]) -> Result<Needs, ScenarioError> {
        let document = Document::parse(text, origin, Needs::SHAPE, overrides)?;
        let needs: Needs = document.read()?;
        Requirements::from(needs.clone()).validate_in(&document)?;
        Ok(needs)
    }
}
