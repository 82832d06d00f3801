//! The wait for one of several workers under Poisson arrivals: Erlang's C formula, with the correction of Allen and
//! Cunneen for the variance of the work.

use crate::statistics::Moments;

/// The requests to one instance.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Queue {
    /// Requests per second.
    pub(crate) rate: f64,
    /// Mean seconds for which a request holds a worker.
    pub(crate) hold: f64,
    /// 1 for exponential times, and 0.5 for constant ones.
    pub(crate) variability: f64,
}

/// The waits for a number of workers.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Waits {
    pub(crate) workers: u32,
    /// Share of the requests that wait.
    pub(crate) share: f64,
    /// Mean seconds over all requests.
    pub(crate) mean: f64,
}

impl Queue {
    /// `holds` are in nanoseconds.
    pub(crate) fn of(rate: f64, holds: &Moments) -> Queue {
        let variability = (1.0 + holds.variance() / (holds.mean() * holds.mean()).max(1.0)) / 2.0;
        Queue { rate, hold: holds.mean() / 1e9, variability }
    }

    /// Returns the waits for each number of workers that keeps up, until they are negligible.
    pub(crate) fn waits(self) -> impl Iterator<Item = Waits> {
        let (load, mut blocked) = ((self.rate * self.hold).min(1e5), 1.0);
        (1..=load as u32 * 2 + 10).filter_map(move |workers| {
            let size = f64::from(workers);
            blocked = load * blocked / (size + load * blocked);
            let share = size * blocked / (size - load * (1.0 - blocked));
            (size > load).then(|| Waits {
                workers,
                share,
                mean: share * self.hold / (size - load) * self.variability,
            })
        })
    }

    /// Returns the waits for `workers`, or `None` if they cannot keep up.
    pub(crate) fn waits_for(self, workers: u32) -> Option<Waits> {
        let negligible =
            (f64::from(workers) > self.rate * self.hold).then_some(Waits { workers, share: 0.0, mean: 0.0 });
        self.waits().find(|waits| waits.workers == workers).or(negligible)
    }

    /// Returns the fewest workers for which the mean wait is at most `seconds`.
    pub(crate) fn fewest_workers(self, seconds: f64) -> u32 {
        self.waits().find(|waits| waits.mean <= seconds).map_or(1, |waits| waits.workers)
    }
}

#[cfg(test)]
mod tests {
    use super::Queue;

    #[test]
    fn two_workers_have_the_waits_of_the_closed_formula() {
        // For M/M/2 at utilisation ρ, the share is 2ρ² / (1 + ρ) and the mean wait ρ² / (1 − ρ²) service times.
        let waits = Queue { rate: 15.0, hold: 0.1, variability: 1.0 }.waits_for(2).unwrap();
        assert!((waits.share - 1.125 / 1.75).abs() < 1e-12 && (waits.mean - 0.05625 / 0.4375).abs() < 1e-12);
    }
}
