//! A policy's compiled assignments. Each name has a slot: first the parameters and the state, then a block's inputs and its
//! own variables.

use std::collections::BTreeSet;
use std::ops::Range;

use super::term::Term;
use super::translate::translate;
use crate::env::random::Rng;
use crate::policy::custom::decision::Decision;
use crate::policy::custom::inputs::{
    Arrival, Candidate, Completion, FailedAttempt, Inputs, Response, ServiceLoad,
};
use crate::policy::custom::interface;
use crate::policy::custom::settings::CustomPolicy;
use crate::types::config_error::ConfigError;
use crate::types::nearest::nearest;

/// Most assignments in a block, and most names in each map.
const ITEMS_MAX: usize = 32;

type Names = &'static [&'static str];

/// The values of a block's outputs. One that it does not set is 0.
pub(super) type Outputs = [f64; 2];

pub(crate) struct Program {
    pub(super) initial: Vec<f64>,
    pub(super) state: Range<usize>,
    pub(super) peer_state: Range<usize>,
    pub(super) decide: Block,
    pub(super) observe: Block,
}

pub(super) struct Block {
    pub(super) names: Vec<String>,
    lines: Vec<Assignment>,
    outputs: [Option<usize>; 2],
}

struct Assignment {
    text: String,
    target: usize,
    term: Term,
    reads: BTreeSet<usize>,
}

/// The names that Squall gives a block, and those that it reads from it.
struct Signature {
    field: &'static str,
    inputs: Names,
    outputs: Names,
}

fn signatures(decision: Decision) -> [Signature; 2] {
    let decide = |inputs, outputs| Signature { field: "decide", inputs, outputs };
    let observe = |inputs, outputs| Signature { field: "observe", inputs, outputs };
    match decision {
        Decision::Retry => [decide(FailedAttempt::NAMES, &["retry", "wait"]), observe(Response::NAMES, &[])],
        Decision::Admit => {
            [decide(Arrival::NAMES, &["admit", "hint"]), observe(Completion::NAMES, &["hint"])]
        }
        Decision::Balance => [decide(Candidate::NAMES, &["score"]), observe(Response::NAMES, &[])],
        Decision::Scale => [decide(ServiceLoad::NAMES, &["replicas"]), observe(&[], &[])],
    }
}

impl Program {
    pub(crate) fn compile(settings: &CustomPolicy, decision: Decision) -> Result<Program, ConfigError> {
        let [of_decide, of_observe] = signatures(decision);
        let reserved = [of_decide.inputs, of_decide.outputs, of_observe.inputs].concat();
        let mut names = Vec::new();
        let mut initial = Vec::new();
        for (field, map) in
            [("params", &settings.params), ("state", &settings.state), ("peer_state", &settings.peer_state)]
        {
            if map.len() > ITEMS_MAX {
                return Err(ConfigError::new(
                    field,
                    format!("at most {ITEMS_MAX} names, found {}", map.len()),
                ));
            }
            for (name, number) in map {
                if !is_name(name) {
                    return Err(ConfigError::new(
                        field,
                        format!("\"{name}\" is no name; use letters, digits and _, and no keyword"),
                    ));
                }
                if reserved.contains(&name.as_str()) || names.contains(name) {
                    return Err(ConfigError::new(
                        field,
                        format!("the name \"{name}\" already has a meaning here; choose another"),
                    ));
                }
                names.push(name.clone());
                initial.push(number.get());
            }
        }
        let state = settings.params.len()..settings.params.len() + settings.state.len();
        let decide = Block::compile(&settings.decide, &of_decide, &names, state.start)?;
        if decide.outputs[0].is_none() {
            return Err(ConfigError::new(
                "decide",
                format!("add an assignment `{} = …`", of_decide.outputs[0]),
            ));
        }
        let observe = Block::compile(&settings.observe, &of_observe, &names, state.start)?;
        initial.resize(decide.names.len().max(observe.names.len()), 0.0);
        Ok(Program { initial, peer_state: state.end..names.len(), state, decide, observe })
    }

    pub(crate) fn reads(&self, name: &str) -> bool {
        self.decide.reads(name) || self.observe.reads(name)
    }
}

