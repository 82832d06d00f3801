//! The bugs: their versions, their unaimed scenarios, and the signs that tell them from other failures.

use std::fs;

use anyhow::{Context, Result};

use crate::project;
use Package::{Conda, Debian, Npm, Pip};

pub struct Bug {
    /// The scenario in `server/` that shows the bug. Its opening comment has the source and the fix.
    pub scenario: &'static str,
    pub title: &'static str,
    pub affected: &'static str,
    /// The version or setting of the scenario's fix, or else the reason why it has none.
    pub fix: Result<&'static str, &'static str>,
    pub packages: &'static [Package],
    /// The scenario to hunt, if it is another one.
    pub ordinary: Option<&'static str>,
    /// The kinds of faults that a hunt adds only if the scenario has one.
    pub permits: &'static [&'static str],
    /// The names of the anomalies that the bug causes.
    pub anomalies: &'static [&'static str],
    /// Texts that the trace of a find must have.
    pub evidence: &'static [&'static str],
    pub budget_seconds: u32,
}

/// A name and a version.
pub enum Package {
    Conda(&'static str, &'static str),
    Debian(&'static str, &'static str),
    /// A library in a project of its own. The last field has the project's other requirements.
    Pip(&'static str, &'static str, &'static [&'static str]),
    Npm(&'static str, &'static str, &'static [&'static str]),
}

const POWER_LOSS: &str = "Crash(LoseUnsynced)";
const KILL: &str = "Crash(KeepAll)";
const ETCD: Package = Debian("etcd-server", "3.4.23");
const REDIS: Package = Debian("redis-server", "7.0");
const VENV: Package = Debian("python3-venv", "3.11");
const CELERY: &[&str] = &["celery==5.4.0", "redis==5.0.8"];
const IOREDIS: &[&str] = &["ioredis@5.11.1"];

const PLAIN: Bug = Bug {
    scenario: "",
    title: "",
    affected: "",
    fix: Err("none known"),
    packages: &[],
    ordinary: None,
    permits: &[],
    anomalies: &[],
    evidence: &[],
    budget_seconds: 600,
};

