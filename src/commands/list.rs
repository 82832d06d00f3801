//! `squall list`: lists models, faults, checks, scenarios, metrics, fields or options.

use std::process::ExitCode;

use clap::{Args, ValueEnum};
use scenarios::catalog::{self, Item, Kind};
use scenarios::format::error::ScenarioError;
use scenarios::format::header_comment::Header;
use scenarios::format::library;

use crate::cli::error::{CliError, cli_error};
use crate::terminal::{self, table};

/// Options of `list`.
#[derive(Debug, Args)]
pub struct ListArgs {
    /// Kind of item to list
    #[arg(value_enum, ignore_case = true, default_value_t = Listing::Scenarios)]
    pub what: Listing,
    /// List only items that mention WORD
    #[arg(value_name = "WORD")]
    pub word: Option<String>,
    /// List only the library scenarios with this tag, as in bug
    #[arg(long, value_name = "TAG", add = crate::cli::complete::tags())]
    pub tag: Option<String>,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
}

/// The kinds of items that `squall list` can list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Listing {
    /// Models
    Models,
    /// Faults
    Faults,
    /// Checks
    Checks,
    /// Library scenarios
    Scenarios,
    /// Library comparisons
    Comparisons,
    /// Metrics
    Metrics,
    /// Fields of a scenario file
    Fields,
    /// Commands and their options
    Options,
}

/// Runs `squall list`.
pub fn list(args: &ListArgs) -> Result<ExitCode, CliError> {
    if args.tag.is_some() && args.what != Listing::Scenarios {
        return Err(cli_error("--tag requires `squall list scenarios`"));
    }
    let kind = match args.what {
        Listing::Models => Kind::Models,
        Listing::Faults => Kind::Faults,
        Listing::Checks => Kind::Checks,
        Listing::Scenarios => Kind::Scenarios,
        Listing::Comparisons => Kind::Comparisons,
        Listing::Metrics => Kind::Metrics,
        Listing::Fields => Kind::Fields,
        Listing::Options => return print(options(), args.json, item_json),
    };
    let mut items = catalog::list(kind);
    if let Some(tag) = &args.tag {
        items.retain(|item| library::tags(&item.name).contains(tag));
        if items.is_empty() {
            return Err(ScenarioError::no_tag(tag).into());
        }
    }
    if let Some(word) = &args.word {
        let word = word.to_lowercase();
        items.retain(|item| format!("{} {}", item.name, item.about).to_lowercase().contains(&word));
        if items.is_empty() {
            return Err(cli_error(format!("nothing in this list mentions \"{word}\"")));
        }
    }
    if kind == Kind::Faults && !args.json && args.word.is_none() {
        terminal::print(&format!("{}\n\n", catalog::FAULT_LINE))?;
    }
    print(items, args.json, |item| document(item, kind))
}

fn print(
    items: Vec<Item>,
    as_json: bool,
    document: impl Fn(&Item) -> serde_json::Value,
) -> Result<ExitCode, CliError> {
    if as_json {
        let items: Vec<serde_json::Value> = items.iter().map(document).collect();
        terminal::print_json(&serde_json::json!({ "schema": 1, "items": items }))?;
    } else {
        let pairs: Vec<(String, String)> = items.into_iter().map(|item| (item.name, item.about)).collect();
        terminal::print(&table::pairs(0, &pairs))?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns all commands and their options, in help order.
fn options() -> Vec<Item> {
    fn walk(command: &clap::Command, above: &str, found: &mut Vec<Item>) {
        let text =
            |about: Option<&clap::builder::StyledStr>| about.map(ToString::to_string).unwrap_or_default();
        for subcommand in command.get_subcommands().filter(|subcommand| !subcommand.is_hide_set()) {
            let path = format!("{above}{}", subcommand.get_name());
            found.push(Item { name: path.clone(), about: text(subcommand.get_about()) });
            for argument in subcommand.get_arguments().filter(|argument| !argument.is_hide_set()) {
                let value =
                    argument.get_value_names().and_then(|names| names.first()).map(ToString::to_string);
                let name = match argument.get_long() {
                    Some(long) => format!("--{long}"),
                    None => value.unwrap_or_else(|| argument.get_id().to_string().to_uppercase()),
                };
                found.push(Item { name: format!("{path} {name}"), about: text(argument.get_help()) });
            }
            walk(subcommand, &format!("{path} "), found);
        }
    }
    let mut found = Vec::new();
    walk(&crate::cli::grammar(), "", &mut found);
    found
}

/// Converts a list item to JSON.
fn item_json(item: &Item) -> serde_json::Value {
    serde_json::json!({ "name": item.name, "about": item.about })
}

/// Converts a list item to JSON. For a scenario, also includes its tags and the source that it cites.
fn document(item: &Item, kind: Kind) -> serde_json::Value {
    let mut document = item_json(item);
    if kind == Kind::Scenarios {
        document["tags"] = library::tags(&item.name).into();
        let source = Header::of_library(&item.name).source;
        document["source"] = (!source.is_empty()).then_some(source).into();
    }
    document
}
