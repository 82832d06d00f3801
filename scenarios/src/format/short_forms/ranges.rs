//! An override of a number that has a range settles it: `workers=4` removes `ranges.workers`.

use crate::syntax::{Kind, Node};

pub(super) fn remove_settled(root: &mut Node) {
    let services = root.field_mut("model").and_then(|model| model.field_mut("services"));
    let Some(Node { kind: Kind::Map(services), .. }) = services else { return };
    for (_, service) in services {
        let Some(Node { kind: Kind::Record(_, ranges), .. }) = service.field("ranges") else { continue };
        let is_open = |name: &str, range: &Node| {
            let value = service.field(name).map(|value| value.field("count").unwrap_or(value));
            value.is_none_or(|value| value.span.source <= range.span.source)
        };
        let open = ranges.iter().filter(|(name, range)| is_open(&name.text, range)).cloned().collect();
        if let Some(ranges) = service.field_mut("ranges") {
            ranges.kind = Kind::Record(None, open);
        }
    }
}
