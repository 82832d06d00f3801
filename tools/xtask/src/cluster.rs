//! Runs `squall cluster` on a real Slurm, and checks its Kubernetes job against the schema.
//!
//! The daemons use a private configuration and their own namespaces. The network there has only a loopback device, and
//! every process ends with the task.

use std::fs::{self, File};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};
use std::{env, thread};

use anyhow::{Result, bail, ensure};
use xshell::{Cmd, Shell, cmd};

use crate::project;

/// The job of the tests. The value of the last `--set` has a line break and a single quote.
const EXPLORE: &[&str] = &[
    "explore",
    "solo/restart",
    "--seeds",
    "2000",
    "--set",
    "run.duration=1s",
    "--set",
    "clients[0].count=2",
    "--set",
    "faults=[ // it's one\n(when: At(\"500ms\"), fault: Restart)]",
];

pub fn run(sh: &Shell, squall: &Path) -> Result<()> {
    ensure!(cmd!(sh, "id -u").read()? == "0", "Slurm's daemons need root");
    for program in ["slurmctld", "slurmd", "sbatch", "munged", "ip"] {
        ensure!(
            project::which(program).is_some(),
            "{program} is missing; run: apt-get install slurmctld slurmd slurm-client munge iproute2"
        );
    }
    let temporary = tempfile::tempdir()?;
    let folder = temporary.path();
    let _folder = sh.push_dir(folder);
    let xtask = env::current_exe()?;
    // The first process of a namespace must reap orphans, and bash does.
    let slurm = cmd!(sh, "timeout --signal=KILL 600 unshare --net --uts --pid --mount-proc --kill-child")
        .args(["bash", "-c", "\"$@\"; exit $?", "init"])
        .arg(xtask)
        .arg("cluster")
        .args([squall, Path::new("--inside"), folder]);
    if slurm.run().is_err() {
        let mut logs = sh.read_dir(".")?;
        logs.retain(|file| {
            file.extension().is_some_and(|extension| extension == "log" || extension == "err")
        });
        cmd!(sh, "tail -n 15 {logs...}").ignore_status().run()?;
        bail!("the tests on Slurm failed");
    }

    let programs = project::python_environment(sh, folder, &["kubernetes-validate==1.37.0"])?;
    cmd!(sh, "{squall} cluster --on kubernetes --write --out kubernetes explore solo/restart")
        .ignore_stderr()
        .run()?;
    // The validator requires the name that the API server would generate.
    let job = sh.read_file("kubernetes/kubernetes.yaml")?;
    sh.write_file("named.yaml", job.replace("generateName: squall-", "name: squall-test"))?;
    Ok(cmd!(sh, "{programs}/kubernetes-validate --strict named.yaml").run()?)
}

/// The part of the task that runs inside the namespaces.
pub fn run_inside(sh: &Shell, squall: &Path, folder: &Path) -> Result<()> {
    ensure!(
        fs::read_to_string("/proc/1/cmdline")?.contains("--inside"),
        "--inside requires the task's namespaces"
    );
    let start = Instant::now();
    sh.change_dir(folder);
    start_slurm(sh, folder)?;
    test_pending_and_cancelled_job(sh, squall)?;
    test_lost_node(sh, squall)?;

    println!("--stop-after cancels the rest of a job.");
    let enough = cmd!(sh, "{squall} cluster --on slurm --out enough --shards 500 --stop-after 1").args([
        "explore",
        "quorum/r1w1-stale",
        "--seeds",
        "100000",
    ]);
    let status = spawn(sh, enough, "enough")?.wait()?;
    ensure!(
        status.code() == Some(1) && contains(sh, "enough.log", "stopped early"),
        "--stop-after: {status}"
    );
    ensure!(cmd!(sh, "squeue --all --noheader").read()?.is_empty(), "tasks are left after --stop-after");

    println!("An unknown partition is an error.");
    let status =
        spawn(sh, cmd!(sh, "{squall} cluster --out wrong --partition nowhere {EXPLORE...}"), "wrong")?
            .wait()?;
    let is_explained = sh.read_file("wrong.err")?.to_lowercase().contains("invalid partition");
    ensure!(status.code() == Some(2) && is_explained, "an unknown partition: {status}");
    println!("Slurm passed in {} s: {}", start.elapsed().as_secs(), cmd!(sh, "sbatch --version").read()?);
    Ok(())
}

fn start_slurm(sh: &Shell, folder: &Path) -> Result<()> {
    cmd!(sh, "chmod 755 .").run()?;
    cmd!(sh, "hostname localhost").run()?;
    cmd!(sh, "ip link set lo up").run()?;
    // getaddrinfo finds no IPv4 address while 127.0.0.1 is the only one.
    cmd!(sh, "ip address add 127.0.0.2/8 dev lo").run()?;

    let config = sh.read_file(project::script("slurm.conf"))?;
    sh.write_file("slurm.conf", config.replace("$folder", &folder.display().to_string()))?;
    sh.set_var("SLURM_CONF", folder.join("slurm.conf"));
    cmd!(sh, "mkdir state spool-a spool-b").run()?;
    cmd!(sh, "mungekey --create --keyfile munge.key").run()?;
    let munged = cmd!(
        sh,
        "munged --foreground --key-file {folder}/munge.key --socket {folder}/munge.socket
            --pid-file {folder}/munged.pid --seed-file {folder}/munge.seed"
    );
    spawn(sh, munged, "munged")?;
    wait_for("munged", || sh.path_exists("munge.socket"))?;
    spawn(sh, cmd!(sh, "slurmctld -D"), "slurmctld")?;
    for node in ["a", "b"] {
        spawn(sh, cmd!(sh, "slurmd -D -N {node}"), &format!("slurmd-{node}"))?;
    }
    wait_for("two idle nodes", || {
        let idle = cmd!(sh, "sinfo --noheader --partition=main --states=idle --format=%D").ignore_stderr();
        idle.read().is_ok_and(|count| count == "2")
    })
}

