//! Conversions between [`Model::inspect`] and the deprecated methods `view`, `view_json`, `glance` and `stored`.

use serde_json::Value;
use sim_core::__private::StateSnapshot;

use crate::interface::{Model, NodeState, ObservedAt, StateView};

/// Fills `view` by calling the model's deprecated methods.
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

/// Calls the model's `inspect` and returns the text and JSON that it set explicitly.
pub(crate) fn explicit<M: Model>(
    state: NodeState<'_, M>,
    moment: Option<&ObservedAt>,
) -> (String, Option<Value>) {
    let mut fields = StateSnapshot::default();
    let mut view = StateView::full(&mut fields, moment);
    M::inspect(state, &mut view);
    view.into_explicit()
}

/// Implements the deprecated view methods in terms of `inspect`, for callers in other crates. The model must implement
/// `inspect`.
macro_rules! deprecated_views {
    () => {
        fn view(node: &Self::Node, moment: &$crate::interface::ObservedAt) -> String {
            $crate::compat::views::explicit::<Self>($crate::interface::NodeState::Up(node), Some(moment)).0
        }
        fn view_json(node: &Self::Node, moment: &$crate::interface::ObservedAt) -> Option<serde_json::Value> {
            $crate::compat::views::explicit::<Self>($crate::interface::NodeState::Up(node), Some(moment)).1
        }
        fn glance(node: &Self::Node, snapshot: &mut sim_core::__private::StateSnapshot) {
            Self::inspect(
                $crate::interface::NodeState::Up(node),
                &mut $crate::interface::StateView::brief(snapshot),
            );
        }
        fn stored(&self, disk: &sim_core::Disk) -> Option<$crate::interface::DiskView> {
            let (text, json) =
                $crate::compat::views::explicit($crate::interface::NodeState::Down(self, disk), None);
            Some($crate::interface::DiskView { text, json: json? })
        }
    };
}
pub(crate) use deprecated_views;
