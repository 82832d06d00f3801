//! Tests of user-supplied history files. Reformatting by other tools, editors or scripts must not change the verdict,
//! and unsuitable input must be rejected or reported.

use checks::histories::{Format, NilReads, ReadOptions, Reading, read_history, write_jepsen_edn};
use checks::query::{Query, QueryArgs};

pub(super) fn read(bytes: &[u8], options: &ReadOptions) -> Result<Reading, String> {
    read_history("test", bytes, options).map_err(|error| error.to_string())
}

/// Checks `text` against `model`. Returns the verdict and the printed result, including any assumptions.
pub(super) fn ask(text: &str, model: &str) -> (String, String) {
    ask_with(text, model, NilReads::default())
}

fn ask_with(text: &str, model: &str, nil_reads: NilReads) -> (String, String) {
    let reading = read(text.as_bytes(), &ReadOptions { nil_reads, ..ReadOptions::default() }).expect(text);
    let question = Query::new(&QueryArgs { model, ..QueryArgs::default() }).expect(model);
    let start = question.start(&reading.foreign).map(|(start, _)| format!("start {start}; "));
    let answer = question.ask(&reading.foreign).answer();
    let output = format!("{}{}; {answer}", start.unwrap_or_default(), reading.notes.join("; "));
    (answer.verdict.word().to_owned(), output)
}

/// Converts shorthand events such as `0 invoke write 1` to EDN.
pub(super) fn edn(events: &[&str]) -> String {
    let event = |event: &&str| {
        let mut words = event.splitn(4, ' ');
        let mut next = || words.next().expect("a word");
        let (process, kind, function, value) = (next(), next(), next(), next());
        format!("{{:process {process}, :type :{kind}, :f :{function}, :value {value}}}\n")
    };
    events.iter().map(event).collect()
}

#[test]
fn a_refused_compare_and_set_did_not_happen_whatever_the_format() {
    let events = [
        "0 invoke write 1",
        "0 ok write 1",
        "0 invoke cas [1 2]",
        "0 fail cas [1 2]",
        "1 invoke read nil",
        "1 ok read 1",
    ];
    assert_eq!(ask(&edn(&events), "register").0, "pass");
    let text =
        events.map(|event| format!("{}\n", event.replacen(' ', "\t:", 2).replacen(' ', "\t", 1))).concat();
    let text = text.replace("fail\tcas\t[1 2]", "fail\tcas\t[1 2]\t:connection-refused");
    let text = text
        .replace("invoke\t", "invoke\t:")
        .replace("ok\t", "ok\t:")
        .replace("fail\t", "fail\t:")
        .replace("::", ":");
    let reading = read(text.as_bytes(), &ReadOptions::default()).expect(&text);
    assert_eq!(reading.foreign.format, Format::JepsenText, "{text}");
    assert_eq!(ask(&text, "register").0, "pass");
    // The same events with a log prefix. In this format, a failed compare-and-set without an error saw a different
    // value.
    let refused = text.replace(":fail\t:cas\t[1 2]", ":fail\t:cas\t[1 2]\t:connection-refused");
    assert_ne!(refused, text);
    let log: String = refused.lines().map(|line| format!("INFO  jepsen.util - {line}\n")).collect();
    assert_eq!(ask(&log, "register").0, "pass", "{log}");
}

#[test]
fn transactions_stand_in_jepsens_text_too() {
    let text = "0\t:invoke\t:txn\t[[:append 3 1] [:r 4 nil]]\n:nemesis\t:info\t:start\t{:cut off}\n\
                1\t:invoke\t:txn\t[[:append 4 1]]\n0\t:ok\t:txn\t[[:append 3 1] [:r 4 [1]]]\n\
                1\t:info\t:txn\t[[:append 4 1]]\t[:timeout \"after 5 s\"]\n";
    let reading = read(text.as_bytes(), &ReadOptions::default()).expect(text);
    assert_eq!(reading.foreign.history.entries.len(), 2);
    assert_eq!(ask(text, "list-append").0, "pass");
}

