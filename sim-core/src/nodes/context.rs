//! `Context`, through which a node's handlers use the clock, disk and network.

use std::hint::cold_path;
use std::sync::Arc;

use crate::env::cpu::CpuSlowdown;
use crate::env::disk::{Disk, FileId, LazyBytes, SyncId};
use crate::env::error_replies::ErrorReplies;
use crate::env::in_progress::{InProgress, LATEST_TIME};
use crate::env::random::Rng;
use crate::env::usage::{self, Activity, ActivityCounters};
use crate::faults::Crash;
use crate::nodes::effect::{Effect, Status};
use crate::nodes::machine::{DelegatedFault, MachineEvent};
use crate::nodes::request::{Reply, RequestId};
use crate::records::TraceSpan;
use crate::records::audit::Fact;
use crate::records::shared_list::{LongLists, SharedList};
use crate::types::peer::Peer;
use crate::types::time::{SimDuration, Time};
use crate::types::value::Value;

/// A handler's interface to the simulation: its node's clock, disk and random stream, and a buffer for its effects.
pub struct Context<'a, M, T> {
    pub(crate) me: Peer,
    /// A reference, so that only handlers that ask for it touch the node's cold state.
    pub(crate) life: &'a u32,
    pub(crate) now: Time,
    pub(crate) may_repeat: bool,
    pub(crate) long_lists: LongLists,
    /// `None` for a node with a perfect clock and a CPU that no fault has touched.
    pub(crate) conditions: Option<&'a Conditions<'a>>,
    pub(crate) rng: &'a mut Rng,
    pub(crate) disk: &'a mut Option<Box<Disk>>,
    pub(crate) effects: &'a mut Vec<Effect<M, T>>,
}

/// The state of a node's clock and CPU during one handler.
pub(crate) struct Conditions<'a> {
    pub(crate) wall: Time,
    pub(crate) uncertainty: SimDuration,
    pub(crate) slow: &'a [CpuSlowdown],
    pub(crate) chances: &'a ChanceFaults,
    pub(crate) usage: Option<&'a ActivityCounters>,
}

/// A node's active faults for which its handlers draw, or which they apply.
#[derive(Default)]
pub(crate) struct ChanceFaults {
    /// `Buggify` faults: (fault id, probability).
    pub(crate) buggify: Vec<(u32, f64)>,
    pub(crate) errors: Vec<ErrorReplies>,
    pub(crate) delegated: Vec<DelegatedFault>,
}

