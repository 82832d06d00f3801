//! Walks the types of the scenario format to list them, list their field paths and describe them as text.

use sim_core::Describe as _;
use sim_core::types::describe::{Description, Member, Shape};

use crate::format::schema::{FILE_SHAPE, ModelSpec};

/// Returns all structs and enums reachable from `shapes`, outermost first.
#[must_use]
pub fn types_in(shapes: &[Shape]) -> Vec<Description> {
    let mut found = Vec::new();
    shapes.iter().for_each(|shape| collect_types(*shape, &mut found));
    found
}

fn collect_types(shape: Shape, found: &mut Vec<Description>) {
    match shape {
        Shape::Plain(..) => {}
        Shape::Optional(inner) | Shape::List(inner) => collect_types(*inner, found),
        Shape::Map([_, value]) => collect_types(*value, found),
        Shape::Tuple(parts) => parts.iter().for_each(|part| collect_types(*part, found)),
        Shape::Fields(fields) => fields.iter().for_each(|field| collect_types(field.shape, found)),
        Shape::Named(description) => {
            let ty = description();
            match found.iter_mut().find(|known| is_one_type(known, &ty)) {
                Some(known) if known.members.len() < ty.members.len() => *known = ty,
                Some(_) => {}
                None => {
                    found.push(ty.clone());
                    ty.members.iter().for_each(|member| collect_types(member.shape, found));
                }
            }
        }
    }
}

/// Returns whether two descriptions are of one type. A model's settings begin with its count of nodes, which they lack
/// inside a service graph.
pub fn is_one_type(a: &Description, b: &Description) -> bool {
    let mut pairs = a.members.iter().rev().zip(b.members.iter().rev());
    (a.name, a.text) == (b.name, b.text) && pairs.all(|(a, b)| a.name == b.name)
}

/// Returns a suffix such as ` (of Raft)` that names the model to which `ty` belongs, if another type has the same name.
/// Otherwise returns an empty string.
#[must_use]
pub fn model_suffix(ty: &Description) -> String {
    if types_in(&[FILE_SHAPE]).iter().all(|other| other.name != ty.name || is_one_type(other, ty)) {
        return String::new();
    }
    // Service settings embed database settings, so attribute the type to the smallest model that contains it.
    let size = |model: &Member| {
        let held = types_in(&[model.shape]);
        held.iter().any(|held| held.is_same(ty)).then_some((held.len(), model.name))
    };
    let smallest = ModelSpec::SHAPE.members().iter().filter_map(size).min();
    smallest.map(|(_, model)| format!(" (of {model})")).unwrap_or_default()
}

/// Returns whether the description is that of `ModelSpec`, the enum of all models.
pub(super) fn is_model_enum(ty: &Description) -> bool {
    ModelSpec::SHAPE.description().is_some_and(|models| models.is_same(ty))
}

/// Returns the fields of a struct and of its nested structs, each with its dotted path.
pub(super) fn fields(of: Shape) -> Vec<(String, Member)> {
    let mut found = Vec::new();
    fields_below(of, "", &mut found);
    found
}

fn fields_below(of: Shape, path: &str, found: &mut Vec<(String, Member)>) {
    // Stop recursive types from looping forever. No scenario type nests this deep.
    if path.matches('.').count() > 6 {
        return;
    }
    let Some(structure) = of.description().filter(|ty| !ty.is_enum) else { return };
    for field in structure.members.iter() {
        let here = format!("{path}{}{}", field.name, if field.shape.is_list() { "[]" } else { "" });
        found.push((here.clone(), *field));
        fields_below(field.shape, &format!("{here}."), found);
    }
}

/// Returns the named fields of a struct-like enum variant, or an empty slice for other variants.
pub(super) fn variant_fields(variant: &Member) -> &'static [Member] {
    if let Shape::Fields(fields) = variant.shape { fields } else { &[] }
}

/// Capitalizes `text` and adds a period, unless it is empty or already ends like a sentence.
pub(super) fn sentence(text: &str) -> String {
    if text.is_empty() || text.ends_with(['.', '…', '?']) {
        return text.to_string();
    }
    let (first, rest) = text.split_at(text.ceil_char_boundary(1));
    format!("{}{rest}.", first.to_uppercase())
}

/// Formats a field on one line: `name`, type, whether it is required, and documentation.
pub(super) fn field_line(name: &str, field: &Member) -> String {
    let optional = if field.is_optional() { "may be left out" } else { "required" };
    format!("field {name} ({}, {optional}): {}", field.shape, field.documentation())
}

/// Formats a type's name and documentation, followed by its members.
pub(super) fn describe(ty: &Description) -> String {
    let mut text = format!("{}{}: {}", ty.name, model_suffix(ty), ty.documentation());
    for member in ty.members.iter() {
        text.push_str(&format!("\n  {}", describe_member(member, ty.is_enum).replace('\n', "\n  ")));
    }
    text
}

pub(super) fn describe_member(member: &Member, is_variant: bool) -> String {
    let of = match member.shape.to_string() {
        of if !is_variant => format!(": {of}"),
        of if of.is_empty() => of,
        of => format!("({of})"),
    };
    let mut text = format!("{}{of} — {}", member.name, sentence(&member.documentation()));
    for field in variant_fields(member) {
        text.push_str(&format!("\n  {}", describe_member(field, false)));
    }
    text
}
