//! The model of a test. Searches copy a scenario as text, so the model names its test, and a table has the closures.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::panic::Location;
use std::pin::Pin;
use std::sync::LazyLock;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use models::interface::capabilities::Capabilities;
use models::interface::hooks::ModelHooks;
use models::interface::{Cluster, Knob, Model};
use serde::{Deserialize, Serialize};
use sim_core::types::describe::Shape;
use sim_core::{ConfigError, Crash, Describe, NodeGroup, Peer};

use super::{Result, Test, hang};
use crate::host::{Host, Setup};
use crate::net::directory::Directory;
use crate::runtime::hosting::TokioRuntime;
use crate::runtime::panics::fail_at;
use crate::runtime::process::Process;
use crate::runtime::{ambient, executor};
use crate::shared::Shared;
use crate::{Node, Service};

/// The mark of a client that has returned.
pub(super) const FINISHED: &str = "client finished";
/// Hosts have this long to listen before the clients start.
pub(super) const HEAD_START: Duration = Duration::from_millis(100);

type Main = Pin<Box<dyn Future<Output = Result>>>;
/// A node's main function, and the place that has added it.
type Start = (Box<dyn FnMut() -> Main>, &'static Location<'static>);

/// The hosts and clients of one run.
pub struct Sim {
    /// The hosts come first.
    nodes: Vec<(String, Option<Start>)>,
    hosts: usize,
    /// `None` outside a run.
    script: Option<&'static Script>,
    power_offs: usize,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct TestHosts {
    pub(super) test: String,
}

pub(super) struct Script {
    pub(super) test: Test,
    pub(super) names: Vec<String>,
    pub(super) clients: usize,
    /// The most calls of `power_off` in one run so far.
    pub(super) power_offs: AtomicUsize,
    runtime: TokioRuntime,
}

static SCRIPTS: LazyLock<Shared<BTreeMap<String, &Script>>> = LazyLock::new(Shared::default);

thread_local! {
    /// The nodes of this thread's run.
    static SIM: RefCell<Option<Sim>> = const { RefCell::new(None) };
}

impl Sim {
    /// Adds a host, which calls `main` at each start. Its tasks go on after `main` returns.
    ///
    /// If the name is an IPv4 address, the host has that address.
    #[track_caller]
    pub fn host<F: Future<Output = Result> + 'static>(
        &mut self,
        name: impl Into<String>,
        mut main: impl FnMut() -> F + 'static,
    ) {
        self.nodes.insert(
            self.hosts,
            (name.into(), Some((Box::new(move || Box::pin(main())), Location::caller()))),
        );
        self.hosts += 1;
    }

    /// Adds a client, which starts 100 ms after the hosts. A run ends when all clients have returned.
    #[track_caller]
    pub fn client(&mut self, name: impl Into<String>, main: impl Future<Output = Result> + 'static) {
        let mut main = Some(main);
        self.nodes.push((
            name.into(),
            Some((
                Box::new(move || Box::pin(main.take().expect("a client starts once"))),
                Location::caller(),
            )),
        ));
    }

    fn of(test: &Test) -> Sim {
        let mut sim = Sim { nodes: Vec::new(), hosts: 0, script: None, power_offs: 0 };
        (test.setup)(&mut sim);
        sim
    }

    fn names(&self) -> Vec<String> {
        self.nodes.iter().map(|(name, _)| name.clone()).collect()
    }
}

pub(super) fn is_running() -> bool {
    SIM.with_borrow(Option::is_some)
}

pub(super) fn is_host(node: Peer) -> bool {
    SIM.with_borrow(|sim| sim.as_ref().is_some_and(|sim| node.index() < sim.hosts))
}

/// Returns the place that has added each node.
fn places() -> Vec<&'static Location<'static>> {
    let place = |(_, start): &(String, Option<Start>)| start.as_ref().expect("no node is starting").1;
    SIM.with_borrow(|sim| sim.iter().flat_map(|sim| &sim.nodes).map(place).collect())
}

/// Counts a call of `power_off`, and returns its effect.
pub(super) fn power_loss() -> Crash {
    let is_spared = SIM.with_borrow_mut(|sim| {
        let Some(Sim { script: Some(script), power_offs, .. }) = sim else { return false };
        *power_offs += 1;
        script.power_offs.fetch_max(*power_offs, Relaxed);
        script.test.spared.contains(power_offs)
    });
    if is_spared { Crash::KeepAll } else { Crash::LoseUnsynced }
}

