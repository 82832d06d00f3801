//! Uses an archive or a wheel as its user does: outside the checkout, and without Rust.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use xshell::cmd;

use super::archive;
use crate::platforms::runner::{Runner, relay};
use crate::platforms::target::Target;
use crate::project::{self, RUN_COMMAND, root};

/// The README's examples to run.
#[derive(Clone, Copy, PartialEq)]
pub enum Examples {
    First,
    All,
}

/// The start of each example, its exit code, and a part of its output.
const EXAMPLES: [(&str, i32, &str); 4] = [
    (RUN_COMMAND, 0, "PASS"),
    ("squall hunt", 1, "leader completeness"),
    ("squall test", 0, "Everything looks good!"),
    ("squall compare", 0, "leader_changes"),
];

pub fn archive(runner: &Runner, file: &Path, examples: Examples) -> Result<()> {
    let (work, (_, module)) = (tempfile::tempdir()?, archive::format_of(runner.target));
    let _folder = runner.sh.push_dir(work.path());
    cmd!(runner.sh, "python3 -m {module} --extract {file} .").run()?;
    run(runner, &work.path().join(archive::name(runner.target)).join(runner.target.binary()), examples)
}

pub fn wheel(runner: &Runner, file: &Path) -> Result<()> {
    let Some(python) = &runner.python else {
        println!("skipped: installing the wheel requires a Python for {}", runner.target.tuple());
        return Ok(());
    };
    let work = tempfile::tempdir()?;
    let _folder = runner.sh.push_dir(work.path());
    relay(runner.command(python).args(["-m", "venv", "venv"]))?;
    let own = work.path().join(if runner.target == Target::Windows {
        "venv/Scripts/python.exe"
    } else {
        "venv/bin/python"
    });
    relay(runner.command(&own).args(["-m", "pip", "install", "--quiet", "--no-index"]).arg(file))?;
    relay(
        runner
            .command(&own)
            .args(["-c", "import squall; assert squall.run('raft/healthy').verdict == 'pass'"])
            .env_remove("SQUALL"),
    )?;
    run(runner, &own.with_file_name(runner.target.binary()), Examples::All)
}

fn run(runner: &Runner, squall: &Path, examples: Examples) -> Result<()> {
    let sh = &runner.sh;
    let path = sh.var("PATH")?;
    let folders = std::env::split_paths(&path)
        .filter(|folder| !folder.join("cargo").exists() || folder.join("sh").exists());
    let _path = sh.push_env("PATH", std::env::join_paths(folders)?);
    open_course(runner, squall)?;
    for (file, name) in [("broadcast.py", "node"), ("node.py", "node.py")] {
        sh.copy_file(root().join("programs/starter/python").join(file), name)?;
    }
    for (start, code, word) in &EXAMPLES[..if examples == Examples::All { EXAMPLES.len() } else { 1 }] {
        // On the wall clock, each seed takes a minute.
        let line = project::readme_command(start)?
            .replace("cargo run --", "squall")
            .replace("--seeds 100", "--seeds 2");
        println!("$ {line}");
        let output = runner.command(squall).args(line.split(' ').skip(1)).ignore_status().output()?;
        let text = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.code() == Some(*code) && text.contains(word), "{}\n{text}", output.status);
    }
    ensure!(
        sh.read_file("out/report.html")?.contains(r#"id="engine""#),
        "the report lacks the page's engine"
    );
    Ok(())
}

fn open_course(runner: &Runner, squall: &Path) -> Result<()> {
    let mut play = Command::from(runner.command(squall).args(["play", "--serve", "--no-open"]));
    let mut server = play.stdout(Stdio::piped()).spawn()?;
    let mut visit = || {
        let output = server.stdout.as_mut().context("the server has no output")?;
        let url = BufReader::new(output).lines().next().context("`play` printed no address")??;
        let (host, path) = url.trim_start_matches("http://").split_once('/').context("no address")?;
        for (page, word) in [("", "Sandbox"), ("lessons/raft.html", "content.js"), ("content.js", "Raft")] {
            let (mut stream, mut reply) = (TcpStream::connect(host)?, String::new());
            write!(stream, "GET /{path}{page} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n")?;
            stream.read_to_string(&mut reply)?;
            ensure!(reply.starts_with("HTTP/1.1 200") && reply.contains(word), "{url}{page}: {reply:.200}");
        }
        Ok(())
    };
    let result = visit();
    server.kill().and_then(|()| server.wait())?;
    result
}
