//! Records the README's animation of the player.

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

use crate::project;

const FILE: &str = "book/src/figures/player.gif";

pub fn run(sh: &Shell) -> Result<()> {
    ensure!(
        sh.path_exists("reports/player/node_modules/sharp"),
        "sharp is missing; run: npm install --prefix reports/player"
    );
    let squall = project::given_or_built_binary(sh)?;
    Ok(cmd!(sh, "node reports/player/tools/animation.js {FILE}").env("SQUALL", squall).run()?)
}
