//! Runs a checker of the reads-from relation on a history with ambiguous reads (see [`super::sources`]).
//!
//! The history passes if it passes with some choice of sources. It fails if it fails without the ambiguous reads, or
//! with every choice. The search changes only the reads that a witness names, and has a limit.

use sim_core::Value;

use super::reads_from::ReadsFrom;
use super::sources::{AmbiguousRead, Pick, Scope};
use crate::histories::key_names::NamedHistory;
use crate::verdict::Verdict;

/// The search may run the checker on this many operations in total, within the bounds of `CHECKS`.
const OPERATIONS_MAX: usize = 100_000;
const CHECKS: (usize, usize) = (2, 400);

/// A checker of the reads-from relation. More reads must never turn its failure into a pass.
pub(crate) type Checker<'c> = &'c dyn Fn(ReadsFrom<'_>) -> Verdict;

/// Judges all reads of a history. The verdict is unknown if the search for their sources gives up.
pub(crate) fn judge(named: NamedHistory<'_>, initial: &Value, checker: Checker<'_>) -> Verdict {
    search(named, initial, Scope::All, checker)
}

/// Like [`judge`], for guarantees about single reads. Their sources have begun before they end.
pub(crate) fn judge_reads(named: NamedHistory<'_>, initial: &Value, checker: Checker<'_>) -> Verdict {
    search(named, initial, Scope::Begun, checker)
}

fn search(named: NamedHistory<'_>, initial: &Value, scope: Scope, checker: Checker<'_>) -> Verdict {
    let seen = match ReadsFrom::picking(named, initial, scope, &|_| Pick::Skip) {
        Ok(seen) => seen,
        Err(verdict) => return verdict,
    };
    let Some(reason) = seen.ambiguity() else { return checker(seen) };
    let reads = seen.ambiguous.clone();
    let checks_left = (OPERATIONS_MAX / seen.len()).clamp(CHECKS.0, CHECKS.1);
    let without = checker(seen);
    if without != Verdict::Pass {
        return without;
    }
    let picks = vec![None; reads.len()];
    let mut search = Search { named, initial, scope, checker, reads, picks, checks_left };
    search.complete().unwrap_or(Verdict::Unknown(reason))
}

struct Search<'a> {
    named: NamedHistory<'a>,
    initial: &'a Value,
    scope: Scope,
    checker: Checker<'a>,
    reads: Vec<AmbiguousRead>,
    /// The index of the source that the search has fixed for each ambiguous read.
    picks: Vec<Option<usize>>,
    checks_left: usize,
}

impl Search<'_> {
    /// Runs the checker with the fixed sources, and with `others` for the other reads. Returns `None` if undecided.
    fn check(&mut self, others: Pick) -> Option<Verdict> {
        self.checks_left = self.checks_left.checked_sub(1)?;
        let pick = |read: usize| self.picks[read].map_or(others, Pick::Nth);
        match ReadsFrom::picking(self.named, self.initial, self.scope, &pick).map(self.checker) {
            Ok(Verdict::Unknown(_)) | Err(Verdict::Unknown(_)) => None,
            Ok(verdict) | Err(verdict) => Some(verdict),
        }
    }

    /// Decides whether the fixed sources extend to a choice that passes. Returns `None` if the search gives up.
    fn complete(&mut self) -> Option<Verdict> {
        let Verdict::Fail(mut witness) = self.check(Pick::Nth(0))? else { return Some(Verdict::Pass) };
        let open = || (0..self.reads.len()).filter(|read| self.picks[*read].is_none());
        let suspect = open().find(|read| witness.entries.contains(&self.reads[*read].entry));
        let Some(read) = suspect.or_else(|| open().next()) else { return Some(Verdict::Fail(witness)) };
        for source in 0..self.reads[read].sources {
            self.picks[read] = Some(source);
            if self.check(Pick::Skip)? == Verdict::Pass && self.complete()? == Verdict::Pass {
                return Some(Verdict::Pass);
            }
        }
        self.picks[read] = None;
        witness.story.push(format!(
            "A value that operation {} read has several possible writers. Every other choice of writers fails too.",
            self.reads[read].entry
        ));
        Some(Verdict::Fail(witness))
    }
}
