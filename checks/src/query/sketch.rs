//! Judges a small history of reads and writes that somebody drew as bars, for the player's playground.

use serde::{Deserialize, Serialize};
use sim_core::{Answer, Call, Entry, History, Key, Operation, Outcome, Time, Value};

use super::dispatch::Level;
use super::each_model::order_of;
use crate::consistency::linearizability::{self, Model, Options};
use crate::consistency::weak::{isolation, sequential};
use crate::verdict::Verdict;

/// Maximum number of bars. With so few, every search finishes.
const BARS_MAX: usize = 12;

const MODELS: [(SketchModel, Level); 4] = [
    (SketchModel::Linearizable, Level::Linearizable),
    (SketchModel::Sequential, Level::Sequential),
    (SketchModel::Causal, Level::Isolation(isolation::Level::Causal)),
    (SketchModel::CausalMemory, Level::CausalMemory),
];

/// A read or a write that succeeded. A bar precedes those that start at its end or later.
#[derive(Clone, Copy, Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Bar {
    client: u8,
    is_write: bool,
    key: u8,
    /// `None` is nil, the initial value.
    value: Option<u8>,
    start: u8,
    end: u8,
}

/// One model's verdict on the bars.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SketchVerdict {
    model: SketchModel,
    verdict: SketchResult,
    /// Indexes of bars: the order that shows a pass, or a minimal counterexample.
    bars: Vec<usize>,
}

#[derive(Clone, Copy, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "kebab-case")]
enum SketchModel {
    Linearizable,
    Sequential,
    Causal,
    CausalMemory,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "lowercase")]
enum SketchResult {
    Pass,
    Fail,
    Unknown,
}

/// Judges bars by linearizability, sequential consistency, causal convergence and causal memory.
///
/// # Errors
/// There are too many bars, or no clients could have produced them.
pub fn judge_sketch(bars: &[Bar]) -> Result<Vec<SketchVerdict>, String> {
    if bars.len() > BARS_MAX {
        return Err(format!("the playground takes {BARS_MAX} operations; use `squall check` for more"));
    }
    for (index, bar) in bars.iter().enumerate() {
        if bar.start >= bar.end {
            return Err("an operation must end after it starts".into());
        }
        if bars[..index]
            .iter()
            .any(|own| own.client == bar.client && own.start < bar.end && bar.start < own.end)
        {
            return Err(format!("two operations of c{} overlap; a client does one at a time", bar.client));
        }
    }
    let starting = |start| (0..bars.len()).filter(move |index| bars[*index].start == start);
    let all: Vec<usize> = (0..=u8::MAX).flat_map(starting).collect();
    let history = history_of(bars, &all);
    let judge = |(model, level)| {
        let (verdict, bars) = match check(&history, level) {
            Verdict::Pass => {
                let order = order_of(&history, Model::KeyValue, level, &Options::default());
                let entries = order.iter().flat_map(|order| &order.operations);
                (SketchResult::Pass, entries.map(|(entry, _)| all[*entry]).collect())
            }
            Verdict::Fail(_) => (SketchResult::Fail, counterexample(bars, all.clone(), level)),
            Verdict::Unknown(_) => (SketchResult::Unknown, Vec::new()),
        };
        SketchVerdict { model, verdict, bars }
    };
    Ok(MODELS.into_iter().map(judge).collect())
}

fn check(history: &History, level: Level) -> Verdict {
    match level {
        Level::Isolation(_) => sequential::check_causal(history, Model::KeyValue, &Options::default()),
        Level::CausalMemory => sequential::check_causal_memory(history, Model::KeyValue, &Options::default()),
        Level::Sequential => sequential::check_model(history, Model::KeyValue, &Options::default()),
        _ => linearizability::check(history, Model::KeyValue, &Options::default()),
    }
}

/// Removes bars while the others still fail. A write stays as long as a read returns its value.
fn counterexample(bars: &[Bar], mut kept: Vec<usize>, level: Level) -> Vec<usize> {
    for is_write in [false, true] {
        for (index, bar) in bars.iter().enumerate().rev().filter(|(_, bar)| bar.is_write == is_write) {
            let reads_it = |other: &Bar| !other.is_write && (other.key, other.value) == (bar.key, bar.value);
            let is_needed = is_write && kept.iter().any(|other| reads_it(&bars[*other]));
            let rest: Vec<usize> = kept.iter().copied().filter(|other| *other != index).collect();
            if !is_needed && check(&history_of(bars, &rest), level).is_fail() {
                kept = rest;
            }
        }
    }
    kept
}

/// Builds the history of the bars `kept`, which are in the order of their starts.
fn history_of(bars: &[Bar], kept: &[usize]) -> History {
    let ends = |index: usize| [(bars[index].start, true, index), (bars[index].end, false, index)];
    let position =
        |end| kept.iter().flat_map(|index| ends(*index)).filter(|other| *other < end).count() as u64;
    let entry = |index: &usize| {
        let (bar, [invoked, completed]) = (bars[*index], ends(*index).map(position));
        let value = bar.value.map_or(Value::Nil, |value| Value::Int(value.into()));
        let (call, result) =
            if bar.is_write { (Call::Write(value), Value::Nil) } else { (Call::Read, value) };
        Entry {
            process: bar.client.into(),
            operation: Operation { key: Some(Key(bar.key.into())), call },
            invoked: Time(invoked),
            invoked_index: invoked,
            completed: Time(completed),
            completed_index: completed,
            outcome: Outcome::Ok(Answer::Value(result)),
            attempts: 1,
            answered_by: None,
        }
    };
    History { entries: kept.iter().map(entry).collect() }
}

#[cfg(test)]
mod tests {
    use super::{Bar, SketchVerdict};

    #[test]
    fn typescript_is_current() {
        typescript::Module::default().with::<Bar>().with::<SketchVerdict>().check("sketch.ts");
    }
}
