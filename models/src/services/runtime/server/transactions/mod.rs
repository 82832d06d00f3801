//! Executes the instructions of effects, leases and periodic jobs.

mod leasing;
mod periodic;

use sim_core::policy::Outcome;
use sim_core::records::audit::{FactKind, Subject};

use super::{Env, Server};
use crate::services::plan::transactions::TransactionOp;
use crate::services::plan::transactions::effects::Application;
use crate::services::plan::transactions::leases::Access;
use leasing::HeldLease;
use periodic::PeriodicJob;

/// An instance's leases and periodic jobs.
#[derive(Default)]
pub(super) struct Duties {
    /// In the order of their acquisition.
    leases: Vec<HeldLease>,
    /// Number of leases acquired since the machine's boot.
    lease_count: u32,
    /// In the order of the service's `jobs`.
    jobs: Vec<PeriodicJob>,
}

impl Server {
    /// Executes the instruction at `at`. Returns the next one, or `None` if the job has ended.
    #[inline(never)]
    pub(super) fn run_transaction_op(
        &mut self,
        slot: u32,
        at: u16,
        op: TransactionOp,
        env: &mut Env<'_, '_>,
    ) -> Option<u16> {
        let request = self.jobs.get(slot).baggage.request;
        let is_ok = match op {
            TransactionOp::Apply { effect, is_idempotent } => {
                passes_fences(at, effect, request, env) && apply(effect, request, is_idempotent, env)
            }
            TransactionOp::Undo { effect, leaves_tombstone } => {
                let passes = passes_fences(at, effect, request, env);
                if passes {
                    undo(effect, request, leaves_tombstone, env);
                }
                passes
            }
            TransactionOp::Select { job, end } => {
                return Some(if self.select_items(job, env) { at + 1 } else { end });
            }
            TransactionOp::NextItem { job, end } => {
                return Some(if self.next_item(slot, job, env) { at + 1 } else { end });
            }
            TransactionOp::Hold(lease) => {
                self.hold_lease(slot, lease, env);
                true
            }
            TransactionOp::Release => {
                self.release_lease(slot, env);
                true
            }
            TransactionOp::Deleted(job) => {
                self.remove_finished_rows(job, env);
                true
            }
        };
        if !is_ok {
            self.finish(slot, Outcome::Fatal, env);
        }
        is_ok.then_some(at + 1)
    }
}

/// Presents the tokens of the leases around the instruction at `at` to an effect. Returns whether it accepts them.
fn passes_fences(at: u16, effect: Subject, request: u64, env: &mut Env<'_, '_>) -> bool {
    let code = &env.program.transactions;
    let access = code.external.lock().leases.access(code.guards(at), (env.ctx.me(), request), effect);
    match access {
        Access::Current => {}
        Access::Stale => env.ctx.mark("stale write"),
        Access::Fenced => env.ctx.mark("fenced off"),
    }
    access != Access::Fenced
}

/// Applies an effect. Returns `false` if a tombstone forbids it.
fn apply(effect: Subject, request: u64, is_idempotent: bool, env: &mut Env<'_, '_>) -> bool {
    let result = env.program.transactions.external.lock().effects.apply(effect, request, is_idempotent);
    env.ctx.mark(match result {
        Application::First => "effect",
        Application::Repeated => "effect repeated",
        Application::Skipped => "effect skipped",
        Application::Refused => "effect refused",
    });
    if matches!(result, Application::First | Application::Repeated) {
        env.program.audit.record_effect(FactKind::Applied, effect, request, env.ctx);
    }
    result != Application::Refused
}

fn undo(effect: Subject, request: u64, leaves_tombstone: bool, env: &mut Env<'_, '_>) {
    let was_applied =
        env.program.transactions.external.lock().effects.undo(effect, request, leaves_tombstone);
    env.ctx.mark(if was_applied { "effect undone" } else { "nothing to undo" });
    let kind = if was_applied { FactKind::Undone } else { FactKind::NothingToUndo };
    env.program.audit.record_effect(kind, effect, request, env.ctx);
}
