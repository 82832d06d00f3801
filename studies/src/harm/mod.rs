//! The rule by which studies judge what users get.
//!
//! It looks at each entry point. A full reply beats a degraded one, any reply beats an error, and a failed operation has
//! waited too. This file has the sizes of losses, and `pair` finds those of one candidate. `shortfall` keeps a
//! candidate from winning by such a loss.

mod pair;
pub(crate) mod shortfall;

use checks::metric;
use checks::metric::declaration::Kind;
use checks::metric::descriptor::Better;
use checks::metric::served::{Aspect, Percentile};
use checks::stats::paired::Difference;
use sim_core::types::number::{milliseconds, number, percent_trimmed};

pub(crate) use pair::Pair;

/// The sizes of losses for one user, where a failed operation has the size 1.
const DEGRADED: f64 = 0.5;
const SPOILED: f64 = 2.0;
const DOUBLED_WAIT: f64 = 0.05;
/// The size of a metric's doubling, if the rule knows nothing about it. It is that of the median wait.
const DOUBLED_METRIC: f64 = 0.5 * DOUBLED_WAIT;
/// The size of a failed check other than of safety. It is small, because such a check fails by any distance from its bound.
const FAILED_CHECK: f64 = 0.002;
/// Users hardly notice changes of a wait that is shorter than this.
const UNNOTICED_MS: f64 = 10.0;
/// The same for a message, for which nobody waits.
const UNNOTICED_DELIVERY_MS: f64 = 1_000.0;
/// The level at which a loss is proven. It is strict, because a study looks for many.
const LEVEL: f64 = 0.01;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Harm {
    Failures,
    /// Degraded replies, or stale ones.
    Degraded,
    Waits,
    /// Accepted work is lost or repeated.
    LostWork,
    Safety,
    /// Another check, or another metric that the user has selected.
    Other,
}

/// A metric in which a candidate's mean is worse than its rival's, by more than the margin.
#[derive(Clone, Debug)]
pub struct Loss {
    pub metric: String,
    pub harm: Harm,
    pub entry_point: Option<String>,
    pub(crate) aspect: Option<Aspect>,
    /// The means of the rival and of the candidate.
    pub means: [f64; 2],
    /// The share of failed operations that would be as bad.
    pub size: f64,
    /// A seed with a typical loss.
    pub seed: u64,
    /// Candidate − rival.
    pub(crate) difference: Difference,
}

impl Harm {
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Harm::Failures => "failures",
            Harm::Degraded => "degraded",
            Harm::Waits => "waits",
            Harm::LostWork => "lost work",
            Harm::Safety => "safety",
            Harm::Other => "other",
        }
    }
}

impl Loss {
    /// Returns whether chance is no explanation. Six or seven seeds cannot reach the level, and have to agree.
    pub(crate) fn is_proven(&self) -> bool {
        let Difference { worlds, smaller, greater, p_value, .. } = self.difference;
        let is_unanimous = smaller.max(greater) == worlds && self.difference.is_significant();
        p_value < LEVEL || is_unanimous || self.harm == Harm::Safety && self.means[0] == 0.0
    }

    /// Returns the least loss that the 95% interval allows, in the metric's unit.
    pub(crate) fn least(&self) -> f64 {
        let Difference { worlds, mean, ci95, .. } = self.difference;
        mean.abs() - if worlds > 1 { ci95 } else { 0.0 }
    }

    /// Returns the loss that needs no word. Of replies, that is a thousandth and a tenth of the rival's failures. A wait
    /// may grow fourfold.
    pub(crate) fn tolerance(&self) -> f64 {
        let [before, _] = self.means;
        if self.harm == Harm::Waits { 3.0 * (before + UNNOTICED_MS) } else { 0.001 + 0.1 * (1.0 - before) }
    }

    /// Returns whether the metrics of all operations may miss it.
    pub(crate) fn is_hidden(&self) -> bool {
        match self.aspect {
            Some(Aspect::FullReplies) => true,
            Some(Aspect::Replies | Aspect::Wait(Percentile::P50)) => self.entry_point.is_some(),
            _ => false,
        }
    }

    /// Returns the metric's name, with a word on its meaning where that helps.
    #[must_use]
    pub fn subject(&self) -> String {
        match self.aspect {
            Some(Aspect::FullReplies) => format!("{} (replies that are not degraded)", self.metric),
            _ => self.metric.clone(),
        }
    }

    /// Formats the means of the rival and of the candidate.
    #[must_use]
    pub fn amounts(&self) -> [String; 2] {
        self.means.map(|mean| amount(&self.metric, mean))
    }

    fn gap(&self) -> f64 {
        self.difference.mean.abs()
    }

    /// Sizes a loss of time, which at least the share `tail` of the users suffer.
    fn of_time(self, tail: f64) -> Loss {
        let unnoticed =
            if metric::is_delivery_time(&self.metric) { UNNOTICED_DELIVERY_MS } else { UNNOTICED_MS };
        let [before, after] = self.means.map(|mean| mean + unnoticed);
        Loss { harm: Harm::Waits, size: DOUBLED_WAIT * tail * libm::log2(after / before).abs(), ..self }
    }
}

/// Formats a mean in its metric's unit.
#[must_use]
pub fn amount(metric: &str, value: f64) -> String {
    match metric::kind(metric) {
        Some(Kind::Latency | Kind::Wait | Kind::JobTime | Kind::DeliveryTime) => milliseconds(value),
        _ if metric::is_share(metric) => percent_trimmed(value, 2),
        _ => number(value),
    }
}

/// Returns whether `mean` is within `margin` of `best`. The margin is a fraction of `best`, or of `1 - best` for ratios
/// such as availability, where more is better.
pub(crate) fn is_within_margin(better: Better, mean: f64, best: f64, margin: f64) -> bool {
    match better {
        Better::Less => mean <= best + margin * best.abs(),
        // Compare failure rates: going from 99.9% to 99% means ten times as many failures.
        Better::More if mean <= 1.0 && best <= 1.0 => 1.0 - mean <= (1.0 + margin) * (1.0 - best),
        Better::More => mean >= best - margin * best.abs(),
        Better::Unknown => false,
    }
}
