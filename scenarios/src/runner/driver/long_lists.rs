//! Decides whether a run may keep stand-ins for the long lists that its reads return.

use sim_core::clients::workload::OperationKind;
use sim_core::records::shared_list::{LongLists, is_long_list};
use sim_core::records::{Limit, Record};

use crate::format::schema::{CheckClass, CheckSpec, Scenario};

/// Returns the treatment of long lists in a run. A summary has only verdicts and metrics.
pub(super) fn of(scenario: &Scenario, is_summary: bool) -> LongLists {
    if !scenario.model.get().capabilities().shares_lists {
        LongLists::Plain
    } else if is_summary && scenario.all_checks().all(needs_only_last_reads) && only_adds(scenario) {
        LongLists::Shared
    } else {
        LongLists::Whole
    }
}

/// Returns advice for a run that has reached the memory limit with lists that a summary would share.
pub(crate) fn advice(scenario: &Scenario, record: &Record) -> Option<&'static str> {
    let mut values = record.history.entries.iter().filter_map(|entry| entry.value());
    let would_help = record.limit() == Some(Limit::Memory)
        && of(scenario, true) == LongLists::Shared
        && values.any(is_long_list);
    would_help
        .then_some(", or use `run` without --out and --trace, which shares the long lists that reads return")
}

fn needs_only_last_reads(check: &CheckSpec) -> bool {
    use CheckClass::{Marks, Metric, Objective, Progress, State};
    matches!(check, CheckSpec::Effects { .. })
        || matches!(check.class(), State | Progress | Objective | Metric | Marks)
}

/// With other operations, some metrics look into each list. With these, they only compare lists.
fn only_adds(scenario: &Scenario) -> bool {
    let mut operations = scenario.clients.iter().flat_map(|clients| &clients.workload.operations);
    operations
        .all(|(kind, _)| matches!(kind, OperationKind::Read | OperationKind::Append | OperationKind::Enqueue))
}

#[cfg(test)]
mod tests {
    use sim_core::Value;

    use crate::resolve::load;
    use crate::runner::{Outcome, RunRequest};

    /// Returns the number of items in all lists of the history.
    fn items(outcome: &Outcome) -> usize {
        let len = |value: Option<&Value>| if let Some(Value::List(items)) = value { items.len() } else { 0 };
        outcome.record.history.entries.iter().map(|entry| len(entry.value())).sum()
    }

    /// Returns a summary and a whole run, with orders at a rate of 200 per second, which a client reads all the time.
    fn both(name: &str, more: &[&str]) -> (Outcome, Outcome) {
        let busy = ["clients[0].load=Open(rate: \"50/s\")", "clients[0].count=4", "clients[1].start=1s"];
        let settings = Vec::from_iter(busy.iter().chain(more).map(ToString::to_string));
        let loaded = load(name, &settings).unwrap_or_else(|reason| panic!("{reason}"));
        (RunRequest::new(&loaded, 3).summary_only().outcome(), RunRequest::new(&loaded, 3).outcome())
    }

    #[test]
    fn a_summary_is_that_of_the_whole_run_without_its_lists() {
        for name in [
            "tx/outbox",
            "tx/dual-write",
            "tx/saga-compensates",
            "product/rabbitmq",
            "queue/visibility-timeout",
        ] {
            let workers: &[&str] =
                if name.starts_with("queue/") { &["model.TaskQueue.workers=30"] } else { &[] };
            let (summary, whole) = both(name, workers);
            assert_eq!(summary.to_json(), whole.to_json(), "{name}");
            assert!(items(&summary) * 2 < items(&whole), "{name}: {} of {}", items(&summary), items(&whole));
        }
    }

    #[test]
    fn a_run_at_the_memory_limit_names_the_way_that_shares() {
        let limited = ["run.duration=100s", "run.limits.memory=30MB"];
        let advises =
            |outcome: &Outcome| outcome.checks.iter().any(|check| check.detail.contains("shares the long"));
        let (summary, whole) = both("tx/outbox", &limited);
        assert_eq!((summary.verdict(), whole.verdict(), advises(&whole)), ("fail", "unknown", true));
        let (_, whole) =
            both("tx/outbox", &[&limited[..], &["checks=[MonotonicReads]", "expect=Holds"]].concat());
        assert_eq!((whole.verdict(), advises(&whole)), ("unknown", false));
    }

    #[test]
    fn the_first_success_has_its_list() {
        let unanswered = ["clients[0].retry.timeout=100us", "clients[1].start=11s", "run.duration=21s"];
        let first = |outcome: &Outcome| {
            outcome.record.history.entries.iter().find_map(|entry| entry.value().cloned())
        };
        let (summary, whole) = both("tx/outbox", &unanswered);
        assert!(matches!(first(&whole), Some(Value::List(items)) if items.len() > 1_024));
        assert_eq!(first(&summary), first(&whole));
    }

    #[test]
    fn a_check_that_reads_every_list_gets_them() {
        let (summary, whole) =
            both("tx/outbox", &["checks=[MonotonicReads]", "expect=Holds", "run.duration=21s"]);
        assert_eq!(summary.record.history, whole.record.history);
    }
}
