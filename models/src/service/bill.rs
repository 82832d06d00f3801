//! What a graph of services costs: the prices in a file, and the hours and requests that they are for.

use std::sync::atomic::{AtomicU64, Ordering};

use serde::{Deserialize, Serialize};
use sim_core::describe::Describe;
use sim_core::time::{Span, Time};

use super::paid::{DAY, Paid, Tariff};
use super::plan::{Part, PartKind, Plan};

/// Prices of a service, topic or database, in any currency. The metric `cost` is their sum over the run.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Price {
    /// Price of an instance for an hour. An autoscaled instance costs from its start until it has stopped; with `OnDemand`, it
    /// costs only while it has work, unless it is one of `min`. Default: 0.
    pub instance_hour: f64,
    /// Price of a core for an hour of its instance. An instance of a service has `cores`, or a core for each worker. Default: 0.
    pub core_hour: f64,
    /// Price of a million requests that reach an instance. Default: 0.
    pub million_requests: f64,
    /// Factors of all prices by time of day, as (time, factor), each from its time on: a night tariff, or the carbon intensity of
    /// the power. Days begin with the run. Default: always 1.
    pub by_day: Vec<(Span, f64)>,
}

impl Price {
    /// Checks every field.
    ///
    /// # Errors
    /// The first invalid field, and why it is invalid.
    pub fn validate(&self) -> Result<(), (&'static str, String)> {
        let all = [
            ("instance_hour", self.instance_hour),
            ("core_hour", self.core_hour),
            ("million_requests", self.million_requests),
        ];
        if let Some((from, factor)) = self.by_day.iter().find(|own| !(own.1.is_finite() && own.1 >= 0.0)) {
            return Err(("by_day", format!("a finite factor of 0 or more, found {factor} from {from} on")));
        }
        let is_in_order = self.by_day.windows(2).all(|pair| pair[0].0 < pair[1].0);
        if !is_in_order || self.by_day.last().is_some_and(|(from, _)| *from >= DAY) {
            return Err(("by_day", "times within a day, in order".into()));
        }
        check_prices(&all)
    }
}

/// Checks prices, each with its field.
///
/// # Errors
/// The first field that holds no amount, and what it holds.
pub fn check_prices(all: &[(&'static str, f64)]) -> Result<(), (&'static str, String)> {
    match all.iter().find(|(_, price)| !(price.is_finite() && *price >= 0.0)) {
        Some((field, price)) => Err((field, format!("a finite price of 0 or more, found {price}"))),
        None => Ok(()),
    }
}

/// The running bill of a part.
#[derive(Debug)]
pub struct Bill {
    price: Price,
    tariff: Tariff,
    /// Millionths of requests at the full price.
    requests: AtomicU64,
}

impl Clone for Bill {
    /// Another run begins without requests.
    fn clone(&self) -> Bill {
        Bill::new(self.price.clone())
    }
}

const HOUR: Span = Span::secs(3_600);

impl Bill {
    /// A bill without requests.
    #[must_use]
    pub fn new(price: Price) -> Bill {
        Bill { tariff: Tariff::new(&price.by_day), price, requests: AtomicU64::new(0) }
    }

    /// A request has come.
    pub fn request(&self, now: Time) {
        self.requests.fetch_add((self.tariff.at(now) * 1e6 + 0.5) as u64, Ordering::Relaxed);
    }

    fn total(&self, part: &Part, at: Time) -> f64 {
        let paid = part.fleet.as_ref().map(|fleet| fleet.paid(at));
        let paid = paid.or(part.endpoints.as_ref().map(|endpoints| endpoints.paid(at)));
        let paid = paid.unwrap_or_else(|| Paid::new(self.tariff.clone(), part.count).until(at));
        let hours = paid.0 as f64 / HOUR.0 as f64;
        let cores = match &part.kind {
            PartKind::Service(spec, _) => spec.cores.map_or(spec.workers, |cores| cores.count),
            _ => 0,
        };
        let requests = self.requests.load(Ordering::Relaxed) as f64 / 1e12;
        hours * (self.price.instance_hour + f64::from(cores) * self.price.core_hour)
            + requests * self.price.million_requests
    }
}

impl Plan {
    /// The cost of the run until `at`; `None` without prices.
    #[must_use]
    pub fn cost(&self, at: Time) -> Option<f64> {
        let mut totals = self.parts.iter().filter_map(|part| Some(part.bill.as_ref()?.total(part, at)));
        let first = totals.next()?;
        Some(totals.fold(first, |sum, total| sum + total))
    }
}
