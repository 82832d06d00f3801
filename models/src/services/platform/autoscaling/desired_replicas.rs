//! Computes the desired number of instances from the load of each instance.
//!
//! Target tracking is the algorithm of Kubernetes' HorizontalPodAutoscaler ("Algorithm details" in its documentation,
//! and `pkg/controller/podautoscaler/replica_calculator.go`).

use super::config::{Autoscale, Level, ScaleRule};

/// The autoscaler's view of a started instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InstanceMetric {
    /// The instance is ready and reported this load.
    Load(Load),
    /// The instance is ready but has no recent load report.
    Missing,
    /// The instance is not ready, or has not reported since it became ready.
    Unready,
}

/// The load of an instance, encoded as integers for load reports.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Load {
    /// CPU utilization in parts per million.
    pub cpu_ppm: u32,
    /// Worker utilization in parts per million.
    pub workers_ppm: u32,
    /// Request rate in requests per 1,000 seconds.
    pub requests: u64,
    /// Number of queued requests.
    pub queue: u32,
}

impl Load {
    fn at(&self, level: &Level) -> f64 {
        match level {
            Level::Cpu(_) => f64::from(self.cpu_ppm) / 1e6,
            Level::Workers(_) => f64::from(self.workers_ppm) / 1e6,
            Level::Requests(_) => self.requests as f64 / 1e3,
            Level::Queue(_) => f64::from(self.queue),
        }
    }
}

/// Tolerance for floating-point error when comparing or rounding load ratios.
const EPSILON: f64 = 1e-9;

/// Returns the desired number of instances, before any limit is applied. Returns `None` if there are too few metrics to
/// decide.
#[must_use]
pub fn desired_replicas(config: &Autoscale, current: u32, metrics: &[InstanceMetric]) -> Option<u32> {
    match &config.rule {
        ScaleRule::Target(levels) => {
            let each: Vec<Option<u32>> =
                levels.iter().map(|level| track_target(config, level, current, metrics)).collect();
            let largest = each.iter().flatten().copied().max()?;
            // Do not scale down while a target has no metrics: that target might need more instances.
            (largest >= current || each.iter().all(Option::is_some)).then_some(largest)
        }
        ScaleRule::Steps { up, down } => step_scale(up, down, current, metrics),
        ScaleRule::OnDemand { .. } => None,
    }
}

/// Returns the number of instances that would bring the mean load to the target, or `None` without load reports.
fn track_target(config: &Autoscale, level: &Level, current: u32, metrics: &[InstanceMetric]) -> Option<u32> {
    let reported_load = |metric: &InstanceMetric| {
        if let InstanceMetric::Load(load) = metric { Some(load.at(level)) } else { None }
    };
    let count = |kind: InstanceMetric| metrics.iter().filter(|metric| **metric == kind).count();
    let loads: Vec<f64> = metrics.iter().filter_map(reported_load).collect();
    if loads.is_empty() {
        return None;
    }
    let (sum, target) = (loads.iter().sum::<f64>(), level.get());
    let ratio = mean(level, sum, loads.len()) / target;
    let grows = ratio > 1.0;
    let (missing, unready) = match level {
        // The CPU use of a starting instance does not reflect the request load.
        Level::Cpu(_) => {
            (count(InstanceMetric::Missing), if grows { count(InstanceMetric::Unready) } else { 0 })
        }
        _ => (count(InstanceMetric::Missing) + count(InstanceMetric::Unready), 0),
    };
    // An instance without a report counts as idle when scaling up, and as exactly at the target when scaling down.
    let assumed = if grows { 0.0 } else { missing as f64 * target };
    let counted = loads.len() + missing + unready;
    let damped = mean(level, sum + assumed, counted) / target;
    let behavior = if grows { &config.up } else { &config.down };
    if (grows && damped < 1.0) || (damped - 1.0).abs() <= behavior.tolerance.get() + EPSILON {
        return Some(current);
    }
    let number = libm::ceil(damped * counted as f64 - EPSILON) as u32;
    // `counted` may differ from `current`, so clamp the result: a scale-up must not remove instances, nor a scale-down
    // add any.
    Some(if grows { number.max(current) } else { number.min(current) })
}

/// Returns the mean load. Utilization is rounded down to a whole percent.
fn mean(level: &Level, sum: f64, instances: usize) -> f64 {
    let mean = sum / instances as f64;
    match level {
        Level::Cpu(_) | Level::Workers(_) => libm::floor(mean * 100.0 + EPSILON) / 100.0,
        Level::Requests(_) | Level::Queue(_) => mean,
    }
}

