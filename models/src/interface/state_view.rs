//! The arguments of [`Model::inspect`]: a node's state, and the view that the model fills from it.

use std::hash::Hash;
use std::ops::{Deref, DerefMut};

use serde_json::{Map, Value};
use sim_core::Disk;
use sim_core::observers::recording::StateSnapshot;

use crate::interface::facts::Fact;
use crate::interface::{DiskView, Model, ObservedAt};

/// The state of one node.
#[non_exhaustive]
#[expect(missing_debug_implementations, reason = "a node need not be printable")]
pub enum NodeState<'a, M: Model> {
    /// The node is running.
    Up(&'a M::Node),
    /// The node is down, and would boot with these settings from this disk.
    Down(&'a M, &'a Disk),
}

/// A description of a node's state, as named fields, text and JSON.
///
/// A model adds fields with the methods of [`StateSnapshot`]. The player and `diagnose` follow the fields from step to
/// step, and `replay --at` generates text and JSON from the fields. A model can set its own, longer text and JSON
/// instead.
#[derive(Debug)]
pub struct StateView<'a> {
    fields: &'a mut StateSnapshot,
    is_full: bool,
    moment: Option<&'a ObservedAt>,
    text: String,
    json: Option<Value>,
}

impl<'a> StateView<'a> {
    /// Creates a view that collects only fields, and no text or JSON. It is cheap enough to fill after every step.
    #[must_use]
    #[doc(hidden)]
    pub fn brief(fields: &'a mut StateSnapshot) -> StateView<'a> {
        StateView { fields, is_full: false, moment: None, text: String::new(), json: None }
    }

    /// Creates a view that also collects text and JSON. `moment` is required if the node is up.
    #[must_use]
    #[doc(hidden)]
    pub fn full(fields: &'a mut StateSnapshot, moment: Option<&'a ObservedAt>) -> StateView<'a> {
        StateView { is_full: true, moment, ..StateView::brief(fields) }
    }

    /// Returns the time of inspection and the node's clock. `None` if the node is down, or if the view collects only
    /// fields.
    #[must_use]
    pub fn moment(&self) -> Option<&'a ObservedAt> {
        self.moment
    }

    /// Shows a [fact](crate::interface::facts) in the diagram of the player's lecture view.
    pub fn show<F: Fact>(&mut self, fact: &F) {
        let add = |fields: &mut StateSnapshot| {
            if let Ok(json) = serde_json::to_string(fact) {
                fields.fact(F::KIND, fact.key(), json);
            }
        };
        match F::HASH {
            _ if !self.fields.wants_facts() => {}
            Some(hash) => self.fields.part((F::KIND, hash(fact)), add),
            None => add(self.fields),
        }
    }

    /// Shows the fact that `make` returns, which must depend on nothing but `inputs`. While those stay the same, a
    /// recording does not call `make` again.
    pub(crate) fn show_of<F: Fact>(&mut self, inputs: impl Hash, make: impl FnOnce() -> F) {
        if self.fields.wants_facts() {
            self.fields.part((F::KIND, inputs), |fields| StateView::brief(fields).show(&make()));
        }
    }

    /// Sets the text, which is otherwise generated from the fields. After that, no JSON is generated from the fields
    /// either. Does nothing unless the view was created with `StateView::full`.
    pub fn text(&mut self, text: impl FnOnce() -> String) {
        if self.is_full {
            self.text = text();
        }
    }

    /// Sets the JSON, which is otherwise generated from the fields. Does nothing unless the view was created with
    /// `StateView::full`.
    pub fn json(&mut self, json: impl FnOnce() -> Value) {
        if self.is_full {
            self.json = Some(json());
        }
    }

    /// Replaces both text and JSON with the contents of a disk.
    pub fn stored(&mut self, stored: DiskView) {
        (self.text, self.json) = (stored.text, Some(stored.json));
    }

    /// Returns the text and the JSON, generating them from the fields if the model set no text. If the model shows
    /// nothing, the text is empty and the JSON is `None`.
    #[must_use]
    #[doc(hidden)]
    pub fn finish(self) -> (String, Option<Value>) {
        if !self.text.is_empty() {
            return (self.text, self.json);
        }
        let (mut text, mut object) = (String::new(), Map::new());
        for (name, item, value) in self.fields.fields() {
            let name = if item.is_empty() { name.to_string() } else { format!("{name} {item}") };
            text.push_str(&format!("{name}: {value}\n"));
            object.insert(name, value.into());
        }
        (text, self.json.or((!object.is_empty()).then_some(Value::Object(object))))
    }
}

impl Deref for StateView<'_> {
    type Target = StateSnapshot;

    fn deref(&self) -> &StateSnapshot {
        self.fields
    }
}

impl DerefMut for StateView<'_> {
    fn deref_mut(&mut self) -> &mut StateSnapshot {
        self.fields
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use sim_core::observers::recording::StateSnapshot;

    use super::StateView;

    #[test]
    fn text_and_json_derive_from_fields() {
        let mut fields = StateSnapshot::default();
        let mut view = StateView::full(&mut fields, None);
        view.put("term", 3);
        view.indexed("next", 0, 12);
        assert_eq!(
            view.finish(),
            ("term: 3\nnext 0: 12\n".into(), Some(json!({ "term": "3", "next 0": "12" })))
        );
    }

    #[test]
    fn only_a_full_view_builds_the_long_text() {
        let mut fields = StateSnapshot::default();
        StateView::brief(&mut fields).text(|| unreachable!("too expensive for every step"));
        let mut view = StateView::full(&mut fields, None);
        view.text(|| "long".into());
        assert_eq!(view.finish(), ("long".into(), None));
    }
}
