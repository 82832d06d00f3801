//! Computes how long replicas trail the most advanced one.

use sim_core::SimDuration;
use sim_core::records::Record;

use crate::consistency::weak::agreement;
use crate::metric::replicas::convergence::agreement_time;
use crate::metric::spans::Spans;

pub const REPLICA_LAG: &str = "replica_lag_ms_max";
pub const CATCH_UP: &str = "catch_up_ms";
pub const REPLICA_CONVERGENCE: &str = "replica_convergence_ms";

/// The measure of the first sample in which every replica had the writes up to the end of the last fault. It is
/// empty if there was no such sample, and absent if the model cannot tell.
pub const CAUGHT_UP: &str = "replicas_caught_up";

/// The measure that has the age of the oldest log entry that some replica lacked, at the last sample before it arrived.
pub const LAG_PEAKS: &str = "replica_lag_ns";

/// Returns the times whose maximum is the metric `name`.
pub(super) fn spans(name: &str, record: &Record) -> Option<Spans> {
    let from = match name {
        REPLICA_LAG => None,
        CATCH_UP if record.effective_faults().next().is_some() => Some(agreement::healed(record)),
        CATCH_UP => Some(agreement::quiet_from(record)),
        REPLICA_CONVERGENCE => return convergence(record),
        _ => return None,
    };
    let mut spans = Spans { ended: vec![SimDuration::ZERO], open: Vec::new() };
    for peak in record.measures.get(LAG_PEAKS)? {
        let age = SimDuration(peak.value.unsigned_abs());
        let span = from.map_or(age, |from| peak.at.since(from));
        if span <= age {
            spans.add(span, peak.at < record.ended);
        }
    }
    Some(spans)
}

/// Returns the time after the last write, and that after the last fault. Only the second shows how replicas catch up under load.
fn convergence(record: &Record) -> Option<Spans> {
    let caught_up = record.measures.get(CAUGHT_UP)?.first().map(|first| first.at);
    let mut spans = agreement_time(record)?;
    if record.effective_faults().next().is_some() {
        spans.add(caught_up.unwrap_or(record.ended).since(agreement::healed(record)), caught_up.is_some());
    }
    Some(spans)
}
