//! The requirements file of `squall advise`: its fields and their validation.

use scenarios::format::error::ScenarioError;
use scenarios::format::schema::Prices;
use scenarios::syntax::{Document, Kind, raise, read_by, tree_of};
use serde::{Deserialize, Deserializer, Serialize};
use sim_core::ConfigError;
use sim_core::{Describe, Rate, SimDuration};

use super::sites::Sites;

/// Declares a struct with the fields that [`BasicRequirements`] and [`Requirements`] share, plus the fields given.
macro_rules! with_shared_fields {
    ($(#[$attribute:meta])* pub struct $name:ident { $($own:tt)* }) => {
        $(#[$attribute])*
        #[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
        #[serde(deny_unknown_fields)]
        pub struct $name {
            /// Purpose of the store, in a few words. Default: none.
            #[serde(default, alias = "about")]
            pub description: String,
            /// Required consistency of reads.
            pub consistency: Consistency,
            /// Reads per second, over all clients.
            pub reads: Rate,
            /// Writes per second, over all clients.
            pub writes: Rate,
            /// Maximum number of data nodes; Squall tries up to 15. A witness, lock service or master is extra.
            /// Default: 3.
            #[serde(default = "three")]
            pub nodes: u32,
            /// Regions over which clients and nodes are spread evenly. Default: one unnamed region.
            #[serde(default)]
            pub regions: Vec<String>,
            /// Round-trip times between pairs of regions, in either order. Messages take the shortest route. Default:
            /// none.
            #[serde(default)]
            pub rtt: Vec<(String, String, SimDuration)>,
            /// Longest time that a failure may leave a client unable to read or to write (recovery time objective).
            /// Default: 30 s.
            #[serde(default = "half_a_minute", alias = "rto", alias = "recovery_time")]
            pub downtime: SimDuration,
            /// Maximum time span of acknowledged writes that a failure may lose (recovery point objective). Useful only
            /// with `Eventual`, because a lost write violates the other levels. Default: 0.
            #[serde(default, alias = "rpo", alias = "recovery_point")]
            pub data_loss: SimDuration,
            /// Limit on the 99th percentile of read latency, without failures. Default: any.
            #[serde(default)]
            pub read_p99: Option<SimDuration>,
            /// Limit on the 99th percentile of write latency, without failures. Default: any.
            #[serde(default)]
            pub write_p99: Option<SimDuration>,
            /// Number of records. Access follows Zipf's law: the k-th most popular record is used 1 / k as often as the
            /// most popular. Default: 10,000.
            #[serde(default = "ten_thousand")]
            pub keys: u64,
            /// Size of a record in bytes. Default: 1,000.
            #[serde(default = "a_thousand")]
            pub value_bytes: u32,
            /// CPU time that a node needs for one request, or one message from another node. Default: 50 µs.
            #[serde(default = "some_work", alias = "work")]
            pub service_time: SimDuration,
            /// Prices, in any currency. Default: 1 per node-hour, so that the cost equals the number of nodes.
            #[serde(default = "nodes_alone")]
            pub prices: Prices,
            $($own)*
        }
    };
}

with_shared_fields! {
    /// Requirements of a replicated store.
    pub struct Requirements {
        /// Failures that the store must survive, one after the other. Default: `[Node]`.
        #[serde(default = "one_node")]
        pub survives: Vec<Disaster>,
        /// Availability zones in each region: their names, or their number. Default: three if the store must survive
        /// the loss of a zone, else one.
        #[serde(default, alias = "availability_zones", deserialize_with = "zones")]
        pub zones: Vec<String>,
        /// Round-trip time between two zones of a region. Default: 1 ms.
        #[serde(default = "a_millisecond")]
        pub zone_rtt: SimDuration,
        /// An extra region without clients or data, for the primary's witness or lock service. `rtt` must include a
        /// route to this region. Default: none.
        #[serde(default)]
        pub witness: Option<String>,
        /// Time that an operator needs to notice a failure and promote a standby, at least 20 s. Default: 10 min.
        #[serde(default = "ten_minutes", alias = "promotion")]
        pub promotion_time: SimDuration,
        /// Number of requests and messages that a node handles in parallel. Default: 1.
        #[serde(default = "one")]
        pub cores: u32,
    }
}

with_shared_fields! {
    /// A subset of [`Requirements`] that can be built with a struct literal.
    pub struct BasicRequirements {
        /// Failures that the store must survive, one after the other. Default: `[Node]`.
        #[serde(default = "one_node")]
        pub survives: Vec<Failure>,
    }
}

/// The consistency level of reads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Describe)]
pub enum Consistency {
    /// Reads may be stale, but replicas eventually agree.
    #[default]
    Eventual,
    /// Reads may be stale, but never older than what the same session has written or read.
    Session,
    /// Reads return the latest value, as if there were a single copy.
    Linearizable,
}

/// A failure that the store must survive, as used in [`BasicRequirements`]. [`Disaster`] adds the loss of a zone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum Failure {
    /// Same as [`Disaster::Node`].
    Node,
    /// Same as [`Disaster::Region`].
    Region,
    /// Same as [`Disaster::Partition`].
    Partition,
}

/// A failure that the store must survive. It lasts longer than the tolerated downtime, and at least 30 s.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum Disaster {
    /// One node (the leader or primary, if any) is isolated for 2 s and then lost with its disk. An empty node later
    /// replaces it.
    Node,
    /// Each availability zone in turn is isolated for 2 s, and then all its nodes lose power.
    #[serde(alias = "AvailabilityZone")]
    Zone,
    /// Each region in turn is isolated for 2 s, and then all its nodes lose power.
    Region,
    /// Each region in turn is cut off from the others, with its clients. The tolerated downtime applies to those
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

fn a_millisecond() -> SimDuration {
    SimDuration::ms(1)
}

fn ten_minutes() -> SimDuration {
    SimDuration::secs(600)
}

fn half_a_minute() -> SimDuration {
    SimDuration::secs(30)
}

fn ten_thousand() -> u64 {
    10_000
}

fn a_thousand() -> u32 {
    1_000
}

fn some_work() -> SimDuration {
    SimDuration::us(50)
}

fn nodes_alone() -> Prices {
    Prices { node_hour: 1.0, region_gigabyte: 0.0 }
}

/// Maximum number of regions, of zones per region, and of simulated data nodes.
pub(super) const COUNT_MAX: u32 = 15;
/// Upper limit on durations in the file, so that their sums and multiples cannot overflow.
const SPAN_MAX: SimDuration = SimDuration::secs(366 * 86_400);

/// Returns `count` zone names: `a`, `b` and so on.
pub(super) fn zone_names(count: u32) -> Vec<String> {
    ('a'..='z').take(count as usize).map(String::from).collect()
}

fn zones<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    let node = tree_of(deserializer)?;
    let names = match node.kind {
        Kind::Number(_) => read_by(&node, |reader| u32::deserialize(reader)).map(zone_names),
        _ => read_by(&node, |reader| Vec::deserialize(reader)),
    };
    names.map_err(raise)
}

