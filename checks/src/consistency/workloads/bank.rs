//! Checks the bank workload, in which clients transfer money between accounts. Under snapshot isolation or stronger,
//! every read of all accounts must sum to the same total.
//!
//! Individual transfers are not checked.

use std::collections::BTreeSet;

use sim_core::{Answer, Call, Entry, History, Key, MicroOp, Outcome, Value};

use crate::histories::as_written;
use crate::histories::key_names::NamedHistory;
use crate::verdict::{Verdict, Witness};

/// The accounts of a bank workload and their invariants.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bank {
    pub accounts: Vec<Key>,
    /// The expected sum of all balances.
    pub total: i64,
    /// Whether an account may be overdrawn.
    pub negative_allowed: bool,
}

impl Bank {
    /// Infers the bank from a history. The accounts are the keys that the history's transactions use, or else the
    /// entries of the first read that returned a list. `total` defaults to the sum of the first read of all accounts.
    /// Returns `None` if inference fails.
    #[must_use]
    pub fn of(history: &History, total: Option<i64>, negative_allowed: bool) -> Option<Bank> {
        let mut accounts: BTreeSet<Key> = BTreeSet::new();
        for entry in &history.entries {
            if let Call::Txn(steps) = &entry.operation.call {
                accounts.extend(steps.iter().map(|step| match step {
                    MicroOp::Append(key, _) | MicroOp::Write(key, _) | MicroOp::Read(key, _) => *key,
                }));
            }
        }
        let listed = history.entries.iter().find_map(|entry| match (&entry.operation.call, entry.value()) {
            (Call::Read, Some(Value::List(items))) => Some(items.len()),
            _ => None,
        });
        if accounts.is_empty() {
            accounts.extend((0..listed? as u64).map(Key));
        }
        let accounts: Vec<Key> = accounts.into_iter().collect();
        let mut bank = Bank { accounts, total: total.unwrap_or(0), negative_allowed };
        if total.is_none() {
            let mut reads =
                history.entries.iter().filter_map(|entry| balances(entry, &bank, &history.into()));
            let first = reads.find(|balances| !balances.is_empty())?;
            let amount = |(_, value): &(String, &Value)| amount(value).unwrap_or(0);
            bank.total = first.iter().map(amount).try_fold(0i64, i64::checked_add)?;
        }
        Some(bank)
    }
}

/// Returns each account's name and balance, if the operation read all accounts.
fn balances<'h>(entry: &'h Entry, bank: &Bank, named: &NamedHistory<'_>) -> Option<Vec<(String, &'h Value)>> {
    match (&entry.operation.call, &entry.outcome) {
        (Call::Txn(_), Outcome::Ok(Answer::Txn(steps))) => of_steps(steps, bank, named),
        (Call::Read, Outcome::Ok(Answer::Value(Value::List(items)))) => {
            // A map from accounts to balances is represented as a list of pairs.
            let balance = |(index, item): (usize, &'h Value)| match item {
                Value::List(pair) if pair.len() == 2 => (pair[0].to_string(), &pair[1]),
                item => (index.to_string(), item),
            };
            Some(items.iter().enumerate().map(balance).collect::<Vec<_>>())
        }
        (Call::Read, Outcome::Ok(Answer::Value(Value::Nil))) => Some(Vec::new()),
        _ => None,
    }
}

/// Parses a balance as an integer, which may be stored as text.
fn amount(balance: &Value) -> Option<i64> {
    match balance {
        Value::Int(n) => Some(*n),
        Value::Text(text) => text.trim().parse().ok(),
        _ => None,
    }
}

/// Returns true for a balance that looks like an amount but is not an integer, such as 10.5 or "10 EUR". Fractional
/// sums are inexact in most systems, so a wrong total would prove nothing.
fn is_unsupported_amount(balance: &Value) -> bool {
    let has_digit = |text: &str| text.contains(|c: char| c.is_ascii_digit());
    matches!(balance, Value::Text(text) if amount(balance).is_none() && has_digit(text))
}

/// Checks every read of all accounts: a read-only transaction over each account, or a plain read that returns a list or
/// map of balances.
#[must_use]
pub fn check<'h>(history: impl Into<NamedHistory<'h>>, bank: &Bank) -> Verdict {
    judge(history.into(), bank)
}

