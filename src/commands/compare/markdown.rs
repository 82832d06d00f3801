//! Writes a comparison as a short page of Markdown for a pull request.

use std::fmt::Write as _;

use scenarios::format::escape::visible;
use sim_core::types::number::counted;
use studies::compare::all_days::review::{Review, regression};
use studies::compare::study::Findings;
use studies::looks::Decision;

use super::day_table;

/// Most caveats on the page.
const CAVEATS_MAX: usize = 8;

/// Makes text inert in GitHub Flavored Markdown, also in a table.
fn escaped(text: &str) -> String {
    let escape = |c: char| match c {
        '\\' | '`' | '*' | '_' | '[' | ']' | '<' | '>' | '|' | '~' | '&' | '#' | '$' => format!("\\{c}"),
        // A joiner keeps a name from mentioning a user.
        '@' => "@&#8288;".into(),
        '\n' | '\r' => " ".into(),
        _ => c.into(),
    };
    visible(text).chars().map(escape).collect()
}

/// Returns a block of code, in a fence that is longer than any in the text.
fn code(text: &str) -> String {
    let longest = text.split(|c| c != '`').map(str::len).max().unwrap_or(0);
    let fence = "`".repeat(3.max(longest + 1));
    format!("{fence}sh\n{text}\n{fence}\n")
}

fn verdict(review: &Review) -> String {
    let found = &review.usual().found;
    let others = || (0..found.labels.len()).filter(|c| *c != found.baseline);
    let gates = || review.days.iter().flat_map(|day| day.found.passages.iter().map(move |gate| (day, gate)));
    let usual = review.usual();
    let balances = || review.recommendation().balances.iter();
    let of_ranges = others().filter(|_| !review.has_bad_days()).flat_map(|c| usual.reservations.deciding(c));
    let deciding = balances().flat_map(|balance| balance.unknowns.clone()).chain(of_ranges);
    let deciding = Vec::from_iter(deciding.collect::<std::collections::BTreeSet<_>>()).join(", ");
    let days = review.coverage.as_ref().map_or(String::new(), |coverage| {
        format!(", as written and on {}", counted(coverage.tried.len() as u64, "bad day"))
    });
    if review.is_stopped() {
        "Undecided: the comparison was stopped".into()
    } else if let Some((day, gate)) = gates().find(|(_, gate)| gate.decision == Decision::Fails) {
        format!("Fails: {} breaks the gate {} ({})", gate.candidate, gate.gate, day.name())
    } else if let Some((day, gate)) = gates().find(|(_, gate)| !gate.passes()) {
        format!(
            "Undecided: {} neither passes nor fails the gate {} ({})",
            gate.candidate,
            gate.gate,
            day.name()
        )
    } else if let Some((balance, item)) = balances().find_map(|own| Some((own, own.reversals.first()?))) {
        let within = if gates().count() > 0 { ", within the gates" } else { "" };
        let label = &found.labels[balance.candidate];
        format!(
            "Regression{within}: {label} is worse in {} ({})",
            item.loss.metric,
            review.days[item.day].name()
        )
    } else if others().any(|c| found.panicked[c] || found.unexpected[c] > found.unexpected[found.baseline]) {
        "Regression: more runs fail a check (as written)".into()
    } else if usual.is_sound(found.baseline) && others().any(|c| !usual.is_sound(c)) {
        "Regression: a candidate has outages or leaves work undone (as written)".into()
    } else if !others().all(|c| review.usual().is_sound(c)) {
        "Undecided: the candidates do not cope even as written".into()
    } else if let Some(day) = review.days.iter().find(|day| day.is_incomplete()) {
        format!("Undecided: runs ended early ({})", day.name())
    } else if let Some(day) = review.skipped().first() {
        format!("Undecided: \"{day}\" could not be tried")
    } else if !deciding.is_empty() {
        format!("Undecided: the answer depends on the unknown {deciding}")
    } else if let Some(bound) =
        found.bounds.iter().find(|bound| others().any(|c| bound.kept[c] != Some(true)))
    {
        let verdict = if others().any(|c| bound.kept[c] == Some(false)) { "Fails" } else { "Undecided" };
        format!("{verdict}: not every candidate certainly meets {}", bound.text)
    } else if let Some(doubt) = &review.doubt {
        format!("Undecided: {doubt}")
    } else if let Some(note) = review.days.iter().find_map(|day| day.found.few_seeds_note()) {
        format!("Undecided: {note}")
    } else if review.usual().shown().next().is_none() {
        "Undecided: select metrics with --metric".into()
    } else if balances().any(|balance| balance.worst().is_some()) {
        let gains = balances().all(|balance| !balance.gains.is_empty());
        format!(
            "{}{days}",
            if gains { "Improvement: the gains outweigh the losses" } else { "Only small losses" }
        )
    } else {
        format!("No regression found{days}")
    }
}

