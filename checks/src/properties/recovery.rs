//! The check `Recovers`.

use sim_core::records::Record;
use sim_core::types::number::counted;
use sim_core::{Entry, SimDuration, Time};

use super::densest_not_ok;
use crate::consistency::anomalies::{NO_RECOVERY, SLOW_RECOVERY};
use crate::metric::Phases;
use crate::metric::availability::in_flight::InFlight;
use crate::metric::availability::recovery::last_heal;
use crate::metric::availability::sustained::{self, Recovery, WINDOW};
use crate::verdict::{DetailedVerdict, fail, nothing_to_check, pass, unknown};

/// Checks that the service recovers permanently at most `within` after the last fault ends.
#[must_use]
pub fn recovers(record: &Record, phases: &Phases, within: SimDuration) -> DetailedVerdict {
    let healed = last_heal(record, phases);
    let failures = || densest_not_ok(record, |entry| entry.invoked >= healed);
    let slow = |took: SimDuration| {
        fail(
            SLOW_RECOVERY,
            format!("recovered only {took} after the last fault (limit: {within})"),
            failures(),
        )
    };
    let in_time = |took: SimDuration, background: u64| {
        let apart = match background {
            0 => String::new(),
            _ => format!(", apart from {}", counted(background, "background error")),
        };
        if record.effective_faults().next().is_none() {
            return pass(format!("no fault to recover from; operations succeeded at the end{apart}"));
        }
        late_success(record, healed + took, healed, within).unwrap_or_else(|| {
            pass(format!("recovered {took} after the last fault (limit: {within}){apart}"))
        })
    };
    let observed = phases.stop_at.min(record.ended).since(healed);
    match sustained::after(record, healed, InFlight::of(record)) {
        Recovery::After { took, background } if took <= within => in_time(took, background),
        Recovery::Unclear { latest: Some(took), .. } if took <= within => in_time(took, 0),
        Recovery::After { took, .. } => slow(took),
        Recovery::Unclear { earliest, .. } if earliest > within => slow(earliest),
        Recovery::Unclear { .. } => unknown(
            "a few operations still fail, and the run has too few to tell background errors from an outage; let the \
             clients run longer before the first fault and after the last",
        ),
        Recovery::Unseen => unknown(nothing_to_check(
            "no operations after the last fault; raise `run.recovery`, and give the clients a timeout",
        )),
        Recovery::Never if observed <= within => unknown(format!(
            "not yet recovered when the clients stop, {observed} after the last fault (limit: {within}); raise \
             `run.recovery`"
        )),
        Recovery::Never => fail(NO_RECOVERY, "no lasting recovery after the last fault", failures()),
    }
}

/// Returns a verdict if the operations from `good_from` on succeed, but none of them in time. They have either waited
/// for the service, or the clients have paused while it was down.
fn late_success(
    record: &Record,
    good_from: Time,
    healed: Time,
    within: SimDuration,
) -> Option<DetailedVerdict> {
    let entries = &record.history.entries;
    let first = entries.partition_point(|entry| entry.invoked < good_from);
    let successes = entries[first..].iter().filter(|entry| entry.is_ok());
    let served = successes.clone().map(|entry| entry.completed).min()?;
    let limit = healed + within;
    let deadline = limit + WINDOW + usual_latency(record, served);
    if served <= deadline {
        return None;
    }
    let took = served.since(healed);
    if let Some(waiting) = entries[first..].iter().position(Entry::is_ok).map(|index| first + index)
        && entries[waiting].invoked <= limit
    {
        let headline = format!("operations waited until {took} after the last fault (limit: {within})");
        return Some(fail(SLOW_RECOVERY, headline, vec![waiting]));
    }
    let last_seen = entries[..first].last()?;
    (!last_seen.is_ok() || last_seen.completed > deadline).then(|| {
        unknown(format!(
            "the first success came {took} after the last fault (limit: {within}), but the clients sent nothing \
             before; raise their rate, or shorten their timeout"
        ))
    })
}

