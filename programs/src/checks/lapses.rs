//! What a program's consistency model allows, but its author would want to know. A run has these as caveats.

use checks::properties::custom::{Check, Finished};
use checks::verdict::{self, DetailedVerdict, Verdict, Witness};
use serde::{Deserialize, Serialize};
use sim_core::Describe;
use sim_core::records::Record;
use sim_core::types::number::counted;

use super::answered::{Asked, set_up_at, slow_start, undisturbed};
use super::final_reads::{RECOVERY, final_from};
use super::{offsets, transactions};
use crate::signs::{REFUSED, Sign};

/// What the Gossip Glomers challenges ask beyond their consistency models: every node gets the transactions, the records
/// and the committed offsets of the others.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Challenge {}

/// The name of a kind of finding, and a sentence about the run's first.
pub type Lapse = (String, String);

impl Check for Challenge {
    const NAME: &'static str = "Challenge";
    const SUMMARY: &'static str =
        "every node of a program gets the others' transactions, records and committed offsets";
    const SAFETY: bool = false;

    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        if !transactions::has_final_reads(run.record) && !offsets::has_final_polls(run.record) {
            return verdict::unknown("nothing to check: the run has no final reads of transactions or logs");
        }
        let found = unreplicated(run.record).next().map(Box::new);
        verdict::told(found.map_or(Verdict::Pass, Verdict::Fail), "no read misses an old update")
    }
}

fn unreplicated(record: &Record) -> impl Iterator<Item = Witness> {
    [
        transactions::missing_write(record),
        offsets::unseen_record(record, false),
        offsets::unshared_commit(record),
    ]
    .into_iter()
    .flatten()
}

/// Returns the lapses of a run of `Program`. Other runs have none.
#[must_use]
pub fn lapses(record: &Record, expects_refusals: bool) -> Vec<Lapse> {
    if set_up_at(record).is_none() {
        return Vec::new();
    }
    let (requests, from) = (undisturbed(record), final_from(record, RECOVERY));
    let among = |what: &str, is_meant: &dyn Fn(&Asked<'_>) -> bool| {
        let found = requests
            .iter()
            .flat_map(|(node, all)| all.iter().map(move |asked| (node, asked)))
            .filter(|(_, asked)| is_meant(asked));
        let (node, first) = found.clone().min_by_key(|(_, asked)| asked.index)?;
        let (count, node, at) = (
            counted(found.count() as u64, "request"),
            record.name_of(*node),
            first.entry.invoked.as_secs_f64(),
        );
        Some(format!("{count} {what}, first {} to {node} at {at:.3} s", first.kind))
    };
    let refused = refused_calls(record);
    let errors = requests.iter().find_map(|(node, all)| {
        let count = all.iter().filter(|asked| !asked.entry.is_ok() && !asked.is_unanswered()).count();
        (3 * count > all.len()).then(|| {
            format!(
                "{} gave no result for {count} of {} although there was no fault",
                record.name_of(*node),
                counted(all.len() as u64, "request")
            )
        })
    });
    let own = [
        ("errors", errors.filter(|_| !expects_refusals)),
        (
            "no answer",
            among("got no reply in time although there was no fault", &|asked| asked.is_unanswered()),
        ),
        (
            "no final read",
            among("of the final reads failed", &|asked| asked.entry.invoked >= from && !asked.entry.is_ok()),
        ),
        (
            "traceback",
            record
                .marks
                .get(Sign::Traceback.mark())
                .map(|count| format!("the logs have {}", counted(*count, "traceback"))),
        ),
        (
            "slow start",
            slow_start(record)
                .map(|time| format!("the clients waited {:.1} s for the nodes to start", time.as_secs_f64())),
        ),
        (
            "refused call",
            (!refused.is_empty()).then(|| format!("the supervisor refused {}", refused.join(", "))),
        ),
    ];
    let own = own.into_iter().filter_map(|(name, sentence)| Some((name.into(), sentence?)));
    unreplicated(record).map(|witness| (witness.anomaly, witness.headline)).chain(own).collect()
}

/// Returns the system calls that the supervisor has refused a `Program`.
#[must_use]
pub fn refused_calls(record: &Record) -> Vec<&str> {
    record.marks.keys().filter_map(|mark| mark.strip_prefix(REFUSED)).collect()
}
