//! The doubts that could reverse the answer of a study. Each makes it unknown, and says what would settle it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use scenarios::campaigns::caveat_tally::CaveatTally;
use scenarios::campaigns::run_summary::AVAILABILITY;
use scenarios::campaigns::{Candidate, RunSummary, RunTable};
use scenarios::runner::caveats::Caveat;
use scenarios::runner::verdicts::doubts::{FAULTS, about_faults};
use scenarios::runner::verdicts::rule::shortage;

use crate::varied::varied;

/// The availability below which a candidate is down. If all are, none can be worse than another.
const AVAILABILITY_MIN: f64 = 0.1;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Doubt {
    /// No run has tested these faults.
    Faults(Caveat),
    /// Too few runs have evidence for a check. The caveat says what they lack.
    Untested {
        shortage: String,
        caveat: Option<Caveat>,
    },
    /// No run has a verdict on the check whose threshold is sought, at some value.
    NoVerdict,
    NoSuccess,
    CutShort,
    /// All candidates have the same runs.
    NoEffect,
    /// Every load is too high even without the trigger.
    Overloaded,
    /// The answer may depend on these unknown numbers.
    Unknowns(Vec<String>),
}

/// The runs of a study.
#[derive(Clone, Copy)]
pub(crate) struct Evidence<'a> {
    pub(crate) candidates: &'a [Candidate],
    pub(crate) runs: &'a RunTable,
}

/// Returns the caveats to print beside an answer. Without a doubt, a lack of evidence is no caveat if at least half of each
/// candidate's runs have enough.
pub(crate) fn other_caveats(caveats: CaveatTally, doubt: Option<&Doubt>, runs: &RunTable) -> CaveatTally {
    if let Some(doubt) = doubt {
        return doubt.beside(caveats);
    }
    let mut surpluses: BTreeMap<usize, i64> = BTreeMap::new();
    for (key, run, _) in runs.iter() {
        *surpluses.entry(key.candidate).or_default() +=
            if run.caveats.iter().any(Caveat::is_doubt) { -1 } else { 1 };
    }
    if surpluses.values().any(|surplus| *surplus < 0) {
        return caveats;
    }
    let doubts = runs.iter().flat_map(|(_, run, _)| &run.caveats).filter(|caveat| caveat.is_doubt());
    doubts.flat_map(Caveat::split).fold(caveats, |caveats, caveat| caveats.without(&caveat))
}

