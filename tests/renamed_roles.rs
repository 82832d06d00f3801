//! Tests that a model's choice of names and messages affects no metric, diagnosis or colour.
//!
//! The tests run one small replicated log under several wordings (sets of names for its roles, messages and marks). The
//! log has a bug: a leader commits an entry without a quorum.

use std::ops::ControlFlow;

use models::consensus::{paxos, pbft, raft, zab};
use models::coordination::lock;
use models::messaging::{log, queue};
use models::services;
use models::stores::{chain, primary_backup};
use reports::data::{Finding, Run};
use reports::pages::player::{Player, PlayerData};
use scenarios::format::schema::ModelSpec;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::recording::WholeRecording;
use scenarios::runner::{RunOptions, run};
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};
use squall::prelude::{
    Cluster, Context, Describe, EpochName, Involved, LogEntry, Metrics, Model, Node, NodeGroup, NodeState,
    Observer, Peer, Reply, Request, RoleClass, SimDuration, StateView, Step, Terminology, Violation,
};

const SCENARIO: &str = r#"(
    description: "The leader pauses, and another node takes over",
    model: Raft(),
    cluster: (nodes: 3),
    network: (link: (latency: Uniform(min: "1ms", max: "2ms"))),
    clients: [(
        count: 3,
        load: Closed(think: Exponential(mean: "100ms")),
        workload: (operations: [(Write, 1)], keys: 1),
        retry: (timeout: "50ms", attempts: 5, backoff: Fixed("5ms")),
    )],
    faults: [(when: At("500ms"), target: Nodes(["n0"]), fault: Pause, lasts: Fixed("800ms"))],
    run: (duration: "3s", settle: "1s", drain: "1s"),
    checks: [Invariants],
)"#;

struct Wording {
    /// The names of the leader, candidate and follower roles, in that order.
    roles: [&'static str; 3],
    /// The kind name of each `Message` variant, in declaration order.
    kinds: [&'static str; 3],
    election_mark: &'static str,
    violation: fn(Peer, Peer, usize) -> String,
}

const USUAL: Wording = Wording {
    roles: ["leader", "candidate", "follower"],
    kinds: ["vote", "vote reply", "append"],
    election_mark: "election started",
    violation: |node, other, index| format!("{node} and {other} differ in entry {index}"),
};
/// A wording in which each name would by convention mean something else, or nothing.
const RENAMED: Wording = Wording {
    roles: ["standby", "idle", "master"],
    kinds: ["plea", "nod", "decree"],
    election_mark: "ambition stirs",
    violation: |_, _, _| "the scrolls disagree, though not at 1".into(),
};

#[derive(Clone, Debug, Hash)]
enum Message {
    Vote(u64),
    Granted(u64),
    Append(u64, Vec<u64>),
}

struct Server<const IS_RENAMED: bool> {
    term: u64,
    is_leader: bool,
    /// The term of each entry.
    log: Vec<u64>,
}

type Ctx<'a> = Context<'a, Message, ()>;

impl<const IS_RENAMED: bool> Server<IS_RENAMED> {
    const WORDING: Wording = if IS_RENAMED { RENAMED } else { USUAL };

    fn follow(&mut self, term: u64, ctx: &mut Ctx<'_>) {
        if term > self.term {
            ctx.status(Self::WORDING.roles[2], term);
        }
        (self.term, self.is_leader) = (term, false);
        Self::await_leader(ctx);
    }

    fn await_leader(ctx: &mut Ctx<'_>) {
        ctx.arm((), SimDuration::ms(150 + 100 * ctx.me().index() as u64));
    }

    fn broadcast(message: &Message, ctx: &mut Ctx<'_>) {
        let me = ctx.me();
        (0..3).map(Peer::node).filter(|peer| *peer != me).for_each(|peer| ctx.send(peer, message.clone()));
    }
}

impl<const IS_RENAMED: bool> Node for Server<IS_RENAMED> {
    type Config = ();
    type Message = Message;
    type Timer = ();

    const MESSAGE_KINDS: &'static [&'static str] = &Self::WORDING.kinds;

    fn message_kind(message: &Message) -> &'static str {
        match message {
            Message::Vote(_) => Self::WORDING.kinds[0],
            Message::Granted(_) => Self::WORDING.kinds[1],
            Message::Append(..) => Self::WORDING.kinds[2],
        }
    }

