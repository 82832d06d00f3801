//! The gates that come with one on a total: its bound also holds for each entry point, for full replies and for waits.

use checks::metric;
use checks::metric::declaration::Kind;
use checks::metric::served::{Aspect, Percentile};
use scenarios::campaigns::run_summary::{AVAILABILITY, ERROR_RATE};
use sim_core::types::number::trimmed;

use super::comparison::Comparison;
use super::gate_result::GateResult;
use super::{Gate, RunTable};
use crate::harm::{Loss, Pair};

/// Returns a failed gate for each kind of loss that is surely beyond its bound, and that no stated gate shows.
pub(super) fn broken(found: &Comparison, runs: &RunTable, gates: &[Gate]) -> Vec<GateResult> {
    let mut results = Vec::new();
    for (candidate, label) in found.labels.iter().enumerate() {
        if found.passages.iter().any(|own| own.candidate == *label && !own.passes) {
            continue;
        }
        let pair = Pair { runs, seeds: &found.seeds, candidate, rival: found.baseline, margin: found.margin };
        let mut losses = pair.of_service();
        losses.sort_by(|a, b| b.size.total_cmp(&a.size));
        let total = pair.of_aspect(None, Aspect::Replies).map_or(0.0, |loss| loss.size);
        let mut failed = Vec::new();
        for loss in losses.iter().filter(|loss| gates.iter().all(|gate| gate.metric != loss.metric)) {
            let Some((allowed, bound)) = bound_of(loss, total, gates) else { continue };
            if loss.least() <= allowed || failed.contains(&loss.aspect) {
                continue;
            }
            failed.push(loss.aspect);
            results.push(GateResult {
                gate: format!("{}{bound}", loss.metric),
                candidate: label.clone(),
                passes: false,
                is_sure: true,
                lacks: 0,
                gains: 0,
                difference: loss.difference,
                baseline: loss.means[0],
            });
        }
    }
    results
}

/// Returns the loss that the closest gate allows, in the metric's unit and as the end of a gate. `total` is the loss of
/// availability.
fn bound_of(loss: &Loss, total: f64, gates: &[Gate]) -> Option<(f64, String)> {
    let on = |name: &str| gates.iter().find(|gate| gate.metric == name);
    let baseline = loss.means[0];
    let aspect = loss.aspect?;
    if let Aspect::Wait(percentile) = aspect {
        let of_latency = || gates.iter().find(|gate| Percentile::of_metric(&gate.metric) == Some(percentile));
        let gate = on(&aspect.metric(None)).or_else(of_latency)?;
        return Some((gate.allowance(baseline), format!("<=+{}", gate.slack())));
    }
    let of_entry_point = || on(&Aspect::Replies.metric(loss.entry_point.as_deref()));
    let of_full = on(&aspect.metric(None)).filter(|_| aspect == Aspect::FullReplies);
    if let Some(gate) = of_full.or_else(of_entry_point).or_else(|| on(AVAILABILITY)) {
        return Some((gate.allowance(baseline), format!(">=-{}", gate.slack())));
    }
    let of_totals = || {
        gates
            .iter()
            .filter(|gate| metric::quantity(&gate.metric).is_some_and(|quantity| !quantity.is_of_entry_point))
    };
    let counts_replies = of_totals().filter_map(|gate| metric::kind(&gate.metric)).any(Kind::counts_replies);
    let rewards_failures =
        gates.iter().filter_map(|gate| metric::kind(&gate.metric)).any(Kind::rewards_failures);
    let allowed = match on(ERROR_RATE) {
        Some(gate) => gate.allowance(1.0 - baseline),
        None if counts_replies => loss.tolerance() + 2.0 * total,
        None => rewards_failures.then(|| loss.tolerance())?,
    };
    Some((allowed, format!(">=-{}", trimmed(allowed, 4))))
}
