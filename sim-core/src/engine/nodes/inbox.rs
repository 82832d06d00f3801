//! The tasks that wait for a node's CPU.

use crate::engine::nodes::dispatch::{EngineNode, NodeInput};
use crate::env::cpu::{Processor, ProcessorConfig};
use crate::types::peer::Peer;
use crate::types::time::SimDuration;
use std::collections::VecDeque;

/// A unit of work in a node's inbox.
#[derive(Debug)]
pub(crate) enum Task<N: EngineNode> {
    /// An input to handle.
    Input(NodeInput<N>),
    /// A timer, identified by the id that it got when it was set. Only when the task is served does the engine look up
    /// the timer's value and check that it is still pending.
    Timer(u32),
}

/// A task, with the id of the event that delivered it.
pub(crate) type QueuedTask<N> = (u64, Task<N>);

/// The tasks that wait for a node's CPU.
pub(crate) struct Inbox<N: EngineNode> {
    pub(crate) queued: VecDeque<QueuedTask<N>>,
    /// Tasks that finished their service time during a pause. Their handlers run when the node resumes.
    pub(crate) served: VecDeque<QueuedTask<N>>,
    /// Number of messages and requests in `queued`.
    pub(crate) droppable: u32,
}

impl<N: EngineNode> Default for Inbox<N> {
    fn default() -> Inbox<N> {
        Inbox { queued: VecDeque::new(), served: VecDeque::new(), droppable: 0 }
    }
}

impl<N: EngineNode> Inbox<N> {
    #[inline(always)]
    pub(crate) fn push(&mut self, task: QueuedTask<N>) {
        self.droppable += u32::from(task.1.is_droppable());
        self.queued.push_back(task);
    }

    /// Returns a "connection refused" reply (see `Node::refusal`) and its recipient for each queued message that has
    /// one. Used when the process crashes but its machine stays up.
    pub(crate) fn refusals(&self) -> impl Iterator<Item = (Peer, N::Message)> {
        self.served.iter().chain(&self.queued).filter_map(|(_, task)| match task {
            Task::Input(NodeInput::Message { from, message }) => {
                N::refuse(message).map(|refusal| (*from, refusal))
            }
            _ => None,
        })
    }
}

impl<N: EngineNode> Task<N> {
    /// Returns true if the task is a message or a request, which a full inbox rejects.
    pub(crate) fn is_droppable(&self) -> bool {
        matches!(self, Task::Input(NodeInput::Message { .. } | NodeInput::Request(_)))
    }
}

impl Processor {
    /// Draws a task's service time without faults. The number of random draws does not depend on the result.
    pub(crate) fn cost<N: EngineNode>(&mut self, config: &ProcessorConfig, task: &Task<N>) -> SimDuration {
        let distribution = match task {
            Task::Input(NodeInput::Message { .. }) => &config.message,
            Task::Input(NodeInput::Request(_)) => &config.request,
            Task::Input(NodeInput::Synced(..)) => &config.sync_completion,
            Task::Input(NodeInput::Timer(_)) | Task::Timer(_) => &config.timer,
            Task::Input(
                NodeInput::Boot
                | NodeInput::Faster
                | NodeInput::Slower { .. }
                | NodeInput::Stop
                | NodeInput::Disconnect(_),
            ) => {
                return SimDuration::ZERO;
            }
        };
        distribution.sample(&mut self.rng)
    }
}
