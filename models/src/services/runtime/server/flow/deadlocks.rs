//! The search for deadlocks among all instances, between two events.
//!
//! A job may wait for a pool, a lock, its branches, another job's cache miss or its calls, and a call may wait for a
//! worker. Every other wait counts as progress, so a deadlock may be missed but is never invented.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::Peer;

use super::Frame;
use crate::interface::deadlock::{Deadlock, Deadlocks};
use crate::interface::exchanges::Wait;
use crate::services::plan::resources::wait_graph::WaitGraph;
use crate::services::plan::resources::{Claim, LineId, Resource};
use crate::services::plan::{Part, Plan};
use crate::services::runtime::caller::Caller;
use crate::services::runtime::server::job::JobSource;
use crate::services::runtime::server::{CallKey, Server};
use crate::services::settings::{LockMode, ServiceSpec, Threads};

/// An instance that is up.
#[derive(Clone, Copy)]
pub(in crate::services) struct Instance<'a> {
    pub(in crate::services) plan: &'a Plan,
    pub(in crate::services) part: &'a Part,
    pub(in crate::services) spec: &'a ServiceSpec,
    pub(in crate::services) server: &'a Server,
    pub(in crate::services) caller: &'a Caller,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Vertex {
    Job(Peer, u32),
    /// A pool or a lock of the service whose first node has this index.
    Line(u32, LineId),
    Workers(Peer),
}

struct Search<'a> {
    instances: BTreeMap<Peer, Instance<'a>>,
    graph: WaitGraph<Vertex>,
}

/// Returns the deadlocks among these instances.
pub(in crate::services) fn find<'a>(instances: impl Iterator<Item = (Peer, Instance<'a>)>) -> Deadlocks {
    let instances = instances.take_while(|(_, instance)| !instance.plan.is_deadlock_free);
    let mut search = Search { instances: instances.collect(), graph: WaitGraph::new() };
    let mut result = Deadlocks { found: Vec::new(), examined: search.instances.len() as u64 };
    if !search.instances.values().any(Instance::has_waiters) {
        return result;
    }
    result.examined +=
        search.instances.values().map(|at| u64::from(at.server.jobs.live_count())).sum::<u64>();
    search.add_lines();
    let handlers = search.handlers();
    for (node, instance) in search.instances.clone() {
        search.add_jobs(node, instance);
        search.add_calls(node, instance, &handlers);
    }
    let Search { instances, graph } = search;
    result.found = graph.deadlocks().iter().map(|group| describe(group, &instances)).collect();
    result
}

impl Instance<'_> {
    fn is_saturated(&self) -> bool {
        self.spec.threads == Threads::Held && self.server.workers.busy() >= self.spec.workers
    }

    fn has_waiters(&self) -> bool {
        let mut usage = self.server.resources().into_iter().flat_map(|session| session.usage());
        (self.is_saturated() && !self.server.queue.is_empty()) || usage.any(|(_, usage)| usage.waiting > 0)
    }
}

