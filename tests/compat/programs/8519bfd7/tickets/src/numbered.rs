//! A custom check that the ticket machine is linearizable.

use serde::{Deserialize, Serialize};
use squall::checks::{Object, Options, check_object};
use squall::prelude::*;

/// Checks that tickets are issued in the order 1, 2, 3 …
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
pub struct Numbered;

impl Object for Numbered {
    /// The last ticket number issued.
    type State = i64;

    fn initial(&self) -> i64 {
        0
    }

    fn apply(&self, last: &i64, _: &Call, answer: Option<&Answer>) -> Option<i64> {
        let next = last + 1;
        answer.is_none_or(|answer| *answer == Answer::Value(Value::Int(next))).then_some(next)
    }
}

impl Check for Numbered {
    const NAME: &'static str = "Numbered";
    const SUMMARY: &'static str = "tickets have the numbers 1, 2, 3 … in order";

    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        let verdict = check_object(&run.record.history, self, &Options::default());
        verdict::told(verdict, "each ticket has the next number")
    }
}
