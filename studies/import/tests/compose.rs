//! The scenarios and remarks for Compose files.

#![cfg(feature = "compose")]

use std::fs;
use std::path::{Path, PathBuf};

use import::ImportError;
use import::compose::{Translation, translate};
use serde_json::{Value, json};

/// Writes the files into a folder of their own. The first is the Compose file.
fn translated(name: &str, files: &[(&str, &str)]) -> Result<Translation, ImportError> {
    let folder = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("compose").join(name);
    _ = fs::remove_dir_all(&folder);
    for (file, text) in files {
        fs::create_dir_all(folder.join(file).parent().expect("a folder")).expect("a folder");
        fs::write(folder.join(file), text).expect("a file");
    }
    translate(Path::new(files[0].0), &folder)
}

/// Returns the model's settings, and the text of the scenario with its remarks.
fn model(name: &str, files: &[(&str, &str)]) -> (Value, String) {
    let Translation { text, remarks } = translated(name, files).expect("a scenario");
    let scenario: Value = serde_saphyr::from_str(&text).expect("YAML");
    let sentences = Vec::from_iter(remarks.sections().flat_map(|(_, sentences)| sentences).cloned());
    (scenario["model"]["Servers"].clone(), text + &sentences.join("\n"))
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    parts.iter().for_each(|part| assert!(text.contains(part), "{part:?} is missing in\n{text}"));
}

#[test]
fn a_known_image_becomes_a_recipe_unless_only_its_client_runs() {
    let compose = r#"
services:
  db: {image: "docker.io/postgis/postgis:16-3.4", command: -c fsync=on, environment: {POSTGRES_DB: shop, TZ: UTC}}
  cache: {image: "redis@sha256:1", command: [redis-server, /etc/redis/my.conf], volumes: ["./my.conf:/etc/redis/my.conf", "data:/data"]}
  queue: {image: valkey/valkey, command: "sh -c 'exec valkey-server --port 1'"}
  data: {image: redis, command: redis-server my.conf --dir /data, volumes: [".:/data", "./my.conf:/data/my.conf"]}
  seed: {image: postgres, command: sh -c 'psql -U postgres '}
  mail: {image: "mailhog/mailhog:${TAG:-v1}", command: --quiet}
"#;
    let (model, text) = model("images", &[("compose.yaml", compose), ("my.conf", "")]);
    let expected = json!([
        {"name": "db", "recipe": "postgres", "options": "-c fsync=on", "env": {"POSTGRES_DB": "shop"}},
        {"name": "cache", "recipe": "redis", "options": "--include /etc/redis/my.conf", "mounts": {"/data": "Disk", "/etc/redis/my.conf": {"Real": "my.conf"}}},
        {"name": "queue", "recipe": "redis", "command": "sh -c 'exec redis-server redis.conf --protected-mode no --port 1'"},
        {"name": "data", "recipe": "redis", "options": "--include /data/my.conf --dir /data", "mounts": {"/data": "Disk", "/data/my.conf": {"Real": "my.conf"}}},
        {"name": "seed", "command": "sh -c 'psql -U postgres '"},
        {"name": "mail", "command": "{{ todo('the command that starts mail') }} --quiet"},
    ]);
    assert_eq!(model["groups"], expected);
    assert_has(
        &text,
        &[
            "does not read them: TZ",
            "nothing stands in for mailhog/mailhog:v1",
            "Fill in `load`",
            "give a group a `migrate`",
            "`survives",
        ],
    );
}

#[test]
fn only_a_command_that_starts_the_server_keeps_the_recipe() {
    for (image, command, recipe, result) in [
        (
            "postgres",
            "psql -U ${ABSENT:-postgres}",
            None,
            "psql -U {{ env.ABSENT | default('postgres', true) | quote }}",
        ),
        (
            "postgres",
            "sh -c 'psql -U \"postgres\" ${ABSENT:-;postgres x}'",
            None,
            "sh -c 'psql -U \"postgres\" {{ env.ABSENT | default(';postgres x', true) }}'",
        ),
        (
            "redis",
            "sh -c 'if a; then redis-server my.conf; fi'",
            Some("redis"),
            "sh -c 'if a; then redis-server redis.conf --protected-mode no --include /data/my.conf; fi'",
        ),
        ("redis", "redis-server $MORE --save 1 2>&1", Some("redis"), "{{ env.MORE | quote }} --save 1"),
        ("redis", "redis-server '/a.conf'", Some("redis"), "--include '/a.conf'"),
    ] {
        let compose = json!({"services": {"a": {"image": image, "command": command}}}).to_string();
        let (model, text) = model("servers", &[("compose.yaml", &compose), (".env", "MORE=--x")]);
        let group = &model["groups"][0];
        assert_eq!(
            (group["recipe"].as_str(), group["command"].as_str().or(group["options"].as_str())),
            (recipe, Some(result))
        );
        assert_eq!(text.contains("it has no recipe"), recipe.is_none());
        assert!(!text.contains("tables"), "{text}");
    }
}

