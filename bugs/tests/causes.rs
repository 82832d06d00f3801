//! Tests that the story of a safety failure leads with its cause, with a model's hooks and without them.

use std::ops::ControlFlow;

use bugs::explain::{Budget, Narrative, STEPS_MAX, narrate};
use checks::findings::Kind;
use models::consensus::raft::Raft;
use models::coordination::lock::LockService;
use models::interface::surviving_writes::SurvivingWrites;
use models::interface::{Cluster, Contents, Model, Replicas};
use models::stores::primary_backup::Replication;
use scenarios::format::capsule::Capsule;
use scenarios::format::schema::ModelSpec;
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use scenarios::runner::{RunOptions, run};
use serde::{Deserialize, Serialize};
use sim_core::engine::observer::Step;
use sim_core::types::describe::Shape;
use sim_core::{Describe, Node, NodeGroup, Observer, Peer, Time, Violation};

/// A model without `terminology`, `inspect` and `involved`.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Bare<M>(M);

#[derive(Default)]
struct BareInvariants<I>(I);

impl<N: Node, I: Observer<N>> Observer<N> for BareInvariants<I> {
    fn after(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation> {
        self.0.after(step)
    }

    fn involved(&self) -> Option<sim_core::Involved> {
        Some(sim_core::Involved::default())
    }
}

impl<M: Describe> Describe for Bare<M> {
    const SHAPE: Shape = M::SHAPE;
}

impl<M: Model> Model for Bare<M> {
    type Node = M::Node;
    type Invariants = BareInvariants<M::Invariants>;
    const NAME: &'static str = "Bare";
    const SUMMARY: &'static str = "Another model, without its optional hooks.";

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<<M::Node as Node>::Config>> {
        self.0.groups(cluster)
    }

    fn invariants(&self, cluster: &Cluster) -> Self::Invariants {
        BareInvariants(self.0.invariants(cluster))
    }

    // The check `Durable` requires the rest.
    const REPLICATED: bool = M::REPLICATED;

    fn replicas(nodes: &[(Peer, &M::Node)], at: Time) -> Option<Replicas> {
        M::replicas(nodes, at)
    }

    fn held<'n>(nodes: impl Iterator<Item = (Peer, &'n M::Node)>) -> Option<Contents>
    where
        M::Node: 'n,
    {
        M::held(nodes)
    }

    fn survivors<'n>(nodes: impl Iterator<Item = (Peer, &'n M::Node)>, at: Time) -> Option<SurvivingWrites>
    where
        M::Node: 'n,
    {
        M::survivors(nodes, at)
    }
}

fn scenario(name: &str, set: &[&str]) -> ValidScenario {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    load(name, &set).unwrap_or_else(|reason| panic!("{reason}"))
}

fn tell(loaded: &ValidScenario) -> Narrative {
    tell_seed(loaded, loaded.seed())
}

/// Tells the story of a run that `hunt` found in an ordinary scenario, or that `shrink` made of one.
fn tell_capsule(text: &str) -> Narrative {
    let capsule = Capsule::parse(text, "a capsule").unwrap_or_else(|reason| panic!("{reason}"));
    tell_seed(&capsule.loaded, capsule.seed)
}

fn tell_seed(loaded: &ValidScenario, seed: u64) -> Narrative {
    let outcome = run(loaded, seed, &RunOptions::default());
    let failed = outcome.checks.iter().find(|check| check.verdict.is_fail()).expect("a failure");
    let story = narrate(loaded, &outcome, failed, Budget::of(&loaded.scenario), &|_| true);
    assert!(story.causes.len() + story.events.len() <= STEPS_MAX, "{story:#?}");
    assert!(story.events.is_sorted_by_key(|step| step.at), "{story:#?}");
    story
}

fn text(story: &Narrative) -> String {
    story.causes.iter().chain(&story.events).map(|step| format!("{}\n", step.text)).collect()
}

fn assert_leads_with(story: &Narrative, parts: &[&str]) {
    let first = story.causes.first().map_or("", |cause| cause.text.as_str());
    assert!(parts.iter().all(|part| first.contains(part)), "{parts:?} in\n{}", text(story));
}

