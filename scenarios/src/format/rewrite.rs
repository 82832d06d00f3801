//! Writes a file in another notation.

use serde::Deserialize;
use sim_core::types::describe::Shape;

use crate::format::error::ScenarioError;
use crate::format::short_forms;
use crate::syntax::comment::{MODELINE, marked};
use crate::syntax::data::write::Data;
use crate::syntax::{Document, Kind, Node, is_data};

/// How a file is written.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "snake_case")]
pub enum Notation {
    /// RON, as in the library.
    Ron,
    /// YAML 1.2.
    Yaml,
    /// JSON.
    Json,
}

impl Notation {
    /// Returns the notation of a text. Its file's `name` decides only in doubt.
    pub(crate) fn of(text: &str, name: &str) -> Notation {
        match is_data(text, name) {
            false => Notation::Ron,
            true if serde_json::from_str::<serde::de::IgnoredAny>(text).is_ok() => Notation::Json,
            true => Notation::Yaml,
        }
    }
}

/// Writes a file of this `shape` in a notation, with its opening comment. The file need not be valid yet. YAML and JSON point
/// to `schema`, if that is given.
///
/// # Errors
/// The file has invalid syntax.
pub fn rewrite(
    text: &str,
    name: &str,
    shape: Shape,
    notation: Notation,
    schema: Option<&str>,
) -> Result<String, ScenarioError> {
    let is_scenario = shape.member("model").is_some();
    let document =
        if is_scenario { short_forms::parse(text, name) } else { Document::parse(text, name, shape, &[]) }?;
    let comment = document.opening_comment();
    let mut data =
        if is_scenario { of_scenario(document.root(), notation) } else { Data::of(document.root(), shape) };
    Ok(match notation {
        Notation::Ron => document.to_ron().into_owned(),
        Notation::Yaml => {
            let modeline = schema.map_or(String::new(), |schema| format!("# {MODELINE} $schema={schema}\n"));
            modeline + &marked(&comment, "#") + &yaml(&data)
        }
        Notation::Json => {
            if let Data::Mapping(fields) = &mut data {
                let notes = [("$schema", schema.unwrap_or_default()), ("$comment", &comment)];
                let notes = notes.into_iter().filter(|(_, text)| !text.is_empty());
                fields.splice(..0, notes.map(|(key, text)| (key.into(), Data::Scalar(text.into()))));
            }
            serde_json::to_string_pretty(&data).expect("all keys are text") + "\n"
        }
    })
}

/// YAML is for people, so it gets the short forms. JSON is for programs, so its fields stay in their places.
fn of_scenario(root: &Node, notation: Notation) -> Data {
    let model = root.field("model").and_then(Node::name).unwrap_or_default();
    let tree = match notation {
        Notation::Yaml => short_forms::shortened(root.clone()),
        Notation::Json => short_forms::without_lines(root.clone()),
        Notation::Ron => root.clone(),
    };
    let Kind::Record(_, fields) = tree.kind else {
        return Data::Mapping(Vec::new());
    };
    let entry = |(key, value): (crate::syntax::Name, Node)| {
        (key.text.as_str().into(), Data::of(&value, short_forms::shape_of_key(model, &key.text)))
    };
    Data::Mapping(fields.into_iter().map(entry).collect())
}

fn yaml(data: &Data) -> String {
    let mut options = serde_saphyr::SerializerOptions::default();
    (options.compact_list_indent, options.prefer_block_scalars) = (false, false);
    serde_saphyr::to_string_with_options(data, options).expect("all keys are text")
}