#[test]
fn the_sources_of_a_copy_may_have_wildcards() {
    for (source, copied) in [
        ("?.py", "a.py b.py"),
        ("[^a].py", "b.py"),
        ("*-*.py", "x-y.py"),
        ("l*/**.py", "lib/c.py"),
        ("lib/[[]id].js", "lib/[id].js"),
    ] {
        let dockerfile = format!("FROM alpine\nCOPY {source} /usr/local/bin/\nCMD [\"serve\"]");
        let mut files = vec![("compose.yaml", "services: {web: {build: .}}"), ("Dockerfile", &dockerfile)];
        files.extend(["a.py", "b.py", "x-y.py", "lib/c.py", "lib/[id].js"].map(|name| (name, "")));
        let (model, text) = model("wildcards [1]", &files);
        let mounts = model["groups"][0]["mounts"].as_object().expect(&text);
        let found = Vec::from_iter(mounts.values().filter_map(|mount| mount["Project"].as_str()));
        assert_eq!(found.join(" "), copied, "{text}");
    }
}

#[test]
fn the_dockerfile_gives_what_the_service_does_not_state() {
    let dockerfile = r#"
ARG VERSION=3.11
FROM python:${VERSION} AS base
ARG PORT=1
ENV PORT=$PORT MODE="a b" PATH=/venv/bin:$PATH
ENV OLD old form
WORKDIR /srv/app
COPY requirements.txt main.py ./
COPY entry.sh /usr/local/bin/
EXPOSE $PORT
ENTRYPOINT ["entry.sh"]
CMD python main.py \
    --port $PORT
FROM base AS checked
HEALTHCHECK CMD ["true"]
FROM scratch
"#;
    let compose = "
services:
  web: {build: {context: api, target: base, args: [PORT=8000, VERSION=3.12]}, image: shop, env_file: web.env}
  worker: {image: shop, command: work}
  other: {build: {context: api, target: checked}, entrypoint: sleep 9, working_dir: /data}
";
    let files = [
        ("compose.yaml", compose),
        ("web.env", "MODE=other"),
        ("api/Dockerfile", dockerfile),
        ("api/requirements.txt", ""),
        ("api/main.py", ""),
        ("api/entry.sh", ""),
    ];
    let (model, text) = model("dockerfile", &files);
    let web = json!({
        "name": "web",
        "command": "/usr/local/bin/entry.sh sh -c 'python main.py     --port $PORT'",
        "ready": {"Port": 8000},
        "env_files": ["web.env"],
        "env": {"PORT": "8000", "OLD": "old form"},
        "workdir": "/srv/app",
        "mounts": {"/srv/app": {"Project": "api"}, "/usr/local/bin/entry.sh": {"Project": "api/entry.sh"}},
    });
    let [worker, other] = [&model["groups"][1], &model["groups"][2]];
    assert_eq!(model["groups"][0], web);
    assert_eq!(
        (&worker["command"], &worker["ready"]),
        (&json!("/usr/local/bin/entry.sh work"), &Value::Null)
    );
    assert_eq!(worker["env"]["MODE"], "a b");
    assert_eq!((&other["command"], &other["ready"]), (&json!("sleep 9"), &json!({"Command": "true"})));
    assert_eq!((&other["workdir"], &other["mounts"]["/data"]), (&json!("/data"), &json!("Disk")));
    assert_has(&text, &["python:3.12"]);
}

