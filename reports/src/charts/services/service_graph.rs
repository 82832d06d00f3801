//! Draws the service call graph, with callers on the left and callees on the right. Colors show error rates, and arrow
//! labels show attempts per call.
//!
//! A box's color is the error rate of the service's replies. An arrow's color is the error rate that the caller saw. A
//! red box behind a pale arrow means that retries or fallbacks hid the errors.

use checks::metric::services::{EdgeStats, GraphStats, graph_stats, service_of};
use sim_core::records::Record;
use sim_core::types::number::{counted, whole};

use crate::data::Run;
use crate::draw::arrow::Arrow;
use crate::draw::canvas::{Canvas, Paint, Rect, Type};
use crate::draw::heading::{LegendEntry, draw_legend, heading, run_name};
use crate::draw::labels::LabelLayout;
use crate::draw::number::{percent, short};
use crate::draw::style::{ALARM, Color, INK, Layout, MARGIN, MUTED, SMALL, VERMILLION};
use crate::draw::text::fit;

/// Height of a service's box, in pixels.
const BOX: f64 = 66.0;
const ROW: f64 = 118.0;

/// A service's position in the graph layout.
struct ServiceBox<'a> {
    name: &'a str,
    layer: usize,
    rect: Rect,
}

/// Draws the service graph. Returns `None` for slides and phones, and if there are no calls between services.
#[must_use]
pub fn service_graph(run: &Run<'_>) -> Option<String> {
    let record = run.record;
    if run.layout != Layout::Page {
        // The graph has too much text for a narrow canvas.
        return None;
    }
    let figures = graph_stats(record)?;
    if figures.edges.is_empty() {
        return None;
    }
    let subtitle = "colour: error rate of the service's replies (box) and as seen by its caller (arrow); \
                ×: attempts per call, if above 1";
    let mut canvas = Canvas::new("service-graph", run.width());
    let top = heading(&mut canvas, "the services, coloured by errors", &run_name(record), subtitle) + 10.0;
    let words = ["none failed", "under 1%", "under 10%", "under 50%", "more"];
    let key = |(item, word): (usize, &&str)| LegendEntry {
        paint: Paint::solid(ERROR_COLORS[item].0).outlined(ERROR_COLORS[item].1, 1.4),
        word: (*word).to_string(),
    };
    let key_list: Vec<LegendEntry> = words.iter().enumerate().map(key).collect();
    let top = draw_legend(&mut canvas, MARGIN, top, &key_list) + 14.0;
    let (boxes, bottom) = layout(&figures, top, canvas.width());
    let mut taken = LabelLayout::default();
    boxes.iter().for_each(|item| taken.add(item.rect));
    let whole = Rect::new(MARGIN, top, canvas.width() - 2.0 * MARGIN, bottom - top);
    let arrows: Vec<(Arrow, &EdgeStats)> =
        figures.edges.iter().filter_map(|edge| Some((arrow(&boxes, edge)?, edge))).collect();
    for (arrow, edge) in &arrows {
        let (_, color) = ERROR_COLORS[error_class(edge.failed())];
        let tip = format!(
            "{}→{}: {} calls, {} attempts, {} failed",
            edge.from,
            edge.to,
            short(edge.calls as f64),
            short(edge.attempts as f64),
            percent(edge.failed())
        );
        let width = 1.6 + libm::log10((edge.calls.max(1)) as f64) * 0.5;
        canvas.with_tooltip(&tip, |canvas| arrow.draw(canvas, color, width, ""));
    }
    for item in &boxes {
        service(&mut canvas, item, &figures, record);
    }
    for (arrow, edge) in &arrows {
        label(&mut canvas, arrow, edge, &mut taken, &whole);
    }
    Some(canvas.finish(bottom + 14.0, &format!("The services of {}", run_name(record)), subtitle))
}

/// Fill and outline colors by error rate: none, under 1%, under 10%, under 50%, and higher.
const ERROR_COLORS: [(Color, Color); 5] = [
    (Color(0xe8eff5), Color(0x5b7a94)),
    (Color(0xfdf3d8), Color(0xb98a1e)),
    (Color(0xfbd9a8), Color(0xd07a00)),
    (Color(0xf6a97b), VERMILLION),
    (Color(0xe98a8a), ALARM),
];

fn error_class(share: f64) -> usize {
    match share {
        share if share <= 0.0 => 0,
        share if share < 0.01 => 1,
        share if share < 0.1 => 2,
        share if share < 0.5 => 3,
        _ => 4,
    }
}

