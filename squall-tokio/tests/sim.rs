//! Tests whose hosts are closures.

use std::cell::Cell;
use std::io::ErrorKind;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;
use std::task::{Context, Waker};
use std::time::Duration;

use squall_tokio::fs;
use squall_tokio::net::{TcpListener, TcpStream, UdpSocket};
use squall_tokio::sim::{self, Sim, Test};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::sync::Notify;
use tokio::time::timeout;

use crate::harness::sleep_ms;

const SECOND: Duration = Duration::from_secs(1);

pub fn report(test: impl FnOnce()) -> String {
    *catch_unwind(AssertUnwindSafe(test)).expect_err("a failure").downcast().expect("text")
}

/// Asserts that a test fails with a report that has these words.
fn assert_fails(test: impl FnOnce(), words: &[&str]) {
    let report = report(test);
    assert!(words.iter().all(|word| report.contains(word)), "{report}");
}

/// Answers each connection with the next number.
async fn counter(syncs: bool) -> sim::Result {
    let mut log = fs::File::options().create(true).append(true).open("log").await?;
    let listener = TcpListener::bind("0.0.0.0:80").await?;
    loop {
        let (mut stream, _) = listener.accept().await?;
        log.write_u8(1).await?;
        if syncs {
            log.sync_all().await?;
        }
        let _ = stream.write_u64(log.metadata().await?.len()).await;
    }
}

async fn next_number() -> u64 {
    loop {
        match timeout(SECOND, async { TcpStream::connect("server:80").await?.read_u64().await }).await {
            Ok(Ok(number)) => return number,
            _ => sleep_ms(100).await,
        }
    }
}

#[test]
fn a_partition_drops_and_a_hold_keeps() {
    let setup = |sim: &mut Sim| {
        sim.host("server", || async {
            let (socket, mut byte) = (UdpSocket::bind("0.0.0.0:7").await?, [0]);
            loop {
                let (_, from) = socket.recv_from(&mut byte).await?;
                socket.send_to(&byte, from).await?;
            }
        });
        sim.client("client", async {
            let (socket, mut byte) = (UdpSocket::bind("0.0.0.0:0").await?, [0]);
            socket.connect((sim::lookup("server"), 7)).await?;
            sim::partition("client", "server");
            socket.send(&[1]).await?;
            sim::repair("client", "server");
            sim::hold("client", "server");
            socket.send(&[2]).await?;
            assert!(timeout(SECOND, socket.recv(&mut byte)).await.is_err());
            // Each release delivers one hop.
            sim::release("client", "server");
            sim::hold("client", "server");
            assert!(timeout(SECOND, socket.recv(&mut byte)).await.is_err());
            sim::release("client", "server");
            sim::hold("client", "server");
            assert_eq!((socket.recv(&mut byte).await?, byte), (1, [2]));
            sim::release("client", "server");
            sim::partition_oneway("server", "client");
            socket.send(&[3]).await?;
            assert!(timeout(SECOND, socket.recv(&mut byte)).await.is_err());
            Ok(())
        });
    };
    Test::new(setup).seeds(30).run();
}

#[test]
fn a_crash_keeps_files_and_a_power_loss_names_the_missing_sync() {
    let test = |syncs| {
        Test::new(move |sim| {
            sim.host("server", move || counter(syncs));
            sim.client("client", async {
                assert_eq!(next_number().await, 1);
                sim::crash("server");
                assert_eq!(
                    TcpStream::connect("server:80").await.unwrap_err().kind(),
                    ErrorKind::ConnectionRefused
                );
                sim::bounce("server");
                assert_eq!(next_number().await, 2);
                sim::power_off("server");
                sim::bounce("server");
                assert_eq!(next_number().await, 3, "a number repeats");
                Ok(())
            });
        })
        .seeds(20)
    };
    test(true).run();
    assert_fails(
        || test(false).run(),
        &[
            "20 of 20 seeds",
            "a number repeats",
            "no sync of that file followed. With `crash` instead",
            "SQUALL_SEED=1",
        ],
    );
}

#[test]
fn a_power_loss_that_the_failure_does_not_need_is_no_cause() {
    let test = Test::new(|sim| {
        sim.host("server", || async { Ok(fs::write("scratch", "text").await?) });
        sim.client("client", async {
            sim::power_off("server");
            sim::bounce("server");
            sleep_ms(10).await;
            Err("unrelated".into())
        });
    });
    let report = report(|| test.seeds(1).run());
    assert!(report.contains("unrelated") && !report.contains("why it fails"), "{report}");
}

#[test]
fn a_story_begins_with_the_lost_file_that_the_node_reads() {
    let setup = |sim: &mut Sim| {
        sim.host("server", || async {
            if fs::try_exists("wal").await? {
                assert_eq!(fs::read("wal").await?, b"x");
            }
            let mut wal = fs::File::create("wal").await?;
            wal.sync_all().await?;
            for number in 0..8 {
                fs::write(format!("cache{number}"), "x").await?;
            }
            Ok(wal.write_all(b"x").await?)
        });
        sim.client("c", async {
            sim::power_off("server");
            sim::bounce("server");
            sleep_ms(100).await;
            Ok(())
        });
    };
    let report = report(|| Test::new(setup).seeds(1).run());
    let first = report.split("why it fails:").nth(1).and_then(|why| why.split(". Also").next()).unwrap();
    assert!(first.trim().starts_with("server stops") && first.contains("of wal"), "{report}");
}

