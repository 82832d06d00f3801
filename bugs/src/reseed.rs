//! Continues a run with other random draws. The run stays the same up to the time of the reseed.

use scenarios::format::schema::Scenario;
use sim_core::SimDuration;
use sim_core::faults::intervention::Change;
#[cfg(feature = "search")]
use sim_core::faults::intervention::Entity;

/// The treatment of the reseeds that a scenario already has, from some time on. Each would restore its own draws.
#[derive(Clone, Copy, Debug)]
#[cfg_attr(not(feature = "search"), expect(dead_code, reason = "regression runs only shift"))]
pub(crate) enum LaterReseeds {
    Keep,
    /// Adds this number to their seeds.
    Shift(u64),
    Remove,
}

/// Gives `entity` the draws of `seed` from the time `from` on. The new reseed is the scenario's last intervention.
#[cfg(feature = "search")]
pub(crate) fn reseed(
    scenario: &mut Scenario,
    entity: Entity,
    from: SimDuration,
    seed: u64,
    later: LaterReseeds,
) {
    later.apply(scenario, from);
    scenario.interventions.push(Change::Reseed { entity, from, seed });
}

impl LaterReseeds {
    /// Treats the reseeds at `start` and after it. Alone, this serves a run that gets another seed of its own.
    pub(crate) fn apply(self, scenario: &mut Scenario, start: SimDuration) {
        scenario.interventions.retain_mut(|change| {
            let Change::Reseed { from, seed, .. } = change else { return true };
            match self {
                _ if *from < start => true,
                LaterReseeds::Keep => true,
                LaterReseeds::Shift(offset) => {
                    *seed = seed.wrapping_add(offset);
                    true
                }
                LaterReseeds::Remove => false,
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use sim_core::SimDuration;
    use sim_core::faults::intervention::{Change, Entity};

    use super::{LaterReseeds, reseed};

    #[test]
    fn only_the_reseeds_from_the_new_one_on_change() {
        let at = |(ms, seed): &(u64, u64)| Change::Reseed {
            entity: Entity::All,
            from: SimDuration::ms(*ms),
            seed: *seed,
        };
        let check = |later, expected: &[(u64, u64)]| {
            let mut scenario = scenarios::resolve::load("solo/restart", &[]).expect("a scenario").scenario;
            scenario.interventions = [(1, 10), (2, 20), (3, 30)].iter().map(at).collect();
            reseed(&mut scenario, Entity::All, SimDuration::ms(2), 7, later);
            assert_eq!(scenario.interventions, Vec::from_iter(expected.iter().map(at)));
        };
        check(LaterReseeds::Keep, &[(1, 10), (2, 20), (3, 30), (2, 7)]);
        check(LaterReseeds::Shift(5), &[(1, 10), (2, 25), (3, 35), (2, 7)]);
        check(LaterReseeds::Remove, &[(1, 10), (2, 7)]);
    }
}
