//! The usual mistakes in a scenario, each by the words with which programs report it.

/// A remedy applies if one line has a phrase of each list. The phrases are in lower case.
const REMEDIES: [(&[&[&str]], &str); 7] = [
    (
        &[&["no module named", "cannot find module", "cannot find package"]],
        "Install that package where the command's interpreter finds it. For a module of your own, set the model's `project`.",
    ),
    (
        &[&[
            "name or service not known",
            "failure in name resolution",
            "could not translate host name",
            "getaddrinfo e",
            "no such host",
            "unknownhostexception",
        ]],
        "A node knows only the names of the groups and their nodes, such as db and db0. A group's `hosts` adds others.",
    ),
    (
        &[&["connection refused", "econnrefused", "error 111", "error 99"], &["localhost", "127.0.0.1"]],
        "`localhost` is the node itself. To reach another group, use its name as the host.",
    ),
    (
        &[&["connection refused", "econnrefused", "error 111"]],
        "The server that it calls must listen on 0.0.0.0. If it starts later, name its group in this group's `after`.",
    ),
    (
        &[&["address already in use", "eaddrinuse"]],
        "Two commands of this node use one port. Give each its own group.",
    ),
    (
        &[&["permission denied"], &["exec", "sh:", ": line "]],
        "A script must be executable. To change only the node's copy, add `setup: [chmod +x FILE]` to its group.",
    ),
    (
        &[&["no such file", "cannot open", "can't open"]],
        "A node runs in a folder of its own. That has the group's `files`, and those of the model's `project` if there is one.",
    ),
];

pub(super) const ENDED_EARLY: &str =
    "A `command` must keep running. One that is meant to end belongs in `migrate`.";

/// Returns the remedy for the first mistake that one of these lines shows.
pub(super) fn for_output(lines: &[String]) -> Option<&'static str> {
    let lines = Vec::from_iter(lines.iter().map(|line| line.to_lowercase()));
    let fits = |lists: &[&[&str]], line: &str| {
        lists.iter().all(|any| any.iter().any(|phrase| line.contains(phrase)))
    };
    REMEDIES.iter().find(|(lists, _)| lines.iter().any(|line| fits(lists, line))).map(|(_, remedy)| *remedy)
}
