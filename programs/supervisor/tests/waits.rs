//! Every way of waiting takes the right virtual time. The cases of `cases.c` assert their own results.

use supervisor::{Clocks, End};

use crate::harness::{MS, Node, at};

/// Asserts that a case succeeds after `duration`, give or take the ticks of its calls.
#[track_caller]
fn check(case: &str, duration: u64) {
    let Some(node) = Node::c(case) else { return };
    for seed in 0..3 {
        let run = Node::new(&node.command.program, &[case]).seed(seed).run();
        run.success();
        assert!((duration..duration + MS / 2).contains(&run.duration()), "{case}: {} ns", run.duration());
    }
}

#[test]
fn short_sleeps_and_timeouts_are_precise() {
    check("sleeps", 2 * MS + 5 * MS / 10);
}

#[test]
fn timers_fire() {
    check("timers", 2_070 * MS);
}

#[test]
fn signals_interrupt_and_restart_calls() {
    check("signals", 40 * MS);
}

#[test]
fn children_signal_their_parent() {
    check("children", 30 * MS);
}

#[test]
fn full_pipes_and_sockets_block_their_writer() {
    check("channels", 30 * MS);
}

#[test]
fn a_closed_pipe_wakes_its_reader_while_another_thread_spawns() {
    let Some(node) = Node::c("hangups") else { return };
    let run = std::thread::scope(|scope| {
        let runner = scope.spawn(|| node.run());
        while !runner.is_finished() {
            drop(node.spawn());
        }
        runner.join().unwrap()
    });
    run.success();
}

#[test]
fn processes_share_futexes_and_file_locks() {
    check("sharing", 10 * MS);
}

#[test]
fn a_program_outlives_its_main_thread() {
    check("main_exits", 10 * MS);
}

#[test]
fn refused_calls_fail_as_on_an_old_kernel() {
    check("refusals", 0);
}

#[test]
fn a_busy_wait_on_the_clock_ends_soon_after_its_time() {
    for case in ["busy_wait", "yield_wait"] {
        let Some(node) = Node::c(case) else { return };
        let run = node.run();
        run.success();
        assert!((3_000 * MS..3_006 * MS).contains(&run.duration()), "{case}: {} ns", run.duration());
    }
}

#[test]
fn a_program_that_only_polls_gets_its_input_at_once() {
    let Some(node) = Node::python("poll") else { return };
    let run = node.run_with(&[(3_000 * MS, "one\n")]);
    assert_eq!(run.success(), "one at 3000 ms\n");
    assert!(run.steps.len() < 700, "{} steps", run.steps.len());
}

#[test]
fn input_may_be_larger_than_a_pipe() {
    let Some(node) = Node::c("copy") else { return };
    let input = "0123456789abcde\n".repeat(50_000);
    let run = node.run_with(&[(MS, &input)]);
    assert!(run.stdout == input && run.end.is_none());
}

#[test]
fn only_deadlines_on_the_wall_clock_follow_its_jumps() {
    let Some(node) = Node::c("wall_deadline") else { return };
    let mut process = node.spawn();
    assert_eq!(process.step(at(0), b"").wake_at, Some(10_000 * MS + 500));
    assert_eq!(process.step(Clocks { monotonic: 1_000 * MS, wall: 0 }, b"").wake_at, Some(11_000 * MS + 500));
    let step = process.step(Clocks { monotonic: 2_000 * MS, wall: 60_000 * MS }, b"");
    assert_eq!(step.stdout, b"wall 60 60 60\n");
    assert_eq!((step.wake_at.map(|time| time / MS), step.end), (Some(20_000), None::<End>));
}
