//! Reads the facts that a description keeps as sentences of its text.
//!
//! [`Member`] and [`Description`] are released with struct literals, and programs hand their `Shape` back to Squall, so a
//! further field would be lost on the way. The derive macro writes these sentences, and only this module reads them.

use crate::types::describe::{Description, Member};

impl Member {
    /// Returns the other names that scenario files may use for this member.
    pub fn aliases(&self) -> impl Iterator<Item = &'static str> + use<> {
        aliases_in(self.text)
    }

    /// Returns true if `#[describe(size)]` marks the member as an amount of a resource, such as nodes or cores.
    #[must_use]
    pub fn is_size(&self) -> bool {
        self.text.ends_with("Counts as a size in comparisons.")
    }
}

impl Description {
    /// The name that serde has for the type, if it is not `name`.
    #[must_use]
    pub fn alias(&self) -> Option<&'static str> {
        aliases_in(self.text).next()
    }

    /// Returns the items of the list "Not modeled:" in a preset's comment.
    pub fn gaps(&self) -> impl Iterator<Item = &'static str> + use<> {
        let (_, list) = self.text.split_once("Not modeled:\n").unwrap_or_default();
        list.lines().map_while(|line| line.strip_prefix("- "))
    }
}

fn aliases_in(text: &'static str) -> impl Iterator<Item = &'static str> {
    let list = text.rsplit_once("Also accepted: `").and_then(|(_, rest)| rest.split_once("`."));
    list.into_iter().flat_map(|(list, _)| list.split("`, `"))
}