pub static BUGS: [Bug; 12] = [
    Bug {
        scenario: "bug-etcd-stale-read",
        title: "stale read after a pause",
        affected: "etcd 3.4.23",
        fix: Err("3.4.42, not packaged"),
        packages: &[ETCD],
        ordinary: Some("etcd"),
        anomalies: &["stale read"],
        evidence: &["waiting for ReadIndex response took too long, retrying"],
        budget_seconds: 3600,
        ..PLAIN
    },
    Bug {
        scenario: "bug-etcd-early-ack",
        title: "a single member acknowledges before it syncs",
        affected: "etcd 3.4.16",
        fix: Ok("3.4.23"),
        packages: &[Conda("etcd", "3.4.16"), ETCD],
        permits: &[POWER_LOSS],
        anomalies: &["stale read"],
        ..PLAIN
    },
    Bug {
        scenario: "bug-etcd-torn-bootstrap",
        title: "no start after a torn first write",
        affected: "etcd 3.4.23",
        packages: &[ETCD],
        permits: &["Crash(Torn)"],
        anomalies: &["crash"],
        evidence: &["16383 of default.etcd/member/snap/db", "mvcc/backend."],
        ..PLAIN
    },
    Bug {
        scenario: "bug-postgres-g2-item",
        title: "G2-item at `serializable`",
        affected: "PostgreSQL 12.3",
        fix: Ok("13.2"),
        packages: &[Conda("postgresql", "12.3"), Conda("postgresql", "13.2")],
        anomalies: &["G2-item"],
        ..PLAIN
    },
    Bug {
        scenario: "bug-postgres-fsync",
        title: "a checkpoint retries a failed sync",
        affected: "PostgreSQL 10.6",
        fix: Ok("11.3"),
        packages: &[Conda("postgresql", "10.6"), Conda("postgresql", "11.3")],
        permits: &[POWER_LOSS, r#"SyncFails("100%")"#],
        anomalies: &["lost element"],
        evidence: &["ERROR:  could not fsync", "checkpoint complete"],
        ..PLAIN
    },
    Bug {
        scenario: "bug-postgres-long-fork",
        title: "long fork on a standby",
        affected: "PostgreSQL 15",
        packages: &[Debian("postgresql-15", "15")],
        anomalies: &["G-nonadjacent-item"],
        ..PLAIN
    },
    Bug {
        scenario: "bug-mariadb-g-single",
        title: "G-single at `repeatable read`",
        affected: "MariaDB 10.11",
        fix: Ok("`innodb_snapshot_isolation`"),
        packages: &[Debian("mariadb-server", "10.11")],
        anomalies: &["G-single-item"],
        ..PLAIN
    },
    Bug {
        scenario: "bug-redis-waitaof",
        title: "`WAITAOF` returns before the sync",
        affected: "Redis 7.4.0",
        fix: Ok("7.4.7"),
        packages: &[Conda("redis-server", "7.4.0"), Conda("redis-server", "7.4.7")],
        permits: &[POWER_LOSS],
        anomalies: &["lost element"],
        ..PLAIN
    },
    Bug {
        scenario: "nats-jetstream",
        title: "JetStream acknowledges before it syncs",
        affected: "NATS 2.9.10",
        fix: Err("`sync_interval: always`, not in 2.9"),
        packages: &[Debian("nats-server", "2.9.10"), Debian("python3", "3")],
        permits: &[POWER_LOSS],
        anomalies: &["lost element"],
        evidence: &["the power loss took"],
        ..PLAIN
    },
    Bug {
        scenario: "bug-celery-stuck-worker",
        title: "a worker stops consuming after restarts of Redis",
        affected: "Kombu 5.3.7",
        fix: Ok("5.4.2"),
        packages: &[REDIS, VENV, Pip("kombu", "5.3.7", CELERY), Pip("kombu", "5.4.2", CELERY)],
        permits: &[KILL],
        anomalies: &["Command: check"],
        evidence: &["Cannot connect to redis", "tasks wait in the queue"],
        budget_seconds: 300,
        ..PLAIN
    },
    Bug {
        scenario: "bug-bullmq-stuck-worker",
        title: "a worker never resumes after an outage of Redis",
        affected: "BullMQ 6.1.0",
        fix: Ok("6.9.0"),
        packages: &[REDIS, Npm("bullmq", "6.1.0", IOREDIS), Npm("bullmq", "6.9.0", IOREDIS)],
        permits: &[KILL],
        anomalies: &["Command: check"],
        evidence: &["main: ready, blocking: reconnecting", "the new job is waiting"],
        budget_seconds: 300,
        ..PLAIN
    },
    Bug {
        scenario: "bug-redis-py-wrong-reply",
        title: "the reply to a cancelled call goes to the next one",
        affected: "redis-py 4.5.1",
        fix: Ok("5.0.8"),
        packages: &[REDIS, VENV, Pip("redis", "4.5.1", &[]), Pip("redis", "5.0.8", &[])],
        anomalies: &["Command: load"],
        evidence: &["cancelled the read", "got the profile of"],
        budget_seconds: 300,
        ..PLAIN
    },
];

/// The parts of a scenario's opening comment that the measurement needs.
pub struct Header {
    /// The address of the report.
    pub source: String,
    /// The overrides that apply the fix, if there is one.
    pub fix: Vec<String>,
}

impl Bug {
    pub fn header(&self) -> Result<Header> {
        let text = scenario_text(self.scenario)?;
        let lines: Vec<_> = text.lines().map_while(|line| line.strip_prefix("//")).map(str::trim).collect();
        let comment = lines.join(" ");
        let source = comment
            .split_once("Source: ")
            .and_then(|(_, rest)| rest.split(' ').find(|word| word.starts_with("https://")))
            .with_context(|| format!("server/{} has no `Source:` with an address", self.scenario))?;
        let fix = comment.split_once("`: the fix. ").and_then(|(before, _)| before.rsplit(" - `").next());
        let fix = fix.into_iter().flat_map(|codes| codes.split('`').step_by(2));
        Ok(Header { source: source.into(), fix: fix.map(String::from).collect() })
    }

    pub fn hunted(&self) -> &'static str {
        self.ordinary.unwrap_or(self.scenario)
    }

    /// Returns the override that lets a hunt add the bug's kinds of fault.
    pub fn permission(&self) -> String {
        format!("model.Servers.groups[0].survives=[{}]", self.permits.join(", "))
    }
}

pub fn scenario_text(name: &str) -> Result<String> {
    let path = project::root().join(format!("scenarios/library/server/{name}.ron"));
    fs::read_to_string(&path).with_context(|| format!("cannot read {}", path.display()))
}
