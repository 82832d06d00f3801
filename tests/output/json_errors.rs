//! With `--json`, a command that cannot run prints its error as one JSON document.

use serde_json::{Value, json};

use crate::common::{self, code, err, folder, out, squall};

/// Returns the `error` of a command that must exit with 2. Checks that `--json` leaves standard error as it is.
#[track_caller]
fn error_of(arguments: &[&str]) -> Value {
    let (plain, output) = (squall(arguments), squall(&[arguments, &["--json"]].concat()));
    assert_eq!((code(&plain), code(&output)), (2, 2), "{arguments:?}: {}", err(&output));
    let document = common::json(&output);
    let error = &document["error"];
    assert_eq!((&document["schema"], error.as_object().map(|keys| keys.len())), (&json!(1), Some(8)));
    let [message, text] = ["message", "text"].map(|key| error[key].as_str().expect("text"));
    assert!(!message.is_empty() && !message.contains('\n'), "{error}");
    assert!(err(&output).contains(text), "{error}\n{}", err(&output));
    // The usage line of clap repeats the flags that were given.
    if !text.contains("Usage:") {
        // So does the command to paste.
        assert_eq!(err(&output).replace(" --json", ""), err(&plain));
    }
    error.clone()
}

#[test]
fn an_error_in_a_file_has_its_position() {
    let file = folder("json-error").join("wrong.ron");
    std::fs::write(&file, "(\n  model: Solo(durable: true),\n  cluster: (nodse: 1),\n)").expect("a file");
    let file = file.display().to_string();
    for command in ["run", "explore", "hunt", "shrink", "diagnose", "replay", "compare", "metastable"] {
        let error = error_of(&[command, &file]);
        assert_eq!([&error["file"], &error["line"], &error["column"]], [&json!(file), &json!(3), &json!(13)]);
        assert!(error["help"].as_str().is_some_and(|help| help.contains("nodes")), "{error}");
    }
}

#[test]
fn an_error_in_an_override_has_its_field() {
    for arguments in [
        &["run", "raft/healthy", "--set", "cluster.nodes=many"][..],
        &["compare", "raft/healthy", "--vary", "cluster.nodes=3,many"],
        &["compare", "raft/healthy", "--vary", "cluster.nodes=3,0"],
        &["sweep", "raft/healthy", "--vary", "cluster.nodes=0,3"],
    ] {
        let error = error_of(arguments);
        assert_eq!([&error["file"], &error["field"]], ["--set", "cluster.nodes"], "{error}");
    }
}

#[test]
fn wrong_names_and_arguments_have_hints() {
    assert_eq!(error_of(&["run", "raft/helthy"])["help"], "did you mean \"raft/healthy\"?");
    assert_eq!(error_of(&["run", "raft/healthy", "--sed", "1"])["help"], "did you mean \"--seed\"?");
    let strategy = error_of(&["hunt", "raft/healthy", "--by", "luck"]);
    assert_eq!(strategy["expected"], "one of seeds, chaos, order, guided, checklist, rough, outages");
    assert!(error_of(&["run"])["message"].as_str().is_some_and(|message| message.ends_with("<SCENARIO>")));
    let shards = error_of(&["cluster", "--write", "hunt", "raft/healthy", "--by", "luck"]);
    assert_eq!(shards["expected"], strategy["expected"]);
    let metric =
        error_of(&["compare", "solo/restart", "--vary", "run.duration=2s,3s", "--metric", "mesages"]);
    assert!(metric["line"].is_null() && metric["text"].to_string().contains("messages"), "{metric}");
}

#[test]
fn a_bad_history_is_an_error_beside_the_other_verdicts() {
    let file = folder("json-history").join("wrong.edn");
    std::fs::write(&file, "{:process 0, :type :invoke, :f :read, :value nil}\n{:process 0, :type")
        .expect("a file");
    let file = file.display().to_string();
    let error = error_of(&["check", &file]);
    assert_eq!([&error["file"], &error["line"]], [&json!(file), &json!(2)]);
    let both = common::json(&squall(&["check", "book/src/histories/inversion.edn", &file, "--json"]));
    assert_eq!((&both["files"][0]["verdict"], &both["error"]), (&json!("fail"), &error));
    assert_eq!(both["files"][1]["error"], error["text"]);
}

#[test]
fn a_target_that_cannot_be_written_is_the_document() {
    let file = folder("json-unwritten").join("in-the-way");
    std::fs::write(&file, "mine").expect("a file");
    let file = file.display().to_string();
    let explore = ["explore", "solo/restart", "--seeds", "2", "--out", &file];
    assert_eq!(error_of(&[&explore[..], &["--shard", "0/2"]].concat())["file"], file);
    assert_eq!(error_of(&explore)["file"], file);
}

#[test]
fn a_value_or_a_scenario_called_json_is_not_the_flag() {
    for arguments in [&["run", "--", "--json"][..], &["run", "raft/healthy", "--set=--json"]] {
        let output = squall(arguments);
        assert_eq!((code(&output), out(&output).as_str()), (2, ""), "{arguments:?}");
    }
    let help = squall(&["run", "--json", "--help"]);
    assert!(code(&help) == 0 && !out(&help).contains("\"schema\""), "{}", out(&help));
}
