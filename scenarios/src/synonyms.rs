//! The glossary's other names for settings, choices, faults, roles and models. The build script takes them from
//! `glossary/terms.ron`.

/// Each name with the word that it stands for.
pub(crate) struct Synonyms(pub(crate) &'static [(&'static str, &'static str)]);

pub(crate) const SETTINGS: Synonyms = Synonyms(include!(concat!(env!("OUT_DIR"), "/setting_synonyms.rs")));
pub(crate) const FAULTS: Synonyms = Synonyms(include!(concat!(env!("OUT_DIR"), "/fault_synonyms.rs")));
pub(crate) const MODELS: Synonyms = Synonyms(include!(concat!(env!("OUT_DIR"), "/model_synonyms.rs")));
pub(crate) const CHOICES: Synonyms = Synonyms(include!(concat!(env!("OUT_DIR"), "/choice_synonyms.rs")));
pub(crate) const ROLES: Synonyms = Synonyms(include!(concat!(env!("OUT_DIR"), "/role_synonyms.rs")));

impl Synonyms {
    /// Returns the words for which a name may stand, in one model or another. Ignores case, separators and a plural.
    pub(crate) fn meanings_of(&self, typed: &str) -> impl Iterator<Item = &'static str> + use<> {
        let typed = letters(typed);
        let is_meant = move |name: &str| {
            let singular = typed.strip_suffix('s');
            each_letter(name).eq(typed.chars())
                || singular.is_some_and(|typed| each_letter(name).eq(typed.chars()))
        };
        self.0.iter().filter(move |(name, _)| is_meant(name)).flat_map(|(_, meanings)| meanings.split(' '))
    }
}

/// Returns a name in lower case, without the separators between its words.
#[must_use]
pub fn letters(name: &str) -> String {
    each_letter(name).collect()
}

fn each_letter(name: &str) -> impl Iterator<Item = char> {
    name.chars().filter(|letter| ![' ', '-', '_', '.'].contains(letter)).flat_map(char::to_lowercase)
}
