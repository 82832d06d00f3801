//! The policy stack, which composes layers like middleware. A call passes through the layers in order, and each layer
//! can delay, retry, duplicate or reject it. The outcome passes back out through the same layers.
//!
//! A stack is a pure state machine: it receives calls, attempt outcomes and wake-ups, and returns [`Act`]s. The stack's
//! owner picks the destination of each attempt and runs the timers.
//!
//! When a layer gives up on a call (a timeout, or a hedge that lost), the stack cancels everything inside that layer.
//! Inner layers see a cancellation, not a failure. To make a breaker count timeouts, put it before the timeout.

use crate::random::Rng;
use crate::time::Time;

use super::breaker::State as BreakerState;
use super::budget::LastRetry;
use super::stack_acts::{Act, Acts, Call, Twin, Why};
use super::stack_frames::{Frame, Frames, NONE, Token};
use super::stack_layers::{Running, passes_in, turned};
use super::{Layer, Outcome};

/// The runtime state of a list of policy layers, and the calls in progress in them.
#[derive(Clone, Debug)]
pub struct Stack {
    layers: Vec<Running>,
    frames: Frames,
    /// Deferred completions: frames that a layer ended locally, such as by a timeout or rejection, with their outcomes.
    over: Vec<(Token, Outcome)>,
    /// Frames that were waiting and can now enter the next layer.
    going: Vec<Token>,
    /// True if a bulkhead slot was released and may go to a waiting call.
    vacancy: bool,
    /// Index of the hedge layer that uses tied requests, if any.
    tied: Option<u8>,
}

impl Stack {
    /// Creates a stack from `layers`, outermost first. Without layers, each call is a single attempt.
    #[must_use]
    pub fn new(layers: &[Layer]) -> Stack {
        let ties = |layer: &Layer| matches!(layer, Layer::Hedge(hedge) if hedge.tied);
        let tied = layers.iter().position(ties).map(|layer| layer as u8);
        let layers = layers.iter().map(Running::new).collect();
        let (frames, over, going) = (Frames::default(), Vec::new(), Vec::new());
        Stack { layers, frames, over, going, vacancy: false, tied }
    }

    /// Returns true if there are no layers, so each call is a single attempt.
    #[inline]
    #[must_use]
    pub fn is_plain(&self) -> bool {
        self.layers.is_empty()
    }

    /// Completes a call on a stack without layers. Returns the call's tag, or `None` if the caller is no longer
    /// waiting.
    #[inline]
    pub fn close(&mut self, attempt: Token) -> Option<u64> {
        let frame = self.frames.find(attempt)?;
        Some(self.frames.close(frame))
    }

    /// Starts a call. Returns a token that [`Stack::abandon`] accepts.
    #[inline]
    pub fn begin(&mut self, call: Call, now: Time, rng: &mut Rng, acts: &mut Acts) -> Token {
        if self.layers.is_empty() && call.deadline == Time::NEVER {
            let token = self.frames.plain(call.tag, now);
            let (deadline, twin) = (Time::NEVER, Twin::None);
            acts.push(Act::Send { attempt: token, tag: call.tag, number: 1, deadline, twin });
            return token;
        }
        self.begin_layered(call, now, rng, acts)
    }

    #[inline(never)]
    fn begin_layered(&mut self, call: Call, now: Time, rng: &mut Rng, acts: &mut Acts) -> Token {
        let frame = self.frames.root(call.tag, call.key, call.deadline, now);
        let token = self.frames.token(frame);
        if call.deadline <= now {
            // The deadline has already passed, so send nothing.
            self.over.push((token, Outcome::Timeout));
        } else {
            if call.deadline < Time::NEVER {
                acts.push(Act::Wake { at: call.deadline, token });
            }
            self.enter(frame, now, rng, acts);
        }
        self.settle(now, rng, acts);
        token
    }

    /// Reports the outcome of an attempt. Returns false if no call is waiting for the attempt.
    pub fn ended(
        &mut self,
        attempt: Token,
        outcome: Outcome,
        now: Time,
        rng: &mut Rng,
        acts: &mut Acts,
    ) -> bool {
        let Some(frame) = self.frames.find(attempt) else { return false };
        if self.layers.is_empty() {
            acts.push(Act::Done { tag: self.frames.close(frame), outcome });
            return true;
        }
        self.finish(frame, outcome, now, rng, acts);
        self.settle(now, rng, acts);
        true
    }

