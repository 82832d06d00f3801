//! Tests that constructors in code give the same defaults as a file that omits the optional fields.

use indexmap::IndexMap;
use models::services::Service;
use models::services::settings::{Edge, ServiceSpec, Step, Subscription, TopicSpec};
use models::stores::quorum::Quorum;
use scenarios::format::schema::Scenario;
use sim_core::clients::ClientConfig;
use sim_core::clients::retry::RetryConfig;
use sim_core::clients::script::Scripted;
use sim_core::clients::workload::OperationKind;
use sim_core::policy::Layer;
use sim_core::policy::bulkhead::BulkheadConfig;
use sim_core::policy::concurrency::{LimitConfig, Rule};
use sim_core::policy::hedge::{HedgeConfig, HedgeDelay};
use sim_core::policy::retry::RetryConfig as Retries;
use sim_core::{ConsistencyLevel, DiskConfig, Distribution, Load, SimDuration, WorkloadConfig};

fn check(built: &Scenario, text: &str) {
    let read = Scenario::parse(text, "text").unwrap_or_else(|reason| panic!("{reason}"));
    assert_eq!(*built, read, "\n{}", built.to_text());
}

#[test]
fn a_scenario_with_scripted_clients() {
    let latency = Distribution::Fixed(SimDuration::ms(1));
    let quorum = Quorum::new(3, ConsistencyLevel::Quorum, ConsistencyLevel::Replicas(2));
    let mut built = Scenario::new("a test", quorum, 3, latency, SimDuration::secs(5));
    built.cluster.disk = DiskConfig::new(Distribution::Fixed(SimDuration::ms(2)));
    let script = vec![Scripted::new(SimDuration::secs(1))];
    let mut clients =
        ClientConfig::new(2, Load::Script(script), WorkloadConfig::new(vec![(OperationKind::Read, 1.0)], 4));
    clients.retry = RetryConfig::new(SimDuration::secs(2), 3);
    built.clients.push(clients);
    check(
        &built,
        "(about: \"a test\", model: Quorum(n: 3, r: Quorum, w: Replicas(2)), \
         cluster: (nodes: 3, disk: (sync: \"2ms\")), network: (link: (latency: \"1ms\")), \
         clients: [(count: 2, load: Script([(at: \"1s\")]), mix: (operations: [(Read, 1)], keys: 4), \
         retry: (timeout: \"2s\", attempts: 3))], run: (duration: \"5s\"), checks: [])",
    );
}

#[test]
fn services_with_policies() {
    let mut call = Edge::new("shop");
    let rule = Rule::Gradient { tolerance: 1.5, smoothing: 0.2 };
    call.policies = vec![
        Layer::Timeout(SimDuration::secs(1)),
        Layer::Retry(Retries::new(3)),
        Layer::Bulkhead(BulkheadConfig::new(10)),
        Layer::Concurrency(LimitConfig::new(rule, 20, 100)),
        Layer::Hedge(HedgeConfig::new(HedgeDelay::Fixed(SimDuration::ms(50)))),
    ];
    let work = Step::Work(Distribution::Fixed(SimDuration::ms(5)));
    let shop = ServiceSpec::new(4, vec![work, Step::Publish(Edge::new("orders"))]);
    let audit = ServiceSpec::new(1, Vec::new());
    let services = IndexMap::from([("shop".to_string(), shop), ("audit".to_string(), audit)]);
    let mut service = Service::new(vec![call], services);
    let mut subscription = Subscription::new(Edge::new("audit"), 1);
    subscription.attempts = Some(3);
    let topic = TopicSpec::new(vec![subscription]);
    service.topics.insert("orders".into(), topic);
    let built =
        Scenario::new("a test", service, 4, Distribution::Fixed(SimDuration::ms(1)), SimDuration::secs(5));
    check(
        &built,
        "(about: \"a test\", model: Service(\
         users: (calls: [(to: \"shop\", policies: [Timeout(\"1s\"), Retry((attempts: 3)), Bulkhead((places: 10)), \
         Concurrency((rule: Gradient(tolerance: 1.5, smoothing: 0.2), initial: 20, most: 100)), \
         Hedge((after: Fixed(\"50ms\")))])]), \
         services: {\"shop\": (workers: 4, steps: [Work(\"5ms\"), Publish((to: \"orders\"))]), \
         \"audit\": (workers: 1, steps: [])}, \
         topics: {\"orders\": (subscriptions: [(deliver: (to: \"audit\"), at_once: 1, attempts: 3)])}), \
         cluster: (nodes: 4), network: (link: (latency: \"1ms\")), run: (duration: \"5s\"), checks: [])",
    );
}
