//! `squall new --from compose.yaml`, and the runs of its scenarios.

use std::fs;
use std::path::Path;
use std::process::Command;

use super::applications::Application;
use super::{assert_says, in_folder};
use crate::common::{err, files_with, out, skip};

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
        application.write(".env", "SET=s\nEMPTY=\nSPACED='\" b'");
        application.write("web.env", "BOTH=file\nFILE=${SET}f");
        application
            .write("web.sh", "printf '[%s]' \"$@\" \"$FORMS\" $BOTH $FILE $SET; echo; exec sleep 9999");
    }) else {
        return;
    };
    assert_says(&application.run(&[]), 2, "replace this `todo` with a command that uses the application");
    let trace = out(&in_folder(&application.0, "replay file.yaml", &FILLED));
    let expected = r#"[" b][][it's {{ x }} {#][a{s][$HOME][s|d||it's||x||x|s-][environment][sf][s]"#;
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
            "FROM alpine\nWORKDIR /app\nCOPY . .\nCOPY start /start\nRUN chmod +x /start\nCMD [\"/start\"]",
        );
        application.write(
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
    environment: {SHORT: '${PIN}', URL: '${URL}'}
    env_file: web.env
    secrets: [token]
  unused: {image: alpine, profiles: [other], env_file: unused.env}
secrets: {token: {file: token.txt}}
";
    let Some(application) = translated("secrets", compose, |application| {
        application.write(".env", "WORD=#hunter-one\nPIN=q7q7\nURL=x://me:hunter-url@db");
        application.write("unused.env", "KEY=hunter-four");
        application.write("web.env", "KEY=hunter-two\nSMALL=q7q7");
        application.write("token.txt", "hunter-three\n");
        let script = "all=\"$1 $KEY $(cat /run/secrets/token)\"; echo $all > kept; echo $all > /dev/udp/test0/9; ln -s $KEY link; : > $KEY; sleep 11; echo fatal: $all ${URL:7:10}; exit 1";
        application.write("web.sh", script);
    }) else {
        return;
    };
    let run = in_folder(&application.0, "run file.yaml --out report --include-logs", &FILLED);
    assert_says(&run, 1, "fatal: ${WORD} ${KEY} ${token.txt} (password in ${URL})");
    for name in ["link", "hunter-two"] {
        assert!(application.0.join("report/servers/web0/disk/node").join(name).symlink_metadata().is_err());
    }
    let trace = out(&in_folder(&application.0, "replay report/run.capsule", &[]));
    assert!(trace.contains("bytes that may hold a secret") && !trace.contains("hunter"), "{trace}");
    for (path, text) in [("report", "hunter"), ("report", "q7q7"), ("file.yaml", "hunter")] {
        assert_eq!(files_with(&application.0.join(path), text), [""; 0]);
    }
    assert_eq!(files_with(&application.0.join("report"), "********** **********").len(), 1);
}

#[test]
fn a_reference_needs_consent_and_may_have_any_filter() {
    let Some(application) = Application::new("compose-consent") else { return };
    application.write(".env", "N=41\nPROGRAM=hunter-bin");
    application.write("load.sh", "test $N = 42");
    assert_says(&application.run(&[r#"model.env={"N": "{{ env.N | int + 1 }}"}"#]), 0, "2 commands");
    application.write("more.env", "N=0\nM=${N}2");
    application.write("check.sh", "test $M = 412");
    let both = [
        r#"model.dotenv=[".env", "more.env"]"#,
        r#"model.env={"N": "{{ env.N | int + 1 }}", "M": "{{ env.M }}"}"#,
    ];
    assert_says(&application.run(&both), 0, "2 commands");
    assert_says(
        &application.run(&[r#"model.load="{{ env.PROGRAM }}""#]),
        2,
        "there is no program ${PROGRAM}",
    );
    for group in [
        "command: 'sh {{ env.PROGRAM }}'",
        "command: \"sh {{ file('absent') }}\"",
        "command: sh, env_files: [absent]",
    ] {
        let scenario = format!(
            "model: {{Servers: {{groups: [{{count: 1, ready: {{Log: up}}, {group}}}]}}}}\nrun: {{duration: 1s}}"
        );
        application.write("one.yaml", &scenario);
        let mut command = Command::new(env!("CARGO_BIN_EXE_squall"));
        let output = command.args(["run", "one.yaml", "--bin", "sh"]).current_dir(&application.0).output();
        assert_says(&output.expect("an output"), 2, "if you trust it, add --allow-programs");
    }
}

#[test]
fn a_value_from_outside_does_not_garble_an_assertion() {
    let Some(application) = Application::new("compose-assertion") else { return };
    application.write(".env", "RESTART=always\nLIMIT=100000");
    let assertion = r#"{"antithesis_assert": {"assert_type": "always", "display_type": "Always", "message": "paid", "id": "paid", "hit": true, "must_hit": true, "condition": false, "details": {"n": 100000}}}"#;
    application.write("load.sh", &format!("echo '{assertion}' > $ANTITHESIS_SDK_LOCAL_OUTPUT"));
    assert_says(
        &application.run(&["checks=[Assertions]"]),
        1,
        r#"Always "paid" fails details: {"n":${LIMIT}}"#,
    );
    application.write("load.sh", "printf '{\"cut\": \"always' > $ANTITHESIS_SDK_LOCAL_OUTPUT");
    assert_says(&application.run(&[]), 1, "\"cut\": \"${RESTART}");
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
    application.write("compose.yaml", &format!("services: {}{}", "[".repeat(200), "]".repeat(200)));
    assert_says(&in_folder(&application.0, "new deep.yaml --from .", &[]), 2, "compose.yaml:1");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_database_runs_the_scripts_of_its_first_start() {
    for (server, service, load, client) in [
        (
            "/usr/lib/postgresql",
            "image: postgres, environment: {POSTGRES_DB_FILE: /run/secrets/name}",
            "psql -h db -U postgres -c",
            "psql -U $POSTGRES_USER $POSTGRES_DB",
        ),
        (
            "/usr/sbin/mariadbd",
            "image: mariadb, environment: {MARIADB_DATABASE_FILE: /run/secrets/name, MYSQL_ROOT_PASSWORD: pw}",
            "mariadb -h db -u root -ppw -e",
            "mariadb -uroot -p$MARIADB_ROOT_PASSWORD $MARIADB_DATABASE",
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
            application.write("init/1.sql", "create table seeds (id int);");
            application.write("init/2.sh", &format!("echo 'insert into seeds values (6 * 7)' | {client}"));
            application.write("load.sh", &format!("{load} 'select id from seeds' shop | grep 42"));
        }) else {
            return;
        };
        assert_says(
            &application.run(&[&FILLED[..], &["run.duration=11s", "run.recovery=1s"]].concat()),
            0,
            "2 commands",
        );
    }
}
