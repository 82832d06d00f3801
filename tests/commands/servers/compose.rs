//! `squall new --from compose.yaml`, and the runs of its scenarios.

use std::fs;
use std::path::Path;
use std::process::Command;

use super::applications::Application;
use super::{assert_says, in_folder};
use crate::common::{err, out, skip};

const FILLED: [&str; 2] = ["model.load=sh load.sh", "model.check=true"];

/// Returns an application whose `file.yaml` comes from this Compose file, once `prepare` has written the other files.
fn translated(name: &str, compose: &str, prepare: impl FnOnce(&Application)) -> Option<Application> {
    let application = Application::new(&format!("compose-{name}"))?;
    fs::remove_file(application.0.join("file.yaml")).expect("a file");
    application.write("compose.yaml", compose);
    prepare(&application);
    assert_says(&in_folder(&application.0, "new file.yaml --from .", &[]), 0, "Fill in `load`");
    Some(application)
}

/// Returns the files at or below `path` that have a text.
fn files_with(path: &Path, text: &str) -> Vec<String> {
    if path.is_dir() {
        let entries = fs::read_dir(path).expect("a folder").flatten();
        return entries.flat_map(|entry| files_with(&entry.path(), text)).collect();
    }
    let has_text = fs::read(path).is_ok_and(|bytes| String::from_utf8_lossy(&bytes).contains(text));
    Vec::from_iter(has_text.then(|| path.display().to_string()))
}

