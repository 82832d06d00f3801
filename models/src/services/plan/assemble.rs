//! Turns a service's steps into the instructions of its [`Program`].

use sim_core::{Distribution, SimDuration, Time};

use super::Edges;
use super::program::{Control, Op, Program, StageCode, Wanted};
use super::resources::Resources;
use crate::services::settings::steps::Routes;
use crate::services::settings::{Edge, LockMode, SagaStage, ServiceSpec, Step, Times};

impl Program {
    /// Compiles a service's steps and those of the version that it rolls out. Adds their calls to `edges`.
    pub(in crate::services) fn compile(spec: &ServiceSpec, edges: &mut Edges<'_>) -> Program {
        let mut program = Assembler::version(spec, &spec.steps, &spec.routes, edges);
        if let Some((steps, routes)) = spec.rollout_version() {
            program.changed = Some(Box::new(Assembler::version(spec, &steps, &routes, edges)));
        }
        program
    }
}

pub(in crate::services) struct Assembler<'a, 'b> {
    pub(in crate::services) program: Program,
    pub(in crate::services) edges: &'a mut Edges<'b>,
    /// Whether a part of each `Work` needs no core.
    has_cpu_share: bool,
}

impl Assembler<'_, '_> {
    /// Compiles one version of a service.
    fn version(spec: &ServiceSpec, steps: &[Step], routes: &Routes, edges: &mut Edges<'_>) -> Program {
        let program = Program { resources: Resources::new(spec), ..Program::default() };
        let mut assembler = Assembler { program, edges, has_cpu_share: spec.cpu_share.is_some() };
        assembler.steps(steps);
        for (route, steps) in routes {
            let entry = assembler.entry_point(steps);
            assembler.program.routes.push((route.clone(), entry));
        }
        spec.jobs.values().for_each(|job| assembler.periodic_job(job));
        let mut work = |time: &Distribution| assembler.entry_point(&[Step::Work(time.clone())]);
        let connect_work = spec.connect_work.as_ref().map(&mut work);
        let recycle = spec.recycle.as_ref().map(|recycle| work(&recycle.boot_time));
        Program { connect_work, recycle, ..assembler.program }
    }

    /// Appends steps at which a job can start, and returns the index of their first instruction.
    fn entry_point(&mut self, steps: &[Step]) -> u16 {
        self.push(Op::End);
        let entry = self.here();
        self.steps(steps);
        entry
    }

    /// Returns the index of the next instruction.
    pub(in crate::services) fn here(&self) -> u16 {
        self.program.ops.len() as u16
    }

    pub(in crate::services) fn push(&mut self, op: Op) {
        self.program.ops.push(op);
    }

    /// Appends an instruction that jumps forward. `body` appends what follows it, and then returns the instruction.
    pub(in crate::services) fn ahead_of(&mut self, body: impl FnOnce(&mut Self) -> Op) {
        let at = self.program.ops.len();
        self.push(Op::End);
        self.program.ops[at] = body(self);
    }

    /// Appends steps that a job of their own runs, and returns the index of their first instruction.
    fn block(&mut self, steps: &[Step]) -> u16 {
        let entry = self.here();
        self.steps(steps);
        self.push(Op::End);
        entry
    }

    pub(in crate::services) fn steps(&mut self, steps: &[Step]) {
        steps.iter().for_each(|step| self.step(step));
    }