fn assert_has_cause(story: &Narrative, parts: &[&str]) {
    let has_all = |cause: &str| parts.iter().all(|part| cause.contains(part));
    assert!(story.causes.iter().any(|cause| has_all(&cause.text)), "{parts:?} in\n{}", text(story));
}

/// Checks that a story leads with `parts` even without the model's hooks.
fn check<M: Model>(name: &str, set: &[&str], parts: &[&str]) -> Narrative {
    let mut loaded = scenario(name, set);
    let full = tell(&loaded);
    let model = loaded.scenario.model.settings::<M>().expect("the model").clone();
    loaded.scenario.model = ModelSpec::new(Bare(model));
    let bare = tell(&loaded);
    assert_leads_with(&bare, parts);
    assert_leads_with(&full, parts);
    full
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_crash_before_the_sync_leads_and_later_crashes_are_left_out() {
    let faults = r#"faults=[
        (when: At("3s"), target: All, fault: Crash(LoseUnsynced), duration: Fixed("100ms")),
        (when: Every(gap: Fixed("150ms"), from: "3500ms"), target: One, fault: Crash(LoseUnsynced), duration: Fixed("50ms")),
    ]"#;
    let parts =
        ["loses power at 3.000 s with a sync pending", "acknowledged \"write x", "keeps unsynced writes, "];
    let story = check::<Raft>("raft/lazy-sync", &[faults, "run.duration=4500ms"], &parts);
    let later = story.lines.iter().filter(|line| line.what == "fault" && line.at.as_secs_f64() > 3.0);
    assert_eq!(later.count(), 0, "{}", text(&story));
}

#[test]
fn a_forgotten_answer_leads() {
    check::<Raft>(
        "raft/forgotten-vote",
        &[],
        &["n1 sends \"vote reply", "to n3", "the same to n2", "does not write this state"],
    );
}

#[test]
fn the_late_write_of_a_paused_client_leads() {
    let parts =
        ["worker0 is paused", "sends \"write x0 = 72", "after \"write x0 = 132", "Without the pause at"];
    check::<LockService>("lock/paused-client", &[], &parts);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_write_that_no_replica_received_leads() {
    let parts = ["to n0 and n1 is lost", "the network is split", "Without the partition at 40.000 s"];
    let story = check::<Replication>("replication/failover-loses-writes", &[], &parts);
    assert!(text(&story).contains("from any other node"), "{}", text(&story));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_message_that_arrived_after_a_later_one_leads() {
    check::<Raft>(
        "raft/late-heartbeat",
        &[],
        &["\"heartbeat", "reaches n1 late", "after \"append", "log truncated"],
    );
}

/// A leader that answers reads from its memory has nothing to do with these faults.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn faults_that_the_failure_does_not_need_are_left_out() {
    let faults = r#"faults=[
        (when: At("4s"), target: Role("leader"), fault: Partition(shape: Isolate), duration: Fixed("2s")),
        (when: At("3s"), target: Nodes(["n0"]), fault: Pause, duration: Fixed("20ms")),
        (when: At("4300ms"), target: Nodes(["n1"]), fault: Crash(LoseUnsynced), duration: Fixed("20ms")),
    ]"#;
    let story = tell(&scenario("raft/local-reads", &[faults, "run.duration=6s"]));
    assert_leads_with(&story, &["to n4 is lost", "Without the partition at 4.000 s"]);
    assert!(!text(&story).contains("pause") && !text(&story).contains("crash"), "{}", text(&story));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_repeated_refusal_and_a_harmless_late_message_are_no_causes() {
    let story = tell_capsule(include_str!("failures/early-read.capsule"));
    assert_leads_with(&story, &["n0 answers \"read x0\"", "does not show \"write x0 80\", although"]);
    assert_has_cause(&story, &["n0 has been leader for only"]);
    let mut tested = story.causes.iter().filter(|cause| !cause.trials.is_empty());
    assert_ne!(tested.clone().count(), 0, "{}", text(&story));
    assert!(tested.all(|cause| cause.text.contains("Without the crash at 3.157 s")), "{}", text(&story));
    for claim in ["forgets", " late, "] {
        assert!(!text(&story).contains(claim), "{}", text(&story));
    }
}

/// The crash in the first election changes which seeds fail, but not how many. Nor does the pause, whose scenario chooses
/// other random draws just after it.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_fault_that_only_shifts_the_timing_is_no_cause() {
    let text = include_str!("../../tests/stories/calm/early-reads.ron");
    let crash = r#"faults+=(when: On(event: Sends("vote"), times: 1), target: Cause, fault: Crash(LoseUnsynced), duration: "100ms")"#;
    let pause = r#"faults+=(when: At("900ms"), target: Role("leader"), fault: Pause, duration: "300ms")"#;
    let reseed = r#"interventions=[Reseed(entity: All, from: "905ms", seed: 1)]"#;
    for set in [vec![crash.into()], vec![pause.into(), reseed.into()]] {
        let loaded =
            ValidScenario::parse("early-reads", text, &set).unwrap_or_else(|reason| panic!("{reason}"));
        let fails = |seed: &u64| run(&loaded, *seed, &RunOptions::default()).verdict() == "fail";
        let stories = Vec::from_iter((1..400).filter(fails).take(8).map(|seed| tell_seed(&loaded, seed)));
        assert_eq!(stories.len(), 8);
        assert!(stories.iter().all(|story| !story.causes.is_empty()), "{stories:#?}");
        // A control can be wrong by chance. Without any, half of the stories blame the crash.
        let causes = stories.iter().flat_map(|story| &story.causes);
        let wrong = Vec::from_iter(causes.filter(|cause| cause.at.as_secs_f64() < 3.0));
        assert!(wrong.len() <= 1, "{wrong:#?}");
    }
}

