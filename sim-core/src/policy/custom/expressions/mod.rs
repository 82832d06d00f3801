//! The policy that runs a scenario's assignments.
//!
//! `program` compiles them: MiniJinja parses each expression, and `translate` turns its tree into a `term` over numbers.
//! MiniJinja's own evaluator would allocate texts and lists, and its `**` depends on the platform.

mod program;
mod term;
#[cfg(test)]
mod tests;
mod translate;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use super::inputs::{Arrival, Candidate, Completion, FailedAttempt, Inputs, Response, ServiceLoad};
use super::interface::{Admission, Policy, Result};
use crate::env::random::Rng;
use crate::types::time::SimDuration;
pub(super) use program::Program;
use program::{Block, Outputs};

/// A number of replicas may exceed a whole number by this rounding error.
const EPSILON: f64 = 1e-9;

pub(super) struct Expressions {
    program: Arc<Program>,
    memory: Memory,
}

struct Memory {
    /// A value for each name of a block.
    slots: Vec<f64>,
    peers: BTreeMap<u32, Vec<f64>>,
}

impl Expressions {
    pub(super) fn new(program: Arc<Program>) -> Expressions {
        Expressions { memory: Memory { slots: program.initial.clone(), peers: BTreeMap::new() }, program }
    }

    fn decide(&mut self, inputs: &impl Inputs, peer: u32, rng: &mut Rng) -> Result<Outputs> {
        inputs.write(&mut self.memory.slots[self.program.peer_state.end..]);
        self.memory.run(&self.program, &self.program.decide, peer, rng)
    }

    fn update(&mut self, inputs: &impl Inputs, peer: u32, rng: &mut Rng) -> Result<Outputs> {
        inputs.write(&mut self.memory.slots[self.program.peer_state.end..]);
        self.memory.run(&self.program, &self.program.observe, peer, rng)
    }
}

impl Memory {
    fn run(&mut self, program: &Program, block: &Block, peer: u32, rng: &mut Rng) -> Result<Outputs> {
        let range = || program.peer_state.clone();
        if range().is_empty() {
            return block.run(&mut self.slots, rng);
        }
        let own = self.peers.entry(peer).or_insert_with(|| program.initial[range()].to_vec());
        self.slots[range()].copy_from_slice(own);
        let outputs = block.run(&mut self.slots, rng);
        own.copy_from_slice(&self.slots[range()]);
        outputs
    }
}

impl Policy for Expressions {
    fn retry(&mut self, failure: &FailedAttempt, rng: &mut Rng) -> Result<Option<Duration>> {
        let [retry, wait] = self.decide(failure, 0, rng)?;
        if retry != 0.0 && wait < 0.0 {
            return Err(self.program.decide.negative("wait", &self.memory.slots).into());
        }
        Ok((retry != 0.0).then(|| SimDuration::from_secs_f64(wait).into()))
    }

    fn admit(&mut self, arrival: &Arrival, rng: &mut Rng) -> Result<Admission> {
        let [admit, hint] = self.decide(arrival, arrival.caller, rng)?;
        Ok(if admit != 0.0 { Admission::Accept } else { Admission::Reject { hint } })
    }

    fn choose(&mut self, candidates: &[Candidate], rng: &mut Rng) -> Result<usize> {
        let mut chosen = 0;
        let mut lowest = (f64::INFINITY, 0);
        for (index, candidate) in candidates.iter().enumerate() {
            let [score, _] = self.decide(candidate, candidate.instance, rng)?;
            // Chance breaks a tie.
            let rank = (score, rng.bits());
            if rank < lowest {
                lowest = rank;
                chosen = index;
            }
        }
        Ok(chosen)
    }

    fn replicas(&mut self, load: &ServiceLoad, rng: &mut Rng) -> Result<u32> {
        let [replicas, _] = self.decide(load, 0, rng)?;
        Ok(libm::ceil(replicas - EPSILON) as u32)
    }

    fn observe(&mut self, response: &Response, rng: &mut Rng) -> Result {
        self.update(response, response.instance, rng).map(drop)
    }

    fn complete(&mut self, completion: &Completion, rng: &mut Rng) -> Result<f64> {
        let [hint, _] = self.update(completion, completion.caller, rng)?;
        Ok(hint)
    }

    fn forget(&mut self, instance: u32) {
        self.memory.peers.remove(&instance);
    }

    fn heap_bytes(&self) -> usize {
        self.memory.peers.len()
            * (size_of::<(u32, Vec<f64>)>() + self.program.peer_state.len() * size_of::<f64>())
    }

    fn state(&self) -> Vec<(String, f64)> {
        let Program { state, peer_state, decide: Block { names, .. }, .. } = &*self.program;
        let mut all: Vec<_> =
            state.clone().map(|slot| (names[slot].clone(), self.memory.slots[slot])).collect();
        for (index, name) in names[peer_state.clone()].iter().enumerate() {
            all.extend(
                self.memory.peers.iter().map(|(peer, values)| (format!("{name}[{peer}]"), values[index])),
            );
        }
        all
    }
}
