//! The cost of a service graph: the instance hours and requests that its prices apply to.

pub(crate) mod usage;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use sim_core::{SimDuration, Time};

use super::{Part, PartKind, Plan};
use crate::services::settings::price::Price;
use usage::{InstanceHours, PriceSchedule};

/// Prices and accumulated request charges of one service, topic or database.
#[derive(Debug)]
pub struct Bill {
    price: Price,
    tariff: PriceSchedule,
    /// Request count weighted by the time-of-day factor, in millionths of a request.
    requests: Arc<AtomicU64>,
}

impl Clone for Bill {
    /// Copies the prices but resets the request count, because a clone is used for a new run.
    fn clone(&self) -> Bill {
        Bill::new(self.price.clone())
    }
}

const HOUR: SimDuration = SimDuration::secs(3_600);

impl Bill {
    /// Creates a bill with no requests.
    #[must_use]
    pub fn new(price: Price) -> Bill {
        Bill { tariff: PriceSchedule::new(&price.by_day), price, requests: Arc::default() }
    }

    /// Charges one request at the time-of-day factor for `now`.
    pub fn request(&self, now: Time) {
        self.requests.fetch_add((self.tariff.at(now) * 1e6 + 0.5) as u64, Ordering::Relaxed);
    }

    fn total(&self, part: &Part, at: Time) -> f64 {
        let paid = part.fleet.as_ref().map(|fleet| fleet.paid(at));
        let paid = paid.or(part.endpoints.as_ref().map(|endpoints| endpoints.paid(at)));
        let paid = paid.unwrap_or_else(|| InstanceHours::new(self.tariff.clone(), part.count).until(at));
        let hours = paid.0 as f64 / HOUR.0 as f64;
        let cores = match &part.kind {
            PartKind::Service(spec, _) => {
                let stated = spec.requests.and_then(|requests| requests.cpu);
                stated.or(spec.limits.and_then(|limits| limits.cpu)).unwrap_or(f64::from(spec.core_count()))
            }
            _ => 0.0,
        };
        let requests = self.requests.load(Ordering::Relaxed) as f64 / 1e12;
        hours * (self.price.instance_hour + cores * self.price.core_hour)
            + requests * self.price.million_requests
    }
}

impl Plan {
    /// Returns the cost of the run up to `at`, or `None` if no prices are set.
    #[must_use]
    pub fn cost(&self, at: Time) -> Option<f64> {
        let mut totals = self.parts.iter().filter_map(|part| Some(part.bill.as_ref()?.total(part, at)));
        let first = totals.next()?;
        Some(totals.fold(first, |sum, total| sum + total))
    }
}
