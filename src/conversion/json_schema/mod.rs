//! Describes the YAML and JSON form of a file as a JSON Schema.
//!
//! `defaultSnippets`, `doNotSuggest`, `enumDescriptions`, `errorMessage` and `patternErrorMessage` are extensions of VS Code
//! and yaml-language-server. Validators ignore them.

use scenarios::syntax::data::has_fields;
use scenarios::syntax::lowercase_words;
use serde_json::{Map, Value, json};
use sim_core::types::describe::{Description, Member, Shape, Spelling};
use sim_core::{Describe as _, SimDuration};

use super::defaults::{self, Step};

mod short_forms;

/// Returns the schema of the files that have the shape `root`. See [`defaults::at`] for `with_defaults`.
pub(super) fn of(kind: &str, root: Shape, with_defaults: impl Fn(&str) -> Option<String>) -> Value {
    let mut walk = Walk {
        root,
        with_defaults: &with_defaults,
        path: Vec::new(),
        types: Vec::new(),
        definitions: Map::new(),
    };
    let mut schema = walk.fields(root);
    walk.add_short_forms(&mut schema);
    schema["$schema"] = json!("http://json-schema.org/draft-07/schema#");
    schema["title"] = json!(format!("Squall {kind}"));
    schema["properties"]["$schema"] = json!({"type": "string", "doNotSuggest": true});
    schema["properties"]["$comment"] = json!({"type": "string", "doNotSuggest": true});
    schema["patternProperties"] = json!({"^x-": {"description": "Ignored: a place for anchors."}});
    schema["definitions"] = walk.definitions.into();
    schema
}

struct Walk<'a> {
    root: Shape,
    with_defaults: &'a dyn Fn(&str) -> Option<String>,
    /// The way from the root to the value being described.
    path: Vec<Step>,
    /// The types that are in `definitions`, or will be, with their keys.
    types: Vec<(Description, String)>,
    definitions: Map<String, Value>,
}

