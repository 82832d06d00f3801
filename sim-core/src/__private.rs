//! The items that Squall's other crates and this crate's tests use. They are outside the promise of compatibility.

pub use crate::clients::load::Arrivals;
pub use crate::clients::script::Scripted;
pub use crate::clients::workload::{KeyDistribution, OperationKind, Values};
pub use crate::clients::{ClientConfig, ConsistencyLevels, Refiner};
pub use crate::collections::int_index::IntIndex;
pub use crate::collections::int_map::IntMap;
pub use crate::collections::nearly_sorted::NearlySorted;
pub use crate::collections::{FxIndexMap, FxIndexSet};
pub use crate::engine::WorldConfig;
pub use crate::engine::limits::{Limits, ProgressHandle};
pub use crate::engine::nodes::any_node::{AnyConfig, AnyMessage, AnyNode, AnyTimer, TypedObserver};
pub use crate::engine::nodes::dispatch::{EngineNode, NodeInput};
pub use crate::engine::observer::outline::{
    EffectOutline, EventOutline, InputOutline, MessageOutline, Outlined, Outliner, StepOutline,
};
pub use crate::engine::observer::{CausalLink, DynObserver, ErasedObserver, SimEvent, Step};
pub use crate::env::cpu::Overflow;
pub use crate::env::disk::LazyBytes;
pub use crate::env::fingerprint::content_hash;
pub use crate::env::network::link::GilbertElliott;
pub use crate::env::network::{DropReason, LinkRngScope};
pub use crate::env::random::zipf::Zipf;
pub use crate::faults::intervention::{Change, Entity};
pub use crate::faults::planned::identities;
pub use crate::faults::target::Names;
pub use crate::faults::validate_names::UndefinedName;
pub use crate::faults::{
    ByzantineMode, Fault, FaultSpec, PlannedFault, StallScope, Trigger, TriggerCondition, WITHOUT_TARGET,
    log_matches,
};
pub use crate::nodes::machine::{DelegatedFault, LostChange, MachineEvent};
pub use crate::nodes::tasks::{Command, TaskDelay, TaskEvent, TaskName, TaskOrigin, source_line};
pub use crate::nodes::test_harness::{Effects, NodeHarness};
pub use crate::nodes::{Effect, ScheduledWork, Status};
pub use crate::observers::recording::{
    Annotations, Field, NODES_MAX, Recorder, Recording, RecordingRange, StateSnapshot,
};
pub use crate::observers::trace::{Trace, TraceLine};
pub use crate::policy::backoff::{Backoff, Jitter};
pub use crate::policy::breaker::{Breaker, BreakerConfig, State, TripCondition};
pub use crate::policy::bucket::{LeakyBucket, LeakyBucketConfig, TokenBucket, TokenBucketConfig};
pub use crate::policy::budget::{BudgetConfig, RetryBudget};
pub use crate::policy::bulkhead::BulkheadConfig;
pub use crate::policy::coalesce::Coalesce;
pub use crate::policy::concurrency::{LimitConfig, Rule};
pub use crate::policy::concurrency_limits::ConcurrencyLimits;
pub use crate::policy::hedge::{HedgeConfig, HedgeDelay};
pub use crate::policy::stack::shared::{SharedKind, SharedPolicies};
pub use crate::policy::throttle::{Throttle, ThrottleConfig};
pub use crate::policy::{
    Call, CancelReason, Guard, Layer, Outcome, PolicyAction, PolicyActions, Stack, TiedRequest, Token,
};
pub use crate::records::audit::{
    Contract, Fact, FactKind, Obligations, RecordedFact, Subject, SubscriptionTerms, request_id,
};
pub use crate::records::debug_format::{humanize, humanize_truncated};
pub use crate::records::escape::Escape;
pub use crate::records::history::DEGRADED;
pub use crate::records::progress::{
    Gap, LogProgress, MemberProgress, NewsProgress, Progress, ProgressSample, Topic,
};
pub use crate::records::series::Series;
pub use crate::records::shared_list::{LongLists, SharedList, is_long_list};
pub use crate::records::terminology::{MethodNames, Roles};
pub use crate::records::{
    ConvergedInterval, Injection, NodeInfo, PartitionGroups, ProcessChange, ProcessEvent, Record,
};
pub use crate::types::describe::{Description, Member, Shape};
pub use crate::types::describe_notes::Spelling;
pub use crate::types::nearest::nearest;
pub use crate::types::number::{
    counted, difference_with_interval, duration, fixed, instant, mean_with_interval, milliseconds, moment,
    number, percent, percent_fixed, percent_trimmed, rough_bytes, rough_count, rough_duration, rounded_to,
    short, trimmed, ungrouped, whole,
};
pub use crate::types::peer::with_group_name;
pub use crate::types::quantity::{cores, from_text};
pub use crate::types::units::Bandwidth;
pub use crate::types::vocabulary::ANY_KIND;

/// The name of this package, which differs on a registry.
pub const PACKAGE: &str = env!("CARGO_PKG_NAME");

pub mod clients {
    pub use crate::clients::retry::RetryConfig;
}

pub mod concurrency {
    pub use crate::policy::concurrency::Limit;
}

pub mod custom_policy {
    pub use crate::policy::custom::decider::{Decider, response};
    pub use crate::policy::custom::decision::Decision;
    pub use crate::policy::custom::inputs::{
        Arrival, Candidate, Completion, FailedAttempt, INPUTS, Response, ServiceLoad,
    };
    pub use crate::policy::custom::interface::{Admission, Policy, Result};
    pub use crate::policy::custom::registry::{NamedPolicy, Params, add, is_extended};
    pub use crate::policy::custom::settings::CustomPolicy;
}

pub mod node_enum {
    pub use crate::nodes::node_enum::{are_known, count, defined, is_default, join};
}

pub mod observer {
    pub use crate::engine::observer::stop;
}

pub mod policy {
    pub use crate::policy::retry::RetryConfig;
}

pub mod vec_growth {
    pub use crate::collections::vec_growth::reserve;
}
pub use crate::faults::target::unknown_name_error;
pub use crate::faults::{FaultArea, FaultKind};
pub use crate::nodes::{Connections, Hosting, Sidecars, Tcp, Transit, UserLocation, UserNodes};
pub use crate::records::{Abort, DeadlockReport, FaultParameters, Limit, MarkSpan, Unready};

/// For the `compat` modules of the other crates.
pub mod compat {
    pub use crate::compat::released::frozen::{Frozen, frozen_enum, frozen_struct, like_living};
}
