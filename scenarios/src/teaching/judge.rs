//! Decides whether a run solves a puzzle: it keeps the puzzle's rules, and its checks have the required verdicts.

use checks::verdict::Verdict;
use serde::Serialize;

use crate::format::error::ScenarioError;
use crate::format::schema::teaching::{Puzzle, PuzzleSetting, RequiredVerdict, Teaching};
use crate::format::validated::ValidScenario;
use crate::runner::verdicts::CheckResult;
use crate::teaching::edits::{Edits, offered_choice, offered_setting, split_override};
use crate::teaching::homework::{JudgedPrediction, Solver, Variant};
use crate::teaching::link::Link;
use crate::teaching::moves::Addition;

/// A puzzle as its author wrote it, with its scenario. Nothing in a solver's run can change these.
#[derive(Clone, Debug)]
pub struct Referee {
    /// Its overrides are those of the solver's variant.
    pub(super) written: ValidScenario,
    pub(super) puzzle: Puzzle,
    pub(super) solver: Solver,
}

/// The answer to an attempt at a puzzle.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Judgement {
    /// The name of the puzzle's scenario.
    pub scenario: String,
    /// The puzzle's task.
    pub goal: String,
    /// True if there are no `reasons`.
    pub solved: bool,
    /// Each broken rule, then each missing verdict, as a sentence.
    pub reasons: Vec<String>,
    /// The number of moves and changed settings.
    pub moves_used: usize,
    /// The puzzle's limit on `moves_used`.
    pub max_moves: Option<usize>,
    /// The first of `reasons`: those that concern the changes rather than the verdicts.
    pub broken_rules: Vec<String>,
    /// The required verdicts. Empty for a run of another scenario.
    pub subgoals: Vec<Subgoal>,
    /// The solver's name, if the attempt has one.
    pub student: Option<String>,
    /// The variant that was judged. `None` for the puzzle as written.
    pub variant: Option<Variant>,
    /// The number of the puzzle's variants, or 0.
    pub variants: usize,
    /// The puzzle's question, if it has one. The answer does not affect `solved`.
    pub prediction: Option<JudgedPrediction>,
}

/// A verdict that a puzzle requires, and how a run compares with it.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Subgoal {
    /// The name of the check.
    pub check: String,
    /// The requirement in words.
    pub text: String,
    /// True if the check has the required verdict.
    pub met: bool,
    /// The check's verdict: `pass`, `fail` or `unknown`.
    pub verdict: &'static str,
    /// The check's explanation of its verdict.
    pub detail: String,
}

impl Judgement {
    /// Adds a reason why the attempt is no solution.
    pub fn reject(&mut self, reason: String) {
        self.solved = false;
        self.reasons.insert(0, reason.clone());
        self.broken_rules.insert(0, reason);
    }
}

impl Referee {
    /// Reads the puzzle of a scenario file's text. Returns `None` if it has none. Reads no files.
    ///
    /// # Errors
    /// The text has a puzzle and is invalid.
    pub fn of(name: &str, text: &str) -> Result<Option<Referee>, ScenarioError> {
        let Some(puzzle) = Teaching::of(name, text, &[])?.puzzle else { return Ok(None) };
        Ok(Some(Referee {
            written: ValidScenario::embedded(name, text, &[])?,
            puzzle,
            solver: Solver::default(),
        }))
    }

    /// Returns the puzzle's scenario, without changes.
    #[must_use]
    pub fn scenario(&self) -> &ValidScenario {
        &self.written
    }

    /// Returns the link to the author's solution, if the puzzle states one.
    #[must_use]
    pub fn solution(&self) -> Option<Link> {
        let answer = self.puzzle.prediction.as_ref().and_then(|own| own.answer.clone());
        Some(Link::of_solution(&self.written, self.puzzle.solution.clone()?, answer))
    }

