//! The error type for parsing and deserializing scenarios. It collects its source span and field path as it propagates.

use std::cell::Cell;
use std::fmt;

use indexmap::IndexSet;
use serde::de::{Error, Expected, Unexpected};
use sim_core::types::describe::{Shape, Spelling};
pub use sim_core::types::nearest::nearest;

use crate::syntax::path::{Segment, Step};
use crate::syntax::tree::{Kind, Node, SourceSpan};

/// A parse or deserialization error with its location and hints. Boxed to keep `Result` small on the success path.
#[derive(Clone, Debug)]
pub struct ParseError(pub(crate) Box<Details>);

/// The contents of a [`ParseError`].
#[derive(Clone, Debug)]
pub(crate) struct Details {
    pub(crate) message: String,
    pub(crate) span: Option<SourceSpan>,
    /// Segments of the field path, innermost first.
    pub(crate) path: Vec<String>,
    pub(crate) expected: Option<String>,
    pub(crate) help: Option<String>,
    /// The message and the help for YAML and JSON, if `message` and `help` speak of RON's brackets.
    pub(super) in_data: Option<(String, Option<String>)>,
    pub(super) correction: Option<Correction>,
    /// Whether a field is missing, so that no written value is wrong.
    pub(super) is_omission: bool,
    mention: Option<Mention>,
}

/// A change of the user's text that removes an error.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Correction {
    pub typed: String,
    pub meant: String,
}

/// The field or variant names that an error mentions. serde lists aliases among them, which only the value's shape can
/// tell apart.
#[derive(Clone, Debug)]
pub(super) enum Mention {
    /// The valid names, and the invalid input found instead.
    Choices { valid: Vec<String>, found: Found },
    /// A variant without its fields.
    FieldsOf(String),
    /// A quantity, where a plain number in the field's own unit is expected.
    Unit,
}

/// The input found where a valid name was expected.
#[derive(Clone, Debug)]
pub(super) enum Found {
    /// An unknown name.
    Name(String),
    /// A description of a value that is not a name.
    Value(String),
}

impl Found {
    /// Returns the error message. `what` is the noun for the expected name, such as "check".
    fn message(&self, what: &str) -> String {
        match self {
            Found::Name(name) => format!("unknown {what} `{name}`"),
            Found::Value(value) if what.starts_with(['a', 'e', 'i', 'o']) => {
                format!("expected an {what}, found {value}")
            }
            Found::Value(value) => format!("expected a {what}, found {value}"),
        }
    }
}

/// Returns the noun for an enum in error messages: `CheckSpec` becomes "check".
pub fn kind_of(enum_name: &str) -> String {
    lowercase_words(enum_name.trim_end_matches("Spec"))
}

/// Splits a type's name into words: `PartitionShape` becomes "partition shape".
pub fn lowercase_words(name: &str) -> String {
    let mut words = String::new();
    for letter in name.chars() {
        if letter.is_uppercase() && !words.is_empty() {
            words.push(' ');
        }
        words.extend(letter.to_lowercase());
    }
    words
}

thread_local! {
    /// Stashes an error while it passes through serde's `Error::custom`, which preserves only the message.
    static KEPT: Cell<Option<ParseError>> = const { Cell::new(None) };
}

impl ParseError {
    /// Stashes the error, so that the next `Error::custom` call with the same message restores it.
    pub(crate) fn stash(self) {
        KEPT.set(Some(self));
    }

    pub(crate) fn new(message: impl Into<String>) -> ParseError {
        let (message, path) = (message.into(), Vec::new());
        ParseError(Box::new(Details {
            message,
            span: None,
            path,
            expected: None,
            help: None,
            in_data: None,
            correction: None,
            is_omission: false,
            mention: None,
        }))
    }

    /// Sets the source span unless one is already set, so that the innermost span wins.
    pub(crate) fn at(mut self, span: SourceSpan) -> ParseError {
        self.0.span.get_or_insert(span);
        self
    }

    /// Prepends a field name or index to the error's path.
    pub(crate) fn within(mut self, segment: impl Into<String>) -> ParseError {
        self.0.path.push(segment.into());
        self
    }

    pub(crate) fn expecting(mut self, expected: impl Into<String>) -> ParseError {
        self.0.expected = Some(expected.into());
        self
    }

    pub(crate) fn help(mut self, help: impl Into<String>) -> ParseError {
        self.0.help = Some(help.into());
        self
    }

    /// Suggests `meant` in place of `typed`.
    pub(crate) fn correcting(mut self, typed: &str, meant: &str) -> ParseError {
        self.0.correction = Some(Correction { typed: typed.into(), meant: meant.into() });
        self.help(format!("did you mean `{meant}`?"))
    }

    /// Marks an error that may come from a value that is missing elsewhere.
    pub(crate) fn of_omission(mut self) -> ParseError {
        self.0.is_omission = true;
        self
    }