    /// Cancels a call that its caller no longer needs. No outcome is reported for the call.
    pub fn abandon(&mut self, call: Token, now: Time, rng: &mut Rng, acts: &mut Acts) {
        let Some(frame) = self.frames.find(call) else { return };
        self.tear_down(frame, Why::Left, acts);
        self.settle(now, rng, acts);
    }

    /// Handles a wake-up that the stack requested. Stale tokens are ignored.
    pub fn wake(&mut self, token: Token, now: Time, rng: &mut Rng, acts: &mut Acts) {
        let Some(frame) = self.frames.find(token) else { return };
        let state = *self.frames.get(frame);
        if state.parent == NONE && now >= state.deadline {
            self.tear_down(frame, Why::Late, acts);
            acts.push(Act::Done { tag: state.tag, outcome: Outcome::Timeout });
            return self.settle(now, rng, acts);
        }
        let layer = state.layer as usize;
        match &mut self.layers[layer] {
            Running::Timeout(_) => {
                self.drop_inside(frame, Why::Late, acts);
                self.over.push((token, Outcome::Timeout));
            }
            Running::Retry(..) | Running::LeakyBucket(_) => self.inward(frame, now, rng, acts),
            // The first tied request has started executing, so a second one would only be cancelled.
            Running::Hedge(_) if self.frames.get(frame).held => {}
            Running::Hedge(hedge) => {
                let next = hedge.delay(self.frames.get(frame).tries + 1);
                self.inward(frame, now, rng, acts);
                acts.push(Act::Mark("hedged"));
                acts.extend(next.map(|delay| Act::Wake { at: now + delay, token }));
            }
            _ => {}
        }
        self.settle(now, rng, acts);
    }

    /// Records that a tied request has started executing, so its copy need not be sent.
    pub fn begun(&mut self, attempt: Token) {
        if let (Some(layer), Some(frame)) = (self.tied, self.frames.find(attempt)) {
            let hedge = self.frames.ancestor(frame, layer);
            self.frames.get_mut(hedge).held = true;
        }
    }

    /// Returns the tag of the call that `token` belongs to, or `None` if the token is stale.
    #[must_use]
    pub fn tag(&self, token: Token) -> Option<u64> {
        self.frames.find(token).map(|frame| self.frames.get(frame).tag)
    }

    /// Returns true if `token` refers to a call or attempt that is still in progress.
    #[must_use]
    pub fn is_live(&self, token: Token) -> bool {
        self.frames.find(token).is_some()
    }

    /// Returns the number of live frames, which is 0 when no call is pending.
    #[must_use]
    pub fn live(&self) -> usize {
        self.frames.live()
    }

    /// Returns the state in which a call arriving at `now` would find the first breaker. `None` if there is no breaker.
    #[must_use]
    pub fn breaker(&self, now: Time) -> Option<BreakerState> {
        self.layers.iter().find_map(|layer| match layer {
            Running::Breaker(breaker) => Some(breaker.state_at(now)),
            _ => None,
        })
    }

    /// Returns whether the first retry budget would allow a retry at `now`. `None` if there is no budget.
    #[must_use]
    pub fn may_retry(&self, now: Time) -> Option<bool> {
        self.layers.iter().find_map(|layer| match layer {
            Running::Retry(_, Some(budget)) => Some(budget.clone().take_retry(now)),
            _ => None,
        })
    }

    /// Returns the numbers of active and of waiting calls in the first bulkhead, if any.
    #[must_use]
    pub fn bulkhead(&self) -> Option<(u32, u32)> {
        self.layers.iter().find_map(|layer| match layer {
            Running::Bulkhead(bulkhead) => Some(bulkhead.load()),
            _ => None,
        })
    }

    /// Creates a child of `frame` and passes it to the next layer.
    fn inward(&mut self, frame: u32, now: Time, rng: &mut Rng, acts: &mut Acts) {
        self.frames.get_mut(frame).tries += 1;
        let child = self.frames.child(frame, now);
        self.enter(child, now, rng, acts);
    }

