//! Tests of checking external histories: known and unknown option values, and small history files end to end.

use proptest::collection::vec;
use proptest::prelude::{ProptestConfig, Strategy, any, prop_assert_eq, proptest};

use super::{Bounds, Query, QueryArgs, SimDuration};
use crate::consistency::linearizability;
use crate::histories::{NilReads, ReadOptions, read_bytes, read_value};

fn ask(text: &str, words: &QueryArgs<'_>) -> String {
    let foreign = read_bytes("test", text.as_bytes(), &ReadOptions::default()).expect(text);
    Query::new(words).expect("a question").ask(&foreign).answer().verdict.word().to_owned()
}

const STALE: &str = "[{:process 0 :type :invoke :f :write :value 1}{:process 0 :type :ok :f :write :value 1}
    {:process 1 :type :invoke :f :read :value nil}{:process 1 :type :ok :f :read :value 0}]";

#[test]
fn a_stale_read_is_not_linearizable_but_sequential() {
    let words = QueryArgs { model: "register", ..QueryArgs::default() };
    assert_eq!(ask(STALE, &words), "fail");
    let sequential = ["sequential".to_owned()];
    assert_eq!(ask(STALE, &QueryArgs { consistency: &sequential, ..words.clone() }), "pass");
    let both = ["sequential".to_owned(), "linearizable".to_owned()];
    assert_eq!(ask(STALE, &QueryArgs { consistency: &both, ..words }), "fail");
}

#[test]
fn the_initial_value_is_the_formats_or_the_askers() {
    let text = "{:process 1 :type :invoke :f :read :value nil}{:process 1 :type :ok :f :read :value 7}
        {:process 1 :type :invoke :f :write :value 1}{:process 1 :type :ok :f :write :value 1}
        {:process 1 :type :invoke :f :read :value nil}{:process 1 :type :ok :f :read :value 1}";
    let words = QueryArgs { model: "cas-register", ..QueryArgs::default() };
    assert_eq!(ask(text, &words), "fail");
    let initial = Some(read_value("7").expect("a value"));
    assert_eq!(ask(text, &QueryArgs { initial, ..words }), "pass");
}

/// Checks a sequential history. Each operation has a function, an argument, a type of completion and a result.
fn ask_in_turn(model: &str, operations: &[[&str; 4]]) -> String {
    let events = operations.iter().flat_map(|[function, argument, end, result]| {
        [("invoke", *argument), (*end, *result)]
            .map(|(kind, value)| format!("{{:process 0 :type :{kind} :f :{function} :value {value}}}\n"))
    });
    ask(&events.collect::<String>(), &QueryArgs { model, ..QueryArgs::default() })
}

#[test]
fn contains_may_return_a_number_or_nil() {
    for (result, expected) in [("1", "pass"), ("0", "fail"), ("nil", "fail")] {
        let operations =
            [["insert", "7", "ok", "7"], ["contains", "7", "ok", "true"], ["contains", "7", "ok", result]];
        assert_eq!(ask_in_turn("set", &operations), expected, "{result}");
    }
    let text = "{:process 0 :type :invoke :f :contains :value 7}{:process 0 :type :ok :f :contains :value 7}";
    assert!(read_bytes("test", text.as_bytes(), &ReadOptions::default()).is_err());
}

#[test]
fn a_bank_needs_a_transfer_that_took_effect() {
    let transfer = "{:from 0 :to 1 :amount 1}";
    for (last, expected) in [("{0 5, 1 5}", "unknown"), ("{0 4, 1 6}", "pass")] {
        let operations = [
            ["read", "nil", "ok", "{0 5, 1 5}"],
            ["transfer", transfer, "info", transfer],
            ["read", "nil", "ok", last],
        ];
        assert_eq!(ask_in_turn("bank", &operations), expected, "{last}");
    }
}

