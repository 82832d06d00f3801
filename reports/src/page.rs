//! The page of a run and of an exploration: one HTML file with its pictures inside and nothing from outside, for
//! reading, for sending and for printing.
//!
//! Pictures, checks and tables need no script: everything is there at once, and a browser's search finds it. A run that was
//! recorded has the player above them ([`crate::play`]).

use checks::in_flight::outcomes;
use checks::verdict::Verdict;
use sim_core::lists::CollectVec as _;
use sim_core::record::Record;
use sim_core::recording::NODES_MAX;

use crate::case::Case;
use crate::evidence::{circumstances, exhibits};
use crate::heading::run_name;
use crate::input::{Distributions, Run};
use crate::lanes::end_ns;
use crate::number::{duration, instant, metric, unit_of, whole as grouped};
pub use crate::pictures::Picture;
use crate::pictures::run_pictures;
use crate::play::{self, Played, Source};
use crate::story::{Moment, story};
use crate::text::{count, escape, words};

/// The look of a page: light or dark as the reader has it, white on paper.
const STYLE: &str = include_str!("page.css");
/// At most this many rows of a table; the record has them all.
const ROWS_MAX: usize = 200;

/// The page of a run, with these pictures inside.
#[must_use]
pub fn run_page(run: &Run<'_>, pictures: &[Picture]) -> String {
    let mut body = told(run) + &report(run, pictures);
    if run.record.node_count > NODES_MAX {
        let most = grouped(u64::from(NODES_MAX));
        let text = format!(
            "<p class=\"aside\">The player shows runs of at most {most} nodes, so this page has none.</p>\n"
        );
        body.insert_str(0, &text);
    }
    page(&run_name(run.record), &body)
}

/// What a player would tell.
fn told(run: &Run<'_>) -> String {
    let story = story(run, None);
    let moment = |moment: &Moment| vec![instant(moment.at.0, run.record.ended.0), moment.text.clone()];
    let moments: Vec<Vec<String>> = story.moments.iter().map(moment).collect_vec();
    format!("<p>{}</p>\n{}", escape(&story.sentence), table("Moments", &["at", "what"], &moments, &[]))
}

/// The same with the player above the pictures.
#[must_use]
pub fn played_page(run: &Run<'_>, played: &Played<'_>, pictures: &[Picture]) -> String {
    below(&play::section(run, played), run, pictures)
}

/// The same with a player that can change the run.
#[must_use]
pub fn live_page(run: &Run<'_>, played: &Played<'_>, source: &Source<'_>, pictures: &[Picture]) -> String {
    below(&play::live_section(run, played, source), run, pictures)
}

pub(crate) fn below(player: &str, run: &Run<'_>, pictures: &[Picture]) -> String {
    let body = format!("<div id=\"report\">\n{}</div>\n", report(run, pictures));
    whole(&run_name(run.record), &play::head(), player, &body)
}

/// Verdict, pictures and tables.
fn report(run: &Run<'_>, pictures: &[Picture]) -> String {
    let record = run.record;
    let mut body = String::new();
    let verdict = run.verdict();
    body.push_str(&format!("<h1>{}</h1>\n", escape(&run_name(record))));
    if !run.about.is_empty() {
        body.push_str(&format!("<p>{}</p>\n", escape(run.about)));
    }
    let expected = match (run.as_expected, verdict) {
        (Some(true), "fail") => " This is what the scenario is made to show.",
        (Some(false), _) => " The scenario expects otherwise.",
        _ => "",
    };
    let concluded = format!("{}{expected}", conclusion(run));
    body.push_str(&format!("<p class=\"verdict {verdict}\">{}</p>\n", escape(&concluded)));
    body.push_str(&identity(run));
    let (witnesses, plots): (Vec<&Picture>, Vec<&Picture>) =
        pictures.iter().partition(|(name, _)| name.starts_with("witness") || name.starts_with("cycle"));
    body.push_str(&checks(run));
    let narrow = run_pictures(&Run { is_slide: true, ..*run });
    body.push_str(&figures(witnesses.into_iter().chain(plots), &narrow));
    body.push_str(&faults(record));
    let numbers = metrics(run.metrics) + &marks(record) + &network(record);
    body.push_str(&format!("<details>\n<summary>Metrics</summary>\n{numbers}</details>\n"));
    body
}

