//! A directory on three servers that all accept writes and pull each other's changes, as in Active Directory.

mod plumbing;

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use plumbing::{Pool, append, encode, ms, open_log, serve};
use squall_tokio::fs::{self, File, OpenOptions};
use squall_tokio::sim::{self, Test};
use tokio::sync::Mutex;
use tokio::task::JoinSet;
use tokio::time::sleep;

/// `[WRITE, key, value]` returns the entry when it is durable.
const WRITE: u64 = 0;
/// `[PULL, mark, vector...]` returns whether more pages follow, the next mark, the server's vector, and entries.
const PULL: u64 = 1;
/// `[DUMP]` returns the server's marks, with its last serial as its own mark, and then all entries.
const DUMP: u64 = 2;

/// The record `[ENTRY, serial, entry...]`.
const ENTRY: u64 = 0;
/// The record `[PROGRESS, partner, mark, vector...]`.
const PROGRESS: u64 = 1;

const SERVERS: usize = 3;
const NAMES: [&str; SERVERS] = ["oslo", "lima", "pune"];
const ADDRESSES: [&str; SERVERS] = ["oslo:80", "lima:80", "pune:80"];
const PULL_INTERVAL: Duration = ms(200);
/// The most entries in one response.
const PAGE: usize = 10;
/// The number of appended records after which the log is rewritten.
const CHECKPOINT_AFTER: usize = 64;
const KEYS: u64 = 48;
const WRITES: u64 = 24;

/// A number for each server.
type Vector = [u64; SERVERS];

/// Of two entries for one key, the greater wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Entry {
    key: u64,
    version: u64,
    /// The server that accepted the write, and the serial that it had there.
    origin: u64,
    origin_serial: u64,
    value: u64,
}

impl Entry {
    fn words(self) -> [u64; 5] {
        [self.key, self.version, self.origin, self.origin_serial, self.value]
    }

    fn record(self, serial: u64) -> Vec<u64> {
        [&[ENTRY, serial][..], &self.words()].concat()
    }

    fn parse(words: &[u64]) -> impl Iterator<Item = Entry> {
        let entry = |&[key, version, origin, origin_serial, value]: &[u64; 5]| Entry {
            key,
            version,
            origin,
            origin_serial,
            value,
        };
        words.as_chunks().0.iter().map(entry)
    }
}

#[derive(Default)]
struct Directory {
    me: usize,
    /// Each change on this server, whether written or pulled, takes the next serial.
    serial: u64,
    entries: BTreeMap<u64, (u64, Entry)>,
    /// The serial of each partner up to which its changes have been pulled.
    marks: Vector,
    /// The serial of each origin up to which its writes have arrived, through any partner.
    vector: Vector,
}

impl Directory {
    fn apply(&mut self, record: &[u64]) {
        match *record {
            [ENTRY, serial, ref words @ ..] => {
                self.serial = self.serial.max(serial);
                self.entries.extend(Entry::parse(words).map(|entry| (entry.key, (serial, entry))));
            }
            [PROGRESS, partner, mark, ref vector @ ..] => {
                self.marks[partner as usize] = mark;
                self.vector.copy_from_slice(vector);
            }
            _ => {}
        }
    }

    fn get(&self, key: u64) -> Option<Entry> {
        self.entries.get(&key).map(|(_, entry)| *entry)
    }

    fn with_own_serial(&self, mut vector: Vector) -> Vector {
        vector[self.me] = self.serial;
        vector
    }

    /// The changes after the mark, without those that the puller has from another partner.
    fn page(&self, mark: u64, known: &[u64]) -> Vec<u64> {
        let is_news = |&(serial, entry): &(u64, Entry)| {
            serial > mark && entry.origin_serial > known[entry.origin as usize]
        };
        let mut changes: Vec<_> = self.entries.values().copied().filter(is_news).collect();
        changes.sort();
        let has_more = changes.len() > PAGE;
        changes.truncate(PAGE);
        let mut response = vec![has_more.into(), if has_more { changes[PAGE - 1].0 } else { self.serial }];
        response.extend(self.with_own_serial(self.vector));
        response.extend(changes.iter().flat_map(|(_, entry)| entry.words()));
        response
    }