#[test]
fn a_read_of_nil_finds_no_accounts_and_a_counter_of_0() {
    let transfer = "{:from 0 :to 1 :amount 1}";
    let operations = [
        ["read", "nil", "ok", "{0 5, 1 5}"],
        ["transfer", transfer, "ok", transfer],
        ["read", "nil", "ok", "nil"],
        ["read", "nil", "ok", "{0 4, 1 6}"],
    ];
    assert_eq!(ask_in_turn("bank", &operations), "fail");
    for (last, expected) in [("1", "pass"), ("nil", "fail")] {
        let operations = [["read", "nil", "ok", "nil"], ["add", "1", "ok", "1"], ["read", "nil", "ok", last]];
        assert_eq!(ask_in_turn("counter-bounds", &operations), expected, "{last}");
    }
}

#[test]
fn serializability_needs_a_read_that_saw_a_write() {
    let event = |process: u32, step: &str| {
        ["invoke", "ok"]
            .map(|kind| format!("{{:process {process} :type :{kind} :f :txn :value [{step}]}}\n"))
            .concat()
    };
    let words =
        QueryArgs { model: "list-append", consistency: &["serializable".into()], ..QueryArgs::default() };
    for (misses, last, expected) in [(3, "[]", "pass"), (4, "[]", "unknown"), (4, "[1]", "pass")] {
        let reads = event(1, "[:r :x []]").repeat(misses) + &event(1, &format!("[:r :x {last}]"));
        assert_eq!(ask(&(event(0, "[:append :x 1]") + &reads), &words), expected, "{misses} {last}");
    }
}

#[test]
fn a_transaction_without_its_steps_has_unknown_reads() {
    for (model, write, read) in
        [("rw-register", "[[:w :x 1]]", "[[:r :x 1]]"), ("list-append", "[[:append :x 1]]", "[[:r :x [1]]]")]
    {
        let operations = [
            ["txn", write, "ok", "nil"],
            ["txn", "[[:r :x nil]]", "ok", read],
            ["txn", "[[:r :x nil]]", "ok", "nil"],
        ];
        assert_eq!(ask_in_turn(model, &operations), "pass", "{model}");
    }
}

#[test]
fn a_row_or_a_resource_is_no_key() {
    for field in ["row", "resource"] {
        let text = format!(
            "{{:process 0 :type :invoke :f :write :value 1 :{field} 1}}
            {{:process 0 :type :ok :f :write :value 1 :{field} 2}}
            {{:process 0 :type :invoke :f :read :value nil :{field} 3}}
            {{:process 0 :type :ok :f :read :value 1 :{field} 4}}"
        );
        assert_eq!(ask(&text, &QueryArgs { model: "register", ..QueryArgs::default() }), "pass", "{field}");
    }
}

#[test]
fn a_set_needs_a_read_after_most_adds() {
    for (end, expected) in [("info", "unknown"), ("ok", "pass")] {
        let operations = [
            ["add", "1", "ok", "1"],
            ["read", "nil", "ok", "[1]"],
            ["add", "2", "ok", "2"],
            ["add", "3", "ok", "3"],
            ["read", "nil", end, "[1 2 3]"],
        ];
        assert_eq!(ask_in_turn("set-full", &operations), expected, "{end}");
    }
}

#[test]
fn transactions_go_to_their_checker() {
    let text = "{:process 0 :type :ok :f :txn :value [[:append :x 1] [:r :y [1]]]}
        {:process 1 :type :ok :f :txn :value [[:append :y 1] [:r :x [1]]]}";
    let words = QueryArgs { model: "list-append", ..QueryArgs::default() };
    assert_eq!(ask(text, &words), "fail");
}

#[test]
fn a_fractured_read_is_not_atomic() {
    // The second transaction sees one append of the first and misses the other.
    let text = "{:process 0 :type :ok :f :txn :value [[:append :x 1] [:append :y 1]]}
        {:process 1 :type :ok :f :txn :value [[:r :x [1]] [:r :y []]]}
        {:process 2 :type :ok :f :txn :value [[:r :x [1]] [:r :y [1]]]}";
    for (level, expected) in [
        ("read-committed", "pass"),
        ("read-atomic", "fail"),
        ("parallel-snapshot-isolation", "fail"),
        ("serializable", "fail"),
    ] {
        let consistency = [level.to_owned()];
        let words = QueryArgs { model: "list-append", consistency: &consistency, ..QueryArgs::default() };
        assert_eq!(ask(text, &words), expected, "{level}");
    }
}

