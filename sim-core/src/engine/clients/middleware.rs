//! Connects the engine to each client's policy stack, its nested layers such as timeouts and retries. The engine passes
//! new operations, replies and wake-ups to the stack, and executes the actions that the stack requests.
//!
//! The history follows the same rules as without policies. If any attempt may have taken effect, the outcome is
//! unknown. A late reply to an earlier attempt still completes a pending operation, even if the stack has abandoned
//! that attempt.

use std::ops::ControlFlow;

use crate::clients::middleware::{coalescing_key, tag, untag};
use crate::clients::operation::FREE_REDIRECTS;
use crate::clients::route::RouteDraws;
use crate::engine::clients::{ClientAction, SplitU64};
use crate::engine::observer::Observer;
use crate::engine::{Flow, World};
use crate::env::random::Rng;
use crate::nodes::dispatch::EngineNode;
use crate::nodes::{Reply, RequestId};
use crate::policy::{self, Call, PolicyAction, Token};
use crate::records::history::{Answer, Outcome, Reason};
use crate::types::peer::Peer;
use crate::types::time::Time;

/// The reply, if any, that the policy stack is reacting to. If the stack then completes the operation, this reply
/// supplies the result.
enum Received {
    /// No result was received, as with a timer or a rejection.
    Nothing,
    /// A successful result, and the node that sent it.
    Answer(Answer, Peer),
    /// A definite failure that must not be retried, and the node that reported it.
    Failure(Reason, Peer),
}

/// An operation has a numbered series of random generators. Its attempts use the numbers below this one, and its calls
/// into the policy stack use the numbers from this one up.
const FIRST_STACK_BLOCK: u32 = 512;

impl<N: EngineNode> World<N> {
    /// Submits a new operation to its client's policy stack.
    pub(in crate::engine) fn enter_layers<O: Observer<N>>(
        &mut self,
        client: usize,
        process: u32,
        serial: u32,
        observer: &mut O,
    ) -> Flow {
        let (now, tag) = (self.now, tag(process, serial));
        let mut rng = self.stack_rng(client, process, serial);
        let Some(op) = self.clients.op(client, process, serial) else { return ControlFlow::Continue(()) };
        let key = coalescing_key(
            &self.record.history.entries[op.entry].operation.call,
            op.key,
            op.level.is_none(),
            tag,
        );
        let Some(layers) = &mut self.clients.client(client).layers else { return ControlFlow::Continue(()) };
        let call = Call { tag, key, deadline: Time::NEVER };
        let root = layers.stack.begin(call, now, &mut rng, &mut layers.acts);
        if let Some(inside) = self.clients.op_tokens(client, process, serial) {
            inside.root = Some(root);
        }
        self.run_policy_actions(client, &Received::Nothing, observer)
    }

    /// Delivers a wake-up that the policy stack requested.
    #[inline(never)]
    pub(in crate::engine) fn wake_layers<O: Observer<N>>(
        &mut self,
        tie: u64,
        client: usize,
        token: u64,
        observer: &mut O,
    ) -> Flow {
        let (now, token) = (self.now, Token::from_raw(token));
        let Some(layers) = &self.clients.client(client).layers else { return ControlFlow::Continue(()) };
        let Some(tag) = layers.stack.tag(token) else { return ControlFlow::Continue(()) };
        self.absorb_client_action(
            tie,
            client,
            &ClientAction::Wake { client: client as u32, token: SplitU64::of(token.raw()) },
        );
        let (process, serial) = untag(tag);
        let mut rng = self.stack_rng(client, process, serial);
        if let Some(layers) = &mut self.clients.client(client).layers {
            layers.stack.wake(token, now, &mut rng, &mut layers.acts);
        }
        self.run_policy_actions(client, &Received::Nothing, observer)
    }

