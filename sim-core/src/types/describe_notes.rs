//! Reads the facts that a description keeps as sentences of its text.
//!
//! [`Member`] and [`Description`] are released with struct literals, and programs hand their `Shape` back to Squall, so a
//! further field would be lost on the way. The derive macro writes these sentences, and only this module reads them.

use crate::types::describe::{Description, Member};

/// A product's way to write a field's value, which scenario files accept beside Squall's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Spelling {
    /// A bare number is in seconds, and `m` means minutes.
    Seconds,
    /// A bare number is in milliseconds, and `m` means minutes. A `u32` of milliseconds also takes a length of time.
    Milliseconds,
    /// A bare number above 1 is a percentage.
    Percent,
    /// Kubernetes' quantity of CPU, such as `500m`.
    Cores,
    /// `on` and `yes` are true, and `off` and `no` are false.
    OnOff,
    /// A list is one text, with spaces between the items.
    Words,
}

#[doc(hidden)]
impl Member {
    /// Returns the product's spelling that `#[describe(…)]` declares for the field's value.
    #[must_use]
    pub fn spelling(&self) -> Option<Spelling> {
        const SENTENCES: [(&str, Spelling); 6] = [
            ("A bare number is in seconds.", Spelling::Seconds),
            ("A bare number is in milliseconds.", Spelling::Milliseconds),
            ("A bare number above 1 is a percentage.", Spelling::Percent),
            ("The suffix `m` means millicores.", Spelling::Cores),
            ("Also takes on, off, yes and no.", Spelling::OnOff),
            ("Also takes one text with spaces.", Spelling::Words),
        ];
        SENTENCES.iter().find(|(sentence, _)| self.text.contains(sentence)).map(|(_, spelling)| *spelling)
    }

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
    #[doc(hidden)]
    pub fn gaps(&self) -> impl Iterator<Item = &'static str> + use<> {
        let (_, list) = self.text.split_once("Not modeled:\n").unwrap_or_default();
        list.lines().map_while(|line| line.strip_prefix("- "))
    }
}

fn aliases_in(text: &'static str) -> impl Iterator<Item = &'static str> {
    let list = text.rsplit_once("Also accepted: `").and_then(|(_, rest)| rest.split_once("`."));
    list.into_iter().flat_map(|(list, _)| list.split("`, `"))
}
