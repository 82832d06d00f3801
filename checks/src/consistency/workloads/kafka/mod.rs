//! Checks Kafka-style histories, in which clients send records to keys and poll them by offset, as in
//! `jepsen.tests.kafka` and Maelstrom's kafka workload.
//!
//! The anomalies have Jepsen's names. As in Jepsen, write cycles and gaps between the sends of one transaction are
//! allowed, because Kafka does not isolate writes. After a subscription, a rebalance may move a consumer between two
//! polls. As in Maelstrom, a record may stay invisible indefinitely, as long as no poll skips past it.

mod cycles;
mod log;
mod order;
mod records;

use sim_core::History;

use crate::consistency::result::QueryResult;
use crate::verdict::{Verdict, Witness, nothing_to_check};
use log::Logs;

/// The anomalies found so far: the first witness of each kind, and the number of cases.
struct Findings<'h> {
    history: &'h History,
    kinds: Vec<(Witness, usize)>,
}

impl Findings<'_> {
    /// Counts one case. `describe` returns its headline and what each operation did; only the first case of a kind
    /// calls it.
    fn add(&mut self, anomaly: &str, describe: impl FnOnce() -> (String, Vec<(usize, String)>)) {
        if let Some((_, count)) = self.kinds.iter_mut().find(|(witness, _)| witness.anomaly == anomaly) {
            *count += 1;
            return;
        }
        let (headline, steps) = describe();
        let line = |(index, did): &(usize, String)| {
            format!("Operation {index} (process {}) {did}.", self.history.entries[*index].process)
        };
        let mut entries: Vec<usize> = steps.iter().map(|(index, _)| *index).collect();
        entries.dedup();
        let story = steps.iter().map(line).collect();
        self.kinds
            .push((Witness { anomaly: anomaly.to_owned(), headline, story, entries, edges: Vec::new() }, 1));
    }
}

/// Checks a history of sends and polls. The result has a witness for the first kind of anomaly found, and counts for
/// all kinds.
pub(crate) fn check(history: &History) -> QueryResult {
    let logs = match Logs::new(history) {
        Ok(logs) => logs,
        Err(reason) => return QueryResult::from(Verdict::Unknown(reason)),
    };
    let mut findings = Findings { history, kinds: Vec::new() };
    records::check_offsets(&logs, &mut findings);
    records::check_reads(&logs, &mut findings);
    let unseen = records::check_writes(&logs, &mut findings);
    order::check(&logs, &mut findings);
    cycles::check(&logs, &mut findings);
    let anomalies = findings.kinds.iter().map(|(witness, count)| (witness.anomaly.clone(), *count)).collect();
    let verdict = match findings.kinds.into_iter().next() {
        Some((witness, _)) => Verdict::Fail(Box::new(witness)),
        None if logs.keys.values().all(|log| log.reader_of.is_empty()) => {
            Verdict::Unknown(nothing_to_check("no poll returned a record"))
        }
        None => Verdict::Pass,
    };
    let note =
        (unseen > 0).then(|| format!("acknowledged records that no poll reached, lost or late: {unseen}"));
    QueryResult { anomalies, notes: note.into_iter().collect(), ..QueryResult::from(verdict) }
}
