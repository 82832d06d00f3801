//! `squall report`: regenerates a run's charts and HTML report from its stored record.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, ValueHint};

use crate::cli::error::CliError;
use crate::out_dir::folder::{self, Contents};
use crate::{out_dir, terminal};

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
pub fn report(args: &ReportArgs) -> Result<ExitCode, CliError> {
    // Lock the directory only if it exists. If it is missing, reading the record reports that error.
    let _folder = args.dir.is_dir().then(|| folder::open(Some(&args.dir), Contents::Report)).transpose()?;
    folder::check_slides(Some(&args.dir), args.slides)?;
    let mut written = out_dir::regenerate_report(&args.dir)?;
    if args.slides {
        written.extend(out_dir::write_slides(&args.dir)?);
    }
    let names: Vec<String> = written.iter().map(|path| format!("{}\n", path.display())).collect();
    terminal::print(&names.concat())?;
    Ok(ExitCode::SUCCESS)
}
