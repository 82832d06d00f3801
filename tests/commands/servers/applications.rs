//! The short form of an application: its start, its project's files, its load and its check.

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Output};

use super::{assert_says, in_folder};
use crate::commands::programs::has_virtual_time;
use crate::common::{folder, json, out, skip};

const SCENARIO: &str = r#"
model:
  Servers:
    groups:
      - {name: db, command: sh db.sh, ready: {Log: up}}
      - {name: web, count: 2, after: [db], migrate: sh migrate.sh, command: sh web.sh}
    env: {GREETING: hello}
    load: sh load.sh
    check: sh check.sh
    deadline: 4s
run: {duration: 6s, recovery: 10s}
checks: [Commands]
"#;

pub(super) struct Application(pub(super) PathBuf);

impl Application {
    pub(super) fn new(name: &str) -> Option<Application> {
        let application = Application(folder(&format!("servers/application-{name}")));
        for (file, text) in [
            ("file.yaml", SCENARIO),
            ("db.sh", "sleep 1; echo up; exec sleep 9999"),
            ("migrate.sh", "sleep 1; echo migrated"),
            ("web.sh", "echo serving; exec sleep 9999"),
            ("load.sh", "true"),
            ("check.sh", "true"),
        ] {
            application.write(file, text);
        }
        has_virtual_time().then_some(application)
    }

    pub(super) fn write(&self, file: &str, text: &str) {
        let path = self.0.join(file);
        fs::create_dir_all(path.parent().expect("a folder")).expect("a folder");
        fs::write(path, text).expect("a file");
    }

    pub(super) fn write_program(&self, file: &str, text: &str) {
        self.write(file, text);
        let mode = std::os::unix::fs::PermissionsExt::from_mode(0o755);
        fs::set_permissions(self.0.join(file), mode).expect("a mode");
    }

    pub(super) fn run(&self, sets: &[&str]) -> Output {
        in_folder(&self.0, "run file.yaml", sets)
    }

    /// Returns the whole second and the node of each line of the logs that ends with `text`.
    pub(super) fn logs(&self, text: &str) -> Vec<String> {
        let trace = out(&in_folder(&self.0, "replay file.yaml", &[]));
        let lines = trace.lines().filter(|line| line.contains(" log ") && line.ends_with(text));
        let words = lines.map(|line| Vec::from_iter(line.split(['.', ' ']).filter(|word| !word.is_empty())));
        words.map(|words| format!("{} {}", words[0], words[2])).collect()
    }
}

fn has_program(name: &str) -> bool {
    let missing = Command::new(name).arg("--version").output().err();
    missing.inspect(|error| skip::without(name, &error.to_string())).is_none()
}

#[test]
fn a_group_starts_after_its_dependencies_and_one_migration() {
    let Some(application) = Application::new("order") else { return };
    assert_eq!(application.logs("migrated"), ["2 web0"]);
    assert_eq!(application.logs("serving"), ["2 web0", "2 web1"]);
    assert_says(&application.run(&[]), 0, "2 commands exited with status 0");
}

#[test]
fn the_name_of_a_group_stands_for_its_nodes() {
    let Some(application) = Application::new("names") else { return };
    application.write(
        "load.sh",
        "for name in db web; do echo $(getent ahostsv4 $name | grep STREAM | cut -d' ' -f1) is $name; done",
    );
    assert_eq!(application.logs(": 10.0.0.1 is db"), ["5 test0"]);
    assert_eq!(application.logs(": 10.0.0.2 10.0.0.3 is web"), ["5 test0"]);
}

#[test]
fn a_node_changes_its_own_copy_of_the_project() {
    let Some(application) = Application::new("files") else { return };
    application.write("data/orders", "old");
    application.write(".env", "SECRET=1");
    application.write("env/pyvenv.cfg", "");
    application.write_program("env/bin/tool", "#!/bin/sh\necho $GREETING from the environment");
    application.write("load.sh", "set -e; tool; echo new >> data/orders; cat .env; echo; ! (: > .env)");
    application.write("check.sh", "cat data/orders");
    assert_eq!(application.logs("hello from the environment"), ["5 test0"]);
    assert_eq!(application.logs("SECRET=1"), ["5 test0"]);
    assert_eq!(application.logs("oldnew"), ["6 test0"]);
    assert_eq!(fs::read_to_string(application.0.join("data/orders")).expect("a file"), "old");
    assert_says(&application.run(&["model.load=tool"]), 0, "2 commands");
}

