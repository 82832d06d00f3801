//! A panic fails its run whatever a host does to the panic hook.

use std::panic;
use std::process::{Command, Output};
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use squall_tokio::sim::Test;

use crate::harness::sleep_ms;
use crate::sim::report;

/// The ways to start a task that fails, each with the line of its panic.
const TASKS: [(fn(), u32); 2] = [
    (|| drop(tokio::spawn(async { panic!("planted bug") })), line!()),
    (|| drop(tokio::task::spawn_blocking(|| panic!("planted bug"))), line!()),
];

/// Runs `test` in a process of its own, because all tests of a process share one hook.
/// Returns `None` within that process.
fn output_of(test: impl FnOnce()) -> Option<Output> {
    const IS_ALONE: &str = "SQUALL_TEST_IS_ALONE";
    if std::env::var_os(IS_ALONE).is_some() {
        test();
        return None;
    }
    let name = std::thread::current().name().expect("the name of the test").to_string();
    let mut harness = Command::new(std::env::current_exe().expect("this program"));
    Some(harness.args(["--exact", &name]).env(IS_ALONE, "1").output().expect("it starts"))
}

/// Asserts that `test` passes in a process of its own.
fn alone(test: fn()) {
    let Some(output) = output_of(test) else { return };
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success() && text.contains(" 1 passed"), "{}\n{text}", output.status);
}

fn test(change_hook: fn(), task: fn()) -> Test {
    let setup = Test::new(move |sim| {
        sim.host("server", move || async move {
            change_hook();
            task();
            Ok(())
        });
        sim.client("client", async {
            sleep_ms(100).await;
            Ok(())
        });
    });
    setup.seeds(3)
}

/// Asserts that each task fails all seeds with its message, and that a sound task passes. Returns whether each report has
/// the line of the panic.
fn fails_with_line(change_hook: fn()) -> [bool; 2] {
    test(change_hook, || {}).run();
    TASKS.map(|(task, line)| {
        let report = report(|| test(change_hook, task).run());
        assert!(report.contains("3 of 3 seeds") && report.contains("planted bug"), "{report}");
        report.contains(&format!("tests/hooks.rs:{line}: planted bug"))
    })
}

#[test]
fn a_hosts_hook_hides_no_panic_and_outlives_no_run() {
    alone(|| {
        static OWN_CALLS: AtomicUsize = AtomicUsize::new(0);
        let default = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            OWN_CALLS.fetch_add(1, Relaxed);
            default(info);
        }));
        let exits = || panic::set_hook(Box::new(|_| std::process::exit(7)));
        scenarios::runner::parallel::with_jobs(1, || {
            assert_eq!(fails_with_line(exits), [true; 2]);
            assert_eq!(fails_with_line(|| drop(panic::take_hook())), [true; 2]);
        });
        assert_eq!(fails_with_line(|| {}), [true; 2]);
        // Each failing test has panicked once, outside its runs.
        assert_eq!(OWN_CALLS.load(Relaxed), 6);
    });
}

#[test]
fn a_hook_that_the_test_sets_between_runs_gets_only_the_tests_panics() {
    alone(|| {
        static CALLS: AtomicUsize = AtomicUsize::new(0);
        test(|| {}, || {}).run();
        panic::set_hook(Box::new(|_| _ = CALLS.fetch_add(1, Relaxed)));
        assert_eq!(fails_with_line(|| {}), [true; 2]);
        assert_eq!(CALLS.load(Relaxed), 2);
    });
}

#[cfg(all(target_os = "linux", target_env = "gnu", not(feature = "portable")))]
#[test]
fn a_panic_fails_the_run_even_if_the_hook_never_returns() {
    alone(|| _ = fails_with_line(|| std::mem::forget(panic::take_hook())));
}

#[cfg(all(target_os = "linux", target_env = "gnu", not(feature = "portable")))]
#[test]
fn a_panic_on_a_real_thread_fails_the_run() {
    alone(|| {
        let task = || drop(std::thread::Builder::new().spawn(|| panic!("planted bug")).map(|it| it.join()));
        let changes: [fn(); 3] =
            [|| {}, || panic::set_hook(Box::new(|_| {})), || std::mem::forget(panic::take_hook())];
        for change_hook in changes {
            let report = report(|| test(change_hook, task).set("runtime.strict=false").seeds(1).run());
            assert!(report.contains("planted bug"), "{report}");
        }
    });
}

#[cfg(all(target_os = "linux", target_env = "gnu", not(feature = "portable")))]
#[test]
fn a_hook_that_exits_is_no_success_and_shows_the_panic() {
    let chain = || {
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            previous(info);
            std::process::exit(0);
        }));
    };
    let Some(output) = output_of(move || test(chain, TASKS[0].0).run()) else { return };
    let text = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(3), "{text}");
    assert!(text.contains("server calls `exit(0)` with seed 1, after a panic: planted bug"), "{text}");
}

#[test]
fn unwinding_without_a_message_is_no_panic() {
    struct Cancelled;
    test(|| {}, || drop(panic::catch_unwind(|| panic::resume_unwind(Box::new(Cancelled))))).run();
}
