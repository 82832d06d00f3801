//! Expands the bounds in `checks`, such as `read_p95 < 80ms`, and the words in `metrics`. It also turns on the reports
//! that their metrics need.

use checks::metric;
use checks::metric::declaration::{Kind as MetricKind, Scope, Unit};
use sim_core::SimDuration;

use crate::format::schema::{CheckSpec, Scenario};
use crate::metrics::requirement::{Requirement, name_in, parts};
use crate::metrics::{MetricWords, Unresolved};
use crate::syntax::write::children_mut;
use crate::syntax::{Diagnostic, Document, Kind, Node, ParseError, read_node};

const LISTS: [&str; 3] = ["checks", "demonstrates", "metrics"];

/// Replaces each bound by its check, and each name in `metrics` by the full name.
pub(super) fn expand(document: &mut Document) -> Result<(), Box<Diagnostic>> {
    if document.root().field("checks").is_some_and(|checks| checks.items().iter().any(is_incomplete)) {
        complete_checks(document.root_mut());
    }
    let root = document.root();
    let has_short = |list: &&str| {
        root.field(list)
            .is_some_and(|items| items.items().iter().any(|item| short_text(list, item).is_some()))
    };
    if !LISTS.iter().any(has_short) {
        return Ok(());
    }
    let scenario = outline(root);
    let words = scenario.as_ref().map(Scenario::metric_words);
    let mut names = Vec::new();
    for list in LISTS {
        let Some(Node { kind: Kind::List(items), .. }) = document.root_mut().field_mut(list) else {
            continue;
        };
        match &words {
            Some(words) => match expand_list(list, items, words) {
                Ok(found) => names.extend(found),
                Err(wrong) => return Err(document.report(wrong)),
            },
            // The deserializer reports the malformed part.
            None => items.retain(|item| short_text(list, item).is_none()),
        }
    }
    let monitoring =
        scenario.and_then(|scenario| names.iter().find_map(|name| scenario.monitoring_for(name)));
    monitoring.map_or(Ok(()), |line| document.apply(&line))
}

/// Returns whether a check is `no_QUANTITY`, or lacks the time that it needs.
fn is_incomplete(check: &Node) -> bool {
    let is_own = |word: &str| ["Converges", "ReplicasConverge", "Durable"].contains(&word);
    matches!(&check.kind, Kind::Word(word) if is_own(word) || word.starts_with("no_"))
}

/// Reads `no_lost_writes` as a bound of 0, `durable` as that bound, and `converges` as doing so before the run ends.
fn complete_checks(root: &mut Node) {
    let Some(scenario) = outline(root) else { return };
    let (words, is_replicated) = (scenario.metric_words(), scenario.model.get().constants().replicated);
    let within = SimDuration(scenario.run.drain.0 / 4 * 3);
    for check in
        root.field_mut("checks").into_iter().flat_map(children_mut).filter(|check| is_incomplete(check))
    {
        let word = check.scalar().unwrap_or_default();
        let quantity = if word == "Durable" { Some("lost_writes") } else { word.strip_prefix("no_") };
        match quantity {
            Some(name) if words.resolve(name).is_ok() => {
                *check = Node::text(&format!("{name} <= 0"), check.span)
            }
            None if within == SimDuration::ZERO => {}
            None if is_replicated => {
                *check = Node::built(&format!("ReplicasConverge(\"{within}\")"), check.span)
            }
            None => *check = Node::text(&format!("convergence_time <= {within}"), check.span),
            Some(_) => {}
        }
    }
}

