//! Adapts a puzzle to one student: the variant of the name, and the judgement of the prediction.

use serde::Serialize;

use crate::format::error::ScenarioError;
use crate::format::homework::Variants;
use crate::format::teaching::handout;
use crate::format::validated::ValidScenario;
use crate::teaching::judge::Referee;
use crate::teaching::link::Link;
use crate::teaching::world::World;

/// The variant of a puzzle that a referee judges.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Variant {
    /// Its number, from 1.
    pub number: usize,
    /// The author's sentence about it. May be empty.
    pub description: String,
}

/// A puzzle's question, with the solver's answer.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct JudgedPrediction {
    /// The question.
    pub question: String,
    /// The answers on offer.
    pub choices: Vec<String>,
    /// The solver's answer, if it is one of the choices.
    pub given: Option<String>,
    /// Whether `given` is right. This and the next two are `None` until the solver may know them.
    pub right: Option<bool>,
    /// The right answer.
    pub answer: Option<String>,
    /// The reason for the right answer.
    pub explanation: Option<String>,
}

/// The facts about an attempt that its run does not show.
#[derive(Clone, Debug, Default)]
pub(super) struct Solver {
    pub student: Option<String>,
    pub variant: Option<Variant>,
    prediction: Option<String>,
    /// A page gets the right answer only with a solution.
    is_on_page: bool,
}

impl JudgedPrediction {
    /// Returns `right`, `wrong`, `missing`, or `given` if the puzzle states no answer.
    #[must_use]
    pub fn word(&self) -> &'static str {
        match (&self.given, self.right) {
            (None, _) => "missing",
            (_, Some(true)) => "right",
            (_, Some(false)) => "wrong",
            (_, None) => "given",
        }
    }
}

impl Referee {
    /// Returns the number of the puzzle's variants, or 0.
    #[must_use]
    pub fn variant_count(&self) -> usize {
        self.puzzle.variants.as_ref().map_or(0, Variants::count)
    }

    /// Returns the referee of the variant with this index. A puzzle without variants stays as it is.
    ///
    /// # Errors
    /// The variant's scenario is invalid.
    pub fn for_variant(&self, index: usize) -> Result<Referee, ScenarioError> {
        let mut referee = self.clone();
        if let Some(variants) = &self.puzzle.variants {
            let ValidScenario { name, text, .. } = &self.written;
            referee.written = ValidScenario::embedded(name, text, &variants.overrides(index))?;
            referee.puzzle.solution = variants.solution_of(index);
            let description = variants.fill(index, &variants.description);
            referee.solver.variant = Some(Variant { number: index + 1, description });
        }
        Ok(referee)
    }

    /// Returns the referee of a student's variant.
    fn for_student(&self, student: Option<&str>) -> Result<Referee, ScenarioError> {
        let Some(student) = student else { return Ok(self.clone()) };
        let index = self.puzzle.variants.as_ref().map_or(0, |variants| variants.index_of(student));
        let mut referee = self.for_variant(index)?;
        referee.solver.student = Some(student.to_string());
        Ok(referee)
    }

    /// Returns the referee for the name and the prediction in a link.
    ///
    /// # Errors
    /// The variant's scenario is invalid.
    pub fn for_link(&self, link: &Link) -> Result<Referee, ScenarioError> {
        let mut referee = self.for_student(link.student())?;
        referee.solver.prediction.clone_from(&link.prediction);
        Ok(referee)
    }

    /// Returns the referee for a page. A recorded page has no `world`, and its overrides show the variant.
    pub(super) fn for_page(&self, loaded: &ValidScenario, world: Option<&World>) -> Referee {
        let recorded = |variants: &Variants| {
            (0..variants.count()).find(|index| loaded.overrides.starts_with(&variants.overrides(*index)))
        };
        let referee = match (world.and_then(World::student), self.puzzle.variants.as_ref().and_then(recorded))
        {
            (None, Some(index)) => self.for_variant(index),
            (student, _) => self.for_student(student),
        };
        let mut referee = referee.unwrap_or_else(|_| self.clone());
        referee.solver.prediction = world.and_then(|world| world.prediction.clone());
        referee.solver.is_on_page = true;
        referee
    }

    /// Loads this referee's variant with the moves of the solution of `other`.
    ///
    /// # Errors
    /// `other` has no solution, or one of its moves is invalid here.
    pub fn with_solution_of(&self, other: &Referee) -> Result<ValidScenario, String> {
        let solution = other.puzzle.solution.clone().ok_or("`variants` has no `solution`")?;
        let loaded = if solution.set.is_empty() {
            Ok(self.written.clone())
        } else {
            self.written.with_stored(&solution.set)
        };
        let moves = World {
            faults: solution.faults,
            changes: solution.changes,
            requests: solution.requests,
            ..World::default()
        };
        moves.with_moves(loaded.map_err(|why| why.to_string())?).map_err(|why| why.to_string())
    }

    /// Returns the text of the puzzle's file without its solutions and the answer to its prediction.
    #[must_use]
    pub fn handout(&self) -> String {
        handout(&self.written.text, self.puzzle.clone()).expect("a referee's text has a puzzle")
    }

    pub(super) fn judge_prediction(&self, is_solved: bool) -> Option<JudgedPrediction> {
        let asked = self.puzzle.prediction.clone()?;
        let given = self.solver.prediction.clone().filter(|given| asked.choices.contains(given));
        let answer = asked.answer.filter(|_| given.is_some() && (is_solved || !self.solver.is_on_page));
        Some(JudgedPrediction {
            question: asked.question,
            choices: asked.choices,
            right: answer.is_some().then_some(answer == given),
            explanation: answer.is_some().then_some(asked.explanation),
            given,
            answer,
        })
    }
}
