//! Guesses which fields are sizes, such as node counts, for models from other crates that mark no field with
//! `#[describe(size)]`.

use sim_core::__private::{Description, Member, Shape};

use crate::format::schema::{ModelSpec, registry};

const USUAL_SIZES: &[&str] = &["instances", "workers", "nodes", "concurrency", "places", "copies", "n"];

/// Returns the field names to treat as sizes in `model`. The list is empty if the model is built in or declares its own
/// size fields.
pub(crate) fn implied_sizes(model: &ModelSpec) -> &'static [&'static str] {
    let outside = registry::models().find(model.name()).filter(|_| !registry::is_built_in(model));
    if outside.is_some_and(|entry| !declares_size(entry.shape, &mut Vec::new())) { USUAL_SIZES } else { &[] }
}

/// Returns whether `shape` or a type nested in it declares a size field. `seen` lists the types already visited, so
/// that the search stops at a recursive type.
fn declares_size(shape: Shape, seen: &mut Vec<Description>) -> bool {
    match shape.item() {
        Shape::Map([_, value]) => return declares_size(*value, seen),
        Shape::Tuple(shapes) => return shapes.iter().any(|shape| declares_size(*shape, seen)),
        _ => {}
    }
    if let Some(description) = shape.description() {
        if seen.iter().any(|other| other.is_same(&description)) {
            return false;
        }
        seen.push(description);
    }
    shape.members().iter().any(|member: &Member| member.is_size() || declares_size(member.shape, seen))
}

#[cfg(test)]
mod tests {
    #![expect(dead_code, reason = "only the shapes matter")]

    use std::collections::BTreeMap;

    use sim_core::Describe;

    use super::declares_size;

    #[derive(Describe)]
    struct Tree {
        workers: u32,
        children: Vec<Tree>,
    }

    #[derive(Describe)]
    struct Pool {
        #[describe(size)]
        threads: u32,
    }

    #[derive(Describe)]
    struct Nested {
        tree: Tree,
        pools: BTreeMap<String, Option<Pool>>,
    }

    #[test]
    fn a_declaration_counts_at_any_depth() {
        let declared =
            [Tree::SHAPE, Pool::SHAPE, Nested::SHAPE].map(|shape| declares_size(shape, &mut Vec::new()));
        assert_eq!(declared, [false, true, true]);
    }
}
