//! Builds an override that adds a probe client, which sends a single request to a chosen node.

mod groups;

use sim_core::clients::ClientConfig;
use sim_core::clients::script::Scripted;
use sim_core::clients::workload::{OperationKind, Values};
use sim_core::policy::Layer;
use sim_core::{Load, Routing, SimDuration, Value};

use crate::format::schema::Scenario;
use crate::format::validated::{ValidScenario, erased};
use crate::runner::driver;
use groups::{Groups, has_value};

const NO_CLIENTS: &str = "this scenario has no clients";

/// Whether a request reads or changes the data.
#[derive(Clone, Copy, PartialEq)]
enum Access {
    Read,
    Write,
}

/// Builds the clients of requests to one scenario. Each depends on the clients before it.
pub(crate) struct Requests<'a> {
    scenario: &'a Scenario,
    nodes: Vec<String>,
    groups: Groups,
}

/// Adds several requests, without loading the scenario again after each.
pub(crate) fn with_requests(loaded: &ValidScenario, lines: &[String]) -> Result<ValidScenario, String> {
    let mut requests = Requests::of(&loaded.scenario);
    let mut overrides = Vec::new();
    for line in lines {
        let client = requests.client(line)?;
        overrides.push(requests.override_of(&client)?);
        requests.push(client);
    }
    loaded.with_stored(&overrides).map_err(|why| {
        lines.last().and_then(|request| wrong_node(loaded, request)).unwrap_or_else(|| why.to_string())
    })
}

/// Explains a request that is invalid only at its node. A model's nodes for clients are its last ones.
fn wrong_node(loaded: &ValidScenario, request: &str) -> Option<String> {
    let requests = Requests::of(&loaded.scenario);
    let node = request.split_whitespace().nth(1)?;
    let last = requests.nodes.last()?;
    let is_valid = |text: &str| requests.override_for(text).is_ok_and(|line| loaded.with(&[line]).is_ok());
    (!is_valid(request) && is_valid(&request.replacen(node, last, 1)))
        .then(|| format!("{node} takes no requests from clients; send it to {last}, for example"))
}

