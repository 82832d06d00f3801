//! The released `CheckSpec`.

use checks::__private::{Check, Finished};
use checks::verdict::DetailedVerdict;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sim_core::__private::Shape;
use sim_core::__private::compat::{Frozen, frozen_enum};
use sim_core::{Describe, Ratio, SimDuration};

use crate::format::schema::{self as living, CustomCheck};

frozen_enum! {
    /// A check, evaluated during a run or after it.
    ///
    /// A built-in check without a variant here, such as `Causal`, is an opaque `Own`. [`CheckSpec::name`] returns its real
    /// name.
    #[derive(Clone, Debug, PartialEq)]
    CheckSpec = living::CheckSpec {
        ReadYourWrites,
        MonotonicReads,
        MonotonicWrites,
        WritesFollowReads,
        Fresh,
        Converges(value: SimDuration),
        Agrees(value: SimDuration),
        Durable(value: SimDuration),
        Updates(value: SimDuration),
        Delivery {
            after: SimDuration,
            pipelined: bool,
            retention: Option<SimDuration>,
            retention_records: Option<usize>,
            compacted: bool,
        },
        Consumed {
            after: SimDuration,
            may_repeat: bool,
            may_lose: bool,
        },
        Effects {
            after: SimDuration,
            repeats: bool,
        },
        Linearizable,
        Invariants,
        Available(value: Ratio),
        Live(value: Ratio),
        Recovers(value: SimDuration),
        Latency {
            share: Ratio,
            below: SimDuration,
        },
        Objective {
            share: Ratio,
            within: SimDuration,
            full: bool,
            period: Option<SimDuration>,
        },
        Share {
            from: SimDuration,
            until: SimDuration,
            least: Ratio,
            most: Ratio,
        },
        Metric(name: String, min: f64, max: f64),
        Count(mark: String, min: u64, max: u64),
        Steady(value: u32),
        Reaches(value: String),
        Sometimes(value: String),
        Own(value: CustomCheck),
    }; carrier |text| CheckSpec::Own(CustomCheck::new(NewerCheck(text)))
}

impl Describe for CheckSpec {
    const SHAPE: Shape = living::CheckSpec::SHAPE;
}

impl Serialize for CheckSpec {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Serialize::serialize(&self.thaw(), serializer)
    }
}

/// Unlike other frozen copies, this one reads newer variants, because the library's scenarios gain them.
impl<'de> Deserialize<'de> for CheckSpec {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<CheckSpec, D::Error> {
        Deserialize::deserialize(deserializer).map(|check| CheckSpec::freeze(&check))
    }
}

impl CheckSpec {
    #[must_use]
    pub fn name(&self) -> String {
        self.thaw().name()
    }
}

/// The carrier of a built-in check that is newer than the frozen copy.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct NewerCheck(String);

impl Describe for NewerCheck {
    const SHAPE: Shape = Shape::UNDESCRIBED;
}

impl Check for NewerCheck {
    const NAME: &'static str = "NewerCheck";
    const SUMMARY: &'static str = "a built-in check";

    fn judge(&self, _: &Finished<'_>) -> DetailedVerdict {
        unreachable!("a carrier thaws to its check before any run")
    }
}