/// The page of an exploration, with its picture inside.
#[must_use]
pub fn exploration_page(input: &Distributions, pictures: &[&str]) -> String {
    let scenario = if input.scenario.is_empty() { "unnamed scenario" } else { &input.scenario };
    let title = format!("{scenario} · {}", count(input.seeds.len() as u64, "seed"));
    let mut body = format!("<h1>{}</h1>\n", escape(&title));
    let failed = input.failures.len() as u64;
    let (class, text) = match (failed, input.seeds.is_empty()) {
        (_, true) => ("unknown", "No runs.".to_string()),
        (0, false) => ("pass", "Every check passed on every seed.".to_string()),
        _ => ("fail", format!("{}.", count(failed, "failure"))),
    };
    body.push_str(&format!("<p class=\"verdict {class}\">{}</p>\n", escape(&text)));
    if !input.replay.is_empty() {
        body.push_str(&format!("<p>Again: <code>{}</code></p>\n", escape(&input.replay)));
    }
    for picture in pictures {
        body.push_str(&figure(picture));
    }
    let rows: Vec<Vec<String>> = input
        .failures
        .iter()
        .map(|failure| {
            let seed = input.seeds.get(failure.run).map_or_else(String::new, u64::to_string);
            vec![seed, failure.check.clone(), failure.detail.clone(), failure.replay.clone()]
        })
        .collect_vec();
    body.push_str(&table("Failures", &["seed", "check", "why", "replay"], &rows, &[0]));
    page(&title, &body)
}

pub(crate) fn page(title: &str, body: &str) -> String {
    whole(title, "", "", body)
}

/// A page with more in its head, and something as wide as the window above its text.
fn whole(title: &str, head: &str, above: &str, body: &str) -> String {
    format!(
        "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <meta name=\"color-scheme\" content=\"light dark\">\n<title>{} · Squall</title>\n\
         <style>\n{STYLE}</style>\n{head}</head>\n<body>\n{above}<main>\n{body}</main>\n</body>\n</html>\n",
        escape(title)
    )
}

/// Pictures inside the page, each with its namesake for narrow screens if there is one.
pub(crate) fn figures<'a>(pictures: impl IntoIterator<Item = &'a Picture>, narrow: &[Picture]) -> String {
    let both = |(name, svg): &Picture| {
        let other = narrow.iter().find(|(own, _)| own == name);
        other.map_or_else(|| figure(svg), |(_, other)| figure_of_both(svg, other))
    };
    pictures.into_iter().map(both).collect()
}

/// A picture inside the page; it carries its own title and description.
fn figure(svg: &str) -> String {
    // Inside a page the width is the page's; the view box keeps the shape.
    format!("<figure>\n{svg}</figure>\n")
}

/// A picture, and the one for slides, which has larger texts, for narrow screens.
fn figure_of_both(wide: &str, narrow: &str) -> String {
    // Names are unique in a page: `timeline-title` becomes `timeline-narrow-title`.
    let named = narrow.split_once("aria-labelledby=\"").and_then(|(_, rest)| rest.split_once("-title"));
    let narrow = named.map_or_else(String::new, |(stem, _)| {
        narrow.replace(&format!("{stem}-"), &format!("{stem}-narrow-"))
    });
    format!("<figure>\n<div class=\"wide\">{wide}</div>\n<div class=\"narrow\">{narrow}</div>\n</figure>\n")
}

