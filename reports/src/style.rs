//! The look that all pictures share: palette, sizes, and what roles, outcomes and faults look like.
//!
//! The hues are Okabe and Ito's, told apart by people of every kind of colour vision; each also comes with a pattern, a
//! shape or a label, so that a grey print loses nothing. Not covered: themes. A picture is ink on white
//! paper, wherever it is shown.

use sim_core::terminology::{RoleClass, Roles};

use crate::paint::{Fill, Hatch, Paint, Type};

pub use crate::frozen::roles::{epoch_word, leads, rises};
pub use crate::paint::{Color, FONTS, INK, PAPER};

/// Every picture's width in pixels.
pub const WIDTH: f64 = 1120.0;
/// The width of the sheet of a picture for slides, which is shown as wide as the others.
pub const SLIDE: f64 = 560.0;
/// The margin left, right and below.
pub const MARGIN: f64 = 24.0;

/// What is said aside.
pub const MUTED: Color = Color(0x505a66);
/// Grid lines.
pub const GRID: Color = Color(0xd5dbe1);
/// The ground of lanes.
pub const GROUND: Color = Color(0xf3f5f7);

/// Okabe and Ito's orange.
pub const ORANGE: Color = Color(0xe69f00);
/// Okabe and Ito's sky blue.
pub const SKY: Color = Color(0x56b4e9);
/// Okabe and Ito's bluish green.
pub const GREEN: Color = Color(0x009e73);
/// Okabe and Ito's yellow.
pub const YELLOW: Color = Color(0xf0e442);
/// Okabe and Ito's blue.
pub const BLUE: Color = Color(0x0072b2);
/// Okabe and Ito's vermillion.
pub const VERMILLION: Color = Color(0xd55e00);
/// Okabe and Ito's reddish purple.
pub const PURPLE: Color = Color(0xcc79a7);
/// A darker purple, for text and thin marks.
pub const PLUM: Color = Color(0x8f3f6e);
/// A violation: darker than vermillion, so that it also stands out beside it.
pub const ALARM: Color = Color(0xb3001b);

/// A picture's headline.
pub const TITLE: Type = Type::new(22.0).bold();
/// The result that a slide begins with.
pub const HEADLINE: Type = Type::new(18.0).bold();
/// The line below a picture's headline.
pub const SUBTITLE: Type = Type::new(16.0).color(MUTED);
/// Names of lanes, panels and axes.
pub const LABEL: Type = Type::new(16.0);
/// Numbers on axes and notes; the smallest text there is.
pub const SMALL: Type = Type::new(14.0);

/// A role's look.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct RoleStyle {
    /// What fills its bar.
    pub fill: Fill,
    /// Text on the bar.
    pub ink: Color,
    /// The share of the lane's height that its bar takes.
    pub height: f64,
    /// The higher wins where there is room for one only.
    pub rank: u8,
}

/// The looks of other roles, in the order in which they appear.
const OTHERS: [Fill; 5] = [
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
            _ => style(OTHERS[index % OTHERS.len()], 0.62, 3),
        }
    }
}

/// An epoch as the end of a sentence: ` in term 3`, ` with token 72`. Nothing for 0.
#[must_use]
pub fn in_epoch(word: &str, epoch: u64) -> String {
    match (epoch, word) {
        (0, _) => String::new(),
        (_, "token") => format!(" with {word} {epoch}"),
        _ => format!(" in {word} {epoch}"),
    }
}

/// What stands still.
pub const PAUSED: Fill = Fill::Hatched(Hatch::Cross, Color(0x6b7480), Color(0xe3e7eb));
/// The cut-off side of a partition.
pub const CUT_OFF: Fill = Fill::Hatched(Hatch::Falling, Color(0xd9c56a), Color(0xfbf5d3));
/// The rest of a partitioned cluster, and any time under a fault.
pub const UNDER_FAULT: Color = Color(0xfbf7df);

/// How an operation ended, as pictures tell it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    /// It happened.
    Ok,
    /// It did not.
    Failed,
    /// Nobody knows.
    Unknown,
}

impl End {
    /// All of them, in the order in which they are drawn.
    pub const ALL: [End; 3] = [End::Ok, End::Failed, End::Unknown];

    /// The word.
    #[must_use]
    pub fn word(self) -> &'static str {
        ["ok", "failed", "unknown"][self as usize]
    }
    /// The colour of lines and small marks.
    #[must_use]
    pub fn color(self) -> Color {
        [GREEN, VERMILLION, PLUM][self as usize]
    }
    /// The paint of areas.
    #[must_use]
    pub fn paint(self) -> Paint {
        let fill = match self {
            End::Ok => return Paint::solid(GREEN),
            End::Failed => Fill::Hatched(Hatch::Rising, VERMILLION, Color(0xfbd9bf)),
            End::Unknown => Fill::Hatched(Hatch::Dots, PLUM, Color(0xf3dbe8)),
        };
        Paint::filled(fill).outlined(self.color(), 1.0)
    }
}

/// The fill of a fault's bar, by what the fault falls on: network, processes, or clocks and disks.
#[must_use]
pub fn fault_fill(fault: &str) -> Fill {
    let listed = FAULT_COLORS.iter().find(|(_, faults)| faults.contains(&fault));
    Fill::Solid(listed.map_or(NETWORK_FAULT, |(color, _)| *color))
}

/// The colour of network faults, and of interventions by hand.
const NETWORK_FAULT: Color = Color(0xf3e58a);
/// The colour of each fault, by the name that records give it.
const FAULT_COLORS: [(Color, &[&str]); 3] = [
    (Color(0xf6c9a6), &["Crash", "Restart", "Pause", "Slow"]),
    (
        Color(0xe6c6d9),
        &[
            "ClockForward",
            "ClockBack",
            "ClockDrift",
            "SlowDisk",
            "SyncFails",
            "SyncLies",
            "BitFlips",
            "Truncate",
            "Misdirect",
            "Stale",
        ],
    ),
    (
        NETWORK_FAULT,
        &[
            "Partition",
            "Loss",
            "Delay",
            "Duplicate",
            "Reorder",
            "Bandwidth",
            "BurstLoss",
            "Corrupt",
            "Mtu",
            "HotKey",
            "Unusual",
            "Lie",
        ],
    ),
];

/// Lines of series that share a chart: colour and dashes, by place.
pub const SERIES: [(Color, &str); 6] =
    [(BLUE, ""), (VERMILLION, "10 4"), (GREEN, "3 3"), (PLUM, "12 3 3 3"), (ORANGE, "6 2"), (INK, "2 4")];

#[cfg(test)]
mod tests {
    use sim_core::fault::Fault;

    use super::{FAULT_COLORS, fault_fill};

    #[test]
    fn every_fault_has_a_colour_by_its_whole_name() {
        for (name, _) in Fault::CATALOGUE {
            assert!(FAULT_COLORS.iter().any(|(_, faults)| faults.contains(name)), "{name}");
        }
        assert_ne!(fault_fill("SlowLink"), fault_fill("Slow"));
    }
}
