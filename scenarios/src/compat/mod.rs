//! Paths and names from released versions, kept so that existing programs still compile and stored data still loads.

pub(crate) mod fault_lines;
mod methods;
pub(crate) mod sizes;

#[doc(hidden)]
pub use crate::compat::schema::registry;
#[doc(hidden)]
pub use crate::format::validated::ValidScenario as Loaded;
#[doc(hidden)]
pub use checks::verdict;
#[doc(hidden)]
pub use sim_core::change;
#[doc(hidden)]
pub use sim_core::client;
#[doc(hidden)]
pub use sim_core::time;
#[doc(hidden)]
pub use sim_core::units;

pub mod advise {
    pub use crate::studies::advise::requirements_file::{BasicRequirements as Needs, Requirements};
    pub use crate::studies::advise::{
        Advice, Architecture, AuditResult as Reading, STARTER, Study, Verification,
    };
    pub mod answer {
        pub use crate::studies::advise::Advice;
        pub use crate::studies::advise::result::{Change, Evidence};
    }
    pub mod needs {
        pub use crate::studies::advise::requirements_file::{
            BasicRequirements as Needs, Consistency, Disaster, Failure,
        };
    }
    pub mod requirements {
        pub use crate::studies::advise::requirements::Subject;
    }
    pub mod words {
        pub use crate::studies::advise::summary::{
            consistency_name as consistency, format_cost as amount, format_ms as time,
        };
    }
}

pub mod campaign {
    pub use crate::campaigns::{
        Campaign, Candidate, Progress, RunKey as WorldKey, RunSummary as World, RunTable as Worlds,
        Summarize as Kept,
    };
    pub mod disk {
        pub use crate::campaigns::disk::{Disk, RealDisk as System, replace, replace_by};
    }
    pub mod folder {
        pub use crate::campaigns::folder::{Folder, LOCK};
    }
    pub mod lines {
        pub use crate::campaigns::log_format::{Builds, Lines};
    }
    pub mod log {
        pub use crate::campaigns::log::{Log, RUNS, WORLDS};
    }
    pub mod part {
        pub use crate::campaigns::seeds::{SeedShard as Part, Seeds};
    }
    pub mod recipe {
        pub use crate::campaigns::manifest::{
            ManifestEntry as Variant, RUN_MANIFEST as RECIPE, RunManifest as Recipe,
        };
    }
    pub mod world {
        pub use crate::campaigns::{RunKey as WorldKey, RunSummary as World, RunTable as Worlds};
    }
}

pub mod capsule {
    pub use crate::format::capsule::{CAPSULE, Capsule};
}

pub mod catalogue {
    pub use crate::catalog::{GLOSSARY, Item, Kind, explain, list, model_suffix as owner, types_in, words};
}

pub mod compare {
    pub use crate::campaigns::{Candidate, RunKey as WorldKey, RunSummary as World, RunTable as Worlds};
    pub use crate::compat::options::metric;
    pub use crate::studies::compare::{
        Comparison, Gate, MetricComparison, Plan, Source, candidates, reject_duplicates as refuse_equal,
    };
    pub use crate::studies::options::metric::Metric;
    pub use crate::studies::options::vary::Vary;
    pub mod available {}
    pub mod file {
        pub use crate::studies::compare::file::{SHAPE, Settings, sources};
    }
    pub mod gate {
        pub use crate::studies::compare::Gate;
        pub use crate::studies::compare::gate_result::GateResult as Passage;
    }
    pub mod grid {
        pub use crate::studies::compare::grid::CANDIDATES_MAX;
        pub use crate::studies::compare::{Source, candidates, reject_duplicates as refuse_equal};
    }
    pub mod judge {
        pub use crate::studies::compare::comparison::Bound;
        pub use crate::studies::compare::{Comparison, MetricComparison};
    }
    pub mod size {
        pub use crate::studies::compare::dominance::MARGIN;
    }
    pub mod words {}
}

pub mod determinism {
    pub use crate::runner::determinism::{
        Difference, Nondeterminism, check, check_model, confirm, sample, verify,
    };
}

pub mod diagnose {
    pub use crate::debug::diagnose::{
        Diagnosis, FUTURES, FUTURES_PER_ENTITY as FUTURES_EACH, FaultRole as Part, NearestPass as Passing,
        TippingPoint as Decision, diagnose,
    };
}

pub mod error {
    pub use crate::format::error::ScenarioError;
}

pub mod explore {
    pub use crate::studies::explore::{
        Exploration, FailedCheck as NotPassed, PANIC, SeedRun, SeedSummary, causes, explore,
    };
    pub use checks::Summary;
}

pub mod export {
    pub use crate::debug::export::{Exported, Format, export, write};
}

pub mod found {
    pub use crate::studies::findings::{Cause, RunFindings as Found};
}

pub mod hunt {
    pub use crate::studies::hunt::{
        Bug, Cause, Changed, Hunt, ROUND, Strategy, Unjudged, find, hunt, judges, mark_coverage as reached,
    };
    pub mod exhaustive {
        pub use crate::studies::hunt::exhaustive::{Search, search};
    }
    pub mod part {
        pub use crate::studies::hunt::shard::{HUNTS, seeds_of};
    }
}

