//! Checks that each operation has all of its effects once, or none of them if it did not succeed.

use sim_core::SimDuration;

use super::{Operation, Trail, inflected, late, nothing, too_short};
use crate::verdict::{DetailedVerdict, pass};

/// The ways in which a request's effects can be wrong, most severe first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Anomaly {
    Partial,
    Lost,
    Repeated,
}

/// An anomaly of one request, with the words that complete "which …".
struct Finding {
    anomaly: Anomaly,
    request: u64,
    which: String,
}

impl Trail<'_> {
    /// Checks the operations that ended at least `after` before the run did. With `may_repeat`, an effect may be applied
    /// several times.
    #[must_use]
    pub fn check_effects(&self, after: SimDuration, may_repeat: bool) -> DetailedVerdict {
        if self.contract.effects.is_empty() {
            return nothing(
                "no step has an effect; add `Apply(effect: \"payment\")`, `Effect` or `Outbox` to the steps",
            );
        }
        let due = || self.operations.values().filter(|operation| self.is_due(operation.ended(), after));
        let incomplete = due().filter_map(|operation| self.incomplete(operation));
        let repeated =
            self.facts.keys().filter(|_| !may_repeat).filter_map(|request| self.repeated(*request));
        // Work that remains can add or undo an effect.
        let (pending, found): (Vec<Finding>, Vec<Finding>) =
            incomplete.chain(repeated).partition(|finding| self.may_mend(finding));
        if let Some(first) = found.iter().min_by_key(|finding| finding.anomaly) {
            return self.explain(first, found.iter().filter(|other| other.anomaly == first.anomaly).count());
        }
        if !pending.is_empty() {
            return late(pending.len(), after);
        }
        let is_judged = |request: &&u64| {
            let is_due = self.operations.get(*request).is_none_or(|op| self.is_due(op.ended(), after));
            is_due && self.present(**request).is_some()
        };
        match self.facts.keys().filter(is_judged).count() {
            0 if due().next().is_none() => too_short("operation", after),
            0 => nothing("no operation had an effect"),
            count => {
                let count = inflected(count, "request has all of its", "requests have all of their");
                pass(format!("{count} effects{}, and the others none", if may_repeat { "" } else { " once" }))
            }
        }
    }

    /// Returns whether work that remains at the end could remove the anomaly.
    fn may_mend(&self, finding: &Finding) -> bool {
        self.is_pending(finding.request) && (finding.anomaly != Anomaly::Repeated || self.has_compensations())
    }

    fn has_compensations(&self) -> bool {
        self.contract.operations.iter().any(|owes| !owes.atomic.is_empty())
    }

    /// Returns an effect of the request that is in force.
    fn present(&self, request: u64) -> Option<&String> {
        self.contract.effects.iter().find(|effect| self.applications(request, effect) > 0)
    }

    /// Finds an effect that the operation must have and lacks.
    fn incomplete(&self, operation: &Operation<'_>) -> Option<Finding> {
        let Operation { request, owes, entry, .. } = *operation;
        let has = |effect: &&String| self.applications(request, effect) > 0;
        let partial = |present: &String, missing: &String| Finding {
            anomaly: Anomaly::Partial,
            request,
            which: format!("has \"{present}\" and lacks \"{missing}\""),
        };
        if let Some(missing) = owes.effects.iter().find(|effect| !has(effect)) {
            if let Some(present) = self.present(request) {
                return Some(partial(present, missing));
            }
            let which = format!("lacks \"{missing}\"");
            return entry.is_ok().then_some(Finding { anomaly: Anomaly::Lost, request, which });
        }
        let split =
            |set: &Vec<String>| Some(partial(set.iter().find(has)?, set.iter().find(|effect| !has(effect))?));
        owes.atomic.iter().find_map(split)
    }

    fn repeated(&self, request: u64) -> Option<Finding> {
        let mut counts =
            self.contract.effects.iter().map(|effect| (effect, self.applications(request, effect)));
        let (effect, times) = counts.find(|(_, times)| *times > 1)?;
        Some(Finding {
            anomaly: Anomaly::Repeated,
            request,
            which: format!("has \"{effect}\" {times} times"),
        })
    }

    fn explain(&self, first: &Finding, count: usize) -> DetailedVerdict {
        let (anomaly, count) = match first.anomaly {
            Anomaly::Partial => (
                "partial effect",
                inflected(count, "operation took effect in part", "operations took effect in part"),
            ),
            Anomaly::Lost => (
                "lost effect",
                inflected(
                    count,
                    "successful operation has no effect",
                    "successful operations have no effect",
                ),
            ),
            Anomaly::Repeated => (
                "repeated effect",
                inflected(count, "request took effect more than once", "requests took effect more than once"),
            ),
        };
        let headline = format!("{count}, such as {}, which {}", self.describe(first.request), first.which);
        self.fail(anomaly, headline, self.story(first.request, |_| true), &[first.request])
    }
}
