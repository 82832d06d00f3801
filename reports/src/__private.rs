//! The items that Squall's other crates and this crate's tests use. They are outside the promise of compatibility.

#[cfg(feature = "pictures")]
pub use crate::charts::WITNESS_PLOTS;
#[cfg(feature = "pictures")]
pub use crate::charts::gossip::infection::infection;
#[cfg(feature = "pictures")]
pub use crate::charts::run_charts::run_pictures;
#[cfg(feature = "pictures")]
pub use crate::charts::studies::distributions::distributions;
#[cfg(feature = "pictures")]
pub use crate::charts::timeline::timeline;
pub use crate::data::capacity::{CapacityBar, CapacityReport, LoadSample};
#[cfg(feature = "pictures")]
pub use crate::data::comparison::{ComparedMetric, ComparedPolicy, Comparison};
#[cfg(feature = "pictures")]
pub use crate::data::courses::{Course, Courses};
pub use crate::data::curve::{Curve, CurvePoint, Curves, Level, Line, Spacing};
pub use crate::data::estimate::{Estimate, MetricUnit};
pub use crate::data::phases::{Mean, Measure, PhaseTable, Unit};
pub use crate::data::service_tables::{FigureTable, service_tables};
#[cfg(feature = "pictures")]
pub use crate::data::stability::{LoadPoint, Stability, TriggerThreshold};
pub use crate::data::summary::story;
#[cfg(feature = "pictures")]
pub use crate::data::sweep::{Parameter, Point, Sensitivity, Sweep};
pub use crate::data::validation::{RouteCurves, ValidationReport};
pub use crate::data::violation_context::ViolationContext;
pub use crate::data::{Doubts, Run};
#[cfg(feature = "pictures")]
pub use crate::draw::axis::{Axis, Scale};
pub use crate::draw::canvas::Canvas;
#[cfg(feature = "pictures")]
pub use crate::draw::chart::{Chart, Stroke};
pub use crate::draw::heading::heading;
pub use crate::draw::paint::{PAPER, Paint, Rect};
pub use crate::draw::style::{BLUE, LABEL, MARGIN, MUTED, SMALL, VERMILLION, WIDTH};
pub use crate::draw::text::width;
pub use crate::pages::atomic_write::PAGE;
#[cfg(feature = "pictures")]
pub use crate::pages::fleet::{Fleet, FleetFailure, fleet_page};
pub use crate::pages::player::course::CoursePages;
pub use crate::pages::player::source::{engine_script, has_engine};
pub use crate::pages::player::{EngineLocation, Player, PlayerData, Source};
#[cfg(feature = "pictures")]
pub use crate::pages::run::run_page;
pub use crate::pages::table::Table;
#[cfg(feature = "pictures")]
pub use crate::pages::write_reports::{is_picture, write_run};
#[cfg(feature = "pictures")]
pub use crate::pages::write_studies::is_study_chart;

pub mod markup {
    pub use crate::draw::markup::finish;
}

pub mod write_reports {
    #[cfg(feature = "pictures")]
    pub use crate::pages::write_reports::{write_player, write_slides, write_violation};
    #[cfg(feature = "pictures")]
    pub use crate::pages::write_studies::{
        write_capacity, write_comparison, write_comparison_slides, write_comparison_with,
        write_exploration_with, write_stability, write_sweep, write_sweep_with, write_validation,
    };
}
