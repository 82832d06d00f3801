//! Builds Squall with the page's engine, and lets it write the course as static files.

use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use xshell::{Shell, cmd};

use crate::{engine, project};

#[derive(Args)]
pub struct Options {
    /// Write the site to DIR [default: target/site]
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
}

pub fn run(sh: &Shell, options: &Options) -> Result<()> {
    if project::variable(sh, "SQUALL").is_none() {
        engine::run(sh)?;
    }
    let squall = project::given_or_built_binary(sh)?;
    let out = match &options.out {
        // The path is relative to the user's directory, not to the repository.
        Some(out) => std::path::absolute(out)?,
        None => project::root().join("target/site"),
    };
    Ok(cmd!(sh, "{squall} play --site {out}").run()?)
}
