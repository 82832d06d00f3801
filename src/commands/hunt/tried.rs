//! The table of the faults that a hunt has tried on each group, and the list of those that it has not.

use std::collections::{BTreeMap, BTreeSet};

use indexmap::IndexMap;
use scenarios::__private::hunt::{Tried, TriedFault, Tries};
use scenarios::__private::{Scenario, visible};

use super::output::first_of;
use crate::terminal::table::{Column, Table};

/// Most groups that a summary shows.
const ROWS_MAX: usize = 6;

pub fn summary(tried: &Tried, scenario: &Scenario, all: bool) -> String {
    let permission = match scenario.model.external() {
        Some(model) if model.has_servers() => "`survives` or `faults`",
        _ => "`faults`",
    };
    let missed = untried(tried, true).map(|list| format!("never had an effect: {list}\n"));
    let forbidden =
        untried(tried, false).map(|list| format!("never tried, as not in {permission}: {list}\n"));
    [table(tried, all), missed, forbidden].into_iter().flatten().collect()
}

fn table(Tried(rows): &Tried, all: bool) -> Option<String> {
    let cells = || rows.values().flatten();
    let columns = BTreeSet::from_iter(cells().filter(|(_, tries)| tries.fired > 0).map(|(fault, _)| *fault));
    columns.first()?;
    let has_gaps = cells().any(|(_, tries)| tries.judged < tries.fired);
    let mut table = Table::new(0, &[Column::Left(0), Column::Right(0)]);
    let corner = if has_gaps { "runs judged/fired" } else { "runs, all judged" };
    table.row([corner].into_iter().chain(columns.iter().map(|fault| name(*fault))).chain(["longest stop"]));
    let shown = if all { rows.len() } else { ROWS_MAX };
    for (group, row) in rows.iter().take(shown) {
        let cell = |fault| match row.get(fault) {
            None | Some(Tries { fired: 0, .. }) => "-".into(),
            Some(Tries { fired, judged, .. }) if judged < fired => format!("{judged}/{fired}"),
            Some(Tries { fired, .. }) => fired.to_string(),
        };
        let longest =
            row.range(..=TriedFault::TornWrite).map(|(_, tries)| tries.longest_ns).max().unwrap_or(0);
        let longest = format!("{:.1} s", longest as f64 / 1e9);
        table.row([format!("  {group}")].into_iter().chain(columns.iter().map(cell)).chain([longest]));
    }
    let more = rows.len().saturating_sub(shown);
    Some(table.render() + &if more > 0 { format!("  … and {more} more\n") } else { String::new() })
}

/// Lists the faults that never fired, with their groups unless those are all.
fn untried(Tried(rows): &Tried, is_permitted: bool) -> Option<String> {
    let mut groups: BTreeMap<TriedFault, Vec<String>> = BTreeMap::new();
    for (group, row) in rows {
        for (fault, _) in row.iter().filter(|(_, tries)| tries.fired == 0 && tries.permitted == is_permitted)
        {
            groups.entry(*fault).or_default().push(visible(group).into());
        }
    }
    let mut faults: IndexMap<Vec<String>, Vec<&str>> = IndexMap::new();
    for (fault, groups) in groups {
        faults.entry(groups).or_default().push(name(fault));
    }
    let parts = Vec::from_iter(faults.iter().map(|(groups, faults)| {
        let place =
            if groups.len() == rows.len() { String::new() } else { format!(" on {}", first_of(groups)) };
        faults.join(", ") + &place
    }));
    (!parts.is_empty()).then(|| parts.join("; "))
}

fn name(fault: TriedFault) -> &'static str {
    match fault {
        TriedFault::Pause => "pause",
        TriedFault::Stall => "stall",
        TriedFault::Restart => "restart",
        TriedFault::Kill => "kill",
        TriedFault::PowerLoss => "power loss",
        TriedFault::TornWrite => "torn write",
        TriedFault::Partition => "partition",
        TriedFault::Delay => "delay",
        TriedFault::Loss => "loss",
        TriedFault::Duplicate => "duplicate",
        TriedFault::Hold => "hold",
        TriedFault::Reset => "reset",
        TriedFault::Disk => "bad disk",
        TriedFault::Clock => "bad clock",
        TriedFault::Other => "other",
    }
}