    fn step(&mut self, step: &Step) {
        match step {
            Step::Work(time) => self.work(time),
            Step::Io(time) => self.push(Op::Control(Control::Io(time.clone()))),
            Step::Reject(chance) => self.push(Op::Control(Control::Reject(chance.get()))),
            Step::Wait(time) => self.push(Op::Control(Control::Wait(time.clone()))),
            &Step::Crash { poison, restart_after } => {
                self.push(Op::Control(Control::Crash { poison, restart_after }))
            }
            Step::OneOf(choices) => self.one_of(choices),
            Step::Repeat { times, steps } => self.repeat(times, steps),
            Step::Parallel(branches) => self.parallel(branches),
            &Step::ForKeys { keys, sample, ref steps } => self.ahead_of(|this| {
                this.block(steps);
                Op::Control(Control::ForKeys { keys, sample, end: this.here() })
            }),
            Step::Try { steps, otherwise } => self.attempt(steps, otherwise),
            Step::Async(steps) => self.ahead_of(|this| {
                this.block(steps);
                Op::Control(Control::Async { end: this.here() })
            }),
            Step::Hold { pool, timeout, steps } => self.hold(pool, LockMode::Shared, *timeout, steps),
            Step::Lock { name, mode, timeout, steps } => self.hold(name, *mode, *timeout, steps),
            Step::Saga(stages) => self.saga(stages),
            Step::Call(edge) | Step::Publish(edge) => self.calls(std::slice::from_ref(edge), 1, None),
            Step::All { calls, required } => self.calls(calls, 1, *required),
            Step::Spread { call, copies, required } => {
                self.calls(std::slice::from_ref(call), *copies, *required)
            }
            Step::Maybe(chance, inner) => self.ahead_of(|this| {
                this.steps(inner);
                Op::Chance(chance.get(), this.here())
            }),
            Step::Cached { cache, coalesce, on_miss } => self.ahead_of(|this| {
                let number = this.program.caches.len() as u16;
                this.program.caches.push((*cache, *coalesce));
                this.steps(on_miss);
                this.push(Op::Fill(number));
                Op::Lookup(number, this.here())
            }),
            Step::Invalidate => self.push(Op::Invalidate),
            Step::Refresh(inner) => {
                self.steps(inner);
                self.push(Op::FillAll);
            }
            Step::WriteBack { after, write } => self.ahead_of(|this| {
                let number = this.program.write_backs.len() as u16;
                this.program.write_backs.push((*after, this.here()));
                this.block(write);
                Op::WriteBack(number, this.here())
            }),
            Step::Flag { shares, on, off } => self.ahead_of(|this| {
                let shares = shares.iter().map(|(from, share)| (Time::ZERO + *from, share.get())).collect();
                this.steps(on);
                let otherwise = this.here() + 1;
                this.ahead_of(|this| {
                    this.steps(off);
                    Op::Jump(this.here())
                });
                Op::Flag(shares, otherwise)
            }),
            Step::Fail(chance) => self.push(Op::Fail(chance.get())),
            Step::Effect => self.push(Op::Effect),
            Step::Apply { .. } | Step::Undo { .. } | Step::Outbox(_) | Step::Lease { .. } => {
                self.transaction_step(step)
            }
        }
    }

    fn work(&mut self, time: &Distribution) {
        self.push(Op::Work(time.clone()));
        self.program.ops.extend(self.has_cpu_share.then_some(Op::Control(Control::RestOfWork)));
    }

    fn one_of(&mut self, choices: &[(f64, Vec<Step>)]) {
        self.ahead_of(|this| {
            let (mut entries, mut exits) = (Vec::new(), Vec::new());
            for (weight, steps) in choices {
                entries.push((*weight, this.block(steps)));
                exits.push(this.program.ops.len() - 1);
            }
            exits.into_iter().for_each(|exit| this.program.ops[exit] = Op::Jump(this.here()));
            Op::Control(Control::OneOf(entries))
        });
    }

    fn repeat(&mut self, times: &Times, steps: &[Step]) {
        self.ahead_of(|this| {
            let first = this.here();
            this.steps(steps);
            this.push(Op::Control(Control::Again(first)));
            Op::Control(Control::Repeat { times: times.clone(), end: this.here() })
        });
    }

    fn parallel(&mut self, branches: &[Vec<Step>]) {
        self.ahead_of(|this| {
            let branches = branches.iter().map(|steps| this.block(steps)).collect();
            Op::Control(Control::Parallel { branches, end: this.here() })
        });
    }

    fn attempt(&mut self, steps: &[Step], fallback: &[Step]) {
        self.ahead_of(|this| {
            this.block(steps);
            let otherwise = this.here();
            this.steps(fallback);
            Op::Control(Control::Try { otherwise, end: this.here() })
        });
    }

    fn hold(&mut self, name: &str, mode: LockMode, timeout: Option<SimDuration>, steps: &[Step]) {
        let resource = self.program.resources.index_of(name).expect("a validated name of a pool or a lock");
        self.push(Op::Control(Control::Acquire(Wanted { resource, mode, timeout })));
        self.steps(steps);
        self.push(Op::Control(Control::Release));
    }

    fn saga(&mut self, stages: &[SagaStage]) {
        self.ahead_of(|this| {
            let compile = |stage: &SagaStage| StageCode {
                steps: this.block(&stage.steps),
                compensate: this.block(&stage.compensate),
                compensate_if_failed: stage.compensate_if_failed,
                attempts: stage.attempts,
                retry_delay: stage.retry_delay,
            };
            let stages = stages.iter().map(compile).collect();
            Op::Control(Control::Saga { stages, end: this.here() })
        });
    }

    /// Appends parallel calls, each on a new edge.
    pub(in crate::services) fn calls(&mut self, calls: &[Edge], copies: u32, need: Option<u32>) {
        let first = self.edges.list.len() as u16;
        calls.iter().for_each(|edge| self.edges.add(edge));
        self.push(Op::Calls { first, edges: calls.len() as u16, copies, need });
    }
}
