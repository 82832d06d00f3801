//! The commands that answer what there is: `list`, `show`, `explain`, `new`, `completions`, `man`.

use std::process::ExitCode;

use clap::CommandFactory;
use scenarios::catalogue::{self, Item, Kind};
use scenarios::opening::Opening;
use scenarios::plain::file_argument;
use scenarios::sim_core::lists::CollectVec as _;
use scenarios::{ScenarioError, library, program};

use crate::cli::{Cli, CompletionsArgs, ExplainArgs, ListArgs, Listing, NewArgs, ShowArgs};
use crate::explain_path;
use crate::new_crate::new_crate;
use crate::output::{self, Trouble, cannot};

/// Lists the things of a kind.
pub fn list(args: &ListArgs) -> Result<ExitCode, Trouble> {
    if args.tag.is_some() && args.what != Listing::Scenarios {
        return Err(cannot("--tag requires `squall list scenarios`"));
    }
    let kind = match args.what {
        Listing::Models => Kind::Models,
        Listing::Faults => Kind::Faults,
        Listing::Checks => Kind::Checks,
        Listing::Scenarios => Kind::Scenarios,
        Listing::Comparisons => Kind::Comparisons,
        Listing::Metrics => Kind::Metrics,
        Listing::Fields => Kind::Fields,
        Listing::Options => return print(options(), args.json, plain),
    };
    let mut items = catalogue::list(kind);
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
            return Err(cannot(format!("nothing in this list mentions \"{word}\"")));
        }
    }
    print(items, args.json, |item| document(item, kind))
}

fn print(
    items: Vec<Item>,
    as_json: bool,
    document: impl Fn(&Item) -> serde_json::Value,
) -> Result<ExitCode, Trouble> {
    if as_json {
        let items: Vec<serde_json::Value> = items.iter().map(document).collect_vec();
        output::print_json(&serde_json::json!({ "schema": 1, "items": items }))?;
    } else {
        let pairs: Vec<(String, String)> =
            items.into_iter().map(|item| (item.name, item.about)).collect_vec();
        output::print(&output::rows("", &pairs))?;
    }
    Ok(ExitCode::SUCCESS)
}

/// The commands and their options, in the order of the help.
fn options() -> Vec<Item> {
    fn walk(command: &clap::Command, above: &str, found: &mut Vec<Item>) {
        let text =
            |about: Option<&clap::builder::StyledStr>| about.map(ToString::to_string).unwrap_or_default();
        for own in command.get_subcommands().filter(|own| !own.is_hide_set()) {
            let path = format!("{above}{}", own.get_name());
            found.push(Item { name: path.clone(), about: text(own.get_about()) });
            for argument in own.get_arguments().filter(|argument| !argument.is_hide_set()) {
                let value =
                    argument.get_value_names().and_then(|names| names.first()).map(ToString::to_string);
                let name = match argument.get_long() {
                    Some(long) => format!("--{long}"),
                    None => value.unwrap_or_else(|| argument.get_id().to_string().to_uppercase()),
                };
                found.push(Item { name: format!("{path} {name}"), about: text(argument.get_help()) });
            }
            walk(own, &format!("{path} "), found);
        }
    }
    let mut found = Vec::new();
    walk(&Cli::command(), "", &mut found);
    found
}

/// A thing of a listing as JSON.
fn plain(item: &Item) -> serde_json::Value {
    serde_json::json!({ "name": item.name, "about": item.about })
}

/// The same; a scenario with its tags, and the source of what it shows.
fn document(item: &Item, kind: Kind) -> serde_json::Value {
    let mut document = plain(item);
    if kind == Kind::Scenarios {
        document["tags"] = library::tags(&item.name).into();
        let source = Opening::of_library(&item.name).source;
        document["source"] = (!source.is_empty()).then_some(source).into();
    }
    document
}

