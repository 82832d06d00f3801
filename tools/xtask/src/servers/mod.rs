//! Tests the library's scenarios of real servers: determinism, false alarms, known losses and speed. `bugs` hunts
//! their public bugs.

pub mod bugs;

pub mod antithesis;
pub mod tutorial;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use clap::{Args, ValueEnum};
use xshell::Shell;

use crate::testbed::{Testbed, beside_busy_loop, cpu};

/// One scenario for each server.
const SERVERS: [&str; 6] = ["etcd", "redis-sentinel", "nats-jetstream", "postgres", "mysql", "zookeeper"];

/// Scenarios, with their options, that no seed may fail.
const SOUND: [&str; 7] = [
    "etcd",
    "etcd --set cluster.nodes=1 --set faults[0].fault=Pause",
    r#"redis-everysec --set 'model.Servers.groups[0].files={"redis.conf":"appendfsync always"}' --set expect=Holds"#,
    "redis-cluster --set faults=[] --set expect=Holds",
    "postgres",
    "sqlite",
    "leveldb",
];

const UNSOUND: [&str; 6] = [
    "etcd-serializable-reads",
    "redis-sentinel",
    "redis-cluster",
    "redis-everysec",
    "postgres-async-commit",
    "nats-jetstream",
];

/// etcd with TLS between its members.
const TLS: &str = "etcd --set faults=[] --set run.duration=4s --set 'model.Servers.groups[0].command=\"etcd \
    --name {{ name }} --peer-auto-tls --listen-peer-urls https://0.0.0.0:2380 \
    --initial-advertise-peer-urls https://{{ name }}:2380 \
    --initial-cluster n0=https://n0:2380,n1=https://n1:2380,n2=https://n2:2380 \
    --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://{{ name }}:2379\"'";

#[derive(Args, Default)]
pub struct Options {
    /// Run only these parts, separated by commas
    #[arg(long, value_name = "PART", value_delimiter = ',')]
    only: Vec<Part>,
    /// Run only the scenarios whose name contains this text, such as redis
    #[arg(long, value_name = "TEXT", default_value = "", hide_default_value = true)]
    server: String,
    /// A binary of etcd 3.4.16, for the part `published`
    #[arg(long, value_name = "FILE")]
    old_etcd: Option<PathBuf>,
    /// Run the release check's sample, which needs only etcd, Redis and Python
    #[arg(long)]
    quick: bool,
}

#[derive(Clone, Copy, PartialEq, ValueEnum)]
enum Part {
    /// One fingerprint in 20 runs of each server, idle and beside a busy loop
    Determinism,
    /// No false alarm in 200 seeds of the sound configurations
    Sound,
    /// The unsound configurations fail within 5 seeds
    Unsound,
    /// etcd-io/etcd#14370 is found within 20 seeds, and shrinks to one fault
    Published,
    /// Simulated seconds per CPU second of each server
    Bench,
}

impl Options {
    /// The gate's sample.
    pub fn redis() -> Options {
        let only = vec![Part::Determinism, Part::Sound, Part::Unsound];
        Options { only, server: "redis".into(), ..Options::quick() }
    }

    /// The release check's sample.
    pub fn quick() -> Options {
        Options { quick: true, ..Options::default() }
    }

    fn select<'a>(&self, part: Part, scenarios: &[&'a str]) -> Vec<&'a str> {
        let is_installed = |name: &str| !self.quick || name.starts_with("etcd") || name.starts_with("redis");
        let is_selected =
            |name: &&str| self.includes(part) && name.contains(&self.server) && is_installed(name);
        scenarios.iter().copied().filter(is_selected).collect()
    }

    fn includes(&self, part: Part) -> bool {
        self.only.is_empty() || self.only.contains(&part)
    }
}

