//! Generates the book's library section: a page for each scenario, comparison and group, and the table of contents.
//!
//! ```text
//! cargo devtool book -- BOOK
//! ```
//!
//! `cargo xtask book` calls it after copying `BOOK/src` to `BOOK/pages` and running the library. `BOOK/notes` contains
//! hand-written additions to the pages. The exit code is 1 if a link is broken.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

use devtools::book::page::{self, Figure, Material};
use devtools::book::{contents, fields, links, site, vocabulary};

fn main() -> io::Result<()> {
    let Some(book) = std::env::args().nth(1).map(PathBuf::from) else {
        eprintln!(
            "usage: book BOOK [JSON]; BOOK is the folder with src, notes and pages, JSON one with options.json and a document of each command"
        );
        std::process::exit(2);
    };
    let pages = book.join("pages");
    let sources = book.join("src");
    let mut chapters = BTreeMap::new();
    read_pages(&sources, &sources, &mut chapters)?;
    for (name, text) in &chapters {
        fs::write(pages.join(name), site::convert(&format!("book/src/{name}"), text))?;
    }
    let written = contents::library(
        &fs::read_to_string(sources.join("library.md"))?,
        &|name| fs::read_to_string(book.join("notes").join(name).with_extension("md")).ok(),
        &|name| material(&pages.join("figures").join(name)),
    );
    let library = written.unwrap_or_else(|complaints| {
        eprintln!("{complaints}");
        std::process::exit(1);
    });
    for (path, text) in &library.pages {
        let path = pages.join(path);
        fs::create_dir_all(path.parent().unwrap_or(&pages))?;
        fs::write(path, text)?;
    }
    if let Some(folder) = std::env::args().nth(2).map(PathBuf::from) {
        let mut documents = BTreeMap::new();
        for entry in fs::read_dir(folder)? {
            let path = entry?.path();
            let command = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
            documents.insert(command, fs::read_to_string(path)?);
        }
        let commands = vocabulary::commands(&documents.remove("options").unwrap_or_default());
        let keys = vocabulary::json_keys(&Vec::from_iter(documents));
        let page = pages.join("vocabulary.md");
        fs::write(&page, fs::read_to_string(&page)? + &commands + &keys)?;
    }
    let summary = fs::read_to_string(book.join("src/SUMMARY.md"))?;
    fs::write(pages.join("SUMMARY.md"), summary + &library.summary)?;

    let mut all = BTreeMap::new();
    read_pages(&pages, &pages, &mut all)?;
    for (name, text) in &all {
        fs::write(
            pages.join(name),
            fields::with_tables(text).map_err(|reason| io::Error::other(format!("{name}: {reason}")))?,
        )?;
    }
    // `cargo xtask book` adds the playground afterwards.
    let broken = links::broken(&all, &|file| file == "playground.html" || pages.join(file).is_file());
    broken.iter().for_each(|complaint| eprintln!("{complaint}"));
    std::process::exit(i32::from(!broken.is_empty()));
}

/// Loads the charts and output that `make` has produced for a run, if any.
fn material(folder: &Path) -> Material {
    let mut figures: Vec<Figure> = Vec::new();
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let file = entry.file_name().to_string_lossy().into_owned();
        if file.ends_with(".svg") {
            let title = fs::read_to_string(entry.path()).map(|svg| page::title(&svg)).unwrap_or_default();
            figures.push(Figure { file, title });
        }
    }
    // The timeline comes first: it shows the nodes and the faults.
    figures.sort_by_key(|figure| (figure.file != "timeline.svg", figure.file.clone()));
    Material { figures, output: fs::read_to_string(folder.join("run.txt")).ok() }
}

fn read_pages(root: &Path, folder: &Path, found: &mut BTreeMap<String, String>) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.is_dir() {
            read_pages(root, &path, found)?;
        } else if path.extension().is_some_and(|ending| ending == "md") {
            let name = path.strip_prefix(root).unwrap_or(&path).to_string_lossy().replace('\\', "/");
            found.insert(name, fs::read_to_string(&path)?);
        }
    }
    Ok(())
}
