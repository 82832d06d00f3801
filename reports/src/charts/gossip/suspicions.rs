//! Heat maps of failure detection. The first has a row per suspected member, darker as more of the nodes that monitor
//! it suspect it. The second has a row per other node, which shows whether that node trusts the first node to crash,
//! suspects it, or has declared it dead.

use std::collections::{BTreeMap, BTreeSet};

use checks::metric::gossip::detection::{Suspicion, suspicions};
use sim_core::records::{ProcessEvent, Record};

use crate::charts::frames::fault_strip::FaultStrip;
use crate::charts::frames::heat_rows::{
    COLUMNS, Cell, Groups, LEFT, ROWS_MAX, Row, column_from, draw, height, legend, name, title,
};
use crate::data::Run;
use crate::data::lanes::end_ns;
use crate::draw::axis::Axis;
use crate::draw::canvas::{Canvas, Rect};
use crate::draw::chart::Chart;
use crate::draw::heading::{heading, run_name};
use crate::draw::number::{duration, instant, whole};
use crate::draw::style::MARGIN;

/// Draws the suspicion heat maps. Returns `None` if the run has no failure detector or no suspicions.
#[must_use]
pub fn suspicions_over_time(run: &Run<'_>) -> Option<String> {
    let record = run.record;
    let watchers = watchers(record)?;
    let all = suspicions(record);
    if all.is_empty() {
        return None;
    }
    let end = end_ns(record);
    let about = suspect_rows(record, &all, &watchers, end);
    let detection = crash_detection(record, &all, end);
    let story = subtitle(record, &all, detection.as_ref());
    let mut canvas = Canvas::new("suspicions", run.width());
    let mut y = heading(&mut canvas, "suspicions", &run_name(record), &story);
    let width = canvas.width() - LEFT - MARGIN;
    let strip = FaultStrip::new(&record.faults, end, width);
    let strip_top = y + 4.0;
    y += strip.height() + 38.0;
    let mut chart = Chart {
        rect: Rect::new(LEFT, y, width, height(about.len())),
        x: Axis::time(end, 10),
        y: Axis::from_zero(1.0, 1, ""),
    };
    let words = ["trusted by all who watch", "suspected by half", "by all"];
    title(&mut canvas, LEFT, y - 10.0, "who is suspected, or given up");
    draw(&mut canvas, &chart, &about, y);
    y = legend(&mut canvas, y + height(about.len()) + 6.0, words, false);
    if let Some(detection) = &detection {
        y += 34.0;
        title(&mut canvas, LEFT, y - 10.0, &format!("who knows that {} crashed", detection.crashed_node));
        draw(&mut canvas, &chart, &detection.rows, y);
        y = legend(
            &mut canvas,
            y + height(detection.rows.len()) + 6.0,
            ["trusts", "suspects", "declared it dead"],
            false,
        );
    }
    strip.draw_background(&mut canvas, &chart, strip_top);
    strip.draw(&mut canvas, &chart, strip_top);
    chart.rect.h = y - chart.rect.y;
    let bottom = chart.x_axis(&mut canvas);
    Some(canvas.finish(bottom + 14.0, &format!("Suspicions in {}", run_name(record)), &story))
}

/// Returns the number of nodes that monitor each node, or `None` if the run has no `watches` measure.
fn watchers(record: &Record) -> Option<BTreeMap<i64, usize>> {
    let mut by: BTreeMap<i64, BTreeSet<u32>> = BTreeMap::new();
    for watch in record.measures.get("watches")? {
        by.entry(watch.value).or_default().insert(watch.node.raw());
    }
    Some(by.into_iter().map(|(of, by)| (of, by.len())).collect())
}

