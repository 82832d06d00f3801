//! The syntax tree of a scenario file, with a source span for every value.

/// A source text: the scenario file or one override.
#[derive(Clone, Debug)]
pub struct Source {
    /// Name for error messages: the file name, or `--set`.
    pub(crate) label: String,
    pub(crate) text: String,
}

/// A byte range in a source text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SourceSpan {
    /// Index of the source. 0 is the file, and the others are overrides.
    pub(crate) source: u32,
    pub start: usize,
    pub end: usize,
}

/// An identifier with its source span.
#[derive(Clone, Debug)]
pub struct Name {
    pub text: String,
    pub span: SourceSpan,
}

/// A value in the syntax tree, with its source span.
#[derive(Clone, Debug)]
pub struct Node {
    pub span: SourceSpan,
    pub kind: Kind,
}

/// The kind and content of a syntax node.
#[derive(Clone, Debug)]
pub enum Kind {
    /// A bare word: `true`, `None`, `Isolate`.
    Word(String),
    /// A number without a unit: `12`, `-0.5`, `0xff`.
    Number(String),
    /// A number with a unit: `150ms`, `10%`, `50/s`.
    Quantity(String),
    /// A quoted string.
    Text(String),
    /// A list: `[a, b]`.
    List(Vec<Node>),
    /// Positional values, optionally named: `(a, b)`, `Name(a, b)` or `()`.
    Tuple(Option<Name>, Vec<Node>),
    /// Named fields: `(a: 1)` or `Name(a: 1)`.
    Record(Option<Name>, Vec<(Name, Node)>),
    /// A map: `{a: 1}`.
    Map(Vec<(Node, Node)>),
}

impl SourceSpan {
    /// Returns whether `other` lies within this span.
    pub(crate) fn contains(self, other: SourceSpan) -> bool {
        self.source == other.source && self.start <= other.start && other.end <= self.end
    }

    /// Returns the span of the first byte only.
    pub(crate) fn first(self) -> SourceSpan {
        SourceSpan { end: self.end.min(self.start + 1), ..self }
    }
}

impl Node {
    /// Describes the node for the "found …" part of an error message.
    pub(crate) fn describe(&self) -> String {
        match &self.kind {
            Kind::Word(word) => format!("`{word}`"),
            Kind::Number(text) | Kind::Quantity(text) => format!("`{text}`"),
            Kind::Text(text) => format!("\"{text}\""),
            Kind::List(_) => "a list [ … ]".into(),
            Kind::Tuple(Some(name), _) | Kind::Record(Some(name), _) => format!("`{}(…)`", name.text),
            Kind::Tuple(None, items) if items.is_empty() => "`()`".into(),
            Kind::Tuple(None, _) => "a tuple ( … )".into(),
            Kind::Record(None, _) => "fields ( … )".into(),
            Kind::Map(_) => "a map { … }".into(),
        }
    }

    /// Formats this node, a map key, as a segment of a field path.
    pub(super) fn as_segment(&self) -> String {
        self.scalar().map_or_else(|| self.describe(), String::from)
    }

    /// Returns the text of a value that has no parts.
    pub(crate) fn scalar(&self) -> Option<&str> {
        match &self.kind {
            Kind::Text(text) | Kind::Word(text) | Kind::Number(text) | Kind::Quantity(text) => Some(text),
            _ => None,
        }
    }

    /// Returns the span to underline for an error about the whole node: its name or opening bracket.
    pub(crate) fn head(&self) -> SourceSpan {
        match &self.kind {
            Kind::Tuple(Some(name), _) | Kind::Record(Some(name), _) => name.span,
            Kind::List(_) | Kind::Tuple(..) | Kind::Record(..) | Kind::Map(_) => self.span.first(),
            _ => self.span,
        }
    }

    /// Converts a bare word such as `Quiet` to `Quiet()`. Returns other nodes unchanged.
    pub(crate) fn with_brackets(&self) -> Node {
        let Kind::Word(word) = &self.kind else { return self.clone() };
        let name = Name { text: word.clone(), span: self.span };
        Node { span: self.span, kind: Kind::Tuple(Some(name), Vec::new()) }
    }

    /// Returns the node's variant name, if it has any.
    pub fn name(&self) -> Option<&str> {
        match &self.kind {
            Kind::Word(word) => Some(word),
            Kind::Tuple(Some(name), _) | Kind::Record(Some(name), _) => Some(&name.text),
            _ => None,
        }
    }

    /// Looks up a record's field or a map's entry by name.
    pub fn field(&self, wanted: &str) -> Option<&Node> {
        match &self.kind {
            Kind::Record(_, fields) => {
                fields.iter().find(|(name, _)| name.text == wanted).map(|(_, value)| value)
            }
            Kind::Map(entries) => {
                let is =
                    |key: &Node| matches!(&key.kind, Kind::Text(text) | Kind::Word(text) if text == wanted);
                entries.iter().find(|(key, _)| is(key)).map(|(_, value)| value)
            }
            _ => None,
        }
    }

    /// Returns whether two nodes have the same value, ignoring spans. Records and maps never match.
    pub(crate) fn same_value(&self, other: &Node) -> bool {
        let same_all =
            |a: &[Node], b: &[Node]| a.len() == b.len() && a.iter().zip(b).all(|(a, b)| a.same_value(b));
        match (&self.kind, &other.kind) {
            (Kind::Word(a), Kind::Word(b))
            | (Kind::Number(a), Kind::Number(b))
            | (Kind::Quantity(a), Kind::Quantity(b))
            | (Kind::Text(a), Kind::Text(b)) => a == b,
            (Kind::List(a), Kind::List(b)) => same_all(a, b),
            (Kind::Tuple(_, a), Kind::Tuple(_, b)) => self.name() == other.name() && same_all(a, b),
            _ => false,
        }
    }
}
