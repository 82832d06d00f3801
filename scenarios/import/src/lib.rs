//! Turns distributed traces and Kubernetes manifests into a scenario, and compares a simulation with observations.
//!
//! `files → Spans → Recording → capacities → Graph → manifests laid over it → YAML`
//!
//! The crate serves the commands `squall import` and `squall validate`, and has no stable API. It runs no simulation.

#![doc(hidden)]

mod capacity;
mod error;
mod fit;
mod input;
mod manifests;
mod recording;
mod scenario;
mod spans;
mod statistics;
pub mod validation;

use std::collections::BTreeMap;

pub use error::ImportError;
pub use input::{Input, Progress};
pub use manifests::ManifestCounts;
pub use recording::{Recording, TraceCounts};
pub use scenario::{Basis, ServiceSummary};
pub use spans::{Kind, NewSpan, Spans};

/// An imported scenario, and what the input contained.
pub struct Imported {
    /// The scenario as commented YAML.
    pub text: String,
    pub traces: Option<TraceCounts>,
    pub manifests: Option<ManifestCounts>,
    /// The numbers of `services`, `edges` and `calls` in a dependency graph.
    pub dependencies: Option<BTreeMap<&'static str, u64>>,
    pub services: Vec<ServiceSummary>,
    /// Sentences on what was corrected, dropped, guessed or not matched.
    pub notes: Vec<String>,
    /// The path of the most frequent call, for `--set` and `--vary`.
    pub busiest_call: Option<String>,
}

/// Builds a scenario from everything in `input`. `sampling` overrides the share of traces that were kept.
///
/// # Errors
/// Fails if the input describes no service, or if a manifest has an invalid value.
pub fn import(input: Input, sampling: Option<f64>) -> Result<Imported, ImportError> {
    if let Some((file, _)) = input.metrics.first() {
        let reason = "Prometheus metrics show no calls, so they give no model; import traces, and then \
                      check the model with `squall validate SCENARIO --against` this file";
        return Err(ImportError::in_file(file, reason));
    }
    let Input { mut spans, manifests, names, .. } = input;
    let dependencies = std::mem::take(&mut spans.dependencies);
    let parsed = manifests::Manifests::parse(&manifests)?;
    let cluster = manifests::Cluster::of(&parsed);
    let mut notes = Vec::new();
    let (mut graph, traces) = if spans.is_empty() {
        (
            scenario::skeleton::build(&cluster.service_names(), &cluster.edges(), &dependencies, &mut notes),
            None,
        )
    } else {
        let mut recording = Recording::of(spans, sampling)?;
        notes = recording.notes();
        if !dependencies.is_empty() {
            notes.push("ignored the dependency graph, because the traces show the calls".into());
        }
        let capacities = capacity::estimate(&mut recording);
        (fit::graph(&recording, &capacities, &mut notes), Some(recording.counts))
    };
    if graph.services.is_empty() {
        return Err(ImportError::new(
            "the input has no spans, and no Deployment, StatefulSet or other workload",
        ));
    }
    cluster.lay_over(&mut graph, &mut notes)?;
    let (text, busiest_call) = scenario::write(&graph, &names, &notes);
    Ok(Imported {
        text,
        dependencies: (traces.is_none() && !dependencies.is_empty())
            .then(|| scenario::skeleton::counts(&dependencies)),
        traces,
        manifests: (!manifests.is_empty()).then(|| cluster.counts()).transpose()?,
        services: graph.summaries(),
        notes,
        busiest_call,
    })
}
