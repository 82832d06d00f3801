//! Tests of the consumer group effects check: hand-written runs, and random runs compared with a pairwise check of the
//! definition.

use checks::consistency::workloads::consumed::{DeliveryGuarantee, check_run};
use checks::verdict::Verdict;
use sim_core::records::{NodeInfo, Record};
use sim_core::{
    Answer, Call, Entry, Key, Measure, Operation, Outcome, Peer, Reason, Rng, SimDuration, Time, Value,
};

/// Builds the record of a short run. An append is (value, key, start, end, outcome), where the outcome is `+`
/// (succeeded), `-` (failed) or `?` (unknown). An effect is (value, time). Values are appended and handled in time
/// order.
fn run(appends: &[(i64, u64, u64, u64, char)], effects: &[(i64, u64)]) -> Record {
    let mut record = Record::default();
    record.ended = Time(100);
    let nodes = ["billing0", "billing1"].map(|name| NodeInfo { name: name.into(), place: String::new() });
    record.nodes = nodes.into();
    for (value, key, from, until, end) in appends.iter().copied() {
        let (outcome, completed) = match end {
            '+' => (Outcome::Ok(Answer::Value(Value::Nil)), until),
            '-' => (Outcome::Failed(Reason::Rejected), until),
            _ => (Outcome::Unknown(Reason::Timeout), u64::MAX),
        };
        record.history.entries.push(Entry {
            process: 0,
            operation: Operation { key: Some(Key(key)), call: Call::Append(Value::Int(value)) },
            invoked: Time(from),
            invoked_index: from,
            completed: Time(completed),
            completed_index: completed,
            outcome,
            attempts: 1,
            answered_by: None,
        });
    }
    let measure = |(value, at): &(i64, u64)| Measure {
        at: Time(*at),
        node: Peer::node((*at % 2) as u32),
        value: *value,
    };
    record.measures.insert("handled".into(), effects.iter().map(measure).collect());
    record
}

const ONCE: DeliveryGuarantee =
    DeliveryGuarantee { after: SimDuration(20), may_repeat: false, may_lose: false };

fn anomaly(record: &Record, promise: &DeliveryGuarantee) -> String {
    match check_run(record, promise) {
        Verdict::Fail(witness) => witness.anomaly,
        other => other.word().to_string(),
    }
}

#[test]
fn each_mistake_has_its_name() {
    let both = [(1, 7, 0, 5, '+'), (2, 7, 10, 15, '+')];
    for (effects, expected) in [
        (&[(1, 6), (2, 16)][..], "pass"),
        (&[(1, 6), (2, 16), (1, 20)], "repeated effect"),
        (&[(2, 16)], "lost effect"),
        (&[(1, 6), (2, 35)], "pass"),
        (&[(1, 6), (2, 36)], "late effect"),
        (&[(2, 16), (1, 20)], "reordered effects"),
        (&[(1, 6), (2, 16), (3, 20)], "phantom record"),
    ] {
        assert_eq!(anomaly(&run(&both, effects), &ONCE), expected, "{effects:?}");
    }
    let at_least_once = DeliveryGuarantee { may_repeat: true, ..ONCE };
    assert_eq!(anomaly(&run(&both, &[(1, 6), (2, 16), (1, 20)]), &at_least_once), "pass");
    let at_most_once = DeliveryGuarantee { may_lose: true, ..ONCE };
    assert_eq!(anomaly(&run(&both, &[(2, 16)]), &at_most_once), "pass");
    assert_eq!(anomaly(&run(&[(1, 7, 0, 5, '-')], &[(1, 6)]), &ONCE), "aborted read");
    // An append with an unknown outcome need not have an effect, nor does one too close to the end of the run.
    assert_eq!(anomaly(&run(&[(1, 7, 0, 5, '+'), (2, 7, 6, 0, '?')], &[(1, 6)]), &ONCE), "pass");
    assert_eq!(anomaly(&run(&[(1, 7, 0, 5, '+'), (2, 7, 80, 90, '+')], &[(1, 6)]), &ONCE), "pass");
    assert_eq!(anomaly(&run(&[(1, 7, 80, 90, '+')], &[(1, 95)]), &ONCE), "unknown");
    assert_eq!(anomaly(&run(&both, &[]), &ONCE), "unknown");
}

/// Returns whether the run is correct, by applying the definition directly.
fn is_sound(appends: &[(i64, u64, u64, u64, char)], effects: &[(i64, u64)]) -> bool {
    let first = |value: i64| effects.iter().find(|(item, _)| *item == value).map(|(_, at)| *at);
    let count = |value: i64| effects.iter().filter(|(item, _)| *item == value).count();
    let known = effects.iter().all(|(value, _)| appends.iter().any(|item| item.0 == *value && item.4 != '-'));
    let once = appends.iter().all(|(value, _, _, until, end)| {
        let must = *end == '+' && until + ONCE.after.0 <= 100;
        count(*value) <= 1 && (count(*value) == 1 || !must)
    });
    let in_order = appends.iter().all(|one| {
        appends.iter().all(|other| {
            let is_before = one.1 == other.1 && one.4 == '+' && one.3 < other.2;
            let times = (first(one.0), first(other.0));
            !matches!(times, (Some(one), Some(other)) if is_before && one > other)
        })
    });
    known && once && in_order
}

#[test]
fn effects_are_judged_as_every_pair_of_them_tells() {
    let (mut sound, mut unsound) = (0, 0);
    for seed in 0..4_000 {
        let mut rng = Rng::from_key(seed);
        let mut appends = vec![(0, 9, 0, 1, '+')];
        let mut effects = vec![(0, 2)];
        let mut at = 3;
        for value in 1..=(1 + rng.below(4) as i64) {
            let (from, length) = (at + rng.below(4) * 3, 1 + rng.below(12));
            let end = ['+', '+', '+', '+', '?', '-'][rng.below(6) as usize];
            appends.push((value, rng.below(2), from, from + length, end));
            at = from + 1;
            for _ in 0..[1, 1, 1, 1, 1, 0, 2][rng.below(7) as usize] {
                if end == '+' || rng.chance(0.3) {
                    effects.push((value, from + length + rng.below(10) * 2));
                }
            }
        }
        effects.sort_by_key(|(value, at)| (*at, *value));
        let expected = is_sound(&appends, &effects);
        let found = anomaly(&run(&appends, &effects), &ONCE);
        assert_eq!(found == "pass", expected, "{found}: {appends:?} {effects:?}");
        (sound, unsound) = (sound + u32::from(expected), unsound + u32::from(!expected));
    }
    assert!(sound > 500 && unsound > 500, "{sound} sound, {unsound} unsound");
}

#[test]
fn groups_whose_names_differ_in_a_digit_each_get_every_record() {
    let mut record = run(&[(1, 0, 1, 2, '+')], &[(1, 10), (1, 11)]);
    assert!(check_run(&record, &ONCE).is_fail(), "two members of one group handled the record");
    record.nodes =
        ["team10", "team20"].map(|name| NodeInfo { name: name.into(), place: String::new() }).into();
    assert_eq!(check_run(&record, &ONCE), Verdict::Pass);
}
