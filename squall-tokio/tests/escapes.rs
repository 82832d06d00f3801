//! Nothing escapes the simulation, or hangs, in silence.

use std::process::Command;

use scenarios::runner::Outcome;
use scenarios::runner::caveats::Caveat;
use sim_core::Peer;

use crate::harness::{Message, Run};

/// Returns the verdict of seed 1, and its escapes.
fn judged(run: &Run) -> (&'static str, String) {
    let outcome: Outcome = run.outcome(1);
    let escapes = outcome.caveats.iter().filter(|caveat| matches!(caveat, Caveat::Escape(_)));
    (outcome.verdict(), escapes.map(|caveat| format!("{caveat}\n")).collect())
}

#[test]
fn a_busy_loop_is_named() {
    let run = Run::new("", |_, _| async {
        tokio::spawn(async {
            loop {
                tokio::task::yield_now().await;
            }
        });
        Ok(())
    });
    let run = run.with("cluster.nodes=1").with("run.duration=100ms");
    let (verdict, text) = judged(&run);
    assert!(verdict == "pass" && text.contains("n0 never lets time pass in task 1 ("), "{verdict}: {text}");
    // A delay is no rest.
    assert_eq!(
        judged(&run.with("runtime=(strict: true, max_delay: 1ms)").with("run.duration=60s")).0,
        "unknown"
    );
}

#[test]
fn a_task_that_never_yields_ends_the_process() {
    if std::env::var_os("SQUALL_TEST_SPINS").is_some() {
        let run = Run::new("", |_, _| async {
            loop {
                std::hint::spin_loop();
            }
        });
        run.with("runtime.poll_timeout=1s").outcome(7);
    }
    let mut child = Command::new(std::env::current_exe().unwrap());
    let output = child.arg("a_task_that_never_yields").env("SQUALL_TEST_SPINS", "1").output().unwrap();
    let text = String::from_utf8_lossy(&output.stderr);
    assert!(text.contains("error: n0 never lets time pass with seed 7: its main task"), "{text}");
    assert_eq!(output.status.code(), Some(3));
}

#[test]
fn a_duplicate_of_a_typed_message_is_a_caveat() {
    let run = Run::new("", |node, _| async move {
        node.send(Peer::node(0), Message::Ignore);
        Ok(())
    });
    assert_eq!(judged(&run).1, "");
    assert!(
        judged(&run.with("network.link.duplicate=100%")).1.contains("n0 gets no second copy of \"Ignore\"")
    );
}

#[cfg(all(target_os = "linux", target_env = "gnu", not(feature = "portable")))]
#[expect(clippy::disallowed_methods, reason = "they are what is tested")]
mod linux {
    use std::io::Write as _;
    use std::sync::Arc;
    use std::time::{Duration, Instant};

    use super::judged;
    use crate::harness::{Run, fault};

    const POWER_LOSS: &str = "Crash(LoseUnsynced)";

    /// Asserts that a run has a caveat, which stops it only under strictness or under `fault`.
    fn assert_named(run: Run, stopping_fault: Option<&str>, words: [&str; 2]) {
        let check = |run: Run, expected| {
            let (verdict, text) = judged(&run);
            assert!(verdict == expected && words.iter().all(|word| text.contains(word)), "{verdict}: {text}");
            run
        };
        let run = check(run.with("cluster.nodes=1"), "pass");
        let run = check(run.with("runtime.strict=true"), "unknown").with("runtime.strict=false");
        stopping_fault
            .map(|name| check(run.with(&format!("faults+={}", fault("1s", "n0", name))), "unknown"));
    }

    #[test]
    fn a_real_write_is_named_and_a_stopped_one_changes_nothing() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("real");
        let writer = |faults: &str| {
            let path = path.clone();
            Run::new(faults, move |_, _| {
                let write = tokio::fs::write(path.clone(), "text");
                async { Ok(write.await?) }
            })
        };
        assert!(judged(&writer(&fault("1s", "n0", POWER_LOSS))).0 == "unknown" && !path.exists());
        assert_named(writer(""), Some(POWER_LOSS), ["n0 writes the real file /", "use `squall_tokio::fs`"]);
        let open = Arc::new(std::fs::File::create(&path).unwrap());
        let appender =
            Run::new("", move |_, _| std::future::ready((&*open).write_all(b"1").map_err(Into::into)));
        assert_named(appender, Some(POWER_LOSS), ["n0 writes the real file /", "/real:"]);
    }

    #[test]
    fn reading_files_and_printing_are_allowed() {
        let run = Run::new("", |_, notes| async move {
            notes.add(tokio::fs::read("Cargo.toml").await? == std::fs::read("Cargo.toml")?);
            std::fs::write("/dev/null", "nothing")?;
            Ok(std::io::stderr().write_all(b" ")?)
        });
        assert_eq!(judged(&run).1, "");
        assert_eq!(run.take_notes(), ["true"; 2]);
    }

    #[test]
    fn real_sockets_threads_and_processes_are_named() {
        let socket = Run::new("", |_, _| async { Ok(std::net::UdpSocket::bind("127.0.0.1:0").map(drop)?) });
        assert_named(socket, Some(r#"Loss("1%")"#), ["n0 opens a real socket", "`squall_tokio::net`"]);
        let thread = Run::new("", |_, _| async {
            let (sender, receiver) = tokio::sync::oneshot::channel();
            std::thread::spawn(|| sender.send(()));
            Ok(receiver.await?)
        });
        assert_named(thread, Some("Pause"), ["n0 starts a real thread", "spawn_blocking"]);
        let process =
            Run::new("", |_, _| async { Ok(std::process::Command::new("true").status().map(drop)?) });
        assert_named(process, Some("Pause"), ["n0 starts the real process true", "a task"]);
    }

    #[test]
    fn a_loop_on_the_clock_is_named_and_ends() {
        let run = Run::new("", |_, _| async {
            let start = Instant::now();
            while start.elapsed() < Duration::from_secs(1) {}
            Ok(())
        });
        assert_named(run, None, ["n0 never lets time pass in the main task", "sleep"]);
    }

    #[test]
    fn tokio_s_own_signals_and_sockets_name_their_replacements() {
        let detail = |run: Run| run.outcome(1).checks.pop().expect("a panic").detail;
        let signal = detail(Run::new("", |_, _| async { Ok(tokio::signal::ctrl_c().await?) }));
        assert!(signal.contains("`squall_tokio::signal` or `Node::stopping`"), "{signal}");
        let socket = detail(Run::new("", |_, _| async {
            Ok(tokio::net::TcpListener::bind("127.0.0.1:0").await.map(drop)?)
        }));
        assert!(socket.contains("sockets do not work under simulation"), "{socket}");
    }
}
