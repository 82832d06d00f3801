//! Settings of autoscaling in scenario files. `scaler` decides by them.

use serde::{Deserialize, Serialize};
use sim_core::describe::Describe;
use sim_core::random::distribution::Distribution;
use sim_core::time::Span;
use sim_core::units::{Rate, Ratio};

/// Autoscaling: the number of a service's instances follows its load. All `max` instances are nodes of the cluster. Those that
/// do not run take no calls, and service discovery knows only the ready ones.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Autoscale {
    /// Minimum number of instances. 0 requires the rule `OnDemand`. Default: 1.
    #[serde(default = "one")]
    #[describe(size)]
    pub min: u32,
    /// Maximum number of instances.
    #[describe(size)]
    pub max: u32,
    /// Time from the start of an instance until it is ready.
    pub start: Distribution,
    /// Rule that determines the number of instances.
    pub rule: ScaleRule,
    /// Interval between decisions. Default: 15 s, as in Kubernetes.
    #[serde(default = "fifteen_seconds", alias = "interval")]
    #[describe(prefer_alias)]
    pub every: Span,
    /// Interval at which instances report their load, as a mean since the last report. Default: 15 s, as in Kubernetes.
    #[serde(default = "fifteen_seconds", alias = "report_interval")]
    #[describe(prefer_alias)]
    pub reports: Span,
    /// Delay of metrics: time until a report is available for decisions. Default: 0.
    #[serde(default)]
    pub delay: Span,
    /// Pace at which the service grows.
    #[serde(default)]
    pub up: Pace,
    /// Pace at which the service shrinks.
    #[serde(default)]
    pub down: Pace,
    /// Time for which a removed instance still accepts calls, which may be on their way. Default: 5 s.
    #[serde(default = "five_seconds")]
    pub linger: Span,
    /// Time that a removed instance then has to complete its work. It stops as soon as it has none. Default: 30 s.
    #[serde(default = "thirty_seconds")]
    pub grace: Span,
}

/// Rule that determines the number of instances.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum ScaleRule {
    /// Target tracking, with the algorithm of Kubernetes' HorizontalPodAutoscaler: the ready instances times the ratio of their
    /// mean load to the target, rounded up. Of several targets, the one that needs most instances counts.
    Target(Vec<Level>),
    /// Steps: (level, number of instances). While the mean load is beyond a level, that many instances are added or removed
    /// with each decision. Of several steps, the largest counts.
    Steps {
        /// Steps up, at loads above their levels.
        up: Vec<(Level, u32)>,
        /// Steps down, at loads below their levels. They count only if no step up does. Default: none.
        #[serde(default)]
        down: Vec<(Level, u32)>,
    },
    /// Functions as a service: a call that finds no free worker starts an instance and waits for it. Balancers choose among the
    /// instances with free workers. With all `max` instances busy, there is no instance for the call.
    OnDemand {
        /// Time without work after which an instance stops, unless it is one of `min`.
        idle: Span,
    },
}

/// Load of an instance. Decisions use the mean of all instances.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Level {
    /// Share of the processor cores in use. Work that waits for a reply uses none.
    Cpu(Ratio),
    /// Share of busy workers. Work that waits for a reply keeps its worker busy, unless `threads` is `Released`.
    Workers(Ratio),
    /// Rate of completed requests.
    Requests(Rate),
    /// Number of requests that wait for a worker.
    Queue(u32),
}

/// Pace of changes in one direction.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Pace {
    /// Stabilisation window: the service grows to the least, and shrinks to the greatest number that a decision in this time
    /// wanted. Default: 0 for `up` and 300 s for `down`, as in Kubernetes.
    pub window: Option<Span>,
    /// Cooldown: time after any change in which there is no change in this direction. Default: 0.
    pub cooldown: Span,
    /// Tolerance: share by which the load must differ from a target before the number changes. Default: 10%.
    pub tolerance: Ratio,
    /// Limits on the change; the one that allows most counts. Default: for `up` 100% or 4 instances in 15 s, as in Kubernetes,
    /// for `down` none.
    pub limits: Option<Vec<PaceLimit>>,
}

/// Limit on the change of the number of instances.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum PaceLimit {
    /// At most this many instances within this time.
    Instances(u32, Span),
    /// At most this percentage of the instances within this time, rounded up.
    Percent(u32, Span),
}

impl Default for Pace {
    fn default() -> Pace {
        Pace {
            window: None,
            cooldown: Span::ZERO,
            tolerance: Ratio::new(0.1).unwrap_or(Ratio::ZERO),
            limits: None,
        }
    }
}

fn one() -> u32 {
    1
}
fn five_seconds() -> Span {
    Span::secs(5)
}
fn fifteen_seconds() -> Span {
    Span::secs(15)
}
fn thirty_seconds() -> Span {
    Span::secs(30)
}