#[test]
fn a_script_of_the_project_runs_from_the_nodes_copy() {
    let Some(application) = Application::new("script") else { return };
    application
        .write_program("bin/tool", "#!/bin/sh\nset -e; : > $(dirname $0)/written; cat bin/large > /dev/null");
    application.write("bin/large", &"x".repeat(17 << 20));
    assert_says(&application.run(&["model.load=./bin/tool"]), 0, "2 commands");
}

#[test]
fn a_report_has_no_secret_of_the_project_and_no_earlier_report() {
    let Some(application) = Application::new("report") else { return };
    application.write("conf/.env", "SECRET=1");
    std::os::unix::fs::symlink("conf/.env", application.0.join("link")).expect("a link");
    application.write("load.sh", "grep -q SECRET conf/.env && grep -q SECRET link && : > made");
    for _ in 0..2 {
        assert_says(
            &in_folder(&application.0, "run file.yaml --out report --include-logs", &[]),
            0,
            "2 commands",
        );
    }
    let disk = application.0.join("report/servers/test0/disk/node");
    assert!(disk.join("made").is_file());
    for absent in ["conf/.env", "link", "report", "file.yaml", "load.sh"] {
        assert!(!disk.join(absent).exists(), "{absent}");
    }
}

#[test]
fn a_capsule_notices_a_change_of_any_file_of_the_project() {
    let Some(application) = Application::new("capsule") else { return };
    application.write("shop/orders.sh", "exit 1");
    application.write("load.sh", ". shop/orders.sh");
    in_folder(&application.0, "shrink file.yaml --max-time 1s --out small.capsule", &[]);
    application.write("shop/orders.sh", "exit 2");
    let replayed = in_folder(&application.0, "replay small.capsule", &[]);
    assert!(crate::common::err(&replayed).contains("shop/ is not the"), "{replayed:?}");
}

