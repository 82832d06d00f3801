//! The result of `capacity` as text for the terminal, and as the input of its report.

use std::path::Path;

use reports::data::capacity::{CapacityBar, CapacityReport, LoadSample};
use studies::capacity::conclusions::{caveats, conclusions};
use studies::capacity::method::method;
use studies::capacity::wording::{amount, busiest};
use studies::capacity::{Capacity, DayCapacity, LoadPoint};

use super::capacity_table::{curve, table};
use crate::terminal::block::Block;
use crate::terminal::phrases;
use crate::terminal::screen::Screen;

pub(super) fn screen(found: &Capacity) -> Screen {
    let method = method(found).iter().map(|text| Block::paragraph("", text)).collect();
    Screen {
        answer: conclusions(found),
        evidence: vec![table(found).into(), curve(&found.curve), method],
        caveats: caveats(found).sentences(),
        next: Vec::new(),
    }
}

/// Returns the text for the terminal. `out` is the folder that has the report.
pub(super) fn text(found: &Capacity, out: Option<&Path>) -> String {
    let mut screen = screen(found);
    screen.answer = screen.answer.iter().map(|sentence| phrases::wrapped(sentence, "")).collect();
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
    CapacityReport {
        scenario: found.scenario.clone(),
        headline: conclusions(found).into_iter().next().unwrap_or_default(),
        load: found.load,
        bars: found.days.iter().map(bar).collect(),
        curve: found.curve.iter().map(sample).collect(),
        after_stall: found.stall.as_ref().and_then(|stall| stall.capacity),
    }
}
