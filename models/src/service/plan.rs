//! A graph of services made ready to run: nodes numbered, steps as short programs with jumps, edges in a row.

use std::sync::{Arc, Mutex, PoisonError};

use sim_core::lists::CollectVec as _;
use sim_core::peer::Peer;
use sim_core::random::distribution::Distribution;
use sim_core::sorted::{SortedMap, SortedSet};
use sim_core::time::{Span, Time};

use super::bill::Bill;
use super::config::{Edge, Service, ServiceSpec, Step, TopicSpec};
use super::figures::{EdgeNames, name};
use super::message::Route;
use super::paid::Tariff;
use super::pod::endpoints::Endpoints;
use super::scale::fleet::Fleet;
use super::steps::Routes;
use super::store::Lodgings;
use crate::policy::Layer;
use crate::policy::cache::CacheConfig;

/// The route of a call that reads from a database; any other writes.
pub(super) const READ: &str = "read";

/// The name of the node that starts and stops the instances of a service, if there is one.
pub(super) fn manager_name(service: &str, spec: &ServiceSpec) -> Option<String> {
    let kind = if spec.has_scaler() {
        "autoscaler"
    } else if spec.has_controller() {
        "controller"
    } else {
        return None;
    };
    Some(format!("{service}-{kind}"))
}

/// A whole graph.
#[derive(Clone, Debug)]
pub struct Plan {
    /// Users, services, topics, databases, then the nodes that start and stop instances, in the order of their nodes.
    pub parts: Vec<Part>,
    /// How often figures are told.
    pub window: Option<Span>,
    /// Every n-th request leaves a trace.
    pub trace_every: Option<u64>,
}

/// Users, a service or a topic.
#[derive(Clone, Debug)]
pub struct Part {
    /// Its name.
    pub name: &'static str,
    /// Its first node.
    pub first: u32,
    /// How many nodes.
    pub count: u32,
    /// The zone of each node, as a number.
    pub zones: Vec<u16>,
    /// What discovery says when; everything, always, if empty.
    pub registered: Vec<(Span, Vec<u32>)>,
    /// Its instances, if it is an autoscaled service.
    pub fleet: Option<Fleet>,
    /// Its instances, if a kubelet looks after them.
    pub endpoints: Option<Endpoints>,
    /// What it costs, if it has a price.
    pub bill: Option<Bill>,
    /// Whom it calls.
    pub edges: Vec<PlanEdge>,
    /// What it is.
    pub kind: PartKind,
}

/// What a part is.
#[derive(Clone, Debug)]
pub enum PartKind {
    /// Users.
    Users,
    /// A service and its program.
    Service(Box<ServiceSpec>, Program),
    /// A topic.
    Topic(TopicSpec),
    /// A database.
    Store(Arc<Lodgings>),
    /// What scales the service that is this part.
    Scaler(u16),
    /// What replaces the instances of the service that is this part.
    Controller(u16),
}

/// An edge.
#[derive(Clone, Debug)]
pub struct PlanEdge {
    /// Its settings.
    pub spec: Edge,
    /// The part it leads to.
    pub to: u16,
    /// The callee's method; its steps without one.
    pub route: Route,
    /// The names of its figures.
    pub names: EdgeNames,
    /// Whether its calls may get lesser answers: there is a fallback on it or below it.
    pub lesser: bool,
}

/// A service's steps.
#[derive(Clone, Debug, Default)]
pub struct Program {
    /// In order; it ends behind the last.
    pub ops: Vec<Op>,
    /// The caches that lookups name.
    pub caches: Vec<(CacheConfig, bool)>,
    /// Where routes begin.
    pub routes: Vec<(String, u16)>,
    /// How long writes wait in memory, and where the steps begin that write them.
    pub write_backs: Vec<(Span, u16)>,
    /// Effects of all instances.
    pub ledger: Ledger,
    /// The program of the version that rollouts bring, if it is another one.
    pub changed: Option<Box<Program>>,
}