/// `change` has the overrides of `--change`.
pub(super) fn page(findings: &Findings, change: &[String]) -> String {
    let review = &findings.review;
    let usual = review.usual();
    let mut text = format!("## {}\n\n{}\n\n", escaped(&verdict(review)), escaped(&usual.found.title));
    for sentence in review.unknown().into_iter().chain(review.answer()).chain(review.trades()) {
        let _ = writeln!(text, "{}.\n", escaped(&sentence));
    }
    if !change.is_empty() {
        let _ = writeln!(text, "The change:\n\n{}", code(&change.join("\n")));
    }
    let label = |(c, label): (usize, &String)| {
        if c == usual.found.baseline { format!("{label} (baseline)") } else { label.clone() }
    };
    for (index, row) in
        day_table::table(review, usual.found.labels.iter().enumerate().map(label)).iter().enumerate()
    {
        let _ =
            writeln!(text, "| {} |", row.iter().map(|cell| escaped(cell)).collect::<Vec<_>>().join(" | "));
        if index == 0 {
            let _ = writeln!(text, "|---|---|{}", "--:|".repeat(row.len() - 2));
        }
    }
    let least = review.days[1..].iter().map(|day| day.found.seeds.len()).min();
    let bad = least.map_or(String::new(), |seeds| format!(", and of at least {seeds} on a bad day"));
    let _ = writeln!(
        text,
        "\nMeans of {}{bad}. Each candidate runs the same seeds.",
        counted(usual.found.seeds.len() as u64, "seed")
    );
    let mut section = |title: &str, items: Vec<String>| {
        if !items.is_empty() {
            let _ = write!(
                text,
                "\n### {title}\n\n{}",
                items.iter().map(|item| format!("- {}\n", escaped(item))).collect::<String>()
            );
        }
    };
    section("Causes", review.largest_regressions().iter().map(|(day, one)| regression(day, one)).collect());
    let as_written = if usual.plan.metrics.is_empty() {
        [usual.found.warnings(), usual.hidden_losses(), usual.reservations.sentences(&usual.found)].concat()
    } else {
        usual.found.conclusions.clone()
    };
    let as_written = [findings.cures(), findings.checks.sentences("candidates"), as_written].concat();
    let as_written = review.as_written(&as_written);
    section("Findings", as_written.chain(review.findings()).collect());
    section("Caveats", findings.doubt().into_iter().chain(all_caveats(review)).collect());
    let _ = write!(text, "\n{}", code(&usual.found.command));
    for (name, command) in review.replays() {
        let _ = write!(text, "\n{}:\n\n{}", escaped(&name), code(&command));
    }
    text
}

fn all_caveats(review: &Review) -> Vec<String> {
    let usual = review.usual();
    let limits =
        usual.plan.candidates.iter().filter_map(|candidate| candidate.loaded.scenario.model.caveat());
    let mut all: Vec<String> =
        review.caveats().sentences().into_iter().chain(limits.take(1).map(String::from)).collect();
    let known = all.clone();
    for day in &review.days[1..] {
        let own = day.caveats().sentences().into_iter().filter(|sentence| !known.contains(sentence));
        all.extend(own.map(|sentence| format!("{}: {sentence}", day.name())));
    }
    let more = all.len().saturating_sub(CAVEATS_MAX) as u64;
    all.truncate(CAVEATS_MAX);
    all.extend((more > 0).then(|| format!("{}, with --json", counted(more, "more caveat"))));
    all.extend(
        (!review.has_bad_days()).then(|| {
            "No bad days were tried; add --bad-days for crashes, hangs, slow nodes and surges".into()
        }),
    );
    all.push(
        "These are simulated results. They hold as far as the scenario agrees with the real system".into(),
    );
    all
}
