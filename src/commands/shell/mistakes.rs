//! Reports all mistakes of a command together, and ends with a command that works.
//!
//! A command stops at its first mistake. This module corrects or drops that word, checks the command again, and so on.

use clap::FromArgMatches as _;
use clap::error::{ContextKind, ErrorKind};
use scenarios::catalog::later_mistakes;
use scenarios::format::build_id::program;
use scenarios::format::error::ScenarioError;
use scenarios::format::escape::{file_argument, quoted};
use scenarios::format::input::{self, STDIN};
use scenarios::resolve::load;
use scenarios::syntax::Diagnostic;

use crate::cli::error::CliError;
use crate::cli::signals::quietly;
use crate::cli::{Cli, Command, grammar};
use crate::commands::{compare, limits, sweep};

/// Most mistakes that one command reports.
const MISTAKES_MAX: usize = 10;

/// The options whose values are overrides.
const OVERRIDING: [&str; 4] = ["--set", "--vary", "--fault", "--change"];

/// The options that `run` and `explore` turn into overrides.
const MEASURING: [&str; 2] = ["--metric", "--require"];

/// A wrong word of a command.
struct Mistake {
    typed: String,
    meant: Option<String>,
    /// The override that has the word.
    line: Option<String>,
}

/// The arguments of the process, as corrected so far.
struct Words {
    all: Vec<String>,
    /// The command that lists the choices for a word that had no correction.
    look_up: Option<String>,
    /// Whether a dropped override had a value with fields.
    lost_fields: bool,
}

/// Returns the text that follows the error `first`: the later mistakes, and a command to paste.
pub fn after(first: &CliError) -> String {
    let all = arguments();
    let Some(first) = first.of_scenario().filter(|_| !all.iter().any(|word| word == STDIN)) else {
        return String::new();
    };
    let mut text = in_file(first);
    let (mut words, mut next) = (Words { all, look_up: None, lost_fields: false }, Mistake::of(first));
    for _ in 0..MISTAKES_MAX {
        let Some(place) = next.as_ref().and_then(|mistake| words.repair(mistake)) else { break };
        let Err(error) = check(&words.all) else { return text + "\n" + &words.advice() };
        next = error.of_scenario().and_then(Mistake::of);
        // A correction that leads to another error in its word was no good.
        let is_same_word =
            next.as_ref().is_some_and(|next| next.meant.is_none() && words.place_of(next) == Some(place));
        // A name may be of a setting that a dropped override would have made.
        let is_knock_on = words.look_up.is_some()
            && next
                .as_ref()
                .is_none_or(|next| next.line.is_some() && (next.meant.is_none() || words.lost_fields));
        if !is_knock_on && !is_same_word {
            text += &format!("\nsquall: {error}{}", error.of_scenario().map(in_file).unwrap_or_default());
        }
    }
    text + &words.look_up.map_or(String::new(), |command| format!("\nto see the choices:\n  {command}"))
}

fn arguments() -> Vec<String> {
    wild::args_os().map(|word| word.to_string_lossy().into_owned()).collect()
}

/// Returns a command to paste after an unknown option: with the option as a setting, or given to a command that has it.
pub fn after_usage(error: &clap::Error) -> String {
    let (all, text) = (arguments(), |kind| error.get(kind).map(ToString::to_string));
    let option = text(ContextKind::InvalidArg).filter(|_| error.kind() == ErrorKind::UnknownArgument);
    let is_it = |word: &String| word.starts_with("--") && word.split('=').next() == option.as_deref();
    let Some(index) = all.iter().position(is_it).filter(|_| !all.iter().any(|word| word == STDIN)) else {
        return String::new();
    };
    let (name, value, length) = match all[index][2..].split_once('=') {
        Some((name, value)) => (name, Some(value), 1),
        None => (&all[index][2..], all.get(index + 1).map(String::as_str), 2),
    };
    let replaced = |option: &str, value: String| {
        [&all[..index], &[option.into(), value], &all[index + length..]].concat()
    };
    let mut candidates = Vec::new();
    for command in ["explore", "sweep", "compare"].into_iter().filter(|_| all[1] == "run") {
        candidates.push([&all[..1], &[command.into()], &all[2..]].concat());
    }
    if let Some(value) = value {
        let line = format!("{}={value}", name.replace('-', "_"));
        candidates.extend(name.starts_with("check").then(|| replaced("--require", value.into())));
        candidates.push(replaced(if value.contains(',') { "--vary" } else { "--set" }, line));
        candidates.extend(text(ContextKind::SuggestedArg).map(|option| replaced(&option, value.into())));
    }
    let valid = candidates.into_iter().find(|words| check(words).is_ok());
    valid.map_or(String::new(), |all| {
        format!("\n{}", Words { all, look_up: None, lost_fields: false }.advice())
    })
}

/// Returns the later mistakes of the file that has this one.
pub fn in_file(error: &ScenarioError) -> String {
    let ScenarioError::Invalid(first) = error else { return String::new() };
    let text = input::read(&first.file).ok().filter(|_| first.file != STDIN);
    let is_first =
        |_: &String| matches!(load(&first.file, &[]), Err(ScenarioError::Invalid(own)) if own == *first);
    let later = text.filter(is_first).map(|text| later_mistakes::after(first, &text));
    later.iter().flatten().map(|mistake| format!("\nsquall: {mistake}")).collect()
}

