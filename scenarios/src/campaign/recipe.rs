//! The manifest of an output folder: the commands and the full scenario texts, including arrival times, needed to
//! reproduce its runs. Reproducing needs neither the original files nor the build's scenario library.

use serde::{Deserialize, Serialize};
use sim_core::fingerprint::content;
use sim_core::sorted::{SortedMap, SortedSet};

use super::folder::Folder;
use crate::error::ScenarioError;
use crate::load::Loaded;

/// File name of the manifest.
pub const RECIPE: &str = "campaign.json";

/// The manifest of an output folder: the scenarios and commands behind its runs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recipe {
    schema: u32,
    /// The commands that produced the runs, without options that do not affect results.
    #[serde(default)]
    commands: SortedSet<String>,
    /// Scenario texts by content hash. Scenarios that differ only in overrides share a text.
    texts: SortedMap<String, String>,
    /// Scenarios by the hash that identifies them in the run log.
    scenarios: SortedMap<String, Variant>,
}

/// A scenario in the manifest: its name, overrides and text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Variant {
    pub name: String,
    /// The `--set` overrides that the scenario ran with.
    #[serde(default)]
    pub set: Vec<String>,
    /// Hash of the scenario's text, a key of `Recipe::texts`.
    text: String,
}

impl Variant {
    /// Returns true if both scenarios have the same name and overrides.
    #[must_use]
    pub fn is_as_typed(&self, other: &Variant) -> bool {
        (&self.name, &self.set) == (&other.name, &other.set)
    }
}

impl Recipe {
    /// Reads a folder's manifest, or returns an empty one if the file does not exist.
    ///
    /// # Errors
    /// If the file cannot be read or is not a squall manifest.
    pub fn read(folder: &Folder) -> Result<Recipe, ScenarioError> {
        let Some(text) = folder.read(RECIPE)? else { return Ok(Recipe { schema: 1, ..Recipe::default() }) };
        serde_json::from_slice(&text).map_err(|why| {
            let path = folder.path().join(RECIPE);
            ScenarioError::Folder(format!(
                "{}: not a file that squall wrote: {why}. Choose another --out",
                path.display()
            ))
        })
    }

    /// Serializes the manifest as JSON.
    #[must_use]
    pub fn to_text(&self) -> String {
        // Serializing strings cannot fail.
        format!("{}\n", serde_json::to_string_pretty(self).unwrap_or_default())
    }

    /// Adds a command. Returns true if it is new.
    pub fn add_command(&mut self, command: &str) -> bool {
        self.commands.insert(command.to_string())
    }

    /// Adds a scenario. Returns true if it is new.
    pub fn add(&mut self, loaded: &Loaded) -> bool {
        if self.scenarios.contains_key(&loaded.hash) {
            return false;
        }
        let text = format!("{:016x}", content(&loaded.text));
        self.texts.entry(text.clone()).or_insert_with(|| loaded.text.clone());
        let variant = Variant { name: loaded.name.clone(), set: loaded.overrides.clone(), text };
        self.scenarios.insert(loaded.hash.clone(), variant);
        true
    }

    /// Merges another manifest into this one.
    pub fn add_all(&mut self, other: Recipe) {
        self.commands.extend(other.commands);
        self.texts.extend(other.texts);
        self.scenarios.extend(other.scenarios);
    }

    /// Returns the scenarios, keyed by hash.
    #[must_use]
    pub fn scenarios(&self) -> &SortedMap<String, Variant> {
        &self.scenarios
    }

    /// Loads the scenario with this hash.
    ///
    /// # Errors
    /// If the manifest has no such scenario, or this build cannot run it.
    pub fn load(&self, hash: &str) -> Result<Loaded, ScenarioError> {
        let variant = self.scenarios.get(hash);
        let Some((variant, text)) = variant.and_then(|own| Some((own, self.texts.get(&own.text)?))) else {
            return Err(ScenarioError::Folder(format!("{RECIPE} has no scenario {hash}")));
        };
        Loaded::parse(&variant.name, text, &variant.set)
    }
}
