//! Tests of custom operations from another crate. The model lends out a key, which the built-in lock checker verifies,
//! and issues tickets, which a custom sequential specification verifies. One client operation triggers a fault.

use checks::consistency::linearizability::{Object, Options, check_object};
use checks::properties::custom::{Check, Finished};
use checks::verdict::{self, DetailedVerdict};
use models::interface::{Cluster, Model};
use scenarios::format::schema::registry;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::{Outcome, RunOptions, run};
use serde::{Deserialize, Serialize};
use sim_core::{Answer, Call, Context, Describe, Node, NodeGroup, Peer, Reply, Request, Value};

#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
struct Desk;

/// A node that stores the last ticket number and the 1-based index of the client holding the key.
struct DeskNode([u8; 2]);

impl Node for DeskNode {
    type Config = ();
    type Message = ();
    type Timer = ();
    fn boot((): &(), ctx: &mut Context<'_, (), ()>) -> DeskNode {
        DeskNode(ctx.read(0).try_into().unwrap_or_default())
    }
    fn on_message(&mut self, _: Peer, (): (), _: &mut Context<'_, (), ()>) {}
    fn on_timer(&mut self, (): (), _: &mut Context<'_, (), ()>) {}
    fn on_request(&mut self, request: Request, ctx: &mut Context<'_, (), ()>) {
        let client = request.id.client.index() as u8 + 1;
        let [last, holder] = &mut self.0;
        let answer = match request.operation.call {
            Call::Acquire if *holder == 0 => {
                *holder = client;
                Value::Bool(true)
            }
            Call::Release if *holder == client => {
                *holder = 0;
                Value::Bool(true)
            }
            Call::Acquire | Call::Release => Value::Bool(false),
            _ => {
                *last += 1;
                Value::Int(i64::from(*last))
            }
        };
        ctx.write(0, 0, &self.0);
        ctx.reply(request.id, Reply::value(answer));
    }
}

impl Model for Desk {
    type Node = DeskNode;
    type Invariants = ();
    const NAME: &'static str = "Desk";
    const SUMMARY: &'static str = "a desk with a key and tickets";
    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<()>> {
        cluster.alike(())
    }
    fn extend() {
        registry::register::<Tickets, _>();
    }
}

/// Tickets are numbered 1, 2, 3 …
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
struct Tickets;

impl Object for Tickets {
    type State = i64;
    fn initial(&self) -> i64 {
        0
    }
    fn apply(&self, last: &i64, _: &Call, answer: Option<&Answer>) -> Option<i64> {
        let next = last + 1;
        answer.is_none_or(|answer| *answer == Answer::Value(Value::Int(next))).then_some(next)
    }
}

impl Check for Tickets {
    const NAME: &'static str = "Tickets";
    const SUMMARY: &'static str = "tickets are numbered without a gap";
    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        verdict::told(check_object(&run.record.history, self, &Options::default()), "no ticket is missing")
    }
}

/// Runs the `Desk` model, crashing it when the first client sends its fifth operation.
fn desk(ask: &str, check: &str, crash: &str, seed: u64) -> Outcome {
    registry::add::<Desk>();
    let text = format!(
        "(about: \"a test\", model: Desk, cluster: (nodes: 1), network: (link: (latency: \"1ms\")),\n\
         clients: [(count: 3, load: Closed(think: Exponential(mean: \"5ms\")), mix: (operations: [({ask}, 1)], keys: 0), \
         retry: (timeout: \"50ms\", attempts: 1))],\n\
         faults: [(when: On(event: Asks(\"c0\"), skip: 4), target: Cause, fault: Crash({crash}), lasts: \"10ms\")],\n\
         run: (duration: \"500ms\", drain: \"1s\"), checks: [{check}])"
    );
    let loaded = ValidScenario::parse("desk.ron", &text, &[]).unwrap_or_else(|reason| panic!("{reason}"));
    run(&loaded, seed, &RunOptions::default())
}

#[test]
fn a_fault_strikes_at_the_nth_operation_of_a_client() {
    let record = desk("Lock", "Linearizable", "KeepAll", 1).record;
    let fifth = record.history.entries.iter().filter(|entry| entry.process % 3 == 0).nth(4);
    assert_eq!(record.faults.len(), 1);
    assert_eq!(Some(record.faults[0].at), fifth.map(|entry| entry.invoked));
}

#[test]
fn a_client_acquires_and_releases_in_turn() {
    let history = desk("Lock", "Linearizable", "KeepAll", 1).record.history;
    let granted = |entry: &&sim_core::Entry| entry.value() == Some(&Value::Bool(true));
    for client in 0..3 {
        let entries = history.entries.iter().filter(|entry| entry.process % 3 == client).filter(granted);
        let calls: Vec<&str> = entries.map(|entry| entry.operation.call.name()).collect();
        assert!(calls.len() > 4, "{calls:?}");
        assert!(
            calls.chunks(2).all(|pair| pair[0] == "acquire" && pair.get(1) != Some(&"acquire")),
            "{calls:?}"
        );
    }
}

#[test]
fn a_desk_without_a_memory_breaks_the_lock_and_repeats_tickets() {
    for (ask, check) in [("Lock", "Linearizable"), ("Invoke(0)", "Tickets")] {
        let failed =
            |crash: &str| (1..=10).filter(|seed| desk(ask, check, crash, *seed).verdict() == "fail").count();
        assert_eq!(failed("KeepAll"), 0, "{check}");
        assert!(failed("Wipe") > 0, "{check}");
    }
    let outcome = desk("Invoke(0)", "Tickets", "Wipe", 1);
    assert!(
        outcome.checks[0].detail.contains("received 1, which fits no order"),
        "{}",
        outcome.checks[0].detail
    );
}