#[test]
fn one_convention_for_reads_of_nil_and_first_values() {
    let nil = edn(&["0 invoke write 1", "0 ok write 1", "0 invoke read nil", "0 ok read nil"]);
    let json = r#"{"process":0,"type":"invoke","f":"write","value":1}
{"process":0,"type":"ok","f":"write","value":1}
{"process":0,"type":"invoke","f":"read","value":null}
{"process":0,"type":"ok","f":"read","value":null}"#;
    for text in [nil.as_str(), json] {
        assert_eq!(ask(text, "register").0, "fail", "{text}");
        assert_eq!(ask_with(text, "register", NilReads::Anything).0, "unknown", "{text}");
    }
    let cas = edn(&["0 invoke cas [0 1]", "0 ok cas [0 1]", "0 invoke read nil", "0 ok read 1"]);
    let (verdict, output) = ask(&cas, "register");
    assert!(verdict == "pass" && output.starts_with("start 0"), "{output}");
    let initial = Some(sim_core::Value::Nil);
    let question =
        Query::new(&QueryArgs { model: "register", initial, ..QueryArgs::default() }).expect("a question");
    let reading = read(cas.as_bytes(), &ReadOptions::default()).expect("a history");
    assert_eq!(question.ask(&reading.foreign).word(), "fail");
    // 7 is not a plausible initial value, and a 0 that was written earlier is not taken as the initial value.
    assert_eq!(ask(&edn(&["0 invoke read nil", "0 ok read 7"]), "register").0, "fail");
    let written = ["0 invoke write 0", "0 ok write 0", "1 invoke read nil", "1 ok read 0"];
    assert!(ask(&edn(&written), "register").1.starts_with("start nil"));
}

#[test]
fn a_read_of_nil_found_nothing_in_every_model() {
    for (model, update, read, seen, empty) in [
        ("register", "write 1", "read nil", "read 1", "read nil"),
        ("updates", "write 1", "read nil", "read 1", "read nil"),
        ("durability", "add 1", "read nil", "read [1]", "read nil"),
        ("counter", "add 1", "read nil", "read 1", "read nil"),
        ("set", "add 1", "read nil", "read [1]", "read nil"),
        ("set-full", "add 1", "read nil", "read [1]", "read nil"),
        ("log", "append 1", "read nil", "read [1]", "read nil"),
        (
            "multi-register",
            "txn [[:write :x 1]]",
            "txn [[:read :x nil]]",
            "txn [[:read :x 1]]",
            "txn [[:read :x nil]]",
        ),
    ] {
        let events = [
            ("invoke", update),
            ("ok", update),
            ("invoke", read),
            ("ok", seen),
            ("invoke", read),
            ("ok", empty),
        ];
        let lost = edn(&events.map(|(kind, call)| format!("0 {kind} {call}")).each_ref().map(String::as_str));
        assert_eq!(ask(&lost, model).0, "fail", "{lost}");
        assert_eq!(ask_with(&lost, model, NilReads::Anything).0, "pass", "{lost}");
    }
}

#[test]
fn a_read_without_a_value_is_judged_both_ways() {
    let seen = edn(&["0 invoke write 1", "0 ok write 1", "0 invoke read nil", "0 ok read 1"]);
    let silent = "{:process 0, :type :invoke, :f :read}\n{:process 0, :type :ok, :f :read}\n";
    assert_eq!(ask(&format!("{silent}{seen}"), "register").0, "pass");
    let open = format!("{seen}{silent}");
    let (verdict, output) = ask(&open, "register");
    assert!(verdict == "unknown" && output.contains("--nil-reads absent"), "{output}");
    assert_eq!(ask_with(&open, "register", NilReads::Absent).0, "fail");
    assert_eq!(ask_with(&open, "register", NilReads::Anything).0, "pass");
    assert_eq!(ask(&(open + &edn(&["0 invoke read nil", "0 ok read nil"])), "register").0, "fail");
}

#[test]
fn a_pass_does_not_rest_on_missing_invocations() {
    assert_eq!(ask(&edn(&["0 ok write 1", "1 ok read 1"]), "register").0, "pass");
    let (verdict, output) = ask(&edn(&["0 ok write 1", "1 ok read 1", "2 ok read nil"]), "register");
    assert!(verdict == "unknown" && output.contains("3 completions have no invocation"), "{output}");
    assert_eq!(
        ask(&edn(&["0 ok txn [[:r :x nil] [:w :y 2]]", "0 ok txn [[:w :x 3]]"]), "rw-register").0,
        "pass"
    );
}

#[test]
fn the_beginning_of_a_run_can_fail_but_not_pass() {
    for (seen, expected) in [("0 ok read 1", "unknown"), ("0 ok read nil", "fail")] {
        let events = edn(&["0 invoke write 1", "0 ok write 1", "0 invoke read nil", seen]);
        let history = read(events.as_bytes(), &ReadOptions::default()).expect(&events).foreign;
        let mut text = Vec::new();
        write_jepsen_edn(&history.history, &history.keys, Some("a limit"), &mut text).expect("memory");
        assert_eq!(ask(&String::from_utf8_lossy(&text), "register").0, expected);
    }
}

