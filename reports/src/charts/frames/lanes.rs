//! Draws one node's lane (row) in the timeline: bars colored by role, term labels, and markers for crashes, pauses and
//! elections.
//!
//! A segment is an interval in which the node's role, term and process state do not change. Lanes with many segments
//! are downsampled to one per pixel, keeping the most important role.

use sim_core::records::terminology::Roles;

use crate::data::lanes::{Lane, Lanes, ProcessState, Segment};
use crate::draw::canvas::{Canvas, Fill, Hatch, Paint, Rect};
use crate::draw::chart::Chart;
use crate::draw::number::{instant, whole};
use crate::draw::style::{ALARM, BLUE, INK, MUTED, ORANGE, PAPER, PAUSED, RoleStyle, SMALL};
use crate::draw::text::first_fit;

/// Lanes with more segments than this are downsampled to one segment per pixel.
const SEGMENTS_MAX: usize = 600;
/// Lanes with more segments than this have no tooltips.
const TIPS_MAX: usize = 200;

/// Lanes with more crashes than this use smaller crash markers.
const CRASHES_MAX: usize = 40;

/// Draws node lanes on a timeline chart.
pub(crate) struct LanePainter<'a> {
    /// All lanes, used to look up role names.
    pub lanes: &'a Lanes,
    pub roles: &'a Roles,
    /// The chart that provides the time axis.
    pub chart: &'a Chart,
    /// The protocol's word for an epoch: `term`, `view` or `epoch`.
    pub word: &'static str,
    /// X coordinates of vertical lines that labels must not overlap.
    pub avoid: Vec<f64>,
}

fn is_down(segment: &Segment) -> bool {
    matches!(segment.running, ProcessState::Down | ProcessState::Halted)
}

/// Returns a segment's style, including the rank that decides which segment is drawn when several share a pixel.
pub(crate) fn segment_style(lanes: &Lanes, roles: &Roles, segment: &Segment) -> RoleStyle {
    let role = RoleStyle::of_role(roles, lanes.role(segment), segment.role.saturating_sub(1));
    match segment.running {
        ProcessState::Up => role,
        ProcessState::Paused => RoleStyle { fill: PAUSED, ink: INK, rank: 6, ..role },
        ProcessState::Down | ProcessState::Halted => {
            RoleStyle { fill: Fill::None, ink: MUTED, height: 0.5, rank: 8 }
        }
    }
}

