//! The injections of a run, by their indexes in its record.

use sim_core::Time;
use sim_core::faults::Fault;
use sim_core::faults::intervention::Change;

use super::{Event, Index, Line};

pub fn is_crash(fault: &Fault) -> bool {
    matches!(fault, Fault::Crash(_) | Fault::Restart)
}

impl Index<'_> {
    /// Returns the fault of the plan behind an injection. `None` for an intervention.
    pub fn planned(&self, injection: usize) -> Option<&Fault> {
        self.scenario.faults.get(self.record.faults[injection].line).map(|line| &line.fault)
    }

    pub fn intervention(&self, injection: usize) -> Option<&Change> {
        let index = self.record.faults[injection].line.checked_sub(self.scenario.faults.len())?;
        self.scenario.interventions.get(index)
    }

    /// Returns all injections of the fault behind `injection`.
    pub fn series(&self, injection: usize) -> Vec<usize> {
        let faults = &self.record.faults;
        (0..faults.len()).filter(|index| faults[*index].line == faults[injection].line).collect()
    }

    /// Returns the time at which an injection ends.
    pub fn end_of(&self, injection: usize) -> Time {
        let fault = &self.record.faults[injection];
        let lasts = self.planned(injection).is_some();
        fault.until.unwrap_or(if lasts { self.record.ended } else { fault.at })
    }

    /// Returns the time at which the last fault of the run ends.
    pub fn healed(&self) -> Option<Time> {
        let faults = &self.record.faults;
        let effective = (0..faults.len()).filter(|index| faults[*index].no_effect.is_none());
        effective.map(|index| self.end_of(index)).max()
    }

    /// Returns the send that an intervention concerns.
    pub fn message_of(&self, injection: usize) -> Option<&Line> {
        let (Change::Drop { from, to, kind, number }
        | Change::Delay { from, to, kind, number, .. }
        | Change::Deliver { from, to, kind, number, .. }
        | Change::Duplicate { from, to, kind, number, .. }) = self.intervention(injection)?
        else {
            return None;
        };
        let at = self.record.faults[injection].at;
        self.during(at, at).iter().find(|sent| {
            matches!(sent.event, Event::Send { number: own, .. } if own == *number)
                && (&sent.who.name, &sent.peer.name, sent.name) == (from, to, kind)
        })
    }

    /// Returns the id of the line that shows an injection. That may lie outside the index.
    pub fn id_of(&self, injection: usize) -> Option<u64> {
        let fault = &self.record.faults[injection];
        let near = || self.message_of(injection).or(self.during(fault.at, fault.at).first());
        self.injections.get(&(fault.line, fault.at)).copied().or_else(|| Some(near()?.id))
    }
}