/// Arranges services in columns, each to the right of its callers (except in cycles). Returns the boxes and the y
/// coordinate below them.
fn layout(figures: &GraphStats, top: f64, width: f64) -> (Vec<ServiceBox<'_>>, f64) {
    let mut names: Vec<&str> = figures.services.iter().map(|service| service.name.as_str()).collect();
    for name in figures.edges.iter().flat_map(|edge| [edge.from.as_str(), edge.to.as_str()]) {
        if !names.contains(&name) {
            names.push(name);
        }
    }
    let index = |name: &str| names.iter().position(|other| *other == name).unwrap_or(0);
    let edges: Vec<(usize, usize)> =
        figures.edges.iter().map(|edge| (index(&edge.from), index(&edge.to))).collect();
    let layers = layers(names.len(), &edges);
    let count = layers.iter().max().map_or(1, |last| last + 1);
    let column = (width - 2.0 * MARGIN) / count as f64;
    let wide = (column * 0.58).min(190.0);
    let deepest =
        (0..count).map(|layer| layers.iter().filter(|other| **other == layer).count()).max().unwrap_or(1);
    let height = ROW * deepest as f64;
    let mut middle = vec![0.0; names.len()];
    let mut boxes = Vec::new();
    for layer in 0..count {
        let mut here: Vec<usize> = (0..names.len()).filter(|i| layers[*i] == layer).collect();
        // Order services by the mean y position of their callers.
        let wanted = |i: usize| {
            let callers: Vec<f64> =
                edges.iter().filter(|e| e.1 == i && layers[e.0] < layer).map(|e| middle[e.0]).collect();
            callers.iter().sum::<f64>() / callers.len().max(1) as f64
        };
        here.sort_by(|a, b| wanted(*a).total_cmp(&wanted(*b)).then(a.cmp(b)));
        let step = height / here.len() as f64;
        let centres: Vec<f64> = (0..here.len()).map(|row| top + step * (row as f64 + 0.5)).collect();
        for (i, y) in here.into_iter().zip(centres) {
            middle[i] = y;
            let x = MARGIN + column * layer as f64 + (column - wide) / 2.0;
            boxes.push(ServiceBox { name: names[i], layer, rect: Rect::new(x, y - BOX / 2.0, wide, BOX) });
        }
    }
    (boxes, top + height)
}

/// Returns each node's layer: the length of the longest path from a root, ignoring edges that close a cycle.
fn layers(nodes: usize, edges: &[(usize, usize)]) -> Vec<usize> {
    fn visit(node: usize, edges: &[(usize, usize)], state: &mut [u8], forward: &mut Vec<(usize, usize)>) {
        state[node] = 1;
        for edge in edges.iter().filter(|edge| edge.0 == node) {
            if state[edge.1] != 1 {
                forward.push(*edge);
            }
            if state[edge.1] == 0 {
                visit(edge.1, edges, state, forward);
            }
        }
        state[node] = 2;
    }
    let (mut state, mut forward) = (vec![0; nodes], Vec::new());
    (0..nodes).for_each(|node| {
        if state[node] == 0 {
            visit(node, edges, &mut state, &mut forward);
        }
    });
    let mut layers = vec![0; nodes];
    for _ in 0..nodes {
        for (from, to) in &forward {
            layers[*to] = layers[*to].max(layers[*from] + 1);
        }
    }
    layers
}

fn arrow(boxes: &[ServiceBox<'_>], edge: &EdgeStats) -> Option<Arrow> {
    let find = |name: &str| boxes.iter().find(|node| node.name == name);
    let (from, to) = (find(&edge.from)?, find(&edge.to)?);
    let centre = |rect: &Rect| rect.y + rect.h / 2.0;
    if from.layer < to.layer {
        let (a, d) = ((from.rect.right(), centre(&from.rect)), (to.rect.x - 2.0, centre(&to.rect)));
        let pull = (d.0 - a.0) * 0.45;
        return Some(Arrow::Curve([a, (a.0 + pull, a.1), (d.0 - pull, d.1), d]));
    }
    // Route backward edges and self-calls below the boxes.
    let a = (from.rect.x + from.rect.w * 0.6, from.rect.bottom());
    let d = (to.rect.x + to.rect.w * 0.4, to.rect.bottom() + 2.0);
    let low = a.1.max(d.1) + 46.0;
    Some(Arrow::Curve([a, (a.0, low), (d.0, low), d]))
}

/// Classifies a graph node without service metrics: a topic if it reports consumer lag, otherwise a database.
fn kind(record: &Record, name: &str) -> &'static str {
    let lags = record.measures.get("lag").map_or(&[][..], Vec::as_slice);
    if lags.iter().any(|lag| service_of(record, lag.node) == name) { "topic" } else { "database" }
}

