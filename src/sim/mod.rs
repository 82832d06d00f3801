//! Runs and studies of any scenario. Settings are text, as on the command line, so all of them are available.
//!
//! ```
//! use squall::sim::Sim;
//!
//! let sim = Sim::open("solo/restart").seeds(8);
//! assert_eq!(sim.run(1)?.verdict(), "pass");
//!
//! let found = sim.compare(["--vary=loss=0%,50%", "--metric=availability"])?;
//! assert_eq!(found.best("availability"), Some("loss=0%"));
//! # Ok::<(), squall::sim::Error>(())
//! ```
//!
//! [`Nodes`] tests your own state machine. The studies `compare`, `sweep` and `capacity` require the feature `cli`.

mod nodes;
mod results;
#[cfg(feature = "cli")]
mod studies;

use std::fmt;
use std::sync::atomic::AtomicBool;

use scenarios::campaigns::Campaign;
use scenarios::campaigns::seeds::Seeds;
use scenarios::explore::explore;
use scenarios::format::input;
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use scenarios::runner::{attempt, determinism};

use crate::input::override_files;
pub use nodes::Nodes;
pub use results::{Exploration, Run};
#[cfg(feature = "cli")]
pub use studies::{Capacity, Comparison, Sweep};

const DEFAULT_SEEDS: u64 = 100;

/// A library leaves Ctrl-C to its program.
static NEVER_STOPS: AtomicBool = AtomicBool::new(false);

/// A scenario with its overrides.
#[derive(Clone, Debug)]
#[must_use = "nothing runs until `run`, `test` or a study"]
pub struct Sim {
    scenario: String,
    overrides: Vec<String>,
    seeds: Option<u64>,
}

/// The reason why there is no result: an invalid scenario or option, or a model that is not deterministic.
#[derive(Clone)]
pub struct Error(String);

impl Sim {
    /// Takes a name of the library, a link, or the path of a scenario or a capsule.
    pub fn open(scenario: impl Into<String>) -> Sim {
        Sim { scenario: scenario.into(), overrides: Vec::new(), seeds: None }
    }

    /// Takes the text of a scenario in RON, YAML or JSON, or of a capsule.
    pub fn from_text(text: &str) -> Sim {
        Sim::open(input::name_for(text))
    }

    /// Changes one setting, as `--set PATH=VALUE` does: `network.link.loss=1%`, just `loss=1%`, or `@FILE`.
    pub fn set(mut self, setting: impl Into<String>) -> Sim {
        self.overrides.push(setting.into());
        self
    }

    /// Selects the seeds from 1 to `count`. Default: 100, or that of a study's command.
    pub fn seeds(self, count: u64) -> Sim {
        Sim { seeds: Some(count), ..self }
    }

    /// Runs one seed. A panic in a node fails the check `panic`.
    pub fn run(&self, seed: u64) -> Result<Run, Error> {
        let loaded = self.load(seed)?;
        let mut outcome = attempt(&loaded, seed);
        bugs::regressions::settle(&loaded, &mut outcome);
        Ok(Run::of(&loaded, outcome))
    }

    /// Runs all seeds in parallel, as `squall explore` does.
    pub fn explore(&self) -> Result<Exploration, Error> {
        let count = self.seeds.unwrap_or(DEFAULT_SEEDS);
        if count == 0 {
            return Err(Error::of("an exploration requires at least one seed"));
        }
        let loaded = self.load(1)?;
        let seeds = Seeds::all(1..count.saturating_add(1));
        let mut explored = explore(&loaded, &seeds, &mut Campaign::new(0, &(), &NEVER_STOPS));
        bugs::regressions::settle_exploration(&loaded, &mut explored);
        for finding in crate::findings::findings(&loaded, &explored) {
            determinism::confirm(&finding.capsule).map_err(Error::of)?;
        }
        Ok(Exploration::of(&loaded, explored))
    }

    /// Runs all seeds in `cargo test`, as [`testing`](crate::testing) describes.
    ///
    /// # Panics
    /// If the results are not as the scenario expects, with the first such seed and its evidence. Also for an [`Error`].
    pub fn test(&self) {
        let overrides = self.overrides().unwrap_or_else(|error| panic!("{error}"));
        crate::testing::check_named(&self.scenario, &overrides, self.seeds.unwrap_or(DEFAULT_SEEDS));
    }

    fn overrides(&self) -> Result<Vec<String>, Error> {
        let mut overrides = self.overrides.clone();
        override_files::expand(&mut overrides, std::slice::from_ref(&self.scenario)).map_err(Error::of)?;
        Ok(overrides)
    }

    fn load(&self, seed: u64) -> Result<ValidScenario, Error> {
        let loaded = load(&self.scenario, &self.overrides()?).map_err(Error::of)?;
        crate::input::notes::print_dropped([&loaded]);
        determinism::sample(&loaded, seed).map_err(Error::of)?;
        Ok(loaded)
    }
}

impl Error {
    pub(crate) fn of(reason: impl fmt::Display) -> Error {
        Error(reason.to_string())
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// `unwrap` prints the message with its lines and its caret.
impl fmt::Debug for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl std::error::Error for Error {}
