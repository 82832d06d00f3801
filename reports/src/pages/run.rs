//! Builds the HTML report of a run: one self-contained file with inline SVGs, suitable for sharing
//! and printing.
//!
//! Charts, checks and tables need no JavaScript, so the browser's search finds everything. The report of a recorded run
//! has the player above them ([`crate::pages::player`]).

use std::slice;

use checks::metric::availability::in_flight::outcomes;
use checks::metric::declaration::Kind;
use checks::metric::kind;
use checks::verdict::{Verdict, Witness};
use maud::{DOCTYPE, Html, html};
use sim_core::observers::recording::NODES_MAX;
use sim_core::records::Record;
use sim_core::types::number::counted;

pub use crate::charts::run_charts::Picture;
use crate::charts::run_charts::run_pictures;
use crate::data::Run;
use crate::data::lanes::end_ns;
use crate::data::service_tables::{FigureTable, service_tables};
use crate::data::summary::{Moment, story};
use crate::data::violation_context::ViolationContext;
use crate::data::witness::{entry_details, witness_operations};
use crate::draw::heading::run_name;
use crate::draw::markup;
use crate::draw::number::{duration, instant, metric, unit_of, whole as grouped};
use crate::draw::style::Layout;
use crate::draw::text::split_camel_case;

/// The report's style sheet. It follows the reader's light or dark preference, and prints on white.
const STYLE: &str = include_str!("page.css");
/// Maximum rows per table. The files beside the page have the full data.
const ROWS_MAX: usize = 200;

/// Renders a run's HTML report without the player.
#[must_use]
pub fn run_page(run: &Run<'_>, pictures: &[Picture]) -> String {
    let body = html! {
        @if run.record.node_count > NODES_MAX {
            p.aside { "The player shows runs of at most " (grouped(u64::from(NODES_MAX))) " nodes, so this page has none." }
        }
        (summary_html(run))
        (report(run, pictures))
    };
    page(&run_name(run.record), body)
}

/// Renders the run's summary and key moments as static HTML, in place of the player.
fn summary_html(run: &Run<'_>) -> Html {
    let story = story(run, None);
    let moment = |moment: &Moment| vec![instant(moment.at.0, run.record.ended.0), moment.text.clone()];
    let moments: Vec<Vec<String>> = story.moments.iter().map(moment).collect();
    html! { p { (story.sentence) } (table("Moments", &["at", "what"], &moments, &[])) }
}

pub(crate) fn page_with_player(head: &str, player: &str, run: &Run<'_>, pictures: &[Picture]) -> String {
    // The `player` module has already escaped both strings, so they must not be escaped again.
    let (head, player) =
        (Html::from_already_escaped(head.to_string()), Html::from_already_escaped(player.to_string()));
    html_document(&run_name(run.record), head, player, html! { div id="report" { (report(run, pictures)) } })
}

/// Renders the report body: verdict, charts and tables.
fn report(run: &Run<'_>, pictures: &[Picture]) -> Html {
    let record = run.record;
    let verdict = run.verdict();
    let expected = match (run.as_expected, verdict) {
        (Some(true), "fail") => " This is what the scenario is made to show.",
        (Some(false), _) => " The scenario expects otherwise.",
        _ => "",
    };
    let narrow = run_pictures(&Run { layout: Layout::Phone, ..*run });
    html! {
        h1 { (run_name(record)) }
        @if !run.about.is_empty() { p { (run.about) } }
        p class={ "verdict " (verdict) } { (conclusion(run)) (expected) }
        @for caveat in run.caveats { p { "Caveat: " (caveat) } }
        (replay_command(run.replay))
        (run_details(record))
        (checks(run))
        (figures(pictures, &narrow))
        @for own in service_tables(record) { (figure_table(&own)) }
        (faults(record))
        details { summary { "Metrics" } (metrics(run.metrics)) (marks(record)) (network(record)) }
    }
}

pub(crate) fn page(title: &str, body: Html) -> String {
    html_document(title, Html::default(), Html::default(), body)
}

/// Builds a complete HTML document. `head` is appended to `<head>`, and `above` is full-width content before `<main>`.
fn html_document(title: &str, head: Html, above: Html, body: Html) -> String {
    markup::finish(html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                title { (title) " · Squall" }
                style { (Html::from_already_escaped_const(STYLE)) }
                (head)
            }
            body { (above) main { (body) } }
        }
        "\n"
    })
}

