//! Names the losses that a total hides: those of one entry point, degraded replies, and the waits of timeouts.

use checks::metric::served::{Aspect, Percentile};
use sim_core::types::number::counted;

use super::ranges::MAIN_METRICS;
use super::{Plan, RunTable};
use crate::harm::{Loss, Pair};

/// Most losses that get a sentence.
const NAMED_MAX: usize = 3;

/// Returns a sentence for each of the largest such losses against the baseline.
pub(super) fn sentences(plan: &Plan, runs: &RunTable, seeds: &[u64]) -> Vec<String> {
    let mut all: Vec<(&str, Loss)> = Vec::new();
    for (candidate, own) in plan.candidates.iter().enumerate() {
        let losses = Pair { runs, seeds, candidate, rival: plan.baseline, margin: plan.margin }.losses(&[]);
        let hidden = losses.into_iter().filter(|loss| loss.is_hidden() && loss.least() > loss.tolerance());
        all.extend(hidden.map(|loss| (own.label.as_str(), loss)));
    }
    all.sort_by(|a, b| b.1.size.total_cmp(&a.1.size));
    let sentence = |(label, loss): &(&str, Loss)| {
        let [before, after] = loss.amounts();
        let verb = if loss.means[1] < loss.means[0] { "lowers" } else { "raises" };
        format!("{label} {verb} {} from {before} to {after}", loss.subject())
    };
    let mut sentences: Vec<String> = all.iter().take(NAMED_MAX).map(sentence).collect();
    if let Some(last) = sentences.last_mut().filter(|_| all.len() > NAMED_MAX) {
        last.push_str(&format!(" (and {})", counted((all.len() - NAMED_MAX) as u64, "smaller change")));
    }
    sentences
        .extend((0..plan.candidates.len()).find_map(|candidate| shorter_wait(plan, runs, seeds, candidate)));
    sentences
}

/// Explains a latency that rises only because it leaves out fewer timeouts.
fn shorter_wait(plan: &Plan, runs: &RunTable, seeds: &[u64], candidate: usize) -> Option<String> {
    let [_, latency] = MAIN_METRICS;
    if !plan.metrics.is_empty() && plan.metrics.iter().all(|metric| metric.name != latency) {
        return None;
    }
    let total = |candidate| Some(runs.values(seeds, candidate, latency)?.iter().sum::<f64>());
    let is_higher = total(candidate)? > (1.0 + plan.margin) * total(plan.baseline)?;
    let gains = Pair { runs, seeds, candidate: plan.baseline, rival: candidate, margin: plan.margin };
    let gain =
        gains.of_aspect(None, Aspect::Wait(Percentile::P99)).filter(|gain| is_higher && gain.is_proven())?;
    let ([after, before], label) = (gain.amounts(), &plan.candidates[candidate].label);
    Some(format!(
        "{latency} leaves out timeouts. With them, {label} lowers {} from {before} to {after}",
        gain.metric
    ))
}