#[test]
fn keys_are_called_what_the_file_calls_them() {
    let skew = "{:process 0 :type :ok :f :txn :value [[:append \"acct/x\" 1] [:r \"acct/y\" [1]]]}
        {:process 1 :type :ok :f :txn :value [[:append \"acct/y\" 1] [:r \"acct/x\" [1]]]}";
    let stale = "{:process 0 :type :ok :f :txn :value [[:w \"acct/x\" 1] [:w \"acct/y\" 1]]}
        {:process 1 :type :ok :f :txn :value [[:w \"acct/x\" 2] [:w \"acct/y\" 2]]}
        {:process 2 :type :ok :f :txn :value [[:r \"acct/x\" 1] [:r \"acct/y\" 2]]}";
    let numbered = "{:process 0 :type :ok :f :read :key 4 :value 9}";
    let cases =
        [(skew, "list-append"), (stale, "read-atomic"), (stale, "multi-register"), (numbered, "key-value")];
    for (text, model) in cases {
        let foreign = read_bytes("test", text.as_bytes(), &ReadOptions::default()).expect(text);
        let question = Query::new(&QueryArgs { model, ..QueryArgs::default() }).expect("a question");
        let output = question.ask(&foreign).answer().to_string();
        let name = if model == "key-value" { "key 4" } else { "\"acct/x\"" };
        assert!(output.contains(name), "{model}: {output}");
        let strange = ["x4", "[:r 0", "[:w 0", "[:append 0", "key 0", "x0"];
        assert!(!strange.iter().any(|other| output.contains(other)), "{model}: {output}");
    }
}

#[test]
fn unknown_names_are_refused_with_those_there_are() {
    let odd = ["frob".to_owned()];
    for words in [
        QueryArgs { model: "frob", ..QueryArgs::default() },
        QueryArgs { model: "register", consistency: &odd, ..QueryArgs::default() },
        QueryArgs { model: "list-append", consistency: &odd, ..QueryArgs::default() },
        QueryArgs { model: "list-append", anomalies: &odd, ..QueryArgs::default() },
        QueryArgs { model: "rw-register", assume: &odd, ..QueryArgs::default() },
        QueryArgs { model: "register", anomalies: &odd, ..QueryArgs::default() },
    ] {
        let error = Query::new(&words).expect_err("no such name");
        assert!(error.contains("frob"), "{error}");
    }
}

#[test]
fn workloads_are_asked_by_name_with_their_bounds() {
    let plain = Bounds::default();
    let second = Some(SimDuration::secs(1));
    let bank = "{:process 0 :type :invoke :f :transfer :value {:from 0 :to 1 :amount 5}}
        {:process 0 :type :ok :f :transfer :value {:from 0 :to 1 :amount 5}}
        {:process 1 :type :invoke :f :read}{:process 1 :type :ok :f :read :value {0 5, 1 15}}
        {:process 1 :type :invoke :f :read}{:process 1 :type :ok :f :read :value {0 5, 1 10}}";
    let counter = "{:process 0 :type :invoke :f :add :value 2}{:process 0 :type :ok :f :add :value 2}
        {:process 1 :type :invoke :f :read}{:process 1 :type :ok :f :read :value 1}";
    let fork =
        "{:process 0 :type :ok :f :txn :value [[:w 1 1]]}{:process 0 :type :ok :f :txn :value [[:w 2 1]]}
        {:process 1 :type :ok :f :txn :value [[:r 1 1] [:r 2 nil]]}
        {:process 2 :type :ok :f :txn :value [[:r 1 nil] [:r 2 1]]}";
    let skew = "{:process 0 :type :ok :f :txn :value [[:r 1 nil] [:r 2 nil] [:w 1 1]]}
        {:process 1 :type :ok :f :txn :value [[:r 1 nil] [:r 2 nil] [:w 2 2]]}";
    let late = "{:process 0 :type :invoke :f :write :value 1 :time 0}{:process 0 :type :ok :f :write :value 1 :time 5}
        {:process 0 :type :invoke :f :write :value 2 :time 10}{:process 0 :type :ok :f :write :value 2 :time 15}
        {:process 0 :type :invoke :f :read :time 20}{:process 0 :type :ok :f :read :value 2 :time 25}
        {:process 1 :type :invoke :f :read :time 30}{:process 1 :type :ok :f :read :value 1 :time 35}";
    for (model, text, bounds, expected) in [
        ("bank", bank, plain, "fail"),
        ("bank", bank, Bounds { total: Some(15), ..plain }, "fail"),
        ("counter-bounds", counter, plain, "fail"),
        ("long-fork", fork, plain, "fail"),
        ("write-skew", skew, plain, "fail"),
        ("convergence", late, plain, "fail"),
        ("convergence", late, Bounds { settle: second, ..plain }, "unknown"),
        ("durability", late, plain, "fail"),
        ("updates", late, plain, "pass"),
        ("staleness", late, Bounds { versions: Some(1), ..plain }, "pass"),
        ("staleness", late, Bounds { versions: Some(0), ..plain }, "fail"),
        ("staleness", late, Bounds { age: second, ..plain }, "pass"),
    ] {
        assert_eq!(ask(text, &QueryArgs { model, bounds, ..QueryArgs::default() }), expected, "{model}");
    }
    for (model, bounds) in [
        ("register", Bounds { total: Some(1), ..plain }),
        ("bank", Bounds { settle: second, ..plain }),
        ("staleness", plain),
    ] {
        assert!(Query::new(&QueryArgs { model, bounds, ..QueryArgs::default() }).is_err(), "{model}");
    }
}

#[test]
fn the_name_that_was_meant_is_told() {
    let one = |name: &str| [name.to_owned()];
    let (serialisable, g2, linearisable) = (one("serialisable"), one("G2-items"), one("linearisable"));
    for (words, wanted) in [
        (QueryArgs { model: "registr", ..QueryArgs::default() }, "\"register\""),
        (QueryArgs { model: "lst-append", ..QueryArgs::default() }, "\"list-append\""),
        (
            QueryArgs { model: "list-append", consistency: &serialisable, ..QueryArgs::default() },
            "\"serializable\"",
        ),
        (QueryArgs { model: "list-append", anomalies: &g2, ..QueryArgs::default() }, "\"G2-item\""),
        (
            QueryArgs { model: "register", consistency: &linearisable, ..QueryArgs::default() },
            "\"linearizable\"",
        ),
    ] {
        let error = Query::new(&words).expect_err("no such name");
        assert!(error.contains(&format!("did you mean {wanted}")), "{error}");
    }
}

#[test]
fn a_history_of_something_else_is_no_doubt_but_a_misfit() {
    let write = "{:process 0 :type :ok :f :write :value 1}";
    let txn = "{:process 0 :type :ok :f :txn :value [[:w 0 1]]}";
    for (text, model, wanted) in [
        (write, "mutex", Some("a mutex has no operation \"write\"; it has acquire")),
        (txn, "list-append", Some("list-append has no such step")),
        (write, "bank", None),
        (write, "counter-bounds", Some("counter-bounds has no operation \"write\"")),
        (txn, "rw-register", None),
        (write, "register", None),
    ] {
        let foreign = read_bytes("test", text.as_bytes(), &ReadOptions::default()).expect(text);
        let question = Query::new(&QueryArgs { model, ..QueryArgs::default() }).expect("a question");
        let reason = question.misfit(&foreign).map(|misfit| misfit.reason);
        match wanted {
            Some(wanted) => {
                assert!(reason.as_ref().is_some_and(|reason| reason.starts_with(wanted)), "{reason:?}")
            }
            None => assert_eq!(reason, None),
        }
    }
}

#[test]
fn a_value_that_nobody_wrote_is_not_durable() {
    let with = |value: &str| {
        format!("{{:process 0 :type :ok :f :write :value 1}}{{:process 1 :type :ok :f :read :value {value}}}")
    };
    let words = QueryArgs { model: "durability", ..QueryArgs::default() };
    assert_eq!(ask(&with("7"), &words), "fail");
    assert_eq!(ask(&with("1"), &words), "pass");
}

#[test]
fn an_element_appended_twice_is_judged_without_guessing_whose_it_was() {
    let line = |process: usize, kind: &str, steps: &str| {
        format!("{{:process {process} :type :{kind} :f :txn :value [{steps}]}}")
    };
    let verdict_of = |lines: &[String]| {
        let words = QueryArgs { model: "list-append", ..QueryArgs::default() };
        let foreign =
            read_bytes("test", lines.concat().as_bytes(), &ReadOptions::default()).expect("a history");
        let answer = Query::new(&words).expect("a question").ask(&foreign).answer();
        (answer.verdict.word(), answer.anomalies.first().map(|(name, _)| name.clone()))
    };
    let append = "[:append 0 1]";
    let retried = [line(0, "fail", append), line(0, "ok", append), line(1, "ok", "[:r 0 [1]]")];
    assert_eq!(verdict_of(&retried), ("pass", None));
    let aborted = [line(0, "fail", append), line(0, "fail", append), line(1, "ok", "[:r 0 [1]]")];
    assert_eq!(verdict_of(&aborted), ("fail", Some("G1a".to_owned())));
    // The failed transaction appended again after the 1, but the committed one did not.
    let half =
        [line(0, "fail", "[:append 0 1] [:append 0 2]"), line(0, "ok", append), line(1, "ok", "[:r 0 [1]]")];
    assert_eq!(verdict_of(&half), ("pass", None));
    let twice = [line(0, "ok", append), line(1, "ok", append), line(2, "ok", "[:r 0 [1 1]]")];
    assert_eq!(verdict_of(&twice), ("pass", None));
    let thrice = [line(0, "ok", append), line(1, "ok", append), line(2, "ok", "[:r 0 [1 1 1]]")];
    assert_eq!(verdict_of(&thrice), ("fail", Some("duplicate-elements".to_owned())));
    // Process 1 read process 0's append before appending the same value itself.
    let read_first =
        [line(0, "ok", append), line(1, "ok", "[:r 0 [1]] [:append 0 1]"), line(2, "ok", "[:r 0 [1 1]]")];
    assert_eq!(verdict_of(&read_first), ("pass", None));
    // An unambiguous anomaly is still found despite the duplicate appends.
    let skew = [
        line(0, "ok", append),
        line(1, "ok", append),
        line(2, "ok", "[:r 1 []] [:append 2 5]"),
        line(3, "ok", "[:r 2 []] [:append 1 5]"),
        line(4, "ok", "[:r 0 [1 1]] [:r 1 [5]] [:r 2 [5]]"),
    ];
    assert_eq!(verdict_of(&skew), ("fail", Some("G2-item".to_owned())));
}

#[test]
fn registers_without_a_known_order_are_searched_where_they_are_few() {
    let line =
        |process: usize, steps: &str| format!("{{:process {process} :type :ok :f :txn :value [{steps}]}}\n");
    let verdict_of = |lines: &[String], consistency: &str| {
        let consistency = [consistency.to_owned()];
        let words = QueryArgs { model: "rw-register", consistency: &consistency, ..QueryArgs::default() };
        let foreign =
            read_bytes("test", lines.concat().as_bytes(), &ReadOptions::default()).expect("a history");
        let answer = Query::new(&words).expect("a question").ask(&foreign).answer();
        (answer.verdict.word(), answer.not.clone(), answer.notes.join("; "))
    };
    // Two transactions write both keys. One reader sees x from the first and y from the second; the other sees the
    // reverse.
    let mixed = [
        line(0, "[:w :x 1] [:w :y 1]"),
        line(1, "[:w :x 2] [:w :y 2]"),
        line(2, "[:r :x 1] [:r :y 2]"),
        line(3, "[:r :x 2] [:r :y 1]"),
    ];
    for model in ["serializable", "snapshot-isolation"] {
        assert_eq!(verdict_of(&mixed, model).0, "fail");
        assert_eq!(verdict_of(&mixed, model).1, [model]);
        let plain = [&mixed[..2], &[line(2, "[:r :x 1] [:r :y 1]")]].concat();
        assert_eq!(verdict_of(&plain, model).0, "pass");
    }
    // Unread writes add no constraints, however many there are.
    let crowd: Vec<String> = (0..700).map(|n| line(4 + n, &format!("[:w :z {n}]"))).collect();
    assert_eq!(verdict_of(&[&mixed[..], &crowd].concat(), "serializable").0, "fail");
    assert_eq!(verdict_of(&mixed, "read-committed"), ("pass", Vec::new(), String::new()));
    let unread = [line(0, "[:w :x 1]"), line(1, "[:r :x 1] [:r :y 7]"), line(2, "[:r :x 1]")];
    let (verdict, not, notes) = verdict_of(&unread, "serializable");
    assert!(
        verdict == "fail" && not == ["read-uncommitted"] && notes.contains("--initial"),
        "{verdict} {notes}"
    );
    let many: Vec<String> = (0..3_000).map(|n| line(0, &format!("[:w {n} 1] [:r {n} 1]"))).collect();
    assert_eq!(verdict_of(&[many.concat(), line(1, "[:r 0 1]")], "serializable").0, "pass");
    // A key with too many writers to order does not hide a violation on other keys.
    let hot: Vec<String> =
        (0..500).map(|n| line(5, &format!("[:w :z {n}]")) + &line(6, &format!("[:r :z {n}]"))).collect();
    assert_eq!(verdict_of(&[&mixed[..], &hot].concat(), "serializable").0, "fail");
    assert_eq!(verdict_of(&hot, "serializable").0, "pass", "the order of the lines explains it");
    let late = [&hot[..], &[line(7, "[:r :z 7]")]].concat();
    assert_eq!(verdict_of(&late, "serializable").0, "pass", "the last read can come early");
}

/// Generates JSON events for a few interleaved transactions on three registers. Each value is written once.
fn several_registers() -> impl Strategy<Value = String> {
    let step = (0..3_u8, any::<bool>(), 0..8_u8);
    let txn = (vec(step, 1..4), 0..12_u8, 1..12_u8, 0..6_u8);
    vec(txn, 1..7).prop_map(|txns| {
        let mut events = Vec::new();
        for (process, (steps, begin, length, fate)) in txns.into_iter().enumerate() {
            let steps_json = |is_end: bool| {
                let step = |(position, (key, writes, read)): (usize, &(u8, bool, u8))| match (writes, is_end)
                {
                    (true, _) => format!("[\"w\",{key},{}]", 1 + 3 * process + position),
                    (false, true) if *read > 0 => format!("[\"r\",{key},{read}]"),
                    (false, _) => format!("[\"r\",{key},null]"),
                };
                steps.iter().enumerate().map(step).collect::<Vec<_>>().join(",")
            };
            let end = if fate == 0 { "info" } else { "ok" };
            for (at, kind) in [(begin, "invoke"), (begin + length, end)] {
                let value = steps_json(kind == "ok");
                let line = format!(
                    "{{\"process\":{process},\"type\":\"{kind}\",\"f\":\"txn\",\"value\":[{value}]}}\n"
                );
                events.push((at, kind == "invoke", line));
            }
        }
        events.sort();
        events.into_iter().map(|(.., line)| line).collect()
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 400, ..ProptestConfig::default() })]

    #[test]
    fn what_values_decide_a_search_decides_alike(text in several_registers(), is_knossos in any::<bool>()) {
        let nil_reads = if is_knossos { NilReads::Anything } else { NilReads::AsWritten };
        let options = ReadOptions { nil_reads, ..ReadOptions::default() };
        let foreign = read_bytes("test", text.as_bytes(), &options).expect("a history");
        let question = Query::new(&QueryArgs { model: "multi-register", ..QueryArgs::default() }).expect("a question");
        let verdict = question.ask(&foreign).answer().verdict.word().to_owned();
        let options = linearizability::Options {
            initial: foreign.initial(),
            names: foreign.keys.clone(),
            ..linearizability::Options::default()
        };
        let model = linearizability::Model::MultiRegister;
        let searched = linearizability::decide(&foreign.history, model, &options).word();
        // A history without successful operations has nothing to check.
        let expected = if verdict == "unknown" { "pass" } else { &verdict };
        prop_assert_eq!(expected, searched, "{}", text);
    }
}
