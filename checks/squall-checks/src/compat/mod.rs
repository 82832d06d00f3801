//! Module paths and names from earlier releases, kept so that existing programs still compile and stored data still
//! loads.

mod methods;
pub(crate) mod released;
mod waiting;

#[doc(hidden)]
pub use crate::histories::key_names::NamedHistory as Named;

pub mod anomalies {
    pub use crate::consistency::anomalies::describe_anomaly as about;
}

pub mod bounds {
    pub use crate::compat::released::{
        bounds_count as count, bounds_objective as objective, bounds_share as share, budget, budget_over,
        burn_windows as stretches, objective_over, periods,
    };
    pub use crate::properties::bounds::{
        Budget, BurnWindow as Stretch, Goal, in_days, metric, metric_of_run,
    };
}

pub mod budget {
    pub use crate::compat::released::budget_report as account;
    pub use crate::properties::error_budget::{
        BudgetReport as Account, Cause, MissReason as Why, PlannedWork as Planned,
    };
}

pub mod check {
    pub use crate::compat::released::{Check, Finished};
}

pub mod critical {
    pub use crate::compat::released::critical_path_traces as traces;
    pub use crate::metric::critical_path::{PathSegment as Piece, path};
}

pub mod downtime {
    pub use crate::metric::availability::downtime::Downtime;
}

pub mod evidence {
    pub use crate::consistency::vacuity::{
        freshness_vacuity as of_freshness, linearizability_vacuity as of_answers,
        session_vacuity as of_sessions, unless_vacuous as grounded,
    };
}

pub mod foreign {
    pub use crate::query::{
        Bounds, CATALOGUE, Inference, MAELSTROM_WORKLOADS, PendingResult as Judged, Query as Question,
        QueryArgs as Words, QueryResult as Answer, UnsupportedOperation as Misfit, infer,
    };
    pub use sim_core::SimDuration as Span;
    pub mod keys {
        pub use crate::query::keys::violated;
    }
}

pub mod format {
    pub use crate::histories::{
        Clock, FileDetails as Spelling, Format, FormatError, KeyNames, NilReads, ParsedHistory as Foreign,
        ReadOptions, Reading, format_of, operation_line, operation_lines, operation_word, read_bytes,
        read_file, read_history, read_value, spelling, unread_fields, workload_call, write_jepsen_edn,
        write_jepsen_edn_of, write_json_lines, write_json_lines_of,
    };
    pub use sim_core::Value;
}

pub mod graph {
    pub use crate::consistency::graph::{
        Components, Edge, Graph, Searcher, components, shortest_cycle, topological,
    };
}

pub mod in_flight {
    pub use crate::metric::availability::in_flight::{InFlight, outcomes};
}

pub mod linearizability {
    pub use crate::consistency::linearizability::{
        Decision, Model, Object, Options, check, check_object, decide, objects,
    };
    pub mod sequential {
        pub use crate::consistency::linearizability::sequential::check;
    }
}

pub mod metrics {
    pub use crate::compat::released::{
        IDENTITIES, MetricSet, compute, elections_won, leaderless, sustained_recovery,
    };
    #[expect(deprecated, reason = "a released name")]
    pub use crate::metric::CATALOGUE;
    pub use crate::metric::{
        METRICS, MetricDescriptor as About, Metrics, Phases, add, all, compute_for_load, descriptor as about,
        is_extended, is_known, is_per_client as of_one_client, leads, resolution, share_ok,
    };
    pub mod backlog {
        pub use crate::consistency::workloads::backlog::store as keep;
    }
    pub mod cost {
        pub use crate::compat::released::cost_store as keep;
        pub use crate::metric::services::cost::NAME;
    }
    pub mod detection {
        pub use crate::compat::released::suspicions;
        pub use crate::metric::gossip::detection::Suspicion;
    }
    pub mod direction {
        pub use crate::metric::descriptor::Better;
        pub use crate::metric::direction::better;
    }
    pub mod gossip {
        pub use crate::compat::released::{broadcast_hops as reaches, first_hearings};
        pub use crate::metric::gossip::{BroadcastHops as Reach, HEARD};
    }
    pub mod lost {
        pub use crate::compat::released::lost_writes_store as keep;
        pub use crate::consistency::weak::reported_losses::{Write, acknowledged};
    }
    pub mod spread {
        pub use crate::metric::gossip::infection_curve::{Curve, SpreadKind as News};
    }
    pub mod waiting {
        pub use crate::compat::waiting::Waiting;
    }
}

pub mod outage {
    pub use crate::compat::released::{longest, longest_per_client as of_clients};
    pub use crate::metric::availability::outage::Outage;
}

