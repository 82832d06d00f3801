//! Builds an override that adds a probe client, which sends a single request to a chosen node.

use sim_core::clients::script::Scripted;
use sim_core::clients::workload::Values;
use sim_core::{Load, Routing, SimDuration};

use crate::format::validated::{ValidScenario, erased};
use crate::runner::driver;

/// Returns an override that adds a client, modeled on the first client group, that sends one request to `node` at time
/// `at`.
///
/// # Errors
/// The scenario has no clients, or `node` does not exist.
pub fn one_request(loaded: &ValidScenario, at: SimDuration, node: &str) -> Result<String, String> {
    let scenario = &loaded.scenario;
    let mut client = scenario.clients.first().ok_or("this scenario has no clients")?.clone();
    let names = driver::names(scenario, scenario.model.get());
    let index =
        names.iter().position(|name| name == node).ok_or_else(|| format!("there is no node {node}"))?;
    (client.count, client.start, client.stop) = (1, SimDuration::ZERO, None);
    client.load = Load::Script(vec![Scripted::new(at)]);
    // If the original client follows redirects, so does the probe.
    client.routing = match client.routing {
        Routing::Sticky | Routing::Near | Routing::StickyFrom(_) => Routing::StickyFrom(index as u32),
        _ => Routing::Node(index as u32),
    };
    client.mix.values = Values::Apart;
    let text = ron::ser::to_string(erased(&client)).map_err(|reason| reason.to_string())?;
    Ok(format!("clients[{}]={text}", scenario.clients.len()))
}

#[cfg(test)]
mod tests {
    use sim_core::{Call, SimDuration, Value};

    use super::one_request;
    use crate::runner::{RunOptions, run};

    #[test]
    fn the_request_comes_and_all_others_stay() {
        let before = crate::load("raft/leader-crash", &[]).expect("a scenario");
        let line = one_request(&before, SimDuration::secs(2), "n3").expect("a client");
        let after = crate::load("raft/leader-crash", &[line]).expect("a valid override");
        let asked = |loaded| {
            let record = run(loaded, 1, &RunOptions::default()).record;
            let entries = record.history.entries.into_iter().map(|entry| (entry.invoked, entry.operation));
            entries.take(500).collect::<Vec<_>>()
        };
        let (before, after) = (asked(&before), asked(&after));
        let new: Vec<_> = after.iter().filter(|entry| !before.contains(entry)).collect();
        assert_eq!(new.len(), 1, "{new:?}");
        assert_eq!(new[0].0.0, SimDuration::secs(2).0);
    }

    #[test]
    fn what_others_write_stays() {
        let before = crate::load("quorum/strict", &[]).expect("a scenario");
        let written = |loaded| {
            let record = run(loaded, 1, &RunOptions::default()).record;
            let early =
                record.history.entries.into_iter().filter(|entry| entry.invoked.0 < SimDuration::secs(1).0);
            early.map(|entry| (entry.invoked, entry.operation)).collect::<Vec<_>>()
        };
        let line = one_request(&before, SimDuration::secs(1), "n1").expect("a client");
        let after = crate::load("quorum/strict", &[line]).expect("a valid override");
        let before = written(&before);
        assert!(before.iter().any(|(_, operation)| matches!(operation.call, Call::Write(Value::Int(2..)))));
        assert_eq!(before, written(&after));
    }

    #[test]
    fn a_follower_sends_the_request_to_the_leader() {
        let before = crate::load("raft/healthy", &[]).expect("a scenario");
        for node in ["n0", "n1", "n2"] {
            let line = one_request(&before, SimDuration::secs(2), node).expect("a client");
            let after = crate::load("raft/healthy", &[line]).expect("a valid override");
            let entries = run(&after, 1, &RunOptions::default()).record.history.entries;
            let asked =
                entries.iter().find(|entry| entry.invoked.0 == SimDuration::secs(2).0).expect("the request");
            assert!(asked.is_ok(), "{node}");
        }
    }

    #[test]
    fn nobody_asks_where_there_are_no_clients() {
        let lonely = crate::load("swim/mass-restart", &[]).expect("a scenario");
        assert!(one_request(&lonely, SimDuration::ZERO, "n0").is_err());
    }
}