#[test]
fn a_later_power_loss_of_a_bystander_is_no_cause() {
    let setup = |sim: &mut Sim| {
        let found = Rc::new(Cell::new(false));
        let noted = found.clone();
        sim.host("other", || async { Ok(fs::write("junk", "x").await?) });
        sim.host("server", move || {
            let noted = noted.clone();
            async move {
                noted.set(fs::try_exists("wal").await?);
                Ok(fs::write("wal", "x").await?)
            }
        });
        sim.client("c", async move {
            for host in ["server", "other"] {
                sim::power_off(host);
                sim::bounce(host);
                sleep_ms(50).await;
            }
            assert!(found.get());
            Ok(())
        });
    };
    assert_fails(|| Test::new(setup).seeds(1).run(), &["why it fails:\n  server stops", "With `crash`"]);
}

#[test]
fn a_cause_without_a_trial_says_so() {
    let test = Test::new(|sim| {
        sim.client("client", async {
            fs::try_exists("f").await?;
            tokio::spawn(fs::write("f", "1")).await??;
            fs::write("f", "2").await?;
            Err("unrelated".into())
        })
    });
    assert_fails(|| test.seeds(1).run(), &["in between. No trial has tested this alone."]);
}

#[test]
fn the_largest_seed_can_fail() {
    let mut child = std::process::Command::new(std::env::current_exe().unwrap());
    let output =
        child.arg("a_cause_without_a_trial").env("SQUALL_SEED", u64::MAX.to_string()).output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(text.contains("ok. 1 passed"), "{text}");
}

#[test]
fn a_hunt_adds_the_faults() {
    let test = |syncs| {
        Test::new(move |sim| {
            sim.host("server", move || counter(syncs));
            sim.client("client", async {
                let numbers = [next_number().await, next_number().await, next_number().await];
                assert!(numbers.is_sorted_by(|a, b| a < b), "{numbers:?}");
                Ok(())
            });
        })
    };
    test(false).seeds(20).run();
    test(true).hunt();
    assert_fails(
        || test(false).hunt(),
        &["of the hunt fails", "server loses power", "no sync of that file followed"],
    );
}

#[test]
fn hosts_share_state_that_is_not_send() {
    sim::test(|sim| {
        let shared = Rc::new((Notify::new(), Cell::new(0)));
        let own = shared.clone();
        sim.client("waiter", async move {
            tokio::task::spawn_local(async move { assert_eq!((own.0.notified().await, own.1.get()).1, 7) })
                .await?;
            assert!(sim::elapsed() < SECOND);
            Ok(())
        });
        sim.client("notifier", async move {
            sleep_ms(10).await;
            shared.1.set(7);
            shared.0.notify_one();
            Ok(())
        });
    });
}

#[test]
fn no_test_passes_without_its_clients() {
    let run = |setup: fn(&mut Sim)| move || Test::new(setup).seeds(2).run();
    assert_fails(run(|sim| sim.client("c", std::future::pending())), &["has not finished", "(60s)"]);
    assert_fails(
        run(|sim| sim.client("c", async { Err("no reply".into()) })),
        &["tests/sim.rs:", "returned an error: no reply"],
    );
    assert_fails(run(|sim| sim.host("h", || async { Ok(()) })), &["add one with `sim.client`"]);
    let typo = |sim: &mut Sim| {
        sim.client("c", async {
            let _ = sim::lookup("d");
            Ok(())
        })
    };
    assert_fails(run(typo), &["tests/sim.rs:", "there is no host \"d\"; the nodes are c"]);
    assert_fails(|| Test::new(typo).set("network.link.los=1%").run(), &["loss"]);
}

#[test]
fn a_missing_flush_is_found_and_named() {
    let test = |flushes: bool| {
        Test::new(move |sim| {
            sim.client("c", async move {
                let mut file = fs::File::create("f").await?;
                file.write_all(b"text").await?;
                if flushes {
                    file.flush().await?;
                }
                drop(file);
                assert_eq!(fs::read("f").await?, b"text");
                Ok(())
            })
        })
    };
    test(true).run();
    test(false).set("runtime.delays=[]").run();
    assert_fails(
        || test(false).run(),
        &["(a write without `flush`) of c is delayed", "so the main task runs first"],
    );
}

#[test]
fn without_preemption_a_free_lock_is_always_ready() {
    let test = Test::new(|sim| {
        sim.client("c", async {
            let lock = tokio::sync::Mutex::new(());
            let first = std::pin::pin!(lock.lock()).poll(&mut Context::from_waker(Waker::noop()));
            assert!(first.is_ready(), "preempted");
            Ok(())
        })
    });
    test.clone().set("runtime.preempts=false").run();
    assert_fails(|| test.run(), &["preempted"]);
}

