//! A finding that a detector proposes, with the experiment that decides its place in the story.

use super::case::Case;
use super::findings::Finding;
use super::index::Line;
use super::trials::{Experiment, Verdict};

/// Maximum number of faults that are tested for one harm.
const SUSPECTS_MAX: usize = 3;

/// The importance of a finding, highest first. Within a rank, the first to be added is the most important.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rank {
    /// A cause from which the others follow.
    Origin,
    Cause,
    /// An event that is part of the failure.
    Key,
    /// An event that led to it.
    Event,
    Detail,
}

pub struct Candidate<'a> {
    pub finding: Finding<'a>,
    pub experiment: Option<Experiment<'a>>,
    /// The injections that the finding rests on. The story lists them.
    pub faults: Vec<usize>,
    /// An effect of the step in which a node goes wrong.
    pub deciding: Option<&'a Line>,
    /// The ranks for each verdict of the experiment. Without one, the story omits the finding.
    confirmed: Rank,
    narrow: Rank,
    masked: Option<Rank>,
    open: Option<Rank>,
    refuted: Option<Rank>,
}

impl Rank {
    pub fn is_cause(self) -> bool {
        self <= Rank::Cause
    }

    /// Returns `Cause` if a condition holds, and else this rank.
    pub fn or_cause(self, is_cause: bool) -> Rank {
        if is_cause { Rank::Cause } else { self }
    }
}

impl<'a> Candidate<'a> {
    pub fn new(rank: Rank, finding: impl Into<Finding<'a>>) -> Candidate<'a> {
        Candidate {
            finding: finding.into(),
            experiment: None,
            faults: Vec::new(),
            deciding: None,
            confirmed: rank,
            narrow: rank,
            masked: Some(rank),
            open: Some(rank),
            refuted: Some(rank),
        }
    }

    pub fn cause(finding: impl Into<Finding<'a>>) -> Candidate<'a> {
        Candidate::new(Rank::Cause, finding)
    }

    /// The trace ties the finding to the failure, so it stands whatever the experiment shows.
    pub fn tested(self, experiment: Experiment<'a>) -> Candidate<'a> {
        Candidate { experiment: Some(experiment), ..self }
    }

    /// The trace suggests a tie, so the finding stands unless the experiment speaks against it.
    pub fn unless_refuted(self, experiment: Experiment<'a>) -> Candidate<'a> {
        Candidate { refuted: None, ..self.tested(experiment) }
    }

    /// The finding may be a coincidence, so it stands only if the experiment confirms it.
    pub fn needing(self, experiment: Experiment<'a>) -> Candidate<'a> {
        Candidate { masked: None, open: None, ..self.unless_refuted(experiment) }
    }

    pub fn if_confirmed(self, rank: Rank) -> Candidate<'a> {
        Candidate { confirmed: rank, narrow: rank, ..self }
    }

    pub fn if_narrow(self, rank: Rank) -> Candidate<'a> {
        Candidate { narrow: rank, ..self }
    }

    pub fn if_masked(self, rank: Rank) -> Candidate<'a> {
        Candidate { masked: Some(rank), ..self }
    }

    pub fn if_refuted(self, rank: Rank) -> Candidate<'a> {
        Candidate { refuted: Some(rank), ..self }
    }

    /// Tests the faults behind a loss or the end of a process. If the failure remains without them, the finding is no cause.
    pub fn blaming(self, case: &Case<'a>, harm: Option<&Line>) -> Candidate<'a> {
        let mut suspects = harm.map_or_else(Vec::new, |harm| case.faults_behind(harm));
        suspects.truncate(SUSPECTS_MAX);
        let refuted = self.refuted.map(|rank| rank.max(Rank::Key));
        Candidate { refuted, ..self }.resting_on(suspects.clone()).tested(Experiment::WithoutOneOf(suspects))
    }

    pub fn resting_on(mut self, injections: impl IntoIterator<Item = usize>) -> Candidate<'a> {
        self.faults.extend(injections);
        self
    }

    pub fn decided_in(self, effect: &'a Line) -> Candidate<'a> {
        Candidate { deciding: Some(effect), ..self }
    }

    pub fn rank(&self, verdict: Verdict) -> Option<Rank> {
        match verdict {
            Verdict::Confirmed => Some(self.confirmed),
            Verdict::Narrow => Some(self.narrow),
            Verdict::Masked => self.masked,
            Verdict::Open => self.open,
            Verdict::Refuted => self.refuted,
        }
    }
}
