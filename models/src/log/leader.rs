//! The leader of a partition: it appends batches, serves followers, moves the high watermark, and keeps the in-sync
//! replicas.
//!
//! The rules are those of Kafka's `Partition.scala`. The high watermark is the least end of all in-sync replicas, and
//! stands still while these are fewer than `min_insync_replicas`. A follower joins them once it has everything up to
//! the high watermark, and up to the beginning of the leader's epoch.

use std::sync::Arc;

use sim_core::lists::CollectVec as _;
use sim_core::peer::Peer;
use sim_core::sorted::SortedMap;
use sim_core::time::{Span, Time};
use sim_core::value::{Key, Value};

use super::batch::Batch;
use super::broker::{Broker, Ctx};
use super::config::{Acks, Truncation};
use super::groups::message::Found;
use super::groups::serving::{Pulls, tell};
use super::message::{Fetch, Message, Outcome};
use super::metadata::Partition;
use super::replica::Verdict;

/// Most batches of a message.
const BATCHES: usize = 256;

/// What a broker knows as the leader of a partition.
#[derive(Debug)]
pub(super) struct Leading {
    /// End of its log when it became the leader.
    pub(super) start: u64,
    pub(super) followers: SortedMap<Peer, Follower>,
    /// In-sync replicas that it has asked the controller for, and the state of the partition then.
    asked: Option<(u64, Vec<(Peer, u32)>)>,
    /// Batches that wait for replicas.
    waiting: Vec<Waiting>,
    /// Consumers that wait for records.
    pub(super) pulls: Pulls,
}

/// What the leader knows of a follower.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Follower {
    life: u32,
    /// End of its log; 0 before its first fetch.
    pub(super) end: u64,
    /// Latest time at which it had the whole log.
    caught_up: Option<Time>,
    /// Its latest fetch, and the end of the leader's log then.
    fetched: (Time, u64),
    /// It waits for new records.
    is_held: bool,
}

/// A batch without an acknowledgement.
#[derive(Clone, Copy, Debug)]
struct Waiting {
    end: u64,
    producer: Peer,
    number: u64,
    offset: u64,
}

impl Follower {
    /// Whether it has the whole log, or had it not long ago.
    fn is_caught_up(&self, end: u64, now: Time, lag: Span) -> bool {
        self.end >= end || self.caught_up.is_some_and(|at| now.since(at) <= lag)
    }
}

impl Broker {
    fn state(&self, number: u32) -> Option<&Partition> {
        self.metadata.partitions.get(number as usize)
    }

    /// A broker with its life.
    fn with_life(&self, peer: &Peer) -> (Peer, u32) {
        (*peer, self.metadata.lives.get(peer.index()).copied().unwrap_or(0))
    }

    /// This broker is the leader from now on.
    pub(super) fn lead(&mut self, number: u32, ctx: &mut Ctx<'_>) {
        let (Some(replica), Some(state)) =
            (self.replicas.get_mut(&number), self.metadata.partitions.get(number as usize))
        else {
            return;
        };
        assert_eq!(replica.leader, Some(self.me));
        assert!(replica.leading.is_none());
        let follower = |peer: Peer| {
            let caught_up = state.isr.contains(&peer).then_some(ctx.now());
            (peer, Follower { caught_up, ..Follower::default() })
        };
        let others = self.shared.replicas(number).filter(|peer| *peer != self.me);
        let followers = others.map(follower).collect();
        let (start, asked, waiting, pulls) = (replica.log.end(), None, Vec::new(), Pulls::new());
        replica.leading = Some(Leading { start, followers, asked, waiting, pulls });
        self.advance(number, ctx);
    }

    /// This broker is the leader no more.
    pub(super) fn resign(&mut self, number: u32, ctx: &mut Ctx<'_>) {
        let leading = self.replicas.get_mut(&number).and_then(|replica| replica.leading.take());
        let Some(Leading { waiting, pulls, .. }) = leading else { return };
        for Waiting { producer, number: request, .. } in waiting {
            let outcome = Outcome::Lost;
            ctx.send(producer, Message::Produced { partition: number, number: request, outcome });
        }
        pulls
            .into_iter()
            .for_each(|(consumer, offset)| tell(consumer, (number, offset), Found::NotLeader, ctx));
    }

    /// A producer sends a batch.
    pub(super) fn on_produce(&mut self, from: Peer, at: (u32, u64), batch: Arc<Batch>, ctx: &mut Ctx<'_>) {
        let (partition, number) = at;
        if let Err(outcome) = self.take(from, at, batch, ctx)
            && self.shared.settings.acks != Acks::Zero
        {
            ctx.send(from, Message::Produced { partition, number, outcome });
        }
    }

