//! Tests of `squall cluster` on Kubernetes, with a script in place of `kubectl`. No test contacts a real cluster.

#![cfg(target_os = "linux")]

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use crate::common::{code, err, folder, out};

/// A fake `kubectl` that logs its arguments and runs jobs immediately. If the file `stuck` exists, a job stays pending
/// until someone lists the job's pods.
const KUBECTL: &str = r#"#!/bin/sh
PATH=/usr/bin:/bin
home=$(dirname "$KUBECONFIG")
echo "$*" >> "$home/calls"
case "$1 $2" in
  "config current-context") cat "$KUBECONFIG" ;;
  "config view") printf shop ;;
  create*)
    for index in 0 1; do
      [ -e "$home/stuck" ] || PATH=$home/bin:$PATH JOB_COMPLETION_INDEX=$index sh shard.sh > /dev/null 2>&1
    done
    echo job.batch/squall-x7k2p ;;
  "get job.batch/squall-x7k2p") if [ -e "$home/stuck" ]; then printf 'Job '; else printf 'Job FailureTarget Failed'; fi ;;
  "get pods")
    rm "$home/stuck"
    echo '{"items": [
      {"status": {"phase": "Running"}},
      {"status": {"phase": "Pending", "conditions": [
        {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "no such claim"}]}},
      {"status": {"phase": "Pending", "conditions": [{"type": "Ready", "status": "False", "reason": "ContainersNotReady"}],
        "containerStatuses": [{"state": {"waiting": {"reason": "ImagePullBackOff", "message": "no such image"}}}]}}]}' ;;
  *) exit 1 ;;
esac
"#;

const JOB: &str = "explore solo/restart --seeds 1 --set run.duration=300ms";

/// Creates a folder with the fake `kubectl` and `squall`. The current context is `production`.
fn home(name: &str) -> PathBuf {
    let home = folder(name);
    std::fs::create_dir(home.join("bin")).expect("a folder");
    std::fs::write(home.join("bin/kubectl"), KUBECTL).expect("written");
    std::fs::set_permissions(home.join("bin/kubectl"), PermissionsExt::from_mode(0o755)).expect("permitted");
    std::os::unix::fs::symlink(env!("CARGO_BIN_EXE_squall"), home.join("bin/squall")).expect("a link");
    std::fs::write(home.join("config"), "production\n").expect("written");
    home
}

fn command(home: &Path, program: &str) -> Command {
    let mut command = Command::new(program);
    command
        .current_dir(home)
        .env_clear()
        .env("PATH", home.join("bin"))
        .env("KUBECONFIG", home.join("config"));
    command
}

fn cluster(home: &Path, options: &str) -> Output {
    let words = format!("cluster {options} {JOB}");
    command(home, env!("CARGO_BIN_EXE_squall")).args(words.split_whitespace()).output().expect("squall runs")
}

/// Returns the logged `kubectl` calls that would have contacted a cluster.
fn calls(home: &Path) -> Vec<String> {
    let text = std::fs::read_to_string(home.join("calls")).unwrap_or_default();
    text.lines().filter(|line| !line.starts_with("config ")).map(str::to_string).collect()
}

#[test]
fn a_cluster_that_was_not_named_gets_no_job_without_a_terminal() {
    let home = home("kubernetes-unnamed");
    for options in ["", "--namespace shop", "--image mine"] {
        let output = cluster(&home, options);
        assert_eq!(code(&output), 2, "{}", err(&output));
        for part in ["context production, namespace shop", "2 pods ", "add --on kubernetes"] {
            assert!(err(&output).contains(part), "{}", err(&output));
        }
    }
    assert_eq!(code(&cluster(&home, "--write")), 0);
    assert_eq!(calls(&home), [""; 0]);
}

#[test]
fn a_terminal_is_asked() {
    for (answer, submissions) in [("\n", 0), ("no\n", 0), ("y\n", 1)] {
        let home = home("kubernetes-asked");
        std::fs::write(home.join("answer"), answer).expect("written");
        let output = command(&home, "/usr/bin/script")
            .args(["--quiet", "--return", "--command", &format!("squall cluster {JOB}"), "/dev/null"])
            .stdin(Stdio::from(std::fs::File::open(home.join("answer")).expect("a file")))
            .output()
            .expect("util-linux has script");
        assert!(out(&output).contains("[y/N]"), "{}", out(&output));
        assert_eq!(calls(&home).len(), submissions, "{answer:?}: {}", out(&output));
    }
}

#[test]
fn a_named_cluster_gets_a_new_job() {
    for (options, context, namespace) in [
        ("--on kubernetes", "production", "shop"),
        ("--context staging --namespace tests", "staging", "tests"),
    ] {
        let home = home("kubernetes-named");
        let output = cluster(&home, options);
        assert_eq!(code(&output), 0, "{}", err(&output));
        assert!(
            err(&output).contains(&format!("context {context}, namespace {namespace}")),
            "{}",
            err(&output)
        );
        let create = format!(
            "create --output=name --filename kubernetes.yaml --context={context} --namespace={namespace}"
        );
        assert_eq!(calls(&home), [create]);
        let job = std::fs::read_to_string(home.join("squall-cluster/kubernetes.yaml")).expect("a job file");
        assert!(job.contains("metadata:\n  generateName: squall-\n") && !job.contains("\n  name:"), "{job}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn pending_pods_are_reported_with_their_reasons() {
    let home = home("kubernetes-pending");
    std::fs::write(home.join("stuck"), "").expect("written");
    let output = cluster(&home, "--on kubernetes");
    assert_eq!(code(&output), 2, "{}", err(&output));
    for part in [
        "1 pod pending: Unschedulable: no such claim",
        "1 pod pending: ImagePullBackOff: no such image",
        "kubectl logs --selector=job-name=squall-x7k2p",
    ] {
        assert!(err(&output).contains(part), "{}", err(&output));
    }
    // The old job is looked up where it was submitted, and the new one goes to the current context.
    let before = calls(&home).len();
    std::fs::write(home.join("config"), "staging\n").expect("written");
    assert_eq!(code(&cluster(&home, "--on kubernetes")), 0);
    let [get, create] = &calls(&home)[before..] else { panic!("{:?}", calls(&home)) };
    assert!(get.contains("--context=production") && create.contains("--context=staging"), "{get}\n{create}");
}
