//! The result of a study of capacity, as `capacity --json` prints it.

use scenarios::campaigns::caveat_tally::CaveatTally;
use serde::Serialize;

use super::conclusions::{caveats, conclusions};
use super::method::method;
use super::{Capacity, DayCapacity, LoadPoint, Stall};
use crate::document::{SCHEMA, UnknownEntry};

#[derive(Clone, Debug, Serialize)]
pub struct Document {
    pub schema: u32,
    pub scenario: String,
    pub objective: Vec<String>,
    pub load: f64,
    pub seeds: u64,
    pub days: Vec<DayCapacity>,
    pub stall: Option<Stall>,
    pub curve: Vec<LoadPoint>,
    pub untried: Vec<String>,
    pub unknowns: Vec<UnknownEntry>,
    pub conclusions: Vec<String>,
    pub method: Vec<String>,
    #[serde(serialize_with = "crate::document::caveats")]
    pub caveats: CaveatTally,
    pub stopped: bool,
}

impl Capacity {
    #[must_use]
    pub fn document(&self) -> Document {
        let Capacity { scenario, objective, load, seeds, days, stall, curve, untried, stopped, .. } =
            self.clone();
        Document {
            schema: SCHEMA,
            scenario,
            objective,
            load,
            seeds,
            days,
            stall,
            curve,
            untried,
            unknowns: self.unknowns.iter().map(UnknownEntry::of).collect(),
            conclusions: conclusions(self),
            method: method(self),
            caveats: caveats(self),
            stopped,
        }
    }
}