    /// Returns a fresh random generator for an operation's next call into the policy stack, and counts that call.
    fn stack_rng(&mut self, client: usize, process: u32, serial: u32) -> Rng {
        let mut number = 0;
        let mut event_count = 0;
        if let Some(op) = self.clients.op(client, process, serial) {
            number = op.number;
            if let Some(inside) = &mut op.tokens {
                event_count = inside.events_handled;
                inside.events_handled += 1;
            }
        }
        self.clients.policy_rng(client, number, FIRST_STACK_BLOCK.saturating_add(event_count))
    }

    /// Executes the policy stack's actions until none are left.
    fn run_policy_actions<O: Observer<N>>(
        &mut self,
        client: usize,
        received: &Received,
        observer: &mut O,
    ) -> Flow {
        while let Some(act) = self.clients.next_action(client) {
            match act {
                PolicyAction::Send { attempt, tag, deadline, .. } => {
                    self.send_layered(client, tag, attempt, deadline, observer)?;
                }
                // Cancellations are not sent to nodes, and a late reply still counts.
                PolicyAction::Cancel { .. } => {}
                PolicyAction::Wake { at, token } => {
                    self.schedule_client(
                        at,
                        client,
                        ClientAction::Wake { client: client as u32, token: SplitU64::of(token.raw()) },
                    );
                }
                PolicyAction::Done { tag, outcome } => {
                    self.leave_layers(client, tag, outcome, received, observer)?
                }
                PolicyAction::Mark(name) => self.counts.mark(name),
            }
        }
        ControlFlow::Continue(())
    }

    /// Routes and sends an attempt that the policy stack requested. A hedged copy goes to another node if the routing
    /// allows it.
    fn send_layered<O: Observer<N>>(
        &mut self,
        client: usize,
        tag: u64,
        attempt: Token,
        deadline: Time,
        observer: &mut O,
    ) -> Flow {
        let (process, serial) = untag(tag);
        let is_hedge = self.clients.awaits(client, process, serial);
        let Some(op) = self.clients.op(client, process, serial) else { return ControlFlow::Continue(()) };
        let (number, block) = (op.number, (op.attempt + 1).min(FIRST_STACK_BLOCK - 1));
        let draws = RouteDraws::reserve(&mut self.clients.policy_rng(client, number, block));
        let to = if is_hedge {
            self.clients.route_copy(client, process, serial, draws)
        } else {
            self.clients.route(client, process, serial, draws)
        };
        let Some(to) = to else { return ControlFlow::Continue(()) };
        self.send_layered_to(client, (process, serial), attempt, deadline, to, observer)
    }

    fn send_layered_to<O: Observer<N>>(
        &mut self,
        client: usize,
        (process, serial): (u32, u32),
        attempt: Token,
        deadline: Time,
        to: Peer,
        observer: &mut O,
    ) -> Flow {
        if let Some(op) = self.clients.op(client, process, serial) {
            op.deadline = deadline;
        }
        let deadline = (deadline < Time::NEVER).then_some(deadline);
        let number = self.transmit(client, process, serial, to, deadline, observer)?;
        self.clients.record_layered_send(client, process, serial, number, attempt);
        ControlFlow::Continue(())
    }