    /// Sets the help text unless it is already set.
    pub(crate) fn or_help(mut self, help: &str) -> ParseError {
        self.0.help.get_or_insert_with(|| help.to_string());
        self
    }

    /// Builds the error for a value of the wrong type.
    pub(crate) fn mismatch(node: &Node, expected: &dyn Expected) -> ParseError {
        let expected = describe_expected(&expected.to_string());
        ParseError::new(format!("expected {expected}, found {}", node.describe())).at(node.head())
    }

    /// Adds how YAML and JSON say that `node` stands where fields belong.
    pub(super) fn without_fields(mut self, node: &Node) -> ParseError {
        let (found, help) = match (&node.kind, node.name()) {
            (Kind::List(_), _) => ("a list".into(), Some("remove the `-` or the square brackets")),
            (_, Some(name)) => (format!("`{name}`"), None),
            (Kind::Text(text), _) if text.contains([':', '=']) => {
                (node.describe(), Some("a name ends with `:` and a space"))
            }
            _ => (node.describe(), None),
        };
        self.0.in_data =
            Some((format!("expected fields, each as `name: value`, found {found}"), help.map(String::from)));
        self
    }

    /// Builds the error for an unknown name, listing the valid names and suggesting the closest.
    pub(crate) fn unknown(what: &str, name: &str, known: &[&str]) -> ParseError {
        let found = Found::Name(name.to_string());
        let problem = ParseError::new(found.message(what));
        if known.is_empty() {
            return problem.expecting(format!("no {what} at all"));
        }
        problem.offering(known, found, Shape::NOTHING)
    }

    /// Builds the error for a value that is not a name, where one of `variants` is expected. `found` describes the
    /// value.
    pub(super) fn no_variant(what: &str, found: String, variants: &[&str]) -> ParseError {
        let found = Found::Value(found);
        ParseError::new(found.message(what)).offering(variants, found, Shape::NOTHING)
    }

    /// Adds the valid names to the error and suggests the nearest one. Uses `shape` to replace aliases with standard
    /// names.
    fn offering(mut self, valid: &[&str], found: Found, shape: Shape) -> ParseError {
        let standard = |name: &str| format!("`{}`", shape.member(name).map_or(name, |member| member.name));
        // serde lists a member's aliases too.
        let listed = Vec::from_iter(valid.iter().map(|name| standard(name)).collect::<IndexSet<String>>());
        // An override splits a product's `min.insync.replicas` at its first dot.
        let longer = |name: &str| {
            valid
                .iter()
                .copied()
                .find(|own| own.starts_with(&format!("{name}_")) || own.ends_with(&format!("_{name}")))
        };
        self = match listed.as_slice() {
            [only] => self.expecting(only),
            _ => self.expecting(format!("one of {}", listed.join(", "))),
        };
        // Any digit is one edit away from an alias such as `1`.
        let words =
            valid.iter().copied().filter(|own| !own.starts_with(|c: char| c.is_ascii_digit() || c == '-'));
        if let Found::Name(name) = &found
            && let Some(near) = nearest(name, words).or_else(|| longer(name))
        {
            self = self.correcting(name, shape.member(near).map_or(near, |member| member.name));
        }
        self.mentioning(Mention::Choices { valid: valid.iter().map(ToString::to_string).collect(), found })
    }

    pub(super) fn mentioning(mut self, mention: Mention) -> ParseError {
        self.0.mention = Some(mention);
        self
    }

    /// Replaces the aliases in the error with standard names. `shape` describes the value at the error's path.
    pub(super) fn with_standard_names(mut self, shape: Shape) -> ParseError {
        match self.0.mention.take() {
            Some(Mention::Choices { valid, found }) => {
                let mut valid: Vec<&str> = valid.iter().map(String::as_str).collect();
                // A model's count of nodes is its first field, and serde does not know it.
                let first =
                    shape.description().filter(|of| !of.is_enum).and_then(|of| of.members.first().copied());
                if let (Some(first), Found::Name(name)) = (first, &found)
                    && first.name != name
                    && !valid.contains(&first.name)
                {
                    valid.insert(0, first.name);
                }
                self.offering(&valid, found, shape)
            }
            Some(Mention::FieldsOf(variant)) => {
                match shape.member(&variant).and_then(|variant| variant.shape.members().first().copied()) {
                    Some(first) => self.help(format!("write `{variant}({}: …)`", first.name)),
                    None => self,
                }
            }
            Some(Mention::Unit) | None => self,
        }
    }

    /// If a number has a unit that its field does not take, shows the field's documentation. `parent` has the field.
    pub(super) fn with_unit(self, parent: Shape) -> ParseError {
        let field = self.0.path.first().and_then(|name| parent.member(name));
        match field.filter(|field| !field.text.is_empty()) {
            Some(field) if matches!(self.0.mention, Some(Mention::Unit)) => {
                self.help(format!("write the number alone: {}", field.documentation()))
            }
            Some(field) if field.spelling == Some(Spelling::Cores) => {
                self.or_help("write cores, such as 0.5 or `500m`")
            }
            _ => self,
        }
    }

