//! `squall report`: the pictures of a run anew, from the record it left.

use std::process::ExitCode;

use scenarios::sim_core::lists::CollectVec as _;

use crate::cli::ReportArgs;
use crate::output::{self, Trouble};
use crate::{campaign, pictures};

/// Makes the pictures anew.
pub fn report(args: &ReportArgs) -> Result<ExitCode, Trouble> {
    // What is no folder is for the record to tell.
    let _folder = args.dir.is_dir().then(|| campaign::folder(Some(&args.dir))).transpose()?;
    let mut written = pictures::show_again(&args.dir)?;
    if args.slides {
        written.extend(pictures::write_slides(&args.dir)?);
    }
    let names: Vec<String> = written.iter().map(|path| format!("{}\n", path.display())).collect_vec();
    output::print(&names.concat())?;
    Ok(ExitCode::SUCCESS)
}