/// Does all that a command does before its first run.
fn check(words: &[String]) -> Result<(), CliError> {
    let parsed =
        grammar().try_get_matches_from(words).and_then(|mut matches| Cli::from_arg_matches_mut(&mut matches));
    let mut command = parsed.map_err(anyhow::Error::from)?.command;
    command.complete_overrides()?;
    match &command {
        Command::Sweep(args) => {
            let study = sweep::study(args, &|_| {})?;
            Ok(quietly(|| study.plan.check_metrics())?)
        }
        Command::Compare(args) => {
            let study = compare::study(args, &|_| {})?;
            Ok(quietly(|| study.plan.check_metrics())?)
        }
        Command::Capacity(args) => limits::capacity::study(args, &|_| {}).map(drop),
        Command::Show(args) => Ok(crate::conversion::source_text(&args.name).map(drop)?),
        _ => {
            let (scenarios, overrides) =
                command.scenarios().ok_or_else(|| anyhow::anyhow!("this command loads no scenario"))?;
            Ok(scenarios.iter().try_for_each(|scenario| load(scenario, &overrides.set).map(drop))?)
        }
    }
}

impl Mistake {
    fn is_of_measurement(&self) -> bool {
        self.line.as_ref().is_some_and(|line| line.starts_with("metrics+=") || line.starts_with("checks+="))
    }

    fn of(error: &ScenarioError) -> Option<Mistake> {
        match error {
            ScenarioError::Word { typed, meant, .. }
            | ScenarioError::NotFound { name: typed, nearest: meant } => {
                Some(Mistake { typed: typed.clone(), meant: meant.clone(), line: None })
            }
            ScenarioError::Invalid(error) if error.is_in_override() => {
                let Diagnostic { text, column, width, correction, .. } = &**error;
                let marked = || text.chars().skip(column - 1).take(*width).collect();
                let (typed, meant) = correction.clone().map(|own| (own.typed, own.meant)).unzip();
                Some(Mistake { typed: typed.unwrap_or_else(marked), meant, line: Some(text.clone()) })
            }
            _ => None,
        }
    }
}

impl Words {
    /// Returns the index of the argument that has a mistake, and the mistake's offset in it.
    fn find(&self, mistake: &Mistake) -> Option<(usize, usize)> {
        let is_letter = |letter: char| letter.is_alphanumeric() || letter == '_';
        let offset = |word: &str| {
            let is_whole = |at: &usize| {
                !word[..*at].ends_with(is_letter) && !word[at + mistake.typed.len()..].starts_with(is_letter)
            };
            word.match_indices(&mistake.typed).map(|(at, _)| at).find(is_whole)
        };
        let is_override = |index: usize| {
            let option = if self.all[index].starts_with("--") { index } else { index - 1 };
            let name = self.all[option].split('=').next().unwrap_or_default();
            OVERRIDING.contains(&name) || mistake.is_of_measurement() && MEASURING.contains(&name)
        };
        let places = (2..self.all.len()).filter(|index| is_override(*index) == mistake.line.is_some());
        let places = places.filter_map(|index| Some((index, offset(&self.all[index])?)));
        // An override's line has its argument, or at least that argument's name.
        let fit = |(index, _): &(usize, usize)| {
            let (word, line) = (&self.all[*index], mistake.line.as_ref().unwrap_or(&mistake.typed));
            (line.ends_with(word), word.split('=').next().is_some_and(|name| line.contains(name)))
        };
        places.rev().max_by_key(fit)
    }

    fn place_of(&self, mistake: &Mistake) -> Option<usize> {
        self.find(mistake).map(|(index, _)| index)
    }

    /// Corrects a mistake, or else drops it. Returns the index of its argument.
    fn repair(&mut self, mistake: &Mistake) -> Option<usize> {
        let (index, offset) = self.find(mistake)?;
        if let Some(meant) = &mistake.meant {
            self.all[index].replace_range(offset..offset + mistake.typed.len(), meant);
            return Some(index);
        }
        let option = if self.all[index].starts_with("--") { index } else { index - 1 };
        self.look_up.get_or_insert(look_up(&self.all, option, mistake));
        let others: Vec<&str> =
            self.all[index].split(',').filter(|item| !item.contains(&mistake.typed)).collect();
        if mistake.line.is_none() && option < index && !others.is_empty() {
            self.all[index] = others.join(",");
        } else if self.all[option].starts_with("--") {
            self.lost_fields |= self.all[index].contains(['(', '{']);
            self.all.drain(option..=index);
        } else {
            return None;
        }
        Some(usize::MAX)
    }

    fn advice(self) -> String {
        match self.look_up {
            Some(command) => format!("to see the choices:\n  {command}"),
            None => format!(
                "try:\n  {} {}",
                program(),
                Vec::from_iter(self.all[1..].iter().map(|word| quoted(word))).join(" ")
            ),
        }
    }
}

/// Returns the command that lists what could stand in place of a mistake in the option at this index.
fn look_up(words: &[String], option: usize, mistake: &Mistake) -> String {
    let scenario = words[2..]
        .iter()
        .find(|word| !word.starts_with('-') && !word.contains('=') && load(word, &[]).is_ok());
    let rest = match (&mistake.line, scenario) {
        _ if mistake.is_of_measurement() => "list metrics".into(),
        (Some(line), _) if line.starts_with("fault") => "list faults".into(),
        (Some(_), Some(scenario)) => format!("explain path --of {}", file_argument(scenario)),
        (Some(_), None) => "list fields".into(),
        (None, _) if words[option].starts_with("--") => "list metrics".into(),
        (None, _) => "list scenarios".into(),
    };
    format!("{} {rest}", program())
}