    fn take(
        &mut self,
        from: Peer,
        at: (u32, u64),
        batch: Arc<Batch>,
        ctx: &mut Ctx<'_>,
    ) -> Result<(), Outcome> {
        let (partition, number) = at;
        let settings = &self.shared.settings;
        let in_sync = self.state(partition).map_or(0, |state| state.isr.len());
        let Some(replica) = self.replicas.get_mut(&partition) else { return Err(Outcome::NotLeader) };
        let Some(leading) = &mut replica.leading else { return Err(Outcome::NotLeader) };
        if settings.acks == Acks::All && in_sync < settings.min_insync_replicas as usize {
            return Err(Outcome::NotEnoughReplicas);
        }
        let verdict = replica.log.judge(&batch);
        let offset = match verdict {
            Verdict::Append => replica.log.end(),
            Verdict::Known(offset) => offset,
            Verdict::OutOfOrder => return Err(Outcome::OutOfOrder),
            Verdict::Fenced => return Err(Outcome::Fenced),
        };
        if settings.acks != Acks::Zero {
            let end = offset + batch.records.len() as u64;
            leading.waiting.push(Waiting { end, producer: from, number, offset });
        }
        if verdict == Verdict::Append {
            let at = if settings.cleanup.is_some() { ctx.wall() } else { Time::ZERO };
            let epoch = replica.epoch;
            self.append(partition, vec![(epoch, at, batch)], ctx);
        } else {
            ctx.mark("repeated batch ignored");
            self.advance(partition, ctx);
        }
        Ok(())
    }

    /// Moves the high watermark, and acknowledges batches.
    pub(super) fn advance(&mut self, number: u32, ctx: &mut Ctx<'_>) {
        let (settings, now) = (&self.shared.settings, ctx.now());
        let Some(state) = self.metadata.partitions.get(number as usize) else { return };
        let Some(replica) = self.replicas.get_mut(&number) else { return };
        let Some(leading) = &mut replica.leading else { return };
        leading.asked.take_if(|(version, _)| *version != state.version);
        if state.isr.len() >= settings.min_insync_replicas as usize {
            let asked = leading.asked.iter().flat_map(|(_, isr)| isr).map(|(peer, _)| *peer);
            let isr: Vec<Peer> = state.isr.iter().copied().chain(asked).collect_vec();
            // It also waits for followers that are about to join. Otherwise they might never reach it.
            let counts = |(peer, own): &(&Peer, &Follower)| {
                isr.contains(peer)
                    || self.metadata.is_up(**peer, own.life)
                        && own.is_caught_up(replica.written, now, settings.replica_lag)
            };
            let ends = leading.followers.iter().filter(counts).map(|(_, follower)| follower.end);
            let end = ends.min().unwrap_or(u64::MAX).min(replica.written);
            replica.high_watermark = replica.high_watermark.max(end);
        }
        let reached = if settings.acks == Acks::All { replica.high_watermark } else { replica.written };
        leading.waiting.retain(|waiting| {
            let is_done = waiting.end <= reached;
            if is_done {
                let outcome = Outcome::Stored(waiting.offset);
                ctx.send(
                    waiting.producer,
                    Message::Produced { partition: number, number: waiting.number, outcome },
                );
            }
            !is_done
        });
        if !leading.pulls.is_empty() {
            self.serve_consumers(number, ctx);
        }
    }

    /// A follower asks for records, and thereby says what it has.
    pub(super) fn on_fetch(&mut self, from: Peer, fetch: Fetch, ctx: &mut Ctx<'_>) {
        let Fetch { partition, epoch, life, offset, last_epoch, is_late } = fetch;
        let truncation = self.shared.settings.truncation;
        let Some(replica) = self.replicas.get_mut(&partition).filter(|own| own.epoch == epoch) else {
            return;
        };
        let Some(follower) = replica.leading.as_mut().and_then(|own| own.followers.get_mut(&from)) else {
            return;
        };
        if life < follower.life {
            return;
        }
        let start = replica.log.start();
        if offset < start {
            return ctx.send(from, Message::Expired { partition, epoch, start });
        }
        let (common, end) = match truncation {
            Truncation::LeaderEpoch => replica.log.end_of(last_epoch),
            Truncation::HighWatermark => (last_epoch, replica.log.end()),
        };
        if common < last_epoch || end < offset {
            return ctx.send(from, Message::Diverged { fetch, common, end });
        }
        if life == follower.life && offset < follower.end {
            // Late: it has said more since.
            return;
        }
        let (now, end) = (ctx.now(), replica.written);
        if offset >= end {
            follower.caught_up = Some(now);
        } else if offset >= follower.fetched.1 && follower.life == life {
            follower.caught_up = follower.caught_up.max(Some(follower.fetched.0));
        }
        (follower.life, follower.end, follower.fetched, follower.is_held) = (life, offset, (now, end), true);
        self.admit(partition, from, ctx);
        self.advance(partition, ctx);
        if is_late {
            self.send_records(partition, from, ctx);
        } else {
            self.serve(partition, ctx);
        }
    }