fn service(canvas: &mut Canvas, node: &ServiceBox<'_>, figures: &GraphStats, record: &Record) {
    let Rect { x, y, w, .. } = node.rect;
    let stats = figures.services.iter().find(|service| service.name == node.name);
    let share = stats.map_or(0.0, |service| service.errors as f64 / (service.requests as f64).max(1.0));
    let (fill, outline) = ERROR_COLORS[error_class(share)];
    let tip = stats.map_or_else(
        || format!("{}: a {}", node.name, kind(record, node.name)),
        |stats| {
            let [requests, errors, turned_away] =
                [stats.requests, stats.errors, stats.turned_away].map(i64::unsigned_abs);
            let (requests, errors) = (counted(requests, "request"), counted(errors, "error"));
            format!("{}: {requests}, {errors}, {} turned away", stats.name, whole(turned_away))
        },
    );
    canvas.with_tooltip(&tip, |canvas| {
        canvas.rounded_rect(node.rect, 7.0, &Paint::solid(fill).outlined(outline, 2.0))
    });
    let room = w - 10.0;
    let mut line = |y: f64, text: &str, look: Type| {
        let text = fit(text, SMALL.size, false, room);
        canvas.text(x + w / 2.0, y, &text, &look);
    };
    let name = match stats {
        Some(stats) if stats.instances > 1 => format!("{} ({})", node.name, stats.instances),
        _ => node.name.to_string(),
    };
    line(y + 21.0, &name, SMALL.color(INK).bold().middle());
    match stats {
        Some(stats) => {
            line(y + 40.0, &format!("{}/s", short(stats.rate)), SMALL.color(INK).middle());
            line(y + 58.0, &format!("{} failed", percent(share)), SMALL.color(INK).middle());
        }
        None => line(y + 40.0, kind(record, node.name), SMALL.color(INK).middle()),
    }
}

/// Labels an edge with its error rate, its rate of degraded replies and its attempts per call, omitting those that are
/// normal.
fn label(canvas: &mut Canvas, arrow: &Arrow, edge: &EdgeStats, taken: &mut LabelLayout, whole: &Rect) {
    let mut words = Vec::new();
    if edge.failures > 0 {
        words.push(format!("{} failed", percent(edge.failed())));
    }
    if edge.lesser > 0 {
        words.push(format!("{} degraded", percent(edge.lesser as f64 / edge.calls.max(1) as f64)));
    }
    if edge.amplification() > 1.005 {
        words.push(format!("×{:.2}", edge.amplification()));
    }
    let look = SMALL.color(if edge.failures > 0 { INK } else { MUTED }).halo().middle();
    for (line, word) in words.iter().enumerate() {
        // Prefer the first label above the arrow and the others below it.
        let down = line.saturating_sub(1) as f64 * 17.0;
        let spots: Vec<(f64, f64, Type)> = [0.5, 0.4, 0.6, 0.3, 0.7]
            .iter()
            .flat_map(|t| {
                let (x, y) = arrow.at(*t);
                let (above, below) = ((x, y - 9.0, look), (x, y + 19.0 + down, look));
                if line == 0 { [above, below] } else { [below, above] }
            })
            .collect();
        if let Some((x, y, look)) = taken.place(word, &spots, whole) {
            canvas.text(x, y, word, &look);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{error_class, layers};

    #[test]
    fn a_service_stands_right_of_its_callers() {
        assert_eq!(layers(4, &[(0, 1), (1, 2), (0, 2), (2, 3)]), [0, 1, 2, 3]);
        // Layering terminates on a graph with cycles.
        assert_eq!(layers(3, &[(0, 1), (1, 2), (2, 1), (2, 2)]), [0, 1, 2]);
    }

    #[test]
    fn classes_of_errors() {
        assert_eq!([0.0, 0.005, 0.05, 0.3, 0.9].map(error_class), [0, 1, 2, 3, 4]);
    }
}
