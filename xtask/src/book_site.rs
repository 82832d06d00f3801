//! Builds the book and reads it in headless Chromium, from a plain web server.

use std::path::Path;

use anyhow::Result;
use xshell::{Shell, cmd};

use crate::{book, project};

pub fn run(sh: &Shell, squall: &Path) -> Result<()> {
    // The charts of one scenario are enough here.
    book::build(sh, squall, &["raft/minority-partition".into()])?;
    let (script, root) = (project::script("book_site.mjs"), project::root());
    Ok(cmd!(sh, "node {script} {root}").env("SQUALL", squall).run()?)
}