    /// Sends new records to followers that wait for some.
    pub(super) fn serve(&mut self, number: u32, ctx: &mut Ctx<'_>) {
        let Some(replica) = self.replicas.get(&number) else { return };
        let Some(leading) = &replica.leading else { return };
        let due = leading.followers.iter().filter(|(_, own)| own.is_held && own.end < replica.written);
        for peer in due.map(|(peer, _)| *peer).collect_vec() {
            self.send_records(number, peer, ctx);
        }
    }

    fn send_records(&mut self, number: u32, to: Peer, ctx: &mut Ctx<'_>) {
        let Some(replica) = self.replicas.get_mut(&number) else { return };
        let Some(follower) = replica.leading.as_mut().and_then(|own| own.followers.get_mut(&to)) else {
            return;
        };
        follower.is_held = false;
        let fetched = Message::Fetched {
            partition: number,
            epoch: replica.epoch,
            offset: follower.end,
            entries: replica.log.between(follower.end, replica.written, BATCHES),
            high_watermark: replica.high_watermark,
        };
        ctx.send(to, fetched);
    }

    /// Asks the controller to add a follower to the in-sync replicas, if it has what they have.
    fn admit(&mut self, number: u32, peer: Peer, ctx: &mut Ctx<'_>) {
        let (Some(state), Some(replica)) = (self.state(number), self.replicas.get(&number)) else { return };
        let Some(leading) = &replica.leading else { return };
        let Some(follower) = leading.followers.get(&peer) else { return };
        let has_all = follower.end >= replica.high_watermark.max(leading.start);
        if has_all
            && leading.asked.is_none()
            && !state.isr.contains(&peer)
            && self.metadata.is_up(peer, follower.life)
        {
            let isr =
                state.isr.iter().map(|own| self.with_life(own)).chain([(peer, follower.life)]).collect_vec();
            self.ask_for(number, isr, ctx);
        }
    }

    /// Repeats what the controller has not answered, and asks it to remove followers that have fallen behind.
    pub(super) fn review(&mut self, ctx: &mut Ctx<'_>) {
        let (lag, now) = (self.shared.settings.replica_lag, ctx.now());
        for number in self.replicas.keys().copied().collect_vec() {
            let (Some(state), Some(replica)) = (self.state(number), self.replicas.get(&number)) else {
                continue;
            };
            let Some(leading) = &replica.leading else { continue };
            // What was asked for stays as it was: a follower may have begun another life since, with less in its log.
            let isr: Vec<(Peer, u32)> = leading.asked.as_ref().map_or_else(
                || {
                    let keeps = |peer: &&Peer| {
                        let own = leading.followers.get(*peer);
                        own.is_none_or(|own| own.is_caught_up(replica.written, now, lag))
                    };
                    state.isr.iter().filter(keeps).map(|own| self.with_life(own)).collect_vec()
                },
                |(_, asked)| asked.clone(),
            );
            if leading.asked.is_some() || isr.len() < state.isr.len() {
                self.ask_for(number, isr, ctx);
            }
        }
    }

    fn ask_for(&mut self, number: u32, isr: Vec<(Peer, u32)>, ctx: &mut Ctx<'_>) {
        let Some(version) = self.state(number).map(|state| state.version) else { return };
        let Some(replica) = self.replicas.get_mut(&number) else { return };
        let Some(leading) = &mut replica.leading else { return };
        leading.asked = Some((version, isr.clone()));
        let epoch = replica.epoch;
        ctx.send(self.shared.controller(), Message::AlterIsr { partition: number, epoch, version, isr });
    }

    /// Values of all committed records with a key; nothing where this broker cannot tell. A new leader can tell once it
    /// has committed everything that was in its log at the beginning. Until then, Kafka's leaders do not tell where a
    /// partition ends.
    pub(super) fn read(&self, number: u32, key: Option<Key>) -> Option<Vec<Value>> {
        let replica = self.replicas.get(&number)?;
        let leading = replica.leading.as_ref()?;
        let end = replica.high_watermark;
        let records = replica.log.records(end).filter(|record| record.key == key);
        (end >= leading.start).then(|| records.map(|record| record.value.clone()).collect_vec())
    }
}
