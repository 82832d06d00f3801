//! The glossary's other names for settings, faults and models. The build script takes them from `glossary/terms.ron`.

use crate::syntax::letters;

/// Each name with the word that it stands for.
pub(crate) struct Synonyms(pub(crate) &'static [(&'static str, &'static str)]);

pub(crate) const SETTINGS: Synonyms = Synonyms(include!(concat!(env!("OUT_DIR"), "/setting_synonyms.rs")));
pub(crate) const FAULTS: Synonyms = Synonyms(include!(concat!(env!("OUT_DIR"), "/fault_synonyms.rs")));
pub(crate) const MODELS: Synonyms = Synonyms(include!(concat!(env!("OUT_DIR"), "/model_synonyms.rs")));

impl Synonyms {
    /// Ignores case, separators and a plural.
    pub(crate) fn meaning_of(&self, typed: &str) -> Option<&'static str> {
        let typed = letters(typed);
        let is_meant = |name: &str| letters(name) == typed || typed.strip_suffix('s') == Some(&letters(name));
        self.0.iter().find(|(name, _)| is_meant(name)).map(|(_, meaning)| *meaning)
    }
}
