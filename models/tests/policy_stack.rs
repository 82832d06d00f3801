//! Tests of composed policies against a scripted callee: `10+` succeeds after 10 ms, `10-` fails after 10 ms, `?` never
//! replies. Attempts and outcomes are compared as text.

use std::collections::BTreeMap;

use sim_core::policy::backoff::Backoff;
use sim_core::policy::breaker::{BreakerConfig, TripCondition};
use sim_core::policy::bucket::LeakyBucketConfig;
use sim_core::policy::budget::BudgetConfig;
use sim_core::policy::bulkhead::BulkheadConfig;
use sim_core::policy::hedge::{HedgeConfig, HedgeDelay};
use sim_core::policy::retry::RetryConfig;
use sim_core::policy::{
    Call, CancelReason, Layer, Outcome, PolicyAction, PolicyActions, Stack, TiedRequest, Token,
};
use sim_core::{Rate, Rng, SimDuration, Time};

enum Due {
    Answer(Token, Outcome),
    Wake(Token),
    Begin(u64, u64),
}

/// Starts `calls`, each given as (start time in ms, key), with a common `deadline`, and returns the event log. Each
/// attempt gets the next callee response in `script`; the last response repeats.
fn play(layers: &[Layer], calls: &[(u64, u64)], deadline: Time, script: &str) -> String {
    let script: Vec<&str> = script.split_whitespace().collect();
    let (mut stack, mut rng, mut acts) = (Stack::of(layers), Rng::from_key(1), PolicyActions::default());
    let mut due: BTreeMap<(Time, u32), Due> = BTreeMap::new();
    let (mut number, mut sent, mut log) = (0, 0, Vec::new());
    for (tag, (ms, key)) in calls.iter().enumerate() {
        due.insert((Time(ms * 1_000_000), number), Due::Begin(tag as u64, *key));
        number += 1;
    }
    while let Some(((now, _), what)) = due.pop_first() {
        match what {
            Due::Answer(attempt, outcome) => {
                stack.end_attempt(attempt, outcome, now, &mut rng, &mut acts);
            }
            Due::Wake(token) => stack.wake(token, now, &mut rng, &mut acts),
            Due::Begin(tag, key) => {
                let _ = stack.begin(Call { tag, key, deadline }, now, &mut rng, &mut acts);
            }
        }
        while let Some((_, act)) = acts.next_action() {
            let ms = now.0 / 1_000_000;
            number += 1;
            match act {
                PolicyAction::Abort => unreachable!("these layers have no custom policy"),
                PolicyAction::Send { attempt, tag, number: n, deadline, twin } => {
                    let tells = if deadline == Time::NEVER {
                        String::new()
                    } else {
                        format!("<{}", deadline.0 / 1_000_000)
                    };
                    let tied = match twin {
                        TiedRequest::None => "",
                        TiedRequest::Awaited => " alone",
                        TiedRequest::Of(_) => " twin",
                    };
                    log.push(format!("{ms}:send{tag}.{n}{tells}{tied}"));
                    let item = script[sent.min(script.len() - 1)];
                    sent += 1;
                    if let Some((after, end)) =
                        item.split_at_checked(item.len() - 1).filter(|(after, _)| !after.is_empty())
                    {
                        let outcome = match end {
                            "+" => Outcome::Ok,
                            "b" => Outcome::TakenBack,
                            _ => Outcome::Failed,
                        };
                        let at = now + SimDuration::ms(after.parse().expect("a number"));
                        due.insert((at, number), Due::Answer(attempt, outcome));
                    }
                }
                PolicyAction::Cancel { why: reason, .. } => {
                    let word = match reason {
                        CancelReason::Late => "late",
                        CancelReason::Lost => "lost",
                        CancelReason::Tied => "take back",
                        CancelReason::Left => "leave",
                    };
                    log.push(format!("{ms}:{word}"));
                }
                PolicyAction::Wake { at, token } => drop(due.insert((at, number), Due::Wake(token))),
                PolicyAction::Done { tag, outcome } => log.push(format!("{ms}:end{tag} {}", outcome.word())),
                PolicyAction::Mark(mark) => log.push(format!("{ms}:({mark})")),
            }
        }
    }
    assert_eq!(stack.live(), 0, "nothing is left when all calls have ended");
    log.join(" ")
}

