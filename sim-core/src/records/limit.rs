//! The limits that can end a run early.

/// The limit that ended a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Limit {
    /// The run reached `Limits::events`.
    Events,
    /// The run reached `Limits::at_once`.
    AtOnce,
    /// The run reached `Limits::memory`.
    Memory,
    /// Another thread stopped the run through its `ProgressHandle`.
    Stopped,
    /// Another thread stopped the run because the host was low on memory.
    Machine,
}

impl Limit {
    pub(crate) const ALL: [Limit; 5] =
        [Limit::Events, Limit::AtOnce, Limit::Memory, Limit::Stopped, Limit::Machine];

    /// Returns the name under which the record reports reaching this limit as a violation.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Limit::Events => "limit of events",
            Limit::AtOnce => "limit of events at one instant",
            Limit::Memory => "limit of memory",
            Limit::Stopped => "stopped from outside",
            Limit::Machine => "memory of the machine",
        }
    }
}
