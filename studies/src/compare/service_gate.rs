//! The gates that come with one on a total: its bound also holds for each entry point, for full replies and for waits.

use checks::metric;
use checks::metric::declaration::Kind;
use checks::metric::served::{Aspect, Percentile};
use checks::stats::paired::Difference;
use scenarios::campaigns::run_summary::{AVAILABILITY, ERROR_RATE};
use sim_core::types::number::trimmed;

use super::comparison::Comparison;
use super::gate_result::GateResult;
use super::{Gate, RunTable};
use crate::harm::{Loss, Pair};
use crate::looks::{Decision, Sample};

/// Returns a gate for each kind of loss that is not surely within its bound, and that no stated gate shows.
pub(super) fn broken(found: &Comparison, runs: &RunTable, gates: &[Gate]) -> Vec<GateResult> {
    let mut results = Vec::new();
    for (candidate, label) in found.labels.iter().enumerate() {
        let stated = || found.passages.iter().filter(|own| own.candidate == *label);
        if stated().any(|own| own.decision == Decision::Fails) {
            continue;
        }
        let pair = Pair { runs, seeds: &found.seeds, candidate, rival: found.baseline, margin: found.margin };
        let mut losses = pair.of_service();
        losses.sort_by(|a, b| b.size.total_cmp(&a.size));
        let total = pair.of_aspect(None, Aspect::Replies).map_or(0.0, |loss| loss.size);
        let judge = |loss: &Loss| {
            let result = judge(found, &pair, loss, bound_of(loss, total, gates)?)?;
            Some((loss.aspect, result))
        };
        let unstated = losses.iter().filter(|loss| gates.iter().all(|gate| gate.metric != loss.metric));
        let all: Vec<_> = unstated.filter_map(judge).collect();
        let has_failure = all.iter().any(|(_, own)| own.decision == Decision::Fails);
        let wanted = if has_failure { Decision::Fails } else { Decision::Undecided };
        let mut shown = Vec::new();
        for (aspect, result) in all.into_iter().filter(|(_, own)| own.decision == wanted) {
            if !shown.contains(&aspect) && (has_failure || stated().all(GateResult::passes)) {
                shown.push(aspect);
                results.push(result);
            }
        }
    }
    results
}

fn judge(
    found: &Comparison,
    pair: &Pair<'_>,
    loss: &Loss,
    (allowed, bound): (f64, String),
) -> Option<GateResult> {
    let aspect = loss.aspect?;
    let values = pair.values(&|run| run.aspect(loss.entry_point.as_deref(), aspect));
    let sign = loss.difference.mean.signum();
    let excess: Vec<f64> =
        values.iter().map(|(_, [before, after])| sign * (after - before) - allowed).collect();
    // The stated gate has asked for enough seeds, and an entry point may be absent from some.
    let sample = Sample { excess: &excess, tolerance: 0.0, is_rate: false, seeds_min: 1 };
    let (decision, ci95) = found.looks.decide(sample);
    let gate = format!("{}{bound}", loss.metric);
    let result = GateResult::added(
        gate,
        &found.labels[pair.candidate],
        decision,
        Difference { ci95, ..loss.difference },
    );
    Some(GateResult { baseline: loss.means[0], ..result })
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
