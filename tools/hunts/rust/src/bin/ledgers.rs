//! A log of ledgers, as in BookKeeper. A ledger has one writer, and an entry counts once two of three bookies
//! have it. The next writer fences the open ledger, closes it and opens its own. No acknowledged entry is lost.

mod plumbing;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;
use std::time::Duration;

use plumbing::{Pool, append, encode, ms, open_log, serve};
use squall_tokio::fs::File;
use squall_tokio::sim::{self, Test};
use tokio::sync::Mutex;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

// The requests that change something are also the kinds of records.
/// `[PUBLISH, value]` returns the value's ledger and entry, or nothing if the writer has failed to add it.
const PUBLISH: u64 = 0;
/// `[OPEN, writer, boots]` returns the open ledger, which may be new, and 1 if it belongs to this process.
const OPEN: u64 = 1;
/// `[CLOSE, ledger, length]` returns the length with which the ledger was first closed.
const CLOSE: u64 = 2;
/// `[ADD, ledger, entry, value]` returns 1, or 0 if the ledger is fenced.
const ADD: u64 = 3;
/// `[RESTORE, ledger, entry, value, entry, value...]` adds entries in spite of a fence.
const RESTORE: u64 = 4;
/// `[FENCE, ledger]` bars further additions, and returns each entry with its value.
const FENCE: u64 = 5;
const BOOTED: u64 = 6;

const WRITERS: [&str; 2] = ["writer0:80", "writer1:80"];
const BOOKIES: [&str; 3] = ["bookie0:80", "bookie1:80", "bookie2:80"];
const QUORUM: usize = 2;
const VALUES: u64 = 24;
/// The time after which the producers prefer the other writer.
const SHIFT: Duration = ms(1200);
const BOOKIE_TIMEOUT: Duration = ms(600);
/// Leaves room for long outages and slow networks.
const TIME_LIMIT: Duration = Duration::from_secs(600);

async fn recover_log() -> io::Result<(File, Vec<Vec<u64>>)> {
    let (file, records, length) = open_log("/log").await?;
    file.set_len(length).await?;
    file.sync_all().await?;
    Ok((file, records))
}

fn pairs(words: &[u64]) -> impl Iterator<Item = (u64, u64)> {
    words.chunks(2).map(|pair| (pair[0], pair[1]))
}

/// The state of a server, which it rebuilds from the requests in its log.
trait State: Send + 'static {
    /// Returns the response, and whether the request belongs in the log.
    fn apply(&mut self, request: &[u64]) -> (Vec<u64>, bool);
}

async fn serve_durably(mut state: impl State) -> sim::Result {
    let (log, records) = recover_log().await?;
    for record in records {
        state.apply(&record);
    }
    let shared = Arc::new(Mutex::new((state, log)));
    let handler = move |request: Vec<u64>| {
        let shared = shared.clone();
        async move {
            let (state, log) = &mut *shared.lock().await;
            let (response, is_logged) = state.apply(&request);
            if is_logged {
                append(log, &encode(&request)).await?;
            }
            Ok(response)
        }
    };
    Ok(serve(handler).await?)
}

#[derive(Default)]
struct Metadata {
    /// The lengths of the closed ledgers.
    lengths: Vec<u64>,
    /// The process that has opened the ledger after those.
    owner: Option<[u64; 2]>,
}

impl State for Metadata {
    fn apply(&mut self, request: &[u64]) -> (Vec<u64>, bool) {
        let last = self.lengths.len() as u64;
        match *request {
            [OPEN, writer, boots] => {
                let is_new = self.owner.is_none();
                let is_owner = *self.owner.get_or_insert([writer, boots]) == [writer, boots];
                (vec![last, is_owner.into()], is_new)
            }
            [CLOSE, ledger, length] if ledger == last => {
                self.lengths.push(length);
                self.owner = None;
                (vec![length], true)
            }
            [CLOSE, ledger, _] => (vec![self.lengths[ledger as usize]], false),
            _ => (Vec::new(), false),
        }
    }
}

