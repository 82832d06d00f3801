//! Heat map of how a rumor or updates spread: a row per node or group of nodes, darker as it receives more. The
//! cluster-wide infection curve is drawn below.
//!
//! For a single rumor, a node has received it or not. For many updates, the shade is the fraction received of recent
//! updates (made within a fifth of the run's length). Old updates therefore cannot hide current gaps.

use checks::metrics::gossip::{HEARD, first_hearings};
use sim_core::lists::CollectVec as _;
use sim_core::record::{Life, Record};
use sim_core::sorted::{SortedMap, SortedSet};

use crate::axis::Axis;
use crate::canvas::{Canvas, Rect};
use crate::chart::{Chart, Stroke};
use crate::faults::Strip;
use crate::heading::{heading, run_name};
use crate::input::Run;
use crate::lanes::end_ns;
use crate::number::{duration, percent, whole};
use crate::plots::heat_rows::{
    COLUMNS, Cell, Groups, LEFT, Row, column_from, draw, has_down, height, key, middle_ns, title,
};
use crate::style::{BLUE, MARGIN};

/// Height of the infection curve, in pixels.
const CURVE: f64 = 150.0;

/// The interval during which one item (a rumor or update) counts as received by `node`.
struct Known {
    node: usize,
    from: u64,
    until: u64,
}

