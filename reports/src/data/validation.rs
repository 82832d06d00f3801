//! The input of a validation's report: observed and predicted latencies of each route.

/// The latency distributions of a route, as points of (nanoseconds, share of the requests within that time).
#[derive(Clone, Debug)]
pub struct RouteCurves {
    pub route: String,
    /// Number of observed requests.
    pub requests: u64,
    pub observed: Vec<(f64, f64)>,
    pub predicted: Vec<(f64, f64)>,
}

#[derive(Clone, Debug)]
pub struct ValidationReport {
    pub scenario: String,
    /// The verdict in one sentence.
    pub headline: String,
    pub routes: Vec<RouteCurves>,
}
