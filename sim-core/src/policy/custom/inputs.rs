//! The facts on which a policy decides. Rust, expressions and `squall explain` share one declaration of each.

use std::time::Duration;

use super::decision::Decision;
use crate::types::describe::{Description, Member, Shape};

/// A set of inputs, as expressions read it.
pub(super) trait Inputs {
    const NAMES: &'static [&'static str];

    /// Writes one number for each name.
    fn write(&self, slots: &mut [f64]);
}

trait Input: Copy {
    const SHAPE: Shape;

    fn number(self) -> f64;
}

macro_rules! input_types {
    ($($type:ty, $name:literal, $number:expr;)*) => {$(
        impl Input for $type {
            const SHAPE: Shape = Shape::Plain($name, $name);

            fn number(self) -> f64 {
                $number(self)
            }
        }
    )*};
}

input_types! {
    bool, "1 or 0", f64::from;
    u32, "number", f64::from;
    u64, "number", |count| count as f64;
    f64, "number", f64::from;
    Option<f64>, "number", Option::unwrap_or_default;
    Duration, "seconds", |time: Duration| time.as_secs_f64();
}

macro_rules! inputs {
    ($(#[doc = $text:literal] $name:ident for $($decision:ident),+ { $(#[doc = $about:literal] $field:ident: $type:ty,)* })*) => {
        $(#[doc = $text]
        #[derive(Clone, Copy, Debug, Default, PartialEq)]
        #[non_exhaustive]
        pub struct $name {
            $(#[doc = $about] pub $field: $type,)*
        }

        impl Inputs for $name {
            const NAMES: &'static [&'static str] = &[$(stringify!($field)),*];

            fn write(&self, slots: &mut [f64]) {
                slots[..Self::NAMES.len()].copy_from_slice(&[$(self.$field.number()),*]);
            }
        })*

        /// The description of each set of inputs, with the decisions that have it.
        pub static INPUTS: [(&[Decision], Description); 6] = [$((
            &[$(Decision::$decision),+],
            Description::new(stringify!($name), $text.trim_ascii(), false, &[
                $(Member::new(stringify!($field), $about.trim_ascii(), <$type as Input>::SHAPE)),*
            ]),
        )),*];
    };
}

inputs! {
    /// Inputs of `decide` in `RetryBy`, which sets `retry` and may set `wait`.
    FailedAttempt for Retry {
        /// Time since the start of the run.
        now: Duration,
        /// Number that tells this call from the other open ones. A later call may reuse it.
        call: u64,
        /// Number of attempts of this call so far, from 1.
        attempt: u32,
        /// Time since the first attempt began.
        elapsed: Duration,
        /// Wait before this attempt. 0 for the first.
        previous_wait: Duration,
        /// Time until an enclosing timeout or deadline. Centuries without one.
        time_left: Duration,
        /// Whether no reply came in time.
        timed_out: bool,
        /// Whether the callee rejected the request, as with HTTP 429 or 503.
        rejected: bool,
        /// Whether the connection was refused or reset.
        refused: bool,
        /// Whether the caller sent nothing, because of a breaker, a limit or a lack of instances.
        local: bool,
        /// Number that the callee's `admit_by` put on its reply, such as the seconds of `Retry-After`. Otherwise 0.
        hint: f64,
    }

    /// Inputs of `decide` in `admit_by`, which sets `admit` and may set the `hint` of a rejection.
    Arrival for Admit {
        /// Time since the start of the run.
        now: Duration,
        /// Number of the calling node in the cluster. It selects the `peer_state`.
        caller: u32,
        /// Priority class of the request. 0 is the most important.
        priority: u32,
        /// Number of other requests and messages in the instance, running or queued.
        in_flight: u32,
        /// Length of the queue for a worker, with any probes and background jobs in it.
        queue: u32,
        /// Number of workers of the instance.
        workers: u32,
        /// Key of the request.
        key: u64,
        /// Time until the deadline that the request carries. Centuries without one.
        time_left: Duration,
    }

    /// Inputs of `decide` in `balance_by`, which sets a `score` for each candidate. The lowest wins.
    Candidate for Balance {
        /// Time since the start of the run.
        now: Duration,
        /// Key of the request.
        key: u64,
        /// Number of instances that the call may go to.
        instances: u32,
        /// Number of this balancer's open attempts at all instances.
        total_in_flight: u32,
        /// Number of the candidate, from 0. It selects the `peer_state`.
        instance: u32,
        /// Number of this balancer's open attempts at the candidate.
        in_flight: u32,
        /// Number of times that this balancer has chosen the candidate.
        picks: u64,
        /// Time since it last did, or since the start of the run.
        idle: Duration,
        /// Time since the candidate joined or became healthy again, or since the start of the run.
        age: Duration,
        /// Whether the candidate is in the caller's zone.
        same_zone: bool,
    }

    /// Inputs of `decide` in `ScaleBy`, which sets `replicas`.
    ServiceLoad for Scale {
        /// Time since the start of the run.
        now: Duration,
        /// Number of instances that the last decision asked for.
        current: u32,
        /// Number of instances with a recent report. The means and sums are of those, and 0 without any.
        reporting: u32,
        /// Mean CPU use, where 1 is the request.
        cpu: f64,
        /// Mean share of busy workers.
        busy: f64,
        /// Mean memory use, where 1 is the request. It requires the service's `memory`, and a request or a limit.
        memory: Option<f64>,
        /// Sum of the requests completed per second.
        rate: f64,
        /// Mean time of those requests in their instances.
        latency: Duration,
        /// Share of failures among those requests and the ones that were turned away.
        errors: f64,
        /// Sum of the lengths of the queues for a worker, at the time of the reports.
        queue: u64,
        /// Sum of the requests and messages in the instances at that time, running or queued.
        in_flight: u64,
        /// Number of unfinished messages in the subscriptions that deliver to the service, including those in flight.
        lag: u64,
    }

    /// Inputs of `observe` in `RetryBy` and `balance_by`, after each attempt that is not cancelled.
    Response for Retry, Balance {
        /// Time since the start of the run.
        now: Duration,
        /// In `balance_by`, the number of the instance. It selects the `peer_state`.
        instance: u32,
        /// Time that the attempt took.
        latency: Duration,
        /// Whether the attempt succeeded.
        ok: bool,
        /// Whether no reply came in time.
        timed_out: bool,
        /// Whether the callee rejected the request, as with HTTP 429 or 503.
        rejected: bool,
        /// Whether the connection was refused or reset.
        refused: bool,
        /// Whether the caller sent nothing, because of a breaker, a limit or a lack of instances.
        local: bool,
        /// Number that the callee's `admit_by` put on its reply, such as the seconds of `Retry-After`. Otherwise 0.
        hint: f64,
    }

    /// Inputs of `observe` in `admit_by`, after each accepted request. It may set the `hint` of the reply.
    Completion for Admit {
        /// Time since the start of the run.
        now: Duration,
        /// Number of the calling node in the cluster. It selects the `peer_state`.
        caller: u32,
        /// Priority class of the request. 0 is the most important.
        priority: u32,
        /// Number of other requests and messages in the instance, running or queued.
        in_flight: u32,
        /// Length of the queue for a worker, with any probes and background jobs in it.
        queue: u32,
        /// Number of workers of the instance.
        workers: u32,
        /// Key of the request.
        key: u64,
        /// Time of the request in the instance.
        latency: Duration,
        /// Part of that time before it got a worker.
        queue_time: Duration,
        /// Whether the request succeeded.
        ok: bool,
        /// Whether the request was cancelled.
        cancelled: bool,
    }
}
