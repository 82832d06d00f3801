//! Tests of the task queue against the RabbitMQ and Amazon SQS guides.

use models::messaging::queue::{Acknowledge, Promote, Queue, TaskQueue, Timer};
use sim_core::{Reply, SimDuration, Value};

use crate::common::stage::{Stage, done};

type Cluster = Stage<TaskQueue>;

/// The worker nodes. Node 0 is the broker and node 3 the store.
const WORKERS: [u32; 2] = [1, 2];
const STORE: u32 = 3;

/// Returns the ID of delivery `number` of `task` in a leader's `epoch`.
fn delivery(task: u64, epoch: u64, number: u64) -> (u64, u64) {
    (task, (epoch << 32) + number)
}

fn classic() -> TaskQueue {
    let queue =
        Queue::Classic { promote: Promote::Always, synchronise: false, net_ticktime: SimDuration::secs(4) };
    TaskQueue { queue, workers: 2, ..TaskQueue::default() }
}

/// Returns a cluster whose workers have subscribed.
fn cluster(settings: &TaskQueue) -> Cluster {
    let mut stage = Stage::new(settings, 4);
    stage.deliver();
    stage
}

/// Makes a worker finish and acknowledge a delivered task.
fn work(stage: &mut Cluster, worker: u32, delivery: (u64, u64)) {
    stage.fire(worker, Timer::Work(delivery));
    stage.deliver();
}

fn results(stage: &mut Cluster) -> Vec<(u32, Reply)> {
    let request = stage.read(STORE);
    stage.deliver();
    stage.replies_to(request)
}

fn values(values: &[i64]) -> Vec<(u32, Reply)> {
    vec![(STORE, done(Value::List(values.iter().map(|value| Value::Int(*value)).collect())))]
}

#[test]
fn a_task_is_in_the_queue_until_its_worker_acknowledges_it() {
    let mut stage = cluster(&classic());
    let request = stage.enqueue(0, 7);
    assert_eq!(stage.replies_to(request), [(0, Reply::done())]);
    stage.deliver();
    // The worker restarts, and the task goes to the other one.
    stage.crash(WORKERS[0]);
    stage.boot(WORKERS[0]);
    stage.deliver();
    assert_eq!(stage.marks, ["redelivered", "returned"]);
    work(&mut stage, WORKERS[1], delivery(0, 1, 2));
    assert_eq!(results(&mut stage), values(&[7]));
}

#[test]
fn an_automatic_acknowledgement_loses_the_task_of_a_worker_that_restarts() {
    let mut stage = cluster(&TaskQueue { acknowledge: Acknowledge::Automatic, ..classic() });
    stage.enqueue(0, 7);
    stage.deliver();
    stage.crash(WORKERS[0]);
    stage.boot(WORKERS[0]);
    stage.deliver();
    assert_eq!((stage.marks.len(), results(&mut stage)), (0, values(&[])));
}

#[test]
fn two_workers_carry_out_a_task_that_takes_longer_than_its_visibility_timeout() {
    for (idempotent, expected) in [(false, &[7, 7][..]), (true, &[7])] {
        let timeout = Some(SimDuration::secs(30));
        let mut stage = cluster(&TaskQueue { visibility_timeout: timeout, idempotent, ..classic() });
        stage.enqueue(0, 7);
        stage.deliver();
        stage.advance(SimDuration::secs(30));
        stage.fire(0, Timer::Due);
        stage.deliver();
        work(&mut stage, WORKERS[0], delivery(0, 1, 1));
        work(&mut stage, WORKERS[1], delivery(0, 1, 2));
        assert_eq!(results(&mut stage), values(expected));
    }
}

#[test]
fn a_task_that_always_fails_becomes_a_dead_letter() {
    let mut stage = cluster(&TaskQueue { poison: 1, attempts: 3, ..classic() });
    stage.enqueue(0, 7);
    stage.deliver();
    for number in 1..=3 {
        WORKERS.iter().for_each(|worker| work(&mut stage, *worker, delivery(0, 1, number)));
    }
    let failures = stage.marks.iter().filter(|mark| **mark == "returned").count();
    assert_eq!((failures, stage.marks.last()), (2, Some(&"dead letter")));
}

/// Returns a cluster of two brokers, a crashed worker and the store.
fn mirrored(settings: TaskQueue) -> Cluster {
    let mut stage = Stage::new(&TaskQueue { workers: 1, ..settings }, 4);
    stage.crash(2);
    stage.deliver();
    stage
}

/// Advances `count` seconds, firing the brokers' tick timers each second.
fn ticks(stage: &mut Cluster, count: u32) {
    for _ in 0..count {
        stage.advance(SimDuration::secs(1));
        (0..2).filter(|node| stage.is_up(*node)).collect::<Vec<u32>>().into_iter().for_each(|node| {
            stage.fire(node, Timer::Tick);
        });
        stage.deliver();
    }
}

#[test]
fn a_mirror_confirms_before_the_publisher_hears_of_it() {
    let mut stage = mirrored(classic());
    let request = stage.enqueue(0, 7);
    stage.deliver_if(|_, _, kind| kind != "copied");
    assert_eq!(stage.replies_to(request), []);
    stage.deliver();
    assert_eq!(stage.replies_to(request), [(0, Reply::done())]);
}

#[test]
fn a_mirror_that_restarted_lacks_the_tasks_that_were_there() {
    for (synchronise, expected) in [(false, 0), (true, 1)] {
        let queue =
            Queue::Classic { promote: Promote::Always, synchronise, net_ticktime: SimDuration::secs(4) };
        let mut stage = mirrored(TaskQueue { queue, ..classic() });
        stage.enqueue(0, 7);
        stage.deliver();
        stage.crash(1);
        stage.boot(1);
        ticks(&mut stage, 3);
        stage.crash(0);
        ticks(&mut stage, 6);
        assert!(stage.marks.contains(&"mirror promoted"), "{:?}", stage.marks);
        assert_eq!(stage.marks.contains(&"unsynchronised mirror promoted"), !synchronise);
        let delivered = |stage: &Cluster| stage.sent.get("deliver").copied().unwrap_or(0);
        // Ignore deliveries that the first leader sent while the worker was down.
        let before = delivered(&stage);
        stage.boot(2);
        // The worker looks for the leader.
        (0..70).for_each(|_| {
            stage.advance(SimDuration::secs(1));
            stage.fire(2, Timer::Report);
            stage.deliver();
        });
        assert_eq!((delivered(&stage) - before).min(1), expected, "{synchronise}");
    }
}
