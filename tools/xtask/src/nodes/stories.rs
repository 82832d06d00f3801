//! Checks the claims of stories with `tests/stories/check.py`, which shares no code with the explainer.

use std::path::Path;

use anyhow::Result;
use xshell::{Shell, cmd};

pub fn run(sh: &Shell, binary: &Path, runs: u32) -> Result<()> {
    let runs = runs.to_string();
    Ok(cmd!(sh, "python3 -B tests/stories/check.py --squall {binary} --runs {runs}").run()?)
}
