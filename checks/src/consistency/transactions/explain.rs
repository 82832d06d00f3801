//! Explains a dependency cycle in prose: why each transaction must precede the next, and the last must precede the
//! first.

use super::Log;
use super::lattice::Anomaly;
use super::order::{PROCESS, REALTIME, RW, WR, WW};
use crate::histories::key_names::format_instant;
use crate::verdict::{Witness, WitnessEdge};

/// Explains data dependencies between transactions.
pub(crate) trait Explain {
    /// Returns a clause that says why `to` has the dependency `label` on `from`. `names` are the display names of the
    /// two transactions.
    fn reason(&self, from: u32, to: u32, label: u8, names: (&str, &str)) -> Option<String>;

    /// Returns a transaction whose read shows that `from` wrote before `to`, unless one in `listed` shows it already.
    fn write_order_reader(&self, _from: u32, _to: u32, _listed: &[u32]) -> Option<u32> {
        None
    }
}

/// Returns the standard name of a dependency label.
pub(crate) fn label_name(label: u8) -> &'static str {
    match label {
        WW => "ww",
        WR => "wr",
        RW => "rw",
        PROCESS => "process",
        _ => "realtime",
    }
}

/// Builds the witness for a cycle of transactions.
pub(crate) fn cycle(
    log: &Log<'_>,
    explainer: &dyn Explain,
    anomaly: Anomaly,
    txns: &[u32],
    labels: &[u8],
) -> Witness {
    let mut witness = Witness { anomaly: anomaly.name().to_string(), ..Witness::default() };
    witness.headline = format!("{} transactions depend on each other in a cycle ({anomaly})", txns.len());
    witness.entries = txns.iter().map(|txn| log.entry(*txn)).collect();
    let named = txns.iter().enumerate().map(|(i, txn)| format!("T{} is {}.", i + 1, log.describe(*txn)));
    witness.story.extend(named);
    for (i, label) in labels.iter().enumerate() {
        let next = (i + 1) % txns.len();
        let (from, to) = (txns[i], txns[next]);
        let names = (format!("T{}", i + 1), format!("T{}", next + 1));
        let why = reason(log, explainer, (from, to), *label, (&names.0, &names.1));
        let lead = if next == 0 { "However, " } else { "" };
        let end = if next == 0 { ": a contradiction" } else { "" };
        witness.story.push(format!("{lead}{} comes before {}, because {why}{end}.", names.0, names.1));
        let (from, to) = (log.entry(from), log.entry(to));
        witness.edges.push(WitnessEdge { from, to, why: label_name(*label).to_string() });
    }
    let mut listed = txns.to_vec();
    for i in (0..labels.len()).filter(|i| labels[*i] == WW) {
        let next = (i + 1) % txns.len();
        if let Some(reader) = explainer.write_order_reader(txns[i], txns[next], &listed) {
            listed.push(reader);
            witness.entries.push(log.entry(reader));
            let shown_by = log.describe(reader);
            witness.story.push(format!(
                "The order of the writes of T{} and T{} follows from {shown_by}.",
                i + 1,
                next + 1
            ));
        }
    }
    witness
}

fn reason(
    log: &Log<'_>,
    explainer: &dyn Explain,
    pair: (u32, u32),
    label: u8,
    names: (&str, &str),
) -> String {
    let (a, b) = (&log.txns[pair.0 as usize], &log.txns[pair.1 as usize]);
    match label {
        PROCESS => format!("process {} ran {} first", a.process, names.0),
        REALTIME => {
            let (a, b) = (&log.history.entries[a.entry as usize], &log.history.entries[b.entry as usize]);
            let end = format_instant(a.completed, a.completed_index);
            let start = format_instant(b.invoked, b.invoked_index);
            format!("{} had ended (at {end}) when {} was invoked (at {start})", names.0, names.1)
        }
        _ => explainer
            .reason(pair.0, pair.1, label, names)
            .unwrap_or_else(|| format!("of a {} dependency", label_name(label))),
    }
}
