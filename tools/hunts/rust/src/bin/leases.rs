//! A job queue with leases and a compacted write-ahead log. No job is lost, and each has one accepted result.

mod plumbing;

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use plumbing::{Pool, append, encode, ms, open_log, serve};
use squall_tokio::fs::{self, File};
use squall_tokio::sim::{self, Test};
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep};

/// `[SUBMIT, job]` adds the job unless it exists.
const SUBMIT: u64 = 0;
/// `[TAKE]` returns a job and the token of its lease, or nothing.
const TAKE: u64 = 1;
/// `[FINISH, job, token]` returns 1 if this lease's result counts, or else 0.
const FINISH: u64 = 2;
/// `[STATUS]` returns the numbers of known and of finished jobs.
const STATUS: u64 = 3;

const JOBS: u64 = 30;
const LEASE: Duration = ms(600);
const RECORDS_PER_COMPACTION: usize = 25;

#[derive(Clone, Copy, Default)]
struct Job {
    /// The number of its latest lease.
    token: u64,
    is_done: bool,
    /// Not on disk, so a restart frees the job.
    leased_until: Option<Instant>,
}

impl Job {
    fn record(&self, id: u64) -> String {
        encode(&[id, self.token, self.is_done.into()])
    }

    fn is_leased(&self) -> bool {
        self.leased_until.is_some_and(|end| Instant::now() < end)
    }
}

struct Queue {
    bug: &'static str,
    file: File,
    appended: usize,
    jobs: BTreeMap<u64, Job>,
}

impl Queue {
    async fn recover(bug: &'static str) -> io::Result<Queue> {
        let (file, records, length) = open_log("/log").await?;
        if bug != "keeps-torn-tail" {
            file.set_len(length).await?;
        }
        file.sync_all().await?;
        let job = |record: &[u64]| Job { token: record[1], is_done: record[2] == 1, leased_until: None };
        let jobs = records.iter().map(|record| (record[0], job(record))).collect();
        Ok(Queue { bug, file, appended: 0, jobs })
    }

    async fn store(&mut self, id: u64, job: Job) -> io::Result<()> {
        append(&mut self.file, &job.record(id)).await?;
        self.jobs.insert(id, job);
        self.appended += 1;
        if self.appended == RECORDS_PER_COMPACTION { self.compact().await } else { Ok(()) }
    }

    async fn compact(&mut self) -> io::Result<()> {
        let kept =
            self.jobs.iter().filter(|(_, job)| self.bug != "snapshot-omits-leased" || !job.is_leased());
        let snapshot: String = kept.map(|(id, job)| job.record(*id)).collect();
        let mut file = File::create("/log.new").await?;
        append(&mut file, &snapshot).await?;
        fs::rename("/log.new", "/log").await?;
        File::open("/").await?.sync_all().await?;
        (self.file, self.appended) = (file, 0);
        Ok(())
    }

    async fn take(&mut self) -> io::Result<Vec<u64>> {
        let free = self.jobs.iter().find(|(_, job)| !job.is_done && !job.is_leased());
        let Some((&id, job)) = free else { return Ok(Vec::new()) };
        let token = job.token + 1;
        self.store(id, Job { token, is_done: false, leased_until: Some(Instant::now() + LEASE) }).await?;
        Ok(vec![id, token])
    }

    async fn finish(&mut self, id: u64, token: u64) -> io::Result<bool> {
        let Some(&job) = self.jobs.get(&id) else { return Ok(false) };
        if job.is_done {
            return Ok(job.token == token || self.bug == "retry-skips-token");
        }
        if job.token == token {
            self.store(id, Job { token, is_done: true, leased_until: None }).await?;
        }
        Ok(job.token == token)
    }
}

async fn handle(queue: Arc<Mutex<Queue>>, request: Vec<u64>) -> io::Result<Vec<u64>> {
    let mut queue = queue.lock().await;
    match request[..] {
        [SUBMIT, id] if !queue.jobs.contains_key(&id) => {
            queue.store(id, Job::default()).await.map(|()| Vec::new())
        }
        [TAKE] => queue.take().await,
        [FINISH, id, token] => Ok(vec![queue.finish(id, token).await?.into()]),
        [STATUS] => {
            let done = queue.jobs.values().filter(|job| job.is_done).count();
            Ok(vec![queue.jobs.len() as u64, done as u64])
        }
        _ => Ok(Vec::new()),
    }
}

async fn broker(bug: &'static str) -> sim::Result {
    let queue = Arc::new(Mutex::new(Queue::recover(bug).await?));
    Ok(serve(move |request| handle(queue.clone(), request)).await?)
}

/// The test's record of the jobs for which the broker has accepted a result.
type Accepted = Arc<std::sync::Mutex<Vec<u64>>>;

async fn worker(accepted: Accepted) -> sim::Result {
    let pool = Pool::new("broker:80");
    loop {
        let [id, token] = pool.call(&[TAKE]).await[..] else {
            sleep(ms(100)).await;
            continue;
        };
        sleep(ms(30 + id * 37 % 120)).await;
        if pool.call(&[FINISH, id, token]).await == [1] {
            let mut accepted = accepted.lock().expect("no holder panics");
            assert!(!accepted.contains(&id), "job {id} has two accepted results");
            accepted.push(id);
        }
    }
}

async fn producer() -> sim::Result {
    let pool = Pool::new("broker:80");
    for id in 0..JOBS {
        pool.call(&[SUBMIT, id]).await;
        sleep(ms(100)).await;
    }
    loop {
        let status = pool.call(&[STATUS]).await;
        assert_eq!(status[0], JOBS, "the broker has lost a job");
        if status[1] == JOBS {
            return Ok(());
        }
        sleep(ms(200)).await;
    }
}

fn main() {
    hunted::main(|bug| {
        Test::new(move |sim| {
            let accepted = Accepted::default();
            sim.host("broker", move || broker(bug));
            for name in ["worker1", "worker2"] {
                let accepted = accepted.clone();
                sim.host(name, move || worker(accepted.clone()));
            }
            sim.client("producer", producer());
        })
        .set(r#"faults=[(when: At("1s"), target: Nodes(["broker"]), fault: Crash(Torn), duration: "10ms")]"#)
    });
}