impl LanePainter<'_> {
    /// Returns the lane's segments, downsampled if there are more than `SEGMENTS_MAX`.
    #[must_use]
    pub fn segments(&self, lane: &Lane) -> Vec<Segment> {
        if lane.segments.len() > SEGMENTS_MAX { self.reduce(&lane.segments) } else { lane.segments.clone() }
    }

    /// Draws a lane's bars. Their vertical position comes from `rect`, and their horizontal position from the chart's
    /// time axis.
    pub fn bars(&self, canvas: &mut Canvas, lane: &Lane, segments: &[Segment], rect: Rect) {
        let tips = segments.len() <= TIPS_MAX;
        for segment in segments {
            if tips {
                canvas.with_tooltip(&self.tip(lane, segment), |canvas| self.segment(canvas, segment, rect));
            } else {
                self.segment(canvas, segment, rect);
            }
        }
        for pair in segments.windows(2) {
            let same = pair[0].role == pair[1].role && pair[0].running == pair[1].running;
            let (x, right) = self.span(&pair[1]);
            if same && pair[1].running == ProcessState::Up && right - x > 3.0 {
                let h = rect.h * segment_style(self.lanes, self.roles, &pair[1]).height;
                let top = rect.y + (rect.h - h) / 2.0;
                canvas.line((x, top), (x, top + h), &Paint::line(PAPER, 1.5));
            }
        }
    }

    fn span(&self, segment: &Segment) -> (f64, f64) {
        (self.chart.at_x(segment.from as f64), self.chart.at_x(segment.to as f64))
    }

    fn segment(&self, canvas: &mut Canvas, segment: &Segment, rect: Rect) {
        let style = segment_style(self.lanes, self.roles, segment);
        let (x, right) = self.span(segment);
        let middle = rect.y + rect.h / 2.0;
        if is_down(segment) {
            let h = rect.h * 0.5;
            canvas.rect(Rect::new(x, middle - h / 2.0, right - x, h), &Paint::solid(PAPER));
            let line = Paint::line(MUTED, 1.4).dashed("3 3");
            canvas.line((x, middle), (right, middle), &line);
            return;
        }
        let h = rect.h * style.height;
        let narrow = right - x < 3.5;
        let fill = match style.fill {
            // A hatch pattern is invisible on a very narrow bar.
            Fill::Hatched(..) if narrow && segment.running == ProcessState::Up => Fill::Solid(ORANGE),
            fill => fill,
        };
        let min = if style.rank >= 7 { 2.0 } else { 0.4 };
        let bar = Rect::new(x, middle - h / 2.0, (right - x).max(min), h);
        canvas.rect(bar, &Paint::filled(fill));
    }

    /// Draws crosses for crashes, flags for won elections and pause symbols, where they fit.
    pub fn marks(&self, canvas: &mut Canvas, segments: &[Segment], rect: Rect) {
        let (mut crash_free, mut win_free) = (f64::MIN, f64::MIN);
        let middle = rect.y + rect.h / 2.0;
        let crowded = segments.iter().filter(|segment| is_down(segment)).count() > CRASHES_MAX;
        for (i, segment) in segments.iter().enumerate() {
            let (x, right) = self.span(segment);
            let before = i.checked_sub(1).map(|i| &segments[i]);
            let down = is_down(segment);
            if down && segment.from > 0 && x >= crash_free {
                let (r, w) = if crowded { (3.0, 1.6) } else { (5.0, 2.4) };
                let paint = Paint::line(ALARM, w);
                canvas.line((x - r, middle - r), (x + r, middle + r), &paint);
                canvas.line((x - r, middle + r), (x + r, middle - r), &paint);
                crash_free = x + 2.0 * r + 2.0;
            }
            let goes_on = before
                .is_some_and(|before| before.role == segment.role && before.epoch == segment.epoch && !down);
            if self.roles.class_of(self.lanes.role(segment)).leads() && !down && !goes_on && x >= win_free {
                let top = rect.y + 1.0;
                let flag = [(x - 5.0, top - 1.0), (x + 5.0, top - 1.0), (x, top + 7.0)];
                canvas.polyline(&flag, &Paint::solid(BLUE).outlined(PAPER, 1.0));
                win_free = x + 9.0;
            }
            let wide = right - x >= 26.0;
            if segment.running == ProcessState::Paused && wide {
                for at in [x + 7.0, x + 12.0] {
                    canvas.line((at, middle - 5.0), (at, middle + 5.0), &Paint::line(INK, 2.6));
                }
            }
        }
    }

    /// Labels segments with their role and term, where the text fits.
    pub fn labels(&self, canvas: &mut Canvas, segments: &[Segment], rect: Rect) {
        let type_ = SMALL.bold();
        let mut crash_x = f64::MIN;
        for (i, segment) in segments.iter().enumerate() {
            let (x, right) = self.span(segment);
            if is_down(segment) && segment.from > 0 {
                crash_x = x;
            }
            let crash_next = segments.get(i + 1).is_some_and(is_down);
            let right = if crash_next { right - 5.0 } else { right };
            let style = segment_style(self.lanes, self.roles, segment);
            let start = if is_down(segment) { x } else { x.max(crash_x + 4.0) };
            let (mut text_x, baseline) = (start + 6.0, rect.y + rect.h / 2.0 + 5.0);
            let role = self.lanes.role(segment);
            let wordings = self.wordings(segment);
            let indent = match segment.running {
                ProcessState::Down | ProcessState::Halted => 6.0,
                ProcessState::Paused => 12.0,
                ProcessState::Up => 0.0,
            };
            let wordings: Vec<&str> = wordings.iter().map(String::as_str).collect();
            let fitting = |text_x| first_fit(&wordings, type_.size, true, right - text_x - indent - 4.0);
            let Some(mut text) = fitting(text_x) else { continue };
            let ends = text_x + indent + type_.width(text) + 4.0;
            if let Some(line) = self.avoid.iter().find(|line| (text_x - 4.0..ends).contains(line)) {
                text_x = line + 6.0;
                let Some(aside) = fitting(text_x) else { continue };
                text = aside;
            }
            let hatched = matches!(style.fill, Fill::Hatched(..));
            let strong = self.roles.class_of(role).leads() && segment.running == ProcessState::Up;
            let type_ = if strong { type_ } else { SMALL };
            if hatched {
                // Text on a hatch pattern needs a solid background.
                let extent = type_.extent(text_x + indent, baseline, text);
                let plate = Rect::new(extent.x - 3.0, extent.y - 1.0, extent.w + 6.0, extent.h + 2.0);
                canvas.rounded_rect(plate, 3.0, &Paint::solid(PAPER).faded(0.85));
            }
            let type_ = if is_down(segment) { type_.halo() } else { type_ };
            canvas.text(text_x + indent, baseline, text, &type_.color(style.ink));
        }
    }

    /// Returns candidate labels for a segment, longest first.
    fn wordings(&self, segment: &Segment) -> Vec<String> {
        let role = self.lanes.role(segment);
        let class = self.roles.class_of(role);
        let (word, epoch) = (self.word, whole(segment.epoch));
        match segment.running {
            ProcessState::Down if segment.from == 0 => vec!["not started".into()],
            ProcessState::Down => vec!["down".into()],
            ProcessState::Halted => vec!["stopped itself".into(), "halted".into()],
            ProcessState::Paused => vec!["paused".into()],
            ProcessState::Up if segment.epoch == 0 && class.leads() => vec![role.into()],
            ProcessState::Up if segment.epoch == 0 => Vec::new(),
            ProcessState::Up if class.leads() || class.is_in_election() => {
                vec![format!("{role}, {word} {epoch}"), format!("{word} {epoch}"), epoch]
            }
            ProcessState::Up => vec![format!("{word} {epoch}"), epoch],
        }
    }

    fn tip(&self, lane: &Lane, segment: &Segment) -> String {
        let role = self.lanes.role(segment);
        let what = match segment.running {
            ProcessState::Down => "down".to_string(),
            ProcessState::Halted => "stopped itself".to_string(),
            ProcessState::Paused => format!("{role} paused"),
            ProcessState::Up if role.is_empty() => "up".to_string(),
            ProcessState::Up => format!("{role}, {} {}", self.word, segment.epoch),
        };
        let end = self.lanes.end_ns;
        format!("{}: {what}, {} to {}", lane.name, instant(segment.from, end), instant(segment.to, end))
    }

    /// Downsamples to at most one segment per pixel, keeping the segment with the highest rank.
    fn reduce(&self, segments: &[Segment]) -> Vec<Segment> {
        let pixels = self.chart.rect.w.max(1.0) as u64;
        let ns = (self.lanes.end_ns / pixels).max(1);
        let mut reduced: Vec<Segment> = Vec::new();
        for segment in segments {
            let (first, last) = (segment.from / ns, (segment.to - 1) / ns);
            let rank = segment_style(self.lanes, self.roles, segment).rank;
            let whole =
                Segment { from: first * ns, to: ((last + 1) * ns).min(self.lanes.end_ns), ..*segment };
            match reduced.last_mut() {
                Some(before) if before.to > whole.from => {
                    let outranked = rank > segment_style(self.lanes, self.roles, before).rank;
                    if outranked && before.from >= whole.from {
                        *before = whole;
                    } else if outranked {
                        before.to = whole.from;
                        reduced.push(whole);
                    } else if whole.to > before.to {
                        let from = before.to;
                        reduced.push(Segment { from, ..whole });
                    }
                }
                _ => reduced.push(whole),
            }
        }
        reduced.retain(|segment| segment.to > segment.from);
        reduced
    }
}

/// Returns the legend swatch for a role.
pub(crate) fn role_key(roles: &Roles, role: &str, index: usize) -> Paint {
    Paint::filled(RoleStyle::of_role(roles, role, index).fill)
}

/// Returns the legend swatch for a paused node.
#[must_use]
pub fn paused_swatch() -> Paint {
    Paint::filled(PAUSED)
}

/// Returns the legend swatch for nodes isolated by a partition.
#[must_use]
pub fn isolated_swatch() -> Paint {
    let fill = Fill::Hatched(
        Hatch::Falling,
        crate::draw::style::Color(0xd9c56a),
        crate::draw::style::Color(0xfbf5d3),
    );
    Paint::filled(fill)
}
