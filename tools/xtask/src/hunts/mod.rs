//! Measures hunts on the planted bugs of `tools/hunts`. `cases` reads the bugs, `search` runs Squall, and `results` stores its times.

mod cases;
pub mod meter;
mod results;
mod search;
pub mod stateright;

use std::path::PathBuf;

use anyhow::{Result, ensure};
use clap::Args;
use xshell::{Shell, cmd};

use crate::project;
use search::Search;

const CRATE: &str = "tools/hunts/rust";

#[derive(Args)]
pub struct Options {
    /// Run only the bugs whose KIND/SYSTEM/NAME contains this text
    #[arg(long, value_name = "TEXT", default_value = "", hide_default_value = true)]
    bug: String,
    /// Run the systems that are held out. Do not tune the search on them
    #[arg(long)]
    held_out: bool,
    /// Hunt the fixed twins instead, and fail if one does
    #[arg(long)]
    twins: bool,
    /// Only check that each bug fails its recorded run, and that the fixed twin passes it
    #[arg(long, conflicts_with_all = ["twins", "column"])]
    witnesses: bool,
    /// The only strategy, such as seeds. Async tests have no other
    #[arg(long, value_name = "STRATEGY")]
    by: Option<String>,
    /// Seeds of the measurement, separated by commas. Two seeds share no run
    #[arg(long, value_name = "N", value_delimiter = ',', default_value = "1,2,3", value_parser = clap::value_parser!(u32).range(1..))]
    seeds: Vec<u32>,
    /// A hunt misses once it has had this many CPU seconds, and --runs
    #[arg(long, value_name = "SECONDS", default_value_t = 120.0)]
    budget: f64,
    /// The least number of runs of a miss
    #[arg(long, value_name = "N", default_value_t = 200)]
    runs: u64,
    /// The folder of the systems
    #[arg(long, value_name = "DIR", default_value = "tools/hunts/systems")]
    systems: PathBuf,
    /// The binaries of tools/hunts/rust, as from another commit [default: build them]
    #[arg(long, value_name = "DIR")]
    built: Option<PathBuf>,
    /// Store the results in the book under this name, such as default
    #[arg(long, value_name = "NAME", conflicts_with = "twins")]
    column: Option<String>,
}

pub fn run(sh: &Shell, options: &Options) -> Result<()> {
    let built = match &options.built {
        Some(folder) => std::path::absolute(folder)?,
        None => {
            let _folder = sh.push_dir(CRATE);
            cmd!(sh, "cargo build --release --locked --target-dir target").run()?;
            project::root().join(CRATE).join("target/release")
        }
    };
    let search = Search { squall: project::given_or_built_binary(sh)?, built, options };
    let mut cases = cases::read(&project::root().join(&options.systems), options.twins)?;
    cases.retain(|case| case.is_held_out == options.held_out && case.path().contains(&options.bug));
    ensure!(!cases.is_empty(), "no bug has {:?} in its name", options.bug);
    if options.witnesses {
        return cases.iter().try_for_each(|case| search.check_witness(case));
    }
    let mut failures = 0;
    for &seed in &options.seeds {
        for case in &cases {
            let result = search.run(case, seed)?;
            println!("{:<60} seed {seed}: {result}", case.path());
            failures += u32::from(result.failure.is_some());
            if let Some(column) = &options.column {
                results::add(case, column, seed, &result)?;
            }
        }
    }
    ensure!(!options.twins || failures == 0, "{failures} hunts of fixed twins have failed");
    Ok(())
}
