//! The coordinator of consumer groups: members, generations, and committed offsets.
//!
//! It is a part of the controller, so that it survives what the controller survives. Kafka has a coordinator on the
//! broker that leads the group's partition of `__consumer_offsets`, and the first member computes the assignment. Here
//! the coordinator does, which saves a round trip.
//!
//! A rebalance begins when a member comes, goes or asks for it. The others learn of it by their next heartbeat. It ends
//! when all have joined again, or after `max_poll_interval` without those that have not. The first rebalance of an empty
//! group waits for `initial_rebalance_delay`, so that members which start together share one.

use std::sync::Arc;

use sim_core::lists::CollectVec as _;
use sim_core::peer::Peer;
use sim_core::sorted::SortedMap;
use sim_core::time::{Span, Time};

use super::super::controller::{Controller, Ctx};
use super::super::message::{Message, Timer};
use super::assignor;
use super::config::{Assignor, ConsumerGroup};
use super::message::{GroupMessage, Standing};
use super::storage::Change;

/// A member: its node, and its life. A static member has life 0, for it is the same in all its lives.
pub(super) type MemberId = (Peer, u32);

/// What the coordinator knows of a group.
#[derive(Debug, Default)]
pub(in crate::log) struct Group {
    pub(in crate::log) generation: u64,
    pub(in crate::log) members: SortedMap<MemberId, Member>,
    /// Offset of the next record, by partition.
    pub(in crate::log) offsets: SortedMap<u32, u64>,
    rebalance: Option<Rebalance>,
}

/// A member of a group.
#[derive(Clone, Debug, Default)]
pub(in crate::log) struct Member {
    /// Its latest message.
    seen: Time,
    /// Latest life of its node in which it joined.
    life: u32,
    /// The latest generation that it was told; 0 before the first.
    generation: u64,
    /// Its partitions in that generation.
    pub(in crate::log) partitions: Vec<u32>,
    /// The partitions that it goes on with, once it has joined the rebalance.
    joined: Option<Vec<u32>>,
}

/// A rebalance under way.
#[derive(Clone, Copy, Debug)]
struct Rebalance {
    since: Time,
    until: Time,
    /// The group was empty, so more members may come soon.
    is_first: bool,
}

impl Group {
    /// Takes in a record from the disk.
    pub(in crate::log) fn restore(&mut self, change: Change, now: Time) {
        match change {
            Change::Offsets(offsets) => self.offsets.extend(offsets),
            Change::Generation { generation, members } => {
                self.generation = generation;
                let member = |(id, partitions)| {
                    (id, Member { seen: now, generation, partitions, ..Member::default() })
                };
                self.members = members.into_iter().map(member).collect();
            }
        }
    }

    /// Standing of a member that wants to commit offsets in a generation.
    fn standing(&mut self, id: MemberId, generation: u64, now: Time) -> Standing {
        match self.members.get_mut(&id) {
            Some(member) if member.generation == generation => {
                member.seen = now;
                Standing::Member
            }
            Some(member) if member.generation > generation && generation > 0 => Standing::Rebalancing,
            _ => Standing::Unknown,
        }
    }

    /// When something must be done although no message comes.
    fn deadline(&self, terms: &ConsumerGroup) -> Option<Time> {
        let sessions = self.members.values().map(|member| member.seen + terms.session_timeout);
        sessions.chain(self.rebalance.map(|own| own.until)).min()
    }

    /// Whether a static member has restarted since it sent a message. Kafka refuses that message
    /// (`FENCED_INSTANCE_ID`): what it commits may be under work in the new life.
    fn is_past(&self, id: MemberId, life: u32) -> bool {
        self.members.get(&id).is_some_and(|member| life < member.life)
    }

    /// Whether some partition belongs to nobody. Each topic has this many.
    fn has_free(&self, partitions: u32) -> bool {
        let assigned: usize = self.members.values().map(|member| member.partitions.len()).sum();
        assigned < partitions as usize
    }

