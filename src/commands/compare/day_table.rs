//! The table of a comparison on all days, for the terminal and for Markdown.

use checks::metric::served::{Aspect, Percentile};
use scenarios::campaigns::RunKey;
use studies::compare::all_days::review::Review;
use studies::compare::judged::Judged;
use studies::harm::amount;

/// Returns the head and a row for each day and metric, with the candidates' means.
pub(super) fn table(review: &Review, head: impl Iterator<Item = String>) -> Vec<Vec<String>> {
    let rows = review.days.iter().flat_map(rows);
    [["day".to_string(), "metric".to_string()].into_iter().chain(head).collect()]
        .into_iter()
        .chain(rows)
        .collect()
}

/// Returns a day's rows: the selected metrics, the main ones, and those that tell more.
fn rows(day: &Judged) -> Vec<Vec<String>> {
    let worse = day.regressions();
    let means = |name: &str| -> Option<Vec<f64>> {
        let mean = |candidate| {
            let values =
                day.found.seeds.iter().filter_map(|&seed| day.runs.value(RunKey { seed, candidate }, name));
            Some(checks::stats::summary::Summary::of(values.collect())?.mean)
        };
        (0..day.found.labels.len()).map(mean).collect()
    };
    let shown = day
        .shown()
        .map(|(name, metric)| (name.clone(), metric.candidates.iter().map(|own| own.mean).collect()));
    let mut all: Vec<(String, Vec<f64>)> = shown.collect();
    let is_near = |a: &[f64], b: &[f64]| a.iter().zip(b).all(|(a, b)| (a - b).abs() <= 0.02 * b.abs());
    for name in [Aspect::FullReplies, Aspect::Wait(Percentile::P99)].map(|aspect| aspect.metric(None)) {
        let own = means(&name).filter(|own| !all.iter().any(|(_, known)| is_near(own, known)));
        all.extend(own.map(|own| (name, own)));
    }
    for name in worse.iter().map(|one| &one.loss.metric) {
        let own = means(name).filter(|_| all.iter().all(|(known, _)| known != name));
        all.extend(own.map(|own| (name.clone(), own)));
    }
    let row = |(index, (name, means)): (usize, &(String, Vec<f64>))| {
        let cell = |(c, mean): (usize, &f64)| {
            let is_worse = worse.iter().any(|one| one.candidate == c && one.loss.metric == *name);
            format!("{}{}", if is_worse { "worse: " } else { "" }, amount(name, *mean))
        };
        let label = if index == 0 { day.name() } else { "" };
        [label.to_string(), name.clone()].into_iter().chain(means.iter().enumerate().map(cell)).collect()
    };
    all.iter().enumerate().map(row).collect()
}
