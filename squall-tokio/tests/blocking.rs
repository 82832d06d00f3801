//! Blocking tasks take turns and simulated time.

use tokio::task::spawn_blocking;

use crate::harness::Run;

#[test]
fn a_panic_in_a_blocking_task_fails_the_run_with_its_line() {
    let run = Run::new("", |_, _| async {
        spawn_blocking(|| panic!("compaction failed"));
        Ok(())
    });
    let detail = run.outcome(1).checks.pop().expect("a panic").detail;
    assert!(detail.contains("tests/blocking.rs:10: compaction failed"), "{detail}");
}

#[test]
fn a_blocking_task_races_with_async_ones_and_logs() {
    let run = Run::new("", |_, notes| async move {
        let own = notes.clone();
        let task = spawn_blocking(move || (own.add(1), tracing::info!("from a thread")));
        tokio::task::yield_now().await;
        notes.add(2);
        Ok(task.await.map(drop)?)
    });
    let run = run.with("cluster.nodes=1");
    assert_eq!(run.all_notes(), ["1 2", "2 1"]);
    assert!(run.trace(1).contains("from a thread"));
}

#[cfg(all(target_os = "linux", target_env = "gnu", not(feature = "portable")))]
mod linux {
    use std::sync::{Arc, Mutex, mpsc};
    use std::thread::sleep;
    use std::time::Duration;

    use sim_core::Peer;
    use squall_tokio::fs;
    use tokio::runtime::Handle;
    use tokio::task::spawn_blocking;
    use tokio::time::Instant;

    use crate::harness::{Message, Run, fault, sleep_ms};

    const SECOND: Duration = Duration::from_secs(1);

    #[test]
    fn blocking_tasks_start_in_any_order() {
        let run = Run::new("", |_, notes| async move {
            for (number, notes) in [(1, notes.clone()), (2, notes)] {
                spawn_blocking(move || notes.add(number));
            }
            Ok(())
        });
        assert_eq!(run.with("cluster.nodes=1").all_notes(), ["1 2", "2 1"]);
    }

    #[test]
    fn workers_wait_for_async_tasks_and_for_each_other() {
        let run = Run::new("", |_, notes| async move {
            let ((sender, mut input), (middle, output)) = (tokio::sync::mpsc::channel(1), mpsc::channel());
            let last =
                spawn_blocking(move || Handle::current().block_on(fs::write("f", Vec::from_iter(output))));
            spawn_blocking(move || {
                while let Some(number) = input.blocking_recv() {
                    sleep(SECOND);
                    middle.send(number).expect("a receiver");
                }
            });
            let start = Instant::now();
            for number in 1..=3 {
                sleep_ms(1).await;
                sender.send(number).await?;
            }
            drop(sender);
            last.await??;
            notes.add((fs::read("f").await?, start.elapsed().as_secs()));
            Ok(())
        });
        assert_eq!(run.with("cluster.nodes=1").all_notes(), ["([1, 2, 3], 3)"]);
    }

    #[test]
    fn a_task_that_blocks_the_runtime_delays_its_node() {
        let run = Run::new("", |node, notes| async move {
            let start = Instant::now();
            if node.me().index() == 0 {
                let (sender, receiver) = mpsc::channel();
                spawn_blocking(move || (sleep(2 * SECOND), sender.send(())));
                assert!(receiver.recv_timeout(SECOND).is_err());
                receiver.recv()?;
                sleep(SECOND);
                node.send(Peer::node(1), Message::Ignore);
            } else {
                node.recv().await;
                notes.add(start.elapsed().as_secs());
            }
            Ok(())
        });
        assert_eq!(run.with("runtime.strict=true").all_notes(), ["3"]);
    }

    #[test]
    fn a_crash_ends_the_effects_of_a_blocking_task() {
        let run = Run::new(&fault("1s", "n0", "Crash(KeepAll)"), |node, _| async move {
            spawn_blocking(move || (sleep(3 * SECOND), node.mark("woke")));
            Ok(())
        });
        assert_eq!(run.with("cluster.nodes=1").outcome(1).record.marks["woke"], 1);
    }

    #[test]
    fn a_lock_that_runs_share_changes_none_of_them() {
        let shared = Arc::new(Mutex::new(0));
        let run = Run::new("", move |node, _| {
            let shared = shared.clone();
            let work = move || (0..2000).for_each(|_| *shared.lock().unwrap() += (0..50).sum::<u64>());
            async move {
                for _ in 0..5 {
                    work();
                    spawn_blocking(work.clone()).await?;
                    node.send(Peer::node(0), Message::Ignore);
                }
                Ok(())
            }
        });
        let run = run.with("runtime.strict=true");
        let fingerprints = || Vec::from_iter((1..6).map(|seed| run.outcome(seed).record.fingerprint));
        let alone = fingerprints();
        assert_eq!(run.outcome(1).record.ended.as_secs_f64(), 10.0);
        std::thread::scope(|scope| {
            (0..3).for_each(|_| drop(scope.spawn(|| assert_eq!(fingerprints(), alone))))
        });
    }
}
