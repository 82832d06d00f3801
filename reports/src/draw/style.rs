//! The style shared by all charts: palette, sizes, and the appearance of roles, outcomes and faults.
//!
//! The colors are the colorblind-safe Okabe-Ito palette. Each is paired with a pattern, shape or label, so that charts
//! also work in grayscale. Charts are always drawn dark on white.

use sim_core::RoleClass;
use sim_core::faults::{FaultArea, FaultKind};
use sim_core::records::terminology::Roles;

use crate::draw::paint::{Fill, Hatch, Paint, Type};

pub use crate::draw::paint::{Color, INK, PAPER};

/// Width of every chart, in pixels.
pub const WIDTH: f64 = 1120.0;
/// Layout width of charts for slides. They are scaled up to `WIDTH` for display.
pub const SLIDE_WIDTH: f64 = 560.0;
/// Layout width of charts for phones. The smallest text has 11 pixels on a screen of 370.
pub const PHONE_WIDTH: f64 = 470.0;

/// The place for which a chart is drawn.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Layout {
    /// A wide page. A long chart of a study takes several sheets of 16:9.
    #[default]
    Page,
    /// A projector: half the width, so that text appears twice as large.
    Slide,
    Phone,
}

impl Layout {
    /// Returns the width in pixels.
    #[must_use]
    pub fn width(self) -> f64 {
        match self {
            Layout::Page => WIDTH,
            Layout::Slide => SLIDE_WIDTH,
            Layout::Phone => PHONE_WIDTH,
        }
    }
}

/// Left, right and bottom margin, in pixels.
pub const MARGIN: f64 = 24.0;

/// Color of secondary text.
pub const MUTED: Color = Color(0x505a66);
/// Color of grid lines.
pub const GRID: Color = Color(0xd5dbe1);
/// Background color of lanes.
pub const LANE_BG: Color = Color(0xf3f5f7);

/// Orange from the Okabe-Ito colorblind-safe palette.
pub const ORANGE: Color = Color(0xe69f00);
/// Sky blue from the Okabe-Ito palette.
pub const SKY: Color = Color(0x56b4e9);
/// Bluish green from the Okabe-Ito palette.
pub const GREEN: Color = Color(0x009e73);
/// Blue from the Okabe-Ito palette.
pub const BLUE: Color = Color(0x0072b2);
/// Vermillion from the Okabe-Ito palette.
pub const VERMILLION: Color = Color(0xd55e00);
/// A darker purple, for text and thin marks.
pub const PLUM: Color = Color(0x8f3f6e);
/// Color of violations. It is darker than vermillion, so that it stands out next to it.
pub const ALARM: Color = Color(0xb3001b);

/// Text style of chart titles.
pub const TITLE: Type = Type::new(22.0).bold();
/// Text style of a slide's headline.
pub const HEADLINE: Type = Type::new(18.0).bold();
pub const SUBTITLE: Type = Type::new(16.0).color(MUTED);
/// Text style of lane, panel and axis names.
pub const LABEL: Type = Type::new(16.0);
/// The smallest text style, for tick labels and notes.
pub const SMALL: Type = Type::new(14.0);

/// Appearance of a role's bar in a timeline lane.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct RoleStyle {
    pub fill: Fill,
    /// Color of text on the bar.
    pub ink: Color,
    /// Bar height as a fraction of the lane's height.
    pub height: f64,
    /// Drawing priority. If several roles share a pixel, the highest rank is drawn.
    pub rank: u8,
}

/// Fills for unrecognized roles, assigned in order of first appearance.
const OTHER_ROLE_FILLS: [Fill; 5] = [
    Fill::Solid(Color(0xa9dcc9)),
    Fill::Hatched(Hatch::Dots, PLUM, Color(0xf3dbe8)),
    Fill::Solid(Color(0xf6f0a0)),
    Fill::Hatched(Hatch::Falling, GREEN, Color(0xe4f4ee)),
    Fill::Solid(Color(0xe2c9d8)),
];