    fn boot((): &(), ctx: &mut Ctx<'_>) -> Self {
        ctx.status(Self::WORDING.roles[2], 0);
        Self::await_leader(ctx);
        Server { term: 0, is_leader: false, log: Vec::new() }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Ctx<'_>) {
        if self.is_leader {
            Self::broadcast(&Message::Append(self.term, self.log.clone()), ctx);
            // The bug: the entry counts as committed although no follower has it.
            self.log.push(self.term);
            return ctx.arm((), SimDuration::ms(50));
        }
        self.term += 1;
        ctx.status(Self::WORDING.roles[1], self.term);
        ctx.mark(Self::WORDING.election_mark);
        Self::broadcast(&Message::Vote(self.term), ctx);
        Self::await_leader(ctx);
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Vote(term) if term > self.term => {
                self.follow(term, ctx);
                ctx.send(from, Message::Granted(term));
            }
            Message::Granted(term) if term == self.term && !self.is_leader => {
                self.is_leader = true;
                ctx.status(Self::WORDING.roles[0], term);
                ctx.arm((), SimDuration::ms(1));
            }
            Message::Append(term, log) if term >= self.term => {
                self.follow(term, ctx);
                self.log = log;
            }
            _ => {}
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        ctx.reply(request.id, if self.is_leader { Reply::done() } else { Reply::Rejected });
    }
}

/// Checks that all nodes commit the same entry at each index.
#[derive(Default)]
struct Agreement<const IS_DECLARED: bool> {
    first: Vec<(u64, Peer)>,
    involved: Option<Involved>,
}

impl<const IS_RENAMED: bool, const IS_DECLARED: bool> Observer<Server<IS_RENAMED>>
    for Agreement<IS_DECLARED>
{
    fn after(&mut self, step: &Step<'_, Server<IS_RENAMED>>) -> ControlFlow<Violation> {
        let (at, node) = (step.at, step.node);
        for (index, term) in step.states.get(node).iter().flat_map(|server| &server.log).enumerate() {
            match self.first.get(index) {
                None => self.first.push((*term, node)),
                Some((known, other)) if known != term => {
                    self.involved = Some(Involved::new([node, *other], [index as u64]));
                    let detail = (Server::<IS_RENAMED>::WORDING.violation)(node, *other, index);
                    return ControlFlow::Break(Violation { at, node, property: "agreement".into(), detail });
                }
                Some(_) => {}
            }
        }
        ControlFlow::Continue(())
    }

    fn involved(&self) -> Option<Involved> {
        self.involved.clone().filter(|_| IS_DECLARED)
    }
}

macro_rules! model {
    ($name:ident, renamed: $renamed:literal, declared: $declared:literal) => {
        /// The replicated log in one wording.
        #[derive(Clone, Debug, Serialize, Deserialize, Describe)]
        struct $name {}

        impl Model for $name {
            type Node = Server<$renamed>;
            type Invariants = Agreement<$declared>;

            const NAME: &'static str = stringify!($name);
            const SUMMARY: &'static str = "a replicated log";

            fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<()>> {
                cluster.alike(())
            }

            fn terminology() -> Terminology {
                if $declared { terminology(&Server::<$renamed>::WORDING) } else { Terminology::new() }
            }

            fn inspect(state: NodeState<'_, Self>, view: &mut StateView<'_>) {
                let NodeState::Up(server) = state else { return };
                for (index, term) in (0..).zip(&server.log) {
                    if $declared {
                        view.log_entry(
                            "log",
                            LogEntry::new(index, true).term(*term),
                            format_args!("t{term} empty"),
                        );
                    } else {
                        view.item("log", index, format_args!("t{term} empty ✓"));
                    }
                }
            }
        }
    };
}

model!(Conventional, renamed: false, declared: false);
model!(Renamed, renamed: true, declared: true);
model!(RenamedUndeclared, renamed: true, declared: false);

fn terminology(wording: &Wording) -> Terminology {
    Terminology::new()
        .role(wording.roles[0], RoleClass::Leader)
        .role(wording.roles[1], RoleClass::Candidate)
        .role(wording.roles[2], RoleClass::Follower)
        .epoch(EpochName::Term)
        .election_marks(&[wording.election_mark])
        .reply(wording.kinds[1], wording.kinds[0])
}

/// The results of a run that must not depend on the wording.
#[derive(Debug, PartialEq)]
struct Results {
    metrics: Metrics,
    /// The steps of the diagnosis, with role names translated back to those of `USUAL`.
    diagnosis: Vec<(u64, String)>,
    /// The fill colours of the shapes in the timeline chart.
    fills: Vec<String>,
    /// The data that determines the player's colours and highlights.
    player: Json,
}

