//! Reads the name of a check, in place of a metric, as the check's failure rate.

use checks::metric::failure_rate::FailureRate;
use checks::metric::is_known;
use scenarios::format::check_name;
use scenarios::format::schema::{CheckSpec, Scenario};
use scenarios::format::validated::erased;
use scenarios::syntax::read_node;
use scenarios::syntax::write::tree;
use sim_core::Describe as _;

/// A check that the user has named.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NamedCheck {
    /// The name of its failure rate.
    pub metric: String,
    /// The override that adds the check, if the scenario lacks it.
    pub addition: Option<String>,
}

impl NamedCheck {
    /// Finds a check by its name in results (`no stale reads`) or in files (`NoStaleReads`). A check that the scenario lacks
    /// must need no settings.
    #[must_use]
    pub fn find(scenario: &Scenario, name: &str) -> Option<NamedCheck> {
        let name = match FailureRate::of_metric(name) {
            Some(FailureRate::Check(check)) => check,
            _ if is_known(name) => return None,
            _ => name,
        };
        let name = name.to_lowercase();
        let name = check_name::current(&name);
        let is_meant = |check: &CheckSpec| {
            let text = ron::to_string(erased(check)).unwrap_or_default();
            let variant = tree(&text).and_then(|node| CheckSpec::SHAPE.member(node.name()?));
            letters(&check.name()) == letters(name)
                || variant.is_some_and(|own| letters(own.name) == letters(name))
        };
        let named = |check: &CheckSpec, addition| NamedCheck {
            metric: FailureRate::Check(&check.name()).metric(),
            addition,
        };
        if let Some(check) = scenario.checks.iter().find(|check| is_meant(check)) {
            return Some(named(check, None));
        }
        let plain: Vec<CheckSpec> =
            CheckSpec::SHAPE.members().iter().filter_map(|own| read_node(&tree(own.name)?)).collect();
        let check = scenario.demonstrates.iter().chain(&plain).find(|check| is_meant(check))?;
        Some(named(check, Some(format!("checks+={}", ron::to_string(erased(check)).ok()?))))
    }
}

fn letters(name: &str) -> String {
    name.to_lowercase().replace(['_', '-', ' '], "")
}