/// Returns the bound that stands for a check, if one reads back as the same check.
pub(crate) fn line(check: &CheckSpec) -> Option<String> {
    let (name, min, max) = match check {
        CheckSpec::Available(share) => ("availability", share.get(), 1.0),
        CheckSpec::Metric(name, min, max) => (name.as_str(), *min, *max),
        _ => return None,
    };
    let amount = |number: f64| match metric::unit(name) {
        Some(Unit::Share) => format!("{}%", sim_core::types::number::trimmed(100.0 * number, 9)),
        Some(Unit::Milliseconds(_)) => format!("{number}ms"),
        Some(Unit::PerSecond) => format!("{number}/s"),
        _ => number.to_string(),
    };
    let ends = [("<=", max), ("<", max.next_up()), (">=", min), (">", min.next_down())];
    let lines = ends.into_iter().map(|(comparison, end)| format!("{name} {comparison} {}", amount(end)));
    lines.filter(|line| CheckSpec::of_bound(line).as_ref() == Ok(check)).min_by_key(String::len)
}

/// Returns the text of an item that needs expanding.
fn short_text<'n>(list: &str, item: &'n Node) -> Option<&'n str> {
    item.as_text().filter(|text| list == "metrics" || text.contains(['<', '>', '=']))
}

/// Returns the parts of the scenario that give the words their meaning.
pub(super) fn outline(root: &Node) -> Option<Scenario> {
    let clients = root.field("clients").map_or(Some(Vec::new()), read_node)?;
    Some(Scenario {
        clients,
        ..Scenario::of(read_node(root.field("model")?)?, read_node(root.field("run")?)?)
    })
}

/// Expands the items of one list, and returns their metrics. An override's bound replaces the file's check of its name.
fn expand_list(list: &str, items: &mut Vec<Node>, words: &MetricWords) -> Result<Vec<String>, ParseError> {
    let mut names = Vec::new();
    for (index, item) in std::mem::take(items).into_iter().enumerate() {
        let Some(text) = short_text(list, &item) else {
            items.push(item);
            continue;
        };
        let locate = |problem: ParseError| problem.at(item.span).within(format!("{list}[{index}]"));
        let refuse = |reason: String| locate(ParseError::new(reason));
        if list == "metrics" {
            let name = resolve(words, text).map_err(locate)?;
            items.push(Node::text(&name, item.span));
            names.push(name);
            continue;
        }
        text.parse::<Requirement>().map_err(refuse)?;
        let (mut text, place) = (text.to_string(), name_in(text));
        let name = resolve(words, words.name_for(&text)).map_err(locate)?;
        text.replace_range(place, &name);
        let mut check = CheckSpec::of_bound(&text).map_err(refuse)?;
        let is_upper = parts(&text).is_some_and(|(_, comparison, _)| comparison.starts_with('<'));
        let name_of = |node: &Node| read_node::<CheckSpec>(node).map(|check| check.name());
        let (own, source) = (Some(check.name()), item.span.source);
        for earlier in items.extract_if(.., |earlier| earlier.span.source < source && name_of(earlier) == own)
        {
            let is_replaced = earlier.span.source == 0;
            if let Some(earlier) = read_node(&earlier) {
                check = joined(&earlier, check, is_replaced.then_some(is_upper)).map_err(refuse)?;
            }
        }
        let long = match check {
            CheckSpec::Available(_) if CheckSpec::of_bound(&text).as_ref() == Ok(&check) => {
                format!("Available({:?})", parts(&text).unwrap_or_default().2)
            }
            _ => ron::to_string(crate::format::validated::erased(&check)).expect("a check is plain data"),
        };
        items.push(Node::built(&long, item.span));
        names.push(name);
    }
    Ok(names)
}

/// Returns one check for two of a name. Both hold, unless the later one replaces a side: the upper, if `replaced` is true.
fn joined(earlier: &CheckSpec, later: CheckSpec, replaced: Option<bool>) -> Result<CheckSpec, String> {
    Ok(match (earlier, later, replaced) {
        (CheckSpec::Metric(_, low, high), CheckSpec::Metric(name, min, max), _) => {
            let (both_min, both_max) = (low.max(min), high.min(max));
            match replaced {
                Some(true) if *low <= max => CheckSpec::Metric(name, *low, max),
                Some(false) if min <= *high => CheckSpec::Metric(name, min, *high),
                Some(_) => CheckSpec::Metric(name, min, max),
                None if both_min <= both_max => CheckSpec::Metric(name, both_min, both_max),
                None => return Err(format!("no value of {name} meets this bound and the earlier one")),
            }
        }
        (CheckSpec::Available(share), CheckSpec::Available(own), None) if share.get() > own.get() => {
            earlier.clone()
        }
        (_, later, _) => later,
    })
}

