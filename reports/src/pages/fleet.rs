//! The fleet report: an HTML summary of the runs and failures of simulation jobs on a compute cluster, by day and by
//! commit.

use maud::{Html, html};
use sim_core::types::number::counted;

use crate::draw::number::whole as grouped;
use crate::pages::run::{page, table};

/// Aggregated results of simulation jobs on a compute cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Fleet {
    /// `(day, runs, failed runs)` for each day on which runs ended, oldest first.
    pub days: Vec<(String, u64, u64)>,
    /// Failures grouped by cause, most common first.
    pub failures: Vec<FleetFailure>,
    /// `(commit, jobs, runs, failure causes)` for each tested commit, newest first.
    pub commits: Vec<(String, u64, u64, u64)>,
}

/// A group of failed runs with the same cause.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FleetFailure {
    /// The failed check and its anomaly.
    pub cause: String,
    /// Failure details from the run that failed fastest.
    pub detail: String,
    /// Number of runs that failed with this cause.
    pub runs: u64,
    /// Number of events in the run that failed fastest.
    pub events: u64,
    /// Command that replays the run that failed fastest.
    pub replay: String,
    /// Relative link to the player page for the run that failed fastest.
    pub player: String,
    /// Commits in which the failure occurred, newest first.
    pub commits: Vec<String>,
}

/// Renders the fleet report as HTML.
#[must_use]
pub fn fleet_page(fleet: &Fleet) -> String {
    let runs: u64 = fleet.days.iter().map(|(_, runs, _)| runs).sum();
    let (class, found) = match fleet.failures.len() as u64 {
        0 => ("pass", "no failure".to_string()),
        causes => ("fail", counted(causes, "cause") + " of failure"),
    };
    let title = "Fleet";
    let days =
        fleet.days.iter().map(|(day, runs, failed)| vec![day.clone(), grouped(*runs), grouped(*failed)]);
    let commits = fleet.commits.iter().map(|(commit, jobs, runs, causes)| {
        vec![commit.clone(), grouped(*jobs), grouped(*runs), grouped(*causes)]
    });
    let head = ["commit", "jobs", "runs", "causes of failure"];
    let body = html! {
        h1 { (title) }
        p class={ "verdict " (class) } { (grouped(runs)) " runs on " (counted(fleet.days.len() as u64, "day")) ": " (found) "." }
        @for failure in &fleet.failures { (failure_section(failure)) }
        (table("Runs a day", &["day", "runs", "failed"], &days.collect::<Vec<_>>(), &[1, 2]))
        (table("Commits", &head, &commits.collect::<Vec<_>>(), &[1, 2, 3]))
    };
    page(title, body)
}

fn failure_section(failure: &FleetFailure) -> Html {
    html! {
        section {
            h2 { (failure.cause) }
            p { (failure.detail) }
            p {
                (counted(failure.runs, "run")) ". " a href=(failure.player) { "Step through the fastest" }
                ", of " (grouped(failure.events)) " events, or replay it: " code { (failure.replay) }
            }
            p.aside {
                "Commits: "
                @if failure.commits.is_empty() { "none known" }
                @for (index, commit) in failure.commits.iter().enumerate() {
                    @if index > 0 { ", " }
                    code { (commit) }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Fleet, FleetFailure, fleet_page};

    #[test]
    fn a_page_names_each_cause_with_its_player_and_its_command() {
        let failure = FleetFailure {
            cause: "linearizable, stale read".into(),
            detail: "n1 <old>".into(),
            runs: 3,
            events: 12_000,
            replay: "squall replay a.ron --seed 7".into(),
            player: "failures/1/report.html".into(),
            commits: vec!["0123abcd".into()],
        };
        let fleet = Fleet {
            days: vec![("2026-03-01".into(), 20_000, 3)],
            failures: vec![failure],
            commits: vec![("0123abcd".into(), 1, 20_000, 1)],
        };
        let page = fleet_page(&fleet);
        for part in [
            "20,000 runs on 1 day: 1 cause of failure.",
            "n1 &lt;old&gt;",
            "href=\"failures/1/report.html\"",
            "squall replay a.ron --seed 7",
            "<td>0123abcd</td>",
        ] {
            assert!(page.contains(part), "{part}: {page}");
        }
        assert!(fleet_page(&Fleet::default()).contains("no failure"));
    }
}
