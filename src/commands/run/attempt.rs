//! Loads the run of `squall run` together with the puzzle that it is an attempt at, and judges it.

use std::fmt::Write as _;

use anyhow::Context as _;
use reports::pages::folder::PAGE;
use scenarios::format::library;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::{Outcome, RunOptions, run};
use scenarios::teaching::{Judgement, Link, Referee};
use serde_json::{Value, json};

use crate::cli::error::{CliError, cli_error};
use crate::commands::run::RunArgs;

/// A scenario's puzzle, and the origin of the changes to its run.
pub struct Attempt {
    referee: Referee,
    origin: Origin,
}

enum Origin {
    /// A scenario with `--set`.
    Options,
    /// A link, to a puzzle of the library or of `--puzzle`.
    Link,
    /// A link that holds the puzzle itself, which its sender may have written.
    UnknownPuzzle,
    /// The puzzle's own solution, with the address of its link.
    Solution(String),
}

/// The result of an [`Attempt`].
pub struct Grade {
    judgement: Judgement,
    link: Option<String>,
    /// Whether the judgement decides the exit code, instead of the scenario's expectation.
    decides: bool,
}

/// Loads the run that `args` describe, and the attempt that it is if there is a puzzle.
pub fn load(args: &RunArgs) -> Result<(ValidScenario, Option<Attempt>), CliError> {
    let (name, set) = (&args.scenario.scenario, &args.scenario.overrides.set);
    if let Some(puzzle) = &args.puzzle {
        let referee = required_referee(puzzle)?;
        let link = Link::parse(name).ok_or_else(|| {
            cli_error(format!(
                "--puzzle requires a link from the player, found \"{}\"",
                files::shortened(name, 80)
            ))
        })?;
        let loaded = link.load(Some(referee.scenario()), set)?;
        return Ok((loaded, Some(Attempt { referee: referee.for_link(&link)?, origin: Origin::Link })));
    }
    if args.solution {
        let referee = required_referee(name)?;
        let file = referee.scenario();
        let link = referee
            .solution()
            .ok_or_else(|| cli_error(format!("{}: the puzzle has no `solution`", file.name)))?;
        let loaded = link.load(Some(file), set).context("puzzle.solution")?;
        let origin = Origin::Solution(format!("{PAGE}{}", link.fragment()));
        return Ok((loaded, Some(Attempt { referee: referee.for_link(&link)?, origin })));
    }
    let loaded = scenarios::resolve::load(name, set)?;
    let link = Link::of_argument(name);
    let known =
        link.as_ref().and_then(Link::library_name).and_then(|name| Some((name, library::text(name)?)));
    let known = known.map(|(name, text)| Referee::of(name, text)).transpose()?.flatten();
    let mut attempt = match known {
        Some(referee) => Some(Attempt { referee, origin: Origin::Link }),
        None => {
            let origin = if link.is_some() { Origin::UnknownPuzzle } else { Origin::Options };
            Referee::of(&loaded.name, &loaded.text)?.map(|referee| Attempt { referee, origin })
        }
    };
    if let (Some(attempt), Some(link)) = (&mut attempt, &link) {
        attempt.referee = attempt.referee.for_link(link)?;
    }
    Ok((loaded, attempt))
}

/// Loads the puzzle of a library scenario or a file.
pub fn required_referee(scenario: &str) -> Result<Referee, CliError> {
    let file = scenarios::resolve::load(scenario, &[])?;
    Referee::of(&file.name, &file.text)?.ok_or_else(|| cli_error(format!("{} has no `puzzle`", file.name)))
}

impl Attempt {
    /// Judges the run.
    pub fn grade(self, loaded: &ValidScenario, outcome: &Outcome) -> Grade {
        let judge =
            |loaded, outcome: &Outcome| self.referee.judge(loaded, outcome.record.seed, &outcome.checks);
        let mut judgement = judge(loaded, outcome);
        let mut link = None;
        match &self.origin {
            Origin::Options | Origin::Link => {}
            Origin::UnknownPuzzle => judgement.reject(
                "The link holds a puzzle of its own. Verify it against the author's file with --puzzle FILE."
                    .into(),
            ),
            Origin::Solution(address) => {
                let file = self.referee.scenario();
                if judge(file, &run(file, file.seed(), &RunOptions::default())).solved {
                    judgement.reject("The scenario meets the goal without any move.".into());
                }
                link = Some(address.clone());
            }
        }
        Grade { judgement, link, decides: !matches!(self.origin, Origin::Options) }
    }
}

impl Grade {
    /// Returns whether the command succeeds, unless that is for the scenario's expectation to say.
    pub fn is_success(&self) -> Option<bool> {
        self.decides.then_some(self.judgement.solved)
    }

    /// Returns the key `puzzle` of the JSON document.
    pub fn to_json(&self) -> Value {
        let mut document = json!(self.judgement);
        if let Some(link) = &self.link {
            document["link"] = json!(link);
        }
        document
    }

    /// Formats the lines that follow the run's summary.
    pub fn to_text(&self) -> String {
        let Judgement { goal, solved, reasons, moves_used, max_moves, .. } = &self.judgement;
        let word = if *solved { "solved" } else { "not solved" };
        let limit = max_moves.map(|max| format!(" of {max}")).unwrap_or_default();
        let mut text = format!("\ngoal         {goal}\npuzzle       {word} (moves: {moves_used}{limit})\n");
        // Writing to a string does not fail.
        for reason in reasons {
            let _ = writeln!(text, "  {reason}");
        }
        let Judgement { student, variant, variants, prediction, .. } = &self.judgement;
        if let Some(student) = student {
            let variant = variant.as_ref().map(|own| format!(" (variant {} of {variants})", own.number));
            let _ =
                writeln!(text, "student      {}{}", student.replace('\n', " "), variant.unwrap_or_default());
        }
        if let Some(prediction) = prediction
            && let Some(given) = &prediction.given
        {
            let _ = writeln!(text, "prediction   {}: {given}", prediction.word());
        }
        if let Some(link) = &self.link {
            let _ = writeln!(text, "link         {link}");
        }
        text
    }
}