#[test]
fn a_value_that_comes_back_after_a_restart_is_not_lost() {
    let story = tell_capsule(include_str!("failures/early-read-small.capsule"));
    assert_leads_with(&story, &["n0 answers \"read x0\"", "acknowledged that write itself"]);
    assert_has_cause(&story, &["n0 applies x0 = 42 again only at", "after it has answered the read"]);
    assert!(!text(&story).contains("no longer knows"), "{}", text(&story));
}

#[test]
fn a_forgotten_vote_for_oneself_is_a_cause() {
    for capsule in
        [include_str!("failures/own-vote.capsule"), include_str!("failures/own-vote-small.capsule")]
    {
        let story = tell_capsule(capsule);
        assert_has_cause(&story, &["n0 has voted for n0", "comes back", "voted for n2"]);
        assert!(!text(&story).contains("n2 comes back"), "{}", text(&story));
    }
}

#[test]
fn a_leader_that_replaces_a_committed_entry_is_a_cause() {
    let story = tell_capsule(include_str!("failures/ignored-value.capsule"));
    assert_has_cause(
        &story,
        &["n1, as leader of ballot 13, already stores", "read x0", "write x1 10 in its place"],
    );
}

#[test]
fn the_first_crash_that_loses_the_same_write_leads() {
    let story = tell_capsule(include_str!("failures/unsynced.capsule"));
    assert_leads_with(&story, &["n3 restarts at 0.2", "accepted t1 up to 2", "again at", "0.679 s"]);
    assert!(story.events[0].at.as_secs_f64() < 0.27, "{}", text(&story));
}

#[test]
fn the_split_that_lost_a_write_is_among_the_events() {
    let story = tell_capsule(include_str!("failures/repeated-splits.capsule"));
    let mut splits = story.events.iter().filter(|step| step.kind == Kind::Fault);
    assert!(splits.any(|step| (0.48..0.484).contains(&step.at.as_secs_f64())), "{}", text(&story));
}

#[test]
fn an_old_primary_that_still_serves_leads() {
    let parts = ["n2 does not step down as primary of view 1", "n1 becomes primary of view 2"];
    assert_leads_with(&tell(&scenario("replication/split-brain-without-fencing", &[])), &parts);
}
