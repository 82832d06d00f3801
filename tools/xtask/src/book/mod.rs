//! Builds the book: runs the library's scenarios, generates their pages, and calls mdbook.

pub mod site;

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

use crate::project::{self, files_below, root};

pub fn run(sh: &Shell, scenarios: &[String]) -> Result<()> {
    build(sh, &project::given_or_built_binary(sh)?, scenarios)
}

/// Builds the book, regenerating the charts of `scenarios`, or of all scenarios if the list is empty.
pub fn build(sh: &Shell, squall: &Path, scenarios: &[String]) -> Result<()> {
    let pages = copy_sources(sh)?;
    let temporary = tempfile::tempdir()?;
    let work = temporary.path();
    for name in if scenarios.is_empty() { library()? } else { scenarios.to_vec() } {
        draw_scenario(sh, squall, &name, &pages.join("figures").join(&name), &work.join("run"))?;
    }
    write_documents(sh, squall, work)?;
    cmd!(sh, "cargo devtool book -- book {work}/json").run()?;
    render(sh, squall, &pages)
}

/// Replaces the pages in `book/pages` with those of `book/src`, and returns the folder.
fn copy_sources(sh: &Shell) -> Result<PathBuf> {
    let pages = sh.create_dir("book/pages")?;
    for page in files_below(&pages, "md")? {
        sh.remove_path(page)?;
    }
    cmd!(sh, "cp -r book/src/. {pages}").run()?;
    Ok(pages)
}

/// Adds the playground to the pages, and calls mdbook.
fn render(sh: &Shell, squall: &Path, pages: &Path) -> Result<()> {
    let temporary = tempfile::tempdir()?;
    let out = temporary.path();
    cmd!(sh, "{squall} play lesson/raft-election --no-open --out {out} --engine-script engine.js").run()?;
    sh.copy_file(out.join("report.html"), pages.join("playground.html"))?;
    if out.join("engine.js").exists() {
        sh.copy_file(out.join("engine.js"), pages)?;
    }
    for page in files_below(pages, "md")? {
        sh.write_file(&page, with_known_languages(&sh.read_file(&page)?))?;
    }
    if project::which("mdbook").is_some() {
        cmd!(sh, "mdbook build book").run()?;
        println!("book: book/book/index.html");
    } else {
        eprintln!("book: mdbook is not installed; the pages are in book/pages");
    }
    Ok(())
}

/// The names of the library's scenarios, sorted, except those that start real servers.
fn library() -> Result<Vec<String>> {
    let folder = root().join("scenarios/library");
    let mut names = Vec::new();
    for file in files_below(&folder, "ron")? {
        names.push(file.strip_prefix(&folder)?.with_extension("").display().to_string());
    }
    names.retain(|name| !name.starts_with("server/"));
    names.sort();
    Ok(names)
}

fn draw_scenario(sh: &Shell, squall: &Path, name: &str, figures: &Path, out: &Path) -> Result<()> {
    sh.remove_path(figures)?;
    let output = cmd!(sh, "{squall} run {name} --out {out}").ignore_status().output()?;
    sh.write_file(figures.join("run.txt"), &output.stdout)?;
    // Keep the charts even if the result is unexpected.
    if !output.status.success() {
        eprintln!("book: {name} does not have the result that its file expects");
        eprint!("{}", String::from_utf8_lossy(&output.stderr));
    }
    for file in sh.read_dir(out).unwrap_or_default() {
        if file.extension().is_some_and(|extension| extension == "svg") {
            sh.copy_file(file, figures)?;
        }
    }
    sh.remove_path(out)?;
    println!("book: {name}");
    Ok(())
}

/// Writes the options and one JSON document of each command into `work/json`. The vocabulary lists their keys.
fn write_documents(sh: &Shell, squall: &Path, work: &Path) -> Result<()> {
    sh.write_file(work.join("json/options.json"), cmd!(sh, "{squall} list options --json").output()?.stdout)?;
    sh.write_file(work.join("needs.ron"), cmd!(sh, "{squall} advise").output()?.stdout)?;
    let (needs, small) = (work.join("needs.ron"), work.join("small.ron"));
    for (name, arguments, file) in [
        ("run", "raft/local-reads", None),
        ("explore", "raft/forgotten-vote --seeds 10", None),
        ("compare", "raft/leader-crash --vary cluster.nodes=5,7 --seeds 10 --metric availability", None),
        ("sweep", "raft/leader-crash --vary cluster.nodes=5,7 --seeds 2 --maximize availability", None),
        ("metastable", "service/metastable --seeds 1", None),
        ("advise", "--seeds 2", Some(&needs)),
        ("check", "book/src/histories/inversion.edn --model register", None),
        ("hunt", "raft/forgotten-vote --runs 20", None),
        ("shrink", "raft/forgotten-vote --out", Some(&small)),
        ("diagnose", "", Some(&small)),
        ("replay", "raft/forgotten-vote --at 110ms", None),
        ("list", "models", None),
    ] {
        let arguments = arguments.split_whitespace();
        let output = cmd!(sh, "{squall} {name} {arguments...} {file...} --json").ignore_status().output()?;
        // Exit code 1 is a result, too.
        let errors = String::from_utf8_lossy(&output.stderr);
        ensure!(matches!(output.status.code(), Some(0 | 1)), "squall {name} failed: {errors}");
        sh.write_file(work.join(format!("json/{name}.json")), output.stdout)?;
    }
    Ok(())
}

/// mdBook has no colours for RON, whose notation is Rust's, and none for Clojure or CSV.
fn with_known_languages(page: &str) -> String {
    let convert = |line: &str| match line.trim_start_matches(' ') {
        fence if fence.starts_with("```ron") => line.replacen("```ron", "```rust,ignore", 1),
        fence if fence.starts_with("```clojure") => line.replacen("```clojure", "```text", 1),
        fence if fence.starts_with("```csv") => line.replacen("```csv", "```text", 1),
        _ => line.into(),
    };
    page.split_inclusive('\n').map(convert).collect()
}
