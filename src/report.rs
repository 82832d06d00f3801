//! `squall report`: regenerates a run's charts and HTML report from its stored record.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, ValueHint};
use scenarios::sim_core::lists::CollectVec as _;

use crate::trouble::Trouble;
use crate::{campaign, output, pictures};

/// Options of `report`.
#[derive(Debug, Args)]
pub struct ReportArgs {
    /// Directory written by `run --out`
    #[arg(value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub dir: PathBuf,
    /// Also write charts for slides to DIR/slides, with large text, in light and dark themes
    #[arg(long)]
    pub slides: bool,
}

/// Runs `squall report`.
pub fn report(args: &ReportArgs) -> Result<ExitCode, Trouble> {
    // Lock only an existing directory. Otherwise, reading the record reports the error.
    let _folder = args.dir.is_dir().then(|| campaign::folder(Some(&args.dir))).transpose()?;
    let mut written = pictures::show_again(&args.dir)?;
    if args.slides {
        written.extend(pictures::write_slides(&args.dir)?);
    }
    let names: Vec<String> = written.iter().map(|path| format!("{}\n", path.display())).collect_vec();
    output::print(&names.concat())?;
    Ok(ExitCode::SUCCESS)
}
