//! Keeps data about each sent message until the last trace line that the send causes.
//!
//! At send time it is unknown whether a message will arrive once, twice or never. A first pass over the run therefore
//! counts how many lines each line causes, using one byte per line.

use std::collections::BTreeMap;

use sim_core::observers::trace::TraceLine;
use sim_core::records::Record;

use super::Run;

/// A value for each send whose message has yet to arrive.
pub(super) struct InFlight<T> {
    /// Id of the first trace line in the exported window.
    first: u64,
    /// For each line of the window, how many of the lines that it causes are still to come. `u8::MAX` means too many to
    /// count.
    effects: Vec<u8>,
    values: BTreeMap<u64, T>,
}

impl<T: Clone> InFlight<T> {
    /// Runs the scenario once to count how many lines each trace line causes. Also returns the run's record.
    pub(super) fn new(run: &Run<'_>) -> (InFlight<T>, Record) {
        let mut in_flight = InFlight { first: 0, effects: Vec::new(), values: BTreeMap::new() };
        let record = run.lines(|line| {
            if in_flight.effects.is_empty() {
                in_flight.first = line.id;
            }
            in_flight.effects.push(0);
            if let Some(count) = line.cause.and_then(|cause| in_flight.effects_of(cause)) {
                *count = count.saturating_add(1);
            }
        });
        (in_flight, record)
    }

    /// Stores a value for the trace lines that `line` causes, if there are any.
    pub(super) fn send(&mut self, line: &TraceLine, value: impl FnOnce() -> T) {
        if self.effects_of(line.id).is_some_and(|count| *count > 0) {
            self.values.insert(line.id, value());
        }
    }

    /// Returns the value stored for the cause of `line`. Call exactly once for every line.
    pub(super) fn receive(&mut self, line: &TraceLine) -> Option<T> {
        let cause = line.cause?;
        let count = self.effects_of(cause)?;
        if *count < u8::MAX {
            *count = count.saturating_sub(1);
        }
        if *count == 0 { self.values.remove(&cause) } else { self.values.get(&cause).cloned() }
    }

    fn effects_of(&mut self, id: u64) -> Option<&mut u8> {
        self.effects.get_mut(usize::try_from(id.checked_sub(self.first)?).ok()?)
    }
}