impl Walk<'_> {
    fn inside(&mut self, step: Step, shape: Shape) -> Value {
        self.path.push(step);
        let schema = self.value(shape);
        self.path.pop();
        schema
    }

    fn value(&mut self, shape: Shape) -> Value {
        match shape {
            Shape::Plain(name, words) => self.scalar(name, words),
            Shape::Optional(inner) => json!({"anyOf": [self.value(*inner), {"type": "null"}]}),
            Shape::List(item) => {
                let list = json!({"type": "array", "items": self.inside(Step::Item, *item)});
                let Shape::Tuple([keys, values]) = item else { return list };
                json!({"anyOf": [self.mapping(*keys, *values), list]})
            }
            Shape::Map([keys, values]) => self.mapping(*keys, *values),
            Shape::Tuple([]) => json!({"type": ["null", "object"], "maxProperties": 0}),
            Shape::Tuple(parts) => {
                let items: Vec<Value> = parts.iter().map(|part| self.inside(Step::Item, *part)).collect();
                let list = json!({"type": "array", "items": items, "minItems": parts.len(), "maxItems": parts.len()});
                let [keys, values] = parts else { return list };
                json!({"anyOf": [list, with_one_key(self.mapping(*keys, *values))]})
            }
            Shape::Fields(_) => self.fields(shape),
            Shape::Named(describe) => {
                json!({"$ref": format!("#/definitions/{}", self.define(describe(), shape))})
            }
        }
    }

    /// The schema of a quantity is long, so it is a definition.
    fn scalar(&mut self, name: &str, words: &str) -> Value {
        let schema = plain(name, words);
        if schema.get("pattern").is_none() {
            return schema;
        }
        let key = format!("quantity-{name}");
        self.definitions.insert(key.clone(), schema);
        json!({"$ref": format!("#/definitions/{key}")})
    }

    /// Adds a struct or an enum to the definitions, and returns its key. Several types may have one name.
    fn define(&mut self, description: Description, shape: Shape) -> String {
        if let Some((_, key)) = self.types.iter().find(|(known, _)| known.is_same(&description)) {
            return key.clone();
        }
        let key = match self.types.iter().filter(|(known, _)| known.name == description.name).count() {
            0 => description.name.to_string(),
            namesakes => format!("{}-{}", description.name, namesakes + 1),
        };
        self.types.push((description.clone(), key.clone()));
        let schema =
            if description.is_enum { self.variants(&description.members) } else { self.fields(shape) };
        self.definitions.insert(key.clone(), schema);
        key
    }

    fn mapping(&mut self, keys: Shape, values: Shape) -> Value {
        let values = self.inside(Step::Entry(keys), values);
        if !matches!(keys, Shape::Named(_)) {
            return json!({"type": "object", "additionalProperties": values});
        }
        let mut properties = Map::new();
        keys.members().iter().for_each(|name| add_member(&mut properties, name, values.clone()));
        json!({"type": "object", "properties": properties, "additionalProperties": false})
    }

    fn fields(&mut self, shape: Shape) -> Value {
        let defaults = defaults::at(self.root, &self.path, shape, self.with_defaults).unwrap_or_default();
        let (mut properties, mut required, mut one_of_names) = (Map::new(), Vec::new(), Vec::new());
        for field in shape.members().iter() {
            let mut schema = self.inside(Step::Field(field.name, shape), field.shape);
            if let Some(spelling) = scenarios::syntax::spelling_of(field) {
                schema = json!({"anyOf": [schema, self.spelled(spelling, field.shape)]});
            }
            // The fields of a struct have their own defaults.
            if field.has_default && !has_fields(field.shape) && !defaults[field.name].is_null() {
                schema["default"] = defaults[field.name].clone();
            }
            add_member(&mut properties, field, schema);
            let names: Vec<Value> = [field.name]
                .into_iter()
                .chain(field.aliases.iter().copied())
                .map(|name| json!({"required": [name]}))
                .collect();
            match names.len() {
                _ if field.is_optional() => {}
                1 => required.push(field.name),
                _ => one_of_names.push(json!({"anyOf": names})),
            }
        }
        let mut schema = json!({"type": "object", "properties": properties, "additionalProperties": false});
        for (keyword, all) in [("required", json!(required)), ("allOf", json!(one_of_names))] {
            if all != json!([]) {
                schema[keyword] = all;
            }
        }
        schema
    }

    /// Returns the schema of a product's spelling of a value that has the shape `shape`.
    fn spelled(&mut self, spelling: Spelling, shape: Shape) -> Value {
        let amount = |pattern: &str| json!({"type": ["string", "number"], "pattern": pattern, "minimum": 0});
        match spelling {
            Spelling::Milliseconds | Spelling::Seconds if matches!(shape, Shape::Plain("u32", _)) => {
                self.value(SimDuration::SHAPE)
            }
            Spelling::Seconds | Spelling::Milliseconds => amount("^[0-9.][0-9_.]*m?$"),
            Spelling::Percent | Spelling::WholePercent => {
                json!({"type": "number", "minimum": 0, "maximum": 100})
            }
            Spelling::Cores => amount("^[+]?[0-9.]+([mun]|[eE][+-]?[0-9]+)?$"),
            Spelling::OnOff => json!({"type": "string", "pattern": "^(on|off|yes|no)$"}),
            Spelling::Words => json!({"type": "string"}),
        }
    }

    /// A variant is its name alone, a mapping from its name to its content, or the content of `Fixed`.
    fn variants(&mut self, variants: &[Member]) -> Value {
        let (mut forms, mut properties) = (Vec::new(), Map::new());
        let is_unit = |variant: &Member| matches!(variant.shape, Shape::Tuple([]));
        let may_be_bare = |variant: &&Member| {
            is_unit(variant)
                || has_fields(variant.shape) && variant.shape.members().iter().all(Member::is_optional)
        };
        for variant in variants {
            let mut content = self.inside(Step::Variant(variant.name), variant.shape);
            if variant.name == "Fixed" && matches!(variant.shape, Shape::Plain(..)) {
                forms.push(content.clone());
            }
            if is_unit(variant) {
                content["doNotSuggest"] = json!(true);
            } else if may_be_bare(&variant) {
                content = json!({"anyOf": [content, {"type": "null", "doNotSuggest": true}]});
            }
            add_member(&mut properties, variant, content);
        }
        let bare: Vec<&Member> = variants.iter().filter(may_be_bare).collect();
        forms.extend(names(bare.iter().map(|variant| (variant.name.to_string(), variant.documentation()))));
        let aliases: Vec<&str> = bare.iter().flat_map(|variant| variant.aliases).copied().collect();
        if !bare.is_empty() {
            let lower = bare.iter().map(|variant| lowercase_words(variant.name).replace(' ', "[ _-]?"));
            let aliases = Vec::from_iter(aliases.iter().map(ToString::to_string).chain(lower));
            // In a list, yaml-language-server offers only the last `enum`, even one marked `doNotSuggest`.
            forms.push(json!({"type": "string", "pattern": format!("^({})$", aliases.join("|").replace('.', "[.]"))}));
        }
        let numbers = aliases.iter().filter_map(|alias| alias.parse::<i64>().ok());
        forms.extend(numbers.map(|number| json!({"type": "integer", "minimum": number, "maximum": number})));
        if !variants.iter().all(is_unit) {
            forms.push(with_one_key(
                json!({"type": "object", "properties": properties, "additionalProperties": false}),
            ));
        }
        let mut schema = if forms.len() == 1 { forms.remove(0) } else { json!({"anyOf": forms}) };
        // Without these, an editor offers only the bare names after `field: `.
        let snippet = |own: &Member| json!({"label": own.name, "description": own.documentation(), "body": {own.name: "$1"}});
        if bare.len() < variants.len() {
            schema["defaultSnippets"] =
                variants.iter().filter(|own| !may_be_bare(own)).map(snippet).collect();
        }
        schema
    }
}