/// The effects of a service in the outside world, by idempotency key. An instance that restarts does not undo them, and other
/// instances find them there.
#[derive(Debug, Default)]
pub struct Ledger {
    effects: Mutex<SortedSet<u64>>,
    /// How many writes each node has only in its memory.
    unwritten: Mutex<SortedMap<usize, u32>>,
}

impl Clone for Ledger {
    /// Another run begins without effects.
    fn clone(&self) -> Ledger {
        Ledger::default()
    }
}

impl Ledger {
    /// Enters an effect. Returns whether it is the first under its key.
    pub fn enter(&self, request: u64) -> bool {
        self.effects.lock().unwrap_or_else(PoisonError::into_inner).insert(request)
    }

    /// This many writes are only in a node's memory from now on. Returns how many there were.
    pub fn owes(&self, node: Peer, writes: u32) -> u32 {
        let mut unwritten = self.unwritten.lock().unwrap_or_else(PoisonError::into_inner);
        unwritten.insert(node.index(), writes).unwrap_or(0)
    }
}

/// One instruction.
#[derive(Clone, Debug)]
pub enum Op {
    /// A worker is busy.
    Work(Distribution),
    /// Calls over these edges (first, how many), each so many times; goes on when so many have succeeded.
    Calls {
        /// The first edge.
        first: u16,
        /// How many edges.
        edges: u16,
        /// How many calls over each.
        copies: u32,
        /// How many must succeed; all that are made if absent.
        need: Option<u32>,
    },
    /// Goes on with this probability, else at the place given.
    Chance(f64, u16),
    /// Looks into a cache; if the key is there, goes on at the place given.
    Lookup(u16, u16),
    /// Stores the key in a cache.
    Fill(u16),
    /// Drops the key from all caches.
    Invalidate,
    /// Leaves the key to be written later; goes on at the place given.
    WriteBack(u16, u16),
    /// Goes on if the feature is on for the key, else at the place given. Shares grow with time.
    Flag(Vec<(Time, f64)>, u16),
    /// Goes on at the place given.
    Jump(u16),
    /// Fails with this probability.
    Fail(f64),
    /// Does something that must happen once.
    Effect,
    /// Stores the key in all caches.
    FillAll,
    /// Is done: what follows belongs to another route.
    End,
}

/// Which part a node belongs to, with the graph around it: the configuration of a node.
#[derive(Clone, Debug)]
pub struct NodePlan {
    /// The graph.
    pub plan: Arc<Plan>,
    /// The part.
    pub part: u16,
}