/// The command that repeats a run or a campaign; nothing if `command` is empty.
pub(crate) fn replay_command(command: &str) -> Html {
    html! { @if !command.is_empty() { p { "Reproduce: " code { (command) } } } }
}

/// Embeds each chart, and the version for a phone that `narrow` has under the same name.
pub(crate) fn figures(pictures: &[Picture], narrow: &[Picture]) -> Html {
    html! {
        @for (name, svg) in pictures {
            @let phone = narrow.iter().find(|(other, own)| other == name && own != svg);
            // A story leads to a chart by the name of its file.
            div data-file=(name) { (figure(slice::from_ref(svg), phone.map(|(_, own)| slice::from_ref(own)).unwrap_or_default())) }
        }
    }
}

/// Embeds the sheets of a chart, and those that replace them on a phone. Without these, a phone scrolls the chart.
pub(crate) fn figure(wide: &[String], narrow: &[String]) -> Html {
    // A canvas has escaped the text of its SVG.
    let svg = |sheet: &String| Html::from_already_escaped(sheet.clone());
    html! {
        @for sheet in wide { figure.wide[!narrow.is_empty()] { (svg(sheet)) } }
        @for sheet in narrow { figure.narrow { (svg(sheet)) } }
    }
}

fn figure_table(figures: &FigureTable) -> Html {
    let (first, rest) = figures.title.split_at(1);
    let numbers: Vec<usize> = (1..figures.head.len()).collect();
    table(&(first.to_uppercase() + rest), figures.head, &figures.rows, &numbers)
}

/// Renders a table, or nothing if `rows` is empty. `numbers` lists the indexes of numeric columns.
pub(crate) fn table(title: &str, head: &[&str], rows: &[Vec<String>], numbers: &[usize]) -> Html {
    if rows.is_empty() {
        return Html::default();
    }
    let class = |column: usize| numbers.contains(&column).then_some("n");
    html! {
        section {
            @if !title.is_empty() { h2 { (title) } }
            div.table {
                table {
                    @if !head.is_empty() {
                        thead { tr { @for (column, name) in head.iter().enumerate() { th scope="col" class=[class(column)] { (name) } } } }
                    }
                    tbody {
                        @for row in rows.iter().take(ROWS_MAX) {
                            tr { @for (column, cell) in row.iter().enumerate() { td class=[class(column)] { (cell) } } }
                        }
                    }
                }
            }
            @if rows.len() > ROWS_MAX {
                p.aside { "and " (grouped((rows.len() - ROWS_MAX) as u64)) " more in the files of this folder" }
            }
        }
    }
}

fn conclusion(run: &Run<'_>) -> String {
    let failed: Vec<&str> = run.witnesses().map(|(check, _)| check).collect();
    match run.verdict() {
        "fail" if !failed.is_empty() => format!("Violated: {}.", failed.join(", ")),
        "fail" => match &run.record.violation {
            Some(violation) => format!("Violated: {}.", violation.property),
            None => "Violated.".into(),
        },
        "pass" => format!("Passed: {}.", counted(run.findings.len() as u64, "check")),
        _ if run.findings.is_empty() => "No checks were run.".into(),
        _ => "Undecided: a check was inconclusive.".into(),
    }
}

fn run_details(record: &Record) -> Html {
    let (ok, failed, unknown) = outcomes(record);
    let operations = format!("{} ok, {} failed, {} unknown", grouped(ok), grouped(failed), grouped(unknown));
    let mut rows = vec![
        ("scenario", record.scenario.clone()),
        ("seed", record.seed.to_string()),
        ("fingerprint", record.fingerprint.to_string()),
        ("scenario hash", record.scenario_hash.clone()),
        ("simulated time", duration(record.ended.0 as f64)),
        ("events", grouped(record.events)),
        ("nodes", grouped(u64::from(record.own_nodes()))),
        ("operations", operations),
    ];
    rows.retain(|(_, value)| !value.is_empty());
    html! {
        dl {
            @for (name, value) in rows {
                div {
                    dt { (name) }
                    dd { @if matches!(name, "fingerprint" | "scenario hash") { code { (value) } } @else { (value) } }
                }
            }
        }
    }
}

