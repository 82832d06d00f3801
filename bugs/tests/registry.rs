//! Tests that models, checks and metrics from another crate work in scenario files like built-in ones, with the same
//! errors and explanations.

#[path = "registry/knobs.rs"]
mod knobs;
#[path = "registry/own_loop.rs"]
mod own_loop;
#[path = "registry/workloads.rs"]
mod workloads;

use std::ops::ControlFlow;

use checks::metric::custom::MetricSet;
use checks::metric::{MetricDescriptor, Metrics, Phases};
use checks::properties::custom::{Check, Finished};
use checks::verdict::{self, DetailedVerdict};
use models::interface::{Cluster, Model};
use scenarios::catalog::{self, Kind};
use scenarios::format::schema::{ModelSpec, Scenario, registry};
use scenarios::runner::{RunOptions, run};
use serde::{Deserialize, Serialize};
use sim_core::engine::observer::Step;
use sim_core::nodes::Effect;
use sim_core::records::Record;
use sim_core::{
    Context, Describe, Node, NodeGroup, Observer, Peer, Reply, Request, Value, Violation, Vocabulary,
};

/// Nodes that answer every request with one number.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
/// Nodes that know the answer.
pub struct Oracle {
    /// Number that every reply holds.
    pub answer: i64,
}

/// A node that replies to every request with the configured number.
pub struct OracleNode(i64);