#[cfg(all(target_os = "linux", target_env = "gnu", not(feature = "portable")))]
#[expect(clippy::disallowed_methods, clippy::disallowed_types, reason = "they are what is tested")]
mod linux {
    use std::collections::HashSet;
    use std::process::Command;
    use std::sync::{Arc, LazyLock, Once};
    use std::task::{Context, Wake, Waker};

    use squall_tokio::sim::{self, Sim, Test};

    use super::{assert_fails, sleep_ms};

    #[test]
    fn a_host_wakes_the_blocking_task_of_another() {
        let setup = |sim: &mut Sim| {
            let (sender, receiver) = std::sync::mpsc::channel();
            sim.client("waiter", async {
                tokio::task::spawn_blocking(move || receiver.recv()).await??;
                assert!(sim::elapsed().as_millis() < 200);
                Ok(())
            });
            sim.client("sender", async move {
                sleep_ms(20).await;
                Ok(sender.send(())?)
            });
        };
        Test::new(setup).seeds(20).run();
    }

    #[test]
    fn block_on_takes_a_free_lock_under_every_seed() {
        struct Unpark(std::thread::Thread);
        impl Wake for Unpark {
            fn wake(self: Arc<Unpark>) {
                self.0.unpark();
            }
        }
        sim::test(|sim| {
            sim.client("c", async {
                let waker = Waker::from(Arc::new(Unpark(std::thread::current())));
                let (lock, start) = (tokio::sync::Mutex::new(()), sim::elapsed());
                for _ in 0..40 {
                    let mut locking = std::pin::pin!(lock.lock());
                    while locking.as_mut().poll(&mut Context::from_waker(&waker)).is_pending() {
                        std::thread::park_timeout(super::SECOND);
                        assert_eq!(sim::elapsed(), start, "nothing wakes the thread");
                    }
                }
                Ok(())
            })
        });
    }

    #[test]
    fn a_real_look_for_a_simulated_file_is_named() {
        let looks: [fn(&str) -> bool; 3] = [
            |path| std::path::Path::new(path).exists(),
            |path| std::fs::File::open(path).is_ok(),
            |path| std::fs::read_dir(path).is_ok(),
        ];
        for look in looks {
            let test = |path: &'static str, exists: bool| {
                let client = move || async move {
                    squall_tokio::fs::create_dir("simulated").await?;
                    assert_eq!(look(path), exists);
                    Ok(())
                };
                Test::new(move |sim| sim.client("c", client())).seeds(1).run()
            };
            test("/", true);
            test("absent", false);
            assert_fails(|| test("simulated", false), &["c looks for simulated on the real disk"]);
        }
    }

    #[test]
    fn a_thread_that_only_the_first_run_starts_is_named() {
        static POOL: Once = Once::new();
        let setup = |sim: &mut Sim| {
            sim.client("c", async {
                POOL.call_once(|| drop(std::thread::spawn(|| {})));
                Ok(())
            })
        };
        assert_fails(|| sim::test(setup), &["c starts a real thread that a static keeps"]);
    }

    #[test]
    fn a_real_write_stops_a_lenient_test_of_power_loss() {
        let test = |cuts_power: bool| {
            let test = Test::new(move |sim| {
                sim.host("server", || async { Ok(tempfile::tempfile().map(drop)?) });
                sim.client("c", async move {
                    if cuts_power {
                        sim::power_off("server")
                    } else {
                        sim::crash("server")
                    }
                    Ok(())
                })
            });
            test.seeds(1).set("runtime.strict=false").run()
        };
        test(false);
        assert_fails(|| test(true), &["server escapes the test's fault", "`squall_tokio::fs`"]);
    }

    #[test]
    fn a_static_set_has_one_order_whichever_seed_builds_it() {
        static SET: LazyLock<HashSet<u8>> = LazyLock::new(|| HashSet::from_iter(0..20));
        if std::env::var_os("SQUALL_SEED").is_some() {
            sim::test(|sim| sim.client("c", async { Ok(SET.get(&1).map(drop).ok_or("missing")?) }));
            return eprintln!("{:?}", *SET);
        }
        let [first, second] = ["1", "2"].map(|seed| {
            let mut child = Command::new(std::env::current_exe().unwrap());
            child.args(["a_static_set_has", "--nocapture"]).env("SQUALL_SEED", seed).output().unwrap().stderr
        });
        assert!(first.starts_with(b"{") && first == second);
    }
}

#[test]
fn a_trial_in_which_the_client_hangs_is_no_cure() {
    let test = Test::new(|sim| {
        sim.host("server", || async {
            let _stream = TcpListener::bind("0.0.0.0:80").await?.accept().await?;
            std::future::pending().await
        });
        sim.client("client", async {
            let length = TcpStream::connect("server:80").await?.read(&mut [0]).await?;
            assert_eq!(length, 1);
            Ok(())
        });
    });
    let stop = r#"faults=[(when: At("1s"), target: Nodes(["server"]), fault: Restart, duration: "1s")]"#;
    let report = report(|| test.seeds(1).set(stop).run());
    assert!(report.contains("left: 0") && !report.contains("disappears"), "{report}");
}
