//! Computes the curves of a run from its record, with one value per interval of a [`Grid`].

mod grid;
mod measures;
mod nodes;
pub(super) mod operations;
mod services;

use sim_core::records::Record;

use super::columns::ColumnNames;

pub(super) use grid::Grid;
pub use grid::{INTERVALS_MAX, min_step};

/// A value for each interval, or `None` where there is no data.
type Values = Vec<Option<f64>>;

/// One quantity over time.
pub(super) struct Curve {
    /// The name, which includes the unit.
    pub(super) name: String,
    pub(super) values: Values,
}

/// The curves of a run, with distinct names.
#[derive(Default)]
struct Curves {
    list: Vec<Curve>,
    names: ColumnNames,
}

/// Returns the curves that every run has, then those for which the record has data.
pub(super) fn of(record: &Record, grid: &Grid) -> Vec<Curve> {
    let mut curves = Curves::default();
    for add in [operations::add, nodes::add, measures::add, services::add] {
        add(record, grid, &mut curves);
    }
    curves.list
}

impl Curves {
    fn add(&mut self, name: &str, values: Values) {
        self.list.push(Curve { name: self.names.add(name), values });
    }

    /// Like `add`, but skips a curve without any value.
    fn add_if_any(&mut self, name: &str, values: Values) {
        if values.iter().any(Option::is_some) {
            self.add(name, values);
        }
    }
}

fn max(values: &[f64]) -> Option<f64> {
    values.iter().copied().reduce(f64::max)
}

fn mean(values: &[f64]) -> Option<f64> {
    (!values.is_empty()).then(|| values.iter().sum::<f64>() / values.len() as f64)
}
