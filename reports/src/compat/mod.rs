//! Paths and names from released versions, kept so that existing programs still compile and stored data still loads.

pub(crate) mod escape;
mod methods;
pub(crate) mod player;
pub(crate) mod released;
pub(crate) mod roles;

#[cfg(feature = "pictures")]
#[doc(hidden)]
pub use crate::compat::player::{write_live, write_played};
#[cfg(feature = "pictures")]
#[doc(hidden)]
pub use crate::compat::released::run_pictures;
#[cfg(feature = "pictures")]
#[doc(hidden)]
pub use crate::compat::released::write_slides;
#[cfg(feature = "pictures")]
#[doc(hidden)]
pub use crate::data::comparison::{ComparedMetric, ComparedPolicy, Comparison};
#[cfg(feature = "pictures")]
#[doc(hidden)]
pub use crate::data::stability::{LoadPoint, Stability, TriggerThreshold as Tipping};
#[cfg(feature = "pictures")]
#[doc(hidden)]
pub use crate::data::sweep::{Parameter as SweepParameter, Point as SweepPoint, Sensitivity, Sweep};
#[doc(hidden)]
pub use crate::data::violation_context::ViolationContext as Case;
#[doc(hidden)]
pub use crate::pages::atomic_write::PAGE;
#[cfg(feature = "pictures")]
#[doc(hidden)]
pub use crate::pages::fleet::{Fleet, FleetFailure, fleet_page};
#[doc(hidden)]
pub use crate::pages::player::{PlayerData as Played, Source};
#[cfg(feature = "pictures")]
#[doc(hidden)]
pub use crate::pages::study::{CampaignReport as Study, write_campaign as write_study};
#[cfg(feature = "pictures")]
#[doc(hidden)]
pub use crate::pages::table::Table;
#[cfg(feature = "pictures")]
#[doc(hidden)]
pub use crate::pages::write_reports::{is_picture, write_violation};
#[cfg(feature = "pictures")]
#[doc(hidden)]
pub use crate::pages::write_studies::{
    write_comparison, write_comparison_slides, write_stability, write_sweep,
};

pub mod arrow {
    pub use crate::draw::arrow::{Arrow, border_point as leaves, edge_style as reason};
}

#[cfg(feature = "pictures")]
pub mod axis {
    pub use crate::draw::axis::{Axis, Scale};
}

pub mod canvas {
    pub use crate::draw::canvas::Canvas;
    pub use crate::draw::paint::{Anchor, Fill, Hatch, Paint, Rect, Type};
}

pub mod case {
    pub use crate::data::violation_context::ViolationContext as Case;
}

#[cfg(feature = "pictures")]
pub mod chart {
    pub use crate::draw::chart::{Chart, Stroke};
}

#[cfg(feature = "pictures")]
pub mod comparison {
    pub use crate::data::comparison::{ComparedMetric, ComparedPolicy, Comparison};
}

pub mod cuts {
    pub use crate::compat::released::{fault_end_ns as until, isolated_nodes as cut_off};
    pub use crate::data::partitions::IsolatedNodes as CutOff;
}

#[cfg(feature = "pictures")]
pub mod entry {
    pub use crate::compat::player::{write_live, write_played};
    pub use crate::compat::released::{run_pictures, write_run, write_slides};
    pub use crate::pages::write_reports::{is_picture, write_violation};
    pub use crate::pages::write_studies::{
        write_comparison, write_comparison_slides, write_exploration, write_stability, write_sweep,
    };
}

pub mod evidence {
    pub use crate::data::witness::{
        WitnessOperation as Exhibit, entry_details as circumstances, format_entry as words,
        shortest_cycle as cycle, witness_operations as exhibits,
    };
}

#[cfg(feature = "pictures")]
pub mod faults {
    pub use crate::compat::released::{
        FaultStrip as Strip, fault_end_ns as until, isolated_nodes as cut_off,
    };
    pub use crate::data::partitions::IsolatedNodes as CutOff;
}

#[cfg(feature = "pictures")]
pub mod fleet {
    pub use crate::pages::fleet::{Fleet, FleetFailure, fleet_page};
}

pub mod heading {
    pub use crate::compat::released::run_name;
    pub use crate::draw::heading::{LegendEntry as Key, draw_legend as keys, heading, violation};
}

pub mod input {
    pub use crate::compat::released::Run;
    pub use crate::data::{Distributions, Failure, Finding, MetricOverSeeds};
}

pub mod labels {
    pub use crate::draw::labels::LabelLayout as Taken;
}

#[cfg(feature = "pictures")]
pub mod lane_paint {
    pub use crate::charts::frames::lanes::{isolated_swatch as cut_off_key, paused_swatch as paused_key};
    pub use crate::compat::roles::pictures::{LanePaint, key, look};
}

pub mod lanes {
    pub use crate::compat::released::end_ns;
    pub use crate::data::lanes::{
        Lane, Lanes, ProcessState as Running, Segment, completion_time as ended, end_of_history,
        outcome_kind as end_of,
    };
}

pub mod news {
    pub use crate::compat::released::statuses;
}

pub mod number {
    pub use crate::draw::number::{coordinate, metric, metric_within, unit_of, unit_suffix as unit_after};
    pub use sim_core::__private::{duration, fixed, instant, moment, percent, short, whole};
}

