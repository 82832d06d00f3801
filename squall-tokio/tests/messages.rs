//! Typed messages and calls.

use std::rc::Rc;
use std::time::Duration;

use sim_core::Peer;
use squall_tokio::{Node, Service};
use tokio::task::{JoinHandle, spawn_blocking};
use tokio::time::timeout;

use crate::harness::{Message, Run, Test, fault, sleep_ms};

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

#[test]
fn generic_code_spawns_a_service_and_a_blocking_task_starts_serving() {
    fn spawn<S: Service>(service: S, node: Node<S>) -> JoinHandle<squall_tokio::Result> {
        tokio::spawn(service.run(node))
    }
    let run = Run::new("", |node, notes| async move {
        if node.me().index() == 1 {
            return Ok(spawn_blocking(move || node.serve(|_, _| async { 1.0 })).await?);
        }
        let answer = Rc::new(2.0);
        node.serve_local(move |_, _| std::future::ready(*answer));
        for peer in node.peers() {
            notes.add(node.call(peer, Message::Ignore).await?);
        }
        notes.add(spawn(Test::default(), node).await?.unwrap_err());
        Ok(())
    });
    assert_eq!(run.notes(1), ["2.0", "1.0", r#""Test does not implement `Service::run`""#]);
}
