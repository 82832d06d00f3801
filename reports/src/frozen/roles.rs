//! Functions that know a role only by its name, and so use its conventional class.

use sim_core::terminology::Roles;

use crate::lanes::{Lanes, Segment};
use crate::style::RoleStyle;

impl RoleStyle {
    /// The look of a role; `place` is its place among all roles in order of appearance.
    #[must_use]
    pub fn of(role: &str, place: usize) -> RoleStyle {
        RoleStyle::of_role(&Roles::default(), role, place)
    }
}

impl Lanes {
    /// The times at which a node took a leading role, with the lane and the segment, in order of time.
    #[must_use]
    pub fn elections(&self) -> Vec<(usize, Segment)> {
        self.elections_won(&Roles::default())
    }
}

/// Whether a role, by its word, leads.
#[must_use]
pub fn leads(role: &str) -> bool {
    Roles::default().class_of(role).leads()
}

/// Whether a role, by its word, is that of someone who wants to lead.
#[must_use]
pub fn rises(role: &str) -> bool {
    Roles::default().class_of(role).is_in_election()
}

/// What a protocol with these roles calls its epochs.
#[must_use]
pub fn epoch_word<'a>(roles: impl Iterator<Item = &'a str>) -> &'static str {
    Roles::conventional(roles).epoch().word()
}

#[cfg(feature = "pictures")]
pub(crate) mod pictures {
    use sim_core::terminology::Roles;

    use crate::canvas::{Canvas, Paint, Rect};
    use crate::chart::Chart;
    use crate::lane_paint::{LanePainter, role_key, segment_style};
    use crate::lanes::{Lane, Lanes, Segment};
    use crate::style::RoleStyle;

    /// What painting a lane needs to know of the picture.
    pub struct LanePaint<'a> {
        /// All lanes, for the names of roles.
        pub lanes: &'a Lanes,
        /// The time axis.
        pub chart: &'a Chart,
        /// `term`, `view` or `epoch`.
        pub word: &'static str,
        /// Where lines cross all lanes; labels step aside.
        pub avoid: Vec<f64>,
    }

    impl LanePaint<'_> {
        /// A lane's segments, as many as can be shown.
        #[must_use]
        pub fn segments(&self, lane: &Lane) -> Vec<Segment> {
            self.painter(&Roles::default()).segments(lane)
        }

        /// Paints a lane's bars into the rows of `rect`; the horizontal extent is the chart's.
        pub fn bars(&self, canvas: &mut Canvas, lane: &Lane, segments: &[Segment], rect: Rect) {
            self.painter(&Roles::default()).bars(canvas, lane, segments, rect);
        }

        /// Crosses for crashes and flags for elections, where there is room for them.
        pub fn marks(&self, canvas: &mut Canvas, segments: &[Segment], rect: Rect) {
            self.painter(&Roles::default()).marks(canvas, segments, rect);
        }

        /// Roles and terms, where there is room for them.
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

    /// The look of a segment, and its rank where there is room for one only.
    #[must_use]
    pub fn look(lanes: &Lanes, segment: &Segment) -> RoleStyle {
        segment_style(lanes, &Roles::default(), segment)
    }

    /// The key of a role's bar.
    #[must_use]
    pub fn key(role: &str, place: usize) -> Paint {
        role_key(&Roles::default(), role, place)
    }
}
