//! A scenario's load as a steady stream that can have any rate.

use scenarios::format::schema::Scenario;
use scenarios::format::validated::ValidScenario;
use sim_core::clients::ClientConfig;
use sim_core::clients::load::Arrivals;
use sim_core::clients::workload::OperationKind;
use sim_core::records::Record;
use sim_core::{Load, Rate, SimDuration};

use super::timeline::Timeline;

/// A trial aims at this many operations within this many seconds.
const OPERATIONS: f64 = 20_000.0;
const SECONDS: f64 = 600.0;
/// Under a low rate, it goes on until it has this many.
const OPERATIONS_MIN: f64 = 2_000.0;
/// The bounds of a trial's length.
const SECONDS_MIN: f64 = 5.0;
const SECONDS_MAX: f64 = 7.0 * 86_400.0;
/// Most operations of a trial. This limits the rates that are tried.
const OPERATIONS_MAX: f64 = 300_000.0;
/// A trial is no longer than the scenario takes for this many events, unless the scenario itself is.
const EVENTS: f64 = 1e6;
const DRAIN_MIN: SimDuration = SimDuration::secs(10);

pub(super) struct SteadyLoad {
    /// The scenario's mean rate, in operations per second.
    pub(super) rate: f64,
    /// Whether the scenario's load is steady and open-loop as written.
    pub(super) is_as_written: bool,
    /// Each client group's share of the rate.
    shares: Vec<f64>,
    seconds_min: f64,
    pub(super) seconds_max: f64,
}

impl SteadyLoad {
    /// Takes the rates that a scenario does not state from `record`, a run without faults whose median latency is `latency_ms`.
    /// Returns `None` if there is no load.
    pub(super) fn of(scenario: &Scenario, record: &Record, latency_ms: f64) -> Option<SteadyLoad> {
        let seconds = scenario.run.schedule().stop_at.min(SimDuration(record.ended.0)).as_secs_f64();
        let stated = |group: &ClientConfig| match group.load {
            Load::Open { rate, .. } if group.stop.is_none() => Some(rate.get() * f64::from(group.count)),
            _ => None,
        };
        let mut first = 0;
        let rate_of = |group: &ClientConfig| {
            let own = first..first + group.count as usize;
            first = own.end;
            let clients = record
                .history
                .entries
                .iter()
                .map(|entry| entry.process as usize % record.clients.len().max(1));
            let is_script = matches!(group.load, Load::Script(_));
            stated(group).unwrap_or_else(|| {
                clients.filter(|client| own.contains(client) && !is_script).count() as f64 / seconds
            })
        };
        let rates: Vec<f64> = scenario.clients.iter().map(rate_of).collect();
        let rate: f64 = rates.iter().sum();
        (rate > 0.0).then(|| SteadyLoad {
            rate,
            is_as_written: scenario.clients.iter().all(|group| stated(group).is_some()),
            shares: rates.iter().map(|own| own / rate).collect(),
            seconds_min: (0.02 * latency_ms).clamp(SECONDS_MIN, SECONDS_MAX),
            seconds_max: (seconds * (EVENTS / record.events as f64).max(1.0)).min(SECONDS_MAX),
        })
    }

    pub(super) fn rate_max(&self) -> f64 {
        OPERATIONS_MAX / self.seconds_min
    }

    /// Returns the length of a short trial.
    pub(super) fn seconds(&self, rate: f64) -> f64 {
        let wanted = (OPERATIONS / rate).min(SECONDS).max(OPERATIONS_MIN / rate);
        wanted.min(self.seconds_max).max(self.seconds_min).round()
    }

    /// Returns the override under which clients without a timeout, who wait as long as the run lasts, outlast a trial.
    pub(super) fn long_duration(&self) -> String {
        format!("run.duration={}", SimDuration::from_secs_f64(SECONDS + 5.0 * self.seconds(0.0)))
    }

    pub(super) fn operations(&self, rate: f64) -> f64 {
        rate * self.seconds(rate)
    }

    /// Returns a scenario with this load over a timeline.
    pub(super) fn trial(&self, loaded: &ValidScenario, timeline: &Timeline) -> ValidScenario {
        let mut scenario = loaded.scenario.clone();
        for (group, share) in scenario.clients.iter_mut().zip(&self.shares) {
            let arrivals =
                if let Load::Open { arrivals, .. } = group.load { arrivals } else { Arrivals::Poisson };
            let own = Rate::per_second(timeline.rate * share / f64::from(group.count.max(1)))
                .filter(|_| *share > 0.0);
            group.load = match own {
                Some(rate) if !timeline.ramp.is_empty() => {
                    let points = timeline.ramp.iter().map(|(at, share)| (*at, share * rate.get())).collect();
                    Load::Curve { points, repeats: false, arrivals }
                }
                Some(rate) => Load::Open { rate, arrivals },
                None => Load::Replay(Vec::new()),
            };
            (group.start, group.stop) = (timeline.start, None);
        }
        let run = &mut scenario.run;
        (run.recovery, run.quiet_period, run.stop) = (SimDuration::ZERO, SimDuration::ZERO, None);
        run.duration = timeline.start + timeline.warm_up + timeline.judged;
        // Faults heal when the load ends, so this time only lets late replies arrive.
        run.drain = run.drain.max(DRAIN_MIN);
        ValidScenario { name: loaded.name.clone(), ..ValidScenario::bare(scenario) }
    }

    /// Returns each method's share of the operations, by its number.
    pub(super) fn methods(&self, scenario: &Scenario) -> Vec<f64> {
        let mut methods = Vec::new();
        for (group, share) in scenario.clients.iter().zip(&self.shares) {
            let total: f64 = group.workload.operations.iter().map(|(_, weight)| weight).sum();
            for (kind, weight) in &group.workload.operations {
                let method = if let OperationKind::Invoke(method) = kind { *method as usize } else { 0 };
                methods.resize(methods.len().max(method + 1), 0.0);
                methods[method] += share * weight / total;
            }
        }
        methods
    }
}
