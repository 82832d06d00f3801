//! Reads the input of `import` and `validate`, with a progress bar.

use std::path::PathBuf;

use clap::Args;
use import::Input;
use sim_core::Ratio;
use sim_core::types::number::rough_bytes;

use crate::cli::error::CliError;
use crate::terminal::progress_format::{REFRESH_INTERVAL, Update, clear, has_line, is_json, now};

const BAR_WIDTH: usize = 30;

/// The share of traces that were kept.
#[derive(Debug, Args)]
pub struct SamplingArgs {
    /// Share of the traces that the sampler kept, as in 10% [default: as the spans state, else 100%]
    #[arg(long, value_name = "SHARE", value_parser = share)]
    sampling: Option<Ratio>,
}

impl SamplingArgs {
    pub(super) fn share(&self) -> Option<f64> {
        self.sampling.map(Ratio::get)
    }
}

fn share(text: &str) -> Result<Ratio, String> {
    let share = text.parse::<Ratio>().ok().filter(|share| (1e-9..=1.0).contains(&share.get()));
    share.ok_or_else(|| "expected a share above 0 and up to 100%, such as 10% or 0.1".into())
}

pub(super) fn read(paths: &[PathBuf]) -> Result<Input, CliError> {
    let (is_shown, mut last) = (has_line() || is_json(), now());
    let input = Input::read(paths, &mut |done, total| {
        if is_shown && last.elapsed() >= REFRESH_INTERVAL {
            last = now();
            let total = Some(total).filter(|total| *total >= done);
            Update { done, total, unit: "bytes", text: &bar(done, total) }.show();
        }
    });
    clear(has_line());
    Ok(input?)
}

fn bar(done: u64, total: Option<u64>) -> String {
    let Some(total) = total else { return format!("read {}", rough_bytes(done as f64)) };
    let share = done as f64 / total.max(1) as f64;
    let filled = "#".repeat((share * BAR_WIDTH as f64) as usize);
    format!("reading [{filled:BAR_WIDTH$}] {:.0}% of {}", 100.0 * share, rough_bytes(total as f64))
}