/// Prints a library scenario's file.
pub fn show(args: &ShowArgs) -> Result<ExitCode, Trouble> {
    output::print(library_text(&args.name)?)?;
    Ok(ExitCode::SUCCESS)
}

fn library_text(name: &str) -> Result<&'static str, Trouble> {
    library::either(name).ok_or_else(|| ScenarioError::not_in_library(name).into())
}

/// Explains a thing by its name.
pub fn explain(args: &ExplainArgs) -> Result<ExitCode, Trouble> {
    if args.name == "path" {
        return explain_path::explain_path(args);
    }
    if args.prefix.is_some() || args.of.is_some() || args.json {
        return Err(cannot("PREFIX, --of and --json require `squall explain path`"));
    }
    // A program with models of its own knows them.
    let is_type = args.name.starts_with(char::is_uppercase) && program() == "squall";
    let own =
        if is_type { "; a model of your own crate is known to `cargo run -- explain` there" } else { "" };
    match catalogue::explain(&args.name) {
        Ok(text) => output::print(&format!("{}\n", text.trim_end()))?,
        Err(nearest) if nearest.is_empty() => {
            return Err(cannot(format!(
                "unknown name \"{}\"; `squall list --help` shows the kinds of names{own}",
                args.name
            )));
        }
        Err(nearest) => {
            let nearest = nearest.join("\", \"");
            return Err(cannot(format!("unknown name \"{}\"; did you mean \"{nearest}\"?{own}", args.name)));
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Writes a scenario file to start from. Never over a file that is there.
pub fn new(args: &NewArgs) -> Result<ExitCode, Trouble> {
    if args.is_crate {
        return new_crate(&args.name);
    }
    let path = if args.name.extension().is_some_and(|ending| ending == "ron") {
        args.name.clone()
    } else {
        let mut name = args.name.clone().into_os_string();
        name.push(".ron");
        name.into()
    };
    let text = library_text(&args.from)?;
    if path.exists() {
        return Err(cannot(format!("{}: this file exists; choose another name", path.display())));
    }
    if let Some(dir) = path.parent().filter(|dir| !dir.as_os_str().is_empty()) {
        output::make_dir(dir)?;
    }
    output::write_whole(&path, text.as_bytes())?;
    let command = if library::comparison(&args.from).is_some() { "compare" } else { "run" };
    output::print(&format!(
        "{} is a copy of {}; edit it, then run\n  {} {command} {}\n",
        path.display(),
        args.from,
        program(),
        file_argument(&path.display().to_string())
    ))?;
    Ok(ExitCode::SUCCESS)
}

/// Prints a completion script: it asks squall itself, so that it knows scenarios and their fields.
pub fn completions(args: &CompletionsArgs) -> Result<ExitCode, Trouble> {
    let mut script = Vec::new();
    let name = args.shell.to_string();
    let shells = clap_complete::env::Shells::builtins();
    let shell = shells.completer(&name).ok_or_else(|| cannot(format!("no completion script for {name}")))?;
    let written = shell.write_registration("COMPLETE", "squall", "squall", "squall", &mut script);
    written.map_err(|why| cannot(format!("cannot generate the completion script: {why}")))?;
    output::print(&String::from_utf8_lossy(&script))?;
    Ok(ExitCode::SUCCESS)
}

/// Prints the manual page, with every subcommand after the first part.
pub fn man() -> Result<ExitCode, Trouble> {
    let mut page = Vec::new();
    let command = Cli::command();
    let render = |command: clap::Command, page: &mut Vec<u8>| {
        clap_mangen::Man::new(command)
            .render(page)
            .map_err(|why| cannot(format!("cannot generate the manual page: {why}")))
    };
    render(command.clone(), &mut page)?;
    for sub in command.get_subcommands() {
        let name = format!("squall-{}", sub.get_name());
        render(sub.clone().name(name), &mut page)?;
    }
    output::print(&String::from_utf8_lossy(&page))?;
    Ok(ExitCode::SUCCESS)
}
