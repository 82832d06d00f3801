//! Builds the book and reads it in headless Chromium, from a plain web server.

use std::path::Path;

use anyhow::Result;
use xshell::{Shell, cmd};

use crate::book;

pub fn run(sh: &Shell, squall: &Path) -> Result<()> {
    // The charts of one scenario are enough here.
    book::build(sh, squall, &["raft/minority-partition".into()])?;
    Ok(cmd!(sh, "node --test reports/player/tools/site.test.js").env("SQUALL", squall).run()?)
}
