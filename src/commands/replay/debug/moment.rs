//! Finds the step of a process before which a run stops.

use programs::inspection::{self, Plan, ProcessStep};
use scenarios::format::validated::ValidScenario;
use scenarios::runner::{Outcome, replay};
use sim_core::records::ProcessEvent;
use sim_core::types::nearest::nearest;
use sim_core::{Peer, SimDuration, Time};

/// A busy process takes several steps for one piece of work. They are at most this far apart, and this long in all.
const GAP_MAX: SimDuration = SimDuration::ns(250_000);
const WORK_MAX: SimDuration = SimDuration::ms(5);

/// A run, with the steps in which its processes have run.
pub(super) struct Survey {
    pub(super) outcome: Outcome,
    steps: Vec<Step>,
    lines: Vec<Line>,
}

/// See [`Plan::Stop`].
pub(super) struct Moment {
    pub(super) after: usize,
    pub(super) image: Option<u32>,
    pub(super) node: String,
    pub(super) at: Time,
}

struct Step {
    /// Its index among all steps, also those in which no thread has run.
    index: usize,
    of: ProcessStep,
    at: Time,
    /// The number of the trace's lines before it.
    lines: usize,
}

/// A line of the trace.
struct Line {
    /// The index of its cause.
    cause: Option<usize>,
    operation: Option<u64>,
    what: &'static str,
    who: String,
}

impl Survey {
    pub(super) fn of(loaded: &ValidScenario, seed: u64) -> Survey {
        let mut steps = Vec::new();
        let mut add_steps = |at, lines| {
            for of in inspection::take_steps() {
                steps.push(Step { index: steps.len(), of, at, lines });
            }
        };
        let mut lines = Vec::new();
        let mut now = Time::ZERO;
        let outcome = inspection::with_plan(Plan::List(Vec::new()), || {
            // The line of an event precedes its handler.
            let outcome = replay::follow(loaded, seed, &mut |line| {
                add_steps(now, lines.len());
                now = line.at;
                let cause = line.cause.map(|id| id as usize - 1);
                lines.push(Line { cause, operation: line.operation, what: line.what, who: line.who.clone() });
            });
            add_steps(now, lines.len());
            outcome
        });
        steps.retain(|step| step.of.image.is_some());
        Survey { outcome, steps, lines }
    }

    pub(super) fn moment(&self, node: Option<&str>, at: Option<Time>) -> Result<Moment, String> {
        let failure = self.failure();
        let node = match (node, failure.or(self.steps.first())) {
            (_, None) => return Err("no process starts in this run; `replay` says why".into()),
            (Some(name), _) => self.node(name)?,
            (None, Some(step)) => step.of.subject.node,
        };
        let name = self.outcome.record.name_of(node);
        let last =
            self.steps_of(node).next_back().ok_or_else(|| format!("{name} has no server of its own"))?;
        if let Some(at) = at
            && let Some(step) = self.final_step(node, at)
        {
            return Ok(Moment { after: step.index, image: None, node: name, at });
        }
        let step = match (at, failure) {
            (Some(at), _) => self.steps_of(node).find(|step| step.at >= at).ok_or_else(|| {
                format!(
                    "{name} does not run from that time on; its last step is --at {}",
                    last.at.since(Time::ZERO)
                )
            })?,
            (None, Some(failure)) if failure.of.subject.node == node => failure,
            (None, Some(failure)) => {
                self.steps_of(node).rfind(|step| step.index < failure.index).unwrap_or(last)
            }
            (None, None) => {
                return Err("no step of this run goes wrong; choose a moment with --at TIME".into());
            }
        };
        let first = if at.is_some() { step } else { self.start_of_work(step) };
        Ok(Moment { after: first.index, image: step.of.image, node: name, at: first.at })
    }

    /// Returns the step that ends the run, or that gives the wrong reply, or that gets the request without a reply.
    fn failure(&self) -> Option<&Step> {
        if let Some(violation) = &self.outcome.record.violation {
            let end = self.steps.iter().rfind(|step| step.of.is_last && step.at == violation.at);
            let own = |step: &&Step| step.of.subject.node == violation.node && step.at == violation.at;
            return end
                .or_else(|| self.steps.iter().rfind(own))
                .or_else(|| self.steps_of(violation.node).next_back());
        }
        let operation = Some(self.outcome.blamed()?);
        let chain = |index: usize| std::iter::successors(Some(index), |index| self.lines[*index].cause);
        let steps_at = |index: usize| Some(self.steps_of(self.node(&self.lines[index].who).ok()?));
        let end = self.lines.iter().rposition(|line| line.operation == operation && line.what == "complete");
        let own_lines =
            end.into_iter().flat_map(chain).take_while(|index| self.lines[*index].what != "invoke");
        if let Some(reply) = own_lines.into_iter().find(|index| self.lines[*index].what == "reply") {
            return steps_at(reply)?.rfind(|step| step.lines <= reply);
        }
        let request = (0..self.lines.len()).rfind(|index| {
            self.lines[*index].what == "request"
                && chain(*index).find_map(|cause| self.lines[cause].operation) == operation
        })?;
        steps_at(request)?.find(|step| step.lines > request)
    }

    /// Returns the last step of a process that exists at `at`, and never runs again.
    fn final_step(&self, node: Peer, at: Time) -> Option<&Step> {
        let step = self.steps_of(node).rfind(|step| step.at < at).filter(|step| !step.of.is_last)?;
        let record = &self.outcome.record;
        let mut later = record.lives.iter().filter(|change| change.node == node && change.at > step.at);
        let death = later.find(|change| matches!(change.life, ProcessEvent::Crashed | ProcessEvent::Halted));
        let rest = at..=death.map_or(record.ended, |death| death.at);
        (!rest.is_empty() && !self.steps_of(node).any(|next| rest.contains(&next.at))).then_some(step)
    }

    fn start_of_work<'a>(&'a self, last: &'a Step) -> &'a Step {
        let mut first = last;
        for step in self
            .steps
            .iter()
            .rev()
            .filter(|step| step.index < last.index && step.of.subject == last.of.subject)
        {
            if first.of.has_input
                || step.of.is_last
                || first.at.since(step.at) > GAP_MAX
                || last.at.since(step.at) > WORK_MAX
            {
                break;
            }
            first = step;
        }
        first
    }

    /// Returns the steps of a node's main program.
    fn steps_of(&self, node: Peer) -> impl DoubleEndedIterator<Item = &Step> {
        self.steps
            .iter()
            .filter(move |step| step.of.subject.node == node && step.of.subject.sidecar.is_none())
    }

    fn node(&self, name: &str) -> Result<Peer, String> {
        let nodes = std::collections::BTreeSet::from_iter(self.steps.iter().map(|step| step.of.subject.node));
        let names = Vec::from_iter(nodes.iter().map(|node| self.outcome.record.name_of(*node)));
        let found = nodes.into_iter().zip(&names).find(|(_, own)| *own == name);
        found.map(|(node, _)| node).ok_or_else(|| {
            let advice = nearest(name, names.iter().map(String::as_str))
                .map(|meant| format!("; did you mean {meant}?"));
            format!(
                "--node: the nodes that run are {}, not {name:?}{}",
                names.join(", "),
                advice.unwrap_or_default()
            )
        })
    }
}
