//! Tests that a hunt varies the settings that a model from another crate declares, and rejects wrong declarations.

use std::sync::atomic::AtomicBool;

use bugs::hunt::{Hunt, HuntOptions, hunt};
use bugs::regressions::Regressions;
use bugs::regressions::failure_of;
use models::interface::{Cluster, Knob, Model};
use scenarios::format::schema::registry;
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use serde::{Deserialize, Serialize};
use sim_core::{Context, Describe, Node, NodeGroup, Peer, Reply, Request, Value};

/// A register that is never written. With a window of one, it invents a value.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
struct Window {
    /// Size of the window.
    size: u32,
    /// Path and values of each setting of the model's only knob.
    declares: Vec<(String, Vec<String>)>,
}

struct WindowNode(u32);

impl Node for WindowNode {
    type Config = u32;
    type Message = ();
    type Timer = ();
    fn boot(size: &u32, _: &mut Context<'_, (), ()>) -> WindowNode {
        WindowNode(*size)
    }
    fn on_message(&mut self, _: Peer, (): (), _: &mut Context<'_, (), ()>) {}
    fn on_timer(&mut self, (): (), _: &mut Context<'_, (), ()>) {}
    fn on_request(&mut self, request: Request, ctx: &mut Context<'_, (), ()>) {
        ctx.reply(request.id, Reply::value(if self.0 == 1 { Value::Int(7) } else { Value::Nil }));
    }
}

impl Model for Window {
    type Node = WindowNode;
    type Invariants = ();
    const NAME: &'static str = "Window";
    const SUMMARY: &'static str = "a register with a bug at one size of its window";
    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<u32>> {
        cluster.alike(self.size)
    }
    fn knobs(&self, _: &Cluster) -> Vec<Knob> {
        let settings = self.declares.iter().map(|(path, values)| Knob::new(path, values));
        settings.reduce(Knob::with).into_iter().collect()
    }
}

fn text(declares: &str) -> String {
    registry::add::<Window>();
    format!(
        "(model: Window(size: 8, declares: [{declares}]), cluster: (nodes: 1), run: (duration: 2s), \
         clients: [(count: 1, load: Open(rate: 10/s), workload: (operations: [(Read, 1)], keys: 1), \
         retry: (timeout: 1s, attempts: 1))], checks: [Linearizable])"
    )
}

fn hunted(declares: &str, set: &[&str]) -> Result<(ValidScenario, Hunt), String> {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    let loaded =
        ValidScenario::parse("window", &text(declares), &set).unwrap_or_else(|reason| panic!("{reason}"));
    let found = hunt(&loaded, HuntOptions::seeded(1), &AtomicBool::new(false), &mut |found| found.runs < 96)?;
    Ok((loaded, found))
}

const SIZES: &str = r#"("size", ["1", "2"])"#;

#[test]
fn a_hunt_finds_a_bug_that_needs_a_declared_value_and_reports_the_value() {
    let (loaded, found) = hunted(SIZES, &[]).expect("a hunt");
    let bug = found.bugs.first().expect("a failure");
    let changes = bug.changed(&loaded.scenario);
    let size = changes.iter().find(|change| change.setting == "model.Window.size").expect("a change");
    assert_eq!((size.from.as_deref(), size.to.as_str()), (Some("8"), "1"));
    assert!(found.changed["model.Window.size"] > 0 && failure_of(&bug.capsule).is_some());
}

#[test]
fn a_setting_stays_unless_the_model_declares_it_and_the_user_leaves_it_open() {
    for (declares, set) in [("", &[][..]), (SIZES, &["model.size=8"])] {
        let (_, found) = hunted(declares, set).expect("a hunt");
        assert!(found.bugs.is_empty() && !found.changed.contains_key("model.Window.size"), "{set:?}");
    }
}

#[test]
fn a_wrong_declaration_is_an_error_that_names_the_setting() {
    for (declares, expected) in [
        (r#"("sise", ["1"])"#, "did you mean `size`?"),
        (r#"("size", ["large"])"#, "is wrong about model.Window.size"),
        (r#"("size[", ["1"])"#, "is not closed"),
        (r#"("cluster.nodes", ["-1"])"#, "expected a number, found -1"),
        (r#"("size", ["1", "2"]), ("cluster.nodes", ["3"])"#, "the same number of values, but have 2 and 1"),
    ] {
        let reason = hunted(declares, &[]).expect_err(declares);
        assert!(reason.contains(expected), "{reason}");
    }
}

#[test]
fn a_kept_run_fails_with_the_value_that_the_hunt_chose() {
    let path = std::env::temp_dir().join(format!("squall-window-{}.ron", std::process::id()));
    let kept = |declares| {
        std::fs::write(&path, text(declares)).expect("a file");
        let loaded = load(&path.display().to_string(), &[]).expect("a scenario");
        let mut kept = Regressions::of_scenario(&loaded).expect("a readable file").expect("a scenario file");
        (kept.review().0.failing.len(), kept.changes_from(&loaded), kept)
    };
    let (_, found) = hunted(SIZES, &[]).expect("a hunt");
    kept(SIZES).2.add(found.bugs[0].capsule.clone()).expect("a writable file");
    assert!(matches!(kept(SIZES), (1, changed, _) if changed.is_empty()));
    // A value that the model does not declare gives way to the scenario's own.
    let (failing, changed, file) = kept(r#"("size", ["2"])"#);
    assert_eq!((failing, changed.as_str()), (0, "declares, size"));
    for path in [&*path, file.path()] {
        std::fs::remove_file(path).expect("a file");
    }
}