fn test_pending_and_cancelled_job(sh: &Shell, squall: &Path) -> Result<()> {
    println!("A job that exceeds the partition's time limit is reported as pending.");
    let submit = || {
        cmd!(
            sh,
            "{squall} cluster --out 'a job' --shards 8 --partition short --account physics --time 20min {EXPLORE...}"
        )
    };
    let mut watcher = spawn(sh, submit(), "pending")?;
    wait_for("pending tasks", || contains(sh, "pending.err", "8 tasks pending: PartitionTimeLimit"))?;
    let job = cmd!(sh, "squeue --all --noheader '--format=%P %a %l'").read()?;
    ensure!(job == "short physics 20:00", "partition, account or time did not arrive: {job}");
    let id = cmd!(sh, "squeue --all --noheader --format=%F").read()?;

    println!("The same command returns to the job, and reports the shards that a cancellation left out.");
    ensure!(signal(sh, "TERM", watcher.id()), "cannot stop the first command");
    watcher.wait()?;
    let mut watcher = spawn(sh, submit(), "cancelled")?;
    wait_for("the return to the job", || {
        contains(sh, "cancelled.err", &format!("returning to Slurm job {id}"))
    })?;
    cmd!(sh, "scancel {id}").run()?;
    ensure!(!watcher.wait()?.success(), "a cancelled job succeeded");
    ensure!(
        contains(sh, "cancelled.err", "8 of 8 shards did not end"),
        "the missing shards were not reported"
    );
    Ok(())
}

fn test_lost_node(sh: &Shell, squall: &Path) -> Result<()> {
    println!("A job that loses a node has the result of one machine.");
    let mut watcher =
        spawn(sh, cmd!(sh, "{squall} cluster --out 'a job' --shards 8 {EXPLORE...}"), "cluster")?;
    // Stopping a shard on node b makes sure that the node fails in the middle of it.
    let mut stopped = None;
    wait_for("a shard on node b", || {
        stopped = shards_on_node_b(sh, squall).into_iter().find(|&shard| signal(sh, "STOP", shard));
        stopped.is_some()
    })?;
    cmd!(sh, "scontrol update nodename=b state=down reason=test").run()?;
    if let Some(shard) = stopped {
        // Slurm may have killed it already.
        signal(sh, "KILL", shard);
    }
    wait_for("a requeued task", || {
        let is_requeue =
            |line: &str| line.contains("requeue job ") && line.contains(" due to failure of node b");
        sh.read_file("slurmctld.err").is_ok_and(|log| log.lines().any(is_requeue))
    })?;
    wait_for("the end of the job", || {
        // Slurm delays a requeued task by two minutes. A task may start before its update, which then fails.
        let pending =
            cmd!(sh, "squeue --noheader --array --states=pending --format=%i").ignore_stderr().read();
        for task in pending.unwrap_or_default().lines() {
            let _ = cmd!(sh, "scontrol update jobid={task} starttime=now").quiet().ignore_stderr().run();
        }
        !matches!(watcher.try_wait(), Ok(None))
    })?;
    ensure!(watcher.wait()?.success(), "the job failed");

    let alone = cmd!(sh, "{squall} {EXPLORE...} --out alone").output()?.stdout;
    cmd!(sh, "diff -r --exclude squall.lock 'a job/result' alone").run()?;
    let (alone, cluster) = (String::from_utf8(alone)?, sh.read_file("cluster.log")?);
    let is_result = |line: &&str| !line.starts_with("Written");
    ensure!(
        cluster.lines().filter(is_result).eq(alone.lines().filter(is_result)),
        "the cluster printed\n{cluster}\nbut one machine printed\n{alone}"
    );
    Ok(())
}

/// The process ids of the shards that run on node b.
fn shards_on_node_b(sh: &Shell, squall: &Path) -> Vec<u32> {
    let is_shard = |process: &Path| {
        let is_on_b =
            |variables: Vec<u8>| variables.split(|&byte| byte == 0).any(|one| one == b"SLURMD_NODENAME=b");
        process.join("exe").read_link().is_ok_and(|program| program == squall)
            && fs::read(process.join("environ")).is_ok_and(is_on_b)
    };
    let processes = sh.read_dir("/proc").unwrap_or_default();
    processes
        .iter()
        .filter(|process| is_shard(process))
        .filter_map(|path| path.file_name()?.to_str()?.parse().ok())
        .collect()
}

/// Starts a command that writes to `NAME.log` and `NAME.err`.
fn spawn(sh: &Shell, command: Cmd<'_>, name: &str) -> Result<Child> {
    let file = |extension: &str| File::create(sh.current_dir().join(name).with_extension(extension));
    Ok(Command::from(command).stdin(Stdio::null()).stdout(file("log")?).stderr(file("err")?).spawn()?)
}

/// Returns whether the process received the signal.
fn signal(sh: &Shell, name: &str, process: u32) -> bool {
    project::bash(sh, &format!("kill -{name} {process}")).quiet().ignore_stderr().run().is_ok()
}

fn contains(sh: &Shell, file: &str, text: &str) -> bool {
    sh.read_file(file).is_ok_and(|content| content.contains(text))
}

/// Waits up to a minute for a condition.
fn wait_for(what: &str, mut condition: impl FnMut() -> bool) -> Result<()> {
    let start = Instant::now();
    while !condition() {
        ensure!(start.elapsed() < Duration::from_secs(60), "timed out waiting for {what}");
        thread::sleep(Duration::from_millis(100));
    }
    Ok(())
}
