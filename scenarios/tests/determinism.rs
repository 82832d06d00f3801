//! Tests that a nondeterministic model is detected and the first differing event is reported.

use std::sync::atomic::{AtomicU64, Ordering};

use models::interface::{Cluster, Model};
use scenarios::format::schema::ModelSpec;
use scenarios::resolve::load;
use scenarios::runner::determinism::check;
use serde::{Deserialize, Serialize};
use sim_core::{ConfigError, Context, Describe, Node, NodeGroup, Peer, Reply, Request, SimDuration};

/// Global state that leaks from one run into the next.
static LEAK: AtomicU64 = AtomicU64::new(0);

/// A ring of nodes in which n2 puts a global counter into its third message.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
struct Leaky {
    leaks: bool,
}

struct LeakyNode {
    leaks: bool,
    sent: u64,
}

impl Node for LeakyNode {
    type Config = bool;
    type Message = u64;
    type Timer = u8;

    fn boot(leaks: &bool, ctx: &mut Context<'_, u64, u8>) -> LeakyNode {
        ctx.arm(0, SimDuration::ms(10));
        LeakyNode { leaks: *leaks, sent: 0 }
    }
    fn on_message(&mut self, _: Peer, _: u64, _: &mut Context<'_, u64, u8>) {}
    fn on_timer(&mut self, _: u8, ctx: &mut Context<'_, u64, u8>) {
        self.sent += 1;
        let leaks = self.leaks && ctx.me() == Peer::node(2) && self.sent == 3;
        let content = if leaks { 1000 + LEAK.fetch_add(1, Ordering::Relaxed) } else { self.sent };
        ctx.send(Peer::node(0), content);
        ctx.arm(0, SimDuration::ms(10));
    }
    fn on_request(&mut self, request: Request, ctx: &mut Context<'_, u64, u8>) {
        ctx.reply(request.id, Reply::Rejected);
    }
}

impl Model for Leaky {
    type Node = LeakyNode;
    type Invariants = ();
    const NAME: &'static str = "leaky";
    const SUMMARY: &'static str = "deliberately nondeterministic";
    fn check_settings(&self, _: &Cluster) -> Result<(), ConfigError> {
        Ok(())
    }
    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<bool>> {
        cluster.alike(self.leaks)
    }
}

#[test]
fn a_leak_from_run_to_run_is_caught_and_named() {
    let overrides = ["cluster.nodes=3".to_string(), "faults=[]".to_string()];
    let mut loaded = load("solo/restart", &overrides).expect("a scenario");
    loaded.scenario.model = ModelSpec::new(Leaky { leaks: false });
    check(&loaded, 1).expect("a deterministic model");
    loaded.scenario.model = ModelSpec::new(Leaky { leaks: true });
    let found = check(&loaded, 1).expect_err("a leak");
    let second = found.second.as_deref().unwrap_or_default();
    // The first differing event is n2's third message. The report names its receiver, sender and content.
    assert!(second.contains("n0 gets a message: 1001 from n2"), "{found}");
    assert!(found.first.as_deref().is_some_and(|first| first.contains("n0 gets a message")), "{found}");
}
