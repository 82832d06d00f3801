//! A scenario that a test builds from text.

use scenarios::catalog::typed_overrides::expand;
use scenarios::format::validated::ValidScenario;

use crate::sim::Error;

/// A valid scenario, for [`check_scenario`](crate::testing::check_scenario). Its settings are text, as in a file.
#[derive(Clone, Debug, PartialEq)]
pub struct Scenario(scenarios::format::schema::Scenario);

impl Scenario {
    /// Parses and validates a scenario. `origin` names it in messages. Register your own model first.
    ///
    /// # Errors
    /// The mistake in the text, with its position.
    pub fn parse(text: &str, origin: &str) -> Result<Scenario, Error> {
        scenarios::format::schema::Scenario::parse(text, origin).map(Scenario).map_err(Error::of)
    }

    /// Changes one setting, as `--set` does: `network.link.loss=1%`, or just `loss=1%`. A change removes `demonstrates`.
    ///
    /// # Errors
    /// The path or the value is invalid. The scenario then stays as it was.
    pub fn set(&mut self, setting: &str) -> Result<(), Error> {
        let loaded = ValidScenario::embedded("scenario", &self.to_text(), &[]).map_err(Error::of)?;
        let expanded = expand(loaded.clone(), &[setting.into()]).map_err(Error::of)?;
        self.0 = loaded.with(&expanded.overrides).map_err(Error::of)?.scenario;
        Ok(())
    }

    /// Returns the scenario as RON, with all its settings.
    #[must_use]
    pub fn to_text(&self) -> String {
        self.0.to_text()
    }
}