impl RoleStyle {
    /// The style of a role. `index` is its position among all roles, in order of appearance.
    pub(crate) fn of_role(roles: &Roles, role: &str, index: usize) -> RoleStyle {
        let style = |fill, height, rank| RoleStyle { fill, ink: INK, height, rank };
        match roles.class_of(role) {
            RoleClass::Leader | RoleClass::Coordinator => {
                RoleStyle { ink: PAPER, ..style(Fill::Solid(BLUE), 0.82, 9) }
            }
            RoleClass::PreCandidate => {
                style(Fill::Hatched(Hatch::Dots, VERMILLION, Color(0xfdf3dd)), 0.62, 6)
            }
            RoleClass::Candidate | RoleClass::Electing => {
                style(Fill::Hatched(Hatch::Rising, VERMILLION, Color(0xfbe3b4)), 0.82, 7)
            }
            RoleClass::Follower => style(Fill::Solid(Color(0xc7ddee)), 0.5, 2),
            RoleClass::Idle => style(Fill::Solid(Color(0xd9dee4)), 0.1, 0),
            RoleClass::Starting => style(Fill::Hatched(Hatch::Rising, GREEN, Color(0xe4f4ee)), 0.5, 4),
            RoleClass::Leaving => style(Fill::Hatched(Hatch::Falling, PLUM, Color(0xf3dbe8)), 0.5, 4),
            _ if role.is_empty() => style(Fill::Solid(Color(0xd9dee4)), 0.5, 1),
            _ => style(OTHER_ROLE_FILLS[index % OTHER_ROLE_FILLS.len()], 0.62, 3),
        }
    }
}

/// Fill for a paused node.
pub const PAUSED: Fill = Fill::Hatched(Hatch::Cross, Color(0x6b7480), Color(0xe3e7eb));
/// Fill for nodes isolated by a partition.
pub const CUT_OFF: Fill = Fill::Hatched(Hatch::Falling, Color(0xd9c56a), Color(0xfbf5d3));
/// Background color for times at which a fault is active. It is also used for the majority side of a partition.
pub const UNDER_FAULT: Color = Color(0xfbf7df);

/// An operation's outcome, without its value or reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OutcomeKind {
    /// The operation took effect.
    Ok,
    /// The operation did not take effect.
    Failed,
    /// The operation may or may not have taken effect.
    Unknown,
}

impl OutcomeKind {
    /// All outcomes, in drawing order.
    pub const ALL: [OutcomeKind; 3] = [OutcomeKind::Ok, OutcomeKind::Failed, OutcomeKind::Unknown];

    /// Returns the outcome's label.
    #[must_use]
    pub fn word(self) -> &'static str {
        ["ok", "failed", "unknown"][self as usize]
    }
    /// Returns the color for lines and small markers.
    #[must_use]
    pub fn color(self) -> Color {
        [GREEN, VERMILLION, PLUM][self as usize]
    }
    /// Returns the paint for filled areas.
    #[must_use]
    pub fn paint(self) -> Paint {
        let fill = match self {
            OutcomeKind::Ok => return Paint::solid(GREEN),
            OutcomeKind::Failed => Fill::Hatched(Hatch::Rising, VERMILLION, Color(0xfbd9bf)),
            OutcomeKind::Unknown => Fill::Hatched(Hatch::Dots, PLUM, Color(0xf3dbe8)),
        };
        Paint::filled(fill).outlined(self.color(), 1.0)
    }
}

/// Returns the fill of a fault's bar by category: process faults, clock and disk faults, or network faults.
#[must_use]
pub fn fault_fill(fault: &FaultKind) -> Fill {
    Fill::Solid(match fault.area() {
        FaultArea::Process => Color(0xf6c9a6),
        FaultArea::Machine => Color(0xe6c6d9),
        FaultArea::Traffic => Color(0xf3e58a),
    })
}

/// Color and dash pattern for each series in a chart, by series index.
pub const SERIES: [(Color, &str); 6] =
    [(BLUE, ""), (VERMILLION, "10 4"), (GREEN, "3 3"), (PLUM, "12 3 3 3"), (ORANGE, "6 2"), (INK, "2 4")];

#[cfg(test)]
mod tests {
    use sim_core::faults::FaultKind;

    use super::fault_fill;

    #[test]
    fn a_fault_has_its_colour_by_its_whole_name() {
        let fill = |name| fault_fill(&FaultKind::named(name));
        assert_eq!(fill("Errors"), fill("Crash"));
        assert_ne!(fill("SlowDisk"), fill("Slow"));
        assert_ne!(fill("SlowLink"), fill("Slow"));
    }
}
