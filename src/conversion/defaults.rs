//! Finds the defaults of a type's fields, which only serde knows: it reads the smallest file that has a value of the
//! type, and writes that file again with all fields.

use scenarios::format::schema::Scenario;
use scenarios::format::teaching::scenario_document;
use scenarios::syntax::Document;
use scenarios::syntax::data::has_fields;
use scenarios::syntax::data::write::Data;
use serde_json::{Map, Value, json};
use sim_core::types::describe::{Member, Shape};

/// One step from a value to a value inside it.
#[derive(Clone)]
pub(super) enum Step {
    /// A field, and the shape that has it.
    Field(&'static str, Shape),
    Variant(&'static str),
    Item,
    /// The value of a map's entry, and the shape of its key.
    Entry(Shape),
}

/// Reads a scenario without validating it, and writes it with its defaults.
pub(super) fn of_scenario(text: &str) -> Option<String> {
    Some(scenario_document("", text, &[]).ok()?.read::<Scenario>().ok()?.to_text())
}

/// Returns the fields of the smallest value of `shape`, at `path` in a file of the shape `root`. `with_defaults` reads
/// a file and writes it with its defaults.
pub(super) fn at(
    root: Shape,
    path: &[Step],
    shape: Shape,
    with_defaults: &dyn Fn(&str) -> Option<String>,
) -> Option<Value> {
    let key = |shape| smallest(shape).to_string().replace('"', "");
    let file = path.iter().rev().fold(smallest(shape), |inner, step| match step {
        Step::Field(name, parent) => {
            let mut outer = smallest(*parent);
            outer[name] = inner;
            outer
        }
        Step::Variant(name) => json!({ *name: inner }),
        Step::Item => json!([inner]),
        Step::Entry(keys) => json!({ key(*keys): inner }),
    });
    let whole = Document::parse(&with_defaults(&file.to_string())?, "", root, &[]).ok()?;
    let whole = serde_json::to_value(Data::of(whole.root(), root)).ok()?;
    let found = path.iter().try_fold(&whole, |value, step| match step {
        Step::Field(name, _) | Step::Variant(name) => value.get(name),
        Step::Item => value.get(0),
        Step::Entry(keys) => value.get(key(*keys)),
    });
    found.cloned()
}

/// Returns a value that has only what is required. It need not pass validation.
fn smallest(shape: Shape) -> Value {
    match shape {
        Shape::Plain(name, _) => match name {
            "bool" => json!(false),
            "String" | "str" | "char" => json!("a"),
            "SimDuration" | "Time" => json!("1s"),
            "Rate" | "Bandwidth" => json!("1/s"),
            _ => json!(1),
        },
        Shape::Optional(_) | Shape::Tuple([]) => Value::Null,
        Shape::List(_) => json!([]),
        Shape::Map(_) => json!({}),
        Shape::Tuple(parts) => parts.iter().copied().map(smallest).collect(),
        _ if has_fields(shape) => {
            let members = shape.members();
            let required = members.iter().filter(|field| !field.is_optional());
            required.map(|field| (field.name.into(), smallest(field.shape))).collect::<Map<_, _>>().into()
        }
        _ => {
            // A variant that contains no other named type ends a recursive type.
            let is_leaf =
                |shape: Shape| !matches!(shape, Shape::Named(_) | Shape::Fields(_) | Shape::Tuple([_, ..]));
            let rank = |variant: &&Member| match variant.shape {
                Shape::Tuple([]) => 0,
                shape if is_leaf(shape) => 1,
                shape if has_fields(shape) => {
                    2 + shape
                        .members()
                        .iter()
                        .filter(|field| !field.is_optional() && !is_leaf(field.shape))
                        .count()
                }
                _ => usize::MAX,
            };
            let members = shape.members();
            members
                .iter()
                .min_by_key(rank)
                .map_or(Value::Null, |variant| json!({ variant.name: smallest(variant.shape) }))
        }
    }
}