pub mod property {
    pub use crate::compat::released::{available, latency, live, reaches, recovers, sometimes, steady};
    pub use crate::verdict::DetailedVerdict as Judged;
}

pub mod services {
    pub use crate::compat::released::{edges, graph_stats as figures, measures_named as told, service_of};
    pub use crate::metric::services::{
        EdgeStats as EdgeFigures, GraphStats as Figures, SERVICE_MEASURES as OWN,
        ServiceStats as ServiceFigures,
    };
    /// Name prefixes of the per-edge measures.
    pub const OF_EDGES: [&str; 6] =
        ["calls ", "attempts ", "failures ", "lesser ", "breaker ", "hosts open "];
    pub mod tables {
        pub use crate::compat::released::{
            edge_windows, goodput, loads, services, tables_objective as objective, tables_traces as traces,
        };
        pub use crate::tables::{Load, cell};
    }
}

pub mod statistics {
    pub use crate::stats::{half_width, mean_variance};
    pub mod paired {
        pub use crate::stats::paired::{
            Difference, LEVEL, holm, stein_half_width, stein_p_value, stein_sample_size as stein_worlds,
        };
    }
    pub mod sensitivity {
        pub use crate::stats::sensitivity::{Regression, first_order, regression};
    }
    pub mod signs {
        pub use crate::stats::permutation_test::{PAIRS_MAX as WORLDS_MAX, count, p_value, sign_test};
    }
    pub mod student {
        pub use crate::stats::t_distribution::{cdf as distribution, quantile};
    }
    pub mod summary {
        pub use crate::stats::summary::{Summary, percentile, wilson};
    }
}

pub mod steady {
    pub use crate::compat::released::steady_state as course;
    pub use crate::stats::warm_up::SteadyState as Course;
}

pub mod transactions {
    pub use crate::consistency::transactions::{
        Analysis, Anomaly, AnomalySet, Finding, Model, ModelSet, Options, UnknownName, Validity, Workload,
        check,
    };
    pub mod lattice {
        pub use crate::consistency::transactions::{Anomaly, AnomalySet, Model, ModelSet, UnknownName};
    }
    pub mod unordered {
        pub use crate::consistency::transactions::version_search::{
            Isolation, LENGTH_MAX, OrderConstraint as Respect, PAIRS_MAX, check,
        };
    }
}

pub(crate) mod verdict {
    #[doc(hidden)]
    pub use crate::verdict::{DetailedVerdict as Judged, with_detail as told};
}

pub mod weak {
    pub mod agreement {
        pub use crate::compat::released::{agreed_from, agreement_check as check, quiet_from};
    }
    pub mod convergence {
        pub use crate::consistency::weak::convergence::check;
    }
    pub mod durability {
        pub use crate::compat::released::durability_check_run as check_run;
        pub use crate::consistency::weak::durability::check;
    }
    pub mod isolation {
        pub use crate::consistency::weak::isolation::{Level, check};
    }
    pub mod sequential {
        pub use crate::consistency::weak::sequential::{check, check_model};
    }
    pub mod sessions {
        pub use crate::consistency::weak::sessions::{ALL, Guarantee, check};
    }
    pub mod staleness {
        pub use crate::consistency::weak::staleness::{Age, Bound, check, measure};
    }
    pub mod updates {
        pub use crate::consistency::weak::lost_update::check;
    }
}

pub mod workloads {
    pub mod bank {
        pub use crate::consistency::workloads::bank::{Bank, check};
    }
    pub mod consumed {
        pub use crate::compat::released::consumed_check_run as check_run;
        pub use crate::consistency::workloads::consumed::DeliveryGuarantee as Promise;
    }
    pub mod counter {
        pub use crate::consistency::workloads::counter::check;
    }
    pub mod delivery {
        pub use crate::compat::released::delivery_check_run as check_run;
        pub use crate::consistency::workloads::delivery::check;
    }
    pub mod effects {
        pub use crate::compat::released::effects_check_run as check_run;
        pub use crate::consistency::workloads::effects::{call_value as carried, check};
    }
    pub mod long_fork {
        pub use crate::consistency::workloads::long_fork::check;
    }
    pub mod retained {
        pub use crate::compat::released::retained_check_run as check_run;
        pub use crate::consistency::workloads::retained::{Retention as Keeps, check};
    }
    pub mod set_full {
        pub use crate::consistency::workloads::set_full::{Elements, check};
    }
    pub mod write_skew {
        pub use crate::consistency::workloads::write_skew::check;
    }
}
