//! Expands the bounds in `checks`, such as `read_p95 < 80ms`, and the words in `metrics`. It also turns on the reports
//! that their metrics need.

use checks::metric;
use checks::metric::declaration::{Kind as MetricKind, Scope, Unit};

use crate::format::schema::{CheckSpec, Scenario};
use crate::metrics::MetricWords;
use crate::metrics::requirement::{Requirement, name_in, parts};
use crate::syntax::{Diagnostic, Document, Kind, Node, ParseError, read_node};

const LISTS: [&str; 3] = ["checks", "demonstrates", "metrics"];

/// Replaces each bound by its check, and each name in `metrics` by the full name.
pub(super) fn expand(document: &mut Document) -> Result<(), Box<Diagnostic>> {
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
fn outline(root: &Node) -> Option<Scenario> {
    let clients = root.field("clients").map_or(Some(Vec::new()), read_node)?;
    Some(Scenario {
        clients,
        ..Scenario::of(read_node(root.field("model")?)?, read_node(root.field("run")?)?)
    })
}

/// Expands the items of one list, and returns their metrics. An override's bound replaces an earlier check of its name.
fn expand_list(list: &str, items: &mut Vec<Node>, words: &MetricWords) -> Result<Vec<String>, ParseError> {
    let mut names = Vec::new();
    for (index, item) in std::mem::take(items).into_iter().enumerate() {
        let Some(text) = short_text(list, &item) else {
            items.push(item);
            continue;
        };
        let refuse =
            |reason: String| ParseError::new(reason).at(item.span).within(format!("{list}[{index}]"));
        if list == "metrics" {
            let name = resolve(words, text).map_err(refuse)?;
            items.push(Node::text(&name, item.span));
            names.push(name);
            continue;
        }
        text.parse::<Requirement>().map_err(refuse)?;
        let (mut text, place) = (text.to_string(), name_in(text));
        let name = resolve(words, &text[place.clone()]).map_err(refuse)?;
        text.replace_range(place, &name);
        let mut check = CheckSpec::of_bound(&text).map_err(refuse)?;
        // A bound replaces only the same side of an earlier range.
        let is_upper = parts(&text).is_some_and(|(_, comparison, _)| comparison.starts_with('<'));
        let name_of = |node: &Node| read_node::<CheckSpec>(node).map(|check| check.name());
        let (own, source) = (Some(check.name()), item.span.source);
        for earlier in items.extract_if(.., |earlier| earlier.span.source < source && name_of(earlier) == own)
        {
            if let (Some(CheckSpec::Metric(_, low, high)), CheckSpec::Metric(_, min, max)) =
                (read_node(&earlier), &mut check)
            {
                (*min, *max) = if is_upper && low <= *max {
                    (low, *max)
                } else if !is_upper && *min <= high {
                    (*min, high)
                } else {
                    (*min, *max)
                };
            }
        }
        let long = match check {
            CheckSpec::Available(_) => format!("Available({:?})", parts(&text).unwrap_or_default().2),
            _ => ron::to_string(crate::format::validated::erased(&check)).expect("a check is plain data"),
        };
        items.push(Node::built(&long, item.span));
        names.push(name);
    }
    Ok(names)
}

fn resolve(words: &MetricWords, typed: &str) -> Result<String, String> {
    let name = words.resolve(typed).map_err(|unresolved| unresolved.message)?;
    if metric::quantity(&name)
        .is_some_and(|own| own.scope == Scope::Study || own.kind == MetricKind::CheckFailures)
    {
        return Err(format!("only a study measures {name}; give it to --metric or --require"));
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
