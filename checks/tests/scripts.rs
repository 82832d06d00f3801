//! Tests of histories that scripts and clients log in their own style. Input that cannot be checked must be reported as
//! such, never as a violation.

use checks::histories::{ReadOptions, operation_word, unread_fields};
use checks::query::{Bounds, Query, QueryArgs};
use sim_core::SimDuration;

use super::brought::{ask, edn, read};

/// Builds a history with two enqueues and one dequeue.
fn queue(first: &str, second: &str, taken: &str) -> String {
    let events = [
        format!("0 invoke enqueue {first}"),
        format!("0 ok enqueue {first}"),
        format!("0 invoke enqueue {second}"),
        format!("0 ok enqueue {second}"),
        "0 invoke dequeue nil".to_owned(),
        format!("0 ok dequeue {taken}"),
    ];
    edn(&events.each_ref().map(String::as_str))
}

#[test]
fn priorities_are_compared_as_numbers() {
    let big = "100000000000000000000";
    for (greater, lesser) in [
        ("10.5", "9.5"),
        (big, "99999999999999999999"),
        (big, "7"),
        ("7", "-100000000000000000000"),
        ("10", "9.5"),
        ("[10.5 \"a\"]", "[9.5 \"b\"]"),
        ("\"b\"", "\"a\""),
        ("\"9\"", "\"10\""),
    ] {
        for (one, other) in [(greater, lesser), (lesser, greater)] {
            assert_eq!(ask(&queue(one, other, lesser), "priority-queue").0, "pass", "{one} {other}");
            assert_eq!(ask(&queue(one, other, greater), "priority-queue").0, "fail", "{one} {other}");
        }
        // Duplicate priorities fall back to the general search.
        let twice = queue(lesser, greater, lesser) + &queue(greater, lesser, lesser);
        assert_eq!(ask(&twice, "priority-queue").0, "pass", "{greater} {lesser}");
        let wrong = queue(lesser, greater, lesser) + &queue(greater, lesser, greater);
        assert_eq!(ask(&wrong, "priority-queue").0, "fail", "{greater} {lesser}");
    }
    for (one, other, reason) in
        [("1.5", "\"high\"", "1.5 and \"high\" have no known order"), ("1.0", "1", "have the same priority")]
    {
        let (verdict, output) = ask(&queue(one, other, one), "priority-queue");
        assert!(verdict == "unknown" && output.contains(reason), "{output}");
    }
}

#[test]
fn balances_that_are_no_whole_numbers_are_no_violation() {
    let reads = |first: &str, second: &str| {
        edn(&[
            "0 invoke read nil",
            &format!("0 ok read {first}"),
            "0 invoke read nil",
            &format!("0 ok read {second}"),
        ])
    };
    for (first, second, expected) in [
        ("{:a \"10\" :b \"5\"}", "{:a 9 :b \"6\"}", "pass"),
        ("{:a \"10\" :b \"5\"}", "{:a \"9\" :b \"5\"}", "fail"),
        ("{:a \"10\" :b \"5\"}", "{:a \"-1\" :b \"16\"}", "fail"),
        ("{:a 10 :b 5}", "{:a 10 :b nil}", "fail"),
    ] {
        assert_eq!(ask(&reads(first, second), "bank").0, expected, "{first} {second}");
    }
    for strange in ["10.5", "\"10 EUR\"", "100000000000000000000"] {
        let balances = format!("{{:a {strange} :b 5}}");
        for text in [reads(&balances, &balances), reads("{:a 10 :b 5}", &balances)] {
            let (verdict, output) = ask(&text, "bank");
            let reason = format!("account \"a\" holds {strange}; balances have to be whole numbers");
            assert!(verdict == "unknown" && output.contains(&reason), "{output}");
        }
    }
}

#[test]
fn a_counter_that_is_given_a_fraction_is_refused_in_its_own_words() {
    let text = edn(&["0 invoke add 0.5", "0 ok add 0.5"]);
    let reading = read(text.as_bytes(), &ReadOptions::default()).expect("a history");
    for model in ["counter", "counter-bounds"] {
        let question = Query::new(&QueryArgs { model, ..QueryArgs::default() }).expect(model);
        let reason = question.misfit(&reading.foreign).expect("a fraction").reason;
        assert!(reason.ends_with("adds whole numbers, and this operation adds 0.5"), "{reason}");
    }
}

