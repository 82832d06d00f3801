//! The tables of `capacity`.

use sim_core::types::number::{duration, milliseconds, percent_trimmed, short, trimmed};
use studies::capacity::wording::{amount, busiest, rate, resource};
use studies::capacity::{Capacity, DayCapacity, Demand, LoadPoint};

use crate::terminal::block::Block;
use crate::terminal::table::Column::{Left, Right};
use crate::terminal::table::Table;

fn calculation(Demand { units, seconds, rate: most, .. }: &Demand) -> String {
    format!("{} ÷ {} = {}", trimmed(*units, 2), duration(1e9 * seconds), rate(*most))
}

pub(super) fn table(found: &Capacity) -> Table {
    let interval = if found.seeds < 6 { "rough interval" } else { "95% interval" };
    let row = |day: &DayCapacity| {
        let demand = busiest(day);
        let mark = if day.bottleneck.is_some() && day.doubt().is_none() { "" } else { "?" };
        [
            day.name.clone(),
            amount(day),
            day.high
                .filter(|high| *high > 0.0 && day.doubt().is_none())
                .map_or("–".into(), |high| format!("{} to {}", short(day.low), short(high))),
            demand.map_or("–".into(), |demand| format!("{}{mark}", resource(demand))),
            demand.map_or("–".into(), calculation),
        ]
    };
    let mut table = Table::new(2, &[Left(0), Right(0), Right(0), Left(0), Left(0)]);
    table.head(["", "capacity", interval, "bottleneck", "by hand"]);
    found.days.iter().for_each(|day| table.row(row(day)));
    table
}

/// Formats the latency and the availability over the load.
pub(super) fn curve(points: &[LoadPoint]) -> Block {
    if points.is_empty() {
        return Block::default();
    }
    let time = |ms: Option<f64>| ms.map_or("–".into(), milliseconds);
    let mut table = Table::new(2, &[Left(0), Right(0)]);
    let mut row = |name: &str, cell: &dyn Fn(&LoadPoint) -> String| {
        table.row([name.to_string()].into_iter().chain(points.iter().map(cell)))
    };
    row("healthy, at", &|point| rate(point.load));
    row("median", &|point| time(point.latency_ms_p50));
    row("p99", &|point| time(point.latency_ms_p99));
    row("availability", &|point| percent_trimmed(point.availability, 2));
    table.into()
}