fn resolve(words: &MetricWords, typed: &str) -> Result<String, ParseError> {
    let name = words.resolve(typed).map_err(|Unresolved { message, meant }| match meant {
        Some(meant) => ParseError::new(message).correcting(typed, &meant),
        None => ParseError::new(message).of_omission(),
    })?;
    if metric::quantity(&name)
        .is_some_and(|own| own.scope == Scope::Study || own.kind == MetricKind::CheckFailures)
    {
        return Err(ParseError::new(format!(
            "only a study measures {name}; give it to `sweep` or `compare`"
        )));
    }
    Ok(name)
}

#[cfg(test)]
mod tests {
    use super::line;
    use crate::format::schema::CheckSpec;
    use crate::format::validated::ValidScenario;
    use crate::resolve::load;

    fn with(check: &str) -> Result<ValidScenario, String> {
        load("raft/healthy", &[format!("checks=[{check}]")]).map_err(|error| error.to_string())
    }

    #[test]
    fn a_bound_has_the_hash_of_its_long_form() {
        for (short, long) in [
            ("availability >= 95%", "Available(\"95%\")"),
            ("uptime>=0.999", "Available(0.999)"),
            ("read_p95 <= 0.08s", "Metric(\"latency_read_ms_p95\", 0, 80)"),
            ("throughput >= 100/s", "Metric(\"throughput_per_s\", 100, 1e15)"),
            ("stale_reads <= 1%", "Metric(\"stale_share\", 0, 0.01)"),
        ] {
            assert_eq!(
                with(&format!("{short:?}")).expect(short).hash,
                with(long).expect(long).hash,
                "{short}"
            );
        }
    }

    #[test]
    fn a_wrong_bound_is_refused() {
        for (bound, says) in [
            ("availability >= 95", "did you mean 'availability >= 95%'?"),
            ("p99 >= 0ms", "no run can fail"),
            ("p99 < 1h", "no run can fail"),
            ("errors < 0", "no run can meet"),
            ("errors = 3", "expected a bound"),
            ("p99 < 5%", "not a share"),
            ("detection_time < 1s", "Raft does not measure that"),
            ("latncy < 1s", "did you mean \"latency\"?"),
            ("wait_p99 < 1s", "only a study"),
        ] {
            let error = with(&format!("{bound:?}")).expect_err(bound);
            assert!(error.contains(says), "{bound}: {error}");
        }
    }

    #[test]
    fn an_override_replaces_an_earlier_bound() {
        let set = ["checks=[\"p99 <= 80ms\"]", "checks+=p99 <= 50ms"].map(String::from);
        let checks = load("raft/healthy", &set).expect("a scenario").scenario.checks;
        assert_eq!(checks, [CheckSpec::Metric("latency_ms_p99".into(), 0.0, 50.0)]);
    }

    #[test]
    fn a_check_is_written_as_its_bound() {
        for text in [
            "availability >= 99.9%",
            "availability > 95%",
            "latency_ms_p99 < 80ms",
            "latency_read_ms_p95 <= 0.5ms",
            "throughput_per_s > 100/s",
            "errors <= 0",
        ] {
            assert_eq!(line(&CheckSpec::of_bound(text).expect(text)).as_deref(), Some(text));
        }
        assert_eq!(line(&CheckSpec::Metric("messages".into(), 5.0, 9.0)), None);
        assert_eq!(line(&CheckSpec::Metric("availability".into(), 0.9, 1.0)), None);
    }
}
