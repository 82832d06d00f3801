//! The `cost` metric: the cost of a run at the prices in its scenario. The model counts the billable usage.

use sim_core::record::Record;

use super::{About, Metrics};

pub(super) const METRICS: &[About] =
    &[About::less(NAME, "cost of the run by the prices in the scenario, in their currency")];

pub const NAME: &str = "cost";

/// The same as [`Record::set_cost`].
pub fn keep(record: &mut Record, cost: f64) {
    record.set_cost(cost);
}

pub(super) fn measure(record: &Record, metrics: &mut Metrics) {
    if let Some(cost) = record.cost() {
        metrics.insert(NAME.to_string(), cost);
    }
}

#[cfg(test)]
mod tests {
    use super::{Metrics, keep, measure};
    use sim_core::record::Record;

    #[test]
    fn what_is_kept_is_measured() {
        let (mut record, mut metrics) = (Record::default(), Metrics::new());
        measure(&record, &mut metrics);
        assert!(metrics.is_empty());
        keep(&mut record, 12.345);
        measure(&record, &mut metrics);
        assert_eq!(metrics["cost"], 12.345);
    }
}
