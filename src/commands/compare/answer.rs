//! Selects the sentences with which a comparison begins.

use studies::compare::judged::Judged;
use studies::compare::study::Findings;

use super::phase_table;

/// Returns the sentences that answer the comparison.
pub(super) fn answer(findings: &Findings) -> Vec<String> {
    let Judged { plan, found, .. } = findings.review.usual();
    let mut sentences = findings.cures();
    if let Some(answer) = findings.review.answer() {
        sentences.push(answer);
    } else if !plan.metrics.is_empty() {
        // The conclusions end with the recommendation, and then the gates.
        let start = found.conclusions.len().saturating_sub(found.passages.len().max(1));
        sentences.extend_from_slice(&found.conclusions[start..]);
    } else if sentences.is_empty() && findings.curves.all.is_empty() {
        sentences.push(match phase_table::table(found).as_ref().and_then(phase_table::trade_off) {
            Some(sentence) => sentence,
            None if findings.metrics.is_empty() => {
                found.few_seeds_note().unwrap_or("no metric differs clearly between the candidates".into())
            }
            None => format!("the candidates differ in {}", findings.metrics.join(", ")),
        });
    }
    if plan.metrics.is_empty() {
        sentences.extend(findings.curves.all.iter().map(|curve| curve.headline.clone()));
    }
    if !findings.review.has_bad_days() && (!plan.metrics.is_empty() || phase_table::table(found).is_none()) {
        sentences.extend(findings.review.usual().hidden_losses());
    }
    sentences.extend(findings.review.as_written(&findings.checks.sentences("candidates")));
    findings.review.unknown().into_iter().chain(sentences).collect()
}