/// Returns the number of instances after applying the largest step whose threshold the mean load has crossed.
fn step_scale(
    up: &[(Level, u32)],
    down: &[(Level, u32)],
    current: u32,
    metrics: &[InstanceMetric],
) -> Option<u32> {
    let loads = metrics
        .iter()
        .filter_map(|metric| if let InstanceMetric::Load(load) = metric { Some(load) } else { None });
    let loads: Vec<&Load> = loads.collect();
    if loads.is_empty() {
        return None;
    }
    let mean = |level: &Level| mean(level, loads.iter().map(|load| load.at(level)).sum(), loads.len());
    let more = up.iter().filter(|(level, _)| mean(level) > level.get()).map(|step| step.1).max();
    let fewer = || down.iter().filter(|(level, _)| mean(level) < level.get()).map(|step| step.1).max();
    Some(match more {
        Some(more) => current.saturating_add(more),
        None => current.saturating_sub(fewer().unwrap_or(0)),
    })
}

#[cfg(test)]
mod tests {
    use super::{InstanceMetric, Load, desired_replicas};
    use crate::services::platform::autoscaling::config::Autoscale;

    /// Checks the desired replica count. `metrics` has one entry per instance: a number, `m` for missing metrics, or
    /// `u` for unready. A number is both the CPU load in percent and the requests per second.
    fn check(rule: &str, current: u32, metrics: &str, expected: Option<u32>) {
        let text = format!("(max: 1000, start: Fixed(\"1s\"), rule: {rule})");
        let config: Autoscale = ron::from_str(&text).expect("autoscaling");
        let one = |word: &str| match word {
            "m" => InstanceMetric::Missing,
            "u" => InstanceMetric::Unready,
            number => {
                let percent = number.parse::<u32>().expect("percent");
                let requests = u64::from(percent) * 1_000;
                InstanceMetric::Load(Load { cpu_ppm: percent * 10_000, requests, ..Load::default() })
            }
        };
        let metrics: Vec<InstanceMetric> = metrics.split_whitespace().map(one).collect();
        assert_eq!(desired_replicas(&config, current, &metrics), expected, "{rule}: {metrics:?}");
    }

    const HALF: &str = "Target([Cpu(\"50%\")])";

    #[test]
    fn the_documented_formula() {
        // "If the current metric value is 200m, and the desired value is 100m, the number of replicas will be doubled",
        // and at 50m halved.
        check(HALF, 3, "100 100 100", Some(6));
        check(HALF, 4, "25 25 25 25", Some(2));
        // It rounds up: 3 · 0.7 / 0.5 = 4.2.
        check(HALF, 3, "60 70 80", Some(5));
        // 50 instances at 90% with a target of 75% become 60, as in Kubernetes' announcement of configurable
        // tolerances.
        check("Target([Cpu(\"75%\")])", 50, &"90 ".repeat(50), Some(60));
    }

    #[test]
    fn within_the_tolerance_nothing_changes() {
        check(HALF, 10, &"55 ".repeat(10), Some(10));
        check(HALF, 10, &"45 ".repeat(10), Some(10));
        check(HALF, 10, &"56 ".repeat(10), Some(12));
        check(HALF, 10, &"44 ".repeat(10), Some(9));
    }

    #[test]
    fn instances_without_metrics_dampen() {
        // When scaling up, instances without metrics count as idle: 3 · 100% / 4 = 75%, so 1.5 × 4 replicas.
        check(HALF, 4, "100 100 100 m", Some(6));
        // When scaling down, instances without metrics count as on target: (2 · 10% + 2 · 50%) / 4 = 30%, so 0.6 × 4
        // replicas.
        check(HALF, 4, "10 10 m m", Some(3));
        // If counting the missing instances would reverse the direction of scaling, nothing changes.
        check(HALF, 4, "60 m m m", Some(4));
        check(HALF, 2, "m m", None);
    }

    #[test]
    fn instances_that_are_not_ready_count_only_before_a_step_up() {
        check(HALF, 4, "100 100 u u", Some(4));
        check(HALF, 4, "100 100 100 u", Some(6));
        // 2 · 20% / 50% rounds up to 1.
        check(HALF, 4, "20 20 u u", Some(1));
    }

    #[test]
    fn the_greatest_of_several_targets_counts() {
        let both = "Target([Cpu(\"50%\"), Requests(\"20/s\")])";
        check(both, 2, "50 50", Some(5));
        check(both, 2, "10 10", Some(1));
    }

    #[test]
    fn the_largest_step_counts_and_up_goes_before_down() {
        let steps = "Steps(up: [(Cpu(\"60%\"), 1), (Cpu(\"85%\"), 4)], down: [(Cpu(\"30%\"), 1), (Requests(\"70/s\"), 2)])";
        check(steps, 3, "90 90 90", Some(7));
        check(steps, 3, "65 65 65", Some(4));
        check(steps, 3, "50 50 50", Some(1));
        check(steps, 3, "75 75 10", Some(1));
        check("Steps(up: [(Cpu(\"60%\"), 1)])", 3, "10 10 m", Some(3));
    }
}
