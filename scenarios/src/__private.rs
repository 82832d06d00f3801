//! The items that Squall's other crates and this crate's tests use. They are outside the promise of compatibility.

pub use crate::campaigns::caveat_tally::CaveatTally;
pub use crate::campaigns::failures::Failures;
pub use crate::campaigns::folder::Folder;
pub use crate::campaigns::log::{Log, RUNS, WORLDS};
pub use crate::campaigns::manifest::{RUN_MANIFEST, RunManifest};
pub use crate::campaigns::property_tally::PropertyTally;
pub use crate::campaigns::seeds::SeedShard;
pub use crate::campaigns::test_seed::{SEED_VARIABLE, only_seed};
pub use crate::campaigns::{Candidate, MARK_PREFIX, Progress, RunKey, RunSummary, RunTable};
pub use crate::catalog::field_paths::FieldPath;
pub use crate::catalog::{GLOSSARY, Item, Kind, Term};
#[cfg(not(target_arch = "wasm32"))]
pub use crate::conversion::{FileKind, Notation, convert, rewrite, source_text};
pub use crate::decide::advise::requirements::Subject;
pub use crate::decide::advise::requirements_file::Consistency;
pub use crate::decide::advise::result::Evidence;
pub use crate::decide::advise::summary::{consistency_name, format_cost, format_ms};
pub use crate::decide::advise::{
    Advice, Architecture, AuditResult, BasicRequirements, Requirements, STARTER, Study, Verification,
};
pub use crate::decide::capacity::{
    Capacity, CapacityPlan, DayCapacity, Demand, LoadPoint, Stall, TOKENS_LEFT,
};
pub use crate::decide::compare::dominance::MARGIN;
pub use crate::decide::compare::file::{SHAPE, sources};
pub use crate::decide::compare::{Comparison, Gate, MetricComparison, Source, candidates, reject_duplicates};
pub use crate::decide::metastable::setup::{SearchOptions, Setup};
pub use crate::decide::metastable::{Probe, Region, StabilityMap, Threshold};
pub use crate::decide::options::goal::Requirement;
pub use crate::decide::options::metric::{Metric, direction_name};
pub use crate::decide::options::named_check::NamedCheck;
pub use crate::decide::options::parameter::{Parameter, Values, listed};
pub use crate::decide::options::vary::Vary;
pub use crate::decide::sweep::analyze::PointResult;
pub use crate::decide::sweep::{Spec, Sweep};
pub use crate::explain::causal_history::past;
pub use crate::explain::diagnose::{
    CERTAIN_FAILURE_RATE, FUTURES, FUTURES_PER_ENTITY, FailingRun, FaultLine, FaultRole, diagnose,
};
pub use crate::explain::explanation::{
    Budget, DecidingStep, Narrative, STEPS_MAX, Statement, Trial, TrialResult, narrate, story,
    story_for_player,
};
pub use crate::explain::inspect::inspect;
pub use crate::explain::message_labels::label_messages;
pub use crate::exports::spans::Traces;
pub use crate::exports::{ColumnNames, Format, INTERVALS_MAX, SampledFormat, min_step, snake_case};
pub use crate::format::build_id::command_name;
pub use crate::format::capsule::{CAPSULE, Capsule};
pub use crate::format::escape::{escaped_json, file_argument, panic_message, quoted, visible};
pub use crate::format::header_comment::{Action, Header, Suggestion};
pub use crate::format::homework::student_key;
pub use crate::format::input::STDIN;
pub use crate::format::library::verb;
pub use crate::format::schema::{
    CheckSpec, ClusterSpec, CustomCheck, Expect, FILE_SHAPE, ModelSpec, Scenario,
};
pub use crate::format::validated::ValidScenario;
pub use crate::resolve::load;
pub use crate::runner::caveats::Caveat;
pub use crate::runner::determinism::{Nondeterminism, check_model};
#[cfg(feature = "programs")]
pub use crate::runner::driver::sharing::{for_sharing, without_quotes};
pub use crate::runner::interrupt::interrupt_runs;
pub use crate::runner::objectives::{goals, objectives};
pub use crate::runner::panics::{install_hook, quietly};
pub use crate::runner::parallel::{par_find_first, par_map, with_jobs};
pub use crate::runner::recording::record;
pub use crate::runner::replay::{ReplayOptions, TraceFormat, chain, numbered, write_trace};
pub use crate::runner::{
    Outcome, PartialRun, attempt, run, run_for_summary, run_interruptible, run_with_pulse,
};
pub use crate::search::explore::{
    Explored, PANIC, SeedRun, SeedSummary, causes, explore, explore_with_caveats,
};
pub use crate::search::findings::RunFindings;
pub use crate::search::hunt::exhaustive::search;
pub use crate::search::hunt::shard::{HUNTS, seeds_of};
pub use crate::search::hunt::{
    Bug, Changed, Hunt, HuntOptions, ListedRun, ROUND, Strategy, Unjudged, find, hunt, hunt_with, is_hunted,
    judges,
};
pub use crate::search::regressions::{Failing, Failure, Recheck, Regressions, Review};
pub use crate::search::shrink::{
    LATENCIES, STEPS, ShrinkProgress, Shrunk, Size, SmallestSoFar, shrink, shrink_into,
};
#[cfg(feature = "programs")]
pub use crate::search::suite::{Suite, SuiteTest};
pub use crate::search::verify::{VerifyResult, capsule, repeat_across_builds};
pub use crate::shards::{MANIFEST, Manifest, Merged, MergedResult};
pub use crate::teaching::{Judgement, Link, Referee, Refusal, World, for_player};

