//! What repeats the runs of a folder: the scenarios as they were, arrivals included, and the commands. Neither the files
//! that they came from nor the library of the build is needed.

use serde::{Deserialize, Serialize};
use sim_core::fingerprint::content;
use sim_core::sorted::{SortedMap, SortedSet};

use super::folder::Folder;
use crate::error::ScenarioError;
use crate::load::Loaded;

/// The file.
pub const RECIPE: &str = "campaign.json";

/// The scenarios of a folder's runs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recipe {
    schema: u32,
    /// The commands that ran them, without what changes no result.
    #[serde(default)]
    commands: SortedSet<String>,
    /// The scenarios' texts by their hashes: those that differ in overrides alone share one.
    texts: SortedMap<String, String>,
    /// The scenarios by the hashes that the log names them by.
    scenarios: SortedMap<String, Variant>,
}

/// A scenario.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Variant {
    /// Its name.
    pub name: String,
    /// The overrides it ran with.
    #[serde(default)]
    pub set: Vec<String>,
    /// The hash of its text.
    text: String,
}

impl Variant {
    /// Whether the same command names both.
    #[must_use]
    pub fn is_as_typed(&self, other: &Variant) -> bool {
        (&self.name, &self.set) == (&other.name, &other.set)
    }
}

impl Recipe {
    /// Reads a folder's recipe; one without scenarios if there is none.
    ///
    /// # Errors
    /// The file cannot be read, or is none of squall's.
    pub fn read(folder: &Folder) -> Result<Recipe, ScenarioError> {
        let Some(text) = folder.read(RECIPE)? else { return Ok(Recipe { schema: 1, ..Recipe::default() }) };
        serde_json::from_slice(&text).map_err(|why| {
            let path = folder.path().join(RECIPE);
            ScenarioError::Folder(format!(
                "{}: no file of squall's: {why}. Choose another --out",
                path.display()
            ))
        })
    }

    /// The recipe as a file's text.
    #[must_use]
    pub fn to_text(&self) -> String {
        // Strings can always be written.
        format!("{}\n", serde_json::to_string_pretty(self).unwrap_or_default())
    }

    /// Adds a command; answers whether it is new.
    pub fn add_command(&mut self, command: &str) -> bool {
        self.commands.insert(command.to_string())
    }

    /// Adds a scenario; answers whether it is new.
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

    /// Takes over what another has.
    pub fn add_all(&mut self, other: Recipe) {
        self.commands.extend(other.commands);
        self.texts.extend(other.texts);
        self.scenarios.extend(other.scenarios);
    }

    /// The scenarios by their hashes.
    #[must_use]
    pub fn scenarios(&self) -> &SortedMap<String, Variant> {
        &self.scenarios
    }

    /// A scenario, ready to run.
    ///
    /// # Errors
    /// It is not there, or this build cannot run it.
    pub fn load(&self, hash: &str) -> Result<Loaded, ScenarioError> {
        let variant = self.scenarios.get(hash);
        let Some((variant, text)) = variant.and_then(|own| Some((own, self.texts.get(&own.text)?))) else {
            return Err(ScenarioError::Folder(format!("{RECIPE} has no scenario {hash}")));
        };
        Loaded::parse(&variant.name, text, &variant.set)
    }
}
