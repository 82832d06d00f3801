//! Exports a run as CSV with one row per event, for spreadsheets and notebooks.

use std::io::{self, Write};

use checks::tables::cell;
use sim_core::records::Record;

use super::Run;

pub(super) fn write(run: &Run<'_>, out: &mut dyn Write) -> io::Result<Record> {
    writeln!(out, "id,cause,time_s,who,what,peer,text")?;
    run.write_lines(|line| {
        let cause = line.cause.map(|cause| cause.to_string()).unwrap_or_default();
        let [who, peer, text] = [&line.who, &line.peer, &line.text].map(|field| cell(field));
        let (id, at, what) = (line.id, line.at.as_secs_f64(), line.what);
        writeln!(out, "{id},{cause},{at:.9},{who},{what},{peer},{text}")
    })
}
