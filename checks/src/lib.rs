//! Re-exports `squall-checks` under the name `checks`, for programs that depend on it by path or git:
//! `checks = { path = "…/checks" }`.

pub use squall_checks::{
    Named, bounds, check, critical, evidence, foreign, format, graph, linearizability, metrics, property,
    services, statistics, transactions, verdict, weak, workloads,
};
