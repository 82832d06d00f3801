//! Paths and names from released versions, kept so that existing programs still compile and stored data still loads.

mod methods;
pub(crate) mod released;
pub(crate) mod sizes;

#[doc(hidden)]
pub use crate::compat::released::ValidScenario as Loaded;
#[doc(hidden)]
pub use crate::compat::schema::registry;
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
    pub use crate::compat::released::Study;
    pub use crate::decide::advise::requirements_file::{BasicRequirements as Needs, Requirements};
    pub use crate::decide::advise::{Advice, Architecture, AuditResult as Reading, STARTER, Verification};
    pub mod answer {
        pub use crate::decide::advise::Advice;
        pub use crate::decide::advise::result::{Change, Evidence};
    }
    pub mod needs {
        pub use crate::decide::advise::requirements_file::{
            BasicRequirements as Needs, Consistency, Disaster, Failure,
        };
    }
    pub mod requirements {
        pub use crate::decide::advise::requirements::Subject;
    }
    pub mod words {
        pub use crate::decide::advise::summary::{
            consistency_name as consistency, format_cost as amount, format_ms as time,
        };
    }
}

pub mod campaign {
    pub use crate::campaigns::{
        Campaign, Progress, RunKey as WorldKey, RunSummary as World, RunTable as Worlds,
    };
    pub use crate::compat::released::{Candidate, Summarize as Kept};
    pub mod disk {
        pub use output::disk::{Disk, RealDisk as System, replace};
    }
    pub mod folder {
        pub use crate::campaigns::folder::Folder;
        pub use output::LOCK;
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
    pub use crate::compat::released::Capsule;
    pub use crate::format::capsule::CAPSULE;
}

pub mod catalogue {
    pub use crate::catalog::{GLOSSARY, Item, Kind, explain, list, model_suffix as owner, types_in, words};
}

pub mod compare {
    pub use crate::campaigns::{RunKey as WorldKey, RunSummary as World, RunTable as Worlds};
    pub use crate::compat::options::metric;
    pub use crate::compat::released::{
        Candidate, Plan, grid_candidates as candidates, reject_duplicates as refuse_equal,
    };
    pub use crate::decide::compare::{Comparison, Gate, MetricComparison, Source};
    pub use crate::decide::options::metric::Metric;
    pub use crate::decide::options::vary::Vary;
    pub mod available {}
    pub mod file {
        pub use crate::decide::compare::file::{SHAPE, Settings, sources};
    }
    pub mod gate {
        pub use crate::decide::compare::Gate;
        pub use crate::decide::compare::gate_result::GateResult as Passage;
    }
    pub mod grid {
        pub use crate::compat::released::{grid_candidates as candidates, reject_duplicates as refuse_equal};
        pub use crate::decide::compare::Source;
        pub use crate::decide::compare::grid::CANDIDATES_MAX;
    }
    pub mod judge {
        pub use crate::decide::compare::comparison::Bound;
        pub use crate::decide::compare::{Comparison, MetricComparison};
    }
    pub mod size {
        pub use crate::decide::compare::dominance::MARGIN;
    }
    pub mod words {}
}

pub mod determinism {
    pub use crate::compat::released::{check_model, determinism_check as check};
    pub use crate::runner::determinism::{Difference, Nondeterminism, confirm, sample, verify};
}

pub mod diagnose {
    pub use crate::compat::released::diagnose;
    pub use crate::explain::diagnose::{
        Diagnosis, FUTURES, FUTURES_PER_ENTITY as FUTURES_EACH, FaultRole as Part, NearestPass as Passing,
        TippingPoint as Decision,
    };
}

pub mod error {
    pub use crate::format::error::ScenarioError;
}

pub mod explore {
    pub use crate::compat::released::explore;
    pub use crate::search::explore::{
        Exploration, FailedCheck as NotPassed, PANIC, SeedRun, SeedSummary, causes,
    };
    pub use checks::Summary;
}

pub mod export {
    pub use crate::compat::released::{Format, export};
    pub use crate::exports::{Exported, write};
}

pub mod found {
    pub use crate::compat::released::{Cause, RunFindings as Found};
}

pub mod hunt {
    pub use crate::compat::released::{Bug, Hunt, Strategy, hunt, judges};
    pub use crate::search::hunt::{Cause, Changed, ROUND, Unjudged, find, mark_coverage as reached};
    pub mod exhaustive {
        pub use crate::compat::released::{Search, search};
    }
    pub mod part {
        pub use crate::search::hunt::shard::{HUNTS, seeds_of};
    }
}

pub mod inspect {
    pub use crate::compat::released::{Inspection, inspect};
    pub use crate::explain::inspect::InspectedNode as Inspected;
}

pub mod library {
    pub use crate::format::library::{
        about, all_tags, comment, comment_of, comparison, comparisons, either, names, tags, text, verb,
    };
}

pub mod limits {
    pub use crate::compat::released::limits_of as of;
    pub use crate::format::limits::CHECK;
    pub use sim_core::__private::ProgressHandle as Pulse;
}

pub mod load {
    pub use crate::compat::released::ValidScenario as Loaded;
}

pub mod memory {
    pub use crate::runner::malloc_warmup::keep_freed;
}

pub mod metastable {
    pub use crate::decide::metastable::{Column, Region, Search, StabilityMap as Map, Threshold, Value};
    pub mod setup {
        pub use crate::decide::metastable::setup::{SearchOptions as Wanted, Setup};
    }
    pub mod size {
        pub use crate::decide::metastable::size::SizeThreshold as LeastSize;
    }
    pub mod verdict {
        pub use crate::decide::metastable::{Column, Region, StabilityMap as Map, Threshold};
    }
}

pub mod objectives {
    pub use crate::compat::released::{goals, objectives};
    pub use crate::runner::objectives::Objective;
}

pub mod one_request {
    pub use crate::compat::released::one_request;
}

pub mod opening {
    pub use crate::format::header_comment::{Action, Header as Opening, Suggestion as Change};
}

pub mod options {
    pub mod goal {
        pub use crate::decide::options::goal::{Objective, Requirement};
    }
    pub mod metric {
        pub use crate::campaigns::run_summary::MARK_PREFIX as MARK;
        pub use crate::decide::options::metric::{Metric, direction_name as word};
    }
    pub mod parameter {
        pub use crate::decide::options::parameter::{Parameter, Range, Unit, Values, quantity};
    }
    pub mod vary {
        pub use crate::decide::options::vary::Vary;
    }
}

pub mod panics {
    pub use crate::runner::panics::{CHECK, quietly};
}

pub mod parallel {
    pub use crate::runner::parallel::with_jobs;
}

pub mod past {
    pub use crate::compat::released::past;
}

pub mod paths {
    pub use crate::catalog::field_paths::{FieldPath, of_any};
    pub use crate::compat::released::{near, of_scenario};
}

pub mod plain {
    pub use crate::format::escape::{escaped_json, file_argument, quoted, visible};
}

pub mod presets {
    pub use crate::format::presets::{PRESETS, Preset, find};
}

pub mod recording {
    pub use crate::compat::released::record;
    pub use sim_core::__private::Recording;
}

pub mod regressions {
    pub use crate::compat::released::{Failing, Failure, ReplayResult as Repeated};
    pub use crate::search::regressions::Regressions;
}

pub mod repeat {
    pub use crate::compat::released::capsule;
    pub use crate::search::verify::{Difference, VerifyResult as Repeated, repeat, repeat_across_builds};
}

pub mod replay {
    pub use crate::compat::released::{panic, write_trace as tell};
    pub use crate::runner::replay::{
        ReplayOptions as TellOptions, TraceFormat as Form, chain, command, json, numbered,
    };
}

pub mod run {
    pub use crate::compat::released::{
        Outcome, PartialRun as Part, run, run_interruptible as run_in_part, run_with_pulse,
    };
    pub use crate::runner::verdicts::CheckResult;
    pub use crate::runner::{RunOptions, attempt};
    pub use sim_core::__private::WITHOUT_TARGET;
    pub use sim_core::{History, Injection, Record};
}

pub mod schema {
    pub use crate::compat::released::{CheckSpec, Scenario};
    pub use crate::format::schema::{
        ClusterSpec, CustomCheck as OwnCheck, Expect, LimitsSpec, ModelSpec, NetworkSpec, Prices, RunSpec,
        Stop, Version,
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
    pub use crate::compat::released::{Merged, MergedResult as Found, merge_stopped};
    pub use crate::shards::{MANIFEST, Manifest};
    pub mod manifest {
        pub use crate::shards::manifest::{ComparisonJob, Job};
        pub use crate::shards::{MANIFEST, Manifest};
    }
    pub mod merge {
        pub use crate::compat::released::{Merged, MergedResult as Found, merge, merge_stopped};
    }
}

pub mod shrink {
    pub use crate::compat::released::{ShrinkProgress as News, Shrunk, shrink};
    pub use crate::search::shrink::{LATENCIES, STEPS, Size};
}

pub mod story {
    pub use crate::compat::released::story;
    pub use crate::explain::explanation::{Explanation as Story, STEPS_MAX, Step};
}

pub mod sweep {
    pub use crate::compat::options::{goal, parameter};
    pub use crate::compat::released::SweepPlan as Plan;
    pub use crate::decide::sweep::{Spec, Sweep};
    pub mod design {
        pub use crate::compat::released::design_candidates as candidates;
        pub use crate::decide::sweep::design::{Point, grid, latin, numbers};
    }
    pub mod verdict {
        pub use crate::decide::sweep::Sweep;
        pub use crate::decide::sweep::analyze::{PointResult, Sensitivity};
    }
}

pub mod text {
    pub use crate::syntax::Diagnostic;
}
