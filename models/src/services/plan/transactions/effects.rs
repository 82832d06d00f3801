//! Named effects, such as a payment. They stand for rows in a database that is always available and loses nothing.

use std::collections::BTreeMap;

use sim_core::records::audit::Subject;

/// The state of each effect of each request.
#[derive(Debug, Default)]
pub(in crate::services) struct Effects(BTreeMap<(Subject, u64), State>);

#[derive(Clone, Copy, Debug, Default)]
struct State {
    /// Number of applications that are in force.
    count: u32,
    has_tombstone: bool,
}

/// The result of an attempt to apply an effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::services) enum Application {
    First,
    Repeated,
    /// The effect is idempotent and already in force.
    Skipped,
    /// A compensation has left a tombstone.
    Refused,
}

impl Effects {
    pub(in crate::services) fn apply(
        &mut self,
        effect: Subject,
        request: u64,
        is_idempotent: bool,
    ) -> Application {
        let state = self.0.entry((effect, request)).or_default();
        match *state {
            State { has_tombstone: true, .. } => Application::Refused,
            State { count: 1.., .. } if is_idempotent => Application::Skipped,
            State { count, .. } => {
                state.count += 1;
                if count == 0 { Application::First } else { Application::Repeated }
            }
        }
    }

    /// Iterates over the requests with an effect in force.
    pub(in crate::services) fn requests(&self) -> impl Iterator<Item = u64> {
        self.0.iter().filter(|(_, state)| state.count > 0).map(|((_, request), _)| *request)
    }

    /// Reverses one application. Returns whether there was one.
    pub(in crate::services) fn undo(
        &mut self,
        effect: Subject,
        request: u64,
        leaves_tombstone: bool,
    ) -> bool {
        let state = self.0.entry((effect, request)).or_default();
        let was_applied = state.count > 0;
        state.count -= u32::from(was_applied);
        state.has_tombstone |= leaves_tombstone;
        was_applied
    }
}
