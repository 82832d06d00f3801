//! Computes how many instances a rollout starts and stops. The rules are those of Kubernetes' Deployment controller
//! (`rolling.go`), extended to canaries that replace only some instances.

use sim_core::Ratio;

use crate::services::settings::platform::int_or_percent::Amount;

/// Surge and unavailability limits of a rollout, resolved to instance counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::services) struct Limits {
    /// Desired number of instances.
    pub(in crate::services) instances: u32,
    surge: u32,
    unavailable: u32,
}

/// Numbers of scheduled and of available instances, for the new and the old versions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::services) struct Counts {
    pub(in crate::services) new: u32,
    pub(in crate::services) new_available: u32,
    pub(in crate::services) old: u32,
    pub(in crate::services) old_available: u32,
}

impl Limits {
    /// Resolves the limits, rounding surge up and unavailability down. If both are 0, one instance may be unavailable.
    pub(in crate::services) fn new(instances: u32, surge: Amount, unavailable: Amount) -> Limits {
        let (surge, unavailable) =
            (surge.round_up(instances), unavailable.round_down(instances).min(instances));
        Limits { instances, surge, unavailable: if surge == 0 { unavailable.max(1) } else { unavailable } }
    }

    /// Returns how many new instances to start and old instances to stop, for a target of `new` new instances.
    pub(in crate::services) fn next(self, new: u32, now: Counts) -> (u32, u32) {
        let headroom = self.instances.saturating_add(self.surge).saturating_sub(now.new + now.old);
        let start = new.saturating_sub(now.new).min(headroom);
        let min_available = self.instances.saturating_sub(self.unavailable);
        let surplus = now.old.saturating_sub(self.instances - new);
        // New instances that are not yet available do not justify stopping old instances.
        let max_stop = (now.old + now.new_available).saturating_sub(min_available).min(surplus);
        let broken = (now.old - now.old_available).min(max_stop);
        let available = (now.new_available + now.old_available).saturating_sub(min_available);
        (start, broken + available.min(surplus - broken))
    }
}

/// Returns the number of new instances for a canary step, rounded to the nearest. A share strictly between 0% and 100%
/// gives at least one new instance and, if possible, leaves at least one old instance.
pub(in crate::services) fn canary_count(share: Ratio, instances: u32) -> u32 {
    match share.get() {
        0.0 => 0,
        1.0 => instances,
        share => {
            let nearest = libm::floor(share * f64::from(instances) + 0.5 + 1e-9) as u32;
            nearest.clamp(1, instances.saturating_sub(1).max(1)).min(instances)
        }
    }
}

/// Returns the numbers of new and old instances after the Deployment is scaled `from` one size `to` another (`scale` in
/// `sync.go`). All old versions count as one.
pub(in crate::services) fn scale_proportionally(
    now: Counts,
    from: u32,
    to: u32,
    surge: Amount,
) -> (u32, u32) {
    match (now.new, now.old) {
        (_, 0) => return (to, 0),
        (0, _) => return (0, to),
        _ => {}
    }
    let allowed = |size: u32| if size == 0 { 0 } else { i64::from(size) + i64::from(surge.round_up(size)) };
    let mut sizes = [i64::from(now.new), i64::from(now.old)];
    let change = allowed(to) - sizes[0] - sizes[1];
    // The larger version goes first. With equal sizes, the new one grows first and the old one shrinks first.
    let order = if now.new > now.old || (now.new == now.old && change > 0) { [0, 1] } else { [1, 0] };
    let mut left = change;
    for version in order {
        if left != 0 {
            let scaled = sizes[version] as f64 * allowed(to) as f64 / allowed(from).max(1) as f64;
            let fraction = libm::round(scaled) as i64 - sizes[version];
            let share = if change > 0 { fraction.min(left) } else { fraction.max(left) };
            (sizes[version], left) = (sizes[version] + share, left - share);
        }
    }
    sizes[order[0]] += left;
    sizes.map(|size| size.clamp(0, i64::from(u32::MAX)) as u32).into()
}