    /// Suggests a unit for a bare number in a field of times or shares. The error keeps its help.
    pub(super) fn with_missing_unit(mut self, value: Option<&Node>, shape: Shape) -> ParseError {
        let Some(Node { kind: Kind::Number(text), .. }) = value else { return self };
        let is_random = shape.description().is_some_and(|own| super::distributions::is_distribution(&own));
        let unit = match (shape.item(), self.0.path.first().map(String::as_str)) {
            (Shape::Plain("Ratio", _), _) => "%",
            (Shape::Plain("SimDuration", _), Some("duration" | "drain")) => "s",
            (Shape::Plain("SimDuration", _), _) => "ms",
            _ if is_random => "ms",
            _ => return self,
        };
        self.0.correction = Some(Correction { typed: text.clone(), meant: format!("{text}{unit}") });
        self
    }

    /// Returns the steps of the error's field path, outermost first. Their byte ranges are not meaningful.
    pub(super) fn segments(&self) -> Vec<Segment> {
        let segment = |text: &String| {
            let index = text.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')?.parse().ok());
            Segment { step: index.map_or_else(|| Step::Name(text.clone()), Step::Index), start: 0, end: 0 }
        };
        self.0.path.iter().rev().map(segment).collect()
    }

    /// Formats the field path, as in `faults[0].when`.
    pub(crate) fn path_text(&self) -> String {
        let mut text = String::new();
        for segment in self.0.path.iter().rev() {
            if !text.is_empty() && !segment.starts_with('[') {
                text.push('.');
            }
            text.push_str(segment);
        }
        text
    }
}

/// Rewrites serde's description of an expected type in terms of the file format.
fn describe_expected(expected: &str) -> String {
    let whole = |range: &str| format!("a whole number from {range}");
    match expected {
        "u8" => whole("0 to 255"),
        "u16" => whole("0 to 65535"),
        "u32" => whole("0 to 4294967295"),
        "u64" | "usize" => whole("0 to 18446744073709551615"),
        "i32" => whole("-2147483648 to 2147483647"),
        "i64" => whole("-9223372036854775808 to 9223372036854775807"),
        "f64" => "a number".into(),
        "a boolean" => "`true` or `false`".into(),
        "a string" => "text in quotes".into(),
        "a sequence" => "a list [ … ]".into(),
        other => {
            let name = ["struct variant ", "tuple variant ", "variant ", "struct "]
                .into_iter()
                .find_map(|kind| other.strip_prefix(kind));
            match name {
                // Files write `Fault::Partition` as `Partition`.
                Some(name) => {
                    format!("the fields of {}: (name: value, …)", name.rsplit("::").next().unwrap_or(name))
                }
                None => other.strip_prefix("enum ").map_or(other.to_string(), |name| format!("a {name}")),
            }
        }
    }
}

impl fmt::Display for ParseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.message)
    }
}

impl std::error::Error for ParseError {}

impl Error for ParseError {
    fn custom<T: fmt::Display>(message: T) -> ParseError {
        let message = message.to_string();
        match KEPT.take() {
            Some(kept) if kept.0.message == message => kept,
            _ => ParseError::new(message),
        }
    }
    fn invalid_type(found: Unexpected<'_>, expected: &dyn Expected) -> ParseError {
        ParseError::invalid_value(found, expected)
    }
    fn invalid_value(found: Unexpected<'_>, expected: &dyn Expected) -> ParseError {
        let found = match found {
            Unexpected::Signed(n) => format!("`{n}`"),
            Unexpected::Unsigned(n) => format!("`{n}`"),
            Unexpected::Float(x) => format!("`{x}`"),
            Unexpected::Str(text) => format!("\"{text}\""),
            other => other.to_string(),
        };
        ParseError::new(format!("expected {}, found {found}", describe_expected(&expected.to_string())))
    }
    fn invalid_length(length: usize, expected: &dyn Expected) -> ParseError {
        ParseError::new(format!(
            "expected {}, found {length} parts",
            describe_expected(&expected.to_string())
        ))
    }
    fn unknown_variant(variant: &str, expected: &'static [&'static str]) -> ParseError {
        ParseError::unknown("name", variant, expected)
    }
    fn unknown_field(field: &str, expected: &'static [&'static str]) -> ParseError {
        ParseError::unknown("field", field, expected)
    }
    fn missing_field(field: &'static str) -> ParseError {
        let mut problem =
            ParseError::new(format!("missing field `{field}`")).help(format!("add `{field}: …`"));
        problem.0.is_omission = true;
        problem
    }
    fn duplicate_field(field: &'static str) -> ParseError {
        ParseError::new(format!("field `{field}` is given twice"))
    }
}
