//! The list of injected faults in a run's summary.

use indexmap::IndexMap;
use scenarios::format::short_forms::FaultLines;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::Outcome;
use sim_core::faults::WITHOUT_TARGET;
use sim_core::records::Injection;
use sim_core::types::number::moment;

/// The lines of the first `shown` faults, and a count of the others.
pub fn faults(loaded: &ValidScenario, outcome: &Outcome, shown: usize) -> String {
    let all = &outcome.record.faults;
    let missed = outcome.record.marks.get(WITHOUT_TARGET).copied().unwrap_or(0);
    if all.is_empty() && missed == 0 {
        return String::new();
    }
    let lines = FaultLines::of(&loaded.scenario);
    let row = |(index, fault): (usize, &Injection)| match lines.of_injection(index, &outcome.record) {
        Some(planned) => {
            let remark =
                fault.no_effect.as_ref().map_or(String::new(), |reason| format!("  (no effect: {reason})"));
            format!("  {}{remark}\n", lines.text(&planned))
        }
        None => format!(
            "  an intervention at {}: {} {}\n",
            moment(fault.at.0, outcome.record.ended.0),
            fault.fault,
            fault.caption()
        ),
    };
    let listed: String = all.iter().enumerate().take(shown).map(row).collect();
    let more = all.len().saturating_sub(shown);
    let more =
        if more > 0 { format!("  … and {more} more; in all {}\n", by_kind(all)) } else { String::new() };
    let whose = if missed == 1 { "its" } else { "their" };
    let missed = match missed {
        0 => String::new(),
        _ => format!(
            "  {missed} more had no target: no node had the role, {whose} targets were down, or `min_running` or `quiet_period` spared them\n"
        ),
    };
    format!("\nfaults\n{listed}{more}{missed}")
}

/// Formats the number of injections of each fault kind, most frequent first.
fn by_kind(faults: &[Injection]) -> String {
    let mut kinds: IndexMap<&str, usize> = IndexMap::new();
    faults.iter().for_each(|fault| *kinds.entry(fault.fault.name()).or_default() += 1);
    kinds.sort_by(|_, one, _, other| other.cmp(one));
    kinds.iter().map(|(kind, count)| format!("{kind} {count}")).collect::<Vec<_>>().join(", ")
}