impl Search<'_> {
    /// Adds the waits for pools and locks.
    fn add_lines(&mut self) {
        let job = |claim: &Claim| Vertex::Job(claim.node, claim.job);
        let mut seen = BTreeSet::new();
        for instance in self.instances.values() {
            let Some(session) = instance.server.resources().filter(|session| seen.insert(session.table_id()))
            else {
                continue;
            };
            session.for_each_contended(|id, line| {
                let vertex = Vertex::Line(instance.part.first, id);
                let holders: Vec<Vertex> = line.holders.values().map(job).collect();
                // A shared waiter is behind an exclusive claim, which holds the lock or waits for all holders.
                let need = if session.resource(id.resource).size.is_some() { 1 } else { holders.len() };
                self.graph.wait(vertex, need, &holders);
                for waiter in line.waiters.values() {
                    let others: Vec<Vertex> = match waiter.upgrades {
                        Some(own) => line
                            .holders
                            .iter()
                            .filter(|(held, _)| **held != own)
                            .map(|(_, claim)| job(claim))
                            .collect(),
                        None => vec![vertex],
                    };
                    self.graph.wait(job(waiter), others.len(), &others);
                }
            });
        }
    }

    /// Adds an instance's waits for branches, cache misses and workers.
    fn add_jobs(&mut self, node: Peer, instance: Instance<'_>) {
        let (server, vertex) = (instance.server, |slot: &u32| Vertex::Job(node, *slot));
        let slots = server.jobs.live();
        let leads =
            |slot: &u32| Some(((server.jobs.get(*slot).leads?, server.jobs.get(*slot).baggage.key), *slot));
        let leaders: BTreeMap<(u16, u64), u32> = slots.iter().filter_map(leads).collect();
        for slot in &slots {
            let job = server.jobs.get(*slot);
            let others: Vec<Vertex> = match (server.flow.frames(*slot).last(), job.waits) {
                (_, Some(cache)) => leaders.get(&(cache, job.baggage.key)).map(vertex).into_iter().collect(),
                (Some(Frame::Fork(fork)), _) if fork.failure.is_none() => {
                    fork.running.iter().map(vertex).collect()
                }
                (Some(Frame::Saga(saga)), _) => saga.branch().iter().map(vertex).collect(),
                _ => continue,
            };
            self.graph.wait(vertex(slot), others.len(), &others);
        }
        if instance.is_saturated() {
            let working: Vec<Vertex> =
                slots.iter().filter(|slot| server.jobs.get(**slot).has_worker).map(vertex).collect();
            self.graph.wait(Vertex::Workers(node), 1, &working);
        }
    }

    /// Returns what each call waits for, by (callee, call, request ID): its job, or the workers while it is queued.
    fn handlers(&self) -> BTreeMap<(Peer, CallKey, u64), Vertex> {
        let mut handlers = BTreeMap::new();
        for (node, instance) in &self.instances {
            let jobs = &instance.server.jobs;
            let key = |job: &super::Job| {
                let is_inner = job.probe.is_none() && self.instances.contains_key(&job.from);
                is_inner.then_some((*node, (job.from, job.edge, job.attempt), job.baggage.request))
            };
            handlers.extend(jobs.filter_map(key).map(|key| (key, Vertex::Workers(*node))));
            let begun = jobs.live().into_iter().filter(|slot| jobs.get(*slot).begun);
            handlers.extend(begun.filter_map(|slot| Some((key(jobs.get(slot))?, Vertex::Job(*node, slot)))));
        }
        handlers
    }

    /// Adds the waits of an instance's jobs for their calls.
    fn add_calls(
        &mut self,
        node: Peer,
        instance: Instance<'_>,
        handlers: &BTreeMap<(Peer, CallKey, u64), Vertex>,
    ) {
        let mut calls: BTreeMap<u32, Vec<Vertex>> = BTreeMap::new();
        for sent in instance.caller.sole_attempts(instance.plan, instance.part) {
            let (slot, epoch) = (sent.tag as u32, (sent.tag >> 32) as u32);
            if instance.server.jobs.is_current(slot, epoch)
                && let Some(handler) = handlers.get(&(sent.to, (node, sent.edge, sent.attempt), sent.request))
            {
                calls.entry(slot).or_default().push(*handler);
            }
        }
        for (slot, handlers) in calls {
            // The job's other open calls may all succeed.
            let job = instance.server.jobs.get(slot);
            let spare = (job.succeeded + job.open).saturating_sub(job.need) as usize;
            self.graph.wait(Vertex::Job(node, slot), handlers.len().saturating_sub(spare), &handlers);
        }
    }
}