    /// Judges the run of `loaded` with `seed`, whose checks gave `checks`.
    #[must_use]
    pub fn judge(&self, loaded: &ValidScenario, seed: u64, checks: &[CheckResult]) -> Judgement {
        let own = loaded.overrides.strip_prefix(self.written.overrides.as_slice());
        let Some(own) = own.filter(|_| self.is_puzzle_of(&loaded.name, &loaded.text)) else {
            return self.refuse(self.other_scenario());
        };
        let edits = Edits::of(&self.written, &ValidScenario { overrides: own.to_vec(), ..loaded.clone() });
        let moves_used = self.moves_used(&edits);
        let mut judgement = self.refuse(self.broken_rules(&edits, seed, moves_used));
        for (index, required) in self.puzzle.solved.iter().enumerate() {
            let (subgoal, reason) = compare(required, self.puzzle.subgoals.get(index), checks);
            judgement.subgoals.push(subgoal);
            judgement.reasons.extend(reason);
        }
        let solved = judgement.reasons.is_empty();
        Judgement { solved, moves_used, prediction: self.judge_prediction(solved), ..judgement }
    }

    /// Returns the judgement of an attempt that breaks these rules, without looking at its run.
    #[must_use]
    pub fn refuse(&self, broken_rules: Vec<String>) -> Judgement {
        Judgement {
            scenario: self.written.name.clone(),
            goal: self.puzzle.goal.clone(),
            solved: false,
            reasons: broken_rules.clone(),
            moves_used: 0,
            max_moves: self.puzzle.max_moves,
            broken_rules,
            subgoals: Vec::new(),
            student: self.solver.student.clone(),
            variant: self.solver.variant.clone(),
            variants: self.variant_count(),
            prediction: self.judge_prediction(false),
        }
    }

    /// Returns the rules that a link breaks by its scenario, its settings or its number of requests, without loading it.
    ///
    /// # Errors
    /// The link was cut short or has no scenario.
    pub fn screen(&self, link: &Link) -> Result<Vec<String>, String> {
        let (name, text) = link.source(Some(&self.written))?;
        if !self.is_puzzle_of(&name, &text) {
            return Ok(self.other_scenario());
        }
        let requests = link.requests.len();
        if let Some(max) = self.puzzle.max_moves.filter(|max| requests > *max) {
            return Ok(vec![format!("Too many moves: {requests} requests (limit: {max}).")]);
        }
        // An override that may append to a list may be a move.
        let settings = link.set.iter().filter(|line| !split_override(line).0.ends_with(['+', ']']));
        Ok(settings.filter_map(|line| self.forbidden_setting(line)).collect())
    }

    fn other_scenario(&self) -> Vec<String> {
        vec![format!("The scenario is not {}: its text is edited, or it is another one.", self.written.name)]
    }

    /// Returns the index of the choice that is in force, given the run's overrides.
    pub(super) fn chosen(&self, setting: &PuzzleSetting, overrides: &[String]) -> Option<usize> {
        match self.last_override(setting, overrides) {
            Some(line) => offered_choice(&self.puzzle, line).map(|(_, choice)| choice),
            None => self.written_choice(setting),
        }
    }

    /// Returns the index of the choice that leaves the scenario as written.
    pub(super) fn written_choice(&self, setting: &PuzzleSetting) -> Option<usize> {
        setting.choices.iter().position(|choice| self.changes_nothing(&setting.line(choice)))
    }

