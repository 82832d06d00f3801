//! The messages that the subscriptions of a graph have not finished at the end of a run, and its deferred work.

use std::collections::BTreeMap;

use sim_core::records::audit::Subject;
use sim_core::{SimDuration, Time};

use super::{Role, ServiceNode};
use crate::services::plan::transactions::outbox::Outbox;
use crate::services::plan::{PartKind, Plan};
use crate::services::runtime::server::deferred::Deferred;

/// Returns the name of each subscription with the ages of its open messages. `nodes` are those that are up.
pub(in crate::services) fn collect(nodes: &[&ServiceNode], at: Time) -> Vec<(String, Vec<SimDuration>)> {
    let Some(plan) = nodes.first().and_then(|node| node.plan.as_deref()) else { return Vec::new() };
    let mut all = Vec::new();
    for (index, part) in (0..).zip(&plan.parts) {
        let (PartKind::Topic(spec), Some(state)) = (&part.kind, &part.topic) else { continue };
        let plain = nodes.iter().find_map(|node| match &node.role {
            Role::Topic(topic) if node.part == index => Some(topic),
            _ => None,
        });
        for (number, subscription) in (0..).zip(&spec.subscriptions) {
            let published = match &state.cluster {
                Some(cluster) => {
                    let hosts = nodes.iter().filter_map(|node| Some(&node.guests.as_ref()?.host));
                    let held = hosts.flat_map(|host| host.held_messages());
                    let held = held.filter(|held| (held.part, held.subscription) == (index, number));
                    cluster.newest_open(number, state.lag(number) + held.map(|held| held.count).sum::<u64>())
                }
                None => plain.map_or_else(|| state.last_counted(number), |topic| topic.open_since(number)),
            };
            let ages = published
                .iter()
                .chain(state.lost(number).iter())
                .map(|published| at.since(*published))
                .collect();
            all.push((format!("{}/{}", part.name, subscription.name()), ages));
        }
    }
    for (index, part) in (0..).zip(&plan.parts) {
        let PartKind::Service(_, program) = &part.kind else { continue };
        let servers = nodes.iter().filter_map(|node| match &node.role {
            Role::Server(server) if node.part == index => Some(server),
            _ => None,
        });
        let jobs = servers.clone().flat_map(|server| server.open_async_jobs());
        all.push((Deferred::Async.name(part.name), jobs.map(|since| at.since(since)).collect()));
        let keys = servers.flat_map(|server| server.overdue_keys(program, at));
        all.push((Deferred::WriteBack.name(part.name), keys.map(|since| at.since(since)).collect()));
    }
    all.extend(overdue_rows(plan, at).map(|(store, ages)| (Deferred::Outbox.name(store), ages)));
    all
}

/// Returns each store whose outbox a job relays, with the ages of the rows that have outlasted the job's interval.
fn overdue_rows(plan: &Plan, at: Time) -> impl Iterator<Item = (&str, Vec<SimDuration>)> {
    let mut stores = BTreeMap::new();
    for part in &plan.parts {
        let PartKind::Service(spec, program) = &part.kind else { continue };
        for job in spec.jobs.values() {
            let Some(store) = &job.outbox else { continue };
            let external = program.transactions.external.lock();
            let rows = external
                .outboxes
                .get(&Subject::named(&store.to))
                .into_iter()
                .flat_map(Outbox::insertion_times);
            let ages = rows.map(|inserted| at.since(inserted)).filter(|age| *age > job.every);
            stores.insert(store.to.as_str(), ages.collect());
        }
    }
    stores.into_iter()
}
