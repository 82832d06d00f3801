//! The report of a client that does not finish names the tasks that wait.

use std::future::pending;

use squall_tokio::sim::Test;

use crate::sim::report;

/// Returns `file:line` of the line of this file that ends with a comment.
fn place(comment: &str) -> String {
    let is_marked = |line: &str| line.ends_with(&format!("// {comment}"));
    format!("{}:{}", file!(), 1 + include_str!("hangs.rs").lines().position(is_marked).expect("a line"))
}

#[test]
fn a_hang_names_each_waiting_task_and_no_other() {
    let test = Test::new(|sim| {
        for (name, tasks) in [("a", 1), ("b", 2)] {
            sim.host(name, move || async move {
                tokio::spawn(async {}); // ends
                for _ in 0..tasks {
                    tokio::spawn(pending::<()>()); // waits
                }
                Ok(())
            });
        }
        sim.host("idle", pending); // main
        sim.client("client", async {
            Ok(tokio::spawn(pending()).await?) // own
        });
    });
    let report = report(|| test.seeds(1).run());
    let [waits, own, main] = ["waits", "own", "main"].map(place);
    let list =
        format!("Waiting tasks: {waits} on a, b (2 tasks); {own} on client; main from {main} on idle (at ");
    assert!(report.contains(&list) && !report.contains(&place("ends")), "{report}");
}

#[test]
fn a_long_list_continues_in_the_events() {
    let test = Test::new(|sim| {
        for number in 0..30 {
            sim.host(format!("replica-number-{number}"), pending);
        }
        sim.client("client", pending());
    });
    let report = report(|| test.seeds(1).run());
    assert!(report.contains("more in the events") && report.contains("-28, replica-number-29"), "{report}");
}
