//! The input of a capacity report. Loads are in operations per second.

#[derive(Clone, Debug)]
pub struct CapacityBar {
    pub name: String,
    /// The capacity as text.
    pub label: String,
    /// The capacity that no unknown number puts in doubt.
    pub certain: f64,
    /// The lower end, the median and the upper end, at the scenario's values.
    pub interval: Option<[f64; 3]>,
    pub by_hand: Option<f64>,
}

/// One trial of the healthy system.
#[derive(Clone, Debug)]
pub struct LoadSample {
    pub load: f64,
    /// The median and the 99th percentile, unless no operation succeeded.
    pub latency_ms: [Option<f64>; 2],
    pub availability: f64,
}

#[derive(Clone, Debug)]
pub struct CapacityReport {
    pub scenario: String,
    /// The answer in one sentence.
    pub headline: String,
    /// The scenario's own load.
    pub load: f64,
    pub bars: Vec<CapacityBar>,
    /// By rising load.
    pub curve: Vec<LoadSample>,
    /// The highest load at which the healthy system recovers from a stall, if that is below its capacity.
    pub after_stall: Option<f64>,
}