pub mod inspect {
    pub use crate::debug::inspect::{InspectedNode as Inspected, Inspection, inspect};
}

pub mod library {
    pub use crate::format::library::{
        about, all_tags, comment, comment_of, comparison, comparisons, either, names, tags, text, verb,
    };
}

pub mod limits {
    pub use crate::format::limits::{CHECK, of};
    pub use sim_core::__private::ProgressHandle as Pulse;
}

pub mod load {
    pub use crate::format::validated::ValidScenario as Loaded;
}

pub mod memory {
    pub use crate::runner::malloc_warmup::keep_freed;
}

pub mod metastable {
    pub use crate::studies::metastable::{Column, Region, Search, StabilityMap as Map, Threshold, Value};
    pub mod setup {
        pub use crate::studies::metastable::setup::{SearchOptions as Wanted, Setup};
    }
    pub mod size {
        pub use crate::studies::metastable::size::SizeThreshold as LeastSize;
    }
    pub mod verdict {
        pub use crate::studies::metastable::{Column, Region, StabilityMap as Map, Threshold};
    }
}

pub mod objectives {
    pub use crate::runner::objectives::{Objective, goals, objectives};
}

pub mod one_request {
    pub use crate::runner::probe::one_request;
}

pub mod opening {
    pub use crate::format::header_comment::{Action, Header as Opening, Suggestion as Change};
}

pub mod options {
    pub mod goal {
        pub use crate::studies::options::goal::{Objective, Requirement};
    }
    pub mod metric {
        pub use crate::campaigns::run_summary::MARK_PREFIX as MARK;
        pub use crate::studies::options::metric::{Metric, direction_name as word};
    }
    pub mod parameter {
        pub use crate::studies::options::parameter::{Parameter, Range, Unit, Values, quantity};
    }
    pub mod vary {
        pub use crate::studies::options::vary::Vary;
    }
}

pub mod panics {
    pub use crate::runner::panics::{CHECK, quietly};
}

pub mod parallel {
    pub use crate::runner::parallel::with_jobs;
}

pub mod past {
    pub use crate::debug::causal_history::past;
}

pub mod paths {
    pub use crate::catalog::field_paths::{FieldPath, near, of_any, of_scenario};
}

pub mod plain {
    pub use crate::format::escape::{escaped_json, file_argument, quoted, shortened, visible};
}

pub mod presets {
    pub use crate::format::presets::{PRESETS, Preset, find};
}

pub mod recording {
    pub use crate::runner::recording::record;
    pub use sim_core::__private::Recording;
}

pub mod regressions {
    pub use crate::studies::regressions::{Failing, Failure, Regressions, ReplayResult as Repeated};
}

pub mod repeat {
    pub use crate::studies::verify::{
        Difference, VerifyResult as Repeated, capsule, repeat, repeat_across_builds,
    };
}

pub mod replay {
    pub use crate::runner::replay::{
        ReplayOptions as TellOptions, TraceFormat as Form, chain, command, json, numbered, panic,
        write_trace as tell,
    };
}

pub mod run {
    pub use crate::format::run_checks::CheckResult;
    pub use crate::runner::{
        Outcome, PartialRun as Part, RunOptions, attempt, run, run_interruptible as run_in_part,
        run_with_pulse,
    };
    pub use sim_core::__private::WITHOUT_TARGET;
    pub use sim_core::{History, Injection, Record};
}

pub mod schema {
    pub use crate::format::schema::{
        CheckSpec, ClusterSpec, CustomCheck as OwnCheck, Expect, LimitsSpec, ModelSpec, NetworkSpec, Prices,
        RunSpec, Scenario, Stop, Version,
    };
    pub mod registry {
        pub use crate::format::schema::registry::{
            Extension as Part, OfChecks, OfMetrics, OfModels, add, is_built_in, is_extended, register,
        };
    }
}

pub mod shard {
    pub use self::merge::merge;
    pub use crate::campaigns::seeds::SeedShard as Part;
    pub use crate::studies::shard::{MANIFEST, Manifest, Merged, MergedResult as Found, merge_stopped};
    pub mod manifest {
        pub use crate::studies::shard::manifest::{ComparisonJob, Job};
        pub use crate::studies::shard::{MANIFEST, Manifest};
    }
    pub mod merge {
        pub use crate::studies::shard::merge::merge;
        pub use crate::studies::shard::{Merged, MergedResult as Found, merge_stopped};
    }
}

pub mod shrink {
    pub use crate::debug::shrink::{LATENCIES, STEPS, ShrinkProgress as News, Shrunk, Size, shrink};
}

pub mod story {
    pub use crate::debug::explanation::{Explanation as Story, STEPS_MAX, Step, story};
}

pub mod sweep {
    pub use crate::compat::options::{goal, parameter};
    pub use crate::studies::sweep::{Plan, Spec, Sweep};
    pub mod design {
        pub use crate::studies::sweep::design::{Point, candidates, grid, latin, numbers};
    }
    pub mod verdict {
        pub use crate::studies::sweep::Sweep;
        pub use crate::studies::sweep::analyze::{PointResult, Sensitivity};
    }
}

pub mod text {
    pub use crate::format::syntax::Diagnostic;
}
