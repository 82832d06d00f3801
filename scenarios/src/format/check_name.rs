//! Reads the name of a check from a file or an argument.
//!
//! Earlier releases printed four checks under other names, which stored runs and users' files still hold.

use checks::metric::failure_rate::FailureRate;
use serde::{Deserialize, Deserializer};

/// Returns the name that results print for the check that `name` means.
#[must_use]
pub fn current(name: &str) -> &str {
    match name {
        "fresh" => "no stale reads",
        "agrees" => "replicas converge",
        "updates" => "no lost updates",
        "steady" => "stable leader",
        other => other,
    }
}

/// Returns the name of a metric, with the current name of the check if the metric is that check's failure rate.
#[must_use]
pub fn in_metric(metric: &str) -> String {
    match FailureRate::of_metric(metric) {
        Some(FailureRate::Check(check)) => FailureRate::Check(current(check)).metric(),
        _ => metric.into(),
    }
}

/// Reads a field that holds a check's name.
///
/// # Errors
/// The value is no string.
pub fn read<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    Ok(current(&String::deserialize(deserializer)?).into())
}

/// Reads a field that holds a list of checks' names.
pub(crate) fn read_list<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    let names = Vec::<String>::deserialize(deserializer)?;
    Ok(names.iter().map(|name| current(name).into()).collect())
}

#[cfg(test)]
mod tests {
    use crate::format::capsule::Capsule;
    use crate::format::validated::ValidScenario;

    #[test]
    fn a_scenario_and_a_capsule_take_either_name_of_a_check() {
        let checks = [
            ("NoStaleReads", "fresh", "no stale reads"),
            ("ReplicasConverge(\"1s\")", "agrees", "replicas converge"),
            ("NoLostUpdates(\"1s\")", "updates", "no lost updates"),
            ("StableLeader(1)", "steady", "stable leader"),
        ];
        for (check, former, name) in checks {
            let library = if former == "steady" { "raft/healthy" } else { "quorum/strict" };
            let load = |name: &str| -> ValidScenario {
                let expect = format!("expect=Violates(check: {name:?}, share: (0, 1))");
                crate::resolve::load(library, &[format!("checks=[{check}]"), expect]).expect(name)
            };
            let loaded = load(former);
            assert_eq!(loaded.scenario.checks[0].name(), name);
            assert_eq!(loaded.hash, load(name).hash);

            let stored =
                Capsule { loaded, seed: 1, fingerprint: None, check: Some(former.into()), build: None };
            let read = Capsule::parse(&stored.to_text(), "a capsule").expect(name);
            assert_eq!(read.check.as_deref(), Some(name));
        }
    }
}
