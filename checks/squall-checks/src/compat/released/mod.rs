//! The released items whose signatures have a frozen type.

mod custom;
mod functions;

pub use custom::{Check, Finished, MetricSet};
pub use functions::{
    agreed_from, agreement_check, available, bounds_count, bounds_objective, bounds_share, broadcast_hops,
    budget, budget_over, budget_report, burn_windows, compute, consumed_check_run, cost_store,
    critical_path_traces, delivery_check_run, durability_check_run, edge_windows, edges, effects_check_run,
    elections_won, first_hearings, goodput, graph_stats, latency, leaderless, live, loads, longest,
    longest_per_client, lost_writes_store, measures_named, objective_over, periods, quiet_from, reaches,
    recovers, retained_check_run, service_of, services, sometimes, steady, steady_state, suspicions,
    sustained_recovery, tables_objective, tables_traces,
};

/// Includes the reserved names of the released `Record`.
pub const IDENTITIES: &[&str] = &[
    "applied",
    "backlog_at_end",
    "audit_trail",
    "cost_billionths",
    "node_group_starts",
    "managed_nodes",
    "declared_dead",
    "effect",
    "error_ppb",
    "handled",
    "lost_write_ns",
    "settled",
    "suspected",
    "task_done",
    "trusted",
    "unanswered",
    "watches",
];