pub mod catalog {
    pub use crate::catalog::{explain, glossary_page, list, model_suffix, terms_named, types_in, words};
}

pub mod compare {
    pub use crate::decide::bad_days::Severity;
    pub use crate::decide::compare::Plan;
    pub use crate::decide::compare::all_days::balance::{Balance, Item, Verdict, weight};
    pub use crate::decide::compare::all_days::days::Coverage;
    pub use crate::decide::compare::all_days::recommendation::{Objection, Recommendation};
    pub use crate::decide::compare::all_days::refutation::{SEEDS_TO_SCREEN, refute};
    pub use crate::decide::compare::reservations::{Reservations, unknown_json, with_range};
    pub use crate::decide::compare::review::{Judged, Regression, has_unknowns, main_metrics};
    pub use crate::decide::harm::amount;
}

pub mod determinism {
    pub use crate::runner::determinism::{check, confirm, is_repeatable, sample, verify};
}

pub mod exhaustive {
    pub use crate::search::hunt::exhaustive::{Search, search_with};
}

pub mod export {
    pub use crate::exports::{write, write_sampled, write_timeseries};
}

pub mod field_paths {
    pub use crate::catalog::field_paths::{near, of_any, of_scenario, standard};
}

pub mod findings {
    pub use crate::search::findings::Cause;
    pub use checks::__private::findings::Kind;
}

pub mod goal {
    pub use crate::decide::options::goal::Objective;
}

pub mod hunt {
    pub use crate::search::hunt::{Cause, STRETCH_MAX, Tried};
}

pub mod input {
    pub use crate::format::input::{is_text, name_for, read};
}

pub mod library {
    pub use crate::format::library::{
        about, all_tags, comment, comparison, comparisons, either, listed, names, nodes, tags, text,
    };
}

pub mod limits {
    pub use crate::format::limits::{CHECK, of};
}

pub mod metastable {
    pub use crate::decide::metastable::Search;
}

pub mod objectives {
    pub use crate::runner::objectives::Objective;
}

pub mod panics {
    pub use crate::runner::panics::{CHECK, Filter, resume};
}

pub mod recording {
    pub use crate::runner::recording::{WholeRecording, run_for_player, start_before};
}

pub mod registry {
    pub use crate::format::schema::registry::{add, add_keyed, is_built_in, is_extended, register};
}

pub mod replay {
    pub use crate::runner::replay::{command, follow, json, panic, text, whole_trace};
}

pub mod shard {
    pub use crate::shards::{is_stale, merge, merge_stopped};
}

pub mod sweep {
    pub use crate::decide::sweep::Plan;
    pub use crate::decide::sweep::threshold::{Onset, ThresholdSearch};
}

pub mod varied {
    pub use crate::decide::varied::caveats::of_study;
    pub use crate::decide::varied::{Quantity, Setting, all, varied};
}
#[cfg(feature = "programs")]
pub use crate::explain::server_report::ServerEvidence;