#[derive(Default)]
struct Bookie {
    bug: &'static str,
    ledgers: BTreeMap<u64, BTreeMap<u64, u64>>,
    fenced: BTreeSet<u64>,
}

impl State for Bookie {
    fn apply(&mut self, request: &[u64]) -> (Vec<u64>, bool) {
        match *request {
            [ADD, ledger, ..] if self.fenced.contains(&ledger) => (vec![0], false),
            [ADD | RESTORE, ledger, ref words @ ..] => {
                let entries = self.ledgers.entry(ledger).or_default();
                let before = entries.len();
                for (entry, value) in pairs(words) {
                    entries.entry(entry).or_insert(value);
                }
                (vec![1], entries.len() > before)
            }
            [FENCE, ledger] => {
                let is_new = self.fenced.insert(ledger);
                let entries = self.ledgers.get(&ledger).into_iter().flatten();
                (entries.flat_map(|(entry, value)| [*entry, *value]).collect(), is_new && self.bug != "b2")
            }
            _ => (Vec::new(), false),
        }
    }
}

/// The client of the metadata and the bookies.
struct Storage {
    bug: &'static str,
    metadata: Pool,
    bookies: [Arc<Pool>; 3],
}

impl Storage {
    fn new(bug: &'static str) -> Storage {
        Storage { bug, metadata: Pool::new("metadata:80"), bookies: BOOKIES.map(Pool::new).map(Arc::new) }
    }

    /// Asks all bookies, and returns the responses of the first quorum, or of all if they differ on an `ADD`.
    async fn ask(&self, request: &[u64]) -> Vec<Vec<u64>> {
        let gives_up = self.bug == "b3" && request[0] == FENCE;
        let mut calls = JoinSet::new();
        for bookie in &self.bookies {
            let (bookie, request) = (bookie.clone(), request.to_vec());
            calls.spawn(async move {
                let call = bookie.call(&request);
                if gives_up { timeout(BOOKIE_TIMEOUT, call).await.unwrap_or_default() } else { call.await }
            });
        }
        let mut responses: Vec<Vec<u64>> = Vec::new();
        while responses.len() < QUORUM
            || (request[0] == ADD && matches!(&responses[..], [first, second] if first != second))
        {
            responses.extend(calls.join_next().await.and_then(Result::ok));
        }
        // The last bookie gets a little longer.
        tokio::spawn(async move { timeout(BOOKIE_TIMEOUT, calls.join_next()).await });
        responses
    }

    /// Fences a ledger, and returns its values up to the first gap. They include all acknowledged ones.
    async fn fence(&self, ledger: u64) -> Vec<u64> {
        let responses = self.ask(&[FENCE, ledger]).await;
        let entries: BTreeMap<u64, u64> = responses.iter().flat_map(|words| pairs(words)).collect();
        (0..).map_while(|entry| entries.get(&entry).copied()).collect()
    }

    /// Closes a ledger whose writer may still be at work, and returns its length.
    async fn close(&self, ledger: u64) -> u64 {
        let values = self.fence(ledger).await;
        let entries = (0..).zip(&values).flat_map(|(entry, value)| [entry, *value]);
        self.ask(&[RESTORE, ledger].into_iter().chain(entries).collect::<Vec<_>>()).await;
        self.metadata.call(&[CLOSE, ledger, values.len() as u64]).await[0]
    }
}

#[derive(Default)]
struct Progress {
    /// The ledger and the entry for the next value.
    next: Option<[u64; 2]>,
    /// The places of the values that this process has added, for repeated requests.
    added: BTreeMap<u64, [u64; 2]>,
}

struct Writer {
    /// The writer's number and its boots. A repeated `OPEN` with the same identity gets the same ledger.
    identity: [u64; 2],
    storage: Storage,
    progress: Mutex<Progress>,
}

impl Writer {
    async fn take_over(&self) -> u64 {
        loop {
            let response = self.storage.metadata.call(&[OPEN, self.identity[0], self.identity[1]]).await;
            if response[1] == 1 {
                return response[0];
            }
            self.storage.close(response[0]).await;
        }
    }

