//! Exports a run for ShiViz, with two lines per event: the text, then the host and vector clock. Parse it with
//! `(?<event>.*)\n(?<host>\S*) (?<clock>{.*})`.

use std::collections::BTreeMap;
use std::io::{self, Write};

use sim_core::records::Record;

use super::Run;
use super::in_flight::InFlight;

type Clock = BTreeMap<String, u64>;

pub(super) fn write(run: &Run<'_>, out: &mut dyn Write) -> io::Result<Record> {
    let mut clocks: BTreeMap<String, Clock> = BTreeMap::new();
    let (mut in_flight, _) = InFlight::<Clock>::new(run);
    run.write_lines(|line| {
        let received = in_flight.receive(&line);
        if line.who.is_empty() {
            return Ok(());
        }
        let host = line.who.replace(char::is_whitespace, "_");
        let clock = clocks.entry(host.clone()).or_default();
        for (other, count) in received.into_iter().flatten() {
            let entry = clock.entry(other).or_default();
            *entry = count.max(*entry);
        }
        *clock.entry(host.clone()).or_default() += 1;
        if matches!(line.what, "send" | "attempt" | "reply") {
            in_flight.send(&line, || clock.clone());
        }
        let peer = if line.peer.is_empty() { String::new() } else { format!(" {}", line.peer) };
        let event = format!("{:.6} s {}{peer} {}", line.at.as_secs_f64(), line.what, line.text);
        write!(out, "{}\n{host} ", event.replace('\n', " ").trim_end())?;
        serde_json::to_writer(&mut *out, clock)?;
        writeln!(out)
    })
}
