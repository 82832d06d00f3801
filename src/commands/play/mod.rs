//! `squall play`: serves or writes the course, or the page of one run, and opens it in a browser.

mod course;
mod engine;
mod request;
mod server;

use std::ffi::{OsStr, OsString};
use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::{Arc, mpsc};

use anyhow::Context as _;
use clap::{Args, ValueHint};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use reports::pages::folder::PAGE;
use reports::pages::player::EngineLocation;
use reports::pages::player::source::engine_script;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::recording;
use scenarios::teaching::Link;
use sim_core::{SimDuration, Time};

use crate::cli::arguments::ScenarioArgs;
use crate::cli::error::CliError;
use crate::out_dir::folder::{self, Contents};
use crate::out_dir::{self, Observations, deferred_errors, sharing};
use crate::terminal;
use crate::terminal::summary::{SummaryOptions, summary};

/// Options of `play`.
#[derive(Debug, Args)]
#[command(mut_arg("scenario", |scenario| scenario.required(false).default_value(course::SCENARIO)))]
pub struct PlayArgs {
    /// The scenario to run.
    #[command(flatten)]
    pub scenario: ScenarioArgs,
    /// Seed [default: the scenario's, else 1]
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Open the run at this time, as in 5.12s
    #[arg(long, value_name = "TIME")]
    at: Option<SimDuration>,
    /// Start recording a long run at this time, as in 5s [default: around the violation or the first fault]
    #[arg(long, value_name = "TIME")]
    pub from: Option<SimDuration>,
    /// Write the page to DIR and exit [default: serve it in a terminal, else write it to a temporary directory]
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub out: Option<PathBuf>,
    /// Write the page and print its path, but do not open it
    #[arg(long)]
    pub no_open: bool,
    /// Serve the page on 127.0.0.1 until Ctrl-C, even with --out or --no-open, or without a terminal
    #[arg(long)]
    pub serve: bool,
    /// Write the course to DIR as static files for any web server, and exit
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    #[arg(conflicts_with_all = ["scenario", "set", "seed", "at", "from", "out", "serve", "max_events", "max_memory"])]
    site: Option<PathBuf>,
    /// Write the WebAssembly engine to this file, relative to the page, so that the pages of a site can share it.
    #[arg(long, value_name = "FILE", hide = true, requires = "out")]
    engine_script: Option<String>,
    /// Answer one request of a page, from standard input. The server starts this program with it.
    #[arg(long = engine::FLAG, hide = true)]
    is_engine: bool,
}

/// Runs `squall play`.
pub fn play(args: &PlayArgs) -> Result<ExitCode, CliError> {
    if args.is_engine {
        engine::answer_request().context("cannot answer the page's request")?;
        return Ok(ExitCode::SUCCESS);
    }
    if let Some(dir) = &args.site {
        terminal::print(&format!("{}\n", course::write_site(dir)?.display()))?;
        return Ok(ExitCode::SUCCESS);
    }
    let is_course = args.scenario.scenario == course::SCENARIO
        && args.scenario.overrides.set.is_empty()
        && args.seed.is_none()
        && args.at.is_none()
        && args.from.is_none();
    let loaded = scenarios::resolve::load(&args.scenario.scenario, &args.scenario.overrides.set)?;
    crate::cli::notes::readings([&loaded]);
    loaded.notes.iter().for_each(|note| say!("squall: {note}"));
    let seed = args.seed.unwrap_or_else(|| loaded.seed());
    say!("squall: {} with seed {seed}", loaded.name);
    let serves = args.serve || (args.out.is_none() && !args.no_open && std::io::stdout().is_terminal());
    if !serves || args.out.is_some() {
        let dir = args.out.clone().unwrap_or_else(|| temp_dir_for(&loaded.name, seed));
        let engine = args.engine_script.as_deref().map_or(EngineLocation::Embedded, EngineLocation::Script);
        let Some(page) = write_page(args, &loaded, seed, engine, &dir)? else { return Ok(ExitCode::from(2)) };
        if let Some(file) = &args.engine_script
            && let Some(script) = engine_script(scenarios::format::build_id::build())
        {
            let path = dir.join(file);
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            output::folder::write(path.parent().unwrap_or(&dir), &name, script)?;
        }
        if !serves {
            if is_course {
                say!(
                    "squall: this page has only the sandbox; for the lessons and puzzles, use --serve or --site DIR"
                );
            }
            announce(&address_of(&page, args), args)?;
            return Ok(ExitCode::SUCCESS);
        }
    }
    if is_course {
        return serve(args, course::files(EngineLocation::Server(server::ENGINE_URL)), "");
    }
    // The page applies a link itself, so that it lists the link's changes and can undo them.
    match Link::of_argument(&args.scenario.scenario) {
        Some(mut link) if args.scenario.overrides.set.is_empty() && args.seed.is_none() => {
            let written = ValidScenario::stored(&loaded.name, &loaded.text, &[])?;
            link.moment = at(args);
            serve_run(args, &written, seed, &link.fragment())
        }
        _ => serve_run(args, &loaded, seed, &moment(args).unwrap_or_default()),
    }
}

/// The characters that an address cannot have as they are.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'/').remove(b':').remove(b'.').remove(b'-').remove(b'_');