    /// Handles a reply to a pending operation of a client that has a policy stack.
    pub(in crate::engine) fn handle_layered_reply<O: Observer<N>>(
        &mut self,
        client: usize,
        process: u32,
        id: RequestId,
        reply: Reply,
        from: Peer,
        observer: &mut O,
    ) -> Flow {
        let serial = id.serial;
        let attempt = self.clients.awaited_token(client, process, serial, id.attempt);
        let Some(op) = self.clients.op(client, process, serial) else { return ControlFlow::Continue(()) };
        match reply {
            Reply::Told(answer, token) => {
                let key = op.key;
                self.clients.store_token(client, process, key, token);
                let received = Received::Answer(answer, from);
                self.report_to_layers(
                    client,
                    process,
                    serial,
                    attempt,
                    policy::Outcome::Ok,
                    received,
                    observer,
                )
            }
            Reply::Done(answer) => {
                let received = Received::Answer(answer, from);
                self.report_to_layers(
                    client,
                    process,
                    serial,
                    attempt,
                    policy::Outcome::Ok,
                    received,
                    observer,
                )
            }
            Reply::Failed(reason) => {
                let received = Received::Failure(reason, from);
                self.report_to_layers(
                    client,
                    process,
                    serial,
                    attempt,
                    policy::Outcome::Fatal,
                    received,
                    observer,
                )
            }
            Reply::Redirect(node) => {
                op.mark_no_effect(id.attempt);
                let Some(token) = attempt else { return ControlFlow::Continue(()) };
                if let Some(node) = node
                    && op.redirects < FREE_REDIRECTS
                {
                    op.redirects += 1;
                    let deadline = op.deadline;
                    if self.clients.follow(client, process, serial, node) && node != from {
                        let op_id = (process, serial);
                        return self.send_layered_to(client, op_id, token, deadline, node, observer);
                    }
                }
                let outcome = policy::Outcome::Rejected;
                self.report_to_layers(client, process, serial, attempt, outcome, Received::Nothing, observer)
            }
            Reply::Rejected | Reply::Reset => {
                let outcome = if reply == Reply::Reset {
                    policy::Outcome::Refused
                } else {
                    op.mark_no_effect(id.attempt);
                    policy::Outcome::Rejected
                };
                if attempt.is_none() {
                    return ControlFlow::Continue(());
                }
                self.report_to_layers(client, process, serial, attempt, outcome, Received::Nothing, observer)
            }
        }
    }

    /// Reports an attempt's outcome to the policy stack. If the stack has abandoned the attempt, completes the
    /// operation directly and removes it from the stack.
    #[expect(clippy::too_many_arguments, reason = "an end, and all that it is about")]
    fn report_to_layers<O: Observer<N>>(
        &mut self,
        client: usize,
        process: u32,
        serial: u32,
        attempt: Option<Token>,
        outcome: policy::Outcome,
        received: Received,
        observer: &mut O,
    ) -> Flow {
        let now = self.now;
        let mut rng = self.stack_rng(client, process, serial);
        let root = self.clients.op_tokens(client, process, serial).and_then(|inside| inside.root);
        let Some(layers) = &mut self.clients.client(client).layers else { return ControlFlow::Continue(()) };
        if let Some(token) = attempt {
            layers.stack.ended(token, outcome, now, &mut rng, &mut layers.acts);
            return self.run_policy_actions(client, &received, observer);
        }
        if let Some(root) = root {
            layers.stack.abandon(root, now, &mut rng, &mut layers.acts);
        }
        self.leave_layers(client, tag(process, serial), outcome, &received, observer)?;
        self.run_policy_actions(client, &Received::Nothing, observer)
    }

    /// Ends an operation with the final outcome from its policy stack.
    fn leave_layers<O: Observer<N>>(
        &mut self,
        client: usize,
        tag: u64,
        outcome: policy::Outcome,
        received: &Received,
        observer: &mut O,
    ) -> Flow {
        let (process, serial) = untag(tag);
        let Some(op) = self.clients.op(client, process, serial) else { return ControlFlow::Continue(()) };
        if let (true, Received::Answer(answer, from)) = (outcome.is_ok(), received) {
            let entry = op.entry;
            self.clients.record_seen(client, (entry, &self.record.history.entries[entry]), answer);
            self.clients.follow(client, process, serial, *from);
            let end = Outcome::Ok(answer.clone());
            return self.end_operation(client, process, serial, end, Some(*from), observer);
        }
        if let (policy::Outcome::Fatal, Received::Failure(reason, from)) = (outcome, received) {
            let end = Outcome::Failed(*reason);
            return self.end_operation(client, process, serial, end, Some(*from), observer);
        }
        let reason = match outcome {
            policy::Outcome::Timeout => Reason::Timeout,
            policy::Outcome::Refused | policy::Outcome::NoInstance => Reason::Unreachable,
            _ => Reason::Rejected,
        };
        let end = if op.may_have_applied() { Outcome::Unknown(reason) } else { Outcome::Failed(reason) };
        if outcome.is_local() {
            self.counts.mark("held back by client");
        }
        self.end_operation(client, process, serial, end, None, observer)
    }
}
