//! Exports a run's curves as CSV, with one row per interval and one column per curve.

use std::io::{self, Write};

use sim_core::records::Record;
use sim_core::{SimDuration, Time};

use super::curves::{self, Grid};

pub(super) const STEP_MIN: SimDuration = SimDuration(1_000);

/// Writes the curves of a whole run, with the default step.
///
/// # Errors
/// Any I/O error from `out`.
pub fn write_timeseries(record: &Record, out: &mut dyn Write) -> io::Result<()> {
    write(record, &Grid::new(record, Time::ZERO, None, STEP_MIN), out)
}

pub(super) fn write(record: &Record, grid: &Grid, out: &mut dyn Write) -> io::Result<()> {
    let curves = curves::of(record, grid);
    write!(out, "time_s")?;
    curves.iter().try_for_each(|curve| write!(out, ",{}", curve.name))?;
    writeln!(out)?;
    for index in 0..grid.count() {
        write!(out, "{}", grid.end_of(index).0 as f64 / 1e9)?;
        for curve in &curves {
            match curve.values[index] {
                Some(value) => write!(out, ",{value}"),
                None => write!(out, ","),
            }?;
        }
        writeln!(out)?;
    }
    Ok(())
}
