//! The released paths of the service model, and frozen copies of its types as `5ae98df2` released them.
//!
//! Each copy converts to and from its living type, which does all the work.
#![expect(missing_docs, reason = "the living types document the items")]

mod compiled;
mod frozen;
mod messages;
mod methods;
mod model;
mod scaling;
mod settings;

pub use settings::Service;

pub mod balance {
    pub use crate::services::runtime::caller::balancer::Balancer;
    pub use crate::services::settings::balancer::{
        BalancerConfig, Choice, HealthCheck, Outliers, RateOutliers,
    };
}
pub mod balance_config {
    pub use crate::services::settings::balancer::{
        BalancerConfig, Choice, HealthCheck, OutlierDetection, Outliers, RateOutliers, Retries,
    };
}
pub mod bill {
    pub use crate::interface::prices::check_prices;
    pub use crate::services::plan::cost::Bill;
    pub use crate::services::settings::price::Price;
}
pub mod config {
    pub use crate::compat::service::settings::{
        Edge, Service, ServiceSpec, Step, StoreSpec, Subscription, TopicSpec, Users,
    };
    pub use crate::services::settings::{
        Cores, Deploy, OnCancel as Abandoned, Pauses, Probe, Scaling, Slowdown as Strain, Threads,
    };
}
pub mod figures {
    pub use crate::services::plan::names::{EdgeNames, intern as name};
}
pub mod message {
    pub use crate::compat::service::messages::{DbCall as Asked, Message};
    pub use crate::services::messages::{Baggage, HEADER_BYTES as HEADER, Route, Tie};
}
pub mod node {
    pub use crate::compat::service::model::ServiceNode;
}
pub mod paid {
    pub use crate::services::plan::cost::usage::{InstanceHours as Paid, PriceSchedule as Tariff};
}
pub mod plan {
    pub use crate::compat::service::compiled::{NodePlan, Op, Part, PartKind, Plan, PlanEdge, Program};
    pub use crate::services::plan::Ledger;
}
pub mod pod {
    pub mod config {
        pub use crate::services::settings::platform::pod::{Check, ContainerProbe, Lifecycle};
    }
    pub mod endpoints {
        pub use crate::services::plan::platform::endpoints::{Endpoints, Machine};
    }
}
pub mod ring {
    pub use crate::services::runtime::caller::hash_ring::Ring;
}
pub mod rollout {
    pub mod amount {
        pub use crate::services::settings::platform::int_or_percent::Amount;
    }
    pub mod config {
        pub use crate::compat::service::settings::{Rollout, Version};
        pub use crate::services::settings::platform::rollout::{DisruptionBudget, Rollback, Strategy};
    }
    pub mod progress {
        pub use crate::services::plan::platform::rollout::{Progress, Revision};
    }
}
pub mod scale {
    pub mod config {
        pub use crate::compat::service::scaling::{Autoscale, Level, ScaleRule};
        pub use crate::services::settings::platform::autoscaling::{
            ScalingBehavior as Pace, ScalingLimit as PaceLimit,
        };
    }
    pub mod fleet {
        pub use crate::services::plan::platform::fleet::{CallId as CallName, Condition, Fleet, Member};
    }
    pub mod formula {
        pub use crate::compat::service::messages::Load;
        pub use crate::compat::service::scaling::{InstanceMetric as Seen, wanted};
    }
    pub mod pace {
        pub use crate::services::runtime::platform::stabilization::History;
    }
}
pub mod steps {
    pub use crate::compat::service::settings::{Edge, Step};
}
pub mod store {
    pub use crate::compat::service::messages::{Mail, Reminder};
    pub use crate::compat::service::settings::Store;
    pub use crate::services::plan::database::EmbeddedDb as Lodgings;
}
