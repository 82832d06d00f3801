//! ShiViz: two lines an event, its text and its vector clock. The parser's expression is
//! `(?<event>.*)\n(?<host>\S*) (?<clock>{.*})`.

use std::fmt::Write as _;

use serde_json::json;
use sim_core::sorted::SortedMap;

use super::Run;

type Clock = SortedMap<String, u64>;

pub(super) fn write(run: &Run<'_>) -> String {
    let mut clocks: SortedMap<String, Clock> = SortedMap::new();
    // What others may come of: a host's clock when it sent something.
    let mut sent: SortedMap<u64, (String, Clock)> = SortedMap::new();
    let mut text = String::new();
    for line in run.lines.iter().filter(|line| !line.who.is_empty()) {
        let host = line.who.replace(char::is_whitespace, "_");
        let clock = clocks.entry(host.clone()).or_default();
        if let Some((_, cause)) = line.cause.and_then(|id| sent.get(&id)).filter(|(from, _)| *from != host) {
            for (other, count) in cause {
                let own = clock.entry(other.clone()).or_default();
                *own = (*count).max(*own);
            }
        }
        *clock.entry(host.clone()).or_default() += 1;
        if matches!(line.what, "send" | "attempt" | "reply") {
            sent.insert(line.id, (host.clone(), clock.clone()));
        }
        let peer = if line.peer.is_empty() { String::new() } else { format!(" {}", line.peer) };
        let told = format!("{:.6} s {}{peer} {}", line.at.as_secs_f64(), line.what, line.text);
        // Writing to a string does not fail.
        let _ = writeln!(text, "{}\n{host} {}", told.replace('\n', " ").trim_end(), json!(clock));
    }
    text
}
