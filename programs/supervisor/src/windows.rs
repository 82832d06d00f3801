//! Chooses the interpreter of a script on Windows, which ignores `#!` lines.

use std::path::{Path, PathBuf};

use crate::command::Command;
use crate::executable::SpawnError;

/// The endings of the files that Windows starts by itself.
const PROGRAMS: [&str; 3] = ["exe", "cmd", "bat"];

/// The interpreters of scripts without a `#!` line.
const LANGUAGES: [(&str, &str); 8] = [
    ("py", "python3"),
    ("js", "node"),
    ("mjs", "node"),
    ("cjs", "node"),
    ("rb", "ruby"),
    ("pl", "perl"),
    ("php", "php"),
    ("sh", "sh"),
];

/// Returns the command that starts a file which begins with `head`. Looks for its interpreter in `folders`.
pub(crate) fn runnable(
    mut command: Command,
    head: &[u8],
    folders: &[PathBuf],
) -> Result<Command, SpawnError> {
    let program = command.program.clone();
    if head.starts_with(b"MZ") || has_ending(&program, &["cmd", "bat"]) {
        return Ok(command);
    } else if crate::executable::is_binary(head) {
        return Err(SpawnError::OtherArchitecture(program));
    }
    let by_ending = LANGUAGES.iter().find(|(ending, _)| has_ending(&program, &[ending]));
    let Some((name, options)) =
        interpreter(head).or(by_ending.map(|(_, name)| (name.to_string(), Vec::new())))
    else {
        return Err(SpawnError::NoInterpreterLine(program));
    };
    command.args.splice(..0, options.into_iter().chain([program.to_string_lossy().into_owned()]));
    command.program =
        find(&name, folders).ok_or(SpawnError::MissingInterpreter { program, interpreter: name })?;
    Ok(command)
}

/// Tells a program from a library, as the permission to execute does elsewhere.
pub(crate) fn is_program(path: &Path, head: &[u8]) -> bool {
    has_ending(path, &PROGRAMS) || interpreter(head).is_some()
}

fn has_ending(path: &Path, endings: &[&str]) -> bool {
    path.extension().is_some_and(|own| endings.iter().any(|ending| own.eq_ignore_ascii_case(ending)))
}

/// Returns the command of a `#!` line without its Unix folder, and its options.
fn interpreter(head: &[u8]) -> Option<(String, Vec<String>)> {
    let text = String::from_utf8_lossy(head);
    let line =
        text.trim_start_matches('\u{feff}').strip_prefix("#!").filter(|rest| !rest.starts_with('['))?;
    let mut words =
        line.lines().next()?.split_whitespace().skip_while(|word| word.ends_with("/env") || *word == "-S");
    let first = words.next()?;
    let name = if first.starts_with('/') { first.rsplit('/').next()? } else { first };
    Some((name.into(), words.map(String::from).collect()))
}

/// Looks for a command by the name that it has on Unix.
pub(crate) fn find(name: &str, folders: &[PathBuf]) -> Option<PathBuf> {
    // Python's installer and its virtual environments have no `python3`. The launcher `py` reads a version in the `#!` line.
    let names = if name == "python3" { &[name, "python"][..] } else { &[name] };
    let launcher = name.starts_with("python").then_some("py");
    let among = |folders: &[&PathBuf], names: &[&str]| {
        let mut paths = folders.iter().flat_map(|folder| names.iter().map(|name| folder.join(name)));
        paths.find_map(|path| with_ending(&path))
    };
    // Git has a shell beside its folder in `PATH`. The `bash` of Windows itself starts WSL, which has other paths.
    if matches!(name, "sh" | "bash")
        && let Some(shell) =
            find("git", folders).and_then(|git| with_ending(&git.parent()?.with_file_name("bin").join(name)))
    {
        return Some(shell);
    }
    // A command in this folder may only advertise the Microsoft Store.
    let (store, others): (Vec<_>, Vec<_>) =
        folders.iter().partition(|folder| folder.ends_with("WindowsApps"));
    [others, store]
        .iter()
        .find_map(|folders| among(folders, names).or_else(|| among(folders, launcher.as_slice())))
}

/// Returns the program that a path names, with or without its ending.
pub(crate) fn with_ending(path: &Path) -> Option<PathBuf> {
    let whole = has_ending(path, &PROGRAMS).then(|| path.to_owned());
    whole
        .into_iter()
        .chain(PROGRAMS.map(|ending| path.with_added_extension(ending)))
        .find(|file| file.is_file())
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use crate::Command;

    /// Returns the command line or the error, with these commands in the order of `PATH`.
    fn start(installed: &[&str], script: &str, head: &str) -> String {
        let root = tempfile::tempdir().unwrap();
        let folders = Vec::from_iter(installed.iter().map(|name| {
            let file = root.path().join(name);
            fs::create_dir_all(file.parent().unwrap()).and_then(|()| fs::write(&file, "")).unwrap();
            file.parent().unwrap().to_owned()
        }));
        let command = Command { args: vec!["x".into()], ..Command::new(script.into(), ".".into(), 0) };
        match super::runnable(command, head.as_bytes(), &folders) {
            Ok(Command { program, args, .. }) => {
                let program = program.strip_prefix(&root).unwrap_or(&program).display();
                format!("{program} {}", args.join(" ")).replace('\\', "/")
            }
            Err(error) => error.to_string(),
        }
    }

    #[test]
    fn a_script_gets_its_interpreter() {
        let python = "#!/usr/bin/env python3\r\n";
        for (installed, script, head, expected) in [
            (&["venv/python.exe", "b/python3.exe"][..], "a.py", python, "venv/python.exe a.py x"),
            (&["Windows/py.exe", "b/python.exe"], "A.PY", "import sys", "b/python.exe A.PY x"),
            (&["WindowsApps/python3.exe", "b/py.exe"], "a", python, "b/py.exe a x"),
            (&["WindowsApps/python3.exe"], "a", python, "WindowsApps/python3.exe a x"),
            (&["b/python.exe", "b/py.exe"], "a", "#!/usr/bin/python3.12", "b/py.exe a x"),
            (&["b/tsx", "b/tsx.cmd"], "a.js", "\u{feff}#!/usr/bin/env -S tsx -q\n", "b/tsx.cmd -q a.js x"),
            (
                &["System32/bash.exe", "G/cmd/git.exe", "G/bin/bash.exe"],
                "a",
                "#!/bin/bash",
                "G/bin/bash.exe a x",
            ),
            (&[], "a.BAT", "@echo off", "a.BAT x"),
            (&[], "a.exe", "MZ", "a.exe x"),
            (&[], "a.rb", "puts 1", "a.rb requires the interpreter ruby,"),
            (&[], "a.go", "package main", "a.go is not a binary and has no #! line"),
            (&[], "a.exe", "\x7fELF", "a.exe was built for another"),
        ] {
            let found = start(installed, script, head);
            assert!(found.starts_with(expected), "{found}");
        }
    }

    #[test]
    fn a_library_is_no_program() {
        let files = [("a.py", "#!python"), ("a.EXE", "MZ"), ("kv.py", "import os"), ("a.rs", "#![no_std]")];
        let found = files.map(|(name, head)| super::is_program(Path::new(name), head.as_bytes()));
        assert_eq!(found, [true, true, false, false]);
    }
}