#[test]
fn a_history_that_tests_nothing_is_unknown() {
    let read = ["1 invoke read nil", "1 ok read nil"];
    for (model, events) in [
        ("register", &[&read[..]][..]),
        ("register", &[&["0 invoke write 1", "0 fail write 1"], &read]),
        ("register", &[&read, &["0 invoke write 1", "0 ok write 1"]]),
        ("register", &[&["0 invoke write 1", "0 info write 1"], &read]),
        (
            "mutex",
            &[&[
                "0 invoke acquire nil",
                "0 ok acquire nil",
                "0 invoke release nil",
                "0 ok release nil",
                "0 invoke acquire nil",
                "0 ok acquire nil",
            ]],
        ),
        ("queue", &[&["0 invoke dequeue nil", "0 ok dequeue nil"]]),
        ("set", &[&["0 invoke insert 1", "0 ok insert 1", "0 invoke contains 1", "0 info contains 1"]]),
        (
            "bank",
            &[&["0 invoke read nil", "0 ok read {0 5, 1 5}", "0 invoke read nil", "0 ok read {0 5, 1 5}"]],
        ),
        (
            "multi-register",
            &[&["0 invoke txn [[:w 1 1]]", "0 ok txn nil", "0 invoke txn [[:r 1 nil]]", "0 ok txn nil"]],
        ),
    ] {
        assert_eq!(ask(&edn(&events.concat()), model).0, "unknown", "{events:?}");
    }
}

#[test]
fn clients_are_not_merged() {
    let events = r#"[{"type":"invoke","f":"write","key":"x","value":1,"client":0,"time":1},
 {"type":"invoke","f":"read","key":"y","client":1,"time":2},
 {"type":"ok","f":"write","key":"x","value":1,"client":0,"time":3},
 {"type":"ok","f":"read","key":"y","value":null,"client":1,"time":4}]"#;
    let reading = read(events.as_bytes(), &ReadOptions::default()).expect("a history");
    let processes: Vec<u32> = reading.foreign.history.entries.iter().map(|entry| entry.process).collect();
    assert_eq!(processes, [0, 1]);
    assert!(reading.notes.iter().any(|note| note.contains("using `client`")), "{:?}", reading.notes);
    for (client, key) in [("thread", "k"), ("worker", "object"), ("clientId", "key"), ("Client_ID", "K")] {
        let other = events.replace("client", client).replace("\"key\"", &format!("\"{key}\""));
        let same = read(other.as_bytes(), &ReadOptions::default()).expect("a history");
        assert_eq!(same.foreign.history, reading.foreign.history, "{client}, {key}: {:?}", same.notes);
    }
    let nameless = read(events.replace("client", "who").as_bytes(), &ReadOptions::default());
    assert!(
        nameless.as_ref().is_err_and(|message| message.contains("test:2: expected a field `process`")),
        "{nameless:?}"
    );
}

#[test]
fn keys_are_not_taken_for_values() {
    let mixed = edn(&[
        "0 invoke write [1 5]",
        "0 ok write [1 5]",
        "0 invoke write [2 6]",
        "0 ok write [2 6]",
        "0 invoke read [1 nil]",
        "0 ok read [1 5]",
        "0 invoke read nil",
        "0 info read nil",
    ]);
    let (verdict, output) = ask(&mixed, "register");
    assert!(verdict == "pass" && output.contains("1 operation without a key"), "{output}");
    let late = edn(&["0 invoke write 5", "0 ok write 5", "0 invoke read [1 nil]"]);
    let output = read(late.as_bytes(), &ReadOptions::default()).expect_err("a mixture");
    assert!(output.contains("test:3: this value is a pair [key value], but"), "{output}");
    // If every value is a pair, the pairs are the values of one register, not `[key value]`.
    let plain = edn(&["0 invoke write [1 5]", "0 ok write [1 5]", "0 invoke read nil", "0 ok read [1 5]"]);
    assert_eq!(ask(&plain, "register").0, "pass");
}

#[test]
fn an_end_belongs_to_an_invocation_of_its_own_kind() {
    for (events, expected) in [
        (["0 invoke write 1", "0 ok read 1"], "different function than the write"),
        (["0 invoke write 1", "0 fail read nil"], "different function than the write"),
        (["0 invoke read [1 nil]", "0 ok read [2 5]"], "different key"),
    ] {
        let message = read(edn(&events).as_bytes(), &ReadOptions::default()).expect_err("no pair");
        assert!(message.contains("test:2: ") && message.contains(expected), "{message}");
    }
}