/// Returns the latency of the slowest success before the first fault, or else of those invoked from `served` on.
fn usual_latency(record: &Record, served: Time) -> SimDuration {
    let first_fault = sustained::first_fault(record).unwrap_or(Time::ZERO);
    let slowest = |is_meant: &dyn Fn(&Entry) -> bool| {
        let successes = record.history.entries.iter().filter(|entry| entry.is_ok() && is_meant(entry));
        successes.map(|entry| entry.completed.since(entry.invoked)).max()
    };
    slowest(&|entry| entry.completed <= first_fault)
        .or_else(|| slowest(&|entry| entry.invoked >= served))
        .unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use sim_core::faults::FaultKind;
    use sim_core::records::{Injection, Record};
    use sim_core::{Answer, Call, Entry, Operation, Outcome, Reason, Rng, SimDuration, Time, Value};

    use super::recovers;
    use crate::metric::Phases;

    fn at(seconds: f64) -> Time {
        Time::ZERO + SimDuration::from_secs_f64(seconds)
    }

    /// A service with a fault from 5 s to 6 s, and Poisson arrivals.
    struct Service {
        per_second: f64,
        end: f64,
        /// The failure rate at each time outside the fault.
        errors: fn(f64) -> f64,
        /// The time at which an operation ends, by that of its invocation.
        reply: fn(f64) -> f64,
    }

    const NOISY: Service =
        Service { per_second: 20.0, end: 60.0, errors: |_| 0.005, reply: |now| now + 0.01 };

    impl Service {
        fn verdict(&self, seed: u64) -> &'static str {
            let (mut record, mut rng, mut now) = (Record::default(), Rng::from_key(seed), 0.0);
            record.ended = at(self.end + 30.0);
            record.faults.push(Injection::new(FaultKind::Crash, at(5.0), Some(at(6.0)), Vec::new()));
            while now < self.end {
                let fails = rng.open_unit() < (self.errors)(now) || (5.0..6.0).contains(&now);
                record.history.entries.push(Entry {
                    process: 0,
                    operation: Operation { key: None, call: Call::Read },
                    invoked: at(now),
                    invoked_index: 0,
                    completed: at((self.reply)(now)),
                    completed_index: 0,
                    outcome: if fails {
                        Outcome::Failed(Reason::Rejected)
                    } else {
                        Outcome::Ok(Answer::Value(Value::Nil))
                    },
                    attempts: 1,
                    answered_by: None,
                });
                now -= libm::log(rng.open_unit()) / self.per_second;
            }
            let phases = Phases { heal_at: at(self.end), calm_from: at(self.end), stop_at: at(self.end) };
            recovers(&record, &phases, SimDuration::secs(5)).0.word()
        }

        /// Counts the verdicts of 100 seeds that equal `word`.
        fn count(&self, word: &str) -> usize {
            (0..100).filter(|seed| self.verdict(*seed) == word).count()
        }
    }

    #[test]
    fn background_errors_are_no_outage() {
        assert_eq!(NOISY.count("pass"), 100);
        assert_eq!(Service { per_second: 100.0, end: 20.0, errors: |_| 0.03, ..NOISY }.count("pass"), 100);
        assert!(Service { errors: |_| 0.05, ..NOISY }.count("fail") <= 2);
    }

    #[test]
    fn a_sound_service_does_not_fail_wherever_the_run_ends() {
        for end in [5.5, 6.0, 6.1, 6.5, 8.0, 11.1, 12.0] {
            assert_eq!(Service { end, ..NOISY }.count("fail"), 0, "{end}");
        }
    }

    #[test]
    fn an_outage_fails_amid_background_errors() {
        fn during(now: f64, times: std::ops::Range<f64>, rate: f64) -> f64 {
            if times.contains(&now) { rate } else { 0.005 }
        }
        let outages: [fn(f64) -> f64; 5] = [
            |now| during(now, 6.0..60.0, 1.0),
            |now| during(now, 6.0..13.0, 1.0),
            |now| during(now, 30.0..31.0, 1.0),
            |now| during(now, 59.3..60.0, 1.0),
            |now| during(now, 6.0..30.0, 0.25),
        ];
        for (index, errors) in outages.into_iter().enumerate() {
            assert_eq!(Service { errors, ..NOISY }.count("fail"), 100, "outage {index}");
        }
    }

    #[test]
    fn errors_that_begin_with_the_fault_are_no_background() {
        let errors = |now| if now < 5.0 { 0.0 } else { 0.06 };
        assert_eq!(Service { per_second: 200.0, end: 20.0, errors, ..NOISY }.count("pass"), 0);
    }

    #[test]
    fn a_service_that_was_already_broken_does_not_pass() {
        assert_eq!(Service { errors: |_| 0.3, ..NOISY }.count("fail"), 100);
        assert_eq!(Service { errors: |_| 0.14, ..NOISY }.count("pass"), 0);
    }

    #[test]
    fn operations_that_wait_for_the_service_show_no_recovery() {
        let reply = |now: f64| if now < 5.0 { now + 0.01 } else { now.max(20.0) + 0.01 };
        assert_eq!(Service { errors: |_| 0.0, reply, ..NOISY }.count("fail"), 100);
        let always_slow = Service { errors: |_| 0.0, reply: |now| now + 8.0, ..NOISY };
        assert_eq!(always_slow.count("pass"), 100);
    }
}
