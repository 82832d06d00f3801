//! Tests of hedged and tied requests: their cost, their benefit, and their effect on healthy instances.

use std::ops::ControlFlow;

use models::services::messages::Message;
use models::services::node::ServiceNode;
use sim_core::engine::observer::Step;
use sim_core::nodes::Effect;
use sim_core::records::Record;
use sim_core::{Distribution, Observer, Peer, SimDuration, Time, Violation};

use crate::services::{Run, close, even, latencies, mark, mean, poisson, quantile, total};

/// Runs twenty single-worker servers with exponential service times of 10 ms, at utilisation `load`.
fn copies(policies: &str, balancer: &str, load: f64) -> Record {
    let graph = format!(
        "(users: (calls: [(to: \"s\", policies: [{policies}], balancer: ({balancer}))]), window: Some(\"1s\"),
          services: {{ \"s\": (instances: 20, workers: 1, steps: [Work(Exponential(mean: \"10ms\"))]) }})"
    );
    let latency = Distribution::Fixed(SimDuration::us(100));
    Run { latency, drain: 5, ..Run::new(poisson(2000.0 * load), 65) }.record(&graph)
}

/// The mean utilisation in percent.
fn busy(record: &Record) -> f64 {
    total(record, "utilisation %", 5, 60) as f64 / (20.0 * 55.0)
}

const TIED: &str = "Hedge((after: Fixed(\"1ms\"), tied: true))";
const UNTIED: &str = "Hedge((after: Fixed(\"1ms\")))";

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn tied_requests_cost_next_to_nothing_and_shorten_the_queue() {
    // Dean and Barroso: the tied request that starts first cancels the other. Both run only if they start within the
    // cancellation delay, which is why they are sent 1 ms apart. An untied hedge always runs.
    for load in [0.2, 0.5] {
        let (plain, tied, untied) = (
            copies("", "choose: Random", load),
            copies(TIED, "choose: Random", load),
            copies(UNTIED, "choose: Random", load),
        );
        let percent = load * 100.0;
        close("one copy", busy(&plain), percent, 0.03);
        let cost = busy(&tied) / percent - 1.0;
        println!("load {load}: tied {:.1}%, untied {:.1}%", busy(&tied), busy(&untied));
        assert!(cost < 0.05, "tied copies cost {cost} of the load");
        assert!(busy(&untied) > 1.6 * percent, "{}", busy(&untied));
        let (before, after) = (latencies(&plain, 5), latencies(&tied, 5));
        println!(
            "p50 {:.2} → {:.2}, p99 {:.2} → {:.2}, p99.9 {:.2} → {:.2}",
            quantile(&before, 0.5),
            quantile(&after, 0.5),
            quantile(&before, 0.99),
            quantile(&after, 0.99),
            quantile(&before, 0.999),
            quantile(&after, 0.999)
        );
        assert!(mean(&after) < mean(&before));
        assert!(mark(&tied, "called off") > 0);
        // A cancelled request does not count as an error.
        assert_eq!(total(&tied, "errors", 0, 65), 0);
        assert_eq!(tied.history.counts().1, 0);
    }
}

#[test]
fn losers_of_a_hedge_do_not_eject_who_is_well() {
    // Ten healthy instances, with ejection after three failures and a breaker per instance. Hedging must leave the
    // calls evenly spread.
    let guard = "choose: Random, outliers: Some((failures: 3, eject_for: \"10s\", at_most: 0.9)),
        breaker: Some((trips: Consecutive(5), open_for: \"2s\", probes: 1))";
    let record = copies("Hedge((after: Fixed(\"2ms\")))", guard, 0.3);
    assert!(mark(&record, "hedged") > 10_000);
    assert_eq!(total(&record, "hosts open users→s", 0, 65), 0);
    let requests = &record.measures["requests"];
    let each: Vec<i64> = (1..=20)
        .map(|node| requests.iter().filter(|m| m.node.index() == node).map(|m| m.value).sum())
        .collect();
    let (min, max) = (each.iter().min().expect("20"), each.iter().max().expect("20"));
    assert!(*min as f64 > 0.8 * *max as f64, "{each:?}");
    // With `propagate_cancel`, the losing attempts are cancelled, which is not a failure either.
    assert_eq!(record.history.counts().1, 0);
}

#[test]
fn a_loser_keeps_its_connection_and_one_that_is_late_does_not() {
    let connects = |policies: &str| {
        let graph = format!(
            "(users: (calls: [(to: \"s\", policies: [{policies}], balancer: (choose: Random), connect: Some(\"100ms\"))]), window: Some(\"1s\"),
              services: {{ \"s\": (instances: 10, workers: 10, steps: [Work(Exponential(mean: \"10ms\"))]) }})"
        );
        let latency = Distribution::Fixed(SimDuration::ms(1));
        let record = Run { latency, drain: 5, ..Run::new(poisson(100.0), 65) }.record(&graph);
        // Each attempt and each new connection takes two messages.
        let attempts = total(&record, "attempts users→s", 0, 65) as u64;
        record.network.sent / 2 - attempts
    };
    // One connection per instance. The count can be lower, because an attempt that loses while connecting is counted
    // but never sent.
    let made = connects("Hedge((after: Fixed(\"5ms\")))");
    assert!((8..=10).contains(&made), "{made}");
    assert!(connects("Retry((attempts: 3)), Timeout(\"30ms\")") > 100);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn at_a_fan_out_of_two_thousand_one_request_in_six_meets_the_slowest_of_ten_thousand() {
    // Dean and Barroso: 1 − .9999^2000 = .181, to be met within .005.
    let graph = "(users: (calls: [(to: \"root\")]), services: {
        \"root\": (workers: 1000, steps: [Spread(call: (to: \"leaf\"), copies: 2000)]),
        \"leaf\": (instances: 10, workers: 100000, steps: [Maybe(0.0001, [Effect, Work(Fixed(\"990ms\"))]), Work(Fixed(\"10ms\"))]) })";
    let (mut slow, mut all, mut leaves) = (0.0, 0.0, 0.0);
    for seed in 1..=6 {
        let record = Run { seed, drain: 2, ..Run::new(even(100.0), 12) }.record(graph);
        let list = latencies(&record, 0);
        slow += list.iter().filter(|ms| **ms > 500.0).count() as f64;
        all += list.len() as f64;
        leaves += (mark(&record, "effect") + mark(&record, "effect repeated")) as f64;
    }
    // Of twelve million leaf calls, 1,200 ± 35 are slow.
    let expected = all * 2000.0 * 0.0001;
    assert!(
        (leaves - expected).abs() < 3.0 * libm::sqrt(expected),
        "{leaves} slow leaves, {expected} expected"
    );
    // Correct for chance in the number of slow leaf calls (a control variate). If `leaves` slow calls fall at random on
    // n requests, a share of 1 − (1 − 1/n)^leaves is slow. With 6,000 requests, this correction cuts the standard error
    // from 0.005 to 0.0016.
    let met = |leaves: f64| 1.0 - libm::pow(1.0 - 1.0 / all, leaves);
    let share = slow / all - met(leaves) + met(expected);
    println!("{} of {all} slow, {leaves} leaves ({expected}): {share}", slow / all);
    assert!((share - 0.181).abs() < 0.005, "{share}");
    assert!((slow / all - 0.181).abs() < 0.015, "three standard errors of the bare share: {}", slow / all);
}

/// The times at which each server paused, cancelled a tied request, or announced that it had started one.
#[derive(Default)]
struct Stood {
    from: Vec<(Peer, Time)>,
    called_off: Vec<(Peer, Time)>,
    begun: Vec<(Peer, Time)>,
}

const STANDS: SimDuration = SimDuration::ms(200);

impl Stood {
    /// Returns how many of the events occurred during a pause, and how many at the instant of resuming.
    fn within(&self, whats: &[(Peer, Time)]) -> (usize, usize) {
        let until = |node: Peer, at: Time| {
            let pauses = self.from.iter().filter(|(other, from)| *other == node && *from < at);
            pauses.map(|(_, from)| *from + STANDS).find(|until| at <= *until)
        };
        let ends: Vec<(Time, Time)> =
            whats.iter().filter_map(|(node, at)| Some((*at, until(*node, *at)?))).collect();
        let still = ends.iter().filter(|(at, until)| at < until).count();
        (still, ends.len() - still)
    }
}

impl Observer<ServiceNode> for Stood {
    fn after(&mut self, step: &Step<'_, ServiceNode>) -> ControlFlow<Violation> {
        for effect in step.effects {
            match effect {
                Effect::Mark("pause") => self.from.push((step.node, step.at)),
                Effect::Mark("called off") => self.called_off.push((step.node, step.at)),
                Effect::Send { message: Message::Begun { .. }, .. } => self.begun.push((step.node, step.at)),
                _ => {}
            }
        }
        ControlFlow::Continue(())
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn who_stands_still_neither_hears_of_twins_nor_tells_of_its_own() {
    let graph = format!(
        "(users: (calls: [(to: \"s\", policies: [{TIED}], balancer: (choose: Random))]), window: Some(\"1s\"),
          services: {{ \"s\": (instances: 20, workers: 1, steps: [Work(Exponential(mean: \"10ms\"))],
            pauses: (every: Exponential(mean: \"1s\"), lasts: Fixed(\"200ms\"))) }})"
    );
    // With reordering, the notice that the other tied request has started may arrive before the request itself, with a
    // pause in between.
    let apart = Distribution::Uniform { min: SimDuration::us(100), max: SimDuration::ms(20) };
    for latency in [Distribution::Fixed(SimDuration::us(100)), apart] {
        let mut pauses = Stood::default();
        let run = Run { latency, drain: 5, ..Run::new(poisson(1000.0), 20) };
        run.observed(&graph, &mut pauses);
        assert!(pauses.from.len() > 100, "{} pauses", pauses.from.len());
        for (what, list) in [("called off", &pauses.called_off), ("begun", &pauses.begun)] {
            let (still, at_once) = pauses.within(list);
            println!("{what}: {} times, {still} by who stood still, {at_once} as it went on", list.len());
            assert_eq!(still, 0, "{what}");
            assert!(list.len() > 1000 && at_once > 50, "{what}: {} and {at_once}", list.len());
        }
    }
}
