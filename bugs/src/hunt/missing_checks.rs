//! Advice for a hunt that cannot judge its runs: the checks that would decide.

use checks::verdict::Verdict;
use scenarios::format::schema::{CheckSpec, Expect, Scenario};
use scenarios::format::validated::ValidScenario;
use scenarios::runner::failure::oracle::validation_error;
use scenarios::runner::{CheckResult, attempt};
use sim_core::SimDuration;

/// Runs the scenario with every usual check of a hunt, and says which of them to add.
pub(super) fn advice(scenario: &Scenario, seed: u64) -> String {
    let after = SimDuration::secs(1);
    let usual = [
        ("Invariants", CheckSpec::Invariants),
        ("Linearizable", CheckSpec::Linearizable),
        ("ReadYourWrites", CheckSpec::ReadYourWrites),
        ("Durable(\"1s\")", CheckSpec::Durable(after)),
        ("Converges(\"1s\")", CheckSpec::Converges(after)),
        (
            "Delivery(after: \"1s\")",
            CheckSpec::Delivery {
                after,
                pipelined: false,
                retention: None,
                retention_records: None,
                compacted: false,
            },
        ),
        (
            "Consumed(after: \"1s\", may_repeat: true)",
            CheckSpec::Consumed { after, may_repeat: true, may_lose: false },
        ),
        ("Effects(after: \"1s\", may_repeat: true)", CheckSpec::Effects { after, may_repeat: true }),
        ("Commits(\"3s\")", CheckSpec::Commits(SimDuration::secs(3))),
        ("CatchesUp(\"3s\")", CheckSpec::CatchesUp(SimDuration::secs(3))),
        ("Learns(\"60s\")", CheckSpec::Learns(SimDuration::secs(60))),
    ];
    let with = |checks: Vec<CheckSpec>| Scenario {
        checks,
        demonstrates: Vec::new(),
        expect: Expect::Holds,
        ..scenario.clone()
    };
    let is_new = |check: &CheckSpec| scenario.checks.iter().all(|known| known.name() != check.name());
    let is_valid = |check: &CheckSpec| validation_error(&with(vec![check.clone()])).is_none();
    let (texts, checks): (Vec<&str>, Vec<CheckSpec>) =
        usual.into_iter().filter(|(_, check)| is_new(check) && is_valid(check)).unzip();
    let results = attempt(&ValidScenario::bare(with(checks)), seed).checks;
    let is_learns = |result: &&CheckResult| result.name == CheckSpec::Learns(after).name();
    let learns = results.iter().find(is_learns).map(|result| result.detail.clone());
    let passing = texts.into_iter().zip(results).filter(|(_, result)| result.verdict == Verdict::Pass);
    match passing.map(|(text, _)| text).collect::<Vec<_>>().as_slice() {
        [] => match learns {
            Some(detail) => format!("a hunt can judge Learns, but the plain run does not pass Learns(\"60s\"): {detail}"),
            None => "add clients that write, a client group that reads after the last fault, and a check such as Durable \
                     or Delivery"
                .into(),
        },
        texts => format!("add to `checks` what the system promises; its plain run passes {}", texts.join(", ")),
    }
}
