//! Draws the timeline: a lane per node showing its role and term, with faults above, operations below, and violations
//! as vertical lines.
//!
//! In large clusters only the busiest nodes get lanes, and a stacked chart counts all nodes by role.

use checks::metric::availability::in_flight::outcomes;
use sim_core::faults::FaultKind;
use sim_core::records::terminology::Roles;
use sim_core::types::number::counted;

use crate::charts::frames::fault_strip::{FaultStrip, IsolatedNodes, fault_end_ns, isolated_nodes};
use crate::charts::frames::lanes::{LanePainter, isolated_swatch, paused_swatch, role_key};
use crate::charts::frames::operation_strip::operation_strip;
use crate::charts::frames::violations::{Marker, draw_labels, draw_lines, layout_markers};
use crate::charts::role_counts::draw_role_counts;
use crate::data::Run;
use crate::data::lanes::{Lane, Lanes, ProcessState, Segment, end_ns};
use crate::draw::canvas::{Canvas, Paint, Rect};
use crate::draw::chart::Chart;
use crate::draw::heading::{LegendEntry, draw_legend, heading, run_name};
use crate::draw::number::whole;
use crate::draw::style::{CUT_OFF, LABEL, LANE_BG, Layout, MARGIN, MUTED, SMALL, UNDER_FAULT};
use crate::draw::text::{fit, fit_node};

/// Maximum cluster size at which every node gets a lane.
const LANES_MAX: usize = 25;
/// Number of lanes shown for clusters larger than `LANES_MAX`.
const LARGE_CLUSTER_LANES: usize = 9;
/// X coordinate at which the time axis starts.
const LEFT: f64 = 156.0;

/// Draws the timeline of a run.
#[must_use]
pub fn timeline(run: &Run<'_>) -> String {
    let record = run.record;
    let (lanes, roles) = (Lanes::new(record), Roles::of(record));
    let mut canvas = Canvas::new(&format!("timeline{}", run.id), run.width());
    let description = summary(run, &lanes, &roles);
    let subtitle = if run.layout == Layout::Slide {
        crate::data::summary::story(run, None).sentence
    } else {
        description.clone()
    };
    let mut y = heading(&mut canvas, "timeline", &run_name(record), &subtitle);
    y = draw_legend(&mut canvas, MARGIN, y, &legend(run, &lanes, &roles)) + 4.0;
    let mut chart = Chart {
        rect: Rect::new(LEFT, y, canvas.width() - LEFT - MARGIN, 0.0),
        x: crate::draw::axis::Axis::time(lanes.end_ns, 10),
        y: crate::draw::axis::Axis::from_zero(1.0, 1, ""),
    };
    let notices = layout_markers(run, &chart);
    let notice_top = y;
    y += Marker::height(&notices);
    let cuts = isolated_nodes(record, lanes.end_ns);
    let strip = FaultStrip::new(&record.faults, lanes.end_ns, chart.rect.w);
    let strip_top = y;
    y += strip.height() + if strip.height() > 0.0 { 6.0 } else { 0.0 };
    let lanes_top = y;
    let (shown, above) = select_lanes(&lanes, &roles);
    let lane_h = lane_height(shown.len());
    y += shown.len() as f64 * lane_h + 6.0;
    let crowded = lanes.lanes.len() > LANES_MAX;
    let crowd_rect = Rect::new(LEFT, y + 26.0, chart.rect.w, 150.0);
    y += if crowded { 190.0 } else { 0.0 };
    let operations_top = y + 6.0;
    chart.rect = Rect::new(LEFT, strip_top, chart.rect.w, operations_top - strip_top);
    let avoid: Vec<_> = notices.iter().map(Marker::x).collect();
    let paint =
        LanePainter { lanes: &lanes, roles: &roles, chart: &chart, word: roles.epoch().word(), avoid };
    let placed: Vec<(&Lane, Rect)> = shown
        .iter()
        .enumerate()
        .map(|(row, index)| {
            let rect = Rect::new(LEFT, lanes_top + row as f64 * lane_h, chart.rect.w, lane_h - 6.0);
            lane_background(&mut canvas, run, &paint, &cuts, *index, rect);
            (&lanes.lanes[*index], rect)
        })
        .collect();
    if crowded {
        draw_role_counts(&mut canvas, (&lanes, &roles), (&strip.spans(), &cuts), crowd_rect, above);
    }
    // Omit the operation strip if the run has no clients and no operations.
    let asked = !record.clients.is_empty() || !record.history.entries.is_empty();
    let bottom =
        if asked { operation_strip(&mut canvas, record, &chart, operations_top) } else { operations_top };
    fault_boundaries(&mut canvas, run, &chart, lanes_top, bottom);
    strip.draw_background(&mut canvas, &chart, strip_top);
    paint_lanes(&mut canvas, &paint, &placed, |canvas| draw_lines(canvas, &notices, notice_top, bottom));
    strip.draw(&mut canvas, &chart, strip_top);
    draw_labels(&mut canvas, &notices, notice_top);
    chart.rect.h = bottom - strip_top;
    y = chart.x_axis(&mut canvas);
    canvas.finish(y + 14.0, &format!("Timeline of {}", run_name(record)), &description)
}

