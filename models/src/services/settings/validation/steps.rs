//! Validation of a service's steps.

use sim_core::ConfigError;

use super::{MIN_INTERVAL, refuse};
use crate::services::settings::flow::validate_weights;
use crate::services::settings::{Service, ServiceSpec, Step, WaitOrder};

/// Maximum number of parallel copies of one call.
const COPIES_MAX: u32 = 100_000;
/// Maximum of the mean number of rounds in nested `Repeat` steps.
const ROUNDS_MAX: f64 = 1e6;
/// Maximum number of attempts of a compensation.
const ATTEMPTS_MAX: u32 = 1_000;

impl Service {
    /// Rejects a service whose instructions or edges might not fit their 16-bit indexes.
    pub(in crate::services) fn check_size(&self, path: &str, name: &str) -> Result<(), ConfigError> {
        let spec = &self.services[name];
        let mut size = 16 * spec.jobs.len() + 2 * spec.routes.len();
        spec.for_each_step(&mut |step| {
            size +=
                1 + usize::from(spec.cpu_share.is_some()) + 3 * step.edges().len() + 8 * step.nested().len();
        });
        if size > 60_000 {
            refuse(path, "too many steps; use `Repeat`, or split the service")
        } else {
            Ok(())
        }
    }

    /// Validates steps of the service `spec`.
    pub(in crate::services) fn check_steps(
        &self,
        spec: &ServiceSpec,
        path: &str,
        steps: &[Step],
    ) -> Result<(), ConfigError> {
        for (i, step) in steps.iter().enumerate() {
            let at = format!("{path}[{i}]");
            match step {
                Step::Work(time) | Step::Wait(time) | Step::Io(time) => {
                    time.validate().map_err(|error| error.within(&at))?
                }
                Step::OneOf(_)
                | Step::Repeat { .. }
                | Step::ForKeys { .. }
                | Step::Try { .. }
                | Step::Parallel(_)
                | Step::Async(_)
                | Step::Hold { .. }
                | Step::Lock { .. }
                | Step::Crash { .. }
                | Step::Saga(_) => {
                    check_control(spec, &at, step)?;
                    for (field, inner) in step.nested() {
                        self.check_steps(spec, &format!("{at}{field}"), inner)?;
                    }
                }
                Step::Call(edge) => self.check_edge(&at, edge, false, &spec.connections)?,
                Step::Publish(edge) => self.check_edge(&at, edge, true, &spec.connections)?,
                Step::All { calls, .. } if calls.is_empty() => {
                    return refuse(format!("{at}.All.calls"), "at least one");
                }
                Step::Spread { copies, .. } if !(1..=COPIES_MAX).contains(copies) => {
                    return refuse(format!("{at}.copies"), format!("1 to {COPIES_MAX}, found {copies}"));
                }
                Step::All { calls, required } => {
                    for (j, edge) in calls.iter().enumerate() {
                        self.check_edge(&format!("{at}.calls[{j}]"), edge, false, &spec.connections)?;
                    }
                    if required.is_some_and(|required| required as usize > calls.len()) {
                        return refuse(
                            format!("{at}.required"),
                            format!("there are only {} calls", calls.len()),
                        );
                    }
                }
                Step::Spread { call, copies, required } => {
                    self.check_edge(&format!("{at}.call"), call, false, &spec.connections)?;
                    if required.is_some_and(|required| required > *copies) {
                        return refuse(format!("{at}.required"), format!("there are only {copies} copies"));
                    }
                }
                Step::Refresh(inner) => self.check_steps(spec, &at, inner)?,
                Step::WriteBack { after, write } => {
                    if *after < MIN_INTERVAL {
                        return refuse(format!("{at}.after"), format!("at least {MIN_INTERVAL}"));
                    }
                    self.check_steps(spec, &format!("{at}.write"), write)?;
                }
                Step::Flag { shares, on, off } => {
                    if shares.windows(2).any(|pair| pair[1].0 < pair[0].0) {
                        return refuse(format!("{at}.shares"), "times must be in ascending order");
                    }
                    self.check_steps(spec, &format!("{at}.on"), on)?;
                    self.check_steps(spec, &format!("{at}.off"), off)?;
                }
                Step::Maybe(_, inner) => self.check_steps(spec, &format!("{at}[1]"), inner)?,
                Step::Cached { cache, on_miss, .. } => {
                    cache.validate().map_err(|error| error.within(&format!("{at}.cache")))?;
                    self.check_steps(spec, &format!("{at}.on_miss"), on_miss)?;
                }
                Step::Apply { .. } | Step::Undo { .. } | Step::Outbox(_) | Step::Lease { .. } => {
                    self.check_transaction_step(spec, &at, step)?;
                }
                Step::Invalidate | Step::Fail(_) | Step::Reject(_) | Step::Effect => {}
            }
        }
        Ok(())
    }
}

