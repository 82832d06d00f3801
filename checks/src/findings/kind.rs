//! The kinds of finding.

use serde::Serialize;

/// The subject of a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    Violation,
    Operation,
    Fault,
    Heal,
    Role,
    /// An action of the platform, such as an out-of-memory kill.
    Action,
    Outage,
    Mark,
    /// A node takes a role that one node holds at a time.
    Leader,
    /// A milestone, such as the first reply or the detection of a crash.
    Progress,
    /// The end of the run.
    End,
    Message,
    /// The messages by which a node serves one operation.
    Exchange,
    LostMessage,
    LateMessage,
    Duplicate,
    Retry,
    UnsyncedWrite,
    ForgottenState,
    /// Two writes are concurrent, or wrong clocks reverse their order.
    WriteOrder,
    MissedWrite,
    AnsweredAlone,
    LostValue,
    RepeatedValue,
    TwoLeaders,
    NoMajority,
    Election,
    Suspicion,
    FailedOperations,
    Wait,
    /// A field of the state that a model shows.
    State,
    Measure,
    Setting,
    /// The order of the tasks within a node.
    Race,
}