#[test]
fn a_service_gets_the_words_and_variables_that_compose_gives_it() {
    let compose = r#"
services:
  web:
    image: alpine
    command: [sh, web.sh, "$SPACED", "", "it's {{ x }} {#", "a{${SET}", "$$HOME"]
    env_file: web.env
    environment:
      FORMS: ${SET:-d}|${EMPTY:-d}|${EMPTY-d}|${UNSET-it's}|${UNSET}|${SET:+x}|${EMPTY:+x}|${EMPTY+x}|${UNSET:-${SET}-$UNSET}
      BOTH: environment
      SET:
"#;
    let Some(application) = translated("values", compose, |application| {
        application.write(".env", "SET=s\nEMPTY=\nSPACED='a \"b'");
        application.write("web.env", "BOTH=file\nFILE=${SET}f");
        application
            .write("web.sh", "printf '[%s]' \"$@\" \"$FORMS\" $BOTH $FILE $SET; echo; exec sleep 9999");
    }) else {
        return;
    };
    assert_says(&application.run(&[]), 2, "replace this `todo` with a command that uses the application");
    let trace = out(&in_folder(&application.0, "replay file.yaml", &FILLED));
    let expected = r#"[a "b][][it's {{ x }} {#][a{s][$HOME][s|d||it's||x||x|s-][environment][sf][s]"#;
    assert!(trace.contains(expected), "{trace}");
}

#[test]
fn a_service_sees_its_files_where_its_container_has_them() {
    let compose = "
services:
  setup: {build: api, command: sh -c 'sleep 1; echo migrated'}
  web_1:
    build: api
    volumes: ['./conf:/app/conf', 'data:/var/lib/shop']
    healthcheck: {test: 'test -f /var/lib/shop/up'}
    depends_on: {setup: {condition: service_completed_successfully}}
";
    let Some(application) = translated("files", compose, |application| {
        application.write(
            "api/Dockerfile",
            "FROM alpine\nWORKDIR /app\nCOPY . .\nCOPY start /start\nCMD [\"/start\"]",
        );
        application.write_program(
            "api/start",
            "#!/bin/sh\nset -e; cat conf/a >> /app/own; cat own; : > /var/lib/shop/up; sleep 9999",
        );
        application.write("api/own", "own and ");
        application.write("conf/a", "mounted\n");
        application.write("load.sh", "getent hosts web_1");
    }) else {
        return;
    };
    let trace = out(&in_folder(&application.0, "replay file.yaml", &FILLED));
    let line = trace.lines().find(|line| line.ends_with("own and mounted"));
    assert!(
        line.is_some_and(|line| line.trim_start().starts_with("1.") && line.contains("web-one0")),
        "{trace}"
    );
    assert_says(&application.run(&FILLED), 0, "2 commands");
    assert_eq!(fs::read_to_string(application.0.join("api/own")).expect("a file"), "own and ");
}

#[test]
fn no_output_has_a_value_from_outside() {
    let compose = "
services:
  web:
    image: alpine
    command: bash web.sh ${WORD}
    environment: {SHORT: '${PIN}'}
    env_file: web.env
    secrets: [token]
secrets: {token: {file: token.txt}}
";
    let Some(application) = translated("secrets", compose, |application| {
        application.write(".env", "WORD=hunter-one\nPIN=q7q7");
        application.write("web.env", "KEY=hunter-two\nSMALL=q7q7");
        application.write("token.txt", "hunter-three\n");
        let script = "all=\"$1 $KEY $(cat /run/secrets/token)\"; echo $all > kept; echo $all > /dev/udp/test0/9; sleep 6; echo fatal: $all; exit 1";
        application.write("web.sh", script);
    }) else {
        return;
    };
    let run = in_folder(&application.0, "run file.yaml --out report", &FILLED);
    assert_says(&run, 1, "fatal: ${WORD} ${KEY} ${token.txt}");
    let trace = out(&in_folder(&application.0, "replay report/run.capsule", &[]));
    assert!(trace.contains("bytes with a secret") && !trace.contains("hunter"), "{trace}");
    for (path, text) in [("report", "hunter"), ("report", "q7q7"), ("file.yaml", "hunter")] {
        assert_eq!(files_with(&application.0.join(path), text), [""; 0]);
    }
    assert_eq!(files_with(&application.0.join("report"), "********** **********").len(), 1);
}

#[test]
fn writing_the_scenario_runs_nothing_and_names_the_local_version() {
    let Some(application) = Application::new("compose-version") else { return };
    application.write("compose.yaml", "services: {cache: {image: 'redis:8'}}");
    application.write_program("local/bin/redis-server", "#!/bin/sh\n: > started");
    application.write("local/conda-meta/redis-server-7.4.0-h1_0.json", r#"{"files": ["bin/redis-server"]}"#);
    for name in ["new.yaml", "new.json", "new.ron"] {
        let mut command = Command::new(env!("CARGO_BIN_EXE_squall"));
        command.args(["new", name, "--from", "compose.yaml"]).env("PATH", application.0.join("local/bin"));
        let output = command.current_dir(&application.0).output().expect("an output");
        assert_says(&output, 0, "(redis-server 7.4.0) stands in for redis:8");
        assert_says(&in_folder(&application.0, &format!("run {name}"), &[]), 2, "replace this `todo`");
    }
    assert!(!application.0.join("started").exists());
    assert!(err(&in_folder(&application.0, "run compose.yaml", &[])).contains("squall new app.yaml --from"));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_database_runs_the_scripts_of_its_first_start() {
    for (server, service, load) in [
        (
            "/usr/lib/postgresql",
            "image: postgres, environment: {POSTGRES_DB_FILE: /run/secrets/name}",
            "psql -h db -U postgres -c",
        ),
        (
            "/usr/sbin/mariadbd",
            "image: mariadb, environment: {MARIADB_DATABASE_FILE: /run/secrets/name}",
            "mariadb -h db -u root -e",
        ),
    ] {
        if !Path::new(server).exists() {
            skip::without(if load.starts_with("psql") { "postgres" } else { "mysql" }, "it is not installed");
            continue;
        }
        let compose = format!(
            "services: {{db: {{{service}, secrets: [name], volumes: ['./init:/docker-entrypoint-initdb.d']}}}}\nsecrets: {{name: {{file: name}}}}"
        );
        let Some(application) = translated("init", &compose, |application| {
            application.write("name", "shop\n");
            application.write("init/1.sql", "create table seeds (id int); insert into seeds values (6 * 7);");
            application.write("load.sh", &format!("{load} 'select id from seeds' shop | grep 42"));
        }) else {
            return;
        };
        assert_says(
            &application.run(&[&FILLED[..], &["run.duration=6s", "run.recovery=1s"]].concat()),
            0,
            "2 commands",
        );
    }
}