    /// The partitions of each member in the next generation. Each topic has this many.
    fn assign(&mut self, terms: &ConsumerGroup, partitions: u32) {
        let partitions = terms.topic * partitions..(terms.topic + 1) * partitions;
        let owned: Vec<Vec<u32>> =
            self.members.values_mut().map(|member| member.joined.take().unwrap_or_default()).collect_vec();
        let assigned = match terms.assignor {
            Assignor::Range => assignor::range(owned.len(), partitions),
            Assignor::CooperativeSticky => assignor::sticky(&owned, partitions),
        };
        self.generation += 1;
        for (member, partitions) in self.members.values_mut().zip(assigned) {
            (member.generation, member.partitions) = (self.generation, partitions);
        }
    }
}

impl Controller {
    /// A message of a consumer.
    pub(in crate::log) fn on_group(&mut self, from: Peer, message: GroupMessage, ctx: &mut Ctx<'_>) {
        let Some(number) = self.shared.group_of(from) else { return };
        let Some(life) = message.life() else { return };
        let id = self.shared.settings.groups[number].member(from, life);
        if self.groups[number].is_past(id, life) {
            return;
        }
        match message {
            GroupMessage::Join { generation, owned, .. } => {
                self.join(number, (id, life), (generation, owned), ctx);
            }
            GroupMessage::Beat { generation, .. } => self.beat(number, id, generation, ctx),
            GroupMessage::Leave { .. } => {
                let left = self.groups[number].members.remove(&id);
                if left.is_some() {
                    self.rebalance(number, ctx);
                }
            }
            GroupMessage::Commit { generation, number: request, offsets, .. } => {
                self.store(number, id, (generation, request), offsets, ctx);
            }
            _ => {}
        }
    }

    /// A consumer joins, with the latest generation that it knows and the partitions that it has.
    fn join(&mut self, number: usize, who: (MemberId, u32), has: (u64, Vec<u32>), ctx: &mut Ctx<'_>) {
        let ((id, life), (generation, owned)) = (who, has);
        let (now, members) = (ctx.now(), &mut self.groups[number].members);
        if generation > 0 && !members.contains_key(&id) {
            let standing = Standing::Unknown;
            return ctx.send(id.0, Message::Group(GroupMessage::Beaten { generation, standing }));
        }
        let is_new = !members.contains_key(&id);
        let member = members.entry(id).or_default();
        member.seen = now;
        let has_restarted = member.life < life && !is_new;
        member.life = life;
        if has_restarted {
            // What its earlier life had is no longer under work.
            member.joined = None;
        }
        if generation < member.generation {
            // It missed the reply, or has restarted under its static name.
            self.tell_partitions(number, id, ctx);
            if has_restarted && self.groups[number].has_free(self.shared.settings.partitions) {
                // Its earlier life was to give them up, and to ask for the rebalance that assigns them.
                self.rebalance(number, ctx);
            }
            return;
        }
        member.joined = Some(owned);
        let settings = &self.shared.settings;
        if let Some(first) = self.groups[number].rebalance.as_mut().filter(|own| own.is_first && is_new) {
            let most = first.since + settings.groups[number].max_poll_interval;
            first.until = most.min(now + settings.initial_rebalance_delay);
        }
        self.rebalance(number, ctx);
    }

    /// The members of a group have changed, or one wants other partitions.
    fn rebalance(&mut self, number: usize, ctx: &mut Ctx<'_>) {
        let (settings, now) = (&self.shared.settings, ctx.now());
        let terms = &settings.groups[number];
        let group = &mut self.groups[number];
        if group.members.is_empty() {
            group.rebalance = None;
            return;
        }
        let is_first = group.members.values().all(|member| member.generation == 0);
        let wait = if is_first { settings.initial_rebalance_delay } else { terms.max_poll_interval };
        let own = group.rebalance.get_or_insert(Rebalance { since: now, until: now + wait, is_first });
        let is_over = own.until <= now;
        if is_over || !own.is_first && group.members.values().all(|member| member.joined.is_some()) {
            self.complete(number, ctx);
        }
        self.watch(number, ctx);
    }

