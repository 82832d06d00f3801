//! A verdict for each consistency model that a query names, with the order that shows a pass of a small history.

use sim_core::History;

use super::Query;
use super::dispatch::{CheckTarget, Level};
use crate::consistency::linearizability::order::{self, Keeps, ORDER_MAX};
use crate::consistency::linearizability::{Model, Options, describe_entry};
use crate::consistency::transactions;
use crate::consistency::weak::isolation;
use crate::histories::ParsedHistory;
use crate::verdict::Verdict;

/// The verdict of one consistency model.
#[derive(Clone, Debug)]
pub struct ModelVerdict {
    /// The model's name, as the user wrote it.
    pub model: String,
    pub verdict: Verdict,
    /// The grounds of a pass, if the model has an order and the history is small.
    pub order: Option<Order>,
}

/// An order that shows that a model holds.
#[derive(Clone, Debug)]
pub struct Order {
    /// Whether it orders only the writes. A read then returns the last of those that happened before it.
    pub is_of_writes: bool,
    /// Each operation's index in the history, and its description.
    pub operations: Vec<(usize, String)>,
}

/// Judges a history by each model that `query` names. `overall` is the verdict of the whole query.
#[must_use]
pub fn each_model(query: &Query, foreign: &ParsedHistory, overall: &Verdict) -> Vec<ModelVerdict> {
    let mut all: Vec<ModelVerdict> = Vec::new();
    for (index, name) in query.asked.iter().enumerate() {
        if all.iter().any(|known| known.model == *name) {
            continue;
        }
        let (subject, is_whole) = match &query.subject {
            CheckTarget::Objects(model, levels) => {
                (CheckTarget::Objects(*model, vec![levels[index]]), levels.len() == 1)
            }
            CheckTarget::Transactions(options) => {
                let models = vec![options.models[index]];
                let alone = transactions::Options { models, anomalies: Vec::new(), ..options.clone() };
                (CheckTarget::Transactions(alone), options.models.len() + options.anomalies.len() == 1)
            }
            other => (other.clone(), true),
        };
        let verdict = if is_whole || *overall == Verdict::Pass {
            overall.clone()
        } else {
            let pending = Query { subject: subject.clone(), ..query.clone() }.ask(foreign);
            // The whole query has already searched for the witness of the first failure.
            let is_known = overall.is_fail() && !all.iter().any(|known| known.verdict.is_fail());
            if is_known && pending.needs_search() { overall.clone() } else { pending.answer().verdict }
        };
        let order = match (subject, &verdict) {
            (CheckTarget::Objects(model, levels), Verdict::Pass) => {
                order_of(&foreign.history, model, levels[0], &query.options(foreign))
            }
            _ => None,
        };
        all.push(ModelVerdict { model: name.clone(), verdict, order });
    }
    all
}

pub(super) fn order_of(history: &History, model: Model, level: Level, options: &Options) -> Option<Order> {
    let find = |keeps| order::find(history, model, options, keeps);
    let sequential = || find(Keeps::RealTime).or_else(|| find(Keeps::ProcessOrder));
    let (entries, is_of_writes) = match level {
        Level::Linearizable => (find(Keeps::RealTime)?, false),
        Level::Sequential => (sequential()?, false),
        Level::Isolation(isolation::Level::Causal) if history.entries.len() <= ORDER_MAX => {
            let mut order = isolation::causal_write_order(history, &options.initial).or_else(sequential)?;
            order.retain(|entry| !history.entries[*entry].operation.call.is_read_only());
            (order, true)
        }
        _ => return None,
    };
    let described = |entry| (entry, describe_entry(history, entry, model, options));
    Some(Order { is_of_writes, operations: entries.into_iter().map(described).collect() })
}