impl TestHosts {
    pub(super) fn register(test: Test) -> std::result::Result<TestHosts, String> {
        scenarios::format::schema::registry::register::<TestHosts, _>();
        let sim = Sim::of(&test);
        let (names, clients) = (sim.names(), sim.nodes.len() - sim.hosts);
        Directory::validate(&names)?;
        if clients == 0 {
            return Err("a test ends when its clients have returned; add one with `sim.client`".into());
        }
        let mut scripts = SCRIPTS.lock();
        let key = format!("test {}", scripts.len());
        let runtime = TokioRuntime { model: key.clone().leak(), has_plain_names: true };
        scripts.insert(
            key.clone(),
            Box::leak(Box::new(Script { test, names, clients, power_offs: 0.into(), runtime })),
        );
        Ok(TestHosts { test: key })
    }

    pub(super) fn script(&self) -> &'static Script {
        // A wait for another run must leave no trace in this one.
        ambient::outside(|| SCRIPTS.lock()[&self.test])
    }
}

impl Service for TestHosts {
    const NAME: &'static str = "TestHosts";
    type Message = ();
    type Response = ();

    async fn run_local(self, node: Node<TestHosts>) -> crate::Result {
        let (script, me) = (self.script(), node.me());
        if !is_running() {
            let sim = Sim { script: Some(script), ..Sim::of(&script.test) };
            assert!(sim.names() == script.names, "a test must add the same hosts and clients in every run");
            SIM.set(Some(sim));
            executor::at_end(|| drop(SIM.take()));
        }
        let swap = |start| {
            SIM.with_borrow_mut(|sim| std::mem::replace(&mut sim.as_mut()?.nodes[me.index()].1, start))
        };
        let mut start = swap(None).expect("the run has this node");
        let (main, place) = (start.0(), start.1);
        swap(Some(start));
        if is_host(me) {
            match main.await {
                Ok(()) => {}
                Err(error) if Process::current().kernel.lock().has_disk_error() => {
                    return Err(error.to_string().into());
                }
                Err(error) => fail_at(place, &format!("the host returned an error: {error}")),
            }
            return Ok(());
        }
        tokio::time::sleep_until(tokio::time::Instant::now() + HEAD_START.saturating_sub(super::elapsed()))
            .await;
        let limit = script.test.time_limit;
        match tokio::time::timeout(limit, main).await {
            Ok(Ok(())) => node.mark(FINISHED),
            Ok(Err(error)) => fail_at(place, &format!("the client returned an error: {error}")),
            Err(_) => fail_at(place, &hang::message(limit, &places())),
        }
        Ok(())
    }
}

impl Describe for TestHosts {
    const SHAPE: Shape = Shape::UNDESCRIBED;
}

impl Model for TestHosts {
    type Node = Host<TestHosts>;
    type Invariants = ();

    const NAME: &'static str = <TestHosts as Service>::NAME;
    const SUMMARY: &'static str = "the hosts and clients of a test";
    const HOOKS: ModelHooks<Self> =
        ModelHooks { has_typed_loop: false, capabilities: Self::capabilities, ..ModelHooks::NONE };

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<Setup<TestHosts>>> {
        let Script { names, clients, .. } = self.script();
        let setup = Setup::new(self.clone(), names.clone(), *clients as u32);
        names.iter().map(|name| cluster.group(name, 1, setup.clone())).collect()
    }

    fn check_settings(&self, cluster: &Cluster) -> std::result::Result<(), ConfigError> {
        if !SCRIPTS.lock().contains_key(&self.test) {
            return Err(ConfigError {
                path: "model".into(),
                message: "a test cannot change its model".into(),
            });
        }
        let nodes = self.script().names.len();
        let error =
            ConfigError { path: "cluster.nodes".into(), message: format!("the test has {nodes} nodes") };
        if nodes == cluster.nodes as usize { Ok(()) } else { Err(error) }
    }

    fn has_planned_stops(&self) -> bool {
        true
    }

    fn knobs(&self, _: &Cluster) -> Vec<Knob> {
        vec![Knob::nodes([])]
    }
}

impl TestHosts {
    fn capabilities(&self) -> Capabilities<'_> {
        Capabilities { runtime: Some(&self.script().runtime), ..Capabilities::default() }
    }
}