    /// Applies a frame's layer to the incoming call. Past the last layer, sends the attempt.
    fn enter(&mut self, frame: u32, now: Time, rng: &mut Rng, acts: &mut Acts) {
        let token = self.frames.token(frame);
        let state = *self.frames.get(frame);
        let Some(layer) = self.layers.get_mut(state.layer as usize) else {
            if state.told <= now {
                return self.over.push((token, Outcome::Timeout));
            }
            let root = self.frames.get_mut(state.root);
            root.sent += 1;
            let number = root.sent;
            let twin = self.twin(frame);
            acts.push(Act::Send { attempt: token, tag: state.tag, number, deadline: state.told, twin });
            return;
        };
        let (passes, held) = match layer {
            Running::Timeout(span) => {
                let at = now + *span;
                let own = self.frames.get_mut(frame);
                own.deadline = own.deadline.min(at);
                if own.told != Time::NEVER {
                    own.told = own.told.min(at);
                }
                acts.push(Act::Wake { at, token });
                (Ok(true), false)
            }
            Running::Deadline(margin) => {
                let told = if state.deadline == Time::NEVER { Time::NEVER } else { state.deadline - *margin };
                self.frames.get_mut(frame).told = told;
                (if told <= now { Err(Outcome::Timeout) } else { Ok(true) }, false)
            }
            gate => passes_in(gate, frame, token, state.key, now, rng, acts),
        };
        self.frames.get_mut(frame).held = held;
        match passes {
            Ok(true) => self.inward(frame, now, rng, acts),
            Ok(false) => {}
            Err(outcome) => self.over.push((token, outcome)),
        }
    }

    /// Finds the other request that an attempt is tied to.
    fn twin(&self, attempt: u32) -> Twin {
        let Some(layer) = self.tied else { return Twin::None };
        let hedge = self.frames.ancestor(attempt, layer);
        let other = self.frames.other_leaf(hedge, self.layers.len() as u8, attempt);
        other.map_or(Twin::Awaited, |other| Twin::Of(self.frames.token(other)))
    }

    /// Processes deferred completions and unblocked calls until none are left.
    fn settle(&mut self, now: Time, rng: &mut Rng, acts: &mut Acts) {
        loop {
            if let Some((token, outcome)) = self.over.pop() {
                if let Some(frame) = self.frames.find(token) {
                    self.finish(frame, outcome, now, rng, acts);
                }
            } else if let Some(token) = self.going.pop() {
                if let Some(frame) = self.frames.find(token) {
                    self.inward(frame, now, rng, acts);
                }
            } else if std::mem::take(&mut self.vacancy) {
                for layer in &mut self.layers {
                    let Running::Bulkhead(bulkhead) = layer else { continue };
                    while let Some(frame) = bulkhead.seat() {
                        self.frames.get_mut(frame).held = true;
                        self.going.push(self.frames.token(frame));
                    }
                }
                self.going.reverse();
            } else {
                return;
            }
        }
    }

    /// Ends a frame and propagates its outcome outward, until a layer keeps the call open or the call completes.
    fn finish(&mut self, mut frame: u32, mut outcome: Outcome, now: Time, rng: &mut Rng, acts: &mut Acts) {
        loop {
            let ended = self.frames.remove(frame);
            if ended.parent == NONE {
                acts.push(Act::Done { tag: ended.tag, outcome });
                return;
            }
            frame = ended.parent;
            match self.passes_out(frame, outcome, now, rng, acts) {
                Some(out) => outcome = out,
                None => return,
            }
        }
    }

    /// Applies a frame's layer to the outcome of an inner attempt. Returns the outcome to pass outward, or `None` if
    /// the layer keeps the call open.
    fn passes_out(
        &mut self,
        frame: u32,
        outcome: Outcome,
        now: Time,
        rng: &mut Rng,
        acts: &mut Acts,
    ) -> Option<Outcome> {
        let state = *self.frames.get(frame);
        let took = now.since(state.began);
        // Rejections, timeouts and refused connections are the signs of overload.
        let served = !matches!(outcome, Outcome::Rejected | Outcome::Timeout | Outcome::Refused);
        match &mut self.layers[state.layer as usize] {
            Running::Timeout(_) | Running::Deadline(_) => {}
            Running::Retry(..) => return self.retries(frame, outcome, now, rng, acts),
            Running::Hedge(hedge) => {
                let of_no_use = outcome.is_retryable() || outcome == Outcome::TakenBack;
                if of_no_use && self.frames.has_children(frame) {
                    return None;
                }
                hedge.took(took);
                let why = if hedge.tied() { Why::Tied } else { Why::Lost };
                self.drop_inside(frame, why, acts);
                if outcome == Outcome::TakenBack {
                    // The tied request that cancelled this attempt has since failed.
                    return Some(Outcome::Failed);
                }
            }
            Running::Breaker(breaker) if outcome.is_neutral() => breaker.forget(state.began),
            Running::Breaker(breaker) => {
                let before = breaker.state();
                breaker.ended(outcome.is_ok() || outcome == Outcome::Fatal, took, now);
                acts.extend(turned(before, breaker.state()).map(Act::Mark));
            }
            Running::Throttle(_) if outcome == Outcome::TakenBack => {}
            Running::Throttle(throttle) => throttle.ended(served && !outcome.is_local(), now),
            Running::Bulkhead(bulkhead) => {
                bulkhead.leave();
                self.vacancy = true;
            }
            Running::Concurrency(limit) if outcome == Outcome::TakenBack => limit.forget(),
            Running::Concurrency(limit) => limit.ended(served, took),
            Running::TokenBucket(_) | Running::LeakyBucket(_) => {}
            Running::Coalesce(flights) => {
                for other in flights.land(state.key) {
                    if other != frame {
                        self.over.push((self.frames.token(other), outcome));
                    }
                }
            }
            Running::Fallback if !outcome.is_ok() => return Some(Outcome::Degraded),
            Running::Fallback => {}
        }
        Some(outcome)
    }

