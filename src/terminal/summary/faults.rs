//! The list of injected faults in a run's summary.

use indexmap::IndexMap;
use scenarios::runner::Outcome;
use sim_core::faults::WITHOUT_TARGET;
use sim_core::records::Injection;
use sim_core::types::number::moment;

use crate::terminal::table;

/// Maximum number of faults listed. The rest are only counted.
const FAULTS_SHOWN: usize = 12;

/// The first faults with their times, and a count of the others.
pub fn faults(outcome: &Outcome) -> String {
    let all = &outcome.record.faults;
    let missed = outcome.record.marks.get(WITHOUT_TARGET).copied().unwrap_or(0);
    if all.is_empty() && missed == 0 {
        return String::new();
    }
    let row = |fault: &Injection| {
        let until = match fault.until {
            Some(until) if until == fault.at => String::new(),
            Some(until) => format!(" to {}", moment(until.0, outcome.record.ended.0)),
            None => " to the end".to_string(),
        };
        (
            format!("{}{until}", moment(fault.at.0, outcome.record.ended.0)),
            format!("{} {}", fault.fault, fault.caption()),
        )
    };
    let listed: Vec<(String, String)> = all.iter().take(FAULTS_SHOWN).map(row).collect();
    let more = all.len().saturating_sub(FAULTS_SHOWN);
    let more =
        if more > 0 { format!("  … and {more} more; in all {}\n", by_kind(all)) } else { String::new() };
    let whose = if missed == 1 { "its" } else { "their" };
    let missed = match missed {
        0 => String::new(),
        _ => format!(
            "  {missed} more had no target: no node had the role, {whose} targets were down, or `min_running` or `quiet_period` spared them\n"
        ),
    };
    format!("\nfaults\n{}{more}{missed}", table::pairs(2, &listed))
}

/// Formats the number of injections of each fault kind, most frequent first.
fn by_kind(faults: &[Injection]) -> String {
    let mut kinds: IndexMap<&str, usize> = IndexMap::new();
    faults.iter().for_each(|fault| *kinds.entry(fault.fault.name()).or_default() += 1);
    kinds.sort_by(|_, one, _, other| other.cmp(one));
    kinds.iter().map(|(kind, count)| format!("{kind} {count}")).collect::<Vec<_>>().join(", ")
}
