//! The text and the JSON of the verdict of each consistency model that the user named.

use checks::query::QueryResult;
use checks::query::each_model::ModelVerdict;
use checks::verdict::Verdict;
use serde_json::{Value, json};

/// Formats a model's verdict with its grounds. The grounds of `overall` are already printed.
pub(super) fn text(ModelVerdict { model, verdict, order }: &ModelVerdict, overall: &Verdict) -> String {
    let mut text = format!("  {model}: {}", verdict.word().to_uppercase());
    if let Some(order) = order.as_ref().filter(|order| !order.operations.is_empty()) {
        text += if order.is_of_writes { ", with the writes in this order:" } else { ", in this order:" };
        for (number, (_, operation)) in (1..).zip(&order.operations) {
            text += &format!("\n    {number}. {operation}");
        }
    } else if verdict != overall {
        for line in QueryResult::from(verdict.clone()).to_string().lines() {
            text += &format!("\n  {line}");
        }
    } else if *verdict != Verdict::Pass {
        text += ", as explained above";
    }
    files::abridged_lines(&(text + "\n"))
}

pub(super) fn document(ModelVerdict { model, verdict, order }: &ModelVerdict) -> Value {
    let mut document = json!({ "model": model, "verdict": verdict.word() });
    add_grounds(&mut document, verdict);
    if let Some(order) = order {
        let key = if order.is_of_writes { "write_order" } else { "order" };
        document[key] = order.operations.iter().map(|(entry, _)| *entry).collect();
    }
    document
}

/// Adds the witness of a failure, or the reason for an unknown verdict.
pub(super) fn add_grounds(document: &mut Value, verdict: &Verdict) {
    match verdict {
        Verdict::Pass => {}
        Verdict::Unknown(reason) => document["reason"] = json!(reason),
        Verdict::Fail(witness) => document["witness"] = json!(witness),
    }
}