/// Describes a group of vertices that wait for each other.
fn describe(group: &[Vertex], instances: &BTreeMap<Peer, Instance<'_>>) -> Deadlock {
    let group: BTreeSet<Vertex> = group.iter().copied().collect();
    let (mut lines, mut resources) = (BTreeMap::<(Peer, String, String), u32>::new(), BTreeSet::new());
    let (mut awaited, mut members) = (BTreeMap::<(&str, Peer), u32>::new(), BTreeSet::new());
    for vertex in &group {
        let Vertex::Job(node, slot) = *vertex else { continue };
        let Some(instance) = instances.get(&node) else { continue };
        let (server, job) = (instance.server, instance.server.jobs.get(slot));
        members.insert((node, job.baggage.request));
        let mut holds = instance.holds(slot);
        if group.contains(&Vertex::Workers(node)) && server.jobs.get(server.flow.root(slot)).has_worker {
            holds.insert(0, "a worker".into());
            resources.insert(format!("the workers of {}", instance.part.name));
        }
        if let Some(hold) = server.awaited(slot) {
            let resource = server.session().resource(hold.line.resource);
            *awaited.entry((resource.name, node)).or_default() += 1;
            resources.insert(format!("{} of {}", label(resource, None), instance.part.name));
        }
        // Any other job waits for branches, whose lines include its holds.
        let Some(wait) = instance.awaits(slot) else { continue };
        *lines.entry((node, holds.join(", "), wait)).or_default() += 1;
    }
    let line = |((node, holds, wait), count): ((Peer, String, String), u32)| {
        let part = instances[&node].part;
        let (noun, verb) = if count == 1 { ("", "s") } else { ("s", "") };
        let holds = if holds.is_empty() { holds } else { format!("hold{verb} {holds} and ") };
        format!(
            "{count} request{noun} on {}{} {holds}wait{verb} for {wait}",
            part.name,
            node.raw() - part.first
        )
    };
    Deadlock {
        summary: format!(
            "requests wait in a cycle for {}",
            resources.into_iter().collect::<Vec<_>>().join(" and ")
        ),
        story: lines.into_iter().map(line).collect(),
        members: members.into_iter().collect(),
        awaited: awaited.into_iter().map(|((name, node), count)| (name.to_string(), node, count)).collect(),
    }
}

impl Instance<'_> {
    /// Groups the jobs by what they hold and wait for.
    pub(in crate::services) fn waits(&self) -> Vec<Wait> {
        let (server, slots) = (self.server, self.server.jobs.live());
        let mut counts = BTreeMap::new();
        counts.insert(("request", Vec::new(), "a worker".into()), server.jobs.packed_count());
        for slot in slots {
            let (job, mut holds) = (server.jobs.get(slot), self.holds(slot));
            if server.jobs.get(server.flow.root(slot)).has_worker {
                holds.insert(0, "a worker".into());
            }
            let own = match server.flow.frames(slot).last() {
                Some(Frame::Fork(_) | Frame::Saga(_)) => continue,
                _ if job.begun || job.has_stack => "the end of a local step",
                _ => "a worker",
            };
            *counts
                .entry((
                    job.probe.map_or("request", JobSource::noun),
                    holds,
                    self.awaits(slot).unwrap_or(own.into()),
                ))
                .or_default() += 1;
        }
        let mut waits: Vec<Wait> = counts
            .into_iter()
            .map(|((noun, holds, awaits), count)| Wait { count, noun, holds, awaits })
            .collect();
        waits.retain(|wait| wait.count > 0);
        waits.sort_by_key(|wait| u32::MAX - wait.count);
        waits
    }

    /// Names the resource, the cache miss or the reply that a job waits for.
    fn awaits(&self, slot: u32) -> Option<String> {
        let job = self.server.jobs.get(slot);
        if let Some(hold) = self.server.awaited(slot) {
            return Some(label(self.server.session().resource(hold.line.resource), Some(hold.mode)));
        }
        if job.waits.is_some() {
            return Some("another request's cache miss".into());
        }
        let callees: BTreeSet<&str> =
            job.calls.iter().map(|(edge, _)| self.part.edges[usize::from(*edge)].spec.to.as_str()).collect();
        (!callees.is_empty()).then(|| format!("a reply from {}", Vec::from_iter(callees).join(" or ")))
    }

    /// Names the resources that a job and its ancestors hold, outermost first.
    fn holds(&self, slot: u32) -> Vec<String> {
        let flow = &self.server.flow;
        let frames = flow.lineage(slot).flat_map(|job| flow.frames(job).iter().rev());
        let name = |frame: &Frame| match frame {
            Frame::Hold(hold) if !hold.is_waiting() => {
                Some(label(self.server.session().resource(hold.line.resource), Some(hold.mode)))
            }
            _ => None,
        };
        let mut names: Vec<String> = frames.filter_map(name).collect();
        names.reverse();
        names
    }
}

/// Names a resource, or with `mode` a claim on it.
fn label(resource: &Resource, mode: Option<LockMode>) -> String {
    let kind = match (resource.size, mode) {
        (Some(_), None) => "pool",
        (Some(_), Some(_)) => "a unit of pool",
        (None, None) => "lock",
        (None, Some(LockMode::Shared)) => "shared lock",
        (None, Some(LockMode::Exclusive)) => "exclusive lock",
    };
    format!("{kind} \"{}\"", resource.name)
}