fn judge(named: NamedHistory<'_>, bank: &Bank) -> Verdict {
    let history = named.history;
    let all = history.entries.iter().filter_map(|entry| balances(entry, bank, &named)).flatten();
    if let Some((account, balance)) = all.into_iter().find(|(_, balance)| is_unsupported_amount(balance)) {
        return Verdict::Unknown(format!(
            "not judged: account {account} holds {}; balances have to be whole numbers, such as cents",
            as_written(balance)
        ));
    }
    let mut reads = 0;
    let mut known: Option<Vec<String>> = None;
    let mut good: Option<usize> = None;
    for (i, entry) in history.entries.iter().enumerate() {
        let Some(balances) = balances(entry, bank, &named) else { continue };
        reads += 1;
        let mut names: Vec<String> = balances.iter().map(|(name, _)| name.clone()).collect();
        names.sort();
        let others = known.get_or_insert_with(|| names.clone());
        let strange =
            names.iter().find(|name| !others.contains(name)).filter(|_| names.len() == others.len());
        let twice = names.windows(2).find(|pair| pair[0] == pair[1]);
        let misnamed = match (strange, twice) {
            (Some(name), _) => Some(format!("account {name} was read, but is absent from earlier reads")),
            (None, Some(pair)) => Some(format!("account {} appears twice in one read", pair[0])),
            (None, None) => None,
        };
        let misnamed = misnamed.map(|headline| ("wrong accounts", headline));
        if let Some((anomaly, headline)) = misnamed.or_else(|| find_violation(&balances, bank)) {
            let list: Vec<String> =
                balances.iter().map(|(name, balance)| format!("{name}: {balance}")).collect();
            let mut story = Vec::new();
            if let Some(good) = good {
                let process = history.entries[good].process;
                story.push(format!(
                    "Operation {good} (process {process}) was the last to read balances that are right."
                ));
            }
            story.push(format!(
                "Operation {i} (process {}) read the balances {}.",
                entry.process,
                list.join(", ")
            ));
            story.push(format!("Transfers keep the total, so it has to be {} at every moment.", bank.total));
            return Verdict::Fail(Box::new(Witness {
                anomaly: anomaly.to_string(),
                headline,
                story,
                entries: good.into_iter().chain([i]).collect(),
                edges: Vec::new(),
            }));
        }
        good = Some(i);
    }
    match reads {
        0 => Verdict::Unknown("no operation read all accounts".to_string()),
        _ => Verdict::Pass,
    }
}

/// Returns the balances that a read-only transaction saw, in account order, if it read every account.
fn of_steps<'h>(
    steps: &'h [MicroOp],
    bank: &Bank,
    named: &NamedHistory<'_>,
) -> Option<Vec<(String, &'h Value)>> {
    if steps.iter().any(|step| !matches!(step, MicroOp::Read(..))) {
        return None;
    }
    let of = |account: &Key| {
        steps.iter().find_map(|step| match step {
            MicroOp::Read(key, Some(value)) if key == account => Some((named.key_label(*account), value)),
            _ => None,
        })
    };
    bank.accounts.iter().map(of).collect()
}

fn find_violation(balances: &[(String, &Value)], bank: &Bank) -> Option<(&'static str, String)> {
    if balances.len() != bank.accounts.len() {
        let headline = format!("{} balances were read of {} accounts", balances.len(), bank.accounts.len());
        return Some(("wrong accounts", headline));
    }
    let mut sum: i128 = 0;
    for (account, balance) in balances {
        let Some(amount) = amount(balance) else {
            return Some((
                "missing balance",
                format!("account {account} holds {balance}, which is no amount"),
            ));
        };
        sum += i128::from(amount);
    }
    if sum != i128::from(bank.total) {
        return Some(("wrong total", format!("the accounts hold {sum} together instead of {}", bank.total)));
    }
    let debtor = balances.iter().find(|(_, balance)| amount(balance).is_some_and(|amount| amount < 0));
    match debtor {
        Some((account, balance)) if !bank.negative_allowed => {
            Some(("negative balance", format!("account {account} holds {balance}")))
        }
        _ => None,
    }
}