#[test]
fn what_was_answered_false_did_not_happen() {
    for (events, model) in [
        (&["0 invoke write 1", "0 ok write 1", "0 invoke cas [5 2]", "0 ok cas false"][..], "register"),
        (&["0 invoke write 1", "0 ok write true", "0 invoke write 2", "0 ok write false"], "register"),
        (
            &["0 invoke acquire nil", "0 ok acquire true", "1 invoke acquire nil", "1 ok acquire false"],
            "mutex",
        ),
    ] {
        let text = edn(events);
        let more = if model == "mutex" {
            edn(&["0 invoke release nil", "0 ok release true"])
        } else {
            edn(&["1 invoke read nil", "1 ok read 1"])
        };
        let (verdict, output) = ask(&(text + &more), model);
        assert!(
            verdict == "pass" && output.contains("1 operation returned false, counted as failed"),
            "{output}"
        );
    }
    // A register of booleans, and a queue whose enqueue returns whether it had capacity.
    let plain = ["0 invoke write false", "0 ok write false", "1 invoke read nil", "1 ok read false"];
    assert_eq!(ask(&edn(&plain), "register").0, "pass");
    let full = ["0 invoke enqueue 5", "0 ok enqueue true", "0 invoke enqueue 6", "0 ok enqueue false"];
    let taken = ["1 invoke dequeue nil", "1 ok dequeue 5", "1 invoke dequeue nil", "1 ok dequeue nil"];
    assert_eq!(ask(&edn(&[full, taken].concat()), "queue").0, "pass");
}

#[test]
fn an_operation_that_a_model_lacks_is_called_as_its_file_calls_it() {
    let edn = edn(&["0 invoke add \"x\"", "0 ok add \"x\""]);
    let json = r#"{"process":0,"type":"invoke","f":"increment","value":2}"#.to_owned();
    for (text, word) in [(edn, "add"), (json, "increment"), ("0 :invoke :put 1\n".to_owned(), "put")] {
        let options = ReadOptions::default();
        let reading = read(text.as_bytes(), &options).expect(&text);
        let question = Query::new(&QueryArgs { model: "queue", ..QueryArgs::default() }).expect("a question");
        let found = |operation| operation_word(text.as_bytes(), &options, operation);
        let reason = question.misfit_called(&reading.foreign, found).expect("no operation of a queue").reason;
        assert!(reason.starts_with(&format!("a queue has no operation \"{word}\"; it has")), "{reason}");
    }
}

/// Converts shorthand events to EDN with extra fields, such as `0 invoke write 1` with `:time 5`.
fn with(events: &[(&str, &str)]) -> String {
    events.iter().map(|(event, more)| edn(&[event]).replace('}', &format!(", {more}}}"))).collect()
}

#[test]
fn an_index_that_counts_by_client_is_no_order() {
    let events = ["0 invoke write 1", "0 ok write 1", "1 invoke read nil", "1 ok read 0"];
    let logged = |fields: [&str; 4]| with(&[0, 1, 2, 3].map(|event| (events[event], fields[event])));
    // Line order and timestamps agree: the read came too late to see 0.
    let (verdict, output) = ask(
        &logged([":index 0 :time 1", ":index 1 :time 2", ":index 0 :time 3", ":index 1 :time 4"]),
        "register",
    );
    assert!(
        verdict == "fail" && output.contains("the index on line 3 is that of an earlier event"),
        "{output}"
    );
    let overlapping =
        logged([":index 0 :time 1", ":index 1 :time 5", ":index 0 :time 2", ":index 1 :time 3"]);
    let (verdict, output) = ask(&overlapping, "register");
    assert!(verdict == "pass" && output.contains("ordered by their time"), "{output}");
    // Two concatenated client logs, with nothing else to order them by.
    let output =
        read(logged([":index 0", ":index 1", ":index 0", ":index 1"]).as_bytes(), &ReadOptions::default());
    assert!(
        output
            .as_ref()
            .is_err_and(|output| output.contains("test:3: this index is that of an earlier event")),
        "{output:?}"
    );
    // The index counts operations, not events, so the two writes are concurrent.
    let operations = with(&[
        ("0 invoke write 1", ":index 0"),
        ("1 invoke write 2", ":index 1"),
        ("0 ok write 1", ":index 0"),
        ("1 ok write 2", ":index 1"),
        ("0 invoke read nil", ":index 2"),
        ("0 ok read 1", ":index 2"),
    ]);
    let (verdict, output) = ask(&operations, "register");
    assert!(verdict == "pass" && output.contains("events are in the order of the lines"), "{output}");
}

