//! Tests the server of `squall play`: its engine, its guards, and its end.

use std::process::Command;

use serde_json::{Value, json};

use crate::common::served::Served;
use crate::common::{folder, out, squall};

const SCENARIO: &str = "solo/restart";
const SHORT: &str = "run.duration=100ms";

fn serve(arguments: &[&str]) -> Served {
    Served::start(Command::new(env!("CARGO_BIN_EXE_squall")).arg("play").args(arguments))
}

fn serve_short() -> Served {
    serve(&[SCENARIO, "--set", SHORT])
}

fn world(set: &str) -> Value {
    json!({ "name": SCENARIO, "text": out(&squall(&["show", SCENARIO])), "set": [set] })
}

#[test]
fn the_engine_runs_what_the_command_line_runs() {
    let served = serve_short();
    let page = served.page();
    assert!(page.contains("data-server=\"engine/\"") && page.contains("connect-src 'self'"));
    assert!(!page.contains("wasm-unsafe-eval"));
    let set = "run.duration=200ms";
    let expected = &crate::common::json(&squall(&["run", SCENARIO, "--set", set, "--json"]))["fingerprint"];
    assert_eq!(&served.ask(&json!({ "judge": world(set) }))["fingerprint"], expected);
    assert_eq!(&served.ask(&json!({ "play": { "world": world(set) } }))["about"]["fingerprint"], expected);
    let reply = served.to_engine("POST", 0, "{").json();
    assert!(reply["error"].as_str().is_some_and(|error| error.contains("EOF")), "{reply}");
}

#[test]
fn only_the_page_with_its_token_gets_an_answer() {
    let (served, other) = (serve_short(), serve_short());
    assert!(served.host.starts_with("127.0.0.1:") && served.host != other.host);
    assert!(served.token.len() == 32 && served.token != other.token);
    let (host, token) = (served.host.as_str(), served.token.as_str());
    let (origin, other_origin) = (format!("http://{host}"), format!("http://{}", other.host));
    let (local, rebound) =
        (host.replace("127.0.0.1", "localhost"), host.replace("127.0.0.1", "example.test"));
    let (page, engine) = (format!("GET /{token}/"), format!("POST /{token}/engine/1"));
    for (line, host, origin, expected) in [
        (page.clone(), host, None, 200),
        (page.clone(), &local, None, 200),
        (engine.clone(), host, Some(origin.as_str()), 200),
        ("GET /".into(), host, None, 403),
        (format!("GET /{}/", other.token), host, None, 403),
        (format!("GET /{}/", &token[..31]), host, None, 403),
        (format!("POST /{}/engine/1", other.token), host, Some(&origin), 403),
        (page.clone(), &rebound, None, 403),
        (page.clone(), &other.host, None, 403),
        (engine.clone(), &rebound, Some(&format!("http://{rebound}")), 403),
        (page.clone(), host, Some(&other_origin), 403),
        (engine.clone(), host, Some(&other_origin), 403),
        (engine.clone(), host, Some("null"), 403),
        (engine.clone(), host, None, 403),
        (format!("DELETE /{token}/engine/1"), host, None, 403),
        (format!("GET /{token}/engine/1"), host, None, 404),
        (format!("GET /{token}/record.json"), host, None, 404),
        (format!("GET /{token}/Cargo.toml"), host, None, 404),
        (format!("GET /{token}/../Cargo.toml"), host, None, 404),
    ] {
        let headers: Vec<_> =
            [("Host", host)].into_iter().chain(origin.map(|origin| ("Origin", origin))).collect();
        assert_eq!(served.send(&line, &headers, "\"build\"").response().0, expected, "{line} {headers:?}");
    }
    assert_eq!(served.to_engine("POST", 1, &" ".repeat(9_000_000)).response().0, 413);
}

