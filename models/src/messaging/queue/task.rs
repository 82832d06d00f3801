//! Tasks, and the queue changes that all replicas apply in the same order.

use std::collections::BTreeMap;

use sim_core::{Context, Time, Value};

use crate::messaging::redelivery::AfterFailure;

/// A task in the queue.
#[derive(Clone, Debug, PartialEq, Hash)]
pub struct Task {
    /// Payload from the publisher.
    pub value: Value,
    /// Priority; the highest is delivered first.
    pub priority: u32,
    /// Arrival time, on the clock of the broker that received the task.
    pub since: Time,
    /// Number of times the task has been requeued.
    pub returns: u32,
}

/// A replicated change to the queue.
#[derive(Clone, Debug, PartialEq, Hash)]
pub enum Change {
    Enqueue(Task),
    /// The task with this ID was requeued after an unsuccessful delivery.
    Return(u64),
    /// The task with this ID was completed or dead-lettered.
    Remove(u64),
}

/// The replicated state of a queue. Replicas that apply the same changes in the same order have the same tasks.
#[derive(Clone, Debug, Default, PartialEq, Hash)]
pub struct Tasks {
    /// ID for the next enqueued task.
    pub next: u64,
    /// Tasks by ID.
    pub all: BTreeMap<u64, Task>,
}

impl Tasks {
    /// Applies a change. Returns the affected task's ID if that task is still in the queue.
    pub fn apply(&mut self, change: &Change) -> Option<u64> {
        match change {
            Change::Enqueue(task) => {
                self.next += 1;
                self.all.insert(self.next - 1, task.clone());
                Some(self.next - 1)
            }
            Change::Return(id) => {
                self.all.get_mut(id)?.returns += 1;
                Some(*id)
            }
            Change::Remove(id) => {
                self.all.remove(id);
                None
            }
        }
    }

    /// Records the queue's depth, and the age of its oldest task.
    pub(super) fn measure<M, T>(&self, ctx: &mut Context<'_, M, T>) {
        let now = ctx.now();
        let oldest = self.all.values().next().map_or(now, |task| task.since);
        ctx.measure("queue_depth", i64::try_from(self.all.len()).unwrap_or(i64::MAX));
        ctx.measure("queue_age_ns", i64::try_from(now.since(oldest).0).unwrap_or(i64::MAX));
    }

    /// Encodes all tasks as one log record.
    #[must_use]
    pub fn encode(&self) -> Value {
        let task =
            |(id, task): (&u64, &Task)| Value::List(vec![int(*id), Change::Enqueue(task.clone()).encode()]);
        Value::List(vec![int(self.next), Value::List(self.all.iter().map(task).collect())])
    }

    /// Decodes a record written by `encode`. Returns `None` for any other record.
    #[must_use]
    pub fn decode(record: &Value) -> Option<Tasks> {
        let Value::List(items) = record else { return None };
        let [next, Value::List(all)] = items.as_slice() else { return None };
        let task = |record: &Value| {
            let Value::List(items) = record else { return None };
            let [id, task] = items.as_slice() else { return None };
            if let Change::Enqueue(task) = Change::decode(task)? { Some((number(id)?, task)) } else { None }
        };
        Some(Tasks { next: number(next)?, all: all.iter().map(task).collect::<Option<_>>()? })
    }
}

/// Records the next step of a task whose delivery was unsuccessful.
pub(super) fn mark_requeue<M, T>(next: AfterFailure, ctx: &mut Context<'_, M, T>) {
    ctx.mark(next.mark());
    if next != AfterFailure::DeadLetter {
        // Stored scenarios can name the mark `redelivered` so.
        ctx.mark("returned");
    }
}

pub(super) fn int(number: u64) -> Value {
    Value::Int(i64::try_from(number).unwrap_or(i64::MAX))
}

pub(super) fn number(value: &Value) -> Option<u64> {
    if let Value::Int(number) = value { u64::try_from(*number).ok() } else { None }
}

impl Change {
    /// Encodes the change as a log record.
    #[must_use]
    pub fn encode(&self) -> Value {
        Value::List(match self {
            Change::Enqueue(Task { value, priority, since, returns }) => {
                vec![value.clone(), int(u64::from(*priority)), int(since.0), int(u64::from(*returns))]
            }
            Change::Return(id) => vec![int(*id), Value::Nil],
            Change::Remove(id) => vec![int(*id)],
        })
    }

    /// Decodes a record written by `encode`. Returns `None` for any other record.
    #[must_use]
    pub fn decode(record: &Value) -> Option<Change> {
        let Value::List(items) = record else { return None };
        Some(match items.as_slice() {
            [value, priority, since, returns] => Change::Enqueue(Task {
                value: value.clone(),
                priority: u32::try_from(number(priority)?).ok()?,
                since: Time(number(since)?),
                returns: u32::try_from(number(returns)?).ok()?,
            }),
            [id, Value::Nil] => Change::Return(number(id)?),
            [id] => Change::Remove(number(id)?),
            _ => return None,
        })
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{Time, Value};

    use super::{Change, Task, Tasks};

    fn task(value: i64) -> Task {
        Task { value: value.into(), priority: 2, since: Time(7), returns: 0 }
    }

    #[test]
    fn changes_return_as_they_were_written() {
        for change in [Change::Enqueue(task(5)), Change::Return(3), Change::Remove(0)] {
            assert_eq!(Change::decode(&change.encode()), Some(change));
        }
        assert_eq!(Change::decode(&Value::Int(3)), None);
        let mut tasks = Tasks::default();
        (0..3).for_each(|value| _ = tasks.apply(&Change::Enqueue(task(value))));
        tasks.apply(&Change::Remove(1));
        assert_eq!((Tasks::decode(&tasks.encode()), Change::decode(&tasks.encode())), (Some(tasks), None));
    }

    #[test]
    fn a_task_keeps_its_number_until_it_is_removed() {
        let mut tasks = Tasks::default();
        let changes = [Change::Enqueue(task(5)), Change::Enqueue(task(6)), Change::Return(1)];
        let applied: Vec<Option<u64>> = changes.iter().map(|change| tasks.apply(change)).collect();
        assert_eq!((applied, tasks.all[&1].returns), (vec![Some(0), Some(1), Some(1)], 1));
        assert_eq!((tasks.apply(&Change::Remove(0)), tasks.apply(&Change::Return(0))), (None, None));
        assert_eq!(tasks.all.keys().copied().collect::<Vec<u64>>(), [1]);
    }
}
