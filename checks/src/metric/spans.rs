//! Durations of events that the end of a run may cut off, such as failovers, detections and the spread of a rumor.

use sim_core::SimDuration;

use super::unfinished::{Measured, Outlook, as_ms, is_overdue};

/// News that misses more than this share of the live nodes has died out. Demers et al. (PODC'87, §1.4) time rumors that
/// miss up to a fifth.
pub const UNREACHED_MAX: f64 = 0.25;

/// The durations of the events that ended, and the ages of the others at the end of the run.
#[derive(Debug, Default)]
pub(crate) struct Spans {
    pub(crate) ended: Vec<SimDuration>,
    pub(crate) open: Vec<SimDuration>,
}

impl Spans {
    pub(crate) fn add(&mut self, span: SimDuration, has_ended: bool) {
        if has_ended { self.ended.push(span) } else { self.open.push(span) }
    }

    fn slowest(&self) -> SimDuration {
        self.ended.iter().max().copied().unwrap_or_default()
    }

    /// Returns the ages of the open events that the end of the run does not excuse.
    pub(crate) fn overdue(&self) -> impl Iterator<Item = &SimDuration> {
        let slowest = self.slowest();
        self.open.iter().filter(move |age| is_overdue(**age, slowest))
    }

    /// Returns the durations that count. An open event counts once it is older than all that ended.
    fn durations(&self, outlook: Outlook) -> Vec<SimDuration> {
        let slowest = self.slowest();
        let open = self.open.iter().copied().filter(|age| *age > slowest);
        let open = open.map(|age| if is_overdue(age, slowest) { outlook.duration(age) } else { age });
        self.ended.iter().copied().chain(open).collect()
    }

    pub(crate) fn put_mean(&self, name: &str, measured: &mut Measured) {
        let mean = |all: &[SimDuration]| all.iter().copied().map(as_ms).sum::<f64>() / all.len() as f64;
        self.put(name, &mean, measured);
    }

    pub(crate) fn put_max(&self, name: &str, measured: &mut Measured) {
        self.put(name, &|all| all.iter().copied().max().map_or(0.0, as_ms), measured);
    }

    /// Records a statistic with its upper bound, unless no event counts.
    pub(crate) fn put(&self, name: &str, statistic: &dyn Fn(&[SimDuration]) -> f64, measured: &mut Measured) {
        let seen = self.durations(Outlook::AsSeen);
        if seen.is_empty() {
            return;
        }
        measured.metrics.insert(name.into(), statistic(&seen));
        if !self.open.is_empty() {
            measured.upper_bounds.insert(name.into(), statistic(&self.durations(Outlook::DoneLate)));
        }
    }
}

/// Returns whether news has died out that reached `reached` nodes and missed `missed` live ones.
pub(crate) fn has_died_out(reached: u64, missed: u64) -> bool {
    missed as f64 > UNREACHED_MAX * (reached + missed) as f64
}

#[cfg(test)]
mod tests {
    use sim_core::SimDuration;

    use super::{Measured, Spans};

    fn check(ended: &[u64], open: &[u64], expected: Option<(f64, f64)>) {
        let in_ms = |all: &[u64]| all.iter().copied().map(SimDuration::ms).collect();
        let mut measured = Measured::default();
        Spans { ended: in_ms(ended), open: in_ms(open) }.put_mean("mean", &mut measured);
        let bounds = |value: &f64| (*value, *measured.upper_bounds.get("mean").unwrap_or(value));
        assert_eq!(measured.metrics.get("mean").map(bounds), expected, "{ended:?}, {open:?}");
    }

    #[test]
    fn an_open_event_counts_by_its_age() {
        check(&[], &[], None);
        check(&[], &[0], None);
        check(&[], &[5], Some((5.0, f64::INFINITY)));
        check(&[100], &[5], Some((100.0, 100.0)));
        check(&[100], &[200], Some((150.0, 150.0)));
        check(&[100], &[300], Some((200.0, f64::INFINITY)));
    }
}