#[test]
fn a_page_reads_no_files_but_reruns_a_scenario_that_names_one() {
    let dir = folder("served-arrivals");
    let (scenario, arrivals) = (dir.join("mine.ron").display().to_string(), dir.join("log.csv"));
    let text = r#"(
        description: "Recorded arrivals", model: Solo(durable: true), cluster: (nodes: 1), run: (duration: "1s"),
        network: (link: (latency: Fixed("1ms"))), checks: [Linearizable],
        clients: [(count: 1, load: ReplayCsv("log.csv"), workload: (operations: [(Read, 1)], keys: 1),
            retry: (timeout: "100ms", attempts: 1))],
    )"#;
    std::fs::write(&scenario, text).expect("a file");
    std::fs::write(&arrivals, "0.25\n").expect("a file");
    let served = serve(&[&scenario]);
    let loaded = scenarios::resolve::load(&scenario, &[]).expect("a scenario");
    let judge = |text: &str, set: &[&str]| {
        served.ask(&json!({ "judge": { "name": scenario, "text": text, "set": set } }))
    };
    let expected = &crate::common::json(&squall(&["run", &scenario, "--json"]))["fingerprint"];
    assert_eq!(&judge(&loaded.text, &[])["fingerprint"], expected);
    let set = format!("clients[0].load=ReplayCsv({arrivals:?})");
    for content in ["0.25\n", "0.25\nprivate\n"] {
        std::fs::write(&arrivals, content).expect("a file");
        for reply in [judge(text, &[]), judge(&loaded.text, &[&set])] {
            assert!(reply["error"].as_str().is_some_and(|error| !error.contains("private")), "{reply}");
        }
    }
}

#[test]
fn without_a_scenario_or_a_terminal_play_writes_a_page_and_exits() {
    let dir = folder("play-default");
    let mut command = Command::new(env!("CARGO_BIN_EXE_squall"));
    let output = command.args(["play", "--no-open"]).env("TMPDIR", &dir).output().expect("squall runs");
    let page = std::fs::read_to_string(out(&output).trim_end()).expect("the page");
    assert!(page.contains("id=\"player\"") && !page.contains("connect-src"));
}

#[test]
fn the_course_has_every_lesson_behind_the_same_guards() {
    assert!(out(&squall(&["--help"])).contains("lessons"));
    let served = serve(&[]);
    assert!(served.page().contains("href=\"lessons.html\""));
    let status =
        |path: &str, host: &str| served.send(&format!("GET /{path}"), &[("Host", host)], "").response().0;
    for lesson in crate::tidy::files(&["book/src/lessons"], ".md") {
        let page = format!("lessons/{}.html", lesson.file_stem().expect("a name").display());
        let path = format!("{}/{page}", served.token);
        assert_eq!(status(&path, &served.host), 200, "add {page} to src/commands/play/course.rs");
        assert_eq!((status(&page, &served.host), status(&path, "example.test")), (403, 403));
    }
    assert_eq!(status(&format!("{}/lessons/../../Cargo.toml", served.token), &served.host), 404);
}

