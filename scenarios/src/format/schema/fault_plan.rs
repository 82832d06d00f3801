//! The fault plan of a scenario as the engine takes it, with a product's words for roles translated.

use sim_core::Target;
use sim_core::faults::{Fault, PlannedFault, Trigger, TriggerCondition};

use super::Scenario;

impl Scenario {
    /// Returns the scenario's faults in the engine's form.
    #[must_use]
    pub fn fault_plan(&self) -> Vec<PlannedFault> {
        let translate = |word: &mut String| {
            let (group, role) =
                word.rsplit_once('/').map_or((None, word.as_str()), |(group, role)| (Some(group), role));
            if let Some(role) = self.role_named(group, role) {
                *word = group.map_or(role.into(), |group| format!("{group}/{role}"));
            }
        };
        let mut specs = self.faults.clone();
        let earliest = self.model.faults_from().map(|(_, from)| from).unwrap_or_default();
        for spec in &mut specs {
            if let Trigger::Every { from, .. }
            | Trigger::Randomly { from, .. }
            | Trigger::Chance { from, .. }
            | Trigger::On { from, .. } = &mut spec.when
            {
                *from = earliest.max(*from);
            }
            if let Target::Role(word) | Target::NotRole(word) = spec.target.pool_mut() {
                translate(word);
            }
            let triggers = match &mut spec.when {
                Trigger::On { event, .. } => std::slice::from_mut(event),
                Trigger::InOrder { events, .. } => events.as_mut_slice(),
                _ => &mut [],
            };
            for event in triggers.iter_mut().chain(&mut spec.until) {
                if let TriggerCondition::Becomes(word) = event {
                    translate(word);
                }
            }
        }
        specs
    }

    /// Returns the role that a word means in `group`, or in any group. Returns `None` if the model has only the names of its
    /// vocabulary, or does not know the word.
    pub(crate) fn role_named(&self, group: Option<&str>, word: &str) -> Option<&'static str> {
        let words = self.model.get().capabilities().roles?.role_words(group);
        words.into_iter().find(|(known, _)| *known == word).map(|(_, role)| role)
    }

    /// Returns whether a fault is a restart with a duration, although the model boots at once.
    pub(crate) fn ignores_duration(&self, planned: &PlannedFault) -> bool {
        planned.fault == Fault::Restart && planned.duration.is_some() && !self.model.get().has_planned_stops()
    }
}