#[cfg(test)]
mod tests {
    use sim_core::Ratio;

    use super::{Counts, Limits, canary_count, scale_proportionally};
    use crate::services::settings::platform::int_or_percent::Amount;

    fn limits(instances: u32, surge: &str, unavailable: &str) -> Limits {
        let amount = |text: &str| text.parse::<Amount>().unwrap_or_else(|reason| panic!("{text}: {reason}"));
        Limits::new(instances, amount(surge), amount(unavailable))
    }

    fn counts(new: (u32, u32), old: (u32, u32)) -> Counts {
        Counts { new: new.0, new_available: new.1, old: old.0, old_available: old.1 }
    }

    #[test]
    fn a_rollout_goes_as_in_the_comment_of_the_controller() {
        // Ten replicas with a surge of 3 and at most 2 unavailable. First 3 new instances start and 2 old ones stop,
        // then 2 more start. The new ones never become available and an old one fails, so no more are stopped.
        let rules = limits(10, "3", "2");
        assert_eq!(rules.next(10, counts((0, 0), (10, 10))), (3, 2));
        assert_eq!(rules.next(10, counts((3, 0), (8, 8))), (2, 0));
        assert_eq!(rules.next(10, counts((5, 0), (8, 7))), (0, 0));
        // On rollback, 4 of the 5 bad instances stop, which lets the missing good ones start.
        assert_eq!(rules.next(10, counts((8, 7), (5, 0))), (0, 4));
        assert_eq!(rules.next(10, counts((8, 7), (1, 0))), (2, 0));
    }

    #[test]
    fn limits_are_rounded_as_in_the_documentation() {
        // With the default limits, at least 75% of the instances stay available and at most 125% run.
        assert_eq!(limits(4, "25%", "25%").next(4, counts((0, 0), (4, 4))), (1, 1));
        assert_eq!(limits(3, "25%", "25%").next(3, counts((0, 0), (3, 3))), (1, 0));
        assert_eq!(limits(3, "0", "25%").next(3, counts((0, 0), (3, 3))), (0, 1), "else nothing would go on");
        assert_eq!(limits(4, "0", "100%").next(4, counts((0, 0), (4, 4))), (0, 4));
    }

    #[test]
    fn scaling_keeps_the_proportion_of_the_versions() {
        let scaled =
            |new, old, to| scale_proportionally(counts((new, 0), (old, old)), 10, to, Amount::Instances(3));
        // The example of the documentation: of 5 more pods, 3 are old and 2 are new.
        assert_eq!(scaled(5, 8, 15), (7, 11));
        assert_eq!([scaled(5, 8, 5), scaled(5, 8, 0)], [(3, 5), (0, 0)]);
        assert_eq!([scaled(10, 0, 15), scaled(0, 10, 15)], [(15, 0), (0, 15)]);
    }

    #[test]
    fn broken_old_instances_go_first() {
        assert_eq!(limits(4, "1", "0").next(4, counts((1, 1), (4, 2))), (0, 1));
        assert_eq!(limits(4, "1", "0").next(4, counts((1, 0), (4, 2))), (0, 0));
    }

    #[test]
    fn a_canary_stops_at_its_share() {
        let rules = limits(10, "25%", "25%");
        assert_eq!(rules.next(2, counts((0, 0), (10, 10))), (2, 2));
        assert_eq!(rules.next(2, counts((2, 2), (8, 8))), (0, 0));
        let share = |percent: f64| Ratio::new(percent / 100.0).expect("a share");
        let of_ten =
            [0.0, 1.0, 10.0, 41.0, 45.0, 99.0, 100.0].map(|percent| canary_count(share(percent), 10));
        assert_eq!(of_ten, [0, 1, 1, 4, 5, 9, 10]);
        assert_eq!((canary_count(share(5.0), 1), canary_count(share(50.0), 2)), (1, 1));
    }
}
