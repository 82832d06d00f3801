//! Heat map of how a rumor or updates spread. Each row is a node or group of nodes, and is darker the more it has
//! received. The curve below shows the same fraction for the whole cluster.
//!
//! For a single rumor, a node has received it or not. For many updates, the shade is the fraction of recent updates
//! that the node has received. An update counts as recent for a fifth of the run's length, so old updates cannot hide
//! current gaps.

use std::collections::{BTreeMap, BTreeSet};

use checks::metric::gossip::{HEARD, first_hearings};
use sim_core::records::{ProcessEvent, Record};

use crate::charts::frames::fault_strip::FaultStrip;
use crate::charts::frames::heat_rows::{
    COLUMNS, Cell, Groups, LEFT, Row, column_from, draw, has_down, height, legend, middle_ns, title,
};
use crate::data::Run;
use crate::data::lanes::end_ns;
use crate::draw::axis::Axis;
use crate::draw::canvas::{Canvas, Rect};
use crate::draw::chart::{Chart, Stroke};
use crate::draw::heading::{heading, run_name};
use crate::draw::number::{duration, percent, whole};
use crate::draw::style::{BLUE, MARGIN};

/// Height of the infection curve, in pixels.
const CURVE_HEIGHT: f64 = 150.0;

/// The interval during which one item (a rumor or update) counts as received by `node`.
struct Receipt {
    node: usize,
    from: u64,
    until: u64,
}

