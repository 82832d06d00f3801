//! Tries, ranks and words the candidates of a story, and chooses among them.

use std::collections::BTreeSet;

use checks::findings::Kind;
use sim_core::Time;
use sim_core::observers::trace::TraceLine;

use super::candidate::{Candidate, Rank};
use super::case::Case;
use super::index::{Event, Index, Line, Party};
use super::trials::{Tested, Trials};
use super::wording::{self, Sentence};
use super::{DecidingStep, Narrative, STEPS_MAX, Statement};

/// Maximum number of causes. Further ones become events.
const CAUSES_MAX: usize = 5;
/// Of a finding with more events, a diagram shows only the first.
const DRAWN_MAX: usize = 8;

/// A story in the making.
pub struct Story<'a> {
    case: Case<'a>,
    trials: Trials<'a>,
    drafts: Vec<Draft<'a>>,
    /// The injections that the findings so far rest on.
    faults: Vec<usize>,
    /// The deciding step, unless a finding has one.
    deciding: Option<&'a Line>,
}

/// A candidate that stands.
struct Draft<'a> {
    rank: Rank,
    sentence: Sentence,
    deciding: Option<&'a Line>,
}

impl<'a> Story<'a> {
    pub fn new(case: Case<'a>, trials: Trials<'a>) -> Story<'a> {
        Story { case, trials, drafts: Vec::new(), faults: Vec::new(), deciding: None }
    }

    /// Adds each candidate that stands. Returns whether there is any.
    pub fn consider(&mut self, candidates: impl IntoIterator<Item = Candidate<'a>>) -> bool {
        self.take(usize::MAX, candidates)
    }

    /// Adds the first candidate that stands. Returns whether there is one.
    pub fn choose(&mut self, candidates: impl IntoIterator<Item = Candidate<'a>>) -> bool {
        self.take(1, candidates)
    }

    /// Tries the candidates in turn, until `count` of them stand. Returns whether any does.
    pub fn take(&mut self, count: usize, candidates: impl IntoIterator<Item = Candidate<'a>>) -> bool {
        let mut added = 0;
        for candidate in candidates {
            let tested = match &candidate.experiment {
                Some(experiment) => self.trials.make(experiment),
                None => Tested::default(),
            };
            let Some(rank) = candidate.rank(tested.verdict) else { continue };
            let sentence = wording::sentence(&self.case, &candidate.finding, &tested, &self.trials);
            // A cause precedes its effect.
            let rank = if sentence.at > self.case.subject.until { rank.max(Rank::Event) } else { rank };
            self.drafts.push(Draft { rank, sentence, deciding: candidate.deciding });
            self.faults.extend(candidate.faults);
            added += 1;
            if added == count {
                break;
            }
        }
        added > 0
    }

    pub fn decide_in(&mut self, effect: Option<&'a Line>) {
        self.deciding = effect;
    }

    pub fn faults(&self) -> &[usize] {
        &self.faults
    }

    /// Returns the rank of a finding that is a cause only if the story has fewer than `count`.
    pub fn below(&self, count: usize) -> Rank {
        Rank::Detail.or_cause(self.causes().count() < count)
    }

    pub fn has_cause(&self) -> bool {
        self.causes().next().is_some()
    }

    /// Returns whether a cause is of one of these kinds.
    pub fn has(&self, kinds: &[Kind]) -> bool {
        self.count(kinds) > 0
    }

    /// Returns the number of causes of these kinds.
    pub fn count(&self, kinds: &[Kind]) -> usize {
        self.causes().filter(|cause| kinds.contains(&cause.kind)).count()
    }

    /// Returns the time of the last event that a cause cites.
    pub fn last_cause(&self) -> Option<Time> {
        Some(self.case.run.line(*self.cited().last()?)?.at)
    }

    /// Returns whether a trial has confirmed a cause.
    pub fn has_proof(&self) -> bool {
        self.causes().any(|cause| !cause.trials.is_empty())
    }

    /// Returns the ids of the lines that the causes cite.
    pub fn cited(&self) -> BTreeSet<u64> {
        self.causes().flat_map(|cause| cause.events.iter().copied()).collect()
    }

    /// Returns the lines that the findings of one kind cite.
    pub fn lines_of(&self, kind: Kind) -> Vec<&'a Line> {
        let sentences = self.drafts.iter().map(|draft| &draft.sentence).filter(|own| own.kind == kind);
        sentences.flat_map(|own| &own.events).filter_map(|id| self.case.run.line(*id)).collect()
    }

    /// Returns the nodes that the findings are about, the most important first.
    pub fn nodes(&self) -> Vec<&'a Party> {
        let mut drafts = Vec::from_iter(&self.drafts);
        drafts.sort_by_key(|draft| draft.rank);
        let peers = drafts.into_iter().flat_map(|draft| &draft.sentence.who);
        peers.filter_map(|peer| Some(&**self.case.run.nodes.get(peer.index())?)).collect()
    }

    fn causes(&self) -> impl Iterator<Item = &Sentence> {
        self.drafts.iter().filter(|draft| draft.rank.is_cause()).map(|draft| &draft.sentence)
    }

    pub fn finish(self) -> Narrative {
        let run = self.case.run;
        let drafts = most_important(self.drafts);
        let lines = drawn_lines(run, &drafts);
        let deciding = drafts
            .iter()
            .find_map(|draft| draft.deciding)
            .or(self.deciding)
            .map(|effect| deciding_step(run, effect));
        let mut causes = Vec::new();
        let mut events = Vec::new();
        for (place, Draft { rank, sentence, .. }) in drafts.into_iter().enumerate() {
            let text = if rank.is_cause() { sentence.as_cause() } else { sentence.text };
            let Sentence { kind, at, events: cited, trials, .. } = sentence;
            let statement = Statement { kind, at, text, events: cited, trials, place };
            if rank.is_cause() { causes.push(statement) } else { events.push(statement) }
        }
        events.sort_by_key(|statement| (statement.at, statement.events[0]));
        let is_part = |first: &&Line| first.id > 1 || run.is_cut;
        Narrative {
            failure: self.trials.failure().clone(),
            causes,
            events,
            lines,
            deciding,
            traced: run.lines.first().filter(is_part).map(|first| (first.at, run.last().at)),
            trials: wording::trials(&self.case, &self.trials),
            spent: self.trials.spent(),
            is_exhausted: self.trials.is_exhausted(),
        }
    }
}

