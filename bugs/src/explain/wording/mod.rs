//! Puts findings and trials into words. No other part of a story makes text.

mod exchanges;
mod outages;
mod phrases;
mod races;
mod reports;
mod safety;
mod trials;
mod values;

use checks::findings::Kind;
use sim_core::{Peer, Time};

use super::case::Case;
use super::findings::Finding;
use super::index::Line;
use super::trials::{Tested, Trials};
use phrases::at;
pub use trials::trials;

/// Of a longer series of events, a sentence cites this many and the last.
const CITED_MAX: usize = 32;

/// A finding in words, without its last full stop.
pub struct Sentence {
    pub kind: Kind,
    pub at: Time,
    pub who: Vec<Peer>,
    pub text: String,
    /// The ids of the lines that show it.
    pub events: Vec<u64>,
    pub trials: Vec<usize>,
    /// Whether a cause must begin with its time. An event has its time beside it.
    is_dated: bool,
}

impl Sentence {
    /// Begins a sentence about the first of `lines`, which all show it.
    fn new(kind: Kind, text: String, lines: &[&Line]) -> Sentence {
        let first = lines[0];
        let who = vec![first.who.id];
        Sentence { kind, at: first.at, who, text, events: Vec::new(), trials: Vec::new(), is_dated: false }
            .citing(lines)
    }

    fn citing(mut self, lines: &[&Line]) -> Sentence {
        self.add("", lines);
        self
    }

    /// Continues the text, and cites the events of the new part.
    fn add(&mut self, text: impl AsRef<str>, lines: &[&Line]) {
        self.text += text.as_ref();
        for line in lines.iter().take(CITED_MAX).chain(lines.last()) {
            if !self.events.contains(&line.id) {
                self.events.push(line.id);
            }
        }
    }

    fn dated(self) -> Sentence {
        Sentence { is_dated: true, ..self }
    }

    pub fn as_cause(&self) -> String {
        if self.is_dated { format!("At {}, {}.", at(self.at), self.text) } else { format!("{}.", self.text) }
    }
}

/// Words a finding, and the trials that it cites.
pub fn sentence(case: &Case<'_>, finding: &Finding<'_>, tested: &Tested, trials: &Trials<'_>) -> Sentence {
    let cited = Vec::from_iter(tested.cited.iter().map(|index| &trials.log()[*index]));
    let mut sentence = match finding {
        Finding::Report(finding) => reports::word(case, finding),
        Finding::Exchange(finding) => exchanges::word(case, finding),
        Finding::Race(finding) => races::word(case, finding, &cited),
        Finding::Crash(finding) => safety::crashes::word(case, finding),
        Finding::Order(finding) => safety::order::word(case, finding),
        Finding::Miss(finding) => safety::misses::word(case, finding),
        Finding::Element(finding) => safety::elements::word(case, finding),
        Finding::Role(finding) => safety::roles::word(case, finding),
        Finding::State(finding) => safety::states::word(case, finding),
        Finding::Failing(finding) => outages::failures::word(case, finding),
        Finding::Leadership(finding) => outages::leadership::word(case, finding),
        Finding::Waiting(finding) => outages::waits::word(case, finding),
        Finding::Replica(finding) => outages::replicas::word(case, finding),
        Finding::Traffic(finding) => outages::traffic::word(finding),
        Finding::Trend(finding) => outages::trends::word(case, finding),
        Finding::Lost(finding) => values::lost::word(case, finding),
        Finding::Repeat(finding) => values::repeated::word(case, finding),
    };
    for made in &cited {
        let condition = trials::condition(case, &made.edit, trials::Place::AfterFinding);
        sentence.text += &format!(". {condition}, {}", trials.failure().phrase(made.result));
    }
    if let Finding::Crash(finding) = finding {
        sentence.text.extend(safety::crashes::conclusion(case, finding, &cited));
    }
    sentence.trials.clone_from(&tested.cited);
    sentence
}
