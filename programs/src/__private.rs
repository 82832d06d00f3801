//! The items that Squall's other crates and this crate's tests use. They are outside the promise of compatibility.

pub use supervisor::is_program;

pub use crate::checks::{Lapse, expects_refusals, lapses, node_of, refused_calls, slow_start};
pub use crate::consent::{Consent, admit_cluster, admit_file, admit_input, admit_place, identity, only_read};
pub use crate::diagnosis::{CRASH, REPORT};
pub use crate::exception::ExceptionReader;
pub use crate::host::take_log_lines;
pub use crate::inputs::{Premise, Premises};
pub use crate::signs::{Sign, report_of};
pub use crate::starter::{GOSSIP_GLOMERS, LAB_STARTERS, RAFT_LAB, STARTERS, SUITES, Starter};
pub use crate::state::{Breach, ReportedState, Reports};

pub mod consent {
    pub use crate::consent::is_only_reading;
}

pub mod secrets {
    pub use crate::secrets::{
        LOGS_LEFT_OUT, add, add_unknown, are_in_use, await_logs, erase, forbid_sharing_logs, include_logs,
        is_distinctive, is_in_argument, is_plain, loggable, masked, masked_result, occur_in, shows_logs,
        without_logs,
    };
}

pub mod inspection {
    pub use supervisor::{Connection, Stopped};

    pub use crate::inspection::{Plan, ProcessStep, Subject, step, take_steps, with_plan};
}