fn fail(path: &str, reason: String) -> Result<(), ConfigError> {
    Err(ConfigError::new(path, reason))
}

impl Requirements {
    /// Parses and validates a requirements file. `origin` is the file's name in error messages.
    ///
    /// # Errors
    /// Reports the invalid field with its position.
    pub fn parse(text: &str, origin: &str, overrides: &[String]) -> Result<Requirements, ScenarioError> {
        let document = Document::parse(text, origin, Requirements::SHAPE, overrides)?;
        let requirements: Requirements = document.read()?;
        requirements.validate_in(&document)?;
        Ok(requirements)
    }

    fn validate_in(&self, document: &Document) -> Result<(), ScenarioError> {
        let valid = self.validate_amounts().and_then(|()| self.validate_sites());
        let regions: Vec<String> = self.regions.iter().chain(&self.witness).cloned().collect();
        Ok(valid.map_err(|error| document.error_at(&error.path, &error.message, &regions))?)
    }

    fn validate_amounts(&self) -> Result<(), ConfigError> {
        for (field, count) in
            [("nodes", self.nodes.into()), ("keys", self.keys), ("cores", self.cores.into())]
        {
            if count == 0 {
                return fail(field, "at least 1, found 0".into());
            }
        }
        let second = SimDuration::secs(1);
        for (field, span, min, max) in [
            ("downtime", self.downtime, SimDuration::ZERO, SPAN_MAX),
            ("data_loss", self.data_loss, SimDuration::ZERO, SPAN_MAX),
            ("promotion_time", self.promotion_time, SimDuration::secs(20), SPAN_MAX),
            ("zone_rtt", self.zone_rtt, SimDuration::ZERO, second),
        ] {
            if !(min..=max).contains(&span) {
                return fail(field, format!("{min} to {max}, found {span}"));
            }
        }
        for (field, limit) in [("read_p99", self.read_p99), ("write_p99", self.write_p99)] {
            if limit == Some(SimDuration::ZERO) {
                return fail(
                    field,
                    "no store replies in no time; write a limit such as 50ms, or leave it out".into(),
                );
            }
        }
        self.prices.check().map_err(|error| error.within("prices"))
    }