/// Decisions and reports are at least this far apart.
const OFTEN: Span = Span::ms(1);

impl Autoscale {
    /// Autoscaling by this rule up to `max` instances, each of which takes this time to start.
    #[must_use]
    pub fn new(max: u32, start: Distribution, rule: ScaleRule) -> Autoscale {
        Autoscale {
            min: one(),
            max,
            start,
            rule,
            every: fifteen_seconds(),
            reports: fifteen_seconds(),
            delay: Span::ZERO,
            up: Pace::default(),
            down: Pace::default(),
            linger: five_seconds(),
            grace: thirty_seconds(),
        }
    }

    /// Whether calls start instances, so that nobody decides at intervals.
    #[must_use]
    pub fn is_on_demand(&self) -> bool {
        matches!(self.rule, ScaleRule::OnDemand { .. })
    }

    /// Checks every field.
    ///
    /// # Errors
    /// The first invalid field, and why it is invalid.
    pub fn validate(&self) -> Result<(), (&'static str, String)> {
        if self.max == 0 || self.max < self.min {
            return Err(("max", format!("at least 1, and at least min ({})", self.min)));
        }
        if self.min == 0 && !self.is_on_demand() {
            let why = "0 requires the rule OnDemand: without instances there is no load to decide by";
            return Err(("min", why.into()));
        }
        self.start.validate().map_err(|why| ("start", why))?;
        for (field, span) in [("every", self.every), ("reports", self.reports)] {
            if span < OFTEN {
                return Err((field, format!("at least {OFTEN}")));
            }
        }
        for (field, pace) in [("up", &self.up), ("down", &self.down)] {
            if pace.limits.as_ref().is_some_and(Vec::is_empty) {
                return Err((field, "limits: at least one; leave it out for the default".into()));
            }
        }
        self.rule.validate().map_err(|why| ("rule", why))
    }
}

impl ScaleRule {
    fn validate(&self) -> Result<(), String> {
        let steps = match self {
            ScaleRule::Target(levels) if levels.is_empty() => return Err("Target: at least one level".into()),
            ScaleRule::Target(levels) => return levels.iter().try_for_each(Level::validate),
            ScaleRule::OnDemand { idle } if *idle < OFTEN => {
                return Err(format!("OnDemand: idle: at least {OFTEN}"));
            }
            ScaleRule::OnDemand { .. } => return Ok(()),
            ScaleRule::Steps { up, .. } if up.is_empty() => return Err("Steps: up: at least one step".into()),
            ScaleRule::Steps { up, down } => up.iter().chain(down),
        };
        for (level, instances) in steps {
            level.validate()?;
            if *instances == 0 {
                return Err("Steps: a step changes the number by at least 1".into());
            }
        }
        Ok(())
    }
}

impl Level {
    fn validate(&self) -> Result<(), String> {
        if self.get() > 0.0 { Ok(()) } else { Err(format!("{self:?}: a level above 0")) }
    }

    /// The level as a number.
    #[must_use]
    pub fn get(&self) -> f64 {
        match self {
            Level::Cpu(share) | Level::Workers(share) => share.get(),
            Level::Requests(rate) => rate.get(),
            Level::Queue(length) => f64::from(*length),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Autoscale;

    #[test]
    fn nonsense_is_refused_with_its_field() {
        for (text, field) in [
            ("min: 5, max: 4, rule: Target([Cpu(\"60%\")])", "max"),
            ("min: 0, max: 4, rule: Target([Cpu(\"60%\")])", "min"),
            ("max: 4, rule: Target([Cpu(\"60%\")]), every: \"0\"", "every"),
            ("max: 4, rule: Target([])", "rule"),
            ("max: 4, rule: Target([Cpu(\"0%\")])", "rule"),
            ("max: 4, rule: Steps(up: [(Queue(10), 0)])", "rule"),
            ("max: 4, rule: Steps(up: [])", "rule"),
            ("max: 4, rule: OnDemand(idle: \"0\")", "rule"),
            ("max: 4, rule: Target([Cpu(\"60%\")]), up: (limits: Some([]))", "up"),
        ] {
            let text = format!("({text}, start: Fixed(\"1s\"))");
            let config: Autoscale = ron::from_str(&text).unwrap_or_else(|why| panic!("{text}: {why}"));
            assert_eq!(config.validate().map_err(|(field, _)| field), Err(field), "{text}");
        }
        let zero = "(min: 0, max: 1, start: Fixed(\"1s\"), rule: OnDemand(idle: \"5min\"))";
        assert_eq!(ron::from_str::<Autoscale>(zero).expect("functions").validate(), Ok(()));
    }
}
