//! Writes the groups as a scenario in YAML.

use std::collections::BTreeSet;
use std::path::Path;

use super::command::Ready;
use super::group::{Group, NODES_MAX, Start};
use super::mounts::{INIT_FOLDER, Mount};
use super::project::{Project, text_of};
use super::variables::{escaped, string};
use super::{Context, Remarks};
use crate::scenario::yaml::{Item, Yaml, item, write_comment};

const FILL_IN: &str = "Fill this in.";
const LOAD: &str = "a command that uses the application while faults happen, such as load.py";
const CHECK: &str = "a command that checks the result, such as test_orders.py";

/// Adds the steps that every scenario requires to the `remarks`. `origin` is the name of the Compose file.
pub(super) fn scenario(
    origin: &str,
    groups: &[Group<'_>],
    context: &Context<'_>,
    remarks: &mut Remarks,
) -> String {
    let project = context.project;
    let private = private_files(context, remarks);
    add_usual_remarks(groups, remarks);
    let mut model = vec![item(
        "groups",
        Yaml::List(groups.iter().map(|own| item("", group(own, project), "")).collect()),
        "",
    )];
    if !project.name.as_os_str().is_empty() {
        model.push(item("project", Yaml::text(&text_of(&project.name)), ""));
    }
    if !project.dotenv.is_empty() {
        model.push(item(
            "dotenv",
            Yaml::list(project.dotenv.iter().map(|path| Yaml::text(&text_of(path)))),
            "",
        ));
    }
    if !private.is_empty() {
        model.push(item(
            "private",
            Yaml::list(private.iter().map(|path| Yaml::text(path))),
            "No report has a copy of these.",
        ));
    }
    model.push(item(
        "start",
        Yaml::word("10s"),
        "All groups must be ready by then. The load and the faults begin.",
    ));
    model.push(item("load", todo(LOAD, ""), FILL_IN));
    model.push(item("check", todo(CHECK, ""), FILL_IN));
    let document = Yaml::map([
        ("model", Yaml::variant("Servers", Yaml::Map(model))),
        ("run", Yaml::map([("duration", Yaml::word("20s")), ("recovery", Yaml::word("40s"))])),
        ("checks", Yaml::list([Yaml::word("Commands")])),
    ]);
    let mut text = String::new();
    write_comment(
        &format!("The services of {origin}, as real servers on a simulated network and disk."),
        0,
        &mut text,
    );
    for (heading, sentences) in remarks.sections() {
        text += &format!("#\n# {heading}:\n");
        for sentence in sentences {
            let mut lines = String::new();
            write_comment(&format!("- {sentence}"), 0, &mut lines);
            text += &lines.replace("\n# ", "\n#   ");
        }
    }
    document.write(0, &mut text);
    text
}

fn add_usual_remarks(groups: &[Group<'_>], remarks: &mut Remarks) {
    let nodes: u32 = groups.iter().map(|group| group.count).sum();
    if nodes > NODES_MAX {
        remarks.todo(format!("Delete groups until at most {NODES_MAX} of these {nodes} nodes remain."));
    }
    let has_database = groups.iter().any(|group| {
        group.recipe.is_some_and(|recipe| recipe.has_tables)
            && !group.mounts.table.keys().any(|at| at.starts_with(INIT_FOLDER))
    });
    if has_database && !groups.iter().any(|group| group.is_job || group.line().template.contains("migrat")) {
        remarks.todo("If no command creates the application's tables, give a group a `migrate`.".into());
    }
    remarks.notes.push(
        "A hunt kills a process only if its group permits that, as with `survives: [{Crash: KeepAll}]`."
            .into(),
    );
    remarks.todo(format!("Fill in `load`: {LOAD}."));
    remarks.todo(format!("Fill in `check`: {CHECK}."));
}

/// Returns the files of variables and secrets, even of a service that is left out or that the user deletes.
fn private_files(context: &Context<'_>, remarks: &mut Remarks) -> BTreeSet<String> {
    let mut paths = Vec::new();
    for document in context.files.all() {
        let env_files = document.get("services").fields().flat_map(|service| service.get("env_file").items());
        paths.extend(env_files.map(|item| item.short_or("path")));
        paths.extend(document.get("secrets").fields().map(|secret| secret.get("file")));
    }
    for path in
        paths.iter().filter(|path| path.node.is_scalar() && context.variables.constant(path.node).is_none())
    {
        remarks.todo(format!(
            "Add the file of {} to the model's list `private`, or reports have a copy of it.",
            path.node.place()
        ));
    }
    let inner = paths
        .iter()
        .filter_map(|path| context.project.within(path.folder, context.variables.constant(path.node)?));
    // A hidden file is private anyway.
    inner
        .filter(|path| context.project.root.join(path).exists())
        .map(|path| text_of(&path))
        .filter(|path| !path.split('/').any(|part| part.starts_with('.')))
        .collect()
}

fn group(group: &Group<'_>, project: &Project) -> Yaml {
    let texts = |all: &[String]| Yaml::list(all.iter().map(|text| Yaml::text(text)));
    let path = |path: &Path| Yaml::text(&escaped(&text_of(path)));
    let mut fields: Vec<Item> = Vec::new();
    let mut add = |key: &str, value: Yaml, comment: &str| {
        if !matches!(&value, Yaml::List(items) | Yaml::Map(items) if items.is_empty()) {
            fields.push(item(key, value, comment));
        }
    };
    add("name", Yaml::text(&group.name), "");
    add("hosts", texts(&group.hosts), "");
    if group.count > 1 {
        add("count", Yaml::word(group.count), "");
    }
    if let Some(recipe) = group.recipe {
        add("recipe", Yaml::text(&recipe.name), "");
    }
    add("after", texts(&group.after), "");
    add("setup", Yaml::list(group.setup.iter().map(|line| Yaml::text(&line.template))), "");
    let key = if group.is_job { "migrate" } else { "command" };
    match &group.start {
        Start::Options(line) if line.template.is_empty() => {}
        Start::Options(line) => add("options", Yaml::text(&line.template), ""),
        Start::Command(line) => add(key, Yaml::text(&line.template), ""),
        Start::Unknown(line) => add(
            key,
            todo(&format!("the command that starts {}", group.service.name), &line.template),
            FILL_IN,
        ),
    }
    match &group.ready {
        Some(Ready::Command(line)) => add("ready", Yaml::variant("Command", Yaml::text(&line.template)), ""),
        Some(Ready::Port(port)) => add("ready", Yaml::variant("Port", Yaml::word(port)), ""),
        None => {}
    }
    if group.restarts {
        add("restarts", Yaml::word(true), "");
    }
    add("env_files", Yaml::list(group.env_files.iter().map(|own| Yaml::text(&text_of(own)))), "");
    add("env", Yaml::map(group.env.iter().map(|(name, value)| (name.as_str(), Yaml::text(value)))), "");
    if let Some(workdir) = &group.mounts.workdir {
        add("workdir", path(workdir), "");
    }
    let source = |mount: &Mount| match mount {
        // A node with a recipe has no copy of the project.
        Mount::Project(source) if group.recipe.is_some() => {
            Yaml::variant("Real", path(&project.name.join(source)))
        }
        Mount::Project(source) => Yaml::variant("Project", path(source)),
        Mount::Disk => Yaml::word("Disk"),
        Mount::Text(template) => Yaml::variant("Text", Yaml::text(template)),
    };
    add(
        "mounts",
        Yaml::Map(
            group
                .mounts
                .table
                .iter()
                .map(|(at, mount)| item(&escaped(&text_of(at)), source(mount), ""))
                .collect(),
        ),
        "",
    );
    Yaml::Map(fields)
}

fn todo(what: &str, arguments: &str) -> Yaml {
    Yaml::text(format!("{{{{ todo({}) }}}} {arguments}", string(what)).trim_end())
}
