//! Transfers between two banks, by two-phase commit with presumed abort. Both apply each, or neither does.

mod plumbing;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;
use std::time::Duration;

use plumbing::{Pool, append, encode, ms, open_log, serve};
use squall_tokio::fs::File;
use squall_tokio::sim::{self, Test};
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep, timeout};

/// `[TRANSFER, payer's bank, payer, payee, amount]` returns the transaction if it commits, or else nothing.
const TRANSFER: u64 = 0;
/// `[INQUIRE, transaction]` returns its state.
const INQUIRE: u64 = 1;
/// `[PREPARE, transaction, account, debit, credit]` returns the state of the transaction at this bank.
const PREPARE: u64 = 2;
/// `[DECIDE, transaction, state]` returns when the decision is durable.
const DECIDE: u64 = 3;
/// `[STATEMENT]` returns the sum of the balances, and then each transaction with its state.
const STATEMENT: u64 = 4;

// The states of a transaction, which are also kinds of records.
const PREPARED: u64 = 0;
const COMMITTED: u64 = 1;
const ABORTED: u64 = 2;
// The coordinator's other kinds of records.
const BOOTED: u64 = 3;
const DELIVERED: u64 = 4;

const BANKS: [&str; 2] = ["east:80", "west:80"];
const ACCOUNTS: u64 = 4;
const OPENING_BALANCE: u64 = 100;
const TRANSFERS: u64 = 15;
const VOTE_TIMEOUT: Duration = ms(1000);
/// The time after which a bank asks about a prepared transaction.
const DOUBT: Duration = ms(500);

async fn recover_log() -> io::Result<(Mutex<File>, Vec<Vec<u64>>)> {
    let (file, records, length) = open_log("/log").await?;
    file.set_len(length).await?;
    file.sync_all().await?;
    Ok((Mutex::new(file), records))
}

/// The transactions that the coordinator remembers. All others count as aborted.
#[derive(Default)]
struct Table {
    last: u64,
    voting: BTreeSet<u64>,
    /// The committed transactions, each with a bank that has not acknowledged it.
    undelivered: BTreeSet<(u64, usize)>,
}

struct Coordinator {
    bug: &'static str,
    log: Mutex<File>,
    table: Mutex<Table>,
    banks: [Pool; 2],
}

impl Coordinator {
    async fn record(&self, words: &[u64]) -> io::Result<()> {
        append(&mut *self.log.lock().await, &encode(words)).await
    }

    async fn transfer(self: Arc<Self>, changes: [[u64; 3]; 2]) -> io::Result<Vec<u64>> {
        let id = {
            let mut table = self.table.lock().await;
            let id = table.last + 1;
            table.last = id;
            table.voting.insert(id);
            id
        };
        let vote = async |bank: usize| {
            self.banks[bank].call(&[&[PREPARE, id], &changes[bank][..]].concat()).await == [PREPARED]
        };
        if timeout(VOTE_TIMEOUT, async { tokio::join!(vote(0), vote(1)) }).await != Ok((true, true)) {
            self.table.lock().await.voting.remove(&id);
            for bank in 0..BANKS.len() {
                let this = self.clone();
                // A bank that misses this will ask.
                tokio::spawn(
                    async move { timeout(DOUBT, this.banks[bank].call(&[DECIDE, id, ABORTED])).await },
                );
            }
            return Ok(Vec::new());
        }
        if self.bug == "b1" {
            self.table.lock().await.voting.remove(&id);
        }
        self.record(&[COMMITTED, id]).await?;
        let mut table = self.table.lock().await;
        table.voting.remove(&id);
        for bank in 0..BANKS.len() {
            table.undelivered.insert((id, bank));
            tokio::spawn(self.clone().deliver(id, bank));
        }
        Ok(vec![id])
    }

    async fn deliver(self: Arc<Self>, id: u64, bank: usize) -> io::Result<()> {
        self.banks[bank].call(&[DECIDE, id, COMMITTED]).await;
        self.record(&[DELIVERED, id, bank as u64]).await?;
        self.table.lock().await.undelivered.remove(&(id, bank));
        Ok(())
    }

