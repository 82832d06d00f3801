//! Tests that the import finds a known pool wherever its wait hides, and finds none where there is none.

use import::{Basis, Imported};
use serde_json::json;

use crate::common::{Traces, exponential, service, summary};

const WORK_MS: f64 = 30.0;

/// Passes the arrival, start and end of 4,000 jobs in a FIFO pool to `record`. Three slots are busy on average.
fn queue(size: usize, work: impl Fn(usize) -> f64, record: impl Fn(&mut Traces, f64, f64, f64)) -> Traces {
    let (mut traces, mut free, mut now) = (Traces::default(), vec![0.0_f64; size], 0.0);
    for index in 0..4000 {
        now += exponential(WORK_MS / 3.0, index, 1);
        let slot = free.iter_mut().min_by(|a, b| a.total_cmp(b)).unwrap();
        let start = slot.max(now);
        *slot = start + work(index);
        record(&mut traces, now, start, *slot);
    }
    traces
}

fn random(index: usize) -> f64 {
    exponential(WORK_MS, index, 2)
}

fn within_span(traces: &mut Traces, arrival: f64, _: f64, end: f64) {
    traces.root("api", (arrival, end));
}

fn before_span(traces: &mut Traces, arrival: f64, start: f64, end: f64) {
    let network = exponential(2.0, traces.spans.len(), 3);
    let front = traces.root("front", (arrival - 1.0, end + network));
    let client = traces.span(Some(&front), "front", "CLIENT", (arrival - 1.0, end + network));
    // The callee's clock is an hour ahead.
    traces.span(Some(&client), "api", "SERVER", (start + 3.6e6, end + 3.6e6));
}

fn check(imported: &Imported, concurrency: Option<u32>, basis: Basis) {
    let api = summary(imported, "api");
    assert_eq!((api.concurrency, api.capacity), (concurrency, basis));
    assert!((api.work_ms.unwrap() / WORK_MS - 1.0).abs() < 0.04, "{api:?}");
}

#[test]
fn a_wait_within_or_before_the_span_gives_the_workers() {
    for record in [within_span, before_span] {
        for size in [4, 6] {
            check(&queue(size, random, record).import(), Some(size as u32), Basis::Measured);
            check(&queue(size, |_| WORK_MS, record).import(), Some(size as u32), Basis::Measured);
        }
    }
}

#[test]
fn without_a_queue_the_capacity_is_unknown() {
    for record in [within_span, before_span] {
        check(&queue(100, random, record).import(), None, Basis::Unknown);
        // Jobs of equal length leave in order, so they would fit a pool of any size.
        check(&queue(100, |_| WORK_MS, record).import(), None, Basis::Unknown);
    }
}

#[test]
fn a_queue_before_the_first_span_gives_only_a_guess() {
    let unseen = |traces: &mut Traces, _: f64, start: f64, end: f64| _ = traces.root("api", (start, end));
    check(&queue(4, random, unseen).import(), Some(4), Basis::Guessed);
}

#[test]
fn a_sample_gives_no_capacity_and_scales_the_rate() {
    let mut traces = queue(4, random, within_span);
    traces.spans = traces.spans.into_iter().step_by(4).collect();
    assert_ne!(summary(&traces.import(), "api").capacity, Basis::Measured);
    traces
        .spans
        .iter_mut()
        .for_each(|span| span["tags"] = json!({ "sampler.type": "probabilistic", "sampler.param": 0.25 }));
    let imported = traces.import();
    assert_eq!(summary(&imported, "api").capacity, Basis::Unknown);
    assert!((summary(&imported, "api").rate.unwrap() - 100.0).abs() < 5.0);
}

#[test]
fn a_wait_before_the_client_span_gives_a_connection_pool() {
    let imported = queue(4, random, |traces, arrival, start, end| {
        let front = traces.root("front", (arrival - 2.0, end + 20.0));
        traces.call(&front, "api", (start, end));
    })
    .import();
    check(&imported, None, Basis::Unknown);
    let front = service(&imported, "front");
    assert_eq!(
        (&front["pools"]["api"]["size"], &front["steps"][1]["Hold"]["pool"]),
        (&json!(4), &json!("api"))
    );
    assert!((summary(&imported, "front").work_ms.unwrap() - 22.0).abs() < 0.5);
}

#[test]
fn requests_that_share_a_core_give_their_cpu_time() {
    let (mut traces, mut active, mut now, mut next) = (Traces::default(), Vec::<(f64, f64)>::new(), 0.0, 0.0);
    for index in 0..8000 {
        next += exponential(2.0 * WORK_MS, index, 1);
        while now < next {
            let least = active.iter().map(|(_, left)| *left).fold(f64::MAX / 1e6, f64::min);
            let (count, step) = (active.len() as f64, (least * active.len().max(1) as f64).min(next - now));
            now += step;
            active.iter_mut().for_each(|(_, left)| *left -= step / count);
            active
                .extract_if(.., |(_, left)| *left < 1e-6)
                .for_each(|(start, _)| _ = traces.root("api", (start, now)));
        }
        active.push((now, random(index)));
    }
    check(&traces.import(), Some(1), Basis::Guessed);
}

#[test]
fn slow_periods_are_no_shared_cores() {
    let work = |index: usize| random(index) * if (index / 200).is_multiple_of(4) { 2.2 } else { 0.6 };
    assert_eq!(summary(&queue(100, work, within_span).import(), "api").capacity, Basis::Unknown);
}

#[test]
fn a_round_robin_that_callers_share_is_not_random() {
    let coin = |index: usize, salt: u64| usize::from(exponential(1.0, index, salt) > std::f64::consts::LN_2);
    for is_random in [false, true] {
        let mut traces = Traces::default();
        for index in 0..500 {
            let times = (10.0 * index as f64, 10.0 * index as f64 + 5.0);
            let root = traces.root("web", times);
            traces.call(&root, "api", times);
            let (caller, callee) = (coin(index, 1), if is_random { coin(index, 2) } else { index % 2 });
            for (span, pod) in traces.spans[3 * index..].iter_mut().zip([caller, caller, 2 + callee]) {
                span["tags"] = json!({ "k8s.pod.name": format!("pod-{pod}") });
            }
        }
        assert_eq!(service(&traces.import(), "web").to_string().contains("Random"), is_random);
    }
}
