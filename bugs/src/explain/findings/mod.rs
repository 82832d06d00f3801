//! What a story can say, as data. An `operation` is an index into the history, and an `injection` one into the record's faults.

mod general;
mod outages;
mod safety;
mod values;

pub use general::{Exchange, Pass, Race, Report, Served};
pub use outages::{Ending, Failing, Leadership, LossNote, Replica, Resend, Side, Traffic, Trend, Waiting};
pub use safety::{Crash, EarlyAnswer, Element, Handover, Miss, Omission, Order, Role, Sign, State, Takeover};
pub use values::{FirstCopy, Harm, HolderDown, Lost, Repeat, Succession};

macro_rules! findings {
    ($($topic:ident),+) => {
        pub enum Finding<'a> {
            $($topic($topic<'a>)),+
        }

        $(impl<'a> From<$topic<'a>> for Finding<'a> {
            fn from(finding: $topic<'a>) -> Finding<'a> {
                Finding::$topic(finding)
            }
        })+
    };
}

findings!(
    Report, Exchange, Race, Crash, Order, Miss, Element, Role, State, Failing, Leadership, Waiting, Replica,
    Traffic, Trend, Lost, Repeat
);
