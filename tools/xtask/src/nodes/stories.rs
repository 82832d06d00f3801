//! Checks the claims and the causes of stories with the scripts in `tests/stories`, which share no code with the explainer.

use std::path::Path;

use anyhow::Result;
use xshell::{Shell, cmd};

pub fn run(sh: &Shell, binary: &Path, runs: u32) -> Result<()> {
    // The stories with a harmless fault are of small models, and cost far less.
    let calm_runs = (runs * 5 / 2).to_string();
    let runs = runs.to_string();
    cmd!(sh, "python3 -B tests/stories/check.py --squall {binary} --runs {runs}").run()?;
    Ok(cmd!(sh, "python3 -B tests/stories/harmless.py --squall {binary} --runs {calm_runs}").run()?)
}
