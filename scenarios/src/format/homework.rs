//! A puzzle's prediction and variants: their fields, their validation, and the variant that belongs to a name.

use serde::{Deserialize, Serialize};
use sim_core::Describe;
use sim_core::env::fingerprint::content_hash;
use sim_core::types::number::counted;

use crate::format::schema::teaching::Solution;
use crate::syntax::{Diagnostic, Document};

/// The check of the variants tries every solution on every variant.
const VARIANTS_MAX: usize = 256;

/// A multiple-choice question. The player says "Solved" only after the solver has answered it, rightly or wrongly.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub(crate) struct Prediction {
    /// The question.
    pub question: String,
    /// Answers that the solver may choose, at least two.
    pub choices: Vec<String>,
    /// The right one of `choices`. Default: none, so answers are recorded but not judged.
    #[serde(default)]
    pub answer: Option<String>,
    /// The reason for the answer. The player shows both once the puzzle is solved. Default: none.
    #[serde(default)]
    pub explanation: String,
}

/// Versions of a puzzle, of which a student's name selects one. `{name}` stands for a parameter's value.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub(crate) struct Variants {
    /// Tables of parameters. Each combination of one row from every table is a variant.
    pub parameters: Vec<ParameterTable>,
    /// Overrides that turn the scenario into a variant, each as `path=value`.
    pub set: Vec<String>,
    /// A sentence about the variant, which the player shows below the goal. Default: none.
    #[serde(default)]
    pub description: String,
    /// The solution of a variant, which `squall grade --variants` verifies. Default: none.
    #[serde(default)]
    pub solution: Option<Solution>,
}

/// Parameters of a puzzle's variants that change together.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub(crate) struct ParameterTable {
    /// Names of the parameters, made of letters, digits and `_`.
    pub names: Vec<String>,
    /// Rows of values, each with one value for every name.
    pub rows: Vec<Vec<String>>,
}

/// Returns a student's name without differences of case, spacing and the shape of apostrophes.
#[must_use]
pub fn student_key(name: &str) -> String {
    name.to_lowercase().replace(['’', '‘', 'ʼ'], "'").split_whitespace().collect::<Vec<_>>().join(" ")
}

impl Prediction {
    pub(super) fn validate(&self, document: &Document) -> Result<(), Box<Diagnostic>> {
        let wrong = |field: &str, message, names| {
            Err(document.error_at(&format!("puzzle.prediction.{field}"), message, names))
        };
        if self.question.trim().is_empty() {
            return wrong("question", "a prediction needs a question", &[]);
        }
        if self.choices.len() < 2 {
            return wrong("choices", "a prediction needs at least two choices", &[]);
        }
        for (index, choice) in self.choices.iter().enumerate() {
            if choice.trim().is_empty() || self.choices[..index].contains(choice) {
                return wrong(&format!("choices[{index}]"), "each choice needs a text of its own", &[]);
            }
        }
        if self.answer.as_ref().is_some_and(|answer| !self.choices.contains(answer)) {
            return wrong("answer", "the answer must be the text of one of the choices", &self.choices);
        }
        Ok(())
    }
}

impl Variants {
    /// Returns the number of variants.
    pub(crate) fn count(&self) -> usize {
        self.parameters.iter().fold(1, |count, table| count.saturating_mul(table.rows.len()))
    }

    /// Returns the index of a student's variant. Links depend on it, so it must not change between releases.
    pub(crate) fn index_of(&self, student: &str) -> usize {
        // With `set` in the hash, students who share a variant of one puzzle rarely share that of the next.
        let hash = content_hash(&format!("{}\n{}", student_key(student), self.set.concat()));
        (hash % self.count().max(1) as u64) as usize
    }