/// The items being spread (a rumor or updates), and when each node received them.
struct Spread {
    known: Vec<Receipt>,
    /// For each item, the interval in which nodes are expected to have it: the whole run for a rumor, or the time in
    /// which an update counts as recent.
    items: Vec<(u64, u64)>,
    end: u64,
    story: String,
    words: [&'static str; 3],
}

/// Draws the dissemination heat map. Returns `None` if the run spread no rumor or updates.
#[must_use]
pub fn dissemination(run: &Run<'_>) -> Option<String> {
    let record = run.record;
    let spread = if record.measures.contains_key(HEARD) { rumor(record)? } else { updates(record)? };
    let groups = Groups::of(record.node_count as usize);
    let (rows, all) = cells(record, groups, &spread);
    let mut canvas = Canvas::new("who-heard", run.width());
    let mut y = heading(&mut canvas, "who heard when", &run_name(record), &spread.story);
    y = legend(&mut canvas, y, spread.words, has_down(&rows));
    let width = canvas.width() - LEFT - MARGIN;
    let strip = FaultStrip::new(&record.faults, spread.end, width);
    let strip_top = y + 4.0;
    y += strip.height() + if strip.height() > 0.0 { 12.0 } else { 4.0 };
    let mut share = Axis::from_zero(1.0, 2, "of all nodes");
    share.ticks = [(0.0, "0%"), (0.5, "50%"), (1.0, "100%")].map(|(tick, text)| (tick, text.into())).into();
    let rect = Rect::new(LEFT, y, width, height(rows.len()));
    let mut chart = Chart { rect, x: Axis::time(spread.end, 10), y: share };
    draw(&mut canvas, &chart, &rows, y);
    strip.draw_background(&mut canvas, &chart, strip_top);
    strip.draw(&mut canvas, &chart, strip_top);
    y = rect.bottom() + 34.0;
    title(&mut canvas, LEFT, y - 10.0, "all nodes together");
    chart.rect = Rect::new(LEFT, y, width, CURVE_HEIGHT);
    chart.shade_faults(&mut canvas, &strip.spans());
    chart.grid(&mut canvas);
    for piece in all.split(|point| point.1.is_nan()) {
        chart.series(&mut canvas, piece.to_vec(), Stroke { color: BLUE, width: 2.4, dash: "" });
    }
    chart.y_axis(&mut canvas);
    let bottom = chart.x_axis(&mut canvas);
    Some(canvas.finish(bottom + 14.0, &format!("Who heard when in {}", run_name(record)), &spread.story))
}

fn rumor(record: &Record) -> Option<Spread> {
    let heard = first_hearings(record);
    let (first, last) = (heard.first()?.at.0, heard.last()?.at.0);
    let end = end_ns(record).min(last.saturating_add(last / 12 + 1));
    let nodes = u64::from(record.node_count);
    let after = |share: f64| {
        let index = (nodes as f64 * share).ceil().max(1.0) as usize - 1;
        heard.get(index).map_or_else(|| "never".into(), |at| duration((at.at.0 - first) as f64))
    };
    let never = nodes - heard.len() as u64;
    let rest = match never {
        0 => "nobody was left out".to_string(),
        _ => format!("{} never heard ({})", whole(never), percent(never as f64 / nodes as f64)),
    };
    let story = format!(
        "a rumor among {} nodes: half had heard after {}, 99% after {}, the last after {} · {rest}",
        whole(nodes),
        after(0.5),
        after(0.99),
        duration((last - first) as f64),
    );
    let known = |m: &sim_core::Measure| Receipt { node: m.node.index(), from: m.at.0, until: u64::MAX };
    Some(Spread {
        known: heard.iter().map(known).collect(),
        items: vec![(0, u64::MAX)],
        end,
        story,
        words: ["not heard", "half of the row has", "heard"],
    })
}

fn updates(record: &Record) -> Option<Spread> {
    let list = record.measures.get("applied")?;
    let end = end_ns(record);
    let lately = end / 5;
    let mut starts: BTreeMap<i64, u64> = BTreeMap::new();
    let (mut seen, mut known) = (BTreeSet::new(), Vec::new());
    for measure in list.iter().filter(|measure| seen.insert((measure.value, measure.node))) {
        let start = *starts.entry(measure.value).or_insert(measure.at.0);
        known.push(Receipt {
            node: measure.node.index(),
            from: measure.at.0,
            until: start.saturating_add(lately),
        });
    }
    known.retain(|known| known.from < known.until);
    let story = format!(
        "{} updates among {} nodes: which share of those made in the last {} each node has",
        whole(starts.len() as u64),
        whole(u64::from(record.node_count)),
        duration(lately as f64),
    );
    let there: Vec<_> = starts.values().map(|start| (*start, start.saturating_add(lately))).collect();
    Some(Spread { known, items: there, end, story, words: ["has none", "half", "has all"] })
}

/// Returns the heat map rows and the cluster-wide curve, sampled at the center of each column.
fn cells(record: &Record, groups: Groups, spread: &Spread) -> (Vec<Row>, Vec<(f64, f64)>) {
    let mut there = vec![0_i64; COLUMNS + 1];
    for (from, until) in &spread.items {
        there[column_from(*from, spread.end)] += 1;
        there[column_from(*until, spread.end)] -= 1;
    }
    let mut counts = vec![vec![0_i64; COLUMNS + 1]; groups.rows()];
    for known in &spread.known {
        let Some(row) = counts.get_mut(known.node / groups.size) else { continue };
        row[column_from(known.from, spread.end)] += 1;
        row[column_from(known.until, spread.end)] -= 1;
    }
    let sum = |changes: &[i64]| -> Vec<i64> {
        let mut now = 0;
        let add = |change: &i64| {
            now += change;
            now
        };
        changes.iter().take(COLUMNS).map(add).collect::<Vec<_>>()
    };
    let there = sum(&there);
    let counts: Vec<Vec<i64>> = counts.iter().map(|row| sum(row)).collect();
    let share =
        |count: i64, column: usize, nodes: usize| count as f64 / (there[column] * nodes as i64) as f64;
    let rows = counts.iter().enumerate().map(|(index, row)| {
        let cell = |column: usize| match there[column] {
            0 => Cell::Nothing,
            _ => Cell::Share(share(row[column], column, groups.in_row(index))),
        };
        Row { label: groups.label(record, index), cells: (0..COLUMNS).map(cell).collect() }
    });
    let mut rows: Vec<Row> = rows.collect();
    if groups.size == 1 {
        mark_down(record, &mut rows, spread.end);
    }
    let all = (0..COLUMNS).map(|column| {
        let sum: i64 = counts.iter().map(|row| row[column]).sum();
        let at = middle_ns(column, spread.end) as f64;
        (at, if there[column] == 0 { f64::NAN } else { share(sum, column, groups.nodes) })
    });
    (rows, all.collect::<Vec<_>>())
}

/// Sets cells to `Cell::Down` for the intervals in which their node was down.
fn mark_down(record: &Record, rows: &mut [Row], end: u64) {
    let mut since: BTreeMap<usize, u64> = BTreeMap::new();
    let mut fill = |node: usize, from: u64, to: u64| {
        if let Some(row) = rows.get_mut(node) {
            let (from, to) = (column_from(from, end), column_from(to, end));
            row.cells[from..to.max(from)].fill(Cell::Down);
        }
    };
    for change in record.lives.iter().filter(|change| !change.node.is_client()) {
        let node = change.node.index();
        match change.life {
            ProcessEvent::Crashed | ProcessEvent::Halted => {
                since.entry(node).or_insert(change.at.0);
            }
            ProcessEvent::Up => {
                if let Some(from) = since.remove(&node) {
                    fill(node, from, change.at.0);
                }
            }
            ProcessEvent::Paused | ProcessEvent::Resumed => {}
        }
    }
    for (node, from) in since {
        fill(node, from, u64::MAX);
    }
}
