//! Jepsen's bank workload: transfers between accounts, whose total every read must show.

use checks::properties::custom::{Check, Finished};
use checks::query::{Bounds, QueryArgs};
use checks::verdict::{self, DetailedVerdict};
use serde::{Deserialize, Serialize};
use sim_core::clients::Refiner;
use sim_core::{Call, Describe, Entry, Operation, Rng, Value};

pub(crate) const ACCOUNTS: i64 = 8;
/// The first balance of each account.
pub(crate) const BALANCE: i64 = 100;
const AMOUNT_MAX: u64 = 5;

/// Every read of the workload `Bank` shows all 8 accounts with a total of 800. An account may be overdrawn.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Bank {}

impl Check for Bank {
    const NAME: &'static str = "Bank";
    const SUMMARY: &'static str = "transfers between a server's accounts keep their total";

    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        let bounds = Bounds { total: Some(ACCOUNTS * BALANCE), negative: true, ..Bounds::default() };
        let verdict = programs::checks::ask(
            run.record,
            &QueryArgs { model: "bank", bounds, ..QueryArgs::default() },
            |_| {},
        );
        verdict::told(verdict, &format!("every read has the total {}", ACCOUNTS * BALANCE))
    }
}

/// Gives each transfer its source, target and amount. Other operations stay as they are drawn.
pub(crate) struct Transfers;

impl Refiner for Transfers {
    fn refine(&mut self, drawn: Operation, _: usize, _: &[Entry], rng: &mut Rng) -> Operation {
        if !matches!(drawn.call, Call::Invoke { method: 0, .. }) {
            return drawn;
        }
        let accounts = ACCOUNTS.cast_unsigned();
        let source = rng.below(accounts);
        let parts = [source, (source + 1 + rng.below(accounts - 1)) % accounts, 1 + rng.below(AMOUNT_MAX)];
        let payload = Value::List(parts.map(|part| Value::Int(part.cast_signed())).into());
        Operation { key: None, call: Call::Invoke { method: 0, payload } }
    }
}