impl<M, T> Context<'_, M, T> {
    #[inline]
    fn slowdowns(&self) -> &[CpuSlowdown] {
        self.conditions.map_or(&[], |conditions| conditions.slow)
    }
    #[inline]
    fn buggify(&self) -> &[(u32, f64)] {
        self.conditions.map_or(&[], |conditions| &conditions.chances.buggify)
    }
    #[inline]
    fn count(&self, activity: Activity) {
        usage::count(self.conditions.and_then(|conditions| conditions.usage), activity);
    }
    /// Appends an effect. The closure runs after the capacity check, so the effect is built in place rather than
    /// copied.
    #[inline]
    fn push_effect(&mut self, effect: impl FnOnce() -> Effect<M, T>) {
        if self.effects.len() == self.effects.capacity() {
            return grow(self.effects, effect());
        }
        self.effects.push(effect());
    }
    /// Runs a handler of an inner node that this node embeds, with `me` as the inner node's identity. The handler's
    /// effects are collected in `effects`; forward them to the engine with [`Context::emit`].
    #[doc(hidden)]
    pub fn run_inner<M2, T2, R>(
        &mut self,
        me: Peer,
        effects: &mut Vec<Effect<M2, T2>>,
        handler: impl FnOnce(&mut Context<'_, M2, T2>) -> R,
    ) -> R {
        handler(&mut Context {
            me,
            life: self.life,
            now: self.now,
            may_repeat: self.may_repeat,
            long_lists: self.long_lists,
            conditions: self.conditions,
            rng: self.rng,
            disk: self.disk,
            effects,
        })
    }
    /// Like [`Context::run_inner`], for an inner node that starts and ends apart from this node. It has its own incarnation
    /// number `life`, and no disk.
    #[doc(hidden)]
    pub fn run_inner_process<M2, T2, R>(
        &mut self,
        (me, life): (Peer, u32),
        effects: &mut Vec<Effect<M2, T2>>,
        handler: impl FnOnce(&mut Context<'_, M2, T2>) -> R,
    ) -> R {
        let (now, conditions, rng) = (self.now, self.conditions, &mut *self.rng);
        let (life, disk, long_lists) = (&life, &mut None, self.long_lists);
        handler(&mut Context { me, life, now, may_repeat: false, long_lists, conditions, rng, disk, effects })
    }
    /// Emits an embedded node's effect, already converted to this node's types.
    #[doc(hidden)]
    #[inline]
    pub fn emit(&mut self, effect: Effect<M, T>) {
        self.push_effect(|| effect);
    }
    /// Returns this node's identity.
    #[must_use]
    pub fn me(&self) -> Peer {
        self.me
    }
    /// Returns the node's incarnation number: 1 at the first boot, 2 at the second, and so on. The count survives disk
    /// loss, as if an operator assigned the node a new id at each boot.
    #[must_use]
    pub fn life(&self) -> u32 {
        *self.life
    }
    /// Returns the node's monotonic clock reading, for use with timeouts. It counts from the start of the run, not from
    /// boot.
    #[must_use]
    #[inline]
    pub fn now(&self) -> Time {
        self.count(Activity::MonotonicClock);
        self.now
    }
    /// Returns the node's wall-clock time, which can jump forward or backward. A clock fault counts as having had an
    /// effect once a handler calls this, so call it only where the value matters.
    #[must_use]
    #[inline]
    pub fn wall(&self) -> Time {
        self.count(Activity::WallClock);
        self.conditions.map_or(self.now, |conditions| conditions.wall)
    }
    /// Returns the assumed maximum error of the wall clock, or zero if none is configured.
    #[must_use]
    pub fn uncertainty(&self) -> SimDuration {
        self.conditions.map_or(SimDuration::ZERO, |conditions| conditions.uncertainty)
    }
    /// Returns true if the current request may be a duplicate, because the client sent an earlier attempt that may have
    /// taken effect. Always false outside [`Node::on_request`](crate::nodes::Node::on_request).
    #[must_use]
    pub fn may_repeat(&self) -> bool {
        self.may_repeat
    }
    /// Returns the node's random stream.
    #[inline]
    pub fn rng(&mut self) -> &mut Rng {
        self.rng
    }
    /// Returns true if the node should take a legal but rare path here, such as a small batch, an early timeout or an
    /// extra retry (FoundationDB's BUGGIFY). Returns true only under the `Buggify` fault, and then records the mark
    /// `name`.
    #[inline]
    pub fn unusual(&mut self, name: &'static str) -> bool {
        !self.buggify().is_empty() && self.draw_unusual(name)
    }
    #[cold]
    fn draw_unusual(&mut self, name: &'static str) -> bool {
        self.count(Activity::Buggify);
        let share = self.buggify().iter().fold(0.0, |max: f64, (_, share)| max.max(*share));
        let odd = self.rng.chance(share);
        if odd {
            self.mark(name);
        }
        odd
    }
    /// Returns true if the fault `Errors` fails the call that the node is handling. Call it once for each call from
    /// another node, and answer with an error. The engine does this itself for clients' requests.
    #[must_use]
    #[inline]
    pub fn fails(&self) -> bool {
        self.conditions.is_some_and(|conditions| {
            !conditions.chances.errors.is_empty() && ErrorReplies::draw(&conditions.chances.errors)
        })
    }
    /// Sends a message. The network may delay, drop or duplicate it.
    #[inline]
    pub fn send(&mut self, to: Peer, message: M) {
        self.push_effect(|| Effect::Send { to, message });
    }
    /// Replies to a request. Replying twice is allowed; the client uses the first reply.
    #[inline]
    pub fn reply(&mut self, id: RequestId, reply: Reply) {
        self.push_effect(|| Effect::Reply { id, reply });
    }
    /// Replies with the values of `items` as a list. `shared` is the node's list for this purpose. The node truncates it
    /// whenever an item goes, so that it stays a beginning of `items`.
    #[doc(hidden)]
    pub fn reply_list<I>(
        &mut self,
        id: RequestId,
        items: &[I],
        value: fn(&I) -> &Value,
        shared: &mut SharedList,
    ) {
        let list = if self.long_lists == LongLists::Shared
            && let Some(stand_in) = shared.share(items, value)
        {
            self.report(MachineEvent::Shared(shared.clone()));
            stand_in
        } else {
            Value::List(items.iter().map(value).cloned().collect())
        };
        self.reply(id, Reply::value(list));
    }
    /// Replies `Failed(Unreachable)` for a request that this node passed on over a connection that was then reset. The
    /// client sees the kind `Reset` instead of `Refused`.
    #[doc(hidden)]
    pub fn reply_reset(&mut self, id: RequestId) {
        self.push_effect(|| Effect::ReplyReset(id));
    }
    /// Sets a timer to fire after `after` on the node's monotonic clock. Replaces an equal timer that is pending.
    #[inline]
    pub fn arm(&mut self, timer: T, after: SimDuration) {
        self.push_effect(|| Effect::Arm { timer, after });
    }
    /// Cancels a timer. Does nothing if the timer is not set.
    #[inline]
    pub fn disarm(&mut self, timer: T) {
        self.push_effect(|| Effect::Disarm { timer });
    }
    /// Returns a file's contents: the data that survived to this boot, plus all writes since. Empty if the file does
    /// not exist.
    #[must_use]
    #[inline]
    pub fn read(&self, file: FileId) -> &[u8] {
        self.disk.as_deref().map_or(&[], |disk| disk.read(file))
    }
    /// Returns a file's length in bytes.
    #[must_use]
    #[inline]
    pub fn len(&self, file: FileId) -> usize {
        self.disk.as_deref().map_or(0, |disk| disk.len(file))
    }
    #[inline]
    fn disk(&mut self) -> &mut Disk {
        self.disk.get_or_insert_with(|| {
            cold_path();
            Box::default()
        })
    }
    /// Appends bytes to a file. They are not durable until a later sync completes.
    pub fn append(&mut self, file: FileId, bytes: &[u8]) {
        self.disk().append(file, bytes);
    }
    /// Appends `len` bytes that `owed` generates only when needed, so a log that is never read is never serialized.
    /// They are generated at the next read of the file, or at any other kind of write to it. Use one `owed` per file,
    /// and a new one after a truncation or restart.
    ///
    /// # Panics
    /// The next access to the file panics if `owed` does not generate exactly `len` bytes.
    #[inline]
    #[doc(hidden)]
    pub fn append_later<O: LazyBytes + Send + Sync + 'static>(
        &mut self,
        file: FileId,
        owed: &Arc<O>,
        len: usize,
    ) {
        self.disk().append_later(file, owed, len);
    }
    /// Like `append_later`, but the file owns the source, which therefore needs no lock. `source` has a test of whether
    /// the file's source still fits, and a function that makes a new one. `add` puts the bytes into the source.
    #[doc(hidden)]
    #[inline(always)]
    pub fn append_lazy<S: LazyBytes + Send + 'static>(
        &mut self,
        file: FileId,
        len: usize,
        source: (impl FnOnce(&S) -> bool, impl FnOnce() -> S),
        add: impl FnOnce(&mut S),
    ) {
        self.disk().append_lazy(file, len, source, add);
    }
    /// Overwrites bytes starting at `offset`, extending the file with zeros if needed.
    #[inline]
    pub fn write(&mut self, file: FileId, offset: u64, bytes: &[u8]) {
        self.disk().write(file, offset, bytes);
    }
    /// Truncates a file to `len` bytes. A shorter file is unchanged.
    pub fn truncate(&mut self, file: FileId, len: u64) {
        self.disk().truncate(file, len);
    }
    /// Starts a sync that makes all earlier writes durable. [`Node::on_synced`](crate::nodes::Node::on_synced) is
    /// called on completion. Syncs complete in the order in which they started.
    #[inline(always)]
    pub fn sync(&mut self) -> SyncId {
        let sync = self.disk().begin_sync();
        self.push_effect(|| Effect::Sync(sync));
        sync
    }
    /// Returns the kind of the node's last crash, if it had used its disk before. A node whose files are outside the
    /// engine applies the crash to them when it boots.
    #[doc(hidden)]
    #[must_use]
    pub fn last_crash(&self) -> Option<Crash> {
        self.disk.as_deref()?.last_crash
    }
    /// Returns true if the fault `SyncLies` has acknowledged the sync that has just completed, without performing it.
    #[doc(hidden)]
    #[must_use]
    pub fn is_false_sync(&self, sync: SyncId) -> bool {
        self.disk.as_deref().is_some_and(|disk| disk.has_skipped(sync))
    }
    /// Records a named event, such as `leader elected` or `read repaired`. Marks are counted, and can trigger faults.
    #[inline]
    pub fn mark(&mut self, name: &'static str) {
        self.push_effect(|| Effect::Mark(name));
    }
    /// Sets the node's role and epoch.
    pub fn status(&mut self, role: &'static str, epoch: u64) {
        self.push_effect(|| Effect::Status(Status { role, epoch }));
    }
    /// Records a metric sample, such as a queue length or replication lag, with the current time and node.
    #[inline]
    pub fn measure(&mut self, name: &'static str, value: i64) {
        self.push_effect(|| Effect::Measure(name, value));
    }
    /// Records a span of a request's trace.
    pub fn span(&mut self, span: TraceSpan) {
        self.push_effect(|| Effect::Span(Box::new(span)));
    }
    /// Shows a line of the node's own log in the trace and in the player. It is no part of the record or the
    /// fingerprint.
    #[doc(hidden)]
    pub fn log(&mut self, line: String) {
        self.push_effect(|| Effect::Log(line));
    }
    /// Adds a fact to the run's audit trail.
    #[doc(hidden)]
    pub fn audit(&mut self, fact: Fact) {
        self.push_effect(|| Effect::Audit(fact));
    }
    /// Returns how long `work` takes under the current CPU slowdown faults. Nodes that schedule their own work call
    /// this so that slowdowns affect them.
    #[must_use]
    #[inline]
    pub fn slowed(&self, work: SimDuration) -> SimDuration {
        let Some(conditions) = self.conditions else { return work };
        if work > SimDuration::ZERO {
            self.count(Activity::OwnWork);
        }
        apply_slowdown(conditions.slow, work)
    }
    /// Starts work that the node schedules itself and that takes `cost` without faults. The work finishes at
    /// [`ScheduledWork::done`], on the node's clock. If [`ScheduledWork::is_slowed`] is true, keep the returned value
    /// and pass it to [`Context::speed_up_work`] in [`Node::on_faster`](crate::nodes::Node::on_faster).
    #[must_use]
    #[inline]
    pub fn begin(&self, cost: SimDuration) -> ScheduledWork {
        let newest = self.slowdowns().last().map_or(0, |(id, ..)| *id);
        ScheduledWork {
            work: InProgress::new(self.now(), (self.now + self.slowed(cost)).min(LATEST_TIME), newest),
            cost,
        }
    }
    /// Returns a `ScheduledWork` for work that the node has already started and that finishes at `done` on the node's
    /// clock.
    #[must_use]
    pub fn work_due_at(&self, done: Time) -> ScheduledWork {
        ScheduledWork { work: InProgress::new(self.now(), done, 0), cost: done.since(self.now) }
    }
    /// Postpones work in progress by `paused_for`, the length of a pause. If `paused_for` is zero, stretches the
    /// remaining work by the current slowdown faults instead.
    pub fn delay_work(&self, scheduled: &mut ScheduledWork, paused_for: SimDuration) {
        if paused_for > SimDuration::ZERO {
            scheduled.work.begun += paused_for;
            scheduled.work.done = (scheduled.work.done + paused_for).min(LATEST_TIME);
            return;
        }
        scheduled.work.newest_fault = self.slowdowns().last().map_or(0, |(id, ..)| *id);
        let begun = scheduled.work.begun;
        scheduled.work.reschedule(self.now, begun, self.slowed(scheduled.cost));
    }
    /// Reschedules work in progress after a slowdown fault has ended. Returns true if the work finishes earlier than
    /// before.
    #[must_use]
    pub fn speed_up_work(&self, scheduled: &mut ScheduledWork) -> bool {
        let was = scheduled.work.done;
        let active = self.slowdowns().iter().filter(|(id, ..)| *id <= scheduled.work.newest_fault);
        let begun = scheduled.work.begun;
        scheduled.work.reschedule(self.now, begun, apply_slowdown(active, scheduled.cost));
        scheduled.work.done < was
    }
    /// Stops the node after this handler returns, as a failed assertion would. The node stays down until it is
    /// restarted.
    pub fn halt(&mut self, reason: &'static str) {
        self.push_effect(|| Effect::Halt(reason));
    }
    /// Ends the process after this handler returns: the operating system flushes its writes and resets its connections.
    /// Call it to complete a planned stop ([`Node::on_stop`](crate::nodes::Node::on_stop)). At other times, the node
    /// stays down as after [`Context::halt`].
    pub fn exit(&mut self) {
        self.push_effect(|| Effect::Exit);
    }
}

#[cold]
#[inline(never)]
fn grow<M, T>(effects: &mut Vec<Effect<M, T>>, effect: Effect<M, T>) {
    effects.push(effect);
}

/// Multiplies `work` by the largest factor among the slowdowns.
fn apply_slowdown<'a>(slow: impl IntoIterator<Item = &'a CpuSlowdown>, work: SimDuration) -> SimDuration {
    let factor = slow.into_iter().fold(1.0, |max: f64, (_, factor, _)| max.max(*factor));
    if factor > 1.0 { work.times(factor) } else { work }
}

/// Work in progress that a node schedules itself, instead of through the engine's CPU model.
#[derive(Clone, Debug)]
pub struct ScheduledWork {
    work: InProgress,
    /// Duration of the work without faults.
    cost: SimDuration,
}

impl ScheduledWork {
    /// Returns the completion time, on the node's clock.
    #[must_use]
    pub fn done(&self) -> Time {
        self.work.done
    }

    /// Returns true if a fault has lengthened the work.
    #[must_use]
    pub fn is_slowed(&self) -> bool {
        self.work.done.since(self.work.begun) > self.cost
    }
}