/// Returns `--at` as an address has it, or else the moment of the scenario's link.
fn at(args: &PlayArgs) -> Option<String> {
    let given = args.at.map(|at| format!("{}s", at.as_secs_f64()));
    given.or_else(|| Link::of_argument(&args.scenario.scenario)?.moment)
}

/// Returns the fragment of an address that opens the page at that moment.
fn moment(args: &PlayArgs) -> Option<String> {
    at(args).map(|at| format!("#t={}", utf8_percent_encode(&at, ESCAPED)))
}

/// Returns the path of a page, or its URL if that has a fragment.
fn address_of(page: &Path, args: &PlayArgs) -> OsString {
    let (Some(moment), Ok(path)) = (moment(args), std::path::absolute(page)) else { return page.into() };
    let path = path.to_string_lossy().replace(std::path::MAIN_SEPARATOR, "/");
    format!("file:///{}{moment}", utf8_percent_encode(path.trim_start_matches('/'), ESCAPED)).into()
}

/// Serves the page of one run.
fn serve_run(
    args: &PlayArgs,
    loaded: &ValidScenario,
    seed: u64,
    fragment: &str,
) -> Result<ExitCode, CliError> {
    // This page works only with its server, so its files do not stay.
    let dir = std::env::temp_dir().join(format!("squall-play-{}", server::random_token()?));
    let written = write_page(args, loaded, seed, EngineLocation::Server(server::ENGINE_URL), &dir);
    let page = written.map(|page| page.map(std::fs::read_to_string));
    let _ = std::fs::remove_dir_all(&dir);
    let Some(page) = page? else { return Ok(ExitCode::from(2)) };
    serve(args, [(server::HOME.into(), page.context("cannot read the page")?)].into(), fragment)
}

/// Serves `files` until Ctrl-C or SIGTERM. The announced URL ends with `fragment`.
fn serve(args: &PlayArgs, files: server::Files, fragment: &str) -> Result<ExitCode, CliError> {
    let (stop, stopped) = mpsc::channel();
    ctrlc::set_handler(move || {
        let _ = stop.send(());
    })
    .context("cannot handle Ctrl-C")?;
    let url = server::start(files)?;
    announce(format!("{url}{fragment}").as_ref(), args)?;
    say!("squall: serving the player; press Ctrl-C to stop");
    let _ = stopped.recv();
    Ok(ExitCode::SUCCESS)
}

/// Runs the scenario and writes its files to `dir`. Returns the page's path. If that fails, prints the run's summary
/// instead, and defers the error.
fn write_page(
    args: &PlayArgs,
    loaded: &ValidScenario,
    seed: u64,
    engine: EngineLocation<'_>,
    dir: &Path,
) -> Result<Option<PathBuf>, CliError> {
    // Hold the folder's lock while writing, so that no other process writes to it.
    let _folder = folder::open(Some(dir), Contents::Run(loaded, seed))?;
    let is_served = matches!(engine, EngineLocation::Server(_));
    let run = if is_served { Observations::for_page } else { Observations::for_files };
    let (outcome, _, observations) = run(loaded, seed, &Arc::default());
    let result = summary(loaded, &outcome, &SummaryOptions { compared: false, all_metrics: false });
    let around = args.at.map(|at| recording::start_before(&outcome.record, Time::ZERO + at));
    let from = args.from.map(|from| Time::ZERO + from).or(around);
    let write = |run| out_dir::write_run_for(engine, loaded, run, from, dir);
    // The user's own view of a run has its logs.
    let is_shared = args.out.is_some() && !is_served;
    let run = (outcome, observations);
    if deferred_errors::defer(if is_shared { sharing::run(loaded, run, write) } else { write(run) }).is_none()
    {
        terminal::print(&result)?;
        return Ok(None);
    }
    if !is_served {
        out_dir::page_engine::warn_if_missing(loaded, false);
    }
    Ok(Some(dir.join(PAGE)))
}

/// Prints the page's path or URL, and opens the page unless the user declined.
fn announce(page: &OsStr, args: &PlayArgs) -> Result<(), CliError> {
    terminal::print(&format!("{}\n", page.display()))?;
    if !args.no_open && !open_in_browser(page) {
        say!("squall: no browser found; open the page in one");
    }
    Ok(())
}

/// Returns a temporary directory path for this scenario and seed.
fn temp_dir_for(scenario: &str, seed: u64) -> PathBuf {
    let plain = |c: char| if c.is_ascii_alphanumeric() || c == '-' { c } else { '-' };
    let name: String = scenario.chars().map(plain).collect();
    std::env::temp_dir().join("squall-play").join(format!("{}-{seed}", name.trim_matches('-')))
}

/// Opens `page` in the default browser. Returns false if no browser could be launched.
fn open_in_browser(page: &OsStr) -> bool {
    let has_display = || ["DISPLAY", "WAYLAND_DISPLAY"].iter().any(|name| std::env::var_os(name).is_some());
    // On systems other than macOS and Windows, require a display. Without one, the launcher might start a text browser
    // in this terminal.
    let has_desktop = cfg!(any(target_os = "macos", windows)) || has_display();
    has_desktop && open::that_detached(page).is_ok()
}
