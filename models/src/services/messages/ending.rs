//! The end of an attempt as its caller sees it: the outcome, and the kind of failure.

use sim_core::FailureKind;
use sim_core::policy::Outcome;

/// The end of an attempt.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ending {
    /// `Refused` for a reset, too.
    pub(crate) outcome: Outcome,
    /// The kind of failure, if it is not the usual kind of `outcome`.
    unusual_kind: Option<FailureKind>,
}

impl Ending {
    /// No reply in time.
    pub(crate) const TIMEOUT: Ending = Ending { outcome: Outcome::Timeout, unusual_kind: None };

    /// Returns the end of an attempt whose reply has this outcome.
    #[inline]
    pub(crate) fn of_reply(outcome: Outcome) -> Ending {
        match outcome {
            Outcome::Reset => Ending { outcome: Outcome::Refused, unusual_kind: Some(FailureKind::Reset) },
            _ => Ending { outcome, unusual_kind: None },
        }
    }

    /// Returns the end of an attempt whose connection was refused or did not open in time.
    pub(crate) fn unconnected(outcome: Outcome) -> Ending {
        Ending { outcome, unusual_kind: Some(FailureKind::Refused) }
    }

    /// Returns the kind of failure. `None` for a success, a cancellation or a fatal error.
    #[inline]
    pub(crate) fn kind(self) -> Option<FailureKind> {
        self.unusual_kind.or(FailureKind::of(self.outcome))
    }

    #[inline]
    pub(crate) fn is_reset(self) -> bool {
        self.unusual_kind == Some(FailureKind::Reset)
    }

    /// Returns the mark that counts attempts with this kind of failure.
    pub(crate) fn mark(self) -> Option<&'static str> {
        Some(match self.kind()? {
            FailureKind::Refused => "call refused",
            FailureKind::Reset => "call reset",
            FailureKind::Timeout => "call timeout",
            FailureKind::Overloaded => "call overloaded",
            _ => "call error",
        })
    }
}