impl Evidence<'_> {
    /// Returns a doubt if the runs of the `judged` candidates have tested too little. Only the checks that `counts` selects
    /// need evidence.
    pub(crate) fn doubt(self, judged: &[usize], counts: &dyn Fn(&String) -> bool) -> Option<Doubt> {
        let runs = || judged.iter().flat_map(|candidate| self.runs_of(*candidate));
        let has_clients = |own: &usize| !self.candidates[*own].loaded.scenario.clients.is_empty();
        let is_down = |own: &usize| {
            let shares = Vec::from_iter(self.runs_of(*own).map(|run| run.value(AVAILABILITY).unwrap_or(0.0)));
            has_clients(own) && shares.iter().sum::<f64>() < AVAILABILITY_MIN * shares.len() as f64
        };
        runs().next()?;
        if runs().any(|run| run.limit.is_some()) {
            return Some(Doubt::CutShort);
        }
        if judged.iter().all(is_down) && runs().all(|run| run.panic.is_none()) {
            return Some(Doubt::NoSuccess);
        }
        // The faults of a saved failure are those that a hunt drew, and its seed is the test.
        if self.candidates.iter().all(|own| own.loaded.saved_failure.is_some()) {
            return None;
        }
        let all: Option<Vec<Caveat>> =
            (0..self.candidates.len()).map(|own| self.untested_fault(own)).collect();
        let of_faults = all.and_then(|all| all.into_iter().next()).map(Doubt::Faults);
        let count = runs().count() as u64;
        let untested = |check: &String| {
            let tested = runs().filter(|run| !run.untested.contains(check)).count() as u64;
            let shortage = shortage(&format!("the check \"{check}\""), tested, count)?;
            let caveat = runs().flat_map(|run| &run.caveats).find(|own| own.concerns(check)).cloned();
            Some(Doubt::Untested { shortage, caveat })
        };
        let checks: BTreeSet<&String> = runs().flat_map(|run| &run.untested).collect();
        of_faults.or_else(|| {
            checks.into_iter().filter(|check| *check != FAULTS && counts(check)).find_map(untested)
        })
    }

    /// Returns a doubt if a candidate escapes a fault that its rivals suffer, although no setting of the faults differs.
    pub(crate) fn escape(self, candidate: usize) -> Option<Doubt> {
        let fault =
            self.untested_fault(candidate).filter(|own| matches!(own, Caveat::FaultNeverInjected { .. }))?;
        let is_meant = self.candidates[candidate].loaded.saved_failure.is_some()
            || varied(self.candidates).iter().any(|setting| setting.path.starts_with("faults"));
        (!is_meant).then_some(Doubt::Faults(fault))
    }

    /// Returns whether all candidates have the same run for each seed.
    pub(crate) fn are_identical(self) -> bool {
        let results = |candidate| {
            self.runs_of(candidate).map(|run| (&run.fingerprint, &run.metrics, &run.failed_checks))
        };
        self.candidates.len() > 1 && (1..self.candidates.len()).all(|other| results(0).eq(results(other)))
    }

    fn runs_of(&self, candidate: usize) -> impl Iterator<Item = &RunSummary> {
        self.runs.iter().filter(move |(key, ..)| key.candidate == candidate).map(|(_, run, _)| run)
    }

    fn untested_fault(self, candidate: usize) -> Option<Caveat> {
        let tally = self.runs.caveats(|own| (own == candidate).then_some(""));
        tally.untested_faults(&self.candidates[candidate].loaded.scenario).into_iter().next()
    }
}

impl Doubt {
    /// Returns a doubt if a study that tries no ranges has unknown numbers.
    pub(crate) fn of_assumptions(runs: &RunTable) -> Option<Doubt> {
        runs.iter().flat_map(|(_, run, _)| &run.caveats).find_map(|caveat| match caveat {
            Caveat::Assumed { numbers } => Some(Doubt::Unknowns(numbers.clone())),
            _ => None,
        })
    }

    /// Returns the sentence with which a result begins.
    #[must_use]
    pub fn sentence(&self) -> String {
        format!("The answer is UNKNOWN: {self}")
    }

    /// Drops the caveats that this doubt states.
    #[must_use]
    pub fn beside(&self, caveats: CaveatTally) -> CaveatTally {
        match self {
            Doubt::Faults(caveat) => caveat.split().iter().fold(caveats, CaveatTally::without),
            Doubt::Untested { caveat: Some(caveat), .. } => caveats.without(caveat),
            Doubt::Unknowns(_) => caveats.without_assumptions(),
            _ => caveats,
        }
    }
}

impl fmt::Display for Doubt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Doubt::Faults(caveat) => f.write_str(&about_faults(caveat)),
            Doubt::Untested { caveat: Some(caveat), .. } => caveat.fmt(f),
            Doubt::Untested { shortage, caveat: None } => write!(f, "{shortage}; `squall run` says what a run lacks"),
            Doubt::NoVerdict => {
                f.write_str("to get a verdict at every value, narrow the range or lengthen the run")
            }
            Doubt::NoSuccess => f.write_str("almost no operation succeeded; check the load and run.duration"),
            Doubt::CutShort => f.write_str("some runs were cut short; raise run.limits"),
            Doubt::NoEffect => f.write_str(
                "all candidates have the same runs; add a load or a fault under which their difference matters",
            ),
            Doubt::Overloaded => {
                f.write_str("every load is overloaded, so no trigger was tested; lower the load with --load")
            }
            Doubt::Unknowns(numbers) => {
                write!(f, "it may depend on the unknown {}; measure that, and give it with --set", numbers.join(", "))
            }
        }
    }
}