#[test]
fn events_are_taken_in_the_order_that_they_tell() {
    let at = |events: &[(&str, &str)]| -> String {
        let event = |(event, more): &(&str, &str)| edn(&[event]).replace('}', &format!(", {more}}}"));
        events.iter().map(event).collect()
    };
    let overlapping = at(&[
        ("0 invoke write 1", ":time 0"),
        ("0 ok write 1", ":time 100"),
        ("1 invoke read nil", ":time 50"),
        ("1 ok read 0", ":time 60"),
    ]);
    let (verdict, output) = ask(&overlapping, "register");
    assert!(
        verdict == "pass" && output.contains("ordered by their time, which the lines contradict from line 3"),
        "{output}"
    );
    let shuffled = at(&[
        ("1 ok read 1", ":index 3"),
        ("0 ok write 1", ":index 1"),
        ("1 invoke read nil", ":index 2"),
        ("0 invoke write 1", ":index 0"),
    ]);
    let (verdict, output) = ask(&shuffled, "register");
    assert!(verdict == "pass" && output.contains("ordered by their index"), "{output}");
    // Two concatenated histories are rejected, whether they are ordered by time or by index.
    for field in ["time", "index"] {
        let one: String = ["0 invoke write 1", "0 ok write 1", "0 invoke read nil", "0 ok read 1"]
            .iter()
            .enumerate()
            .map(|(i, event)| at(&[(*event, &format!(":{field} {i}"))]))
            .collect();
        let output =
            read(format!("{one}{one}").as_bytes(), &ReadOptions::default()).expect_err("two histories");
        assert!(output.contains(&format!("test:5: the {field} begins again here")), "{output}");
        let other = one.replace(":process 0", ":process 1");
        let by_client = read(format!("{one}{other}").as_bytes(), &ReadOptions::default());
        assert_eq!(by_client.is_ok(), field == "time", "an index of each client's own tells no order");
    }
    let impossible = at(&[("0 invoke write 1", ":time 9"), ("0 ok write 1", ":time 3")]);
    assert!(ask(&impossible, "register").1.contains("times are not used"));
}

/// The input is two clients' logs, concatenated, with timestamps in whole seconds.
#[test]
fn events_at_one_instant_have_no_order() {
    let one = "{\"time\":2,\"type\":\"invoke\",\"f\":\"write\",\"value\":1,\"process\":0}\n\
               {\"time\":5,\"type\":\"ok\",\"f\":\"write\",\"value\":1,\"process\":0}\n";
    let two = "{\"time\":5,\"type\":\"invoke\",\"f\":\"read\",\"value\":null,\"process\":1}\n\
               {\"time\":6,\"type\":\"ok\",\"f\":\"read\",\"value\":null,\"process\":1}\n\
               {\"time\":1,\"type\":\"invoke\",\"f\":\"read\",\"value\":null,\"process\":2}\n\
               {\"time\":1,\"type\":\"ok\",\"f\":\"read\",\"value\":null,\"process\":2}\n";
    for text in [format!("{one}{two}"), format!("{two}{one}")] {
        assert_eq!(ask(&text, "register").0, "pass", "{text}");
    }
}

#[test]
fn what_a_spreadsheet_made_of_a_value_is_refused() {
    for value in ["1,5", "hello world", "\"[\"\"x\"\" 99]\"", "1 2"] {
        let text = format!("0\t:invoke\t:write\t{value}\n0\t:ok\t:write\t{value}\n");
        let message = read(text.as_bytes(), &ReadOptions::default()).expect_err(value);
        assert!(
            message.contains("test:1: expected the end of the line after the value"),
            "{value}: {message}"
        );
    }
    let upper = "0\t:INVOKE\t:write\t1\n0\t:OK\t:write\t1\n";
    assert!(
        read(upper.as_bytes(), &ReadOptions::default()).is_ok(),
        "the letter case of a kind says nothing"
    );
    let refused = "0\t:invoke\t:write\t1\n0\t:info\t:write\t1\tindeterminate: no answer\n";
    assert!(read(refused.as_bytes(), &ReadOptions::default()).is_ok(), "an error may be words");
}

#[test]
fn a_plain_value_that_is_appended_to_becomes_a_list() {
    let events = ["0 invoke write 5", "0 ok write 5", "0 invoke append 6", "0 ok append 6"];
    for (seen, verdict) in [("[5 6]", "pass"), ("[6]", "fail"), ("5", "fail")] {
        let read = ["0 invoke read nil".to_string(), format!("0 ok read {seen}")];
        let all: Vec<&str> = events.into_iter().chain(read.iter().map(String::as_str)).collect();
        assert_eq!(ask(&edn(&all), "register").0, verdict, "{seen}");
    }
}