    async fn handle(self: Arc<Self>, request: Vec<u64>) -> io::Result<Vec<u64>> {
        match request[..] {
            [TRANSFER, bank, payer, payee, amount] => {
                let mut changes = [[payer, amount, 0], [payee, 0, amount]];
                changes.rotate_left(bank as usize);
                self.transfer(changes).await
            }
            [INQUIRE, id] => {
                let table = self.table.lock().await;
                let presumed = if table.voting.contains(&id) { PREPARED } else { ABORTED };
                let is_committed = table.undelivered.iter().any(|(other, _)| *other == id);
                Ok(vec![if is_committed { COMMITTED } else { presumed }])
            }
            _ => Ok(Vec::new()),
        }
    }
}

async fn coordinator(bug: &'static str) -> sim::Result {
    let (log, records) = recover_log().await?;
    let (mut table, mut boots) = (Table::default(), 0);
    for record in records {
        match record[..] {
            [COMMITTED, id] => table.undelivered.extend([(id, 0), (id, 1)]),
            [DELIVERED, id, _] if bug == "b3" => table.undelivered.retain(|(other, _)| *other != id),
            [DELIVERED, id, bank] => drop(table.undelivered.remove(&(id, bank as usize))),
            _ => boots += 1,
        }
    }
    // The log lacks the transactions that did not commit, so each process has its own range of numbers.
    table.last = boots << 32;
    let undelivered = table.undelivered.clone();
    let this = Arc::new(Coordinator { bug, log, table: Mutex::new(table), banks: BANKS.map(Pool::new) });
    this.record(&[BOOTED]).await?;
    for (id, bank) in undelivered {
        tokio::spawn(this.clone().deliver(id, bank));
    }
    Ok(serve(move |request| this.clone().handle(request)).await?)
}

/// A change that waits for the coordinator's decision.
struct Intent {
    account: u64,
    balance: u64,
    since: Instant,
}

#[derive(Default)]
struct Book {
    balances: BTreeMap<u64, u64>,
    locked: BTreeSet<u64>,
    intents: BTreeMap<u64, Intent>,
    states: BTreeMap<u64, u64>,
}

impl Book {
    fn apply(&mut self, record: &[u64]) {
        let (state, id) = (record[0], record[1]);
        self.states.insert(id, state);
        if let [PREPARED, _, account, balance] = *record {
            self.locked.insert(account);
            self.intents.insert(id, Intent { account, balance, since: Instant::now() });
        } else if let Some(Intent { account, balance, .. }) = self.intents.remove(&id) {
            self.locked.remove(&account);
            if state == COMMITTED {
                self.balances.insert(account, balance);
            }
        }
    }
}

struct Bank {
    bug: &'static str,
    log: Mutex<File>,
    book: Mutex<Book>,
}

impl Bank {
    async fn prepare(&self, id: u64, account: u64, debit: u64, credit: u64) -> io::Result<u64> {
        let mut book = self.book.lock().await;
        if !book.states.contains_key(&id) {
            let record = match (book.balances[&account] + credit).checked_sub(debit) {
                Some(balance) if !book.locked.contains(&account) => vec![PREPARED, id, account, balance],
                _ => vec![ABORTED, id],
            };
            append(&mut *self.log.lock().await, &encode(&record)).await?;
            book.apply(&record);
        }
        Ok(book.states[&id])
    }

    async fn decide(&self, id: u64, state: u64) -> io::Result<()> {
        let mut book = self.book.lock().await;
        if !book.intents.contains_key(&id) {
            return Ok(());
        }
        let mut log = self.log.lock().await;
        book.apply(&[state, id]);
        if self.bug == "b2" {
            drop(book);
        }
        append(&mut log, &encode(&[state, id])).await
    }