impl Block {
    /// The first `params` of the `declared` names are constants.
    fn compile(
        texts: &[String],
        signature: &Signature,
        declared: &[String],
        params: usize,
    ) -> Result<Block, ConfigError> {
        let Signature { field, inputs, outputs } = *signature;
        if texts.len() > ITEMS_MAX {
            return Err(ConfigError::new(
                field,
                format!("at most {ITEMS_MAX} assignments, found {}", texts.len()),
            ));
        }
        let mut names: Vec<String> =
            declared.iter().cloned().chain(inputs.iter().map(|name| (*name).into())).collect();
        let first_local = names.len();
        let mut lines = Vec::new();
        for (index, text) in texts.iter().enumerate() {
            lines.push(
                Assignment::compile(text, &mut names)
                    .map_err(|error| error.within(&format!("{field}[{index}]")))?,
            );
        }
        for (index, line) in lines.iter().enumerate() {
            let name = names[line.target].as_str();
            if outputs.contains(&name) || (params..declared.len()).contains(&line.target) {
                continue;
            }
            if line.target < first_local {
                return Err(ConfigError::new(
                    format!("{field}[{index}]"),
                    format!("\"{name}\" is an input or a parameter, which cannot change"),
                ));
            }
            if lines.iter().all(|other| !other.reads.contains(&line.target)) {
                let meant = nearest(
                    name,
                    outputs.iter().copied().chain(declared[params..].iter().map(String::as_str)),
                );
                let advice = meant.map_or("to keep it, declare it in `state`".into(), |own| {
                    format!("did you mean \"{own}\"?")
                });
                return Err(ConfigError::new(
                    format!("{field}[{index}]"),
                    format!("nothing reads \"{name}\"; {advice}"),
                ));
            }
        }
        let slot =
            |index: usize| outputs.get(index).and_then(|output| names.iter().position(|name| name == output));
        Ok(Block { outputs: [slot(0), slot(1)], names, lines })
    }

    fn reads(&self, name: &str) -> bool {
        self.lines.iter().flat_map(|line| &line.reads).any(|slot| self.names[*slot] == name)
    }

    pub(super) fn run(&self, slots: &mut [f64], rng: &mut Rng) -> interface::Result<Outputs> {
        for line in &self.lines {
            slots[line.target] = match line.term.value(slots, rng) {
                Some(value) if value.is_finite() => value,
                Some(_) => return Err(self.error(line, "is infinite", slots).into()),
                None => return Err(self.error(line, "is undefined", slots).into()),
            };
        }
        Ok(self.outputs.map(|slot| slot.map_or(0.0, |slot| slots[slot])))
    }

    /// Returns the error for a negative output.
    pub(super) fn negative(&self, output: &str, slots: &[f64]) -> String {
        let index = self.lines.iter().rposition(|line| self.names[line.target] == output);
        let rest = &self.lines[index.expect("an output that is not set is 0")..];
        let has_changed = rest.iter().any(|later| rest[0].reads.contains(&later.target));
        self.error(
            &rest[0],
            if has_changed { "is negative, and `decide` ends" } else { "is negative" },
            slots,
        )
    }

    #[cold]
    fn error(&self, line: &Assignment, problem: &str, slots: &[f64]) -> String {
        let values = Vec::from_iter(
            line.reads.iter().map(|slot| format!("{} = {}", self.names[*slot], shown(slots[*slot]))),
        );
        let with = if values.is_empty() { "" } else { " with " };
        format!("`{}` {problem}{with}{}", line.text, values.join(", "))
    }
}

impl Assignment {
    /// Adds its target to `names`, if that is new.
    fn compile(text: &str, names: &mut Vec<String>) -> Result<Assignment, ConfigError> {
        let parts = text.split_once('=').map(|(name, expression)| (name.trim(), expression.trim()));
        let Some((name, expression)) = parts.filter(|(name, rest)| is_name(name) && !rest.starts_with('='))
        else {
            return Err(ConfigError::new("", "expected an assignment, such as `count = count + 1`"));
        };
        let (term, reads) = translate(expression, names).map_err(|reason| ConfigError::new("", reason))?;
        let target = names.iter().position(|known| known == name).unwrap_or(names.len());
        if target == names.len() {
            names.push(name.into());
        }
        Ok(Assignment { text: format!("{name} = {expression}"), target, term, reads })
    }
}

/// Returns whether an expression can read `text` as a variable.
fn is_name(text: &str) -> bool {
    matches!(translate(text, &[text.into()]), Ok((Term::Slot(_), _)))
}

/// Formats a number exactly, with an exponent if it is very large or small.
fn shown(number: f64) -> String {
    format!("{number:?}").trim_end_matches(".0").into()
}
