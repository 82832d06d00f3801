//! Turns effects, outbox calls, leases and periodic jobs into instructions.

use sim_core::records::audit::Subject;

use super::assemble::Assembler;
use super::program::Op;
use super::transactions::{JobCode, LeaseCode, TransactionOp};
use crate::services::settings::transactions::JobSpec;
use crate::services::settings::{Edge, Step};

impl Assembler<'_, '_> {
    /// Appends a step `Apply`, `Undo`, `Outbox` or `Lease`.
    pub(in crate::services) fn transaction_step(&mut self, step: &Step) {
        match step {
            Step::Apply { effect, idempotent } => {
                self.push_own(TransactionOp::Apply {
                    effect: Subject::named(effect),
                    is_idempotent: *idempotent,
                });
            }
            Step::Undo { effect, tombstone } => {
                self.push_own(TransactionOp::Undo {
                    effect: Subject::named(effect),
                    leaves_tombstone: *tombstone,
                });
            }
            Step::Outbox(call) => {
                let edge = self.store_call(call);
                self.program.transactions.outbox_edges.push(edge);
            }
            Step::Lease { lock, steps } => self.lease(lock, |this| this.steps(steps)),
            _ => {}
        }
    }

    /// Appends the entry points of a periodic job.
    pub(in crate::services) fn periodic_job(&mut self, spec: &JobSpec) {
        self.push(Op::End);
        let mut code = JobCode { entry: self.here(), cleanup: None, polls: Vec::new(), deletes: Vec::new() };
        match &spec.lease {
            Some(lock) => self.lease(lock, |this| this.batch(spec, &mut code)),
            None => self.batch(spec, &mut code),
        }
        if spec.outbox.is_some() {
            self.push(Op::End);
            code.cleanup = Some(self.here());
            self.delete_rows(spec, &mut code);
        }
        self.program.transactions.jobs.push(code);
    }

    /// Appends the loop over the items of a run.
    fn batch(&mut self, spec: &JobSpec, code: &mut JobCode) {
        let job = self.program.transactions.jobs.len() as u16;
        code.polls.extend(spec.outbox.as_ref().map(|call| self.store_call(call)));
        self.ahead_of(|this| {
            if spec.delete_first {
                this.delete_rows(spec, code);
            }
            let next_item = this.here();
            this.ahead_of(|this| {
                this.steps(&spec.steps);
                this.push(Op::Jump(next_item));
                Op::Transaction(TransactionOp::NextItem { job, end: this.here() })
            });
            if !spec.delete_first {
                this.delete_rows(spec, code);
            }
            Op::Transaction(TransactionOp::Select { job, end: this.here() })
        });
    }

    fn delete_rows(&mut self, spec: &JobSpec, code: &mut JobCode) {
        if let Some(call) = &spec.outbox {
            code.deletes.push(self.store_call(call));
            self.push_own(TransactionOp::Deleted(self.program.transactions.jobs.len() as u16));
        }
    }

    /// Appends the acquisition of a lease, the steps of `body`, and the release.
    fn lease(&mut self, call: &Edge, body: impl FnOnce(&mut Self)) {
        let first_edge = self.store_call(call);
        let (mut renew, mut release) = (0, 0);
        self.ahead_of(|this| {
            for entry in [&mut renew, &mut release] {
                *entry = this.here();
                this.store_call(call);
                this.push(Op::End);
            }
            Op::Jump(this.here())
        });
        self.ahead_of(|this| {
            let (first_op, first_inner_edge) = (this.here(), this.next_edge());
            body(this);
            let (ops, edges) = (first_op..this.here(), first_inner_edge..this.next_edge());
            let leases = &mut this.program.transactions.leases;
            leases.push(LeaseCode { call: call.clone(), lock: None, first_edge, renew, release, ops, edges });
            Op::Transaction(TransactionOp::Hold(leases.len() as u16 - 1))
        });
        self.push_own(TransactionOp::Release);
    }

    /// Appends a call to a database, and returns its edge. The edge alone tells the database what the call means.
    fn store_call(&mut self, call: &Edge) -> u16 {
        let edge = self.next_edge();
        self.calls(&[Edge { route: None, ..call.clone() }], 1, None);
        edge
    }

    fn next_edge(&self) -> u16 {
        self.edges.list.len() as u16
    }

    fn push_own(&mut self, op: TransactionOp) {
        self.push(Op::Transaction(op));
    }
}