impl Node for OracleNode {
    type Config = i64;
    type Message = ();
    type Timer = ();
    const WORDS: Option<Vocabulary> =
        Some(Vocabulary { roles: &["oracle"], marks: &["asked"], messages: &[] });
    fn boot(answer: &i64, ctx: &mut Context<'_, (), ()>) -> OracleNode {
        ctx.status("oracle", 0);
        OracleNode(*answer)
    }
    fn on_message(&mut self, _: Peer, (): (), _: &mut Context<'_, (), ()>) {}
    fn on_timer(&mut self, (): (), _: &mut Context<'_, (), ()>) {}
    fn on_request(&mut self, request: Request, ctx: &mut Context<'_, (), ()>) {
        ctx.mark("asked");
        assert!(self.0 != 13, "an unlucky number");
        ctx.reply(request.id, Reply::value(Value::Int(self.0)));
    }
}

/// The invariant that no node replies with 12.
#[derive(Default)]
pub struct NoDozen;

impl Observer<OracleNode> for NoDozen {
    fn after(&mut self, step: &Step<'_, OracleNode>) -> ControlFlow<Violation> {
        let replies = step.effects.iter().any(|effect| matches!(effect, Effect::Reply { .. }));
        if !replies || step.states.get(step.node).is_none_or(|node| node.0 != 12) {
            return ControlFlow::Continue(());
        }
        let (property, detail) = ("no dozen".into(), "twelve was said".into());
        ControlFlow::Break(Violation { at: step.at, node: step.node, property, detail })
    }
}

impl Model for Oracle {
    type Node = OracleNode;
    type Invariants = NoDozen;
    const NAME: &'static str = "Oracle";
    const SUMMARY: &'static str = "nodes that know the answer";
    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<i64>> {
        cluster.alike(self.answer)
    }
    fn extend() {
        registry::register::<Curious, _>();
        registry::register::<Silent, _>();
        registry::register::<Questions, _>();
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
/// Clients that want to know.
pub struct Curious {
    /// Number of questions that are enough.
    pub least: u64,
}

impl Check for Curious {
    const NAME: &'static str = "Curious";
    const SUMMARY: &'static str = "clients ask enough questions";
    fn validate(&self) -> Result<(), String> {
        if self.least > 0 { Ok(()) } else { Err("0 questions are always enough".into()) }
    }
    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        let asked = run.metrics["questions"];
        let line = format!("{asked} questions (required: {})", self.least);
        if asked >= self.least as f64 { verdict::pass(line) } else { verdict::fail("bored", line, vec![0]) }
    }
}

/// A check without settings.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
pub struct Silent;

impl Check for Silent {
    const NAME: &'static str = "Silent";
    const SUMMARY: &'static str = "nodes send each other nothing";
    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        assert!(run.record.violation.is_none());
        verdict::pass("not a word")
    }
}

/// A metric set that counts the requests that nodes received.
pub struct Questions;

impl MetricSet for Questions {
    const METRICS: &'static [MetricDescriptor] =
        &[MetricDescriptor::more("questions", "questions that nodes were asked")];
    fn measure(record: &Record, _: &Phases, metrics: &mut Metrics) {
        metrics.insert("questions".into(), record.marks.get("asked").copied().unwrap_or(0) as f64);
    }
}

fn scenario(model: &str) -> String {
    format!(
        "(about: \"a test\", model: {model}, cluster: (nodes: 2), network: (link: (latency: \"1ms\")),\n\
         clients: [(count: 1, load: Closed(think: \"1s\"), mix: (operations: [(Read, 1)], keys: 0), \
         retry: (timeout: \"1s\", attempts: 1))],\nrun: (duration: \"5s\"), checks: [Reaches(\"asked\")])"
    )
}

fn error(text: &str) -> String {
    Scenario::parse(text, "mine.ron").expect_err("an error").to_string()
}

#[test]
fn a_model_of_another_crate_is_read_run_and_explained() {
    registry::add::<Oracle>();
    registry::add::<Oracle>();
    let loaded =
        scenarios::format::validated::ValidScenario::parse("mine.ron", &scenario("Oracle(answer: 42)"), &[])
            .expect("a scenario");
    assert_eq!(loaded.scenario.model.settings().map(|oracle: &Oracle| oracle.answer), Some(42));
    assert_eq!(loaded.scenario.model, ModelSpec::new(Oracle { answer: 42 }));
    assert_ne!(loaded.scenario.model, ModelSpec::new(Oracle { answer: 43 }));
    let again = Scenario::parse(&loaded.scenario.to_text(), "written").expect("what was written");
    assert_eq!((again.hash(), &again), (loaded.hash.clone(), &loaded.scenario));
    let outcome = run(&loaded, 1, &RunOptions::default());
    assert!(outcome.as_expected && outcome.record.marks["asked"] > 0);
    assert!(catalog::list(Kind::Models).iter().any(|item| item.name == "Oracle"));
    let explained = catalog::explain("Oracle").expect("an explanation");
    assert!(explained.contains("answer: i64 — Number that every reply holds."), "{explained}");
    assert!(catalog::explain("model.Oracle.answer").is_ok_and(|text| text.contains("every reply")));
}

#[test]
fn errors_in_its_settings_have_a_place_and_the_nearest_name() {
    registry::add::<Oracle>();
    let wrong = error(&scenario("Oracle(anser: 42)"));
    for part in ["unknown field `anser`", "mine.ron:1:33", "field: model.Oracle.anser", "`answer`"] {
        assert!(wrong.contains(part), "{part}: {wrong}");
    }
    let wrong = error(&scenario("Oracle(answer: 42)").replace("\"asked\"", "\"aksed\""));
    assert!(wrong.contains("did you mean \"asked\"?"), "{wrong}");
    assert!(error(&scenario("Orcale(answer: 42)")).contains("did you mean `Oracle`?"));
}

#[test]
fn a_panic_in_a_node_has_a_node_and_a_time() {
    registry::add::<Oracle>();
    let loaded =
        scenarios::format::validated::ValidScenario::parse("mine.ron", &scenario("Oracle(answer: 13)"), &[])
            .expect("a scenario");
    let (message, line) = scenarios::runner::replay::panic(&loaded, 1).expect("a panic");
    let line = line.expect("an event");
    assert_eq!((message.as_str(), line.what), ("an unlucky number", "request"));
    assert!(["n0", "n1"].contains(&line.who.as_str()) && line.at.0 > 0, "{line:?}");
}

#[test]
fn a_violation_of_an_invariant_of_ones_own_has_a_story() {
    registry::add::<Oracle>();
    let text = scenario("Oracle(answer: 12)").replace("checks: [", "checks: [Invariants, ");
    let loaded =
        scenarios::format::validated::ValidScenario::parse("mine.ron", &text, &[]).expect("a scenario");
    let outcome = run(&loaded, 1, &RunOptions::default());
    let failed = outcome.checks.iter().find(|check| check.verdict.is_fail()).expect("a violation");
    let story = bugs::explain::story(&loaded, &outcome, failed);
    let texts: Vec<&str> = story.steps.iter().map(|step| step.text.as_str()).collect();
    assert!(texts.contains(&"n1 acts on a request of c0"), "{texts:?}");
}

fn with_checks(checks: &str) -> String {
    scenario("Oracle(answer: 42)").replace("checks: [", &format!("checks: [{checks}, "))
}

#[test]
fn checks_and_metrics_of_another_crate_stand_beside_the_built_in_ones() {
    registry::add::<Oracle>();
    let text = with_checks("Curious(least: 2), Silent, Metric(\"questions\", 1, 100)");
    let loaded =
        scenarios::format::validated::ValidScenario::parse("mine.ron", &text, &[]).expect("a scenario");
    for written in [loaded.scenario.to_text(), loaded.scenario.to_brief_text()] {
        assert!(written.contains("Silent,"), "{written}");
        assert_eq!(Scenario::parse(&written, "written").expect("what was written"), loaded.scenario);
    }
    let outcome = run(&loaded, 1, &RunOptions::default());
    assert!(outcome.as_expected, "{:?}", outcome.checks);
    let json = outcome.to_json();
    assert_eq!(
        (&json["checks"][0]["name"], &json["checks"][1]["name"]),
        (&"curious".into(), &"silent".into())
    );
    assert_eq!(json["metrics"]["questions"], outcome.record.marks["asked"] as f64);

    let more = scenarios::format::validated::ValidScenario::parse(
        "mine.ron",
        &text,
        &["checks[0].Curious.least=99".into()],
    );
    let outcome = run(&more.expect("a scenario"), 1, &RunOptions::default());
    assert_eq!((outcome.verdict(), outcome.as_expected), ("fail", false));
    assert!(outcome.blamed().is_some(), "the witness names an operation");

    for (kind, name) in [(Kind::Checks, "Curious"), (Kind::Metrics, "questions")] {
        assert!(catalog::list(kind).iter().any(|item| item.name == name), "{name}");
    }
    assert!(!catalog::list(Kind::Checks).iter().any(|item| item.name == "Own"));
    let explained = catalog::explain("Curious").expect("an explanation");
    for part in ["check Curious(Curious) — Clients ask enough questions.", "least: u64 — Number of questions"]
    {
        assert!(explained.contains(part), "{part}: {explained}");
    }
    assert!(catalog::explain("questions").is_ok_and(|text| text.contains("nodes were asked")));
    assert_eq!(checks::metric::direction::better("questions"), checks::metric::descriptor::Better::More);
}

#[test]
fn errors_in_a_check_have_a_place_and_the_nearest_name() {
    registry::add::<Oracle>();
    let column = with_checks("").lines().last().expect("a line").find("checks: [").expect("checks") + 10;
    for (check, offset, parts) in [
        ("Curious(leest: 2)", 8, ["unknown field `leest`", "checks[0].Curious.leest"]),
        ("Curious(least: true)", 15, ["a whole number", "checks[0].Curious.least"]),
        ("Curious(least: 0)", 0, ["0 questions are always enough", "checks[0]"]),
        ("Curios(least: 2)", 0, ["did you mean `Curious`?", "`Linearizable`"]),
        ("Curious", 0, ["missing field `least`", "checks[0]"]),
        ("Linearizble", 0, ["did you mean `Linearizable`?", "`Silent`"]),
        ("Available(2)", 10, ["Available", "checks[0]"]),
    ] {
        let wrong = error(&with_checks(check));
        for part in parts.into_iter().chain([format!("mine.ron:3:{}", column + offset).as_str()]) {
            assert!(wrong.contains(part), "{check}: {part}: {wrong}");
        }
    }
}

#[test]
#[should_panic(expected = "two checks are called Fresh")]
fn a_check_cannot_take_the_name_of_a_built_in_one() {
    #[derive(Clone, Debug, Serialize, Deserialize, Describe)]
    struct Fresh;
    impl Check for Fresh {
        const NAME: &'static str = "Fresh";
        const SUMMARY: &'static str = "something else";
        fn judge(&self, _: &Finished<'_>) -> DetailedVerdict {
            verdict::pass("")
        }
    }
    registry::register::<Fresh, _>();
}

#[test]
fn a_name_that_a_release_left_free_stays_free() {
    #[derive(Clone, Debug, Serialize, Deserialize, Describe)]
    struct Own {
        answer: i64,
    }
    impl Model for Own {
        type Node = OracleNode;
        type Invariants = NoDozen;
        const NAME: &'static str = "Synod";
        const SUMMARY: &'static str = "another synod";
        fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<i64>> {
            cluster.alike(self.answer)
        }
    }
    #[derive(Clone, Debug, Serialize, Deserialize, Describe)]
    struct Mine {
        answer: i64,
    }
    impl Check for Mine {
        const NAME: &'static str = "Causal";
        const SUMMARY: &'static str = "another check";
        fn judge(&self, _: &Finished<'_>) -> DetailedVerdict {
            verdict::pass(self.answer.to_string())
        }
    }
    registry::add::<Own>();
    registry::register::<Mine, _>();
    let text = scenario("Synod(answer: 42)").replace("checks: [", "checks: [Causal(answer: 1), ");
    let set = ["checks[0].Causal.answer=7".to_string()];
    let loaded =
        scenarios::format::validated::ValidScenario::parse("mine.ron", &text, &set).expect("a scenario");
    assert!(!registry::is_built_in(&loaded.scenario.model));
    assert_eq!(run(&loaded, 1, &RunOptions::default()).checks[0].detail, "7");
}
