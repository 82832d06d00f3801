//! The metrics that a scenario has, those that it asks for, and the settings that they need.

use checks::metric;
use checks::metric::declaration::{Kind, Unit};
use checks::metric::on_request::{self, FALSE_POSITIVES, Figure, Selection, is_kind_or_client};
use checks::properties::bounds::OPEN_END;
use models::interface::CommonQuantity;
use sim_core::clients::workload::OperationKind;
use sim_core::faults::WITHOUT_TARGET;
use sim_core::{Call, Ratio, SimDuration, Value};

use super::{CheckSpec, Scenario};
use crate::metrics::requirement::{Requirement, parts};
use crate::metrics::{MetricWords, OF_CLIENTS};

/// The metric that needs periodic comparisons of the replicas.
pub(crate) const AGREEMENT: &str = "agreed_ms";

impl Scenario {
    /// Returns the words that name this scenario's metrics.
    #[must_use]
    pub fn metric_words(&self) -> MetricWords {
        let model = self.model.get();
        let has_clients = !self.clients.is_empty() || self.model.external().is_some();
        let of_clients = OF_CLIENTS.iter().filter(|(_, metric)| has_clients && self.has_metric(metric));
        let messages = [(CommonQuantity::Messages, "messages")];
        let methods = model.methods();
        let method =
            |method| Some(methods.name_of(&Call::Invoke { method, payload: Value::Nil })?.to_string());
        let components = model.capabilities().planning.map(|planning| planning.components());
        MetricWords {
            model: self.model.name(),
            quantities: of_clients.chain(model.quantities()).chain(&messages).copied().collect(),
            entry_points: (0..).map_while(method).collect(),
            services: components.into_iter().flatten().map(|component| component.group).collect(),
            marks: model.constants().words[0]
                .map(|words| words.all_marks().chain([WITHOUT_TARGET]).collect()),
            seen: Vec::new(),
        }
    }

    /// Returns the full names in `metrics` and in the checks.
    pub fn requested_metrics(&self) -> impl Iterator<Item = &str> {
        let checked = self.all_checks().filter_map(|check| match check {
            CheckSpec::Metric(name, ..) => Some(name),
            _ => None,
        });
        self.metrics.iter().chain(checked).map(String::as_str)
    }

    /// Returns whether a run may have this metric only once `metrics` lists it.
    #[must_use]
    pub fn needs_request(&self, name: &str) -> bool {
        let is_requested = match Selection::parse(name) {
            Some(selection) => selection.whom.is_some() || metric::family(name).is_none(),
            None if name == AGREEMENT => self.model.get().constants().replicated,
            None if name.starts_with("lost_writes") => self.issues(OperationKind::Append),
            None if name == FALSE_POSITIVES => self.may_measure(name),
            None if on_request::is_staleness(name) => self.issues(OperationKind::Cas),
            None => on_request::declared(name).is_some(),
        };
        is_requested && !self.requested_metrics().any(|own| own == name)
            || self.monitoring_for(name).is_some()
    }

    /// Returns false for a metric that would mislead. Real processes compute in no simulated time, so they have no throughput.
    pub(crate) fn has_metric(&self, name: &str) -> bool {
        self.model.external().is_none() || metric::kind(name) != Some(Kind::Throughput)
    }

    /// Returns whether a run may measure this metric on request. A log that deletes old records has lost none of them.
    pub(crate) fn may_measure(&self, name: &str) -> bool {
        let declares_losses = || self.model.get().quantities().iter().any(|(_, own)| *own == "lost_writes");
        let detects =
            || self.model.get().quantities().iter().any(|(own, _)| *own == CommonQuantity::DetectionTime);
        self.has_metric(name)
            && (!name.starts_with("lost_writes") || declares_losses())
            && (name != FALSE_POSITIVES || detects())
    }

    /// Returns the override that makes the parts of a graph report their metrics, unless they already do.
    #[must_use]
    pub fn monitoring(&self) -> Option<String> {
        const WINDOWS_MAX: u64 = 600;
        let (length, second) = (self.run.schedule().end_at, SimDuration::secs(1));
        let window = match length < SimDuration::secs(10) {
            true => SimDuration::ms(100),
            false => SimDuration::secs(length.0.div_ceil(WINDOWS_MAX * second.0)),
        };
        self.model.get().capabilities().planning?.monitoring(window)
    }

    /// Like [`Scenario::monitoring`], if the metric `name` comes from those reports.
    pub(crate) fn monitoring_for(&self, name: &str) -> Option<String> {
        let monitoring = self.monitoring()?;
        let is_reported = match Selection::parse(name) {
            Some(Selection { figure: Figure::Retries, .. }) => true,
            Some(Selection { whom, .. }) => whom.is_some_and(|whom| {
                let is_entered = |own: &String| *own == whom || own.split('/').next() == Some(&whom);
                !is_kind_or_client(&whom) && !self.metric_words().entry_points.iter().any(is_entered)
            }),
            None => {
                metric::kind(name) == Some(Kind::Calls)
                    || name.starts_with("measure_")
                    || name.starts_with("lag_")
            }
        };
        is_reported.then_some(monitoring)
    }

    fn issues(&self, wanted: OperationKind) -> bool {
        let mut operations = self.clients.iter().flat_map(|clients| &clients.workload.operations);
        operations.any(|(kind, _)| *kind == wanted)
    }
}

impl CheckSpec {
    /// Returns the check for a bound whose metric has its full name.
    ///
    /// # Errors
    /// The text is no bound, or no run can fail it, or none can meet it.
    pub fn of_bound(text: &str) -> Result<CheckSpec, String> {
        let bound: Requirement = text.parse()?;
        if let Some(reason) = bound.vacuity() {
            return Err(reason);
        }
        if let Some(("availability", ">=", amount)) = parts(text)
            && let Ok(share) = amount.parse::<Ratio>()
        {
            return Ok(CheckSpec::Available(share));
        }
        let (least, greatest) = match metric::unit(&bound.metric) {
            Some(Unit::Share) => (0.0, 1.0),
            Some(_) => (0.0, OPEN_END),
            None => (-OPEN_END, OPEN_END),
        };
        let (min, max) = match (bound.below, bound.or_equal) {
            (true, true) => (least, bound.bound),
            (true, false) => (least, bound.bound.next_down()),
            (false, true) => (bound.bound, greatest),
            (false, false) => (bound.bound.next_up(), greatest),
        };
        Ok(CheckSpec::Metric(bound.metric, min, max))
    }
}