#[test]
fn a_written_page_has_an_engine_or_a_warning() {
    let dir = folder("page-engine");
    let (path, puzzle) = (dir.to_str().expect("a path"), "puzzle/cap-old-value");
    for arguments in [
        &["play", puzzle, "--no-open", "--out", path][..],
        &["run", puzzle, "--out", path],
        &["report", path],
    ] {
        let said = String::from_utf8_lossy(&squall(arguments).stderr).into_owned();
        let page = std::fs::read_to_string(dir.join("report.html")).expect("the page");
        assert_ne!(
            page.contains("id=\"engine\""),
            said.contains("cargo xtask engine"),
            "{arguments:?}: {said}"
        );
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_site_needs_an_engine_and_overwrites_only_itself() {
    let dir = folder("site");
    let (home, arguments) = (dir.join("index.html"), ["play", "--site", dir.to_str().expect("a path")]);
    std::fs::write(&home, "mine").expect("a file");
    assert!(String::from_utf8_lossy(&squall(&arguments).stderr).contains("did not write this file"));
    assert_eq!(std::fs::read_to_string(&home).expect("the file"), "mine");
    std::fs::remove_file(&home).expect("the file");
    let has_engine = reports::pages::player::source::has_engine(scenarios::format::build_id::build());
    for _ in 0..2 {
        assert_eq!(squall(&arguments).status.code(), Some(if has_engine { 0 } else { 2 }));
        assert_eq!(home.exists(), has_engine);
    }
}

/// Tests that look at the server's child processes.
#[cfg(target_os = "linux")]
mod processes {
    use std::net::TcpStream;
    use std::process::Command;
    use std::time::Duration;

    use serde_json::json;

    use super::{SHORT, serve_short, world};
    use crate::common::served::{Pending, Served};

    /// Returns the state and the parent of a process, from the fields after its name (`proc(5)`).
    fn status(process: u32) -> Option<(String, u32)> {
        let text = std::fs::read_to_string(format!("/proc/{process}/stat")).ok()?;
        let mut fields = text.rsplit_once(')')?.1.split_whitespace();
        Some((fields.next()?.into(), fields.next()?.parse().ok()?))
    }

    fn wait_for<T>(what: &str, found: impl Fn() -> Option<T>) -> T {
        let attempt = |_| {
            std::thread::sleep(Duration::from_millis(10));
            found()
        };
        (0..3000).find_map(attempt).unwrap_or_else(|| panic!("waited in vain for {what}"))
    }

    /// Starts a run that would take hours. Returns its request and its process.
    fn endless_run(served: &Served, batch: u64) -> (Pending, u32) {
        let request = json!({ "judge": world("run.duration=100000000s") });
        let pending = served.to_engine("POST", batch, &request.to_string());
        let child = wait_for("the run to start", || {
            let entries = std::fs::read_dir("/proc").ok()?.flatten();
            let mut processes = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
            processes.find(|process| status(*process).is_some_and(|(_, parent)| parent == served.child.id()))
        });
        (pending, child)
    }

    fn wait_for_end(process: u32) {
        wait_for("the run to end", || status(process).is_none_or(|(state, _)| state == "Z").then_some(()));
    }

    fn signal(name: &str, process: u32) {
        let sent = Command::new("sh").arg("-c").arg(format!("kill -s {name} {process}")).status();
        assert!(sent.expect("a shell").success());
    }

    #[test]
    fn the_server_outlives_a_stopped_run_and_a_crashed_run() {
        let served = serve_short();
        let is_alive = || served.ask(&json!({ "judge": world(SHORT) }))["verdict"].is_string();
        let (pending, child) = endless_run(&served, 1);
        served.to_engine("DELETE", 2, "").json();
        assert!(is_alive() && status(child).is_some(), "another batch does not disturb the run");
        served.to_engine("DELETE", 1, "").json();
        assert_eq!(pending.json(), json!({ "error": "stopped" }));
        wait_for_end(child);
        assert_eq!(served.to_engine("POST", 1, "\"build\"").json(), json!({ "error": "stopped" }));

        let (pending, child) = endless_run(&served, 3);
        signal("KILL", child);
        let reply = pending.json();
        assert!(reply["panic"].as_str().is_some_and(|message| message.contains("SIGKILL")), "{reply}");
        assert!(is_alive());
    }

    #[test]
    fn the_server_and_its_runs_end_with_the_command() {
        for (name, code) in [("INT", Some(0)), ("TERM", Some(0)), ("KILL", None)] {
            let mut served = serve_short();
            let (_pending, child) = endless_run(&served, 1);
            signal(name, served.child.id());
            assert_eq!(served.child.wait().expect("an exit").code(), code, "{name}");
            wait_for_end(child);
            assert!(TcpStream::connect(&served.host).is_err(), "{name}");
        }
    }
}