pub fn run(sh: &Shell, squall: &Path, options: &Options) -> Result<()> {
    let old_etcd = |work: &Path| {
        options.old_etcd.iter().try_for_each(|file| sh.copy_file(file, work.join("etcd-3.4.16")))
    };
    let testbed = Testbed::new(sh, squall, |work| Ok(old_etcd(work)?))?;
    let (runs, seeds) = if options.quick { (2, 2) } else { (20, 200) };
    for scenario in options.select(Part::Determinism, &[&SERVERS[..], &[TLS]].concat()) {
        check_determinism(&testbed, scenario, runs)?;
    }
    for scenario in options.select(Part::Sound, &SOUND) {
        testbed.pass(&command("explore", &format!("{scenario} --seeds {seeds}")))?;
        println!("{scenario}: {seeds} of {seeds} seeds pass");
    }
    for scenario in options.select(Part::Unsound, &UNSOUND) {
        println!("{scenario}: seed {} fails", first_failure(&testbed, scenario, 5)?);
    }
    match (options.includes(Part::Published) && !options.quick, &options.old_etcd) {
        (true, Some(_)) => find_published_bug(&testbed)?,
        (true, None) => println!("skipped etcd-io/etcd#14370: it needs --old-etcd"),
        (false, _) => {}
    }
    benchmark(&testbed, &options.select(Part::Bench, &SERVERS), if options.quick { 5 } else { 60 })
}

fn command(verb: &str, scenario: &str) -> String {
    format!("{verb} --allow-programs server/{scenario}")
}

fn check_determinism(testbed: &Testbed, scenario: &str, runs: usize) -> Result<()> {
    let mut fingerprints = BTreeSet::new();
    for is_busy in [false, true].into_iter().cycle().take(runs) {
        let run = || testbed.pass(&command("run", scenario));
        let document = if is_busy { beside_busy_loop(run) } else { run() }?;
        fingerprints
            .insert(document["fingerprint"].as_str().context("the run has no fingerprint")?.to_owned());
    }
    let name = if scenario == TLS { "etcd with TLS" } else { scenario };
    ensure!(fingerprints.len() == 1, "{name} has {} fingerprints in {runs} runs", fingerprints.len());
    println!("{name}: one fingerprint in {runs} of {runs} runs");
    Ok(())
}

/// Returns the first seed whose history fails a check. A crash of a server does not count.
fn first_failure(testbed: &Testbed, scenario: &str, seeds: u64) -> Result<u64> {
    for seed in 1..=seeds {
        let document = testbed.json(&command("run", &format!("{scenario} --seed {seed}")))?;
        if document["checks"][0]["verdict"] == "fail" {
            return Ok(seed);
        }
    }
    anyhow::bail!("server/{scenario} passes {seeds} seeds")
}

fn find_published_bug(testbed: &Testbed) -> Result<()> {
    let scenario = "etcd --allow-programs --bin ./etcd-3.4.16 --set cluster.nodes=1";
    let seed = first_failure(testbed, scenario, 20)?;
    let shrunk = testbed.json(&command("shrink", &format!("{scenario} --seed {seed}")))?;
    let faults = &shrunk["after"]["faults"];
    ensure!(faults == 1, "seed {seed} shrinks to {faults} faults");
    println!("etcd-io/etcd#14370: seed {seed} fails, and shrinks to one fault");
    Ok(())
}

/// Counts the CPU time of the setup and of each start of a server too, but not that of orphans, such as killed backends.
fn benchmark(testbed: &Testbed, scenarios: &[&str], seconds: u32) -> Result<()> {
    if !scenarios.is_empty() {
        println!(
            "\n| scenario | as it is | {seconds} s without faults | Squall's share |\n|---|---:|---:|---:|"
        );
    }
    let speed = |arguments: &str| {
        let (document, cpu) = cpu::measure(testbed, &command("run", arguments))?;
        let simulated = document["simulated_ns"].as_f64().context("the run has no simulated time")? / 1e9;
        anyhow::Ok((simulated / cpu.total(), 100.0 * cpu.own / cpu.total()))
    };
    for scenario in scenarios {
        let steady = format!(
            "{scenario} --set faults=[] --set 'run=(duration: \"{seconds}s\")' --set clients[0].stop={seconds}s \
             --set checks=[Answered] --set expect=Holds"
        );
        // NATS takes over a second to read the elements of a minute.
        let has_final_reads = UNSOUND.contains(scenario);
        let last = if has_final_reads {
            format!(" --set clients[1].start={}s", seconds - (seconds / 12).max(3))
        } else {
            String::new()
        };
        let ((whole, _), (steady, share)) = (speed(scenario)?, speed(&(steady + &last))?);
        println!("| server/{scenario} | {whole:.1} | {steady:.1} | {share:.0}% |");
    }
    Ok(())
}
