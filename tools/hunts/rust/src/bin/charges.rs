//! Shops charge cards through pooled connections, and retry with idempotency keys. Each order is charged once.

mod plumbing;

use std::io;
use std::sync::Arc;

use plumbing::{Pool, append, encode, ms, open_log, serve};
use squall_tokio::fs::File;
use squall_tokio::sim::{self, Test};
use tokio::sync::Mutex;
use tokio::time::sleep;

/// `[CHARGE, shop, key]` returns the number of a receipt.
const CHARGE: u64 = 0;
/// `[STATEMENT, shop]` returns the key and the receipt of each of the shop's charges.
const STATEMENT: u64 = 1;
const ORDERS: u64 = 15;

struct Ledger {
    file: File,
    /// The shop and the key of each charge. Its position is its receipt.
    charges: Vec<Vec<u64>>,
}

impl Ledger {
    async fn recover(bug: &str) -> io::Result<Ledger> {
        let (file, charges, length) = open_log("/ledger").await?;
        let is_torn = file.metadata().await?.len() > length;
        if is_torn {
            file.set_len(length).await?;
        }
        // After a kill, the last record may be only in the page cache.
        if is_torn || bug != "trusts-page-cache" {
            file.sync_all().await?;
        }
        Ok(Ledger { file, charges })
    }

    fn receipt(&self, order: &[u64]) -> Option<u64> {
        self.charges.iter().position(|charge| charge == order).map(|position| position as u64)
    }

    fn statement(&self, shop: u64) -> Vec<u64> {
        let own = self.charges.iter().zip(0..).filter(|(charge, _)| charge[0] == shop);
        own.flat_map(|(charge, receipt)| [charge[1], receipt]).collect()
    }
}

async fn charge(ledger: &Mutex<Ledger>, order: &[u64], bug: &str) -> io::Result<u64> {
    if let Some(receipt) = ledger.lock().await.receipt(order) {
        return Ok(receipt);
    }
    // The check for fraud runs without the lock.
    sleep(ms(10)).await;
    let mut ledger = ledger.lock().await;
    if bug != "checks-key-once"
        && let Some(receipt) = ledger.receipt(order)
    {
        return Ok(receipt);
    }
    append(&mut ledger.file, &encode(order)).await?;
    ledger.charges.push(order.to_vec());
    Ok(ledger.charges.len() as u64 - 1)
}

async fn handle(ledger: Arc<Mutex<Ledger>>, request: Vec<u64>, bug: &str) -> io::Result<Vec<u64>> {
    match request[..] {
        [CHARGE, shop, key] => Ok(vec![charge(&ledger, &[shop, key], bug).await?]),
        [STATEMENT, shop] => Ok(ledger.lock().await.statement(shop)),
        _ => Ok(Vec::new()),
    }
}

async fn bank(bug: &'static str) -> sim::Result {
    let ledger = Arc::new(Mutex::new(Ledger::recover(bug).await?));
    Ok(serve(move |request| handle(ledger.clone(), request, bug)).await?)
}

/// Charges one order after another, and returns each key with its receipt.
async fn till(pool: &Pool, shop: u64, first_key: u64) -> Vec<Vec<u64>> {
    let mut receipts = Vec::new();
    for key in first_key..first_key + ORDERS {
        sleep(ms(50 + (key * 137 + shop * 71) % 300)).await;
        receipts.push([vec![key], pool.call(&[CHARGE, shop, key]).await].concat());
    }
    receipts
}

async fn shop(number: u64, bug: &'static str) -> sim::Result {
    let mut pool = Pool::new("bank:80");
    pool.keeps_timed_out = bug == "pools-timed-out-connection";
    let (first, second) = tokio::join!(till(&pool, number, 0), till(&pool, number, ORDERS));
    let statement = pool.call(&[STATEMENT, number]).await;
    let mut charged: Vec<_> = statement.chunks(2).map(<[u64]>::to_vec).collect();
    charged.sort();
    assert_eq!(charged, [first, second].concat(), "the statement differs from the receipts");
    Ok(())
}

fn main() {
    hunted::main(|bug| {
        Test::new(move |sim| {
            sim.host("bank", move || bank(bug));
            sim.client("bakery", shop(0, bug));
            sim.client("florist", shop(1, bug));
        })
    });
}
