//! Checks Maelstrom's stateless workloads: an echo returns its payload, and generated IDs are unique.
//!
//! Only successful operations count. A timeout affects availability but is not a wrong reply.

use sim_core::{History, Value};

use crate::histories::Method;
use crate::intern::Table;
use crate::verdict::{Verdict, Witness};

/// Checks that every reply is the request's payload, or a map with that payload as its `:echo`.
pub(crate) fn echo(history: &History) -> Verdict {
    for (index, entry) in history.entries.iter().enumerate() {
        let (Some((_, payload)), Some(reply)) = (Method::of(&entry.operation.call), entry.value()) else {
            continue;
        };
        // A history represents a map as a list of pairs.
        let field = Value::List(vec![Value::Text("echo".into()), payload.clone()]);
        if reply != payload && !matches!(reply, Value::List(fields) if fields.contains(&field)) {
            return Verdict::Fail(Box::new(Witness {
                anomaly: "wrong echo".to_owned(),
                headline: format!("the reply to {payload} does not echo it"),
                story: vec![format!("Operation {index} (process {}) received {reply}.", entry.process)],
                entries: vec![index],
                edges: Vec::new(),
            }));
        }
    }
    Verdict::Pass
}

/// Checks that no two operations received the same ID.
pub(crate) fn unique_ids(history: &History) -> Verdict {
    let mut receivers: Table<_, Vec<usize>> = Table::default();
    for (index, entry) in history.entries.iter().enumerate() {
        if let Some(id) = entry.value() {
            receivers.entry((entry.operation.key, id)).or_default().push(index);
        }
    }
    let mut duplicates = receivers.iter().filter(|(_, operations)| operations.len() > 1);
    let Some(((_, id), operations)) = duplicates.next() else { return Verdict::Pass };
    let line = |&index: &usize| {
        format!("Operation {index} (process {}) received {id}.", history.entries[index].process)
    };
    let mut story: Vec<String> = operations[..2].iter().map(line).collect();
    story.push(format!("Duplicated IDs: {} of {}.", 1 + duplicates.count(), receivers.len()));
    Verdict::Fail(Box::new(Witness {
        anomaly: "duplicate ID".to_owned(),
        headline: format!("{} operations received the ID {id}", operations.len()),
        story,
        entries: operations[..2].to_vec(),
        edges: Vec::new(),
    }))
}
