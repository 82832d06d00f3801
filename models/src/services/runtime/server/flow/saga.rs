//! The step `Saga` (Garcia-Molina and Salem, 1987): stages run in order, and after a failure their compensations run in
//! reverse. Each stage and each attempt of a compensation is a branch.
//!
//! The saga's state is in memory. It outlives a cancelled request, but not the process.

use sim_core::Time;
use sim_core::policy::Outcome;

use super::Frame;
use crate::services::plan::program::{Control, Op, Program, StageCode};
use crate::services::runtime::server::local_jobs::{LocalJob, Starter};
use crate::services::runtime::server::{Env, Server};

/// The progress of a saga.
#[derive(Clone, Copy)]
pub(super) struct Saga {
    /// Index of the saga's instruction.
    at: u16,
    /// Index of the stage that runs or is being compensated.
    stage: usize,
    /// Outcome of the stage that failed. From then on, the saga compensates.
    failure: Option<Outcome>,
    /// Number of attempts of this stage's compensation.
    attempts: u32,
    /// Whether a compensation has used up its attempts.
    has_given_up: bool,
    activity: Activity,
}

#[derive(Clone, Copy)]
enum Activity {
    /// The branch in this slot runs.
    Branch(u32),
    /// The branch has ended, with this failure or none.
    Ended(Option<Outcome>),
    /// The next attempt of the compensation begins at this time.
    Delay(Time),
}

impl Saga {
    pub(super) fn on_branch_end(&mut self, failure: Option<Outcome>) {
        self.activity = Activity::Ended(failure);
    }

    /// Returns the slot of the branch that runs.
    pub(super) fn branch(&self) -> Option<u32> {
        if let Activity::Branch(slot) = self.activity { Some(slot) } else { None }
    }

    fn stages<'a>(&self, program: &'a Program) -> &'a [StageCode] {
        let Op::Control(Control::Saga { stages, .. }) = &program.ops[usize::from(self.at)] else {
            unreachable!("a job ends before its instance runs another program")
        };
        stages
    }
}

impl Server {
    pub(super) fn start_saga(&mut self, slot: u32, at: u16, env: &mut Env<'_, '_>) {
        let activity = Activity::Ended(None);
        let saga = Saga { at, stage: 0, failure: None, attempts: 0, has_given_up: false, activity };
        self.run_stage(slot, saga, env);
    }

    /// Takes the saga's next step, after a branch or a delay has ended.
    pub(super) fn continue_saga(&mut self, slot: u32, mut saga: Saga, env: &mut Env<'_, '_>) {
        let stage = saga.stages(env.program)[saga.stage];
        let Activity::Ended(failure) = saga.activity else { return self.run_compensation(slot, saga, env) };
        match (saga.failure, failure) {
            (None, None) => self.run_stage(slot, Saga { stage: saga.stage + 1, ..saga }, env),
            (None, Some(_)) => {
                env.ctx.mark("saga aborted");
                let begun = saga.stage + usize::from(stage.compensate_if_failed);
                self.compensate(slot, Saga { failure, ..saga }, begun, env);
            }
            (Some(_), None) => self.compensate(slot, saga, saga.stage, env),
            (Some(_), Some(failure)) if failure != Outcome::Fatal && saga.attempts < stage.attempts => {
                let until = env.ctx.now() + stage.retry_delay;
                saga.activity = Activity::Delay(until);
                self.suspend(slot, Frame::Saga(saga), env);
                self.resume_at(slot, until, env);
            }
            (Some(_), Some(_)) => {
                env.ctx.mark("compensation failed");
                self.compensate(slot, Saga { has_given_up: true, ..saga }, saga.stage, env);
            }
        }
    }

    /// Hands the saga of a job that ends early to a new job, which compensates. A compensation in progress continues.
    pub(super) fn detach_saga(&mut self, slot: u32, mut saga: Saga, env: &mut Env<'_, '_>) {
        if let Some(branch) = saga.branch().filter(|_| saga.failure.is_none() || self.is_down()) {
            self.cancel_local_job(branch, env);
            saga.activity = Activity::Ended(Some(Outcome::Failed));
        }
        if self.is_down() {
            return;
        }
        if saga.failure.is_none() && matches!(saga.activity, Activity::Ended(None)) {
            // The stage has just succeeded, so its compensation is due.
            env.ctx.mark("saga aborted");
            (saga.failure, saga.activity) = (Some(Outcome::Failed), Activity::Delay(env.ctx.now()));
        }
        let baggage = self.jobs.get(slot).baggage;
        let local = LocalJob {
            starter: Starter::Compensation,
            ticket: 0,
            entry: saga.at,
            baggage,
            deadline: Time::NEVER,
        };
        let heir = self.insert_local_job(local, env);
        self.jobs.get_mut(heir).begun = true;
        self.open_own_span(heir, baggage.span, env);
        self.suspend(heir, Frame::Saga(saga), env);
        match saga.activity {
            Activity::Branch(branch) => self.stack(branch).parent = Some(heir),
            Activity::Ended(_) => self.resume_at(heir, env.ctx.now(), env),
            Activity::Delay(until) => self.resume_at(heir, until.max(env.ctx.now()), env),
        }
    }

    /// Runs the saga's current stage, or continues the job if none is left.
    fn run_stage(&mut self, slot: u32, saga: Saga, env: &mut Env<'_, '_>) {
        let Some(stage) = saga.stages(env.program).get(saga.stage) else {
            env.ctx.mark("saga completed");
            return self.run(slot, env);
        };
        self.run_saga_branch(slot, saga, stage.steps, self.jobs.get(slot).deadline, env);
    }

    /// Compensates the last of the first `count` stages, or fails the job if none is left.
    fn compensate(&mut self, slot: u32, saga: Saga, count: usize, env: &mut Env<'_, '_>) {
        if let Some(stage) = count.checked_sub(1) {
            return self.run_compensation(slot, Saga { stage, attempts: 0, ..saga }, env);
        }
        if !saga.has_given_up {
            env.ctx.mark("saga compensated");
        }
        self.finish(slot, saga.failure.unwrap_or(Outcome::Failed), env);
    }

    fn run_compensation(&mut self, slot: u32, saga: Saga, env: &mut Env<'_, '_>) {
        let entry = saga.stages(env.program)[saga.stage].compensate;
        self.run_saga_branch(slot, Saga { attempts: saga.attempts + 1, ..saga }, entry, Time::NEVER, env);
    }

    fn run_saga_branch(&mut self, slot: u32, saga: Saga, entry: u16, deadline: Time, env: &mut Env<'_, '_>) {
        let branch = self.add_branch(slot, entry, deadline, env);
        self.suspend(slot, Frame::Saga(Saga { activity: Activity::Branch(branch), ..saga }), env);
        self.run(branch, env);
    }
}
