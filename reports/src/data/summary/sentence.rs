//! Summarizes a run in a sentence or two.

use checks::metric::availability::in_flight::outcomes;
use checks::metric::availability::outage;
use checks::metric::gossip::first_hearings;
use checks::metric::resolution;
use sim_core::SimDuration;
use sim_core::records::Record;
use sim_core::types::number::counted;

use crate::data::Run;
use crate::draw::number::{duration, percent, whole};

pub(super) fn sentence(run: &Run<'_>) -> String {
    let record = run.record;
    if let Some(violation) = &record.violation {
        return format!("{}: {}.", capitalize(&violation.property), violation.detail);
    }
    if let Some((_, witness)) = run.witnesses().next() {
        return format!("{}: {}.", capitalize(&witness.anomaly), witness.headline);
    }
    let (ok, failed, unknown) = outcomes(record);
    let operations = ok + failed + unknown;
    let mut text = match record.effective_faults().count() as u64 {
        0 => counted(u64::from(record.own_nodes()), "node"),
        faults => {
            format!("{} and {}", counted(u64::from(record.own_nodes()), "node"), counted(faults, "fault"))
        }
    };
    if let Some(spread) = spread(record) {
        text = format!("{text}: {spread}");
    }
    if operations > 0 {
        let share = ok as f64 / operations as f64;
        text.push_str(&match ok == operations {
            true if operations == 1 => ": the only operation succeeded".to_string(),
            false if operations == 1 => ": the only operation did not succeed".to_string(),
            true => format!(": all {} operations succeeded", whole(operations)),
            false => format!(": {} of {} operations succeeded", percent(share), whole(operations)),
        });
    }
    match record.history.entries.len() as u64 - operations {
        0 => {}
        in_flight => text.push_str(&format!(" ({} more still in flight)", whole(in_flight))),
    }
    match run.verdict() {
        "pass" => text.push_str(", and every check passed"),
        "fail" => text.push_str(", but a check failed"),
        _ => {}
    }
    let metric = |name: &str| run.metrics.iter().find(|(other, _)| other == name).map(|(_, value)| *value);
    if let Some(lost) = metric("lost_writes").filter(|lost| *lost > 0.0) {
        return format!("{text}. The system lost at least {}.", counted(lost as u64, "acknowledged write"));
    }
    if let Some(text) = starved_clients(record).map(|few| format!("{text}. {few}")) {
        return text;
    }
    const OUTAGE: &str = "outage_ms_longest";
    let Some(ms) = metric(OUTAGE).filter(|ms| *ms > 0.0 && operations > 0) else { return text + "." };
    let resolution = resolution(OUTAGE, metric)
        .map(|(_, ms)| format!(" (resolution at this request rate: {})", duration(ms * 1e6)))
        .unwrap_or_default();
    format!("{text}. The longest time without a success was {}{resolution}.", duration(ms * 1e6))
}

/// Describes how many nodes a rumor reached, and how quickly.
fn spread(record: &Record) -> Option<String> {
    let heard = first_hearings(record);
    let (first, last) = (heard.first()?, heard.last()?);
    let took = duration(last.at.since(first.at).0 as f64);
    Some(match u64::from(record.node_count) - heard.len() as u64 {
        0 => format!("all of them heard the rumor within {took}"),
        never => {
            format!("{} heard the rumor within {took}, {} never did", whole(heard.len() as u64), whole(never))
        }
    })
}

/// Describes a partial outage, in which some clients had no success for a long time while the others were served.
fn starved_clients(record: &Record) -> Option<String> {
    if record.clients.len() < 2 {
        return None;
    }
    let waits = outage::longest_per_client(record);
    let longest = waits.iter().copied().max().filter(|longest| *longest >= SimDuration::ms(500))?;
    // Count as starved the clients that waited at least half as long as the longest wait, and as served those that
    // waited less than a quarter as long. Say nothing if any client falls in between.
    let (many, few) = (
        waits.iter().filter(|wait| wait.0 * 2 >= longest.0),
        waits.iter().filter(|wait| wait.0 * 4 < longest.0),
    );
    let (cut, served) = (many.count(), few.count());
    let entries = record.history.entries.iter();
    let of_served = entries.filter(|entry| waits[entry.process as usize % waits.len()].0 * 4 < longest.0);
    let mostly_succeed = of_served.clone().filter(|entry| entry.is_ok()).count() * 2 > of_served.count();
    (cut + served == waits.len() && mostly_succeed).then(|| {
        let total = counted(waits.len() as u64, "client");
        format!(
            "{cut} of {total} had no success for up to {}, while the others were served.",
            duration(longest.0 as f64)
        )
    })
}

fn capitalize(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().map_or_else(String::new, |first| first.to_uppercase().chain(letters).collect())
}