impl<'a> Requests<'a> {
    fn of(scenario: &'a Scenario) -> Requests<'a> {
        Requests::after(scenario, &scenario.clients)
    }

    /// Begins with `clients` in place of the scenario's own.
    pub(crate) fn after(scenario: &'a Scenario, clients: &[ClientConfig]) -> Requests<'a> {
        let mut groups = Groups::default();
        clients.iter().for_each(|client| groups.push(client.clone()));
        Requests { scenario, nodes: driver::names(scenario, scenario.model.get()), groups }
    }

    pub(crate) fn push(&mut self, client: ClientConfig) {
        self.groups.push(client);
    }

    /// Returns the override that appends `client` to the clients so far.
    pub(crate) fn override_of(&self, client: &ClientConfig) -> Result<String, String> {
        let text = ron::ser::to_string(erased(client)).map_err(|reason| reason.to_string())?;
        Ok(format!("clients[{}]={text}", self.groups.len()))
    }

    /// Returns the override for a request in the form `TIME NODE [read|write]`, such as `1.2s n0 write`.
    ///
    /// A read or a write uses the scenario's first key, unless the node serves reads of another key only. It has one
    /// attempt, so that no retry takes it to another node. It follows redirects if the scenario's clients do.
    /// Without the last word, the request comes from the first client group's workload.
    ///
    /// # Errors
    /// The request is malformed, the scenario has no clients or no such node, or its model has no such operation.
    pub(crate) fn override_for(&self, request: &str) -> Result<String, String> {
        self.override_of(&self.client(request)?)
    }

    fn plain_client(&self, at: SimDuration, node: &str) -> Result<ClientConfig, String> {
        let group = self.groups.first().ok_or(NO_CLIENTS)?;
        Ok(probe(group, Scripted::new(at), self.node_index(node)?))
    }

    fn client(&self, request: &str) -> Result<ClientConfig, String> {
        let (at, node, access) = match request.split_whitespace().collect::<Vec<_>>()[..] {
            [at, node] => return self.plain_client(at.parse()?, node),
            [at, node, "read"] => (at, node, Access::Read),
            [at, node, "write"] => (at, node, Access::Write),
            _ => {
                return Err(format!(
                    "expected a request such as `5.1s n3 read` or `5.1s n3 write`, found \"{request}\""
                ));
            }
        };
        let first = self.groups.first().ok_or(NO_CLIENTS)?;
        let (node, kind) = (self.node_index(node)?, self.operation_kind(access)?);
        // Groups can differ in their zone and consistency levels, so copy the group that is most like the request.
        let group = self.groups.issuing(kind, node).unwrap_or(first);
        let step = Scripted {
            operation: Some(kind),
            key: self.served_key(group, node).filter(|_| access == Access::Read).or(self.groups.first_key()),
            value: self.groups.unused_value().filter(|_| has_value(kind)),
            ..Scripted::new(at.parse()?)
        };
        let mut client = probe(group, step, node);
        client.retry.attempts = client.retry.attempts.min(1);
        client.policies.retain(|layer| !layer.is_retry() && !matches!(layer, Layer::Hedge(_)));
        if client.policies.is_empty() && !group.policies.is_empty() {
            client.policies.push(Layer::Timeout(self.scenario.run.duration));
        }
        Ok(client)
    }

    /// Returns the key that a read at `node` must ask for, if the node serves only some keys. The checks concern the key
    /// of a script, so a client that follows redirects keeps that key.
    fn served_key(&self, group: &ClientConfig, node: u32) -> Option<u64> {
        if follows_redirects(group) && self.groups.has_scripted_key() {
            return None;
        }
        let Scenario { model, cluster, .. } = self.scenario;
        model.get().capabilities().clients?.key_served_by(&cluster.machines(), node)
    }

    fn node_index(&self, node: &str) -> Result<u32, String> {
        let index = self.nodes.iter().position(|name| name == node).map(|index| index as u32);
        index.ok_or_else(|| match (self.nodes.first(), self.nodes.last()) {
            (Some(first), Some(last)) => format!("there is no node {node}; the nodes are {first} to {last}"),
            _ => format!("there is no node {node}"),
        })
    }

    /// Returns the kind of operation that reads or writes in this scenario: a counter's write is an increment, for
    /// example.
    fn operation_kind(&self, access: Access) -> Result<OperationKind, String> {
        let (plain, word) = match access {
            Access::Read => (OperationKind::Read, "read"),
            Access::Write => (OperationKind::Write, "write"),
        };
        let mut kinds: Vec<OperationKind> = self.groups.kinds().collect();
        kinds.sort_by_key(|kind| *kind != plain);
        kinds.push(plain);
        let fits = |kind: &OperationKind| match kind {
            OperationKind::Read | OperationKind::Dequeue => access == Access::Read,
            // A service decides what its methods do.
            OperationKind::Invoke(_) => true,
            _ => access == Access::Write,
        };
        let model = &self.scenario.model;
        let is_offered = |kind: &OperationKind| model.get().offers(&kind.call(Value::Nil, 0));
        kinds
            .into_iter()
            .filter(fits)
            .find(is_offered)
            .ok_or_else(|| format!("{} has no {word}", model.name()))
    }
}

fn follows_redirects(group: &ClientConfig) -> bool {
    matches!(group.routing, Routing::Sticky | Routing::StickyLocal | Routing::StickyFrom(_))
}

/// Returns a single client like those of `group`, which sends `step` to the node with index `node`.
fn probe(group: &ClientConfig, step: Scripted, node: u32) -> ClientConfig {
    let mut client = group.clone();
    (client.count, client.start, client.stop) = (1, SimDuration::ZERO, None);
    client.load = Load::Script(vec![step]);
    client.routing = if follows_redirects(group) { Routing::StickyFrom(node) } else { Routing::Node(node) };
    client.workload.values = Values::UniqueNegative;
    client
}

#[cfg(test)]
mod tests {
    use sim_core::{Call, SimDuration, Value};

    use super::with_requests;
    use crate::format::validated::ValidScenario;
    use crate::runner::{RunOptions, run};

    /// One scripted write of 7 to key 2. The clients retry on another node, and n2 is down.
    const SCRIPTED: &str = r#"(
        description: "One write",
        model: Quorum(n: 3, r: Quorum, w: Quorum),
        cluster: (nodes: 3),
        clients: [(
            count: 1,
            load: Script([(at: "100ms", operation: Some(Write), key: Some(2), value: Some(7))]),
            workload: (operations: [(Write, 1)], keys: 4),
            retry: (timeout: "200ms", attempts: 5),
        )],
        faults: [(when: At("50ms"), target: Nodes(["n2"]), fault: Crash(LoseUnsynced))],
        network: (link: (latency: Fixed("1ms"))),
        run: (duration: "4s"),
        checks: [Linearizable],
    )"#;

    /// Adds the requests to a scenario, and returns the history of its run.
    fn history(name: &str, text: &str, requests: &[&str]) -> Result<sim_core::History, String> {
        let written = ValidScenario::parse(name, text, &[]).expect("a scenario");
        let requests: Vec<String> = requests.iter().map(|request| request.to_string()).collect();
        let loaded = with_requests(&written, &requests)?;
        Ok(run(&loaded, 1, &RunOptions::default()).record.history)
    }

    #[test]
    fn writes_continue_a_script_and_no_retry_leaves_the_node() {
        let requests = ["1s n0 write", "1.5s n1 write", "2s n0 read", "2.5s n2 read"];
        let entries = history("scripted", SCRIPTED, &requests).expect("requests").entries;
        let seen: Vec<_> =
            entries.iter().map(|entry| (entry.operation.call.clone(), entry.is_ok())).collect();
        let write = |value| (Call::Write(Value::Int(value)), true);
        assert_eq!(seen, [write(7), write(8), write(9), (Call::Read, true), (Call::Read, false)]);
        assert!(entries.iter().all(|entry| entry.operation.key == entries[0].operation.key));
    }

    #[test]
    fn a_write_is_the_update_that_the_model_has() {
        let name = "crdt/counter-under-partition";
        let text = crate::format::library::text(name).expect("a scenario");
        let entries = history(name, text, &["1234ms n1 write"]).expect("a request").entries;
        let added =
            entries.iter().find(|entry| entry.invoked.0 == SimDuration::ms(1234).0).expect("the request");
        assert_eq!(added.operation.call, Call::Add(1));
    }

    #[test]
    fn a_malformed_request_is_refused() {
        for (request, reason) in [
            ("1s", "expected a request such as"),
            ("1s n0 delete", "found \"1s n0 delete\""),
            ("1s n3 read", "the nodes are n0 to n2"),
            ("soon n0 read", "soon"),
        ] {
            let found = history("scripted", SCRIPTED, &[request]).expect_err(request);
            assert!(found.contains(reason), "{found}");
        }
    }

    #[test]
    fn the_request_comes_and_all_others_stay() {
        let before = crate::resolve::load("raft/leader-crash", &[]).expect("a scenario");
        let after = with_requests(&before, &["2s n3".into()]).expect("a client");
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
        let before = crate::resolve::load("quorum/strict", &[]).expect("a scenario");
        let written = |loaded| {
            let record = run(loaded, 1, &RunOptions::default()).record;
            let early =
                record.history.entries.into_iter().filter(|entry| entry.invoked.0 < SimDuration::secs(1).0);
            early.map(|entry| (entry.invoked, entry.operation)).collect::<Vec<_>>()
        };
        let after = with_requests(&before, &["1s n1".into()]).expect("a client");
        let before = written(&before);
        assert!(before.iter().any(|(_, operation)| matches!(operation.call, Call::Write(Value::Int(2..)))));
        assert_eq!(before, written(&after));
    }

    #[test]
    fn a_follower_sends_the_request_to_the_leader() {
        let before = crate::resolve::load("raft/healthy", &[]).expect("a scenario");
        for node in ["n0", "n1", "n2"] {
            let after = with_requests(&before, &[format!("2s {node}")]).expect("a client");
            let entries = run(&after, 1, &RunOptions::default()).record.history.entries;
            let asked =
                entries.iter().find(|entry| entry.invoked.0 == SimDuration::secs(2).0).expect("the request");
            assert!(asked.is_ok(), "{node}");
        }
    }

    #[test]
    fn nobody_asks_where_there_are_no_clients() {
        let lonely = crate::resolve::load("swim/mass-restart", &[]).expect("a scenario");
        assert!(with_requests(&lonely, &["0s n0".into()]).is_err());
    }
}