#[test]
fn stored_runs_do_not_outlive_a_change_of_the_project_or_of_a_variable() {
    let Some(application) = Application::new("stored") else { return };
    application.write("load.sh", ". ./status.sh; exit $((STATUS + EXTRA))");
    let sets = [r#"model.env={"EXTRA": "{{ env.EXTRA }}"}"#];
    for (status, extra, code) in [(0, 0, 0), (1, 0, 1), (0, 0, 0), (0, 1, 1)] {
        application.write("status.sh", &format!("STATUS={status}"));
        application.write(".env", &format!("EXTRA={extra}"));
        let output = in_folder(&application.0, "explore file.yaml --seeds 1 --out stored", &sets);
        assert_eq!(output.status.code(), Some(code), "{output:?}");
    }
}

#[test]
fn a_capsule_notices_other_packages_and_a_change_of_a_large_folder() {
    let Some(application) = Application::new("packages") else { return };
    application.write("load.sh", "exit 1");
    application.write(".venv/pyvenv.cfg", "");
    application.write("node_modules/.package-lock.json", "1");
    application.write("large/file", &"x".repeat(17 << 20));
    in_folder(&application.0, "shrink file.yaml --max-time 1s --out small.capsule", &[]);
    application.write(".venv/lib/python3/site-packages/flask-3.0.dist-info/RECORD", "");
    application.write("node_modules/.package-lock.json", "2");
    application.write("large/file", &"y".repeat(17 << 20));
    let notes = crate::common::err(&in_folder(&application.0, "replay small.capsule", &[]));
    [".venv/", "node_modules/", "large/"]
        .iter()
        .for_each(|name| assert!(notes.contains(&format!("{name} is not the")), "{notes}"));
}

#[test]
fn a_node_sees_the_files_that_only_resemble_those_of_squall() {
    let Some(application) = Application::new("configuration") else { return };
    application.write("settings.yaml", "Servers: [db]");
    application.write("load.sh", "test -f settings.yaml && test -f data/runs.jsonl && ! test -f file.yaml");
    application.write("data/runs.jsonl", r#"{"run": 1}"#);
    assert_says(&application.run(&[]), 0, "2 commands");
}

#[test]
fn a_group_finds_the_modules_and_commands_of_its_own_folder() {
    let Some(application) = Application::new("modules").filter(|_| has_program("node")) else { return };
    application.write("api/node_modules/answer/index.js", "module.exports = 42");
    application.write(
        "api/main.js",
        "console.log(require('answer'), 'in', process.cwd()); setInterval(() => {}, 1e6)",
    );
    application.write_program("api/node_modules/.bin/serve", "#!/bin/sh\nexec node main.js");
    application.write(
        "file.yaml",
        &SCENARIO.replace("migrate: sh migrate.sh, command: sh web.sh", "workdir: api, command: serve"),
    );
    assert_eq!(application.logs("42 in /squall-node/api").len(), 2);
}

#[test]
fn a_group_that_sends_nothing_under_load_is_a_caveat() {
    let Some(application) = Application::new("silent") else { return };
    application.write("web.sh", "exec bash -c 'while sleep 1; do echo > /dev/udp/test0/9; done'");
    application.write("db.sh", "bash -c 'echo > /dev/udp/test0/9'; echo up; exec sleep 9999");
    assert_says(&application.run(&[]), 0, " db sent no packet after the load began");
    assert!(!out(&application.run(&[])).contains("web sent"));
}

#[test]
fn a_failed_check_names_a_server_that_has_restarted() {
    let Some(application) = Application::new("restarted") else { return };
    application.write(
        "db.sh",
        "echo up; [ -e ran ] && exec sleep 9999; : > ran; sleep 5; echo fatal: reset; exit 3",
    );
    application.write("check.sh", "false");
    let output = application.run(&["model.groups[0].restarts=true"]);
    assert_says(
        &output,
        1,
        "on db0, sh exited with status 3 (fatal: reset), and started again. If the application only",
    );
}

#[test]
fn a_mutex_with_priority_inheritance_is_refused_so_that_a_server_can_do_without() {
    let Some(application) = Application::new("mutex").filter(|_| has_program("python3")) else { return };
    let script = "from ctypes import *\nc = CDLL(None)\nattributes, mutex = create_string_buffer(64), create_string_buffer(64)\n\
        c.pthread_mutexattr_setprotocol(attributes, 1)\nassert c.pthread_mutex_init(mutex, attributes) == 95";
    application.write("load.py", script);
    assert_says(&application.run(&["model.load=load.py"]), 0, "2 commands");
}

#[test]
fn a_wiped_node_does_not_migrate_again() {
    let Some(application) = Application::new("wipe") else { return };
    let fault =
        "faults: [{when: {At: 5500ms}, target: {Nodes: [web0]}, fault: {Crash: Wipe}, duration: 200ms}]";
    application.write("file.yaml", &format!("{SCENARIO}{fault}"));
    assert_eq!(application.logs("migrated"), ["2 web0"]);
    assert_eq!(application.logs("serving"), ["2 web0", "2 web1", "5 web0"]);
}

#[test]
fn the_story_of_a_failed_command_suggests_no_debugger_for_it() {
    let Some(application) = Application::new("story") else { return };
    application.write("load.sh", "echo no order; exit 1");
    let story = out(&in_folder(&application.0, "diagnose file.yaml", &[]));
    assert!(story.contains("no order") && !story.contains("--node test0"), "{story}");
}

#[test]
fn a_check_is_repeated_until_its_deadline() {
    let Some(application) = Application::new("deadline") else { return };
    application.write("check.sh", "echo . >> tries; echo trying; [ $(wc -l < tries) = 3 ]");
    assert_eq!(application.logs("trying"), ["6 test0", "7 test0", "9 test0"]);
    assert_says(&application.run(&[]), 0, "check passed after 2 failed attempts");
    let unchecked = application.run(&["model.check=None", "model.deadline=None"]);
    assert_says(&unchecked, 0, "no `check` has judged the final state");

    application.write("check.sh", "echo trying; echo fatal: unpaid; false");
    assert_eq!(application.logs("trying").len(), 4);
    assert_says(&application.run(&[]), 1, "on test0, check exited with status 1 (fatal: unpaid)");

    application.write("check.sh", "echo waiting; sleep 9999");
    assert_says(
        &application.run(&[]),
        1,
        "check has not ended within its deadline of 4s Its output ends with: waiting",
    );
}

#[test]
fn a_failed_start_names_its_node_its_output_and_a_remedy() {
    for (file, script, parts) in [
        (
            "migrate.sh",
            "echo localhost: connection refused; exit 3",
            ["on web0, sh exited with status 3 in `migrate`", "`localhost` is the node itself"],
        ),
        (
            "migrate.sh",
            "echo waiting for a lock; sleep 9999",
            ["on web0, `migrate` has not ended", "waiting for a lock"],
        ),
        (
            "db.sh",
            "echo cannot reach port 6379; sleep 9999",
            ["on db0, the server is not ready", "cannot reach port 6379"],
        ),
        (
            "web.sh",
            "echo No module named flask; exit 1",
            ["on web0, sh exited with status 1 before the load began", "Install that package"],
        ),
    ] {
        let Some(application) = Application::new("start") else { return };
        application.write(file, script);
        let output = application.run(&[]);
        parts.into_iter().chain(["UNKNOWN"]).for_each(|part| assert_says(&output, 1, part));
    }
    let Some(application) = Application::new("remedies") else { return };
    application.write("web.sh", "echo the schema was refused");
    let output = application.run(&[]);
    assert_says(&output, 1, "One that is meant to end belongs in `migrate`");
    application.write("web.sh", "echo the schema was refused; exit 1");
    assert!(!out(&application.run(&[])).contains("0.0.0.0"));
    let Some(application) = Application::new("init") else { return };
    let output = application.run(&[r#"model.init=["sh -c 'echo no such table; exit 1'"]"#]);
    ["on db0, a command of `init` fails", "no such table"]
        .into_iter()
        .for_each(|part| assert_says(&output, 1, part));
}

#[test]
fn the_headline_of_a_failure_is_the_message_of_its_exception() {
    let Some(application) = Application::new("exception").filter(|_| has_program("python3")) else { return };
    application.write("load.py", "twice = [6 * 7]\nassert not twice, f'charged twice: {twice}'");
    let run = json(&in_folder(&application.0, "run file.yaml --json", &["model.load=load.py"]));
    let detail = run["checks"][0]["detail"].as_str().expect("a detail");
    assert!(detail.ends_with("load exited with status 1 (AssertionError: charged twice: [42])"), "{run}");
}

#[test]
fn a_mistake_in_the_short_form_names_the_nearest_valid_value() {
    let Some(application) = Application::new("mistakes") else { return };
    for (set, message) in [
        ("model.groups[0].recipe=postgress", "did you mean `postgres`?"),
        (r#"model.groups[1].after=["bd"]"#, "did you mean `db`?"),
        (r#"model.groups[0].after=["web"]"#, "db would wait for itself"),
        ("model.groups[0].options=--fast", "`options` requires `recipe`"),
        ("model.groups[1].name=test", "choose another name"),
        ("model.project=absent", "cannot read absent"),
        ("model.deadline=0s", "use a value above 0"),
        (r#"model.private=["absent"]"#, "cannot find absent"),
        ("model.groups[1].workdir=absent", "the project has no absent"),
        (r#"model.groups[1].mounts={"/app": Project("..")}"#, "is not within the project"),
        (r#"model.groups[1].env_files=["absent.env"]"#, "cannot read absent.env"),
        (
            r#"model.env={"A": "{{ env.ABSENT }}"}"#,
            "the variable ABSENT is missing; set it in the environment or in .env",
        ),
    ] {
        assert_says(&application.run(&[set]), 2, message);
    }
    let both = application.run(&["model.groups[0].recipe=redis", "model.groups[0].options=--fast"]);
    assert_says(&both, 2, "`command` replaces that of the recipe");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn another_node_reaches_the_server_of_each_recipe() {
    let rabbit = "import pika; pika.BlockingConnection(pika.ConnectionParameters('db')).channel().queue_declare('q'); print(42)";
    let users = r#"env: {"MYSQL_USER": "shop", "MYSQL_PASSWORD": "it's", "MYSQL_DATABASE": "orders"}"#;
    for (server, recipe, settings, load) in [
        (
            "/usr/lib/postgresql",
            "postgres",
            r#"env: {"POSTGRES_USER": "shop", "POSTGRES_DB": "orders"}"#,
            "psql -h db -U shop -c 'select 6 * 7' orders",
        ),
        (
            "/usr/bin/redis-server",
            "redis",
            r#"options: "--timeout 42""#,
            "redis-cli -h db config get timeout",
        ),
        ("/usr/sbin/mariadbd", "mysql", users, r#"mariadb -h db -u shop -p"it's" -e 'select 6 * 7' orders"#),
        ("/usr/sbin/rabbitmq-server", "rabbitmq", "count: 1", &format!(r#"/usr/bin/python3 -c "{rabbit}""#)),
        (
            "/usr/bin/etcd",
            "etcd",
            "count: 3",
            r#"python3 -c "import urllib.request as web; print(42 * (b'true' in web.urlopen('http://db:2379/health').read()))""#,
        ),
    ] {
        if !std::path::Path::new(server).exists() {
            skip::without(recipe, "it is not installed");
            continue;
        }
        let Some(application) = Application::new(recipe) else { return };
        application.write("load.sh", &format!("{load} | grep 42"));
        let groups = format!(r#"model.groups=[(name: "db", recipe: "{recipe}", {settings})]"#);
        assert_says(&application.run(&[&groups, "run.recovery=1s"]), 0, "2 commands");
    }
}