/// Checks staleness with the bound `age`. Returns the verdict, and a text with the detected time unit and the printed
/// result.
fn staleness(text: &str, age: SimDuration) -> (String, String) {
    let bounds = Bounds { age: Some(age), ..Bounds::default() };
    let question =
        Query::new(&QueryArgs { model: "staleness", bounds, ..QueryArgs::default() }).expect("a question");
    let reading = read(text.as_bytes(), &ReadOptions::default()).expect(text);
    let answer = question.timed_by(reading.clock).ask(&reading.foreign).answer();
    (answer.verdict.word().to_owned(), format!("{} {answer}", reading.clock))
}

#[test]
fn an_age_is_judged_in_the_unit_of_the_times() {
    let events = [
        "0 invoke write 1",
        "0 ok write 1",
        "0 invoke write 2",
        "0 ok write 2",
        "1 invoke read nil",
        "1 ok read 1",
    ];
    let (verdict, output) = staleness(&edn(&events), SimDuration::secs(2));
    assert!(verdict == "unknown" && output.contains("the events have none"), "{output}");
    assert_eq!(
        staleness(&edn(&events).replace("read, :value 1", "read, :value 2"), SimDuration::secs(2)).0,
        "pass"
    );
    // The second write ended 5 s before the read began.
    let begin = 1_772_366_400_u64;
    for (unit, name) in
        [(1, "seconds"), (1_000, "milliseconds"), (1_000_000, "microseconds"), (1_000_000_000, "nanoseconds")]
    {
        let time = |event: usize| begin + [0, 1, 2, 3, 8, 9][event];
        let fields: Vec<String> = (0..6).map(|event| format!(":time {}", time(event) * unit)).collect();
        let text = with(&[0, 1, 2, 3, 4, 5].map(|event| (events[event], fields[event].as_str())));
        for (age, expected) in [(2, "fail"), (5, "pass")] {
            let (verdict, output) = staleness(&text, SimDuration::secs(age));
            assert!(verdict == expected && output.starts_with(name), "{age} s: {output}");
        }
        // Timestamps in whole seconds leave one second of uncertainty.
        let expected = if unit == 1 { "pass" } else { "fail" };
        assert_eq!(staleness(&text, SimDuration::ms(4_500)).0, expected, "{name}");
    }
}

#[test]
fn clients_without_a_process_are_told_apart_by_their_nodes() {
    let logged = |field: &str, third: u32| {
        let events = [
            ("invoke", "write", "1", 0),
            ("ok", "write", "1", 0),
            ("invoke", "write", "2", 0),
            ("ok", "write", "2", 0),
        ];
        let reads = [("invoke", "read", "nil", third), ("ok", "read", "1", 1)];
        let event = |(kind, function, value, node): &(&str, &str, &str, u32)| {
            format!("{{:type :{kind} :f :{function} :value {value} :{field} {node}}}\n")
        };
        events.iter().chain(&reads).map(event).collect::<String>()
    };
    let (verdict, output) = ask(&logged("node", 1), "sequential");
    assert!(verdict == "pass" && output.contains("no field `process`; using `node` instead"), "{output}");
    // The `node` field cannot identify clients if an operation completes on a different node. Neither can a field with
    // an unknown name.
    for (field, third, others) in [("node", 0, ""), ("who", 1, ", whatever their `who`")] {
        let (verdict, output) = ask(&logged(field, third), "sequential");
        let note = format!("all count as one client{others};");
        assert!(verdict == "fail" && output.contains(&note), "{output}");
    }
}

#[test]
fn fields_that_tell_operations_apart_are_named() {
    let text = with(&[
        ("0 invoke write 1", ":cell :x, :id 0"),
        ("0 ok write 1", ":cell :x, :id 1"),
        ("0 invoke write 2", ":cell :y, :id 2"),
        ("0 ok write 2", ":cell :y, :id 3"),
    ]);
    assert_eq!(unread_fields(text.as_bytes(), &ReadOptions::default()), ", whatever their `cell`");
}