    fn validate_sites(&self) -> Result<(), ConfigError> {
        for (field, names) in [("regions", &self.regions), ("zones", &self.zones)] {
            if names.len() > COUNT_MAX as usize {
                return fail(field, format!("at most {COUNT_MAX} {field}"));
            }
            if let Some(i) = (1..names.len()).find(|i| names[..*i].contains(&names[*i])) {
                return fail(&format!("{field}[{i}]"), format!("\"{}\" is listed twice", names[i]));
            }
        }
        for (i, failure) in self.survives.iter().enumerate() {
            let reason = match failure {
                Disaster::Zone if self.zones.len() == 1 && self.regions.len() < 2 => {
                    "Zone needs two zones or more; write `zones: 3`".to_string()
                }
                Disaster::Region | Disaster::Partition if self.regions.len() < 2 => {
                    format!("{failure:?} needs two regions or more; name them in `regions`")
                }
                _ => continue,
            };
            return fail(&format!("survives[{i}]"), reason);
        }
        if self.witness.as_ref().is_some_and(|name| self.regions.is_empty() || self.regions.contains(name)) {
            let reason =
                "the witness needs a region of its own; `regions` names only those with clients and data";
            return fail("witness", reason.into());
        }
        let is_known = |name: &String| self.regions.contains(name) || self.witness.as_ref() == Some(name);
        for (i, (a, b, _)) in self.rtt.iter().enumerate() {
            if let Some((end, name)) = [(0, a), (1, b)].into_iter().find(|(_, name)| !is_known(name)) {
                return fail(&format!("rtt[{i}][{end}]"), format!("there is no region \"{name}\""));
            }
        }
        match Sites::of(self).topology().map(|topology| topology.validate()) {
            Some(Err(error)) => fail("rtt", error.message),
            _ => Ok(()),
        }
    }

    /// Converts to the basic requirements, which treat the loss of a zone as the loss of a node.
    pub(super) fn needs(&self) -> BasicRequirements {
        let basic = |failure: &Disaster| match failure {
            Disaster::Node | Disaster::Zone => Failure::Node,
            Disaster::Region => Failure::Region,
            Disaster::Partition => Failure::Partition,
        };
        let all = self.clone();
        BasicRequirements {
            survives: all.survives.iter().map(basic).collect(),
            description: all.description,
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
            service_time: all.service_time,
            prices: all.prices,
        }
    }
}

impl From<BasicRequirements> for Requirements {
    fn from(needs: BasicRequirements) -> Requirements {
        Requirements {
            survives: needs.survives.into_iter().map(Disaster::from).collect(),
            zones: Vec::new(),
            zone_rtt: a_millisecond(),
            witness: None,
            promotion_time: ten_minutes(),
            cores: one(),
            description: needs.description,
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
            service_time: needs.service_time,
            prices: needs.prices,
        }
    }
}

impl BasicRequirements {
    /// Like [`Requirements::parse`], for a file with only the basic fields.
    ///
    /// # Errors
    /// Reports the invalid field with its position.
    pub fn parse(text: &str, origin: &str, overrides: &[String]) -> Result<BasicRequirements, ScenarioError> {
        let document = Document::parse(text, origin, BasicRequirements::SHAPE, overrides)?;
        let needs: BasicRequirements = document.read()?;
        Requirements::from(needs.clone()).validate_in(&document)?;
        Ok(needs)
    }
}