pub mod operations {
    pub use crate::data::operations::Bins;
}

#[cfg(feature = "pictures")]
pub mod page {
    pub use crate::charts::run_charts::Picture;
    pub use crate::compat::player::{live_page, played_page};
    pub use crate::compat::released::run_page;
    pub use crate::pages::run::exploration_page;
}

pub mod paint {
    pub use crate::draw::paint::{
        Anchor, Color, FONTS, Fill, Hatch, INK, PAPER, Paint, Rect, Type, to_dark_theme as dark,
    };
}

pub mod pen {
    pub use crate::draw::plotters_backend::{CanvasBackend as Pen, UNITS_PER_PIXEL as UNITS};
}

pub mod play {
    pub use crate::compat::player::{document, live_section, section};
    pub use crate::pages::player::{PlayerData as Played, Source, head};
}

#[cfg(feature = "pictures")]
pub mod plots {
    pub use crate::charts::{WITNESS_PLOTS, WitnessPlot};
    pub use crate::compat::released::{RUN_PLOTS, RunPlot};
    pub mod amplification {
        pub use crate::compat::released::amplification;
    }
    pub mod breakers {
        pub use crate::compat::released::breakers;
    }
    pub mod candidates {
        pub use crate::charts::studies::candidates::candidates;
    }
    pub mod cycle {
        pub use crate::charts::cycle::cycle_graph;
    }
    pub mod distributions {
        pub use crate::charts::studies::distributions::distributions;
    }
    pub mod effect {
        pub use crate::charts::studies::effect::effect;
    }
    pub mod goodput {
        pub use crate::compat::released::goodput;
    }
    pub mod heatmap {
        pub use crate::charts::studies::heatmap::{heatmap, shade};
    }
    pub mod hops {
        pub use crate::compat::released::hops;
    }
    pub mod infection {
        pub use crate::charts::gossip::infection::infection;
    }
    pub mod latency {
        pub use crate::compat::released::latency;
    }
    pub mod over_time {
        pub use crate::charts::frames::time_series::{ChartOptions as Words, Line, highest};
        pub use crate::compat::released::{over_time, over_time_with_axis as over_time_along};
    }
    pub mod pareto {
        pub use crate::charts::studies::pareto::pareto;
    }
    pub mod percentiles {
        pub use crate::compat::released::percentiles;
    }
    pub mod phases {
        pub use crate::charts::studies::phases::{phases, slide};
        pub use crate::data::phases::{Mean, Measure, PhaseTable, Unit};
    }
    pub mod queues {
        pub use crate::compat::released::queues;
    }
    pub mod replicas {
        pub use crate::compat::released::{replica_lag as behind, siblings};
    }
    pub mod sensitivity {
        pub use crate::charts::studies::sensitivity::sensitivity;
    }
    pub mod service_graph {
        pub use crate::compat::released::service_graph;
    }
    pub mod stability {
        pub use crate::charts::studies::stability::stability;
    }
    pub mod staleness {
        pub use crate::compat::released::staleness;
    }
    pub mod suspicions {
        pub use crate::compat::released::suspicions_over_time;
    }
    pub mod throughput {
        pub use crate::compat::released::throughput;
    }
    pub mod timeline {
        pub use crate::compat::released::timeline;
    }
    pub mod visibility {
        pub use crate::compat::released::visibility;
    }
    pub mod waterfall {
        pub use crate::compat::released::waterfall;
    }
    pub mod who_heard {
        pub use crate::compat::released::dissemination as who_heard;
    }
    pub mod witness {
        pub use crate::charts::witness::witness;
    }
}

#[cfg(feature = "pictures")]
pub mod stability {
    pub use crate::data::stability::{LoadPoint, Stability, TriggerThreshold as Tipping};
}

pub mod story {
    pub use crate::compat::released::story;
    pub use crate::data::summary::{Moment, Story};
}

#[cfg(feature = "pictures")]
pub mod study {
    pub use crate::pages::study::{
        CampaignReport as Study, campaign_page as study_page, write_campaign as write_study,
    };
    pub use crate::pages::table::Table;
}

pub mod style {
    pub use crate::compat::released::fault_fill;
    pub use crate::compat::roles::{epoch_word, leads, rises};
    pub use crate::draw::paint::{Color, FONTS, INK, PAPER};
    pub use crate::draw::style::{
        ALARM, BLUE, CUT_OFF, GREEN, GRID, HEADLINE, LABEL, LANE_BG as GROUND, MARGIN, MUTED, ORANGE,
        OutcomeKind as End, PAUSED, PLUM, PURPLE, RoleStyle, SERIES, SKY, SLIDE_WIDTH as SLIDE, SMALL,
        SUBTITLE, TITLE, UNDER_FAULT, VERMILLION, WIDTH, YELLOW, in_epoch,
    };
}

#[cfg(feature = "pictures")]
pub mod sweep {
    pub use crate::data::sweep::{Parameter, Point, Sensitivity, Sweep};
}

pub mod text {
    pub use crate::compat::escape::escape;
    pub use crate::draw::text::{first_fit, fit, fit_node, split_camel_case as words, width, wrap};
    pub use sim_core::__private::counted as count;
}

pub mod write {
    pub use crate::pages::atomic_write::{PAGE, ReportError, make_folder, remove_stale, write_file};
}
