//! Tests that the work for a page's changes is proportional to their number. The page sends them all at every click.
//! The measure is the number of allocations. This is a single test because the allocator counts all threads.

use std::alloc::System;

use scenarios::format::library;
use scenarios::teaching::{World, for_player};
use serde_json::{Value, json};
use stats_alloc::{INSTRUMENTED_SYSTEM, Region, StatsAlloc};

#[global_allocator]
static ALLOCATOR: &StatsAlloc<System> = &INSTRUMENTED_SYSTEM;

const RAFT: &str = "lesson/raft-sandbox";
const SERVICES: &str = "service/hot-partition";
/// The smallest number of clicks that is measured.
const CLICKS: usize = 40;

/// A kind of click: its name, a scenario, and the list and line of the n-th click.
type Click = (&'static str, &'static str, fn(usize) -> (&'static str, String));

const KINDS: [Click; 7] = [
    ("writes", RAFT, |n| ("requests", format!("{}ms n0 write", 100 + n))),
    ("faults", RAFT, |n| ("faults", pause(n))),
    ("drops", RAFT, |n| {
        ("changes", format!(r#"Drop(from: "n0", to: "n1", kind: "append", number: {})"#, n + 1))
    }),
    ("faults with ends", RAFT, |n| match n % 2 {
        0 => ("faults", pause(n)),
        _ => ("changes", format!(r#"End(fault: {}, at: "{}ms")"#, n - 1, 100 + n)),
    }),
    ("commands", RAFT, |n| ("set", format!(r#"model.Raft.admin+=(at: "{}ms", do: AddServer(5))"#, 100 + n))),
    ("steps of a service", SERVICES, |n| match n {
        0 => ("set", "model.Service.services.extra=(workers: 1, steps: [])".into()),
        _ => ("set", format!(r#"model.Service.services.extra.steps[{}]=Call(to: "table")"#, n - 1)),
    }),
    ("faults after a setting inside a default", SERVICES, |n| match n {
        0 => ("set", "cluster.clock.offset.Fixed=1ms".into()),
        _ => ("faults", pause(n).replace(r#"Nodes(["n0"])"#, "One")),
    }),
];

fn pause(n: usize) -> String {
    format!(r#"(id: {n}, when: At("{}ms"), target: Nodes(["n0"]), fault: Pause)"#, 100 + n)
}

/// Returns the allocations for loading a world with these clicks, and for wording them.
fn allocations((kind, name, click): Click, clicks: usize) -> usize {
    let text = library::text(name).expect("a scenario");
    let mut world =
        json!({ "name": name, "text": text, "set": [], "faults": [], "changes": [], "requests": [] });
    for (list, line) in (0..clicks).map(click) {
        world[list].as_array_mut().expect("a list").push(Value::String(line));
    }
    let world: World = serde_json::from_value(world).expect("a world");
    let region = Region::new(ALLOCATOR);
    let (loaded, _) = world.load().unwrap_or_else(|why| panic!("{kind}: {why}"));
    let extras = for_player(&loaded, Some(&world), &Default::default(), &[], &[]);
    assert_eq!(extras["added"].as_array().map(Vec::len), Some(clicks), "{kind}");
    region.change().allocations
}

#[test]
fn later_clicks_cost_no_more_than_earlier_ones() {
    let mut growing = Vec::new();
    for click in KINDS {
        let [few, more, most] = [1, 2, 4].map(|factor| allocations(click, factor * CLICKS));
        let (earlier, later) = ((more - few) / CLICKS, (most - more) / (2 * CLICKS));
        if later * 10 > earlier * 11 {
            growing.push(format!("{}: {earlier} allocations a click, then {later}", click.0));
        }
    }
    assert!(growing.is_empty(), "{growing:#?}");
}