    /// Begins a generation with the members that have joined.
    fn complete(&mut self, number: usize, ctx: &mut Ctx<'_>) {
        let settings = &self.shared.settings;
        let group = &mut self.groups[number];
        let Some(rebalance) = group.rebalance.take() else { return };
        let before = group.members.len();
        group.members.retain(|_, member| member.joined.is_some());
        (group.members.len()..before).for_each(|_| ctx.mark("member removed"));
        if group.members.is_empty() {
            return;
        }
        group.assign(&settings.groups[number], settings.partitions);
        ctx.mark("group rebalanced");
        ctx.measure("rebalance_ns", i64::try_from(ctx.now().since(rebalance.since).0).unwrap_or(i64::MAX));
        let members = group.members.iter().map(|(id, member)| (*id, member.partitions.clone())).collect_vec();
        let change = Change::Generation { generation: group.generation, members };
        self.journal.append(ctx, |out| change.write(number, out));
        for id in self.groups[number].members.keys().copied().collect_vec() {
            self.tell_partitions(number, id, ctx);
        }
    }

    /// Tells a member its partitions, once they are on disk.
    fn tell_partitions(&mut self, number: usize, id: MemberId, ctx: &mut Ctx<'_>) {
        let group = &self.groups[number];
        let Some(Member { generation, partitions, .. }) = group.members.get(&id) else { return };
        let offset = |partition: &u32| (*partition, group.offsets.get(partition).copied());
        let partitions = partitions.iter().map(offset).collect_vec();
        let (generation, metadata) = (*generation, Arc::new(self.metadata().clone()));
        let joined = GroupMessage::Joined { generation, partitions, metadata };
        self.journal.wait((id.0, Message::Group(joined)), ctx);
        self.answer(ctx);
    }

    /// Standing of a consumer that wants to commit offsets with a transaction.
    pub(in crate::log) fn standing(
        &mut self,
        (consumer, life): (Peer, u32),
        generation: u64,
        now: Time,
    ) -> Standing {
        let Some(number) = self.shared.group_of(consumer) else { return Standing::Unknown };
        let id = self.shared.settings.groups[number].member(consumer, life);
        let group = &mut self.groups[number];
        if group.is_past(id, life) { Standing::Unknown } else { group.standing(id, generation, now) }
    }

    fn beat(&mut self, number: usize, id: MemberId, generation: u64, ctx: &mut Ctx<'_>) {
        let group = &mut self.groups[number];
        let standing = match group.members.get_mut(&id).filter(|member| member.generation == generation) {
            None => Standing::Unknown,
            Some(member) => {
                member.seen = ctx.now();
                let must_join = group.rebalance.is_some() && member.joined.is_none();
                if must_join { Standing::Rebalancing } else { Standing::Member }
            }
        };
        ctx.send(id.0, Message::Group(GroupMessage::Beaten { generation, standing }));
    }

    /// Stores offsets, if they are those of a member in its present generation.
    fn store(
        &mut self,
        number: usize,
        id: MemberId,
        of: (u64, u64),
        offsets: Vec<(u32, u64)>,
        ctx: &mut Ctx<'_>,
    ) {
        let ((generation, request), group) = (of, &mut self.groups[number]);
        let standing = group.standing(id, generation, ctx.now());
        if standing == Standing::Member {
            group.offsets.extend(offsets.iter().copied());
            self.journal.append(ctx, |out| Change::Offsets(offsets).write(number, out));
        }
        let committed = GroupMessage::Committed { number: request, standing };
        self.journal.wait((id.0, Message::Group(committed)), ctx);
        self.answer(ctx);
    }

    /// Ends sessions and rebalances whose time is over.
    pub(in crate::log) fn review_group(&mut self, number: usize, ctx: &mut Ctx<'_>) {
        let (now, shared) = (ctx.now(), self.shared.clone());
        let Some(terms) = shared.settings.groups.get(number) else { return };
        let group = &mut self.groups[number];
        let before = group.members.len();
        group.members.retain(|_, member| member.seen + terms.session_timeout > now);
        (group.members.len()..before).for_each(|_| ctx.mark("member removed"));
        if group.members.len() < before || group.rebalance.is_some() {
            self.rebalance(number, ctx);
        } else {
            self.watch(number, ctx);
        }
    }

    /// Arms the timer for the next session or rebalance that may end.
    pub(in crate::log) fn watch(&self, number: usize, ctx: &mut Ctx<'_>) {
        let deadline = self.groups[number].deadline(&self.shared.settings.groups[number]);
        if let Some(deadline) = deadline {
            ctx.arm(Timer::Group(number as u32), deadline.since(ctx.now()).max(Span::ms(1)));
        }
    }
}
