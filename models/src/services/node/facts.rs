//! The facts that a service node shows for the player's call graph.

use super::{Role, ServiceNode};
use crate::interface::StateView;
use crate::interface::facts::{
    HeldAttempts, HeldResource, Instance, Occupancy, PeriodicJob, TopicSubscription,
};
use crate::services::plan::resources::Session;
use crate::services::plan::{Part, PartKind};
use crate::services::runtime::caller::attempt_id;
use crate::services::runtime::server::Server;
use crate::services::runtime::server::job::Job;
use crate::services::settings::broker::Broker;
use crate::services::settings::{Edge, Step, TopicSpec};

/// Maximum number of queued attempts that an instance lists.
const QUEUED_MAX: usize = 16;

impl ServiceNode {
    pub(crate) fn show_facts(&self, view: &mut StateView<'_>) {
        let Some(plan) = self.plan.as_ref().filter(|_| view.wants_facts()) else { return };
        let part = &plan.parts[usize::from(self.part)];
        let mut instance = Instance::new(part.name);
        match (&self.role, &part.kind) {
            (Role::Server(server), PartKind::Service(spec, _)) => {
                instance = instance
                    .workers(spec.workers)
                    .queue_capacity(spec.queue_capacity)
                    .stopped(server.is_down());
                if let Some(endpoints) = &part.endpoints {
                    let machine = endpoints.machine(self.caller.me.index() as u32 - part.first);
                    instance = instance.ready(machine.ready.is_some());
                }
                view.show(&Occupancy::new(server.workers.busy(), server.queue.len().into()));
                show_resources(server, view);
                for ((name, job), state) in spec.jobs.iter().zip(server.periodic_jobs()) {
                    view.show(&PeriodicJob::new(name, job.every, state.is_running()));
                }
                if view.is_short_run() {
                    view.show(&held_attempts(server));
                }
            }
            (Role::Proxy(relay), _) => {
                view.show(&instance);
                return relay.show_facts(part, view);
            }
            (Role::Topic(topic), PartKind::Topic(spec)) => {
                instance = instance.queue_capacity(spec.queue_capacity);
                view.show(&Occupancy::new(0, topic.lag()));
                show_subscriptions(part, spec, view);
            }
            (Role::Broker, PartKind::Topic(spec)) => {
                view.show(&instance.product(spec.broker.as_ref().map_or("", Broker::name)));
                // The consumers make the calls of a broker's edges, and show them.
                return show_subscriptions(part, spec, view);
            }
            (Role::Store(database), _) => instance = instance.product(database.node.product()),
            _ => {}
        }
        view.show(&instance);
        let topic_of = |edge: usize| {
            let consumer = self.guests.as_ref()?.host.consumer_edge(edge as u16)?;
            Some(plan.parts[usize::from(consumer.topic)].name)
        };
        self.caller.show_dependencies(
            part,
            |edge, dependency| dependency.on_behalf_of(topic_of(edge)).path(policies_path(part, edge)),
            view,
        );
        if view.is_short_run() {
            self.caller.show_attempts(plan, part, view);
        }
    }
}

fn show_resources(server: &Server, view: &mut StateView<'_>) {
    for (resource, usage) in server.resources().into_iter().flat_map(Session::usage) {
        let fact = match resource.size {
            Some(size) => HeldResource::pool(resource.name, size),
            None => HeldResource::lock(resource.name),
        };
        // Other instances change a shared resource between the steps of this one.
        view.show(&if resource.is_shared { fact } else { fact.used(usage.held, usage.waiting) });
    }
}

fn show_subscriptions(part: &Part, topic: &TopicSpec, view: &mut StateView<'_>) {
    for (index, subscription) in (0..).zip(&topic.subscriptions) {
        let dead_letters = part.topic.as_ref().map_or(0, |state| state.dead_letters(index));
        view.show(
            &TopicSubscription::new(subscription.name(), &subscription.deliver.to).dead_letters(dead_letters),
        );
    }
}

fn held_attempts(server: &Server) -> HeldAttempts {
    let jobs = server.jobs.live().into_iter().map(|slot| server.jobs.get(slot));
    let (running, mut queued): (Vec<&Job>, Vec<&Job>) =
        jobs.filter(|job| job.probe.is_none()).partition(|job| job.begun);
    queued.sort_by_key(|job| job.arrived);
    queued.truncate(QUEUED_MAX);
    let ids =
        |jobs: Vec<&Job>| jobs.into_iter().map(|job| attempt_id(job.from, job.edge, job.attempt)).collect();
    HeldAttempts::new(ids(running), ids(queued), server.red.errors_since_boot())
}

/// Returns the `--set` path of an edge's policies, for a call of the users or a call among a service's outermost steps.
fn policies_path(part: &Part, edge: usize) -> Option<String> {
    match &part.kind {
        PartKind::Users => Some(format!("model.Service.users.calls[{edge}].policies")),
        PartKind::Service(spec, _) => {
            let own = &part.edges[edge].spec;
            // A compiled call to a proxy has `propagate_cancel` set.
            let is_own = |call: &Edge| call == own || *own == Edge { propagate_cancel: true, ..call.clone() };
            let step = spec.steps.iter().position(|step| matches!(step, Step::Call(call) if is_own(call)))?;
            let name = &part.name;
            let key = if name.contains('.') { format!("[\"{name}\"]") } else { format!(".{name}") };
            Some(format!("model.Service.services{key}.steps[{step}].Call.policies"))
        }
        _ => None,
    }
}