/// Returns a heat map row for each suspected member, or for each group of nodes if there are more than `ROWS_MAX`.
fn suspect_rows(record: &Record, all: &[Suspicion], watchers: &BTreeMap<i64, usize>, end: u64) -> Vec<Row> {
    let subjects: BTreeSet<i64> = all.iter().map(|suspicion| suspicion.of).collect();
    let single = subjects.len() <= ROWS_MAX;
    let groups = Groups::of(record.node_count as usize);
    let everyone = watchers.get(&-1).copied().unwrap_or(0);
    let of = |node: i64| match everyone {
        0 => watchers.get(&node).copied().unwrap_or(1),
        all => all.saturating_sub(1).max(1),
    } as f64;
    let mut rows: BTreeMap<i64, (f64, Vec<f64>)> = BTreeMap::new();
    let row = |node: i64| if single { node } else { node / groups.size as i64 };
    if single {
        rows.extend(subjects.iter().map(|node| (*node, (of(*node), vec![0.0; COLUMNS]))));
    } else {
        for node in 0..i64::from(record.node_count) {
            rows.entry(row(node)).or_insert_with(|| (0.0, vec![0.0; COLUMNS])).0 += of(node);
        }
    }
    let wide = end as f64 / COLUMNS as f64;
    for suspicion in all {
        let Some((_, cells)) = rows.get_mut(&row(suspicion.of)) else { continue };
        let (from, until) = (suspicion.from.0 as f64 / wide, suspicion.until.0.min(end) as f64 / wide);
        let last = (until.ceil() as usize).min(COLUMNS);
        for (column, cell) in cells.iter_mut().enumerate().take(last).skip(from as usize) {
            *cell += (until.min(column as f64 + 1.0) - from.max(column as f64)).max(0.0);
        }
    }
    let finish = |(key, (watchers, cells)): (i64, (f64, Vec<f64>))| Row {
        label: if single { name(record, key as usize) } else { groups.label(record, key as usize) },
        // Compensate for floating-point error, which leaves a fully covered column just below 1.
        cells: cells.iter().map(|sum| Cell::Share((sum / watchers * (1.0 + 1e-9)).min(1.0))).collect(),
    };
    rows.into_iter().map(finish).collect()
}

/// How the other nodes detected the run's first crash.
struct CrashDetection {
    crashed_node: String,
    crashed: u64,
    first: u64,
    last: u64,
    rows: Vec<Row>,
}

fn crash_detection(record: &Record, all: &[Suspicion], end: u64) -> Option<CrashDetection> {
    let declared = record.measures.get("declared_dead")?;
    let crash = record.lives.iter().find(|change| change.life == ProcessEvent::Crashed)?;
    let node = i64::from(crash.node.raw());
    let back = |change: &&sim_core::records::ProcessChange| {
        change.node == crash.node && change.at > crash.at && change.life == ProcessEvent::Up
    };
    let until = record.lives.iter().find(back).map_or(end, |change| change.at.0);
    let nodes = record.node_count as usize;
    // A cell is 0.5 once its row's node suspects the crashed node, and 1 once it declares the crashed node dead. The
    // crashed node has no row.
    let others: Vec<usize> = (0..nodes).filter(|other| *other as i64 != node).collect();
    let groups = Groups::of(others.len());
    let mut known = vec![vec![0.0; COLUMNS]; nodes];
    let mut raise = |by: usize, from: u64, to: u64, level: f64| {
        let (from, to) = (column_from(from, end), column_from(to.min(end), end));
        for cell in known[by][..to].iter_mut().skip(from) {
            *cell = f64::max(*cell, level);
        }
    };
    for suspicion in all.iter().filter(|s| s.of == node && s.from >= crash.at && s.from.0 < until) {
        raise(suspicion.by as usize, suspicion.from.0, suspicion.until.0.min(until), 0.5);
    }
    let dead: Vec<_> =
        declared.iter().filter(|m| m.value == node && (crash.at.0..until).contains(&m.at.0)).collect();
    for measure in &dead {
        raise(measure.node.index(), measure.at.0, until, 1.0);
    }
    let rows = others.chunks(groups.size).map(|group| {
        let mean =
            |column: usize| group.iter().map(|node| known[*node][column]).sum::<f64>() / group.len() as f64;
        let label = name(record, group[0]);
        let label = if group.len() > 1 { format!("{label} …") } else { label };
        Row { label, cells: (0..COLUMNS).map(|column| Cell::Share(mean(column))).collect() }
    });
    Some(CrashDetection {
        crashed_node: name(record, node as usize),
        crashed: crash.at.0,
        first: dead.first()?.at.0,
        last: dead.last()?.at.0,
        rows: rows.collect(),
    })
}

fn subtitle(record: &Record, all: &[Suspicion], detection: Option<&CrashDetection>) -> String {
    let by: BTreeSet<u32> = all.iter().map(|suspicion| suspicion.by).collect();
    let of: BTreeSet<i64> = all.iter().map(|suspicion| suspicion.of).collect();
    let mut story = format!(
        "{} suspicions by {} of {} nodes, about {}",
        whole(all.len() as u64),
        whole(by.len() as u64),
        whole(u64::from(record.node_count)),
        whole(of.len() as u64)
    );
    if let Some(detection) = detection {
        story.push_str(&format!(
            " · {} crashed at {}, declared dead after {} by the first, {} by the last",
            detection.crashed_node,
            instant(detection.crashed, end_ns(record)),
            duration((detection.first - detection.crashed) as f64),
            duration((detection.last - detection.crashed) as f64)
        ));
    }
    story
}
