//! Typed messages and calls.

use std::time::Duration;

use sim_core::Peer;
use tokio::time::timeout;

use crate::harness::{Message, Run, fault, sleep_ms};

/// n0 calls n1 at 0.5 s, at 0.95 s for a slow response, and at 1.5 s.
fn calls(faults: &str) -> Run {
    Run::new(faults, |node, notes| async move {
        if node.me() == Peer::node(1) {
            node.serve(|_, message| async move {
                sleep_ms(100).await;
                if let Message::Double(number) = message { 2.0 * number } else { 0.0 }
            });
            return Ok(());
        }
        node.send(Peer::node(1), Message::Ignore);
        let start = tokio::time::Instant::now();
        for at in [500, 950, 1500] {
            tokio::time::sleep_until(start + Duration::from_millis(at)).await;
            notes.add(
                timeout(Duration::from_millis(400), node.call(Peer::node(1), Message::Double(1.5)))
                    .await
                    .ok(),
            );
        }
        Ok(())
    })
}

#[test]
fn a_kill_resets_and_refuses_calls_and_a_power_loss_is_silent() {
    let three = "Some(Ok(3.0))";
    assert_eq!(calls(&fault("0s", "n1", r#"Duplicate("100%")"#)).notes(1), [three; 3]);
    assert_eq!(
        calls(&fault("1s", "n1", "Crash(KeepAll)")).notes(1),
        [three, "Some(Err(Reset))", "Some(Err(Refused))"]
    );
    assert_eq!(calls(&fault("1s", "n1", "Crash(LoseUnsynced)")).notes(1), [three, "None", "None"]);
}

#[test]
fn a_message_has_the_name_of_its_variant() {
    let only = fault("0s", "n1", r#"Partition(shape: Isolate, message_kind: "Double")"#);
    assert_eq!(calls(&only).notes(1), ["None", "None", "Some(Ok(3.0))"]);
    assert!(calls("").trace(1).to_lowercase().contains("double"));
}