/// Adds a field or a variant. Editors accept its aliases, but do not offer them.
fn add_member(properties: &mut Map<String, Value>, member: &Member, mut schema: Value) {
    let documentation = member.documentation();
    if !documentation.is_empty() {
        schema["description"] = json!(documentation);
    }
    properties.insert(member.name.into(), schema.clone());
    schema["doNotSuggest"] = json!(true);
    for &alias in member.aliases {
        properties.entry(alias).or_insert_with(|| schema.clone());
    }
}

/// Returns the schema of one of some names, each with its description.
fn names(all: impl Iterator<Item = (String, String)>) -> Option<Value> {
    let (names, texts): (Vec<String>, Vec<String>) = all.unzip();
    (!names.is_empty()).then(|| json!({"type": "string", "enum": names, "enumDescriptions": texts}))
}

fn with_one_key(mut mapping: Value) -> Value {
    // With `maxProperties` beside the properties, yaml-language-server offers none of them.
    mapping["allOf"] = json!([{"minProperties": 1, "maxProperties": 1}]);
    mapping
}

fn plain(name: &str, words: &str) -> Value {
    let message = format!("Expected a {words}.");
    // `bare` describes the numbers that need no unit.
    let quantity = |units: &str, bare: Option<Value>| {
        let zero = if bare.is_some() { "^0$|" } else { "" };
        let pattern = format!("{zero}^ *[0-9.][0-9_.]*([eE][+-]?[0-9]+)? *({units}) *$");
        let mut schema = json!({"type": "string", "pattern": pattern, "errorMessage": message, "patternErrorMessage": message});
        if let Some(bare) = bare {
            (schema["type"], schema["if"], schema["then"]) =
                (json!(["string", "number"]), json!({"type": "number"}), bare);
        }
        schema
    };
    let whole = |most: u64| json!({"type": "integer", "minimum": 0, "maximum": most});
    match name {
        "bool" => json!({"type": "boolean"}),
        "String" | "str" | "char" => json!({"type": "string"}),
        "f32" | "f64" => json!({"type": "number"}),
        "u8" => whole(u8::MAX.into()),
        "u16" => whole(u16::MAX.into()),
        "u32" => whole(u32::MAX.into()),
        "u64" | "usize" => json!({"type": "integer", "minimum": 0}),
        "i8" | "i16" | "i32" | "i64" => json!({"type": "integer"}),
        "SimDuration" | "Time" => quantity(
            "ns|us|µs|μs|ms|s|m|min|h|d|((us|ms|s|m|min|h|d) *[0-9.][0-9_.]* *)+(ns|us|µs|μs|ms|s|m|min|h)",
            Some(json!({"enum": [0], "errorMessage": message, "doNotSuggest": true})),
        ),
        "Ratio" => quantity("%?", Some(json!({"minimum": 0, "maximum": 1}))),
        "Rate" => quantity("/ *(s|min|h)|", Some(json!({"exclusiveMinimum": 0}))),
        "Bytes" => quantity("([kKMGT]i?)?B|[KMGTPE]i|[kMGTPE]|[0-9]{9}m|", Some(json!({"minimum": 0}))),
        "Bandwidth" => quantity("(([kKMGT]i?)?(B|bit))?/s", None),
        _ => json!({"type": ["string", "number"]}),
    }
}
