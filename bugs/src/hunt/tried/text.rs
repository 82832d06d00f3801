//! The table of the faults that a hunt has tried on each group, and the list of those that it has not.

use std::collections::{BTreeMap, BTreeSet};

use indexmap::IndexMap;
use scenarios::format::escape::visible;
use scenarios::format::schema::Scenario;

use super::{Tried, TriedFault, Tries};
use crate::hunt::system::System;

/// Most groups that a summary shows.
const ROWS_MAX: usize = 6;

impl Tried {
    /// Returns the lines with which the command and `cargo test` end a hunt of `scenario`.
    #[must_use]
    pub fn summary(&self, scenario: &Scenario, all: bool) -> String {
        let shown = if all { usize::MAX } else { ROWS_MAX };
        let mut rows = self.table();
        let more = rows.len().saturating_sub(shown.saturating_add(1));
        rows.truncate(rows.len() - more);
        let more = if more > 0 { format!("  … and {more} more\n") } else { String::new() };
        aligned(&rows) + &more + &self.gaps(scenario, all)
    }

    /// Returns the lines about the faults that never fired.
    #[must_use]
    pub fn gaps(&self, scenario: &Scenario, all: bool) -> String {
        let shown = if all { usize::MAX } else { ROWS_MAX };
        let permission =
            if System::of(scenario) == System::Servers { "`survives` or `faults`" } else { "`faults`" };
        let missed = untried(self, true, shown).map(|list| format!("permitted, but never fired: {list}\n"));
        let forbidden =
            untried(self, false, shown).map(|list| format!("never tried, as not in {permission}: {list}\n"));
        [missed, forbidden].into_iter().flatten().collect()
    }

    /// Returns the names of the faults that fired, and then a row for each group. It is empty if none fired.
    #[must_use]
    pub fn table(&self) -> Vec<Vec<String>> {
        table(self).unwrap_or_default()
    }
}

fn table(Tried(rows): &Tried) -> Option<Vec<Vec<String>>> {
    let cells = || rows.values().flatten();
    let columns = BTreeSet::from_iter(cells().filter(|(_, tries)| tries.fired > 0).map(|(fault, _)| *fault));
    columns.first()?;
    let has_gaps = cells().any(|(_, tries)| tries.judged < tries.fired);
    let corner = if has_gaps { "runs judged/fired" } else { "runs, all judged" };
    let header = [corner].into_iter().chain(columns.iter().map(|fault| name(*fault))).chain(["longest stop"]);
    let mut table = vec![Vec::from_iter(header.map(String::from))];
    for (group, row) in rows {
        let cell = |fault| match row.get(fault) {
            None | Some(Tries { fired: 0, .. }) => "-".into(),
            Some(Tries { fired, judged, .. }) if judged < fired => format!("{judged}/{fired}"),
            Some(Tries { fired, .. }) => fired.to_string(),
        };
        let longest =
            row.range(..=TriedFault::TornWrite).map(|(_, tries)| tries.longest_ns).max().unwrap_or(0);
        let longest = format!("{:.1} s", longest as f64 / 1e9);
        let title = format!("  {}", visible(group));
        table.push([title].into_iter().chain(columns.iter().map(cell)).chain([longest]).collect());
    }
    Some(table)
}

/// Aligns the first column to the left, and the others to the right.
fn aligned(rows: &[Vec<String>]) -> String {
    let padded = |(column, cell): (usize, &String)| {
        let width =
            rows.iter().map(|row| row[column].chars().count()).max().unwrap_or(0).min(u16::MAX.into());
        if column == 0 { format!("{cell:<width$}") } else { format!("  {cell:>width$}") }
    };
    rows.iter().map(|row| String::from_iter(row.iter().enumerate().map(padded)) + "\n").collect()
}

/// Lists the faults that never fired, with their groups unless those are all.
fn untried(Tried(rows): &Tried, is_permitted: bool, shown: usize) -> Option<String> {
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
        let place = match groups.len() {
            count if count == rows.len() => String::new(),
            count if count > shown => format!(" on {count} groups"),
            _ => format!(" on {}", groups.join(", ")),
        };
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
        TriedFault::SlowDisk => "slow disk",
        TriedFault::Hold => "hold",
        TriedFault::Reset => "reset",
        TriedFault::FailedSync => "failed sync",
        TriedFault::FullDisk => "full disk",
        TriedFault::Damage => "damage",
        TriedFault::Clock => "bad clock",
        TriedFault::Other => "other",
    }
}