#[test]
fn a_guess_about_a_dockerfile_gets_a_note() {
    let dockerfile = "FROM php
ARG EMPTY
ENV INI=$PHP_INI_DIR/x MORE=$MORE:/a$EMPTY
COPY a.js $PHP_INI_DIR/
COPY a.js /dist
WORKDIR /dist
EXPOSE 2345
CMD [\"serve\"]";
    let compose = "
services:
  web: {build: {context: ., dockerfile: $FILE}}
  db: {build: {context: ., dockerfile_inline: \"FROM postgres\\nRUN install\"}}
  init: {image: alpine, command: prepare}
";
    let files = [
        ("compose.yaml", compose),
        (".env", "FILE=Other"),
        ("Other", dockerfile),
        ("Dockerfile", ""),
        ("a.js", ""),
    ];
    let (model, text) = model("guesses", &files);
    let web = &model["groups"][0];
    assert_eq!((&web["env"], &web["mounts"]), (&json!({"MORE": ":/a"}), &json!({"/dist": {"Project": "."}})));
    assert_has(
        &text,
        &[
            "that use PHP_INI_DIR",
            "guesses that it listens on port 2345",
            "add to the server",
            "init: if its command",
        ],
    );
}

#[test]
fn layers_merge_by_the_specification() {
    let compose = "
include: [infra/db.yaml]
services:
  web:
    extends: {file: infra/base.yaml, service: app}
    environment: [B=main, C=main, D=main]
    depends_on: [db]
    hostname: front
  debug: {image: alpine, profiles: [tools]}
";
    let base = "services: {app: {image: alpine, command: old, environment: {A: base, B: base}, volumes: ['./data:/data'], ports: [1]}}";
    let overrides = "
services:
  web:
    command: [new, two words]
    environment: {C: override, D: !reset null}
    ports: !override ['80:2']
    hostname: !reset null
";
    let files = [
        ("compose.yaml", compose),
        ("docker-compose.override.yml", overrides),
        ("infra/base.yaml", base),
        ("infra/db.yaml", "services: {db: {image: redis}}"),
        ("infra/data/file", ""),
    ];
    let (model, text) = model("layers", &files);
    let web = json!({
        "name": "web",
        "after": ["db"],
        "command": "new 'two words'",
        "ready": {"Port": 2},
        "env": {"A": "base", "B": "main", "C": "override"},
        "mounts": {"/data": {"Project": "infra/data"}},
    });
    assert_eq!(model["groups"], json!([{"name": "db", "recipe": "redis"}, web]));
    assert_has(&text, &["docker-compose.override.yml is merged in", "debug is left out"]);
}

#[test]
fn an_included_file_has_its_own_variables() {
    let files = [
        ("compose.yaml", "include: [{path: web/compose.yaml, env_file: web/web.env}, db/compose.yaml]"),
        ("web/compose.yaml", "services: {web: {image: alpine, command: serve, depends_on: [$STORE]}}"),
        ("web/web.env", "STORE=db"),
        ("db/compose.yaml", "services: {db: {image: $IMAGE}}"),
        ("db/.env", "IMAGE=redis\nSTORE=other"),
    ];
    let (model, text) = model("include", &files);
    assert_eq!(
        model["groups"],
        json!([{"name": "web", "after": ["db"], "command": "serve"}, {"name": "db", "recipe": "redis"}])
    );
    assert_eq!(model["dotenv"], json!(["web/web.env", "db/.env"]));
    assert_has(&text, &["overrides these of db/.env: STORE"]);
}

#[test]
fn a_file_that_is_copied_to_the_root_comes_alone() {
    let compose = "
services:
  a: {build: ., command: /run.sh, volumes: ['./.git:/git', './bin:/etc'], depends_on: {job: {condition: service_completed_successfully}}}
  b: {build: ., command: sh run.sh --inspect=1, ports: [1, 2], depends_on: {a: {condition: service_healthy}}}
  job: {image: alpine, command: migrate, restart: on-failure}
";
    let files = [
        ("compose.yaml", compose),
        ("Dockerfile", "FROM alpine\nCOPY bin/run.sh /"),
        ("bin/run.sh", ""),
        ("bin/other.sh", ""),
    ];
    let (model, text) = model("root", &files);
    let [a, b] = [&model["groups"][0], &model["groups"][1]];
    assert_eq!((&a["mounts"], &a["workdir"]), (&json!({"/run.sh": {"Project": "bin/run.sh"}}), &Value::Null));
    assert_eq!((&b["workdir"], &b["ready"]), (&json!("/"), &Value::Null));
    assert_has(
        &text,
        &["does not see .git", "would hide a folder", "`restart` (compose.yaml:5)", "a: add `ready`"],
    );
}

#[test]
fn each_service_keeps_its_host_names_and_a_job_comes_last() {
    let compose = "
services:
  setup: {image: alpine, command: migrate}
  test: {image: alpine, command: a, container_name: my_test, links: ['s3:files']}
  s3: {image: alpine, command: b, networks: {back: {aliases: [s3.local]}}}
  Web_App: {image: alpine, command: c, deploy: {replicas: 2}, depends_on: {setup: {condition: service_completed_successfully}}}
";
    let expected = json!([
        {"name": "test-one", "hosts": ["my_test"], "after": ["s-three"], "command": "a"},
        {"name": "s-three", "hosts": ["s3", "s3.local", "files"], "command": "b"},
        {"name": "web-app", "hosts": ["Web_App{{ '-' ~ index if index else '' }}"], "count": 2, "after": ["setup"], "command": "c"},
        {"name": "setup", "migrate": "migrate"},
    ]);
    let mut groups = model("names", &[("compose.yaml", compose)]).0["groups"].clone();
    assert_eq!(groups[0]["hosts"].as_array_mut().map(|hosts| hosts.remove(0)), Some(json!("test")));
    assert_eq!(groups, expected);
}

#[test]
fn each_key_without_an_effect_is_named_with_its_line() {
    let compose = "version: '3'
services:
  web:
    image: alpine
    command: serve
    user: root
    future_key: 1
    healthcheck: {test: probe, retries: 3}
    networks: {front: }
    volumes:
      - .:/app:ro
      - ../outside:/outside
      - ~/.ssh:/keys
      - /var/run/docker.sock:/var/run/docker.sock
    secrets: [key]
secrets: {key: {file: /etc/hostname}}
";
    let (model, text) = model("leftovers", &[("compose.yaml", compose)]);
    let mounts = model["groups"][0]["mounts"].as_object().expect("mounts");
    assert_eq!(Vec::from_iter(mounts.keys()), ["/app", "/run/secrets/key"]);
    assert!(mounts["/run/secrets/key"]["Text"].as_str().is_some_and(|text| text.starts_with("{{ todo(")));
    assert_has(
        &text,
        &[
            "`version` (compose.yaml:1)",
            "`user` (compose.yaml:6), `future_key` (compose.yaml:7)",
            "`healthcheck.retries` (compose.yaml:8)",
            "`networks` (compose.yaml:9)",
            "even a read-only one is writable (compose.yaml:11)",
            "`volumes` (compose.yaml:12), because it is outside the project",
            "`volumes` (compose.yaml:13), because it is outside the project",
            "`volumes` (compose.yaml:14), because it is outside the project",
        ],
    );
}

#[test]
fn no_value_from_outside_reaches_the_scenario_or_a_remark() {
    let compose = "
services:
  db: {image: '${IMAGE}', environment: [POSTGRES_PASSWORD], ports: ['${PORT}:${PORT}']}
  web:
    build: {context: ., args: {TOKEN: '${POSTGRES_PASSWORD}$${PORT}'}}
    command: [serve, '--key=${POSTGRES_PASSWORD}']
    hostname: ${POSTGRES_PASSWORD}
    working_dir: /${POSTGRES_PASSWORD}
    ports: ['${PORT}:${PORT}']
    volumes: ['./${POSTGRES_PASSWORD}:/data']
    environment: {URL: 'x:${POSTGRES_PASSWORD:-other}', NEEDED: '${ABSENT:?}'}
    env_file: [web.env, {path: absent.env, required: false}, needed.env, $PORT.env]
";
    let files = [
        ("compose.yaml", compose),
        (".env", "IMAGE=hunter/postgres\nPOSTGRES_PASSWORD=hunter2\nPORT=54321"),
        ("web.env", "KEY=hunter3"),
        ("needed.env.example", ""),
        ("Dockerfile", "FROM alpine\nARG TOKEN\nENV TOKEN=$TOKEN"),
    ];
    let (model, text) = model("references", &files);
    assert!(!text.contains("hunter") && !text.contains("54321"), "{text}");
    assert_eq!(model["groups"][0]["recipe"], "postgres");
    assert_eq!(model["groups"][1]["env"]["TOKEN"], "{{ env.POSTGRES_PASSWORD }}${PORT}");
    assert_eq!(model["private"], json!(["web.env"]));
    assert_eq!(model["groups"][1]["env_files"], json!(["web.env", "needed.env"]));
    assert_has(
        &text,
        &[
            "Set ABSENT in",
            "Add the file of compose.yaml:12 to the model's list `private`",
            "Create needed.env, perhaps as a copy of needed.env.example",
        ],
    );
}

/// The values are those of `docker compose config`.
#[test]
fn an_unusual_value_arrives_whole() {
    let long = format!("postgres://db:5432/{}?a=b", "x".repeat(200));
    let compose = format!(
        "name: shop
services:
  a:
    image: alpine
    command: echo '{long} &&' a#b #c && lost
    restart: always
    deploy: {{restart_policy: {{condition: none}}}}
    environment: {{URL: '{long}', MODE: 0755, ID: 12345678901234567890123, NAME: '$COMPOSE_PROJECT_NAME'}}"
    );
    let (model, text) =
        model("values", &[("compose.yaml", &compose.replace("command: echo", "command: >\n      echo"))]);
    let env = json!({"URL": long, "MODE": "493", "ID": "12345678901234567890123", "NAME": "{{ 'shop' }}"});
    assert_eq!(
        model["groups"][0],
        json!({"name": "a", "command": format!("echo '{long} &&' a\\#b \\#c"), "env": env})
    );
    assert_has(&text, &["its command ends at the first of"]);
}

#[test]
fn the_project_includes_a_build_context_above_the_compose_file() {
    let files = [
        ("deploy/compose.yaml", "services: {web: {build: .., env_file: web.env}}"),
        ("deploy/.env", ""),
        ("deploy/web.env", ""),
        ("Dockerfile", "FROM alpine\nCOPY . .\nCMD [\"serve\"]"),
    ];
    let (model, _) = model("above", &files);
    assert_eq!(
        model["groups"],
        json!([{"name": "web", "command": "serve", "env_files": ["deploy/web.env"]}])
    );
    assert_eq!((&model["dotenv"], &model["project"]), (&json!(["deploy/.env"]), &Value::Null));
}

#[test]
fn too_many_nodes_are_a_step_to_do() {
    let compose = "services: {a: {image: redis, scale: 63}, b: {image: redis}}";
    assert_has(&model("nodes", &[("compose.yaml", compose)]).1, &["at most 63 of these 64 nodes"]);
}

#[test]
fn a_mistake_has_its_line_and_the_nearest_valid_value() {
    for (services, line, reason) in [
        ("a: {image: x}\n  b: {image: x, enviroment: []}", 3, "did you mean `environment`?"),
        ("web: {image: x, depends_on: [wbe]}", 2, "did you mean `web`?"),
        (
            "a: {image: x, depends_on: [b]}\n  b: {image: x, depends_on: [a]}",
            2,
            "`depends_on` leads in a circle",
        ),
        ("a: {extends: a}", 2, "`extends` leads in a circle"),
        ("a: {extends: {file: absent.yaml, service: a}}", 2, "cannot read absent.yaml"),
        ("a: {command: x}", 2, "needs an `image` or a `build`"),
        ("a: {image: x, command: 'echo ${A'}", 2, "write `$$` for a dollar sign"),
        ("a: {image: x, command: \"echo 'a\"}", 2, "a quote is not closed"),
        ("a: {image: x, healthcheck: {test: [curl]}}", 2, "must begin with CMD"),
        ("a: {image: x, scale: many}", 2, "expected a number"),
        ("a: {image: x, secrets: [key]}", 2, "not among the top-level `secrets`"),
        ("a: x", 2, "expected the settings of a service"),
    ] {
        let error = translated("mistakes", &[("compose.yaml", &format!("services:\n  {services}"))]).err();
        let error = error.unwrap_or_else(|| panic!("{services} is accepted"));
        assert!(error.line == Some(line) && error.reason.contains(reason), "{services}: {error:?}");
    }
    let old = translated("mistakes", &[("compose.yaml", "web: {image: x}")]).err();
    assert!(old.is_some_and(|error| error.reason.contains("version 1")));
}
