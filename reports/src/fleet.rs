//! The page of a fleet: what jobs on a cluster have run, day by day and commit by commit, and what they found.

use sim_core::lists::CollectVec as _;

use crate::number::whole as grouped;
use crate::page::{page, table};
use crate::text::{count, escape};

/// What a fleet has done.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Fleet {
    /// The days on which runs ended, the oldest first: the day, runs, failed runs.
    pub days: Vec<(String, u64, u64)>,
    /// The failures by cause, the commonest first.
    pub failures: Vec<FleetFailure>,
    /// The commits whose scenarios ran, the latest first: the commit, jobs, runs, causes of failure.
    pub commits: Vec<(String, u64, u64, u64)>,
}

/// Failures of one cause.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FleetFailure {
    /// The check and the anomaly.
    pub cause: String,
    /// What the fastest run showed.
    pub detail: String,
    /// How many runs failed so.
    pub runs: u64,
    /// The events of the fastest.
    pub events: u64,
    /// The command that replays it.
    pub replay: String,
    /// The page on which one steps through it, from this page.
    pub player: String,
    /// The commits that show it, the latest first.
    pub commits: Vec<String>,
}

/// The page.
#[must_use]
pub fn fleet_page(fleet: &Fleet) -> String {
    let runs: u64 = fleet.days.iter().map(|(_, runs, _)| runs).sum();
    let (class, found) = match fleet.failures.len() as u64 {
        0 => ("pass", "no failure".to_string()),
        causes => ("fail", count(causes, "cause") + " of failure"),
    };
    let title = "Fleet";
    let mut body = format!("<h1>{title}</h1>\n<p class=\"verdict {class}\">{} runs on ", grouped(runs));
    body.push_str(&format!("{}: {found}.</p>\n", count(fleet.days.len() as u64, "day")));
    for failure in &fleet.failures {
        let commits: Vec<String> =
            failure.commits.iter().map(|commit| format!("<code>{}</code>", escape(commit))).collect_vec();
        body.push_str(&format!(
            "<section>\n<h2>{}</h2>\n<p>{}</p>\n<p>{}. <a href=\"{}\">Step through the fastest</a>, of {} events, or replay \
             it: <code>{}</code></p>\n<p class=\"aside\">Commits: {}</p>\n</section>\n",
            escape(&failure.cause),
            escape(&failure.detail),
            count(failure.runs, "run"),
            escape(&failure.player),
            grouped(failure.events),
            escape(&failure.replay),
            if commits.is_empty() { "none known".into() } else { commits.join(", ") }
        ));
    }
    let days =
        fleet.days.iter().map(|(day, runs, failed)| vec![day.clone(), grouped(*runs), grouped(*failed)]);
    body.push_str(&table("Runs a day", &["day", "runs", "failed"], &days.collect_vec(), &[1, 2]));
    let commits = fleet.commits.iter().map(|(commit, jobs, runs, causes)| {
        vec![commit.clone(), grouped(*jobs), grouped(*runs), grouped(*causes)]
    });
    let head = ["commit", "jobs", "runs", "causes of failure"];
    body.push_str(&table("Commits", &head, &commits.collect_vec(), &[1, 2, 3]));
    page(title, &body)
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