/// Renders each check's verdict, with a step-by-step explanation of each violation.
fn checks(run: &Run<'_>) -> Html {
    let record = run.record;
    if record.violation.is_none() && run.findings.is_empty() {
        return Html::default();
    }
    let case = ViolationContext::for_run(record);
    let items = html! {
        @if let Some(violation) = &record.violation {
            li.fail {
                strong { (violation.property) } " violated at " (instant(violation.at.0, end_ns(record)))
                ", node " (record.name_of(violation.node)) ": " (violation.detail)
            }
        }
        @for finding in run.findings {
            li class=(finding.verdict.word()) {
                strong { (finding.check) } ": " (finding.verdict.word())
                @match &finding.verdict {
                    Verdict::Fail(witness) => { " · " (witness_story(witness, &case)) }
                    Verdict::Unknown(reason) => { " · " (reason) }
                    Verdict::Pass => { @if !finding.detail.is_empty() { " · " (finding.detail) } }
                }
            }
        }
    };
    html! { section { h2 { "Checks" } ul { (items) } } }
}

/// Renders a violation's headline, the steps of its explanation, and the operations that prove it.
fn witness_story(witness: &Witness, case: &ViolationContext<'_>) -> Html {
    let (exhibits, more) = witness_operations(witness, case);
    html! {
        (witness.anomaly) ". " (witness.headline)
        ol.story { @for step in &witness.story { li { (step) } } }
        @for exhibit in &exhibits {
            p.aside { code { (exhibit.words) } " " (entry_details(exhibit.entry, case)) }
        }
        @if more > 0 { p.aside { "and " (more) " more operations" } }
    }
}

/// Metric table titles, each with the name prefixes that it covers. The last table takes all other metrics.
const METRIC_GROUPS: [(&str, &[Kind]); 6] = [
    ("Operations", &[Kind::Operations, Kind::Availability, Kind::Throughput]),
    ("Latency", &[Kind::Latency]),
    ("Faults and recovery", &[Kind::Recovery, Kind::Faults]),
    ("Leaders", &[Kind::FirstElection, Kind::Leadership]),
    ("Traffic", &[Kind::Traffic]),
    ("Other metrics", &[]),
];

fn metrics(metrics: &[(String, f64)]) -> Html {
    let group = |name: &str| {
        let named =
            kind(name).and_then(|own| METRIC_GROUPS.iter().position(|(_, kinds)| kinds.contains(&own)));
        named.unwrap_or(METRIC_GROUPS.len() - 1)
    };
    let row = |(name, value): &(String, f64)| vec![unit_of(name, *value).0, metric(name, *value)];
    let table_of = |(index, (title, _)): (usize, &(&str, &[Kind]))| {
        let members = metrics.iter().filter(|(name, _)| group(name) == index);
        table(title, &["metric", "value"], &members.map(row).collect::<Vec<_>>(), &[1])
    };
    html! { @for table in METRIC_GROUPS.iter().enumerate().map(table_of) { (table) } }
}

fn faults(record: &Record) -> Html {
    let end = end_ns(record);
    let row = |fault: &sim_core::records::Injection| {
        let until = match fault.until {
            Some(until) if until == fault.at => String::new(),
            Some(until) => instant(until.0, end),
            None => "end".into(),
        };
        vec![
            instant(fault.at.0, end),
            until,
            split_camel_case(fault.fault.name()),
            fault.caption().into_owned(),
        ]
    };
    let rows: Vec<Vec<String>> = record.faults.iter().map(row).collect();
    table("Faults", &["from", "until", "fault", "on"], &rows, &[0, 1])
}

fn marks(record: &Record) -> Html {
    let rows: Vec<Vec<String>> =
        record.marks.iter().map(|(name, count)| vec![name.clone(), grouped(*count)]).collect();
    table("Marks", &["mark", "count"], &rows, &[1])
}

fn network(record: &Record) -> Html {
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
        shown.map(|(name, count)| vec![(*name).to_string(), grouped(*count)]).collect();
    table("Messages", &["messages", "count"], &rows, &[1])
}
