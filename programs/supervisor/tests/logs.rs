//! Short writes to standard error pass without a stop, and still arrive whole and in order.

use crate::harness::{MS, Node, has_virtual_time};

#[test]
fn a_log_may_be_longer_than_its_pipe() {
    let Some(mut node) = Node::c("long_log") else { return };
    // An emulator needs more than the usual limit.
    node.command.limits.cpu *= 30;
    let run = node.run();
    run.success();
    assert!(run.stderr.lines().map(|line| line.parse()).eq((0..30_000).map(Ok::<u32, _>)));
    assert!(run == node.run());
}

#[test]
fn descriptor_two_may_become_another_stream() {
    if has_virtual_time() {
        let run = Node::shell("ls /one 2>&1; ls /two 2>&1 | tr w W; ls /three; exit 0").run();
        assert!(run.success().contains("/one") && run.stdout.contains("/tWo"), "{run:?}");
        assert!(run.stderr.contains("/three") && run.stderr.lines().count() == 1, "{run:?}");
    }
}

#[test]
fn polling_the_log_leaves_other_polls_alone() {
    let Some(node) = Node::c("polled_log") else { return };
    let run = node.run();
    assert_eq!((run.success(), run.stderr.len(), run.duration() / MS), ("", 1000, 20));
}

#[test]
fn a_print_changes_neither_the_order_of_threads_nor_a_time() {
    let mut orders = std::collections::BTreeSet::new();
    for seed in 0..6 {
        let run = |case| Some(Node::script("prints.py", case)?.seed(seed).run());
        let Some(quiet) = run("quiet") else { return };
        for loud in ["short", "large"].into_iter().filter_map(run) {
            assert!(!loud.stderr.is_empty());
            assert_eq!((loud.success(), &loud.steps), (quiet.success(), &quiet.steps), "seed {seed}");
        }
        orders.insert(quiet.stdout);
    }
    assert!(orders.len() > 3, "{orders:?}");
}
