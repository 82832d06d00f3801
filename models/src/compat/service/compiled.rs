//! Frozen copies of a compiled service graph.
//!
//! Nodes run a living plan that shares its bills, ledgers, fleets and endpoints with the frozen one, so the frozen plan
//! shows the state of the run.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use sim_core::{Distribution, SimDuration, Time};

use super::frozen::{Frozen, frozen_enum, frozen_structs};
use super::settings::{Edge, Service, ServiceSpec, TopicSpec};
use crate::services::messages::Route;
use crate::services::plan as compile;
use crate::services::plan::cost::Bill;
use crate::services::plan::database::EmbeddedDb;
use crate::services::plan::names::EdgeNames;
use crate::services::plan::platform::endpoints::Endpoints;
use crate::services::plan::platform::fleet::Fleet;
use crate::services::plan::{Ledger, broker};
use crate::services::policy::cache::CacheConfig;

#[derive(Clone, Debug)]
pub struct NodePlan {
    pub plan: Arc<Plan>,
    pub part: u16,
}

frozen_structs! {
    (Clone, Debug)
    compile::Plan {
        same { window: Option<SimDuration>, trace_every: Option<u64> }
        frozen { parts: Vec<Part> }
        added { is_deadlock_free, tcp, user_location, zone_names, client_zones }
    }
    compile::Part {
        same {
            name: &'static str, first: u32, count: u32, zones: Vec<u16>, registered: Vec<(SimDuration, Vec<u32>)>,
        }
        frozen {
            fleet: Option<Fleet>, endpoints: Option<Endpoints>, bill: Option<Bill>, edges: Vec<PlanEdge>,
            kind: PartKind,
        }
        added { audit, topic, pools, has_pooled_callers }
    }
    compile::PlanEdge {
        same { to: u16, route: Route, names: EdgeNames, lesser: bool }
        frozen { spec: Edge }
        added { pool }
    }
}

frozen_structs! {
    (Clone, Debug, Default)
    compile::Program {
        same { caches: Vec<(CacheConfig, bool)>, routes: Vec<(String, u16)>, write_backs: Vec<(SimDuration, u16)> }
        frozen { ops: Vec<Op>, ledger: Ledger, changed: Option<Box<Program>> }
        rest compile::Program::default();
    }
}

frozen_enum! {
    #[derive(Clone, Debug)]
    PartKind = compile::PartKind {
        Users,
        Service(spec: Box<ServiceSpec> as frozen, program: Program as frozen),
        Topic(spec: TopicSpec as frozen),
        Store(database: Arc<EmbeddedDb>),
        Scaler(service: u16),
        Controller(service: u16),
    } else unreachable!("released settings compile to released parts")
}

frozen_enum! {
    #[derive(Clone, Debug)]
    Op = compile::Op {
        Work(time: Distribution),
        Calls { first: u16, edges: u16, copies: u32, need: Option<u32> },
        Chance(chance: f64, otherwise: u16),
        Lookup(cache: u16, hit: u16),
        Fill(cache: u16),
        Invalidate,
        WriteBack(number: u16, next: u16),
        Flag(shares: Vec<(Time, f64)>, otherwise: u16),
        Jump(next: u16),
        Fail(chance: f64),
        Effect,
        FillAll,
        End,
    } else unreachable!("released steps compile to released instructions")
}

/// Both plans use these types. A conversion shares their state, which a clone would reset.
macro_rules! shared {
    ($($name:ident),*) => {$(
        impl Frozen for $name {
            type Living = $name;
            fn thaw(&self) -> $name {
                self.share()
            }
            fn freeze(living: &$name) -> $name {
                living.share()
            }
        }
    )*};
}

shared!(Bill, Endpoints, Fleet, Ledger);

impl Plan {
    #[must_use]
    pub fn new(service: &Service, locations: &[String]) -> Plan {
        Plan::freeze(&compile::Plan::compile(&service.thaw(), locations))
    }
    #[must_use]
    pub fn cost(&self, at: Time) -> Option<f64> {
        self.thaw().cost(at)
    }

    /// Freezes a plan, and records that its nodes run `living`.
    pub(super) fn standing_for(living: &Arc<compile::Plan>) -> Arc<Plan> {
        let plan = Arc::new(Plan::freeze(living));
        twins().push((Arc::downgrade(&plan), Arc::clone(living)));
        plan
    }
}

impl Program {
    #[must_use]
    pub fn of(&self, is_changed: bool) -> &Program {
        self.changed.as_deref().filter(|_| is_changed).unwrap_or(self)
    }
    #[must_use]
    pub fn entry(&self, route: Route) -> Option<u16> {
        self.thaw().entry(route)
    }
}

impl NodePlan {
    /// Returns the living configuration. All nodes with one frozen plan get one living plan.
    pub(super) fn living(&self) -> compile::NodePlan {
        let mut twins = twins();
        let known = twins.iter().find(|(frozen, _)| frozen.as_ptr() == Arc::as_ptr(&self.plan));
        let plan = known.map(|(_, living)| Arc::clone(living)).unwrap_or_else(|| {
            let mut living = self.plan.thaw();
            broker::link(&mut living.parts);
            let living = Arc::new(living);
            twins.push((Arc::downgrade(&self.plan), Arc::clone(&living)));
            living
        });
        compile::NodePlan { plan, part: self.part }
    }
}

type Twins = Vec<(Weak<Plan>, Arc<compile::Plan>)>;

/// Returns the living plan of each frozen plan in use. A frozen plan cannot hold it, because all its fields are released.
fn twins() -> MutexGuard<'static, Twins> {
    static TWINS: Mutex<Twins> = Mutex::new(Vec::new());
    let mut twins = TWINS.lock().unwrap_or_else(PoisonError::into_inner);
    twins.retain(|(frozen, _)| frozen.strong_count() > 0);
    twins
}
