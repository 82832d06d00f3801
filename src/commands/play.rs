//! `squall play`: writes an interactive page for stepping through a run, and opens it in a browser.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Args, ValueHint};
use reports::pages::atomic_write::PAGE;
use scenarios::RunOptions;
use scenarios::campaigns::folder::Folder;
use scenarios::runner::run;
use sim_core::{SimDuration, Time};

use crate::cli::arguments::ScenarioArgs;
use crate::cli::campaign;
use crate::cli::error::CliError;
use crate::out_dir::{self, deferred_errors};
use crate::terminal;
use crate::terminal::summary::{SummaryOptions, summary};

/// Options of `play`.
#[derive(Debug, Args)]
pub struct PlayArgs {
    /// The scenario to run.
    #[command(flatten)]
    pub scenario: ScenarioArgs,
    /// Seed [default: the scenario's, else 1]
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Start recording a long run at this time, as in 5s [default: around the violation or the first fault]
    #[arg(long, value_name = "TIME")]
    pub from: Option<SimDuration>,
    /// Write the page to DIR [default: a temporary directory]
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub out: Option<PathBuf>,
    /// Print the path of the page, but do not open it
    #[arg(long)]
    pub no_open: bool,
}

/// Runs `squall play`.
pub fn play(args: &PlayArgs) -> Result<ExitCode, CliError> {
    let loaded = scenarios::load(&args.scenario.scenario, &args.scenario.set)?;
    loaded.notes.iter().for_each(|note| say!("squall: {note}"));
    let seed = args.seed.unwrap_or_else(|| loaded.seed());
    say!("squall: {} with seed {seed}", loaded.name);
    let dir = args.out.clone().unwrap_or_else(|| temp_dir_for(&loaded.name, seed));
    // Hold the folder's lock until the command ends, so that no other process writes to it.
    let folder = campaign::folder_or_defer(Some(&dir), None)?;
    let outcome = run(&loaded, seed, &RunOptions::default());
    let result = summary(&loaded, &outcome, &SummaryOptions { compared: false, all_metrics: false });
    let from = args.from.map(|from| Time::ZERO + from);
    let write =
        |folder: &Folder| deferred_errors::defer(out_dir::write_run(&loaded, outcome, from, folder.path()));
    if folder.as_ref().and_then(write).is_none() {
        terminal::print(&result)?;
        return Ok(ExitCode::from(2));
    }
    let page = dir.join(PAGE);
    terminal::print(&format!("{}\n", page.display()))?;
    if !args.no_open && !open_in_browser(&page) {
        say!("squall: no browser found; open the page in one");
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns a temporary directory path for this scenario and seed.
fn temp_dir_for(scenario: &str, seed: u64) -> PathBuf {
    let plain = |c: char| if c.is_ascii_alphanumeric() || c == '-' { c } else { '-' };
    let name: String = scenario.chars().map(plain).collect();
    std::env::temp_dir().join("squall-play").join(format!("{}-{seed}", name.trim_matches('-')))
}

/// Opens `page` in the default browser. Returns false if no browser could be launched.
fn open_in_browser(page: &Path) -> bool {
    let has_display = || ["DISPLAY", "WAYLAND_DISPLAY"].iter().any(|name| std::env::var_os(name).is_some());
    // On systems other than macOS and Windows, require a display. Without one, the launcher might start a text browser
    // in this terminal.
    let has_desktop = cfg!(any(target_os = "macos", windows)) || has_display();
    has_desktop && open::that_detached(page).is_ok()
}