    fn retries(
        &mut self,
        frame: u32,
        outcome: Outcome,
        now: Time,
        rng: &mut Rng,
        acts: &mut Acts,
    ) -> Option<Outcome> {
        let state = *self.frames.get(frame);
        let Running::Retry(config, budget) = &mut self.layers[state.layer as usize] else {
            return Some(outcome);
        };
        // A fatal error says nothing about overload, so the budget ignores it (gRPC's A6 counts only retryable
        // failures).
        if let Some(budget) = budget
            && !outcome.is_neutral()
            && outcome != Outcome::Fatal
        {
            let last = match state.tries {
                0 | 1 => LastRetry::None,
                _ if state.held => LastRetry::AfterTimeout,
                _ => LastRetry::AfterFailure,
            };
            budget.ended_after(outcome.is_ok(), last);
        }
        if !outcome.is_retryable() || state.tries >= config.attempts {
            return Some(outcome);
        }
        let wait = config.backoff.wait(state.tries, state.wait, rng);
        // Skip a retry that would start at or after the deadline.
        if now + wait >= state.deadline {
            return Some(outcome);
        }
        if let Some(budget) = budget
            && !budget.take_retry_after(outcome == Outcome::Timeout, now)
        {
            acts.push(Act::Mark("retry budget empty"));
            return Some(outcome);
        }
        let own = self.frames.get_mut(frame);
        (own.wait, own.held) = (wait, outcome == Outcome::Timeout);
        acts.push(Act::Wake { at: now + wait, token: self.frames.token(frame) });
        None
    }

    /// Cancels a call and releases the resources of its first layer.
    fn tear_down(&mut self, root: u32, why: Why, acts: &mut Acts) {
        self.drop_inside(root, why, acts);
        let state = *self.frames.get(root);
        if (state.layer as usize) < self.layers.len() {
            self.give_back(root, &state);
        } else {
            acts.push(Act::Cancel { attempt: self.frames.token(root), why });
        }
        self.frames.remove(root);
    }

    /// Cancels all descendants of `frame`.
    fn drop_inside(&mut self, frame: u32, why: Why, acts: &mut Acts) {
        let mut gone: Vec<(Token, u32, Frame)> = Vec::new();
        self.frames.prune(frame, |token, index, frame| {
            gone.push((token, index, *frame));
        });
        for (token, index, state) in gone {
            if state.layer as usize == self.layers.len() {
                acts.push(Act::Cancel { attempt: token, why });
            } else {
                self.give_back(index, &state);
            }
        }
    }

    /// Releases the resources that a cancelled frame held in its layer.
    fn give_back(&mut self, frame: u32, state: &Frame) {
        let (held, key) = (state.held, state.key);
        match &mut self.layers[state.layer as usize] {
            Running::Breaker(breaker) if held => breaker.forget(state.began),
            Running::Bulkhead(bulkhead) if held => {
                bulkhead.leave();
                self.vacancy = true;
            }
            Running::Bulkhead(bulkhead) => bulkhead.give_up(frame),
            Running::Concurrency(limit) if held => limit.forget(),
            Running::Coalesce(flights) if held => {
                let heir = flights.leave(key, frame);
                self.going.extend(heir.map(|heir| self.frames.token(heir)));
            }
            _ => {}
        }
    }
}