    fn last_override<'l>(&self, setting: &PuzzleSetting, overrides: &'l [String]) -> Option<&'l String> {
        overrides.iter().rfind(|line| offered_setting(&self.puzzle, line) == Some(setting))
    }

    fn changes_nothing(&self, line: &str) -> bool {
        self.written.with(&[line.to_string()]).is_ok_and(|loaded| loaded.hash == self.written.hash)
    }

    /// Returns true if `text` has this scenario and these rules. Comments, captions, the hint and the solution may
    /// differ, so that an author can hand out a file without them. So may the prediction and the variants, because
    /// `judge` holds an attempt to this referee's own.
    fn is_puzzle_of(&self, name: &str, text: &str) -> bool {
        let rules = |text| {
            let Referee { written, puzzle, .. } = Referee::of(name, text).ok()??;
            let rules =
                Puzzle { hint: String::new(), solution: None, prediction: None, variants: None, ..puzzle };
            Some((written.scenario, rules))
        };
        text == self.written.text || rules(text).is_some_and(|other| Some(other) == rules(&self.written.text))
    }

    fn moves_used(&self, edits: &Edits) -> usize {
        let lines = self.puzzle.settings.iter().filter_map(|own| self.last_override(own, &edits.settings));
        let settings = lines.filter(|line| !self.changes_nothing(line)).count();
        settings + edits.additions.iter().filter(|addition| !addition.is_free).count()
    }

    fn broken_rules(&self, edits: &Edits, seed: u64, moves_used: usize) -> Vec<String> {
        let mut reasons = Vec::new();
        if seed != self.written.seed() {
            reasons.push(format!("The seed is {seed}, but the puzzle's seed is {}.", self.written.seed()));
        }
        reasons.extend(edits.settings.iter().filter_map(|line| self.forbidden_setting(line)));
        if edits.base.is_none() && reasons.is_empty() {
            reasons.push("The run differs from the puzzle by more than its settings and moves.".into());
        }
        reasons.extend(edits.additions.iter().filter_map(|addition| self.forbidden_move(addition)));
        if let Some(max) = self.puzzle.max_moves.filter(|max| moves_used > *max) {
            reasons.push(format!("Too many moves: {moves_used} (limit: {max})."));
        }
        reasons
    }

    fn forbidden_setting(&self, line: &str) -> Option<String> {
        let (path, value) = split_override(line);
        // `--max-events` and `--max-memory` set these. A run that reaches a limit has no verdicts.
        let is_limit = ["run.limits.events", "run.limits.memory"].contains(&path);
        if is_limit || offered_choice(&self.puzzle, line).is_some() {
            return None;
        }
        Some(match offered_setting(&self.puzzle, line) {
            Some(own) => {
                format!("{} cannot be {value}. The choices are {}.", own.label, own.choices.join(", "))
            }
            None => format!("The puzzle does not offer the setting {path}."),
        })
    }

    fn forbidden_move(&self, addition: &Addition) -> Option<String> {
        let allowed = &self.puzzle.moves;
        if addition.is_free || addition.moves.iter().any(|own| allowed.contains(own)) {
            return None;
        }
        let names: Vec<String> = allowed.iter().map(|own| format!("{own:?}")).collect();
        let names = if names.is_empty() { "only its settings".into() } else { names.join(", ") };
        let form = if addition.moves.is_empty() { " in this form" } else { "" };
        Some(format!("\"{}\" is not allowed{form}. The puzzle allows {names}.", addition.text))
    }
}

/// Compares a run's checks with a required verdict, whose author's `words` may be given. Says why if it is missing.
fn compare(
    required: &RequiredVerdict,
    words: Option<&String>,
    checks: &[CheckResult],
) -> (Subgoal, Option<String>) {
    let name = required.check();
    let result = checks.iter().find(|check| check.name == name);
    let (must, wanted) = match required {
        RequiredVerdict::Fails(_) => ("fail", "fails"),
        RequiredVerdict::Passes(_) => ("pass", "passes"),
    };
    let (met, found) = match result.map(|result| &result.verdict) {
        Some(Verdict::Fail(_)) => (matches!(required, RequiredVerdict::Fails(_)), "fails"),
        Some(Verdict::Pass) => (matches!(required, RequiredVerdict::Passes(_)), "passes"),
        Some(Verdict::Unknown(_)) | None => (false, "has no verdict"),
    };
    let detail = result.map_or("", |result| result.detail.trim_end_matches('.'));
    let separator = if detail.is_empty() { "" } else { ": " };
    let reason =
        (!met).then(|| format!("The check \"{name}\" must {must}, but it {found}{separator}{detail}."));
    let text = words.cloned().unwrap_or_else(|| format!("The check \"{name}\" {wanted}"));
    let verdict = result.map_or("unknown", |result| result.verdict.word());
    (Subgoal { check: name.to_string(), text, met, verdict, detail: detail.to_string() }, reason)
}