fn lane_height(lanes: usize) -> f64 {
    match lanes {
        0..=9 => 46.0,
        10..=15 => 38.0,
        _ => 32.0,
    }
}

/// Selects the nodes that get a lane, and returns them with a caption that describes the selection. In a large cluster,
/// prefers leaders, then nodes whose role or state changed most often, then low indexes. Selects none if no node in a
/// large cluster changed.
fn select_lanes(lanes: &Lanes, roles: &Roles) -> (Vec<usize>, &'static str) {
    let mut order: Vec<usize> = (0..lanes.lanes.len()).collect();
    if order.len() > LANES_MAX {
        let mut changes: Vec<(bool, usize)> =
            lanes.lanes.iter().map(|lane| (false, lane.segments.len())).collect();
        for (node, _) in lanes.elections_won(roles) {
            changes[node].0 = true;
        }
        let busiest = changes.iter().max().copied().unwrap_or_default();
        if busiest.1 <= 1 {
            return (Vec::new(), "");
        }
        let alike = changes.iter().filter(|change| **change == busiest).count() > LARGE_CLUSTER_LANES;
        order.sort_by_key(|node| (std::cmp::Reverse(changes[*node]), *node));
        order.truncate(LARGE_CLUSTER_LANES);
        order.sort_unstable();
        return (order, if alike { " (the first of them above)" } else { " (the busiest above)" });
    }
    (order, "")
}

/// Draws bars, then the vertical lines (`across`), then markers and labels, so that no line covers a label.
fn paint_lanes(
    canvas: &mut Canvas,
    paint: &LanePainter<'_>,
    placed: &[(&Lane, Rect)],
    across: impl FnOnce(&mut Canvas),
) {
    let segments: Vec<Vec<Segment>> = placed.iter().map(|(lane, _)| paint.segments(lane)).collect();
    for ((lane, rect), segments) in placed.iter().zip(&segments) {
        paint.bars(canvas, lane, segments, *rect);
    }
    across(canvas);
    for ((_, rect), segments) in placed.iter().zip(&segments) {
        paint.marks(canvas, segments, *rect);
        paint.labels(canvas, segments, *rect);
    }
}

/// Draws a lane's name and background, shading the intervals in which faults affected the node.
fn lane_background(
    canvas: &mut Canvas,
    run: &Run<'_>,
    paint: &LanePainter<'_>,
    cuts: &[IsolatedNodes],
    index: usize,
    rect: Rect,
) {
    let lane = &paint.lanes.lanes[index];
    let room = LEFT - MARGIN - 10.0;
    let name = fit_node(&lane.name, LABEL.size, true, room);
    let with_place = !lane.place.is_empty() && rect.h >= 38.0;
    let baseline = rect.y + rect.h / 2.0 + if with_place { -2.0 } else { 5.5 };
    canvas.text(rect.x - 8.0, baseline, &name, &LABEL.bold().end());
    if with_place {
        let location = fit(&lane.place, SMALL.size, false, room);
        canvas.text(rect.x - 8.0, baseline + 16.0, &location, &SMALL.color(MUTED).end());
    }
    canvas.rect(rect, &Paint::solid(LANE_BG));
    let end = paint.lanes.end_ns;
    let mut tinted_to = f64::MIN;
    for (location, fault) in
        run.record.faults.iter().enumerate().filter(|(_, fault)| fault.no_effect.is_none())
    {
        let x = paint.chart.at_x(fault.at.0 as f64);
        let right = paint.chart.at_x(fault_end_ns(fault, end) as f64);
        if right - x < 0.3 || right < tinted_to + 0.3 && fault.fault != FaultKind::Partition {
            continue;
        }
        let band = Rect::new(x, rect.y, right - x, rect.h);
        if let Some(cut) = cuts.iter().find(|cut| cut.fault == location) {
            let is_cut_off = cut.nodes.contains(&index);
            let fill = if is_cut_off { CUT_OFF } else { crate::draw::canvas::Fill::Solid(UNDER_FAULT) };
            canvas.rect(band, &Paint::filled(fill));
        } else if fault.targets.iter().any(|peer| !peer.is_client() && peer.index() == index) {
            canvas.rect(band, &Paint::solid(UNDER_FAULT));
            tinted_to = right;
        }
    }
}

