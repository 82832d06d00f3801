//! `squall play`: writes an interactive page for stepping through a run, and opens it in a browser.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Args, ValueHint};
use reports::PAGE;
use scenarios::campaign::folder::Folder;
use scenarios::run::{RunOptions, run};
use scenarios::time::{Span, Time};

use crate::arguments::ScenarioArgs;
use crate::summary::{Told, summary};
use crate::trouble::Trouble;
use crate::{campaign, output, pictures, unwritten};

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
    pub from: Option<Span>,
    /// Write the page to DIR [default: a temporary directory]
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub out: Option<PathBuf>,
    /// Print the path of the page, but do not open it
    #[arg(long)]
    pub no_open: bool,
}

/// Runs `squall play`.
pub fn play(args: &PlayArgs) -> Result<ExitCode, Trouble> {
    let loaded = scenarios::load(&args.scenario.scenario, &args.scenario.set)?;
    loaded.notes.iter().for_each(|note| say!("squall: {note}"));
    let seed = args.seed.unwrap_or_else(|| loaded.seed());
    say!("squall: {} with seed {seed}", loaded.name);
    let dir = args.out.clone().unwrap_or_else(|| temporary(&loaded.name, seed));
    // Hold the folder's lock until the command ends, so that no other process writes to it.
    let folder = campaign::folder_of(Some(&dir), None)?;
    let outcome = run(&loaded, seed, &RunOptions::default());
    let result = summary(&loaded, &outcome, &Told { compared: false, all_metrics: false });
    let from = args.from.map(|from| Time::ZERO + from);
    let write =
        |folder: &Folder| unwritten::defer(pictures::write_run(&loaded, outcome, from, folder.path()));
    if folder.as_ref().and_then(write).is_none() {
        output::print(&result)?;
        return Ok(ExitCode::from(2));
    }
    let page = dir.join(PAGE);
    output::print(&format!("{}\n", page.display()))?;
    if !args.no_open && !open_in_browser(&page) {
        say!("squall: no browser found; open the page in one");
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns a temporary directory path for this scenario and seed.
fn temporary(scenario: &str, seed: u64) -> PathBuf {
    let plain = |c: char| if c.is_ascii_alphanumeric() || c == '-' { c } else { '-' };
    let name: String = scenario.chars().map(plain).collect();
    std::env::temp_dir().join("squall-play").join(format!("{}-{seed}", name.trim_matches('-')))
}

/// Opens `page` in the default browser. Returns false if no browser could be launched.
fn open_in_browser(page: &Path) -> bool {
    let has_display = || ["DISPLAY", "WAYLAND_DISPLAY"].iter().any(|name| std::env::var_os(name).is_some());
    // Without a display, a launcher may start a text browser in this terminal.
    let has_desktop = cfg!(any(target_os = "macos", windows)) || has_display();
    has_desktop && open::that_detached(page).is_ok()
}