fn retry(attempts: u32, wait: u64) -> Layer {
    Layer::Retry(RetryConfig { attempts, backoff: Backoff::Fixed(SimDuration::ms(wait)), budget: None })
}

fn timeout(ms: u64) -> Layer {
    Layer::Timeout(SimDuration::ms(ms))
}

fn breaker() -> Layer {
    let opens_when = TripCondition::Consecutive(2);
    Layer::Breaker(BreakerConfig { opens_when, open_for: SimDuration::ms(50), probes: 1 })
}

fn check(layers: &[Layer], calls: &[(u64, u64)], script: &str, expected: &str) {
    assert_eq!(play(layers, calls, Time::NEVER, script), expected);
}

/// Checks the event log for calls with a deadline at `ms` milliseconds.
fn check_until(ms: u64, layers: &[Layer], calls: &[(u64, u64)], script: &str, expected: &str) {
    assert_eq!(play(layers, calls, Time(ms * 1_000_000), script), expected);
}

#[test]
fn a_timeout_means_what_it_stands_before() {
    let one = &[(0, 0)];
    check(
        &[retry(3, 5), timeout(20)],
        one,
        "?",
        "0:send0.1 20:late 25:send0.2 45:late 50:send0.3 70:late 70:end0 timeout",
    );
    check(&[timeout(20), retry(3, 5)], one, "10- ?", "0:send0.1 15:send0.2 20:late 20:end0 timeout");
    check(&[timeout(12), retry(3, 5)], one, "10-", "0:send0.1 10:end0 failed");
    check(&[retry(3, 5)], one, "1- 1- 1+", "0:send0.1 6:send0.2 12:send0.3 13:end0 ok");
}

#[test]
fn a_deadline_is_told_and_kept() {
    let layers = [timeout(100), Layer::Deadline { margin: SimDuration::ms(10) }, retry(2, 0), timeout(30)];
    check(&layers, &[(0, 0)], "? 1+", "0:send0.1<30 30:late 30:send0.2<60 31:end0 ok");
}

#[test]
fn a_callers_own_deadline_goes_on_and_ends_the_call() {
    let one = &[(0, 0)];
    check_until(50, &[], one, "?", "0:send0.1<50 50:late 50:end0 timeout");
    check_until(50, &[], one, "10+", "0:send0.1<50 10:end0 ok");
    check_until(50, &[], &[(50, 0), (60, 0)], "?", "50:end0 timeout 60:end1 timeout");
    // Each attempt carries the earlier of its timeout and the deadline. No attempt starts after the deadline.
    let expected = "0:send0.1<30 30:late 35:send0.2<50 50:late 50:end0 timeout";
    check_until(50, &[retry(5, 5), timeout(30)], one, "?", expected);
    check_until(50, &[retry(5, 25)], one, "10- 10- 10-", "0:send0.1<50 35:send0.2<50 45:end0 failed");
    let margin = Layer::Deadline { margin: SimDuration::ms(20) };
    check_until(50, &[margin], one, "?", "0:send0.1<30 50:late 50:end0 timeout");
    // A call queued in the bulkhead also times out at its deadline.
    let one_place = Layer::Bulkhead(BulkheadConfig { concurrency: 1, max_queued: 5 });
    check_until(
        50,
        &[one_place],
        &[(0, 0), (10, 0)],
        "?",
        "0:send0.1<50 50:late 50:end0 timeout 50:end1 timeout",
    );
    // Coalesced calls end at the first call's deadline, which here is also their own.
    let shared = "0:send0.1<50 50:late 50:end0 timeout 50:end1 timeout";
    check_until(50, &[Layer::Coalesce], &[(0, 7), (10, 7)], "?", shared);
}

#[test]
fn a_breaker_counts_calls_or_attempts() {
    let calls = [(0, 0), (10, 0), (20, 0), (100, 0)];
    let inside = "0:send0.1 1:send0.2 2:(breaker opened) 2:end0 failed 10:end1 short-circuited 20:end2 short-circuited \
                  100:send3.1 101:(breaker closed) 101:end3 ok";
    check(&[retry(2, 0), breaker()], &calls, "1- 1- 1+", inside);
    let outside = "0:send0.1 1:send0.2 2:end0 failed 10:send1.1 11:send1.2 12:(breaker opened) 12:end1 failed \
                   20:end2 short-circuited 100:send3.1 101:(breaker closed) 101:end3 ok";
    check(&[breaker(), retry(2, 0)], &calls, "1- 1- 1- 1- 1+", outside);
}

