//! The `cost` metric: the cost of a run at the prices in its scenario. The model counts the billable usage.

use sim_core::records::Record;

use crate::metric::Metrics;
use crate::metric::declaration::{Kind, Quantity, Unit};
use crate::metric::descriptor::Declared;

const COST: Quantity = Quantity::new(Kind::Cost, Unit::Currency);

pub(crate) const METRICS: &[Declared] =
    &[COST.less(NAME, "cost of the run by the prices in the scenario, in their currency")];

pub const NAME: &str = "cost";

pub(crate) fn measure(record: &Record, metrics: &mut Metrics) {
    if let Some(cost) = record.cost {
        metrics.insert(NAME.to_string(), cost);
    }
}

#[cfg(test)]
mod tests {
    use sim_core::records::Record;

    use super::{Metrics, measure};

    #[test]
    fn what_is_kept_is_measured() {
        let (mut record, mut metrics) = (Record::default(), Metrics::new());
        measure(&record, &mut metrics);
        assert!(metrics.is_empty());
        record.set_cost(12.345);
        measure(&record, &mut metrics);
        assert_eq!(metrics["cost"], 12.345);
    }
}
