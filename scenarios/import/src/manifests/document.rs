//! The objects of manifest files, with typed access to their fields and errors that name the line.

use std::fmt::{self, Display};

use serde::de::{Deserialize, Deserializer, Error, MapAccess, SeqAccess, Visitor};
use serde_saphyr::Spanned;
use sim_core::__private::cores;

use crate::error::ImportError;

/// A YAML value. A scalar is its text.
pub(super) enum Value {
    Null,
    Scalar(String),
    List(Vec<Spanned<Value>>),
    Map(Vec<(String, Spanned<Value>)>),
}

impl<'de> Deserialize<'de> for Value {
    fn deserialize<D: Deserializer<'de>>(yaml: D) -> Result<Value, D::Error> {
        yaml.deserialize_any(ValueVisitor)
    }
}

struct ValueVisitor;

impl<'de> Visitor<'de> for ValueVisitor {
    type Value = Value;
    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a value")
    }
    fn visit_unit<E: Error>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }
    fn visit_none<E: Error>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }
    fn visit_str<E: Error>(self, text: &str) -> Result<Value, E> {
        Ok(Value::Scalar(text.into()))
    }
    fn visit_bool<E: Error>(self, value: bool) -> Result<Value, E> {
        self.visit_str(&value.to_string())
    }
    fn visit_u64<E: Error>(self, value: u64) -> Result<Value, E> {
        self.visit_str(&value.to_string())
    }
    fn visit_i64<E: Error>(self, value: i64) -> Result<Value, E> {
        self.visit_str(&value.to_string())
    }
    fn visit_f64<E: Error>(self, value: f64) -> Result<Value, E> {
        self.visit_str(&value.to_string())
    }
    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Value, A::Error> {
        std::iter::from_fn(|| list.next_element().transpose()).collect::<Result<_, _>>().map(Value::List)
    }
    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Value, A::Error> {
        std::iter::from_fn(|| map.next_entry().transpose()).collect::<Result<_, _>>().map(Value::Map)
    }
}

/// A parsed file.
pub(super) struct File {
    name: String,
    documents: Vec<Spanned<Value>>,
}

impl File {
    pub(super) fn parse(name: &str, text: &str) -> Result<File, ImportError> {
        let is_template = |line: &str| {
            line.split('#').next().is_some_and(|code| code.contains("{{ .") || code.contains("{{-"))
        };
        let options = serde_saphyr::options! { with_snippet: false, strict_booleans: true, budget: None };
        let documents =
            serde_saphyr::from_multiple_with_options(text, options).map_err(|error| {
                match text.lines().position(is_template) {
                    Some(index) => ImportError::at(
                        name,
                        index + 1,
                        "this is a template; render it first, as with `helm template`",
                    ),
                    None => ImportError::at(name, error.location().map_or(0, |at| at.line() as usize), error),
                }
            })?;
        Ok(File { name: name.into(), documents })
    }

    /// Returns the Kubernetes objects, also those within a `List`.
    pub(super) fn objects(&self) -> impl Iterator<Item = Node<'_>> {
        let documents =
            self.documents.iter().map(|value| Node { file: &self.name, key: "", value: Some(value) });
        let all = documents.flat_map(|document| [document].into_iter().chain(document.get("items").items()));
        all.filter(|object| {
            !object.get("kind").text().is_empty() && !object.get("kind").text().ends_with("List")
        })
    }
}

/// A value in a file, which may be absent.
#[derive(Clone, Copy)]
pub(super) struct Node<'a> {
    file: &'a str,
    key: &'a str,
    value: Option<&'a Spanned<Value>>,
}

impl<'a> Node<'a> {
    /// Follows a path of keys with dots between them.
    pub(super) fn get(self, path: &'a str) -> Node<'a> {
        path.split('.').fold(self, |node, key| {
            let found = node.fields().find(|field| field.key == key);
            found.unwrap_or(Node { key, value: None, ..node })
        })
    }

    pub(super) fn exists(self) -> bool {
        self.value.is_some_and(|value| !matches!(value.value, Value::Null))
    }

    pub(super) fn key(self) -> &'a str {
        self.key
    }

    pub(super) fn fields(self) -> impl Iterator<Item = Node<'a>> {
        let fields =
            if let Some(Spanned { value: Value::Map(fields), .. }) = self.value { &fields[..] } else { &[] };
        fields.iter().map(move |(key, value)| Node { key, value: Some(value), ..self })
    }

    pub(super) fn items(self) -> impl Iterator<Item = Node<'a>> + Clone {
        let items =
            if let Some(Spanned { value: Value::List(items), .. }) = self.value { &items[..] } else { &[] };
        items.iter().map(move |value| Node { value: Some(value), ..self })
    }

    /// Returns a scalar's text, or an empty text.
    pub(super) fn text(self) -> &'a str {
        if let Some(Spanned { value: Value::Scalar(text), .. }) = self.value { text } else { "" }
    }

    pub(super) fn name(self) -> &'a str {
        self.get("metadata.name").text()
    }

    /// Describes an object for a comment: `Deployment api (k8s/api.yaml:3)`.
    pub(super) fn source(self) -> String {
        format!("{} {} ({}:{})", self.get("kind").text(), self.name(), self.file, self.line())
    }

    fn line(self) -> usize {
        self.value.map_or(0, |value| value.referenced.line() as usize)
    }

    pub(super) fn invalid(self, expected: impl Display) -> ImportError {
        let reason =
            format!("{}: expected {expected}, found {:?}", self.key, files::truncate_middle(self.text(), 60));
        ImportError::at(self.file, self.line(), reason)
    }

    fn parsed<T>(self, expected: &str, parse: impl Fn(&str) -> Option<T>) -> Result<Option<T>, ImportError> {
        self.exists().then(|| parse(self.text()).ok_or_else(|| self.invalid(expected))).transpose()
    }

    pub(super) fn count(self) -> Result<Option<u32>, ImportError> {
        self.parsed("a whole number, 0 or more", |text| text.parse().ok())
    }

    /// Parses a quantity of CPU, such as `250m` or `1.5`, as cores.
    pub(super) fn cores(self) -> Result<Option<f64>, ImportError> {
        self.parsed("cores such as 0.5 or 500m", cores)
    }

    /// Parses a duration such as `1.5s` or `1m30s`, as nanoseconds.
    pub(super) fn duration(self) -> Result<Option<f64>, ImportError> {
        self.parsed("a duration such as 500ms, 2s or 3m", |text| {
            humantime::parse_duration(text)
                .ok()
                .map(|duration| duration.as_secs_f64() * 1e9)
                .filter(|ns| *ns < 1e17)
        })
    }

    /// Returns whether these labels have all the labels of a selector.
    pub(super) fn has_labels(self, selector: Node<'_>) -> bool {
        selector
            .fields()
            .all(|wanted| self.fields().any(|label| label.key == wanted.key && label.text() == wanted.text()))
    }
}
