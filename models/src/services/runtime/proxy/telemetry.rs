//! The metrics, trace spans and visible state of a proxy.

use sim_core::observers::recording::StateSnapshot;
use sim_core::policy::Outcome;
use sim_core::{Peer, Time, TraceSpan};

use super::relay::{Env, Relay};
use super::requests::{Attempt, Request, Stage};
use super::rules::End;
use crate::interface::StateView;
use crate::interface::facts::{Dependency, HeldAttempts, Occupancy, OpenAttempt};
use crate::services::messages::{Baggage, Ctx};
use crate::services::plan::Part;
use crate::services::runtime::caller::attempt_id;
use crate::services::runtime::metrics::Emit;

impl Relay {
    /// Emits the metrics of the current window and resets its counters.
    pub(in crate::services) fn emit_metrics(&mut self, part: &Part, emit: Emit<'_>) {
        self.red.emit(&mut *emit);
        emit("queue", self.upstream.queued.into());
        let (counters, names) = (std::mem::take(&mut self.counters), part.edges[0].names);
        emit(names.calls, counters.calls as i64);
        emit(names.attempts, counters.attempts as i64);
        emit(names.failures, counters.failures as i64);
    }

    pub(in crate::services) fn glance(&self, snapshot: &mut StateSnapshot) {
        let now = snapshot.now();
        let left_out =
            self.upstream.listed().filter(|server| self.rules.is_left_out(*server, &self.upstream, now));
        snapshot.put("requests", self.requests.len() as u32);
        snapshot.put("queue", self.upstream.queued);
        snapshot.put("instances left out", left_out.count() as u32);
    }

    pub(in crate::services) fn show_facts(&self, part: &Part, view: &mut StateView<'_>) {
        view.show(&Occupancy::new(self.upstream.total.active, self.upstream.queued.into()));
        view.show(&Dependency::new(0, &part.edges[0].spec.to));
        if !view.is_short_run() {
            return;
        }
        let (mut running, mut queued) = (Vec::new(), Vec::new());
        for Request { call: (caller, edge, attempt), baggage, progress, stage, .. } in self.requests.values()
        {
            if progress.is_queued { &mut queued } else { &mut running }
                .push(attempt_id(*caller, *edge, *attempt));
            if let Stage::Attempt(Attempt { id, server, port, .. }) = *stage {
                let (id, to) = (attempt_id(self.me, port, id), Peer::node(self.first_server + server));
                view.show(&OpenAttempt::new(id, baggage.request, progress.retries.saturating_add(1), to));
            }
        }
        view.show(&HeldAttempts::new(running, queued, self.red.errors_since_boot()));
    }
}

// `spans.rs` explains the IDs of spans.
impl Request {
    /// Returns the context that an attempt passes on.
    pub(in crate::services) fn baggage_of(&self, attempt: Attempt, me: Peer) -> Baggage {
        let span = ((me.index() as u64 + 1) << 32) | u64::from((attempt.id as u32) << 2);
        Baggage { span: if self.baggage.traced { span } else { 0 }, ..self.baggage }
    }

    pub(in crate::services) fn trace_attempt(&self, attempt: Attempt, end: End, env: &mut Env<'_, '_>) {
        let ids = (self.baggage_of(attempt, env.ctx.me()).span, self.baggage.span | 2);
        self.trace(ids, env.part.edges[0].names.plain, attempt.began, end.status() == Some(200), env.ctx);
    }

    pub(in crate::services) fn trace_handling(&self, outcome: Outcome, env: &mut Env<'_, '_>) {
        let ids = (self.baggage.span | 2, self.baggage.span);
        self.trace(ids, env.part.name, self.progress.began, outcome.is_ok(), env.ctx);
    }

    fn trace(&self, (span, parent): (u64, u64), name: &str, begin: Time, ok: bool, ctx: &mut Ctx<'_>) {
        if self.baggage.traced {
            let (trace, node, name, end) = (self.baggage.request, ctx.me(), name.to_string(), ctx.now());
            ctx.span(TraceSpan { trace, span, parent, node, name, begin, end, ok });
        }
    }
}
