//! Tests that need a host process of their own: to kill it, to change its user, or to select the wall clock. The host
//! is this binary, running one of the ignored tests.

use std::io::{BufRead, BufReader};
use std::os::unix::fs::MetadataExt;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::time::Duration;

use nix::sys::resource::{Resource, getrlimit, setrlimit};
use supervisor::{End, forking, virtual_time};

use crate::harness::{MS, Node, at, cases, has_virtual_time};

/// A program with a child and a grandchild that never end by themselves.
const FAMILY: &str = "(sleep 1000 & wait) & sleep 0.05; echo ready; wait";

/// Returns a command that runs an ignored test. Its path works even for a user who may not enter the target folder.
fn host(test: &str, is_wall_clock: bool) -> Command {
    let mut command = Command::new("/proc/self/exe");
    command.args(["--ignored", "--nocapture", "--exact", &format!("hosts::{test}")]).current_dir("/");
    command.env("SQUALL_WALL_CLOCK", if is_wall_clock { "1" } else { "0" }).env("SQUALL_TEST_HOST", "1");
    command
}

/// Returns whether `host` started this process, rather than `cargo test -- --ignored`.
fn is_host() -> bool {
    std::env::var_os("SQUALL_TEST_HOST").is_some()
}

fn assert_passes(host: &mut Command) {
    let output = forking(|| host.output()).expect("the host starts");
    let text = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && text.contains("1 passed"), "{text}");
}

fn descendants(pid: u32) -> Vec<u32> {
    let tasks = std::fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    let lists: String =
        tasks.filter_map(|task| std::fs::read_to_string(task.path().join("children")).ok()).collect();
    let children = lists.split_whitespace().map(|child| child.parse().unwrap());
    children.flat_map(|child| descendants(child).into_iter().chain([child])).collect()
}

/// Returns the state and the process group of a process that exists.
fn state(pid: u32) -> Option<(String, String)> {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    let fields: Vec<&str> = stat.rsplit_once(") ")?.1.split(' ').collect();
    Some((fields[0].into(), fields[2].into()))
}

fn assert_all_end(family: &[u32]) {
    let have_ended = || family.iter().all(|pid| state(*pid).is_none_or(|(state, _)| state == "Z"));
    for _ in 0..1_000 {
        if have_ended() {
            return;
        }
        std::thread::sleep(Duration::from_millis(10));
    }
    panic!("one of {family:?} survived");
}

fn start_family(node: &Node) -> supervisor::Process {
    let (mut process, mut now) = (node.spawn(), 0);
    loop {
        let step = process.step(at(now), b"");
        if !step.stdout.is_empty() {
            return process;
        }
        now = step.wake_at.expect("the script goes on");
    }
}

#[test]
fn no_process_survives_a_killed_host() {
    for is_wall_clock in [false, true] {
        let (mut host, folder) = forking(|| {
            let mut host = host("host_waits", is_wall_clock);
            let mut host = host.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
            let mut lines = BufReader::new(host.stdout.as_mut().unwrap()).lines().map_while(Result::ok);
            let folder = lines.find_map(|line| Some(line.split_once("ready in ")?.1.to_string()));
            (host, folder.expect("a ready host"))
        });
        let family = descendants(host.id());
        let groups: Vec<String> = family.iter().filter_map(|pid| Some(state(*pid)?.1)).collect();
        let own_group = state(host.id()).unwrap().1;
        host.kill().unwrap();
        host.wait().unwrap();
        assert!(family.len() >= 2, "{family:?}");
        assert!(!groups.contains(&own_group), "Ctrl-C would reach the program");
        assert_all_end(&family);
        std::fs::remove_dir(folder).unwrap();
    }
}

#[test]
#[ignore = "a host for another test"]
fn host_waits() {
    if is_host() {
        let node = Node::shell(FAMILY);
        let _process = start_family(&node);
        println!("ready in {}", node.command.folder.display());
        std::io::stdin().lines().next();
    }
}

