//! The runs and the wall-clock time that a hunt may use, and its progress through them.

use std::time::{Duration, Instant};

use bugs::hunt::{Hunt, ROUND};
use sim_core::types::number::{counted, short};

use super::HuntArgs;
use crate::cli::signals::Deadline;
use crate::terminal::progress_format::{REFRESH_INTERVAL, Update, is_json, now};

/// The first round of a model has its largest runs, so an estimate waits this long.
const SAMPLE_MIN: Duration = Duration::from_secs(3);

/// The limits of one hunt.
pub struct Budget {
    /// `None` for an exhaustive search, which ends by itself.
    runs: Option<u64>,
    longest: Option<Duration>,
    started: Instant,
    /// Ends a round in progress. It is set after the first run, on which all others build.
    deadline: Option<Deadline>,
    /// Time of the latest progress update.
    shown: Option<Instant>,
    /// Whether the user has set no limit, and has yet to learn how long the hunt takes.
    owes_estimate: bool,
    /// Time at which the first round began.
    first_round: Option<Instant>,
}

impl Budget {
    /// Starts the clock of `--max-time`.
    pub fn start(args: &HuntArgs, runs: Option<u64>) -> Budget {
        Budget {
            runs,
            longest: args.time.map(Duration::from),
            started: now(),
            deadline: None,
            shown: None,
            owes_estimate: args.runs.is_none() && args.time.is_none(),
            first_round: None,
        }
    }

    /// Returns whether the time of `--max-time` has run out.
    pub fn is_late(&self) -> bool {
        self.longest.is_some_and(|longest| self.started.elapsed() >= longest)
    }

    /// Reports the progress, and returns whether another round may begin.
    pub fn allows_more(&mut self, found: &Hunt) -> bool {
        let is_spent = self.is_late() || self.runs.is_some_and(|runs| found.runs >= runs);
        if is_json() && (is_spent || self.shown.is_none_or(|at| at.elapsed() >= REFRESH_INTERVAL)) {
            self.shown = Some(now());
            self.report(found);
        }
        self.estimate(found);
        if let Some(longest) = self.longest.filter(|_| !is_spent) {
            let left = longest.saturating_sub(self.started.elapsed());
            self.deadline.get_or_insert_with(|| Deadline::after(left));
        }
        !is_spent
    }

    /// Keeps the time limit from stopping runs until the next round, so that a failure can be confirmed.
    pub fn pause(&mut self) {
        self.deadline = None;
    }

    /// Says once how long a slow hunt without limits takes.
    fn estimate(&mut self, found: &Hunt) {
        let spent = self.first_round.get_or_insert_with(now).elapsed();
        let is_due = self.owes_estimate && found.runs > 0 && (found.runs < ROUND || spent >= SAMPLE_MIN);
        let Some(runs) = self.runs.filter(|_| is_due) else { return };
        let minutes = spent.as_secs_f64() / 60.0 * runs as f64 / found.runs as f64;
        if minutes >= 1.5 {
            self.owes_estimate = false;
            let time = if minutes < 100.0 {
                format!("{minutes:.0} minutes")
            } else {
                format!("{:.0} hours", minutes / 60.0)
            };
            say!(
                "squall: at this rate, {} take about {time}; --max-time 5m or --runs 200 ends sooner, and Ctrl-C keeps the finds",
                counted(runs, "run")
            );
        }
    }

    fn report(&self, found: &Hunt) {
        let runs = self.runs.filter(|_| self.longest.is_none());
        let total = runs.map(|runs| runs.div_ceil(ROUND).saturating_mul(ROUND));
        let (done, of) = (found.runs, total.map_or(String::new(), |total| format!("/{total}")));
        let rate = short(done as f64 / self.started.elapsed().as_secs_f64().max(1e-9));
        let text =
            format!("{done}{of} runs, {} of failure, {rate}/s", counted(found.bugs.len() as u64, "kind"));
        Update { done, total, unit: "runs", text: &text }.emit_json();
    }
}