/// A table with a heading; nothing if it has no rows. `numbers` are the columns of numbers.
pub(crate) fn table(title: &str, head: &[&str], rows: &[Vec<String>], numbers: &[usize]) -> String {
    if rows.is_empty() {
        return String::new();
    }
    let class = |column: usize| if numbers.contains(&column) { " class=\"n\"" } else { "" };
    let mut html = format!("<section>\n<h2>{}</h2>\n<table>\n<thead><tr>", escape(title));
    for (column, name) in head.iter().enumerate() {
        html.push_str(&format!("<th scope=\"col\"{}>{}</th>", class(column), escape(name)));
    }
    html.push_str("</tr></thead>\n<tbody>\n");
    for row in rows.iter().take(ROWS_MAX) {
        html.push_str("<tr>");
        for (column, cell) in row.iter().enumerate() {
            html.push_str(&format!("<td{}>{}</td>", class(column), escape(cell)));
        }
        html.push_str("</tr>\n");
    }
    html.push_str("</tbody>\n</table>\n");
    if rows.len() > ROWS_MAX {
        let more = grouped((rows.len() - ROWS_MAX) as u64);
        html.push_str(&format!("<p class=\"aside\">and {more} more in the record</p>\n"));
    }
    html.push_str("</section>\n");
    html
}

fn conclusion(run: &Run<'_>) -> String {
    let failed: Vec<&str> = run.witnesses().map(|(check, _)| check).collect_vec();
    match run.verdict() {
        "fail" if !failed.is_empty() => format!("Violated: {}.", failed.join(", ")),
        "fail" => match &run.record.violation {
            Some(violation) => format!("Violated: {}.", violation.property),
            None => "Violated.".into(),
        },
        "pass" => format!("Passed: {}.", count(run.findings.len() as u64, "check")),
        _ if run.findings.is_empty() => "Not judged.".into(),
        _ => "Undecided: a check could not tell.".into(),
    }
}

fn identity(run: &Run<'_>) -> String {
    let record = run.record;
    let (ok, failed, unknown) = outcomes(record);
    let operations = format!("{} ok, {} failed, {} unknown", grouped(ok), grouped(failed), grouped(unknown));
    let mut rows = vec![
        ("scenario", record.scenario.clone()),
        ("seed", record.seed.to_string()),
        ("fingerprint", record.fingerprint.to_string()),
        ("scenario hash", record.scenario_hash.clone()),
        ("simulated time", duration(record.ended.0 as f64)),
        ("events", grouped(record.events)),
        ("nodes", grouped(u64::from(record.node_count))),
        ("operations", operations),
    ];
    rows.retain(|(_, value)| !value.is_empty());
    let mut html = String::new();
    if !run.replay.is_empty() {
        html.push_str(&format!("<p>Again: <code>{}</code></p>\n", escape(run.replay)));
    }
    html.push_str("<dl>\n");
    for (name, value) in rows {
        let code = matches!(name, "fingerprint" | "scenario hash");
        let value = escape(&value);
        let value = if code { format!("<code>{value}</code>") } else { value };
        html.push_str(&format!("<div><dt>{name}</dt><dd>{value}</dd></div>\n"));
    }
    html.push_str("</dl>\n");
    html
}