#[test]
fn dropping_a_process_ends_its_family() {
    assert_passes(&mut host("host_drops", false));
    assert_passes(&mut host("host_drops", true));
}

#[test]
#[ignore = "a host for another test"]
fn host_drops() {
    if is_host() {
        let node = Node::shell(FAMILY);
        let process = start_family(&node);
        let family = descendants(std::process::id());
        assert!(family.len() >= 2, "{family:?}");
        drop(process);
        assert_eq!(descendants(std::process::id()), [], "the children are reaped");
        assert_all_end(&family);
    }
}

#[test]
fn virtual_time_needs_no_root() {
    if has_virtual_time() {
        let mut host = host("host_runs_in_virtual_time", false);
        if std::fs::metadata("/proc/self").unwrap().uid() == 0 {
            host.uid(65_534).gid(65_534).env("PATH", "/usr/bin:/bin").env_remove("TMPDIR");
        }
        assert_passes(&mut host);
    }
}

#[test]
#[ignore = "a host for another test"]
fn host_runs_in_virtual_time() {
    if is_host() {
        virtual_time().unwrap();
        let run =
            Node::shell("sleep 60; cat /sys/devices/system/cpu/online; date +%T > file; ls; cat file").run();
        assert_eq!(run.success(), "0-0\nfile\n00:01:00\n");
    }
}

#[test]
fn the_wall_clock_has_the_same_interface_and_limits() {
    assert_passes(&mut host("host_runs_on_the_wall_clock", true));
}

#[test]
#[ignore = "a host for another test"]
fn host_runs_on_the_wall_clock() {
    if !is_host() {
        return;
    }
    let (_, hard) = getrlimit(Resource::RLIMIT_NOFILE).unwrap();
    setrlimit(Resource::RLIMIT_NOFILE, 32, hard).unwrap();
    assert_eq!(virtual_time().unwrap_err().to_string(), "SQUALL_WALL_CLOCK=1 is set");
    let node = Node::shell("read line; echo $line");
    let mut processes = [(); 10].map(|()| node.spawn());
    // After a stall, a program still has real time to answer.
    std::thread::sleep(Duration::from_secs(2));
    let mut output = processes[0].step(at(0), b"late\n").stdout;
    output.extend(processes[0].step(at(2000 * MS), b"").stdout);
    assert_eq!(output, b"late\n");

    let run = Node::shell("read line; sleep 0.1; echo $line; echo log >&2").run_with(&[(50 * MS, "hello\n")]);
    assert_eq!((run.success(), run.stderr.as_str()), ("hello\n", "log\n"));
    assert!(run.duration() >= 100 * MS);
    assert_eq!(Node::shell("kill -s TERM $$").run().end, Some(End::Killed { signal: "SIGTERM" }));

    let mut node = Node::shell("while :; do :; done");
    node.command.limits.cpu = Duration::from_millis(100);
    assert_eq!(node.run().end, Some(End::Cpu));
    let mut node = Node::shell("yes");
    node.command.limits.output = 1_000;
    assert_eq!(node.run().end, Some(End::Output));
    let mut node = Node::shell("read line");
    node.command.limits.memory = 1_000;
    assert_eq!(node.run().end, Some(End::Memory));
}

#[test]
fn a_denied_call_is_named_with_the_option_that_allows_it() {
    let Some(wrapper) = cases().filter(|_| has_virtual_time()) else { return };
    let mut confined = Command::new(wrapper);
    confined
        .arg("docker")
        .arg(std::env::current_exe().unwrap())
        .args(host("host_is_confined", false).get_args());
    assert_passes(confined.env("SQUALL_TEST_HOST", "1"));
}

#[test]
#[ignore = "a host for another test"]
fn host_is_confined() {
    if is_host() {
        let reason = virtual_time().unwrap_err().to_string();
        assert!(
            reason.starts_with("personality is not permitted") && reason.contains("seccomp=unconfined"),
            "{reason}"
        );
    }
}
