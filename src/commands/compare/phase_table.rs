//! Builds the phase table that `compare` prints and charts for replicated stores. It shows availability, staleness and
//! latency in three phases: before, during and after a fault. This quantifies the CAP and PACELC trade-offs.

use reports::data::phases::{Mean, Measure, PhaseTable, Unit};
use studies::compare::Comparison;

use crate::terminal::table::Column::{Left, Right};
use crate::terminal::table::Table;

/// Rows of the table for runs with faults: (metric, display name, unit).
const BY_PHASE: [(&str, &str, Unit); 6] = [
    ("availability", "availability", Unit::Share),
    ("stale_share", "stale reads", Unit::Share),
    ("latency_ms_p50", "median latency", Unit::Milliseconds),
    ("session_anomalies", "session anomalies per run", Unit::Count),
    ("latency_ms_p99", "p99 latency", Unit::Milliseconds),
    ("lost_writes", "lost writes per run", Unit::Count),
];

/// Rows of the table for runs without faults: (metric, display name, unit).
const WITHOUT_FAULTS: [(&str, &str, Unit); 8] = [
    ("latency_read_ms_p50", "median read latency", Unit::Milliseconds),
    ("latency_write_ms_p50", "median write latency", Unit::Milliseconds),
    ("latency_read_ms_p99", "p99 read latency", Unit::Milliseconds),
    ("latency_write_ms_p99", "p99 write latency", Unit::Milliseconds),
    ("stale_share", "stale reads", Unit::Share),
    ("session_anomalies", "session anomalies per run", Unit::Count),
    ("availability", "availability", Unit::Share),
    ("lost_writes", "lost writes per run", Unit::Count),
];

const PHASES: [&str; 3] = ["before", "during", "after"];

/// Builds a comparison's phase table. Returns `None` if the needed metrics are missing, because the candidates are not
/// stores or `--metric` excluded them.
pub fn table(comparison: &Comparison) -> Option<PhaseTable> {
    let has = |metric: &str| comparison.metrics.contains_key(metric);
    let faulty = has("availability_during");
    if !has("stale_share") || !has("latency_read_ms_p50") || faulty && !has("availability_before") {
        return None;
    }
    let (measures, phases): (&[_], &[&str]) =
        if faulty { (&BY_PHASE, &PHASES) } else { (&WITHOUT_FAULTS, &["whole run"]) };
    let value = |metric: &str, phase: &str, system: usize| {
        let name = if faulty { format!("{metric}_{phase}") } else { metric.to_string() };
        let item = comparison.metrics.get(&name)?.candidates.get(system)?;
        Some(Mean { mean: item.mean, ci95: item.ci95 })
    };
    let measure = |(metric, name, unit): &(&str, &str, Unit)| {
        let systems = 0..comparison.labels.len();
        let values =
            systems.map(|system| phases.iter().map(|phase| value(metric, phase, system)).collect::<Vec<_>>());
        Measure { name: (*name).to_string(), unit: *unit, values: values.collect() }
    };
    Some(PhaseTable {
        systems: comparison.labels.clone(),
        phases: phases.iter().map(|phase| (*phase).to_string()).collect(),
        measures: measures
            .iter()
            .map(measure)
            .filter(|item| item.values.iter().flatten().any(Option::is_some))
            .collect(),
        seeds: comparison.seeds.len(),
    })
}

/// Returns the names of the metrics in `table`, the most important first: the phase of the fault comes before the others.
#[cfg(feature = "reports")]
pub fn metric_names(table: &PhaseTable) -> Vec<String> {
    if table.phases.len() == 1 {
        return WITHOUT_FAULTS.iter().map(|(metric, ..)| (*metric).to_string()).collect();
    }
    let [before, during, after] = PHASES;
    let of_phase = |phase: &'static str| BY_PHASE.iter().map(move |(metric, ..)| format!("{metric}_{phase}"));
    [during, before, after].into_iter().flat_map(of_phase).collect()
}

/// Summarizes each system's trade-off in one sentence, if the table has its figures.
pub fn trade_off(table: &PhaseTable) -> Option<String> {
    let shown = |name: &str, system: usize| {
        let measure = table.measures.iter().find(|measure| measure.name == name)?;
        // Use the "during" phase (index 1) if there is a fault, otherwise the whole run.
        let values = &measure.values[system];
        let value = values.get(1).or(values.first()).copied().flatten()?;
        Some(measure.unit.show(value.mean))
    };
    let faulty = table.phases.len() > 1;
    let system = |(index, name): (usize, &String)| {
        let cost = if faulty {
            format!("answers {} of the operations", shown("availability", index)?)
        } else {
            let median = |kind: &str| shown(&format!("median {kind} latency"), index);
            format!("takes {} for a read and {} for a write", median("read")?, median("write")?)
        };
        Some(format!("{name} {cost}, and {} of its reads are stale", shown("stale reads", index)?))
    };
    let systems: Vec<String> = table.systems.iter().enumerate().filter_map(system).collect();
    let time = if faulty { "During the fault" } else { "Without a fault" };
    (!systems.is_empty()).then(|| format!("{time}: {}.", systems.join("; ")))
}

/// Formats the table, with a line for each measure and system. Systems that all agree share a line.
pub fn format_table(table: &PhaseTable) -> Table {
    let mut lines = Table::new(2, &[Left(0), Left(0), Right(12)]);
    lines.head(["", ""].into_iter().chain(table.phases.iter().map(String::as_str)));
    for measure in &table.measures {
        let is_common = measure.values.windows(2).all(|pair| pair[0] == pair[1]);
        let systems = if is_common { &vec!["all".to_string()] } else { &table.systems };
        for (index, (system, values)) in systems.iter().zip(&measure.values).enumerate() {
            let heading = if index == 0 { measure.name.clone() } else { String::new() };
            let cells = values
                .iter()
                .map(|value| value.map_or("–".into(), |estimate| measure.unit.show(estimate.mean)));
            lines.row([heading, system.clone()].into_iter().chain(cells));
        }
    }
    lines
}
