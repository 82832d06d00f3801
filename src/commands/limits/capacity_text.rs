//! The result of `capacity` as text for the terminal, and as the input of its report.

use std::path::Path;

use reports::data::capacity::{CapacityBar, CapacityReport, LoadSample};
use studies::capacity::conclusions::{caveats, conclusions};
use studies::capacity::method::method;
use studies::capacity::wording::{amount, busiest};
use studies::capacity::{Capacity, DayCapacity, LoadPoint};

use super::capacity_table::{curve, table};
use crate::terminal::phrases;
use crate::terminal::screen::Screen;
use crate::terminal::table::Column::{Left, Right};
use crate::terminal::table::Table;

/// Returns the text for the terminal. `out` is the folder that has the report.
pub(super) fn text(found: &Capacity, out: Option<&Path>) -> String {
    let (head, rows) = table(found);
    let mut table = Table::new(2, &[Left(0), Right(0), Right(0), Left(0), Left(0)]);
    [head].into_iter().chain(rows).for_each(|row| table.row(row));
    let lines = |sentences: &[String]| {
        sentences.iter().map(|line| phrases::wrapped(line, "") + "\n").collect::<String>()
    };
    let method = method(found);
    let mut screen = Screen {
        answer: vec![lines(&conclusions(found))],
        evidence: vec![table.render(), curve(&found.curve), lines(&method)],
        caveats: caveats(found).sentences(),
        next: Vec::new(),
    };
    screen.suggest_report(out);
    screen.to_string()
}

pub(super) fn report(found: &Capacity) -> CapacityReport {
    let bar = |day: &DayCapacity| CapacityBar {
        name: day.name.clone(),
        label: amount(day),
        certain: day.certain(),
        interval: day
            .capacity
            .filter(|_| day.doubt().is_none())
            .map(|capacity| [day.low, capacity, day.high.unwrap_or(capacity)]),
        by_hand: busiest(day).map(|demand| demand.rate),
    };
    let sample = |point: &LoadPoint| LoadSample {
        load: point.load,
        latency_ms: [point.latency_ms_p50, point.latency_ms_p99],
        availability: point.availability,
    };
    let caveats = caveats(found).sentences().into_iter().map(|sentence| format!("Caveat: {sentence}"));
    let (head, cells) = table(found);
    CapacityReport {
        scenario: found.scenario.clone(),
        sentences: conclusions(found).into_iter().chain(caveats).chain(method(found)).collect(),
        load: found.load,
        bars: found.days.iter().map(bar).collect(),
        curve: found.curve.iter().map(sample).collect(),
        after_stall: found.stall.as_ref().and_then(|stall| stall.capacity),
        head,
        cells,
    }
}