/// What each check said, violations with their story.
fn checks(run: &Run<'_>) -> String {
    let record = run.record;
    let (end, case) = (end_ns(record), Case::of_run(record));
    let mut html = String::new();
    if let Some(violation) = &record.violation {
        html.push_str(&format!(
            "<li class=\"fail\"><strong>{}</strong> violated at {}, node {}: {}</li>\n",
            escape(&violation.property),
            instant(violation.at.0, end),
            escape(&record.name_of(violation.node)),
            escape(&violation.detail)
        ));
    }
    for finding in run.findings {
        let word = finding.verdict.word();
        html.push_str(&format!("<li class=\"{word}\"><strong>{}</strong>: {word}", escape(&finding.check)));
        match &finding.verdict {
            Verdict::Fail(witness) => {
                html.push_str(&format!(" · {}. {}", escape(&witness.anomaly), escape(&witness.headline)));
                html.push_str("\n<ol class=\"story\">\n");
                for step in &witness.story {
                    html.push_str(&format!("<li>{}</li>\n", escape(step)));
                }
                html.push_str("</ol>\n");
                let (exhibits, more) = exhibits(witness, &case);
                for exhibit in &exhibits {
                    let (what, how) = (&exhibit.words, circumstances(exhibit.entry, &case));
                    html.push_str(&format!(
                        "<p class=\"aside\"><code>{}</code> {}</p>\n",
                        escape(what),
                        escape(&how)
                    ));
                }
                if more > 0 {
                    html.push_str(&format!("<p class=\"aside\">and {more} more operations</p>\n"));
                }
            }
            Verdict::Unknown(why) => html.push_str(&format!(" · {}", escape(why))),
            Verdict::Pass if !finding.detail.is_empty() => {
                html.push_str(&format!(" · {}", escape(&finding.detail)));
            }
            Verdict::Pass => {}
        }
        html.push_str("</li>\n");
    }
    if html.is_empty() {
        html
    } else {
        format!("<section>\n<h2>Checks</h2>\n<ul>\n{html}</ul>\n</section>\n")
    }
}

/// Groups of metrics, by the first word of their names. Those of no group are the last.
const METRIC_GROUPS: [(&str, &[&str]); 6] = [
    ("Operations", &["operations", "availability", "throughput", "attempts"]),
    ("Latency", &["latency"]),
    ("Faults and recovery", &["outage", "recover", "failover", "faults", "crashes", "halts"]),
    ("Leaders", &["elections", "leader", "leaderless"]),
    ("Traffic", &["messages", "bytes"]),
    ("Other metrics", &[]),
];

fn metrics(metrics: &[(String, f64)]) -> String {
    let group = |name: &str| {
        let word = name.split('_').next().unwrap_or(name);
        let named = METRIC_GROUPS.iter().position(|(_, words)| words.contains(&word));
        named.unwrap_or(METRIC_GROUPS.len() - 1)
    };
    let row = |(name, value): &(String, f64)| vec![unit_of(name, *value).0, metric(name, *value)];
    let table_of = |(place, (title, _)): (usize, &(&str, &[&str]))| {
        let own = metrics.iter().filter(|(name, _)| group(name) == place);
        table(title, &["metric", "value"], &own.map(row).collect_vec(), &[1])
    };
    METRIC_GROUPS.iter().enumerate().map(table_of).collect()
}

fn faults(record: &Record) -> String {
    let end = end_ns(record);
    let row = |fault: &sim_core::record::Injection| {
        let until = match fault.until {
            Some(until) if until == fault.at => String::new(),
            Some(until) => instant(until.0, end),
            None => "end".into(),
        };
        vec![instant(fault.at.0, end), until, words(&fault.fault), fault.detail.clone()]
    };
    let rows: Vec<Vec<String>> = record.faults.iter().map(row).collect_vec();
    table("Faults", &["from", "until", "fault", "on"], &rows, &[0, 1])
}

fn marks(record: &Record) -> String {
    let rows: Vec<Vec<String>> =
        record.marks.iter().map(|(name, count)| vec![name.clone(), grouped(*count)]).collect_vec();
    table("Marks", &["mark", "count"], &rows, &[1])
}

fn network(record: &Record) -> String {
    let counts = record.network;
    let all = [
        ("sent", counts.sent),
        ("delivered", counts.delivered),
        ("bytes", counts.bytes),
        ("lost on a link", counts.lost),
        ("duplicated", counts.duplicated),
        ("stopped by a partition", counts.blocked),
        ("dropped by a full queue or too large", counts.overflowed),
        ("dropped as damaged", counts.corrupted),
        ("arrived at a dead node", counts.to_dead),
        ("turned away by a full inbox", counts.inbox_full),
    ];
    let shown = all.iter().filter(|(_, count)| *count > 0);
    let rows: Vec<Vec<String>> =
        shown.map(|(name, count)| vec![(*name).to_string(), grouped(*count)]).collect_vec();
    table("Messages", &["messages", "count"], &rows, &[1])
}