/// Draws vertical lines at the start and end of each fault, if there are at most 12 faults.
fn fault_boundaries(canvas: &mut Canvas, run: &Run<'_>, chart: &Chart, top: f64, bottom: f64) {
    let record = run.record;
    let end = end_ns(record);
    if record.faults.len() <= 12 {
        for fault in &record.faults {
            for at in [fault.at.0, fault_end_ns(fault, end)] {
                let x = chart.at_x(at as f64);
                canvas.line((x, top - 6.0), (x, bottom), &Paint::line(MUTED, 1.0).dashed("2 4").faded(0.7));
            }
        }
    }
}

fn legend(run: &Run<'_>, lanes: &Lanes, roles: &Roles) -> Vec<LegendEntry> {
    let used = |wanted: &dyn Fn(&crate::data::lanes::Segment) -> bool| {
        lanes.lanes.iter().any(|lane| lane.segments.iter().any(wanted))
    };
    let mut legend: Vec<LegendEntry> = lanes
        .roles
        .iter()
        .enumerate()
        .filter(|(index, role)| {
            let role_used = used(&|s| s.role == *index && s.running == ProcessState::Up);
            role_used && (!role.is_empty() || lanes.roles.len() == 1)
        })
        .map(|(index, role)| {
            let word = if role.is_empty() { "up".to_string() } else { role.clone() };
            LegendEntry { paint: role_key(roles, role, index.saturating_sub(1)), word }
        })
        .take(10)
        .collect();
    if used(&|s| s.running == ProcessState::Paused) {
        legend.push(LegendEntry { paint: paused_swatch(), word: "paused".into() });
    }
    if lanes.lanes.len() > LANES_MAX
        && used(&|s| matches!(s.running, ProcessState::Down | ProcessState::Halted))
    {
        legend.push(LegendEntry { paint: crate::charts::role_counts::down_swatch(), word: "down".into() });
    }
    if !run.record.parted.is_empty() && !isolated_nodes(run.record, lanes.end_ns).is_empty() {
        legend.push(LegendEntry { paint: isolated_swatch(), word: "cut off by a partition".into() });
    }
    if FaultStrip::new(&run.record.faults, lanes.end_ns, 1.0).spans().iter().any(|(from, to)| from < to) {
        let paint = Paint::solid(UNDER_FAULT).outlined(MUTED, 0.8);
        legend.push(LegendEntry { paint, word: "under a fault".into() });
    }
    legend
}

/// Returns a one-line summary of the run, used as subtitle and screen-reader description.
fn summary(run: &Run<'_>, lanes: &Lanes, roles: &Roles) -> String {
    let record = run.record;
    let (ok, failed, unknown) = outcomes(record);
    let asked = record.history.entries.len() as u64;
    let mut parts = vec![format!(
        "{}, {}",
        counted(lanes.lanes.len() as u64, "node"),
        crate::draw::number::duration(end_ns(run.record) as f64)
    )];
    if lanes.roles.iter().any(|role| roles.class_of(role).leads()) {
        let won = lanes.elections_won(roles).len() as u64;
        parts.push(format!("{} won", counted(won, "election")));
    }
    parts.push(if record.faults.is_empty() {
        "no faults".into()
    } else {
        counted(record.faults.len() as u64, "fault")
    });
    parts.push(if asked == 0 {
        "no operations".into()
    } else {
        format!(
            "{}: {} ok, {} failed, {} unknown",
            counted(asked, "operation"),
            whole(ok),
            whole(failed),
            whole(unknown)
        )
    });
    parts.join(" · ")
}