/// The items being spread (a rumor or updates), and when each node received them.
struct News {
    known: Vec<Known>,
    /// For each item, the interval during which it counts toward the total.
    there: Vec<(u64, u64)>,
    end: u64,
    story: String,
    words: [&'static str; 3],
}

/// Draws the dissemination heat map. Returns `None` if the run spread no rumor or updates.
#[must_use]
pub fn who_heard(run: &Run<'_>) -> Option<String> {
    let record = run.record;
    let news = if record.measures.contains_key(HEARD) { rumor(record)? } else { updates(record)? };
    let groups = Groups::of(record.node_count as usize);
    let (rows, all) = cells(record, groups, &news);
    let mut canvas = Canvas::new("who-heard", run.width());
    let mut y = heading(&mut canvas, "who heard when", &run_name(record), &news.story);
    y = key(&mut canvas, y, news.words, has_down(&rows));
    let width = canvas.width() - LEFT - MARGIN;
    let strip = Strip::of(record, news.end, width);
    let strip_top = y + 4.0;
    y += strip.height() + if strip.height() > 0.0 { 12.0 } else { 4.0 };
    let mut share = Axis::from_zero(1.0, 2, "of all nodes");
    share.ticks = [(0.0, "0%"), (0.5, "50%"), (1.0, "100%")].map(|(tick, text)| (tick, text.into())).into();
    let rect = Rect::new(LEFT, y, width, height(rows.len()));
    let mut chart = Chart { rect, x: Axis::time(news.end, 10), y: share };
    draw(&mut canvas, &chart, &rows, y);
    strip.ground(&mut canvas, &chart, strip_top);
    strip.draw(&mut canvas, &chart, strip_top);
    y = rect.bottom() + 34.0;
    title(&mut canvas, LEFT, y - 10.0, "all nodes together");
    chart.rect = Rect::new(LEFT, y, width, CURVE);
    chart.shade_faults(&mut canvas, &strip.spans());
    chart.grid(&mut canvas);
    for piece in all.split(|point| point.1.is_nan()) {
        chart.series(&mut canvas, piece.to_vec(), Stroke { color: BLUE, width: 2.4, dash: "" });
    }
    chart.y_axis(&mut canvas);
    let bottom = chart.x_axis(&mut canvas);
    Some(canvas.finish(bottom + 14.0, &format!("Who heard when in {}", run_name(record)), &news.story))
}

fn rumor(record: &Record) -> Option<News> {
    let heard = first_hearings(record);
    let (first, last) = (heard.first()?.at.0, heard.last()?.at.0);
    let end = end_ns(record).min(last.saturating_add(last / 12 + 1));
    let nodes = u64::from(record.node_count);
    let after = |share: f64| {
        let place = (nodes as f64 * share).ceil().max(1.0) as usize - 1;
        heard.get(place).map_or_else(|| "never".into(), |at| duration((at.at.0 - first) as f64))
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
    let known = |m: &sim_core::record::Measure| Known { node: m.node.index(), from: m.at.0, until: u64::MAX };
    Some(News {
        known: heard.iter().map(known).collect_vec(),
        there: vec![(0, u64::MAX)],
        end,
        story,
        words: ["not heard", "half of the row has", "heard"],
    })
}

fn updates(record: &Record) -> Option<News> {
    let list = record.measures.get("applied")?;
    let end = end_ns(record);
    let lately = end / 5;
    let mut starts: SortedMap<i64, u64> = SortedMap::new();
    let (mut seen, mut known) = (SortedSet::new(), Vec::new());
    for measure in list.iter().filter(|measure| seen.insert((measure.value, measure.node))) {
        let start = *starts.entry(measure.value).or_insert(measure.at.0);
        known.push(Known {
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
    let there = starts.values().map(|start| (*start, start.saturating_add(lately))).collect_vec();
    Some(News { known, there, end, story, words: ["has none", "half", "has all"] })
}

/// Returns the heat map rows and the cluster-wide curve, sampled at the center of each column.
fn cells(record: &Record, groups: Groups, news: &News) -> (Vec<Row>, Vec<(f64, f64)>) {
    let mut there = vec![0_i64; COLUMNS + 1];
    for (from, until) in &news.there {
        there[column_from(*from, news.end)] += 1;
        there[column_from(*until, news.end)] -= 1;
    }
    let mut counts = vec![vec![0_i64; COLUMNS + 1]; groups.rows()];
    for known in &news.known {
        let Some(row) = counts.get_mut(known.node / groups.size) else { continue };
        row[column_from(known.from, news.end)] += 1;
        row[column_from(known.until, news.end)] -= 1;
    }
    let sum = |changes: &[i64]| -> Vec<i64> {
        let mut now = 0;
        let add = |change: &i64| {
            now += change;
            now
        };
        changes.iter().take(COLUMNS).map(add).collect_vec()
    };
    let there = sum(&there);
    let counts: Vec<Vec<i64>> = counts.iter().map(|row| sum(row)).collect_vec();
    let share =
        |count: i64, column: usize, nodes: usize| count as f64 / (there[column] * nodes as i64) as f64;
    let rows = counts.iter().enumerate().map(|(place, row)| {
        let cell = |column: usize| match there[column] {
            0 => Cell::Nothing,
            _ => Cell::Share(share(row[column], column, groups.in_row(place))),
        };
        Row { label: groups.label(record, place), cells: (0..COLUMNS).map(cell).collect_vec() }
    });
    let mut rows: Vec<Row> = rows.collect_vec();
    if groups.size == 1 {
        mark_down(record, &mut rows, news.end);
    }
    let all = (0..COLUMNS).map(|column| {
        let sum: i64 = counts.iter().map(|row| row[column]).sum();
        let at = middle_ns(column, news.end) as f64;
        (at, if there[column] == 0 { f64::NAN } else { share(sum, column, groups.nodes) })
    });
    (rows, all.collect_vec())
}

/// Sets cells to `Cell::Down` for the intervals in which their node was down.
fn mark_down(record: &Record, rows: &mut [Row], end: u64) {
    let mut since: SortedMap<usize, u64> = SortedMap::new();
    let mut fill = |node: usize, from: u64, to: u64| {
        if let Some(row) = rows.get_mut(node) {
            let (from, to) = (column_from(from, end), column_from(to, end));
            row.cells[from..to.max(from)].fill(Cell::Down);
        }
    };
    for change in record.lives.iter().filter(|change| !change.node.is_client()) {
        let node = change.node.index();
        match change.life {
            Life::Crashed | Life::Halted => {
                since.entry(node).or_insert(change.at.0);
            }
            Life::Up => {
                if let Some(from) = since.remove(&node) {
                    fill(node, from, change.at.0);
                }
            }
            Life::Paused | Life::Resumed => {}
        }
    }
    for (node, from) in since {
        fill(node, from, u64::MAX);
    }
}