impl Plan {
    /// The plan of a graph that has been validated, on machines whose zones go round in this order.
    #[must_use]
    pub fn new(service: &Service, places: &[String]) -> Plan {
        let mut zones: Vec<String> = Vec::new();
        let mut zone_of = |place: &String| {
            let found = zones.iter().position(|zone| zone == place);
            found.unwrap_or_else(|| {
                zones.push(place.clone());
                zones.len() - 1
            }) as u16
        };
        let mut parts: Vec<Part> = Vec::new();
        let mut add = |parts: &mut Vec<Part>, label: &str, count: u32, own: &[String], kind: PartKind| {
            let places = if own.is_empty() { places } else { own };
            let zones = (0..count as usize)
                .map(|i| if places.is_empty() { 0 } else { zone_of(&places[i % places.len()]) })
                .collect_vec();
            let first = parts.last().map_or(0, |part: &Part| part.first + part.count);
            let registered = match &kind {
                PartKind::Service(spec, _) => spec.registered.clone(),
                PartKind::Store(lodgings) => vec![(Span::ZERO, lodgings.doors.clone().collect_vec())],
                _ => Vec::new(),
            };
            let tariff = Tariff::new(service.prices.get(label).map_or(&[], |price| &price.by_day));
            let (fleet, endpoints) = (fleet(&kind, &tariff), endpoints(&kind, count, tariff));
            let (bill, edges) = (service.prices.get(label).cloned().map(Bill::new), Vec::new());
            let name = name(label);
            parts.push(Part { name, first, count, zones, registered, fleet, endpoints, bill, edges, kind });
        };
        add(&mut parts, "users", service.users.nodes, &service.users.places, PartKind::Users);
        for (label, spec) in &service.services {
            let kind = PartKind::Service(Box::new(spec.clone()), Program::default());
            add(&mut parts, label, spec.nodes(), &spec.places, kind);
        }
        for (label, spec) in &service.topics {
            add(&mut parts, label, 1, &spec.places, PartKind::Topic(spec.clone()));
        }
        for (label, spec) in &service.stores {
            let lodgings = Lodgings::new(&spec.model, &spec.machines());
            add(&mut parts, label, spec.nodes, &spec.places, PartKind::Store(Arc::new(lodgings)));
        }
        // Users are the first part.
        for (of, (label, spec)) in (1..).zip(&service.services) {
            let kind = if spec.has_scaler() { PartKind::Scaler(of) } else { PartKind::Controller(of) };
            if let Some(name) = manager_name(label, spec) {
                add(&mut parts, &name, 1, &[], kind);
            }
        }
        tell_managers(&mut parts);
        let names: Vec<&'static str> = parts.iter().map(|part| part.name).collect_vec();
        for part in &mut parts {
            let mut edges = Edges { from: part.name, names: &names, list: Vec::new() };
            match &mut part.kind {
                PartKind::Store(_) | PartKind::Scaler(_) | PartKind::Controller(_) => {}
                PartKind::Users => service.users.calls.iter().for_each(|edge| edges.add(edge)),
                PartKind::Topic(spec) => {
                    spec.subscriptions.iter().for_each(|subscription| edges.add(&subscription.deliver));
                }
                PartKind::Service(spec, program) => {
                    compile_service(&spec.steps, &spec.routes, program, &mut edges);
                    if let Some((steps, routes)) = spec.changed() {
                        let mut changed = Program::default();
                        compile_service(&steps, &routes, &mut changed, &mut edges);
                        program.changed = Some(Box::new(changed));
                    }
                }
            }
            part.edges = edges.list;
        }
        lesser(&mut parts);
        Plan { parts, window: service.window, trace_every: service.trace_every }
    }
}

impl Program {
    /// The program of an instance whose version is the changed one, or is not.
    #[must_use]
    pub fn of(&self, is_changed: bool) -> &Program {
        self.changed.as_deref().filter(|_| is_changed).unwrap_or(self)
    }

    /// Where a route begins; `None` if this version of the service does not have it.
    #[must_use]
    pub fn entry(&self, route: Route) -> Option<u16> {
        let Some(name) = route.0 else { return Some(0) };
        self.routes.iter().find(|(own, _)| own == name).map(|(_, at)| *at)
    }
}

/// The instances of an autoscaled service.
fn fleet(kind: &PartKind, tariff: &Tariff) -> Option<Fleet> {
    let PartKind::Service(spec, _) = kind else { return None };
    spec.autoscale.as_ref().map(|config| Fleet::new(config, spec.workers, spec.instances, tariff.clone()))
}

/// The instances of a service with a kubelet.
fn endpoints(kind: &PartKind, machines: u32, tariff: Tariff) -> Option<Endpoints> {
    let PartKind::Service(spec, _) = kind else { return None };
    spec.has_kubelet().then(|| Endpoints::new(spec.instances, machines, tariff))
}

/// Tells services which node decides about their instances.
fn tell_managers(parts: &mut [Part]) {
    let manages = |part: &Part| match part.kind {
        PartKind::Scaler(of) | PartKind::Controller(of) => Some((usize::from(of), Peer::node(part.first))),
        _ => None,
    };
    let managers: Vec<(usize, Peer)> = parts.iter().filter_map(manages).collect_vec();
    for (of, node) in managers {
        parts[of].fleet.iter_mut().for_each(|fleet| fleet.scaler = Some(node));
        parts[of].endpoints.iter_mut().for_each(|endpoints| endpoints.controller = Some(node));
    }
}