    fn dump(&self) -> Vec<u64> {
        let entries = self.entries.values().flat_map(|(_, entry)| entry.words());
        self.with_own_serial(self.marks).into_iter().chain(entries).collect()
    }

    fn snapshot(&self) -> String {
        let entries = self.entries.values().map(|(serial, entry)| entry.record(*serial));
        let marks = (0..SERVERS).map(|partner| progress(partner, self.marks[partner], self.vector));
        entries.chain(marks).map(|record| encode(&record)).collect()
    }
}

fn progress(partner: usize, mark: u64, vector: Vector) -> Vec<u64> {
    [&[PROGRESS, partner as u64, mark][..], &vector].concat()
}

struct Log {
    file: File,
    appended: usize,
}

impl Log {
    /// Replaces the log with a snapshot.
    async fn checkpoint(bug: &str, snapshot: &str) -> io::Result<Log> {
        let mut file = match bug {
            "b3" => OpenOptions::new().create(true).append(true).open("/log.new").await?,
            _ => File::create("/log.new").await?,
        };
        append(&mut file, snapshot).await?;
        fs::rename("/log.new", "/log").await?;
        File::open("/").await?.sync_all().await?;
        Ok(Log { file, appended: 0 })
    }
}

struct Server {
    bug: &'static str,
    /// Held throughout each change. It is empty after an error of the disk.
    log: Mutex<Option<Log>>,
    directory: Mutex<Directory>,
}

impl Server {
    async fn recover(bug: &'static str, me: usize) -> io::Result<Server> {
        let (file, records, length) = open_log("/log").await?;
        let mut directory = Directory { me, ..Default::default() };
        records.iter().for_each(|record| directory.apply(record));
        // What was read may be only in the page cache, or end in a torn record.
        let log = if bug == "b2" && file.metadata().await?.len() == length {
            Log { file, appended: records.len().saturating_sub(directory.entries.len()) }
        } else {
            Log::checkpoint(bug, &directory.snapshot()).await?
        };
        Ok(Server { bug, log: Mutex::new(Some(log)), directory: Mutex::new(directory) })
    }

    async fn publish(&self, records: &[Vec<u64>]) {
        let mut directory = self.directory.lock().await;
        records.iter().for_each(|record| directory.apply(record));
    }

    async fn commit(&self, slot: &mut Option<Log>, records: &[Vec<u64>]) -> io::Result<()> {
        let mut log = slot.take().ok_or_else(|| io::Error::other("the disk has failed"))?;
        append(&mut log.file, &records.iter().map(|record| encode(record)).collect::<String>()).await?;
        self.publish(records).await;
        log.appended += records.len();
        if log.appended >= CHECKPOINT_AFTER {
            let snapshot = self.directory.lock().await.snapshot();
            log = Log::checkpoint(self.bug, &snapshot).await?;
        }
        *slot = Some(log);
        Ok(())
    }

    async fn write(&self, key: u64, value: u64) -> io::Result<Entry> {
        let mut log = self.log.lock().await;
        let directory = self.directory.lock().await;
        let version = directory.get(key).map_or(1, |entry| entry.version + 1);
        let entry =
            Entry { key, version, origin: directory.me as u64, origin_serial: directory.serial + 1, value };
        drop(directory);
        self.commit(&mut log, &[entry.record(entry.origin_serial)]).await?;
        Ok(entry)
    }

    /// Stores a page from a partner, and returns whether more follow.
    async fn absorb(&self, partner: usize, page: &[u64]) -> io::Result<bool> {
        let (has_more, mark, (theirs, entries)) = (page[0] == 1, page[1], page[2..].split_at(SERVERS));
        let mut log = self.log.lock().await;
        let directory = self.directory.lock().await;
        let winners = Entry::parse(entries).filter(|entry| Some(*entry) > directory.get(entry.key));
        let mut records: Vec<_> =
            winners.zip(directory.serial + 1..).map(|(entry, serial)| entry.record(serial)).collect();
        let mut vector = directory.vector;
        if !has_more || self.bug == "b1" {
            vector = std::array::from_fn(|origin| vector[origin].max(theirs[origin]));
        }
        if (mark, vector) != (directory.marks[partner], directory.vector) {
            records.push(progress(partner, mark, vector));
        }
        drop(directory);
        if !records.is_empty() {
            self.commit(&mut log, &records).await?;
        }
        Ok(has_more)
    }