    async fn publish(&self, value: u64) -> Option<[u64; 2]> {
        let mut progress = timeout(ms(200), self.progress.lock()).await.ok()?;
        if let Some(place) = progress.added.get(&value) {
            return Some(*place);
        }
        let [ledger, entry] = match progress.next.take() {
            Some(place) => place,
            None => [self.take_over().await, 0],
        };
        let responses = self.storage.ask(&[ADD, ledger, entry, value]).await;
        if responses.iter().filter(|response| **response == [1]).count() < QUORUM {
            // The other writer may not finish, and `OPEN` must not return this ledger again.
            self.storage.close(ledger).await;
            return None;
        }
        progress.next = Some([ledger, entry + 1]);
        progress.added.insert(value, [ledger, entry]);
        Some([ledger, entry])
    }

    async fn handle(self: Arc<Self>, request: Vec<u64>) -> io::Result<Vec<u64>> {
        let [PUBLISH, value] = request[..] else { return Ok(Vec::new()) };
        Ok(self.publish(value).await.map_or(Vec::new(), Vec::from))
    }
}

async fn writer(number: u64, bug: &'static str) -> sim::Result {
    let (mut log, records) = recover_log().await?;
    append(&mut log, &encode(&[BOOTED])).await?;
    let identity = [number, if bug == "b1" { 0 } else { records.len() as u64 }];
    let writer = Arc::new(Writer { identity, storage: Storage::new(bug), progress: Mutex::default() });
    Ok(serve(move |request| writer.clone().handle(request)).await?)
}

/// Retries until this writer returns the value's ledger and entry.
async fn publish_at(writer: &Pool, value: u64) -> [u64; 2] {
    loop {
        if let [ledger, entry] = writer.call(&[PUBLISH, value]).await[..] {
            return [ledger, entry];
        }
        sleep(ms(20 + value % 7 * 10)).await;
    }
}

/// Publishes values, and returns each with its ledger and entry.
async fn producer(number: u64) -> Vec<(u64, [u64; 2])> {
    let (writers, start, mut published) = (WRITERS.map(Pool::new), Instant::now(), Vec::new());
    for turn in 1..=VALUES {
        sleep(ms(40 + (turn * 137 + number * 71) % 200)).await;
        let (value, mut patience) = (number * 1000 + turn, ms(1000));
        let mut current = (start.elapsed().as_millis() / SHIFT.as_millis() % 2) as usize;
        loop {
            if let Ok(place) = timeout(patience, publish_at(&writers[current], value)).await {
                published.push((value, place));
                break;
            }
            (current, patience) = (1 - current, (patience * 2).min(ms(8000)));
        }
    }
    published
}

async fn application() -> sim::Result {
    let (first, second) = tokio::join!(producer(0), producer(1));
    let (storage, mut ledgers) = (Storage::new("none"), BTreeMap::new());
    let used: BTreeSet<u64> = first.iter().chain(&second).map(|(_, [ledger, _])| *ledger).collect();
    for ledger in used {
        let length = storage.close(ledger).await as usize;
        let mut values = storage.fence(ledger).await;
        assert!(values.len() >= length, "a closed ledger has a gap");
        values.truncate(length);
        ledgers.insert(ledger, values);
    }
    for (value, [ledger, entry]) in first.iter().chain(&second) {
        let found = ledgers[ledger].get(*entry as usize);
        assert!(found.is_some(), "a ledger ends before an acknowledged entry");
        assert_eq!(found, Some(value), "an acknowledged entry has another value");
    }
    Ok(())
}

fn main() {
    hunted::main(|bug| {
        Test::new(move |sim| {
            sim.host("metadata", || serve_durably(Metadata::default()));
            for name in ["bookie0", "bookie1", "bookie2"] {
                sim.host(name, move || serve_durably(Bookie { bug, ..Default::default() }));
            }
            sim.host("writer0", move || writer(0, bug));
            sim.host("writer1", move || writer(1, bug));
            sim.client("application", application());
        })
        .time_limit(TIME_LIMIT)
    });
}