    /// Replaces the parameters in `template` by their values in the variant with this index.
    /// It never expands a value, because a link's text comes here before its validation.
    pub(crate) fn fill(&self, mut index: usize, template: &str) -> String {
        let mut values = Vec::new();
        for ParameterTable { names, rows } in self.parameters.iter().filter(|table| !table.rows.is_empty()) {
            values.extend(names.iter().zip(&rows[index % rows.len()]));
            index /= rows.len();
        }
        let filled = |part: &str| {
            let (name, rest) = part.split_once('}')?;
            values.iter().find(|(own, _)| *own == name).map(|(_, value)| format!("{value}{rest}"))
        };
        let mut parts = template.split('{');
        let start = parts.next().unwrap_or_default().to_string();
        parts.fold(start, |text, part| text + &filled(part).unwrap_or_else(|| format!("{{{part}")))
    }

    /// Returns the overrides of the variant with this index.
    pub(crate) fn overrides(&self, index: usize) -> Vec<String> {
        self.set.iter().map(|line| self.fill(index, line)).collect()
    }

    /// Returns the solution of the variant with this index.
    pub(crate) fn solution_of(&self, index: usize) -> Option<Solution> {
        let mut solution = self.solution.clone()?;
        let Solution { set, faults, changes, requests } = &mut solution;
        for line in [set, faults, changes, requests].into_iter().flatten() {
            *line = self.fill(index, line);
        }
        Some(solution)
    }

    /// Removes the solution, and the parameters that only it uses.
    pub(super) fn remove_solution(&mut self) {
        self.solution = None;
        let templates = self.set.concat() + &self.description;
        for ParameterTable { names, rows } in &mut self.parameters {
            while let Some(unused) =
                names.iter().position(|name| !placeholders(&templates).any(|own| own == name))
            {
                names.remove(unused);
                for row in rows.iter_mut() {
                    row.remove(unused);
                }
            }
        }
    }

    pub(super) fn validate(&self, document: &Document) -> Result<(), Box<Diagnostic>> {
        let wrong = |field: &str, message: &str| {
            Err(document.error_at(&format!("puzzle.variants.{field}"), message, &[]))
        };
        let mut known: Vec<&str> = Vec::new();
        for (index, ParameterTable { names, rows }) in self.parameters.iter().enumerate() {
            for name in names {
                if !is_name(name) || known.contains(&name.as_str()) {
                    let message =
                        format!("expected a new name made of letters, digits and `_`, found \"{name}\"");
                    return wrong(&format!("parameters[{index}].names"), &message);
                }
                known.push(name);
            }
            for (row, values) in rows.iter().enumerate() {
                let field = format!("parameters[{index}].rows[{row}]");
                if values.len() != names.len() {
                    let expected = counted(names.len() as u64, "value");
                    return wrong(
                        &field,
                        &format!("expected {expected}, one for each name, found {}", values.len()),
                    );
                }
                if values.iter().any(|value| placeholders(value).next().is_some()) {
                    return wrong(&field, "a value cannot contain a parameter");
                }
            }
        }
        let count = self.count();
        if !(2..=VARIANTS_MAX).contains(&count) {
            return wrong(
                "parameters",
                &format!("expected 2 to {VARIANTS_MAX} combinations of rows, found {count}"),
            );
        }
        let solution =
            self.solution.iter().flat_map(|own| [&own.set, &own.faults, &own.changes, &own.requests]);
        let (set, solution) = (self.set.concat(), solution.map(|lines| lines.concat()).collect::<String>());
        for (field, text) in [("set", &set), ("description", &self.description), ("solution", &solution)] {
            if let Some(name) = placeholders(text).find(|name| !known.contains(name)) {
                return wrong(
                    field,
                    &format!("there is no parameter {{{name}}}; use one of {}", known.join(", ")),
                );
            }
        }
        if placeholders(&set).next().is_none() {
            return wrong("set", "all variants are equal; use a parameter here, as in \"seed={name}\"");
        }
        Ok(())
    }
}

fn is_name(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_alphanumeric() || c == '_')
}

/// Returns each name in braces. Other braces, such as those of a map, are ordinary text.
fn placeholders(template: &str) -> impl Iterator<Item = &str> {
    template.split('{').skip(1).filter_map(|rest| Some(rest.split_once('}')?.0)).filter(|name| is_name(name))
}