#[test]
fn maps_and_sets_are_equal_by_value() {
    for (one, other) in [("{:a 1, :b {:c 2 :d 3}}", "{:b {:d 3 :c 2} :a 1}"), ("#{1 2}", "#{2 1}")] {
        let write = |value: &str, seen: &str| {
            let (begin, end) = (format!("0 invoke write {value}"), format!("0 ok write {value}"));
            edn(&[&begin, &end, "1 invoke read nil", &format!("1 ok read {seen}")])
        };
        assert_eq!(ask(&write(one, other), "register").0, "pass", "{one}");
    }
    let changed =
        edn(&["0 invoke write [1 2 3]", "0 ok write [1 2 3]", "1 invoke read nil", "1 ok read [2 1 3]"]);
    assert_eq!(ask(&changed, "register").0, "fail");
}

#[test]
fn a_history_in_which_nothing_ended_ok_is_not_judged() {
    let events = ["0 invoke write 1", "0 info write 1", "1 invoke read nil", "1 fail read nil"];
    for model in ["register", "sequential", "durability"] {
        let (verdict, output) = ask(&edn(&events), model);
        assert!(verdict == "unknown" && output.contains("not judged"), "{model}: {output}");
    }
}

#[test]
fn all_violated_keys_are_told() {
    let key = |key: u32, seen: u32| {
        let written = format!("{key} invoke write [{key} 5]");
        let ended = format!("{key} ok write [{key} 5]");
        let (asked, read) =
            (format!("{key} invoke read [{key} nil]"), format!("{key} ok read [{key} {seen}]"));
        edn(&[&written, &ended, &asked, &read])
    };
    let text = [key(1, 4), key(2, 4), key(3, 5)].concat();
    for model in ["register", "durability"] {
        let (verdict, output) = ask(&text, model);
        assert!(verdict == "fail" && output.contains("2 violated keys: 1, 2"), "{model}: {output}");
    }
}

/// Returns the same history in four formats.
fn formats() -> [(&'static str, String); 4] {
    let marked = "squall-history 1\n".to_owned()
        + &edn(&["0 invoke write \"é\"", "0 ok write \"é\"", "1 invoke read nil", "1 ok read \"é\""]);
    let plain = edn(&["0 invoke write \"é\"", "0 ok write \"é\"", "1 invoke read nil", "1 ok read \"é\""]);
    let json = r#"{"process":0,"type":"invoke","f":"write","value":"é"}
{"process":0,"type":"ok","f":"write","value":"é"}
{"process":1,"type":"invoke","f":"read","value":null}
{"process":1,"type":"ok","f":"read","value":"é"}
"#;
    let text =
        "0\t:invoke\t:write\t\"é\"\n0\t:ok\t:write\t\"é\"\n1\t:invoke\t:read\tnil\n1\t:ok\t:read\t\"é\"\n";
    [("ours", format!(";; {marked}")), ("edn", plain), ("json", json.to_owned()), ("text", text.to_owned())]
}

#[test]
fn encodings_and_line_ends_change_nothing() {
    let options = ReadOptions::default();
    for (name, text) in formats() {
        let expected = read(text.as_bytes(), &options).expect(name);
        assert_eq!(expected.foreign.ours, name == "ours");
        let windows = text.replace('\n', "\r\n");
        let wide: Vec<u8> = format!("\u{feff}{windows}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        for (saved, bytes) in [
            ("CRLF", windows.clone().into_bytes()),
            ("CR", text.replace('\n', "\r").into_bytes()),
            ("a byte-order mark", format!("\u{feff}{text}").into_bytes()),
            ("UTF-16", wide),
            ("no last line end", text.trim_end().as_bytes().to_vec()),
            ("empty lines", format!("\n{}\n\n", text.replace('\n', "\n\n")).into_bytes()),
            ("spaces at line ends", text.replace('\n', "  \n").into_bytes()),
        ] {
            let found = read(&bytes, &options).unwrap_or_else(|error| panic!("{name} with {saved}: {error}"));
            assert_eq!(found, expected, "{name} with {saved}");
        }
        let latin: Vec<u8> = text.chars().map(|c| c as u8).collect();
        let message = read(&latin, &options).expect_err("no UTF-8");
        assert!(message.contains("byte 0xE9 is not UTF-8"), "{name}: {message}");
    }
}