#[test]
fn a_hedge_takes_the_first_answer() {
    let hedge =
        |tied| Layer::Hedge(HedgeConfig { after: HedgeDelay::Fixed(SimDuration::ms(10)), copies: 1, tied });
    check(&[hedge(false)], &[(0, 0)], "50+ 5+", "0:send0.1 10:send0.2 10:(hedged) 15:lost 15:end0 ok");
    let two = "0:send0.1 alone 10:send0.2 twin 10:(hedged)";
    check(&[hedge(true)], &[(0, 0)], "50+ 5+", &format!("{two} 15:take back 15:end0 ok"));
    check(&[hedge(true)], &[(0, 0)], "5+", "0:send0.1 alone 5:end0 ok");
    check(&[hedge(true)], &[(0, 0)], "30- 25+", &format!("{two} 35:end0 ok"));
    // One tied request cancels the other and then succeeds or fails.
    check(&[hedge(true)], &[(0, 0)], "20b 40+", &format!("{two} 50:end0 ok"));
    check(&[hedge(true)], &[(0, 0)], "20- 30b", &format!("{two} 40:end0 failed"));
}

#[test]
fn what_is_called_off_is_no_failure() {
    // An inner breaker or limit does not count a cancelled hedge, so the third call still passes.
    let hedge =
        Layer::Hedge(HedgeConfig { after: HedgeDelay::Fixed(SimDuration::ms(1)), copies: 1, tied: true });
    let calls = [(0, 0), (20, 0), (40, 0)];
    let log = play(&[hedge, breaker()], &calls, Time::NEVER, "5b 4+");
    assert!(!log.contains("breaker opened") && log.ends_with("end2 ok"), "{log}");
}

#[test]
fn a_bulkhead_lets_some_wait() {
    let bulkhead = Layer::Bulkhead(BulkheadConfig { concurrency: 1, max_queued: 1 });
    let calls = [(0, 0), (1, 0), (2, 0)];
    check(
        std::slice::from_ref(&bulkhead),
        &calls,
        "10+",
        "0:send0.1 2:end2 limited 10:end0 ok 10:send1.1 20:end1 ok",
    );
    // A call that times out in the queue does not leak a bulkhead slot.
    check(
        &[timeout(5), bulkhead],
        &calls,
        "4+",
        "0:send0.1 2:end2 limited 4:end0 ok 4:send1.1 6:late 6:end1 timeout",
    );
}

#[test]
fn calls_for_one_key_share_an_answer() {
    let calls = [(0, 7), (1, 7), (2, 8), (30, 7)];
    check(
        &[Layer::Coalesce],
        &calls,
        "10+",
        "0:send0.1 2:send2.1 10:end0 ok 10:end1 ok 12:end2 ok 30:send3.1 40:end3 ok",
    );
    // The first call times out, and a waiting call takes over.
    check(
        &[timeout(5), Layer::Coalesce],
        &[(0, 7), (3, 7)],
        "? 2+",
        "0:send0.1 5:late 5:end0 timeout 5:send1.1 7:end1 ok",
    );
}

#[test]
fn a_budget_bounds_retries_and_a_fallback_answers_for_the_rest() {
    let budget = Some(BudgetConfig::Tokens { deposit: 0.1, size: 2.0 });
    let layers = [Layer::Fallback, Layer::Retry(RetryConfig { attempts: 9, backoff: Backoff::None, budget })];
    check(&layers, &[(0, 0)], "1-", "0:send0.1 1:send0.2 2:(retry budget empty) 2:end0 degraded");
}

#[test]
fn a_leaky_bucket_holds_calls_back() {
    let rate = Rate::per_second(100.0).expect("a rate");
    let layers = [Layer::LeakyBucket(LeakyBucketConfig { rate, max_queued: 1 })];
    check(
        &layers,
        &[(0, 0), (0, 0), (0, 0)],
        "1+",
        "0:send0.1 0:end2 limited 1:end0 ok 10:send1.1 11:end1 ok",
    );
}
