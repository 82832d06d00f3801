//! Conversions between [`Model::inspect`] and the deprecated methods `view`, `view_json`, `glance` and `stored`.

use serde_json::Value;
use sim_core::recording::Glance;

use crate::model::{Model, Moment, NodeState, StateView};

/// Fills a view from the deprecated methods.
#[expect(deprecated, reason = "models in other crates implement them")]
pub(crate) fn inspect<M: Model>(state: NodeState<'_, M>, view: &mut StateView<'_>) {
    match state {
        NodeState::Up(node) => {
            M::glance(node, view);
            let Some(moment) = view.moment() else { return };
            let text = M::view(node, moment);
            if let Some(json) = M::view_json(node, moment).filter(|_| !text.is_empty()) {
                view.json(|| json);
            }
            view.text(|| text);
        }
        NodeState::Down(model, disk) => {
            if let Some(stored) = model.stored(disk) {
                view.stored(stored);
            }
        }
    }
}

/// The text and the JSON that a model's `inspect` sets.
pub(crate) fn explicit<M: Model>(
    state: NodeState<'_, M>,
    moment: Option<&Moment>,
) -> (String, Option<Value>) {
    let mut fields = Glance::default();
    let mut view = StateView::full(&mut fields, moment);
    M::inspect(state, &mut view);
    view.into_explicit()
}

/// Implements the deprecated methods for their callers in other crates. The model must implement `inspect`.
macro_rules! deprecated_views {
    () => {
        fn view(node: &Self::Node, moment: &$crate::model::Moment) -> String {
            $crate::frozen::views::explicit::<Self>($crate::model::NodeState::Up(node), Some(moment)).0
        }
        fn view_json(node: &Self::Node, moment: &$crate::model::Moment) -> Option<serde_json::Value> {
            $crate::frozen::views::explicit::<Self>($crate::model::NodeState::Up(node), Some(moment)).1
        }
        fn glance(node: &Self::Node, glance: &mut sim_core::recording::Glance) {
            Self::inspect($crate::model::NodeState::Up(node), &mut $crate::model::StateView::brief(glance));
        }
        fn stored(&self, disk: &sim_core::disk::Disk) -> Option<$crate::model::Stored> {
            let (text, json) =
                $crate::frozen::views::explicit($crate::model::NodeState::Down(self, disk), None);
            Some($crate::model::Stored { text, json: json? })
        }
    };
}
pub(crate) use deprecated_views;
