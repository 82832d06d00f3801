//! Squall's pictures and pages: what a run left, made visible.
//!
//! A [`input::Run`] (a record, what the checks said of it, its metrics) becomes `timeline.svg`, `throughput.svg`,
//! `latency.svg`, a `witness.svg` for each violation, and `report.html`, which holds them all; [`input::Distributions`]
//! become `distributions.svg` and a page. [`entry::write_run`] and [`entry::write_exploration`] write them. Equal inputs
//! give equal bytes. A plot is a file in [`plots`] and a line in its registry; [`style`] is the look they share,
//! [`canvas`] the sheet they draw on.
//!
//! A run that was recorded also has the player ([`play`]), the only part with scripts.
//!
//! The feature `pictures` (default) is all that draws charts. The engine in a page has the player's document only.
//!
//! Not covered: PNG (its fonts would change the SVGs' bytes too), anything fetched from elsewhere,
//! and any knowledge of a protocol beyond the classes of its roles.

pub mod arrow;
#[cfg(feature = "pictures")]
pub mod axis;
pub mod canvas;
pub mod case;
#[cfg(feature = "pictures")]
pub mod chart;
#[cfg(feature = "pictures")]
pub mod comparison;
pub mod cuts;
#[cfg(feature = "pictures")]
pub mod entry;
pub mod evidence;
#[cfg(feature = "pictures")]
pub mod faults;
#[cfg(feature = "pictures")]
pub mod fleet;
mod frozen;
pub mod heading;
pub mod input;
pub mod labels;
#[cfg(feature = "pictures")]
pub mod lane_paint;
pub mod lanes;
#[doc(hidden)]
pub mod markup;
pub mod news;
pub mod number;
pub mod operations;
#[cfg(feature = "pictures")]
pub mod page;
pub mod paint;
pub mod pen;
#[cfg(feature = "pictures")]
mod pictures;
pub mod play;
#[cfg(feature = "pictures")]
pub mod plots;
#[cfg(feature = "pictures")]
mod series;
#[cfg(feature = "pictures")]
pub mod stability;
pub mod story;
#[cfg(feature = "pictures")]
pub mod study;
pub mod style;
#[cfg(feature = "pictures")]
pub mod sweep;
#[cfg(feature = "pictures")]
mod table;
pub mod text;
pub mod write;

pub use crate::case::Case;
#[cfg(feature = "pictures")]
pub use crate::comparison::{ComparedMetric, ComparedPolicy, Comparison};
#[cfg(feature = "pictures")]
pub use crate::entry::{
    is_picture, run_pictures, write_comparison, write_comparison_slides, write_exploration, write_live,
    write_played, write_player, write_run, write_slides, write_stability, write_sweep, write_violation,
};
#[cfg(feature = "pictures")]
pub use crate::fleet::{Fleet, FleetFailure, fleet_page};
pub use crate::input::{Distributions, Failure, Finding, MetricOverSeeds, Run};
pub use crate::play::{Played, Player, Source};
#[cfg(feature = "pictures")]
pub use crate::stability::{LoadPoint, Stability, Tipping};
#[cfg(feature = "pictures")]
pub use crate::study::{Study, Table, write_study};
#[cfg(feature = "pictures")]
pub use crate::sweep::{Parameter as SweepParameter, Point as SweepPoint, Sensitivity, Sweep};
pub use crate::write::{PAGE, ReportError};
