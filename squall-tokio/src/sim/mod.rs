//! Tests without a scenario file. Hosts are closures, and assertions are the checks.
//!
//! ```
//! use squall_tokio::net::{TcpListener, TcpStream};
//! use tokio::io::{AsyncReadExt, AsyncWriteExt};
//!
//! squall_tokio::sim::test(|sim| {
//!     sim.host("server", || async {
//!         let (mut stream, _) = TcpListener::bind("0.0.0.0:80").await?.accept().await?;
//!         Ok(stream.write_u8(7).await?)
//!     });
//!     sim.client("client", async {
//!         assert_eq!(TcpStream::connect("server:80").await?.read_u8().await?, 7);
//!         Ok(())
//!     });
//! });
//! ```
//!
//! A failure is shrunk and explained. `SQUALL_SEED=7 cargo test` runs only that seed, and prints its events.

mod control;
mod hang;
mod power;
mod report;
mod script;

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

pub use control::{
    bounce, crash, elapsed, hold, lookup, partition, partition_oneway, power_off, release, repair,
    repair_oneway,
};
pub use script::Sim;

/// The result of a host or a client. An error fails the test.
pub type Result<T = ()> = std::result::Result<T, Box<dyn Error>>;

/// A test with its settings.
#[derive(Clone)]
#[must_use = "a test does nothing until `run` or `hunt`"]
pub struct Test {
    setup: Arc<dyn Fn(&mut Sim) + Send + Sync>,
    seeds: u64,
    time_limit: Duration,
    overrides: Vec<String>,
    /// The numbers of the calls of [`power_off`] that a story's trial turns into [`crash`].
    spared: Vec<usize>,
}

/// Runs a test with the default settings.
///
/// # Panics
/// See [`Test::run`].
#[track_caller]
pub fn test(setup: impl Fn(&mut Sim) + Send + Sync + 'static) {
    Test::new(setup).run();
}

impl Test {
    /// Creates a test. Each run calls `setup`, so create the state that hosts share within it.
    pub fn new(setup: impl Fn(&mut Sim) + Send + Sync + 'static) -> Test {
        Test {
            setup: Arc::new(setup),
            seeds: 200,
            time_limit: Duration::from_secs(60),
            overrides: Vec::new(),
            spared: Vec::new(),
        }
    }

    /// Sets the number of runs. Default: 200.
    pub fn seeds(self, seeds: u64) -> Test {
        Test { seeds, ..self }
    }

    /// Sets the simulated time in which each client must finish. Default: 60 s.
    pub fn time_limit(self, time_limit: Duration) -> Test {
        Test { time_limit, ..self }
    }

    /// Changes a setting of the scenario, as `--set` does: `network.link.loss=1%`.
    ///
    /// By default a packet takes 5 to 6 ms and a sync 1 to 5 ms. `runtime` is strict, with a `max_delay` of 1 ms.
    pub fn set(mut self, setting: impl Into<String>) -> Test {
        self.overrides.push(setting.into());
        self
    }

    /// Runs the test with each seed.
    ///
    /// # Panics
    /// If a task panics, a host or a client returns an error, or a client does not finish. Also if a run has no verdict or
    /// does not repeat, or if a setting is invalid.
    #[track_caller]
    pub fn run(self) {
        if let Err(report) = report::explore(self) {
            panic!("{report}");
        }
    }

    /// Like [`Test::run`], but a hunt adds crashes, pauses, partitions and other faults. It crashes no client, and allows
    /// time for recovery. The assertions must hold under any such faults, so clients need timeouts and retries.
    ///
    /// # Panics
    /// See [`Test::run`].
    #[track_caller]
    pub fn hunt(self) {
        if let Err(report) = report::hunt(self) {
            panic!("{report}");
        }
    }
}