    /// Asks the coordinator about the transactions that are in doubt.
    async fn resolve(&self) -> io::Result<()> {
        let pool = Pool::new("coordinator:80");
        loop {
            sleep(DOUBT / 2).await;
            let book = self.book.lock().await;
            let old = book.intents.iter().filter(|(_, intent)| intent.since.elapsed() >= DOUBT);
            let doubtful: Vec<u64> = old.map(|(id, _)| *id).collect();
            drop(book);
            for id in doubtful {
                if let [state @ (COMMITTED | ABORTED)] = pool.call(&[INQUIRE, id]).await[..] {
                    self.decide(id, state).await?;
                }
            }
        }
    }

    async fn handle(self: Arc<Self>, request: Vec<u64>) -> io::Result<Vec<u64>> {
        match request[..] {
            [PREPARE, id, account, debit, credit] => {
                Ok(vec![self.prepare(id, account, debit, credit).await?])
            }
            [DECIDE, id, state] => self.decide(id, state).await.map(|()| Vec::new()),
            [STATEMENT] => {
                let book = self.book.lock().await;
                let states = book.states.iter().flat_map(|(id, state)| [*id, *state]);
                Ok([book.balances.values().sum()].into_iter().chain(states).collect())
            }
            _ => Ok(Vec::new()),
        }
    }
}

async fn bank(bug: &'static str) -> sim::Result {
    let (log, records) = recover_log().await?;
    let balances = (0..ACCOUNTS).map(|account| (account, OPENING_BALANCE)).collect();
    let mut book = Book { balances, ..Default::default() };
    records.iter().for_each(|record| book.apply(record));
    let bank = Arc::new(Bank { bug, log, book: Mutex::new(book) });
    let served = bank.clone();
    tokio::try_join!(bank.resolve(), serve(move |request| served.clone().handle(request)))?;
    Ok(())
}

/// Orders transfers, and returns those that have committed. A retry is a transfer of its own.
async fn teller(number: u64) -> Vec<u64> {
    let (pool, mut committed) = (Pool::new("coordinator:80"), Vec::new());
    for turn in 0..TRANSFERS {
        let mix = (turn * 137 + number * 71) % 251;
        sleep(ms(50 + mix)).await;
        let order = [TRANSFER, turn % 2, mix % ACCOUNTS, mix / 7 % ACCOUNTS, 1 + mix % 30];
        committed.extend(pool.call(&order).await);
    }
    committed
}

/// Returns the money in a bank, and the state of each transaction.
async fn statement(bank: &Pool) -> (u64, BTreeMap<u64, u64>) {
    let words = bank.call(&[STATEMENT]).await;
    (words[0], words[1..].chunks(2).map(|pair| (pair[0], pair[1])).collect())
}

async fn office() -> sim::Result {
    let (first, second) = tokio::join!(teller(0), teller(1));
    let banks = BANKS.map(Pool::new);
    loop {
        let ((east_sum, east), (west_sum, west)) = (statement(&banks[0]).await, statement(&banks[1]).await);
        let committed = east.iter().chain(&west).filter(|(_, state)| **state == COMMITTED).map(|(id, _)| id);
        let mut is_settled = east.values().chain(west.values()).all(|state| *state != PREPARED);
        for id in committed.chain(&first).chain(&second) {
            let states = [east.get(id), west.get(id)];
            assert!(!states.contains(&Some(&ABORTED)), "a bank has aborted a committed transfer");
            is_settled &= states == [Some(&COMMITTED); 2];
        }
        if is_settled {
            assert_eq!(east_sum + west_sum, 2 * ACCOUNTS * OPENING_BALANCE, "the sum of money has changed");
            return Ok(());
        }
        sleep(ms(200)).await;
    }
}

fn main() {
    hunted::main(|bug| {
        Test::new(move |sim| {
            sim.host("coordinator", move || coordinator(bug));
            sim.host("east", move || bank(bug));
            sim.host("west", move || bank(bug));
            sim.client("office", office());
        })
    });
}
