//! Time-varying arrival rates: the integral of a piecewise linear rate, and its inverse. The inverse maps a number of
//! arrivals to the time they take (inversion of a Poisson process, after Lewis and Shedler).

use crate::types::config_error::ConfigError;
use crate::types::time::SimDuration;

/// Checks the points of a curve.
pub(super) fn validate(points: &[(SimDuration, f64)], repeats: bool) -> Result<(), ConfigError> {
    let Some((first, _)) = points.first() else { return Err(ConfigError::new("points", "at least one")) };
    if *first != SimDuration::ZERO {
        return Err(ConfigError::new("points", format!("the first point must be at time 0, found {first}")));
    }
    if points.windows(2).any(|pair| pair[0].0 > pair[1].0) {
        return Err(ConfigError::new("points", "times must not decrease"));
    }
    if let Some((_, rate)) = points.iter().find(|(_, rate)| !(rate.is_finite() && *rate >= 0.0)) {
        return Err(ConfigError::new(
            "points",
            format!("a rate is a finite number a second, 0 or more, found {rate}"),
        ));
    }
    let length = points[points.len() - 1].0;
    if repeats && (length == SimDuration::ZERO || area(points) == 0.0) {
        return Err(ConfigError::new(
            "repeats",
            "a repeating curve needs a duration above 0 and at least one rate above 0",
        ));
    }
    Ok(())
}

/// Returns the expected number of arrivals in one period of the curve.
fn area(points: &[(SimDuration, f64)]) -> f64 {
    points
        .windows(2)
        .map(|pair| (pair[1].0.0 - pair[0].0.0) as f64 * 1e-9 * (pair[0].1 + pair[1].1) / 2.0)
        .sum()
}

/// Returns the time from `now` until the rate integrates to `amount` arrivals, or [`SimDuration::FOREVER`] if it never
/// does.
pub(super) fn time_for(
    points: &[(SimDuration, f64)],
    repeats: bool,
    now: SimDuration,
    mut amount: f64,
) -> SimDuration {
    let Some(&(end, last)) = points.last() else { return SimDuration::FOREVER };
    let mut at = if repeats && end > SimDuration::ZERO { now.0 % end.0 } else { now.0 };
    let mut waited = 0_u64;
    if repeats {
        let whole = area(points);
        let passes = (amount / whole).floor();
        amount -= passes * whole;
        waited = (passes * end.0 as f64) as u64;
    }
    // A repeating curve needs at most the rest of this period and the next one.
    for _ in 0..3 {
        for pair in points.windows(2) {
            let ((from, low), (to, high)) = (pair[0], pair[1]);
            if to.0 <= at {
                continue;
            }
            let slope = (high - low) / ((to.0 - from.0) as f64 * 1e-9);
            let rate = low + slope * (at - from.0) as f64 * 1e-9;
            let left = (to.0 - at) as f64 * 1e-9;
            let here = left * (rate + high) / 2.0;
            if here >= amount {
                // Solve rate·t + slope·t²/2 = amount, in a form that is numerically stable for a small slope.
                let root = libm::sqrt((rate * rate + 2.0 * slope * amount).max(0.0));
                let seconds = if rate + root > 0.0 { 2.0 * amount / (rate + root) } else { left };
                return SimDuration(waited)
                    .saturating_add(SimDuration::from_secs_f64(seconds.min(left)).max(SimDuration(1)));
            }
            amount -= here;
            waited += to.0 - at;
            at = to.0;
        }
        if !repeats {
            return if last > 0.0 {
                SimDuration(waited).saturating_add(SimDuration::from_secs_f64(amount / last))
            } else {
                SimDuration::FOREVER
            };
        }
        at = 0;
    }
    SimDuration(waited).max(SimDuration(1))
}

#[cfg(test)]
mod tests {
    use super::{time_for, validate};
    use crate::clients::load::Load;
    use crate::types::time::SimDuration;

    #[test]
    fn the_integral_is_inverted() {
        // The rate ramps from 0 to 10 per second over 10 s (50 arrivals), then stays at 10.
        let ramp = [(SimDuration::ZERO, 0.0), (SimDuration::secs(10), 10.0)];
        let ms =
            |now, amount| time_for(&ramp, false, SimDuration::secs(now), amount).as_ms_f64().round() as u64;
        assert_eq!((ms(0, 12.5), ms(0, 50.0), ms(0, 60.0), ms(20, 5.0)), (5000, 10_000, 11_000, 500));
        // A repeating burst: 1 per second for 9 s, then 100 per second for 1 s.
        let burst = [
            (SimDuration::ZERO, 1.0),
            (SimDuration::secs(9), 1.0),
            (SimDuration::secs(9), 100.0),
            (SimDuration::secs(10), 100.0),
        ];
        let ms =
            |now, amount| time_for(&burst, true, SimDuration::secs(now), amount).as_ms_f64().round() as u64;
        assert_eq!((ms(0, 9.0), ms(0, 59.0), ms(0, 110.0), ms(19, 1.0)), (9000, 9500, 11_000, 10));
    }

    #[test]
    fn curves_that_make_no_sense_are_refused() {
        for points in [
            vec![],
            vec![(SimDuration::secs(1), 1.0)],
            vec![(SimDuration::ZERO, f64::NAN)],
            vec![(SimDuration::ZERO, -1.0)],
        ] {
            assert!(validate(&points, false).is_err(), "{points:?}");
        }
        assert!(validate(&[(SimDuration::ZERO, 1.0)], true).is_err());
    }

    #[test]
    fn recorded_arrivals_are_read_from_csv() {
        let load = Load::replay_csv("time,what\n0.5,a\n0.25,b\n\n3,c\n").expect("a table");
        assert_eq!(
            load,
            Load::Replay(vec![SimDuration::ms(250), SimDuration::ms(500), SimDuration::secs(3)])
        );
        assert!(Load::replay_csv("0.5\nsoon\n").expect_err("no number").contains("line 2"));
    }
}
