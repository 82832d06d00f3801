//! Words the failure of a client that does not finish, with the tasks that still wait.

use std::panic::Location;
use std::time::Duration;

use sim_core::Peer;
use sim_core::collections::FxIndexMap;
use sim_core::nodes::Effect;
use sim_core::nodes::tasks::{TaskOrigin, source_line};

use crate::runtime::executor;
use crate::runtime::process::Process;

/// The message lists tasks up to this many characters, because Squall shortens a longer message of a panic.
const LIST_MAX: usize = 280;

/// Returns the message. The places that do not fit go to the run's events. `mains` has the place that has added each node.
pub(super) fn message(limit: Duration, mains: &[&'static Location<'static>]) -> String {
    let process = Process::current();
    let mut message = format!("the client has not finished within the test's `time_limit` ({limit:?})");
    let (mut listed, mut length, mut has_more) = (Vec::new(), 0, false);
    for place in waiting_places(&process, mains) {
        if length + place.len() <= LIST_MAX {
            length += place.len() + "; ".len();
            listed.push(place);
        } else {
            process.run.notes.lock().push(Effect::Log(format!("squall: also waiting: {place}")));
            has_more = true;
        }
    }
    listed.extend(has_more.then(|| "more in the events".into()));
    if !listed.is_empty() {
        message += &format!(". Waiting tasks: {}", listed.join("; "));
    }
    message
}

/// Returns a phrase for each source line whose tasks wait, such as `src/lib.rs:7 on a (2 tasks), b`. Main tasks come last,
/// because most of them wait for connections.
fn waiting_places(process: &Process, mains: &[&'static Location<'static>]) -> Vec<String> {
    let mut tasks = executor::other_tasks();
    tasks.sort_by_key(|(_, task)| task.origin == TaskOrigin::Main);
    let mut places: FxIndexMap<String, FxIndexMap<Peer, u64>> = FxIndexMap::default();
    for (node, task) in tasks {
        let place = match task.origin {
            TaskOrigin::Spawned(at) => source_line(at),
            TaskOrigin::Main => format!("main from {}", source_line(mains[node.index()])),
            TaskOrigin::Blocking | TaskOrigin::Write => "`spawn_blocking`".into(),
        };
        *places.entry(place).or_default().entry(node).or_default() += 1;
    }
    let host = |(node, count): (Peer, u64)| {
        let name = &process.directory.names[node.index()];
        if count == 1 { name.clone() } else { format!("{name} ({count} tasks)") }
    };
    let phrase = |(place, nodes): (String, FxIndexMap<Peer, u64>)| {
        format!("{place} on {}", Vec::from_iter(nodes.into_iter().map(host)).join(", "))
    };
    places.into_iter().map(phrase).collect()
}