    async fn pull(self: Arc<Self>, partner: usize) -> io::Result<()> {
        let pool = Pool::new(ADDRESSES[partner]);
        loop {
            let directory = self.directory.lock().await;
            let known = directory.with_own_serial(directory.vector);
            drop(directory);
            let mut has_more = true;
            while has_more {
                let mark = self.directory.lock().await.marks[partner];
                let page = pool.call(&[&[PULL, mark][..], &known].concat()).await;
                has_more = self.absorb(partner, &page).await?;
            }
            sleep(PULL_INTERVAL).await;
        }
    }

    async fn handle(self: Arc<Self>, request: Vec<u64>) -> io::Result<Vec<u64>> {
        match request[..] {
            [WRITE, key, value] => Ok(self.write(key, value).await?.words().to_vec()),
            [PULL, mark, ref known @ ..] => Ok(self.directory.lock().await.page(mark, known)),
            [DUMP] => Ok(self.directory.lock().await.dump()),
            _ => Ok(Vec::new()),
        }
    }
}

async fn server(bug: &'static str, me: usize) -> sim::Result {
    let server = Arc::new(Server::recover(bug, me).await?);
    let mut tasks = JoinSet::new();
    for partner in (0..SERVERS).filter(|partner| *partner != me) {
        tasks.spawn(server.clone().pull(partner));
    }
    tasks.spawn(serve(move |request| server.clone().handle(request)));
    while let Some(ended) = tasks.join_next().await {
        ended??;
    }
    Ok(())
}

/// Writes to one server, and returns the acknowledged entries. A retry is a write of its own.
async fn administrator(site: usize) -> Vec<Entry> {
    let (pool, mut written) = (Pool::new(ADDRESSES[site]), Vec::new());
    for turn in 0..WRITES {
        let value = turn * SERVERS as u64 + site as u64;
        let mix = value * 137 % 251;
        sleep(ms(50 + mix)).await;
        written.extend(Entry::parse(&pool.call(&[WRITE, mix % KEYS, value]).await));
    }
    written
}

/// Waits until every server has pulled all changes of the others, and returns the entries of each.
async fn settled() -> Vec<Vec<Entry>> {
    let (pools, mut previous) = (ADDRESSES.map(Pool::new), Vec::new());
    loop {
        let mut dumps = Vec::new();
        for pool in &pools {
            dumps.push(pool.call(&[DUMP]).await);
        }
        // Two equal rounds show the servers as they were at one instant.
        if dumps == previous && dumps.iter().all(|dump| dump[..SERVERS] == dumps[0][..SERVERS]) {
            return dumps.iter().map(|dump| Entry::parse(&dump[SERVERS..]).collect()).collect();
        }
        previous = dumps;
        sleep(PULL_INTERVAL).await;
    }
}

async fn office() -> sim::Result {
    let administrators: JoinSet<_> = (0..SERVERS).map(administrator).collect();
    let written = administrators.join_all().await.concat();
    let copies = settled().await;
    assert!(copies.iter().all(|copy| *copy == copies[0]), "replication has ended, but the servers differ");
    for entry in written {
        let is_kept = copies[0].iter().any(|kept| kept.key == entry.key && *kept >= entry);
        assert!(is_kept, "an acknowledged write is lost");
    }
    Ok(())
}

/// The servers must survive both a kill and a power loss.
const FAULTS: &str = r#"faults=[
    (when: At("50ms"), target: Nodes(["lima"]), fault: Crash(KeepAll), duration: "10ms"),
    (when: At("50ms"), target: Nodes(["pune"]), fault: Crash(Torn), duration: "10ms"),
]"#;

fn main() {
    hunted::main(|bug| {
        let test = Test::new(move |sim| {
            for (me, name) in NAMES.into_iter().enumerate() {
                sim.host(name, move || server(bug, me));
            }
            sim.client("office", office());
        });
        test.set(FAULTS)
    });
}