/// Finds the edges whose calls may get lesser answers.
fn lesser(parts: &mut [Part]) {
    let falls = |edge: &PlanEdge| edge.spec.policies.contains(&Layer::Fallback);
    loop {
        let gives: Vec<bool> = parts
            .iter()
            .map(|part| {
                matches!(part.kind, PartKind::Service(..))
                    && part.edges.iter().any(|edge| edge.lesser || edge.spec.optional)
            })
            .collect_vec();
        let mut changed = false;
        for edge in parts.iter_mut().flat_map(|part| &mut part.edges) {
            if !edge.lesser && (falls(edge) || gives[usize::from(edge.to)]) {
                (edge.lesser, changed) = (true, true);
            }
        }
        if !changed {
            return;
        }
    }
}

struct Edges<'a> {
    from: &'static str,
    names: &'a [&'static str],
    list: Vec<PlanEdge>,
}

impl Edges<'_> {
    fn add(&mut self, edge: &Edge) {
        let to = self.names.iter().position(|name| *name == edge.to).unwrap_or(0) as u16;
        self.list.push(PlanEdge {
            spec: edge.clone(),
            to,
            names: EdgeNames::new(self.from, &edge.to),
            lesser: false,
            route: Route(edge.route.as_deref().map(name)),
        });
    }
}

fn compile_service(steps: &[Step], routes: &Routes, program: &mut Program, edges: &mut Edges<'_>) {
    compile(steps, program, edges);
    for (route, steps) in routes {
        program.ops.push(Op::End);
        program.routes.push((route.clone(), program.ops.len() as u16));
        compile(steps, program, edges);
    }
}

fn compile(steps: &[Step], program: &mut Program, edges: &mut Edges<'_>) {
    for step in steps {
        let first = edges.list.len() as u16;
        let calls = |edges: u16, copies: u32, need: Option<u32>| Op::Calls { first, edges, copies, need };
        match step {
            Step::Work(time) => program.ops.push(Op::Work(time.clone())),
            Step::Call(edge) | Step::Publish(edge) => {
                edges.add(edge);
                program.ops.push(calls(1, 1, None));
            }
            Step::All { calls: list, need } => {
                list.iter().for_each(|edge| edges.add(edge));
                program.ops.push(calls(list.len() as u16, 1, *need));
            }
            Step::Spread { call, copies, need } => {
                edges.add(call);
                program.ops.push(calls(1, *copies, *need));
            }
            Step::Maybe(chance, inner) => {
                let at = program.ops.len();
                program.ops.push(Op::Chance(chance.get(), 0));
                compile(inner, program, edges);
                program.ops[at] = Op::Chance(chance.get(), program.ops.len() as u16);
            }
            Step::Cached { cache, coalesce, miss } => {
                let (at, number) = (program.ops.len(), program.caches.len() as u16);
                program.caches.push((*cache, *coalesce));
                program.ops.push(Op::Lookup(number, 0));
                compile(miss, program, edges);
                program.ops.push(Op::Fill(number));
                program.ops[at] = Op::Lookup(number, program.ops.len() as u16);
            }
            Step::Invalidate => program.ops.push(Op::Invalidate),
            Step::Refresh(inner) => {
                compile(inner, program, edges);
                program.ops.push(Op::FillAll);
            }
            Step::WriteBack { after, write } => {
                let (at, number) = (program.ops.len(), program.write_backs.len() as u16);
                program.write_backs.push((*after, at as u16 + 1));
                program.ops.push(Op::WriteBack(number, 0));
                compile(write, program, edges);
                program.ops.push(Op::End);
                program.ops[at] = Op::WriteBack(number, program.ops.len() as u16);
            }
            Step::Flag { shares, on, off } => {
                let shares = shares.iter().map(|own| (Time::ZERO + own.0, own.1.get())).collect_vec();
                let at = program.ops.len();
                program.ops.push(Op::Jump(0));
                compile(on, program, edges);
                let end = program.ops.len();
                program.ops.push(Op::Jump(0));
                program.ops[at] = Op::Flag(shares, end as u16 + 1);
                compile(off, program, edges);
                program.ops[end] = Op::Jump(program.ops.len() as u16);
            }
            Step::Fail(chance) => program.ops.push(Op::Fail(chance.get())),
            Step::Effect => program.ops.push(Op::Effect),
        }
    }
}
