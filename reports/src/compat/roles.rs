//! Functions that take only a role's name. They classify the role (leader, candidate and so on) by the default names in
//! `Roles::default()`.

use sim_core::__private::Roles;

use crate::data::lanes::{Lanes, Segment};
use crate::draw::style::RoleStyle;

impl RoleStyle {
    /// Returns the style for a role. `index` is the role's position among all roles, in order of first appearance.
    #[must_use]
    pub fn of(role: &str, index: usize) -> RoleStyle {
        RoleStyle::of_role(&Roles::default(), role, index)
    }
}

impl Lanes {
    /// Returns the lane index and segment for each time a node became leader, in time order.
    #[must_use]
    pub fn elections(&self) -> Vec<(usize, Segment)> {
        self.elections_won(&Roles::default())
    }
}

/// Returns true if `role` is the name of a leader role, ignoring case.
#[must_use]
pub fn leads(role: &str) -> bool {
    Roles::default().class_of(role).leads()
}

/// Returns true if `role` is a name for a node in an election, such as "candidate".
#[must_use]
pub fn rises(role: &str) -> bool {
    Roles::default().class_of(role).is_in_election()
}

/// Guesses from a protocol's role names what it calls an epoch: "term", "ballot", "view", "token" or "epoch".
#[must_use]
pub fn epoch_word<'a>(roles: impl Iterator<Item = &'a str>) -> &'static str {
    Roles::conventional(roles).epoch().word()
}

#[cfg(feature = "pictures")]
pub(crate) mod pictures {
    use sim_core::__private::Roles;

    use crate::charts::frames::lanes::{LanePainter, role_key, segment_style};
    use crate::data::lanes::{Lane, Lanes, Segment};
    use crate::draw::canvas::{Canvas, Paint, Rect};
    use crate::draw::chart::Chart;
    use crate::draw::style::RoleStyle;

    /// Draws node lanes on a timeline chart.
    pub struct LanePaint<'a> {
        /// All lanes, used to look up role names.
        pub lanes: &'a Lanes,
        /// The chart that provides the time axis.
        pub chart: &'a Chart,
        /// The protocol's word for an epoch: `term`, `view` or `epoch`.
        pub word: &'static str,
        /// X coordinates of vertical lines that labels must not overlap.
        pub avoid: Vec<f64>,
    }

    impl LanePaint<'_> {
        /// Returns the lane's segments, downsampled if there are more than `SEGMENTS_MAX`.
        #[must_use]
        pub fn segments(&self, lane: &Lane) -> Vec<Segment> {
            self.painter(&Roles::default()).segments(lane)
        }

        /// Draws a lane's bars. Their vertical position comes from `rect`, and their horizontal position from the
        /// chart's time axis.
        pub fn bars(&self, canvas: &mut Canvas, lane: &Lane, segments: &[Segment], rect: Rect) {
            self.painter(&Roles::default()).bars(canvas, lane, segments, rect);
        }

        /// Draws crosses for crashes, flags for won elections and pause symbols, where they fit.
        pub fn marks(&self, canvas: &mut Canvas, segments: &[Segment], rect: Rect) {
            self.painter(&Roles::default()).marks(canvas, segments, rect);
        }

        /// Labels segments with their role and term, where the text fits.
        pub fn labels(&self, canvas: &mut Canvas, segments: &[Segment], rect: Rect) {
            self.painter(&Roles::default()).labels(canvas, segments, rect);
        }

        fn painter<'p>(&'p self, roles: &'p Roles) -> LanePainter<'p> {
            LanePainter {
                lanes: self.lanes,
                roles,
                chart: self.chart,
                word: self.word,
                avoid: self.avoid.clone(),
            }
        }
    }

    /// Returns a segment's style, including the rank that decides which segment is drawn when several share a pixel.
    #[must_use]
    pub fn look(lanes: &Lanes, segment: &Segment) -> RoleStyle {
        segment_style(lanes, &Roles::default(), segment)
    }

    /// Returns the legend swatch for a role.
    #[must_use]
    pub fn key(role: &str, index: usize) -> Paint {
        role_key(&Roles::default(), role, index)
    }
}