fn load(model: impl Model) -> ValidScenario {
    let mut loaded = ValidScenario::parse("log.ron", SCENARIO, &[]).expect("a valid scenario");
    loaded.scenario.model = ModelSpec::new(model);
    loaded
}

fn results(loaded: &ValidScenario, wording: &Wording) -> Results {
    let outcome = run(loaded, 1, &RunOptions::default());
    let failed = outcome.checks.iter().find(|check| check.verdict.is_fail()).expect("the bug shows");
    let usual = |text: &str| {
        let names = wording.roles.iter().zip(USUAL.roles);
        names.fold(text.to_string(), |text, (renamed, usual)| text.replace(renamed, usual))
    };
    let steps = bugs::explain::story(loaded, &outcome, failed).steps;
    let diagnosis = steps.iter().map(|step| (step.line, usual(&step.text))).collect();

    let findings =
        [Finding { check: failed.name.clone(), verdict: failed.verdict.clone(), detail: String::new() }];
    let shown = Run { findings: &findings, ..Run::of(&outcome.record) };
    let timeline = reports::charts::timeline::timeline(&shown);
    // Ignore labels and their white backgrounds, because their number depends on the length of the labels' texts.
    let shapes = timeline.split('<').filter(|element| !element.starts_with("text"));
    let fills = shapes.filter_map(|shape| shape.split_once(" fill=\"")?.1.split('"').next());
    let fills = fills.filter(|fill| !fill.eq_ignore_ascii_case("#ffffff")).map(String::from).collect();

    let (recording, annotations) =
        WholeRecording::default().window(loaded, &outcome, None).expect("a small run");
    let played = PlayerData { recording: &recording, fault_lines: &[], duration: SimDuration::secs(3) };
    let document: Json =
        serde_json::from_str(&Player::new(played, &annotations).document(&shown)).expect("JSON");
    let steps = document["steps"].as_array().expect("steps").iter();
    let player = json!({
        "ranks": document["statuses"]["rank"],
        "epoch": document["epoch"],
        "steps": steps.map(|step| json!([step["at"], step["kind"], step["who"]])).collect::<Json>(),
        "violated_entries": document["annotations"]["violated_entries"],
        "reply_has_colour_of_request": document["annotations"]["requests"][wording.kinds[1]] == wording.kinds[0],
    });
    Results { metrics: outcome.metrics, diagnosis, fills, player }
}

#[test]
fn renamed_roles_and_reworded_messages_change_no_result() {
    let usual = results(&load(Conventional {}), &USUAL);
    assert_eq!(usual.metrics["elections_won"], 2.0);
    assert!(
        usual.diagnosis.iter().any(|(_, text)| text.starts_with("n1 becomes leader of term 2 on ")),
        "{usual:?}"
    );
    assert!(usual.diagnosis.iter().any(|(_, text)| text.contains("commits entry 6 (empty)")), "{usual:?}");
    assert_eq!(results(&load(Renamed {}), &RENAMED), usual);
}

#[test]
fn without_declarations_renamed_roles_change_every_result() {
    let (usual, renamed) =
        (results(&load(Conventional {}), &USUAL), results(&load(RenamedUndeclared {}), &RENAMED));
    assert_ne!(usual.metrics, renamed.metrics);
    assert_ne!(usual.diagnosis, renamed.diagnosis);
    assert_ne!(usual.fills, renamed.fills);
    assert_ne!(usual.player, renamed.player);
}

#[test]
fn built_in_models_declare_their_roles_and_label_only_their_messages() {
    fn check<M: Model>() {
        let (words, terminology) = (M::WORDS.expect("known words"), M::terminology());
        for role in words.roles {
            assert!(terminology.declares_role(role), "{}: {role}", M::NAME);
        }
        for (kind, _) in terminology.labels() {
            assert!(words.messages.contains(&kind), "{}: {kind}", M::NAME);
        }
    }
    check::<chain::Chain>();
    check::<models::epidemic::gossip::plumtree::Plumtree>();
    check::<lock::LockService>();
    check::<log::PartitionedLog>();
    check::<paxos::Paxos>();
    check::<pbft::Pbft>();
    check::<queue::TaskQueue>();
    check::<raft::Raft>();
    check::<primary_backup::Replication>();
    check::<services::Service>();
    check::<zab::Zab>();
}

#[test]
fn a_sequence_diagram_shows_labels() {
    let diagram = crate::common::squall(&["export", "raft/forgotten-vote", "--format", "mermaid"]).stdout;
    let diagram = String::from_utf8(diagram).expect("UTF-8");
    assert!(diagram.contains(": RequestVote · vote"), "{diagram}");
}