/// Returns the drafts that the story keeps, the most important first.
fn most_important(mut drafts: Vec<Draft<'_>>) -> Vec<Draft<'_>> {
    drafts.sort_by_key(|draft| draft.rank);
    let mut seen = BTreeSet::new();
    drafts.retain(|draft| seen.insert((draft.sentence.at, draft.sentence.text.clone())));
    let mut causes = Vec::from_iter(drafts.iter_mut().filter(|draft| draft.rank.is_cause()));
    // A tested cause never gives way to an observed one.
    causes.sort_by_key(|draft| draft.sentence.trials.is_empty());
    for draft in causes.into_iter().skip(CAUSES_MAX) {
        draft.rank = Rank::Key;
    }
    drafts.sort_by_key(|draft| draft.rank);
    drafts.truncate(STEPS_MAX);
    drafts
}

/// Returns the lines for a diagram of the drafts.
fn drawn_lines(run: &Index<'_>, drafts: &[Draft<'_>]) -> Vec<TraceLine> {
    // The trace shows each status with an epoch, even if the model reports none.
    let has_epochs = run.record.statuses.iter().any(|change| change.epoch > 0);
    let mut drawn = BTreeSet::new();
    for events in drafts.iter().map(|draft| &draft.sentence.events) {
        let count = if events.len() > DRAWN_MAX { 1 } else { DRAWN_MAX };
        let lines = events.iter().take(count).filter_map(|id| run.line(*id));
        for line in lines.filter(|line| has_epochs || line.status().is_none()) {
            // A diagram draws a message where it ends, and finds a client by its reply.
            let other = if line.event == Event::Completed { run.cause(line) } else { run.fate(line) };
            drawn.insert(line.id);
            drawn.extend(other.map(|other| other.id));
        }
    }
    drawn.into_iter().filter_map(|id| Some(run.trace_line(run.line(id)?))).collect()
}

/// Returns the step that a line is, or that has it as an effect.
fn deciding_step(run: &Index<'_>, line: &Line) -> DecidingStep {
    let is_effect = !line.is_arrival() && !line.is_request() && !line.is_timer();
    let handler = run.cause(line).filter(|handler| is_effect && handler.who == line.who).unwrap_or(line);
    DecidingStep { node: line.who.name.clone(), from: handler.at, until: line.at }
}
