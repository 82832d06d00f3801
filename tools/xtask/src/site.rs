//! Builds the site: the lessons, the book and the playground, as static files that share one WebAssembly engine.

use std::path::PathBuf;

use anyhow::{Result, ensure};
use clap::Args;
use xshell::{Shell, cmd};

use crate::{book, engine, project};

#[derive(Args)]
pub struct Options {
    /// Copy the site to DIR, and keep the other files there [default: leave it in book/book]
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Build a quick preview of the lessons. It leaves out the library's pages, and does not compile the engine
    #[arg(long)]
    lessons: bool,
}

pub fn run(sh: &Shell, options: &Options) -> Result<()> {
    ensure!(
        project::which("mdbook").is_some(),
        "mdbook is missing; run: cargo install mdbook --locked --version 0.5.2"
    );
    if !options.lessons && project::variable(sh, "SQUALL").is_none() {
        engine::run(sh)?;
    }
    let squall = project::given_or_built_binary(sh)?;
    if options.lessons {
        book::build_lessons(sh, &squall)?;
    } else {
        book::build(sh, &squall, &[])?;
        let has_engine = sh.path_exists(format!("book/book/{}", book::players::ENGINE));
        ensure!(has_engine, "{} has no engine; run the task without SQUALL", squall.display());
    }
    let mut site = project::root().join("book/book");
    if let Some(out) = &options.out {
        // The path is relative to the user's directory, not to the repository.
        let out = sh.create_dir(std::path::absolute(out)?)?;
        if out.canonicalize()? != site.canonicalize()? {
            cmd!(sh, "cp -r {site}/. {out}").run()?;
        }
        site = out;
    }
    println!("site: open {}, or publish its folder with any web server", site.join("index.html").display());
    Ok(())
}
