//! Detects whether and when a run's latency reached a steady state. MSER-5 truncates the warm-up, and batch means give
//! the confidence interval of the mean.
//!
//! Sources: White, "An effective truncation heuristic for bias reduction in simulation output", Simulation 69(6), 1997;
//! Law, "Simulation Modeling and Analysis", §9.5.

use sim_core::Time;
use sim_core::records::Record;

use crate::stats::{half_width, mean_variance};

/// Number of latencies averaged into one value of the series (the 5 in MSER-5).
const GROUP: usize = 5;
/// Minimum length of the series for the analysis.
const VALUES_MIN: usize = 200;
/// Number of batches for the method of batch means.
const BATCHES: usize = 20;

/// The result of the steady-state analysis of a run's latency.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum SteadyState {
    /// Latency varies around a stable mean after the warm-up.
    Steady {
        /// The end of the warm-up.
        from: Time,
        /// Mean latency after the warm-up, in milliseconds.
        mean_ms: f64,
        /// Half-width of the mean's 95% confidence interval.
        half_width_ms: f64,
    },
    /// Latency still drifts in the second half of the run, so a mean would mislead.
    Drifting,
}

/// Analyzes a run's latency for a steady state. Returns `None` if the run is too short or had faults.
#[must_use]
pub fn steady_state(record: &Record) -> Option<SteadyState> {
    if record.effective_faults().next().is_some() {
        return None;
    }
    let ok = record.history.entries.iter().filter(|entry| entry.is_ok());
    let mut latencies: Vec<(Time, f64)> = Vec::with_capacity(record.history.entries.len());
    latencies.extend(ok.map(|entry| (entry.invoked, entry.completed.since(entry.invoked).0 as f64 / 1e6)));
    latencies.sort_by_key(|(at, _)| *at);
    let groups = latencies.as_chunks::<GROUP>().0.iter();
    let values: Vec<f64> =
        groups.map(|group| group.iter().map(|(_, ms)| ms).sum::<f64>() / GROUP as f64).collect();
    if values.len() < VALUES_MIN {
        return None;
    }
    let cut = truncation(&values);
    if cut >= values.len() / 2 {
        return Some(SteadyState::Drifting);
    }
    let rest = &values[cut..];
    let means: Vec<f64> =
        rest.chunks_exact(rest.len() / BATCHES).take(BATCHES).map(|batch| mean_variance(batch).0).collect();
    let (mean_ms, variance) = mean_variance(&means);
    Some(SteadyState::Steady {
        from: latencies[cut * GROUP].0,
        mean_ms,
        half_width_ms: half_width(variance, means.len()),
    })
}

/// Returns the number of leading values to drop to minimize the standard error of the remaining mean.
fn truncation(values: &[f64]) -> usize {
    let (mut sum, mut squares, mut best) = (0.0, 0.0, (f64::INFINITY, 0));
    // Require at least `GROUP` remaining values, because a very short tail may have low variance by chance.
    for (index, value) in values.iter().enumerate().rev() {
        (sum, squares) = (sum + value, squares + value * value);
        let count = (values.len() - index) as f64;
        let error = (squares - sum * sum / count).max(0.0) / (count * count);
        if count >= GROUP as f64 && error <= best.0 {
            best = (error, index);
        }
    }
    best.1
}

#[cfg(test)]
mod tests {
    use sim_core::records::Record;
    use sim_core::{Answer, Call, Entry, Operation, Outcome, Rng, SimDuration, Time, Value};

    use super::{SteadyState, steady_state};

    /// Builds a record with one operation every 10 ms.
    fn run(latency_ms: impl Fn(usize) -> f64) -> Record {
        let mut record = Record::default();
        let mut rng = Rng::from_key(3);
        for index in 0..5_000 {
            let invoked = Time::ZERO + SimDuration::ms(10 * index as u64);
            let took = SimDuration::ms(1).times(latency_ms(index) + rng.unit());
            record.history.entries.push(Entry {
                process: 0,
                operation: Operation { key: None, call: Call::Read },
                invoked,
                invoked_index: index as u64,
                completed: invoked + took,
                completed_index: index as u64,
                outcome: Outcome::Ok(Answer::Value(Value::Nil)),
                attempts: 1,
                answered_by: None,
            });
        }
        record
    }

    #[test]
    fn a_warm_up_is_cut_off_and_a_drift_is_told() {
        // Ten seconds of warm-up, then 20.5 ms on average.
        let warm = steady_state(&run(|index| if index < 1_000 { 40.0 } else { 20.0 }));
        let Some(SteadyState::Steady { from, mean_ms, half_width_ms }) = warm else { panic!("{warm:?}") };
        assert!((9.9..10.5).contains(&from.as_secs_f64()), "{from:?}");
        assert!(
            (mean_ms - 20.5).abs() < 3.0 * half_width_ms && half_width_ms < 0.1,
            "{mean_ms} ± {half_width_ms}"
        );
        assert_eq!(steady_state(&run(|index| index as f64)), Some(SteadyState::Drifting));
    }
}