/// Validates a service's pools and locks.
pub(in crate::services) fn check_resources(path: &str, spec: &ServiceSpec) -> Result<(), ConfigError> {
    for (name, pool) in &spec.pools {
        let path = format!("{path}.pools[\"{name}\"]");
        if spec.locks.contains_key(name) {
            return refuse(path, "a lock has this name too; rename one of them");
        }
        if pool.size == 0 {
            return refuse(format!("{path}.size"), "at least 1");
        }
        if pool.order == WaitOrder::SharedFirst {
            return refuse(format!("{path}.order"), "SharedFirst is for locks; use Fifo, Lifo or Priority");
        }
    }
    Ok(())
}

/// Validates a step that changes a request's course, but not the steps within it.
fn check_control(spec: &ServiceSpec, at: &str, step: &Step) -> Result<(), ConfigError> {
    match step {
        Step::OneOf(choices) => {
            validate_weights(choices).map_err(|error| error.within(&format!("{at}.OneOf")))
        }
        Step::Repeat { times, .. } => {
            times.validate().map_err(|error| error.within(&format!("{at}.times")))?;
            check_rounds(&format!("{at}.times"), 1.0, std::slice::from_ref(step))
        }
        Step::ForKeys { keys: 0, .. } => refuse(format!("{at}.keys"), "at least 1"),
        Step::ForKeys { sample: Some(0), .. } => refuse(format!("{at}.sample"), "at least 1"),
        Step::ForKeys { .. } => check_rounds(at, 1.0, std::slice::from_ref(step)),
        Step::Crash { poison: Some(0), .. } => refuse(format!("{at}.poison"), "at least 1"),
        Step::Crash { restart_after, .. } if *restart_after < MIN_INTERVAL => {
            refuse(format!("{at}.restart_after"), format!("at least {MIN_INTERVAL}"))
        }
        Step::Crash { .. } if spec.autoscale.is_some() && !spec.has_kubelet() => refuse(
            at,
            "only a kubelet restarts the instances of an autoscaled service after `Crash`; add `lifecycle: ()`",
        ),
        Step::Parallel(branches) if branches.is_empty() => {
            refuse(format!("{at}.Parallel"), "at least one branch")
        }
        Step::Hold { pool, .. } if !spec.pools.contains_key(pool) => {
            refuse(format!("{at}.pool"), unknown("pool", pool, spec.pools.keys(), "(size: 10)"))
        }
        Step::Lock { name, .. } if !spec.locks.contains_key(name) => {
            refuse(format!("{at}.name"), unknown("lock", name, spec.locks.keys(), "()"))
        }
        Step::Saga(stages) if stages.is_empty() => refuse(format!("{at}.Saga"), "at least one stage"),
        Step::Saga(stages) => {
            match stages.iter().position(|stage| !(1..=ATTEMPTS_MAX).contains(&stage.attempts)) {
                Some(i) => refuse(
                    format!("{at}[{i}].attempts"),
                    format!("1 to {ATTEMPTS_MAX}, found {}", stages[i].attempts),
                ),
                None => Ok(()),
            }
        }
        _ => Ok(()),
    }
}

/// Validates a loop that runs `steps` this many `times`.
pub(in crate::services) fn check_rounds(at: &str, times: f64, steps: &[Step]) -> Result<(), ConfigError> {
    match times * steps.iter().map(rounds).fold(1.0, f64::max) {
        rounds if rounds > ROUNDS_MAX => refuse(
            at,
            format!("this loop and those in it make {rounds:.0} rounds on average; at most {ROUNDS_MAX}"),
        ),
        _ => Ok(()),
    }
}

/// Returns the mean number of rounds of the most repeated step within `step`.
fn rounds(step: &Step) -> f64 {
    let inner = step.nested().into_iter().flat_map(|(_, steps)| steps).map(rounds).fold(1.0, f64::max);
    match step {
        Step::Repeat { times, .. } => times.mean() * inner,
        Step::ForKeys { keys, sample, .. } => f64::from(sample.unwrap_or(*keys)) * inner,
        _ => inner,
    }
}

/// Returns the message for a step that names an unknown pool or lock.
fn unknown<'a>(kind: &str, name: &str, known: impl Iterator<Item = &'a String>, settings: &str) -> String {
    let known: Vec<&str> = known.map(String::as_str).collect();
    if known.is_empty() {
        format!("the service has no {kind}s; add `{kind}s: {{\"{name}\": {settings}}}` to it")
    } else {
        format!("the service has no {kind} \"{name}\"; it has {}", known.join(", "))
    }
}
