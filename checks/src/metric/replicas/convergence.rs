//! Convergence metrics: how long replicas differed after the last write and the last fault, measured from client reads
//! and from sampled replica states.

use sim_core::records::Record;
use sim_core::{Call, Entry, Peer, Time};

use crate::consistency::weak::agreement;
use crate::intern::Keys;
use crate::metric::declaration::{Kind, Quantity, Unended, Unit};
use crate::metric::descriptor::Declared;
use crate::metric::spans::Spans;
use crate::metric::unfinished::Measured;

const CONVERGENCE: Quantity = Quantity::new(Kind::Convergence, Unit::Milliseconds(Unended::AtAge));

pub(crate) const METRICS: &[Declared] = &[
    CONVERGENCE.less(
        "converged_ms",
        "time from the last write and the last fault until no read differed from the final value",
    ),
    CONVERGENCE.less(
        "agreed_ms",
        "time from the last write and the last fault until all replicas stayed identical (sampled every 10 ms)",
    ),
];

/// Convergence data for one key.
#[derive(Default)]
struct KeyState<'r> {
    /// Time when the last write to the key ended.
    last_write: Option<Time>,
    /// The read that was invoked last.
    last: Option<&'r Entry>,
    /// Invocation time of the last read that differed from the final value.
    differed: Option<Time>,
    /// The nodes that returned the final value after that read.
    agreeing: Vec<Option<Peer>>,
    /// True if the node that answered that read is not among them.
    is_split: bool,
}

pub(crate) fn measure(record: &Record, measured: &mut Measured) {
    if let Some(time) = agreement_time(record) {
        time.put_max("agreed_ms", measured);
    }
    measure_reads(record, measured);
}

/// Returns the time from the last write and fault until all replicas stayed identical, if the run sampled any data.
pub(crate) fn agreement_time(record: &Record) -> Option<Spans> {
    let last = record.measures.get("replicas_unsettled")?.last()?;
    let agreed = agreement::agreed_from(record);
    let until = agreed.or((last.value > 0).then_some(last.at))?;
    let mut time = Spans::default();
    time.add(until.since(agreement::quiet_from(record)), agreed.is_some());
    Some(time)
}

fn measure_reads(record: &Record, measured: &mut Measured) {
    let (mut keys, mut objects) = (Keys::default(), Vec::<KeyState<'_>>::new());
    // Iterate backward, so that the first read found for a key is its final read.
    for entry in record.history.entries.iter().rev() {
        let index = keys.number(entry.operation.key);
        if index == objects.len() {
            objects.push(KeyState::default());
        }
        let object = &mut objects[index];
        match &entry.operation.call {
            Call::Txn(_) | Call::Invoke { .. } => return,
            Call::Read if entry.is_ok() && object.differed.is_none() => {
                let last = *object.last.get_or_insert(entry);
                if last.value() != entry.value() {
                    object.differed = Some(entry.invoked);
                    object.is_split = !object.agreeing.contains(&entry.answered_by);
                } else if !object.agreeing.contains(&entry.answered_by) {
                    object.agreeing.push(entry.answered_by);
                }
            }
            call if call.is_read_only() => {}
            _ if entry.completed == Time::NEVER => {
                object.last_write = object.last_write.max(Some(entry.invoked))
            }
            _ => object.last_write = object.last_write.max(Some(entry.completed)),
        }
    }
    let healed = record.faults.iter().map(|fault| fault.until.unwrap_or(record.ended)).max();
    let times = objects.iter().filter_map(|object| {
        let start = object.last_write?.max(healed.unwrap_or(Time::ZERO));
        let last = object.last.map(|last| last.invoked).filter(|last| *last >= start)?;
        let differed = object.differed.unwrap_or(start);
        let took = differed.since(start);
        // Reads that agree for as long as they differed have converged, even if one node got no more of them.
        Some((took, !object.is_split || last.since(differed) >= took))
    });
    if let Some((longest, has_ended)) = times.reduce(|one, other| (one.0.max(other.0), one.1 && other.1)) {
        measured.put("converged_ms", longest.as_ms_f64(), has_ended);
    }
}
