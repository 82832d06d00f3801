//! Looks into the processes of a run on this thread. A first run lists their steps, and a second one stops at one of them.

use std::cell::RefCell;
use std::sync::Arc;

use sim_core::Peer;
use supervisor::{Clocks, CoreWriter, Inspection, Process, Step, Stopped, Visitor};

thread_local! {
    static PLAN: RefCell<Option<Plan>> = const { RefCell::new(None) };
}

/// Looks at a process of a node that a signal is about to kill.
pub type CrashVisitor = Arc<dyn Fn(Peer, &Stopped, CoreWriter<'_>) + Send + Sync>;

/// What to do in a run.
pub enum Plan {
    /// Collects the steps, for [`take_steps`].
    List(Vec<ProcessStep>),
    /// Stops a process.
    Stop {
        /// The number of steps that come first.
        after: usize,
        /// The [`Step::image`] to stop when it runs. Without one, the stop follows the step.
        image: Option<u32>,
        /// Gets the stopped process.
        visitor: Visitor,
    },
    /// Stops each process that crashes.
    Crashes(CrashVisitor),
}

/// One of the programs of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Subject {
    /// Its node.
    pub node: Peer,
    /// Its index among the sidecars, unless it is the node's main program.
    pub sidecar: Option<usize>,
}

/// A call of [`Process::step`].
#[derive(Clone, Copy, Debug)]
pub struct ProcessStep {
    /// The program.
    pub subject: Subject,
    /// See [`Step::image`]. `None` if no thread has run.
    pub image: Option<u32>,
    /// Whether the program got new lines on standard input.
    pub has_input: bool,
    /// Whether the program has ended.
    pub is_last: bool,
}

/// Follows `plan` during `run`.
pub fn with_plan<T>(plan: Plan, run: impl FnOnce() -> T) -> T {
    PLAN.set(Some(plan));
    let result = run();
    PLAN.set(None);
    result
}

/// Returns the steps since the last call.
#[must_use]
pub fn take_steps() -> Vec<ProcessStep> {
    PLAN.with_borrow_mut(
        |plan| if let Some(Plan::List(steps)) = plan { std::mem::take(steps) } else { Vec::new() },
    )
}

/// Steps a process that a user may look into.
pub fn step(subject: Subject, process: &mut Process, now: Clocks, input: &[u8]) -> Step {
    let mut plan = match PLAN.take() {
        Some(Plan::Stop { after: 0, image: Some(image), visitor }) => {
            process.inspect(Inspection::Stop(image, visitor));
            None
        }
        Some(Plan::Stop { after: 0, image: None, visitor }) => {
            let step = process.step(now, input);
            process.inspect(Inspection::StopNow(visitor));
            return step;
        }
        other => other,
    };
    if let Some(Plan::Crashes(visitor)) = &plan {
        let visit = Arc::clone(visitor);
        process
            .inspect(Inspection::Crashes(Box::new(move |stopped, core| visit(subject.node, stopped, core))));
    }
    let step = process.step(now, input);
    match &mut plan {
        Some(Plan::List(steps)) => {
            steps.push(ProcessStep {
                subject,
                image: step.image,
                has_input: !input.is_empty(),
                is_last: step.end.is_some(),
            });
        }
        Some(Plan::Stop { after, .. }) => *after -= 1,
        Some(Plan::Crashes(_)) | None => {}
    }
    PLAN.set(plan);
    step
}
