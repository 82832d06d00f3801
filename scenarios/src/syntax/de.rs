//! A serde deserializer over the syntax tree. Every error carries the source span of the innermost offending value and
//! the field path to it.

use std::cell::Cell;
use std::marker::PhantomData;

use serde::Deserializer;
use serde::de::value::StrDeserializer;
use serde::de::{
    DeserializeOwned, DeserializeSeed, EnumAccess, Expected, IgnoredAny, MapAccess, SeqAccess, VariantAccess,
    Visitor,
};

use crate::syntax::error::{Mention, ParseError, kind_of};
use crate::syntax::spellings::switch;
use crate::syntax::tree::{Kind, Name, Node, SourceSpan};

/// Deserializes a value of type `T` from a syntax tree.
pub fn read_at<T: DeserializeOwned>(root: &Node) -> Result<T, ParseError> {
    T::deserialize(NodeDeserializer { node: root, name_consumed: false })
}

/// Deserializes the content of `node`, which must be the newtype variant `name`.
pub fn read_variant<T: DeserializeOwned>(node: &Node, name: &str) -> Result<T, ParseError> {
    NodeDeserializer::of(node).variant_of("", &[name])?.newtype_variant_seed(PhantomData)
}

/// Returns the name of the enum variant at `node`, which must be one of `variants`.
pub fn variant_name<'a>(node: &'a Node, enum_name: &str, variants: &[&str]) -> Result<&'a str, ParseError> {
    NodeDeserializer::of(node).variant_of(enum_name, variants).map(|variant| variant.name)
}

/// Magic newtype name that makes the deserializer store the raw syntax node in [`HANDED`]. Serde has no way to hand a
/// visitor a custom type.
const RAW_NODE_TOKEN: &str = "the tree itself";

thread_local! {
    static HANDED: Cell<Option<Node>> = const { Cell::new(None) };
}

/// Returns the syntax node that `deserializer` is positioned at.
///
/// # Errors
/// `deserializer` is not this module's deserializer.
pub fn tree_of<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Node, D::Error> {
    deserializer.deserialize_newtype_struct(RAW_NODE_TOKEN, IgnoredAny)?;
    HANDED.take().ok_or_else(|| serde::de::Error::custom("this is read from scenario text only"))
}

/// Converts a `ParseError` to any serde error type. If the target type is `ParseError` again, the source span is
/// preserved.
pub fn raise<E: serde::de::Error>(problem: ParseError) -> E {
    let error = problem.to_string();
    problem.stash();
    E::custom(error)
}

/// Deserializes `node` with a custom function, such as one that serde's `remote` attribute derives.
pub fn read_by<T>(
    node: &Node,
    read: impl FnOnce(NodeDeserializer<'_>) -> Result<T, ParseError>,
) -> Result<T, ParseError> {
    read(NodeDeserializer::of(node))
}

/// A serde deserializer for one syntax node.
#[derive(Clone, Copy)]
pub struct NodeDeserializer<'a> {
    node: &'a Node,
    /// True if the node's leading name was consumed as a variant name, so only the parenthesized content remains.
    name_consumed: bool,
}

type Read<T> = Result<T, ParseError>;

/// Parses an integer in decimal, hex, octal or binary, with optional sign and underscores.
pub(super) fn parse_integer(text: &str) -> Option<i128> {
    let (negative, digits) = match text.strip_prefix('-') {
        Some(rest) => (true, rest),
        None => (false, text.strip_prefix('+').unwrap_or(text)),
    };
    let digits = digits.replace('_', "");
    let radix = match digits.get(..2) {
        Some("0x") => 16,
        Some("0b") => 2,
        Some("0o") => 8,
        _ => 10,
    };
    let number = i128::from_str_radix(if radix == 10 { &digits } else { &digits[2..] }, radix).ok()?;
    Some(if negative { -number } else { number })
}

impl<'a> NodeDeserializer<'a> {
    fn of(node: &'a Node) -> NodeDeserializer<'a> {
        NodeDeserializer { node, name_consumed: false }
    }

    /// Returns the node's leading name, unless it has already been consumed.
    fn name(&self) -> Option<&'a Name> {
        match &self.node.kind {
            Kind::Tuple(Some(name), _) | Kind::Record(Some(name), _) if !self.name_consumed => Some(name),
            _ => None,
        }
    }

    /// Returns whether the node came from an override, where strings need no quotes.
    fn is_override(&self) -> bool {
        self.node.span.source > 0
    }

    /// Parses the node as an integer that fits `u64` or `i64`.
    fn read_integer(&self, expected: &dyn Expected) -> Read<Integer> {
        let number = match &self.node.kind {
            Kind::Number(text) => parse_integer(text),
            _ => None,
        };
        let integer = number.and_then(|n| match (u64::try_from(n), i64::try_from(n)) {
            (Ok(n), _) => Some(Integer::Natural(n)),
            (_, Ok(n)) => Some(Integer::Negative(n)),
            _ => None,
        });
        let problem = || ParseError::mismatch(self.node, expected);
        integer.ok_or_else(|| match &self.node.kind {
            Kind::Text(text) | Kind::Quantity(text) if text.starts_with(char::is_numeric) => {
                problem().mentioning(Mention::Unit)
            }
            _ => problem(),
        })
    }

    fn integer<V: Visitor<'a>>(self, visitor: V) -> Read<V::Value> {
        let read = match self.read_integer(&visitor)? {
            Integer::Natural(n) => visitor.visit_u64(n),
            Integer::Negative(n) => visitor.visit_i64(n),
        };
        read.map_err(|problem: ParseError| problem.at(self.node.span))
    }

    fn float(&self) -> Read<f64> {
        let finite = |x: &f64| x.is_finite();
        match &self.node.kind {
            Kind::Number(text) => {
                let number =
                    text.replace('_', "").parse::<f64>().ok().or(parse_integer(text).map(|n| n as f64));
                number.filter(finite).ok_or_else(|| self.not_finite(text))
            }
            Kind::Word(word) if is_not_finite(word) => Err(self.not_finite(word)),
            _ => Err(ParseError::mismatch(self.node, &"a number")),
        }
    }

    fn not_finite(&self, text: &str) -> ParseError {
        ParseError::new(format!("expected a finite number, found `{text}`")).at(self.node.span)
    }

    fn list<V: Visitor<'a>>(self, items: &'a [Node], visitor: V) -> Read<V::Value> {
        let mut access = Items { items, next: 0 };
        let value = visitor.visit_seq(&mut access).map_err(|problem| self.at_head(problem))?;
        access.end()?;
        Ok(value)
    }

    fn at_head(&self, problem: ParseError) -> ParseError {
        problem.at(self.node.head())
    }

    fn record<V: Visitor<'a>>(self, fields: &'a [(Name, Node)], visitor: V) -> Read<V::Value> {
        let access = Fields { fields, next: 0 };
        visitor.visit_map(access).map_err(|problem| self.at_head(problem))
    }

    /// Deserializes the fields of a struct or struct variant.
    fn fields<V: Visitor<'a>>(self, visitor: V) -> Read<V::Value> {
        let fields = self.fields_of(&visitor)?;
        self.record(fields, visitor)
    }

    fn fields_of(&self, expected: &dyn Expected) -> Read<&'a [(Name, Node)]> {
        let problem = || ParseError::mismatch(self.node, expected).without_fields(self.node);
        match &self.node.kind {
            Kind::Record(_, fields) => Ok(fields),
            Kind::Tuple(_, items) if items.is_empty() => Ok(&[]),
            Kind::Map(_) => Err(problem().help("write fields in parentheses: (name: value, …)")),
            Kind::Tuple(..) => Err(problem().help("each value here needs a name: (name: value, …)")),
            _ => Err(problem()),
        }
    }

    /// Checks that the node's leading name, if any, equals `struct_name`.
    fn check_name(&self, struct_name: &str) -> Read<()> {
        match self.name() {
            Some(name) if name.text != struct_name => {
                let problem =
                    ParseError::new(format!("expected fields (name: value, …), found `{}(…)`", name.text));
                Err(problem.at(name.span).without_fields(self.node))
            }
            _ => Ok(()),
        }
    }

    /// Interprets the node as one of an enum's `variants`.
    fn variant_of(&self, enum_name: &str, variants: &[&str]) -> Read<Variant<'a>> {
        let node = self.node;
        let (name, place, content) = match &node.kind {
            Kind::Word(word) => (word.as_str(), node.span, None),
            Kind::Tuple(Some(name), _) | Kind::Record(Some(name), _) if !self.name_consumed => {
                (name.text.as_str(), name.span, Some(NodeDeserializer { node, name_consumed: true }))
            }
            // A bare quantity is shorthand for `Fixed(quantity)`.
            Kind::Quantity(_) | Kind::Number(_) if variants.contains(&"Fixed") => {
                ("Fixed", node.span, Some(NodeDeserializer::of(node)))
            }
            Kind::Text(text) if variants.contains(&"Fixed") && !variants.contains(&text.as_str()) => {
                ("Fixed", node.span, Some(NodeDeserializer::of(node)))
            }
            // The size of a quorum: `r: 2`.
            Kind::Number(_) if variants.contains(&"Replicas") => {
                ("Replicas", node.span, Some(NodeDeserializer::of(node)))
            }
            Kind::Text(text) if self.is_override() => (text.as_str(), node.span, None),
            Kind::Text(text) if variants.contains(&text.as_str()) => {
                let problem = ParseError::new(format!("expected a name, found \"{text}\"")).at(node.span);
                return Err(problem.help(format!("remove the quotes: {text}")));
            }
            _ => {
                return Err(
                    ParseError::no_variant(&kind_of(enum_name), node.describe(), variants).at(node.head())
                );
            }
        };
        if !variants.contains(&name) {
            return Err(ParseError::unknown(&kind_of(enum_name), name, variants).at(place));
        }
        Ok(Variant { name, span: place, content })
    }

    /// Returns the elements of a tuple, which must have `length` elements.
    fn parts(&self, length: usize) -> Read<&'a [Node]> {
        let expected = format!("a tuple of {length}");
        match &self.node.kind {
            Kind::Tuple(_, items) if items.len() == length => Ok(items),
            Kind::Tuple(_, items) => {
                let problem = ParseError::new(format!("expected {expected}, found {}", items.len()));
                Err(problem.at(self.node.head()))
            }
            _ => {
                let problem = ParseError::mismatch(self.node, &expected.as_str());
                Err(problem.help("write a tuple in parentheses: (a, b)"))
            }
        }
    }

    /// Returns the items of a list.
    fn items(&self, expected: &dyn Expected) -> Read<&'a [Node]> {
        let problem = || ParseError::mismatch(self.node, expected);
        match &self.node.kind {
            Kind::List(items) => Ok(items),
            Kind::Tuple(..) | Kind::Record(..) => {
                Err(problem().help("write a list in square brackets: [a, b, …]"))
            }
            _ => Err(problem()),
        }
    }

    /// Returns the node's string value. Overrides may omit the quotes.
    fn text(&self, expected: &dyn Expected) -> Read<&'a str> {
        match &self.node.kind {
            Kind::Text(text) => Ok(text),
            Kind::Word(text) | Kind::Number(text) | Kind::Quantity(text) if self.is_override() => Ok(text),
            Kind::Word(word) => {
                let problem = ParseError::mismatch(self.node, expected);
                Err(problem.help(format!("put text in quotes: \"{word}\"")))
            }
            _ => Err(ParseError::mismatch(self.node, expected)),
        }
    }
}

fn is_not_finite(word: &str) -> bool {
    matches!(word.trim_start_matches(['+', '-']), "inf" | "NaN")
}

macro_rules! integers {
    ($($method:ident)*) => {
        $(fn $method<V: Visitor<'a>>(self, visitor: V) -> Read<V::Value> {
            self.integer(visitor)
        })*
    };
}

impl<'a> Deserializer<'a> for NodeDeserializer<'a> {
    type Error = ParseError;

    integers!(deserialize_i8 deserialize_i16 deserialize_i32 deserialize_i64 deserialize_i128
        deserialize_u8 deserialize_u16 deserialize_u32 deserialize_u64 deserialize_u128);

    /// Supports quantity types, which accept either a number or a string.
    fn deserialize_any<V: Visitor<'a>>(self, visitor: V) -> Read<V::Value> {
        let span = self.node.span;
        match &self.node.kind {
            Kind::Word(word) if is_not_finite(word) => Err(self.not_finite(word)),
            Kind::Number(text) => match parse_integer(text) {
                Some(_) => self.integer(visitor),
                None => visitor.visit_f64(self.float()?).map_err(|problem: ParseError| problem.at(span)),
            },
            Kind::Quantity(text) | Kind::Text(text) => {
                visitor.visit_str(text).map_err(|problem: ParseError| problem.at(span))
            }
            _ => Err(ParseError::mismatch(self.node, &visitor)),
        }
    }

    fn deserialize_bool<V: Visitor<'a>>(self, visitor: V) -> Read<V::Value> {
        match &self.node.kind {
            Kind::Word(word) if word == "true" || word == "false" => visitor.visit_bool(word == "true"),
            Kind::Word(word) if let Some(is_on) = switch(word).filter(|_| self.is_override()) => {
                visitor.visit_bool(is_on)
            }
            _ => Err(ParseError::mismatch(self.node, &visitor)),
        }
    }

    fn deserialize_f32<V: Visitor<'a>>(self, visitor: V) -> Read<V::Value> {
        self.deserialize_f64(visitor)
    }
    fn deserialize_f64<V: Visitor<'a>>(self, visitor: V) -> Read<V::Value> {
        visitor.visit_f64(self.float()?).map_err(|problem: ParseError| problem.at(self.node.span))
    }

    fn deserialize_char<V: Visitor<'a>>(self, visitor: V) -> Read<V::Value> {
        self.deserialize_str(visitor)
    }
    fn deserialize_string<V: Visitor<'a>>(self, visitor: V) -> Read<V::Value> {
        self.deserialize_str(visitor)
    }
    fn deserialize_str<V: Visitor<'a>>(self, visitor: V) -> Read<V::Value> {
        let text = self.text(&visitor)?;
        visitor.visit_str(text).map_err(|problem: ParseError| problem.at(self.node.span))
    }

    fn deserialize_bytes<V: Visitor<'a>>(self, visitor: V) -> Read<V::Value> {
        Err(ParseError::mismatch(self.node, &visitor))
    }
    fn deserialize_byte_buf<V: Visitor<'a>>(self, visitor: V) -> Read<V::Value> {
        Err(ParseError::mismatch(self.node, &visitor))
    }

    fn deserialize_option<V: Visitor<'a>>(self, visitor: V) -> Read<V::Value> {
        match &self.node.kind {
            Kind::Word(word) if word == "None" => visitor.visit_none(),
            Kind::Tuple(Some(name), items)
                if name.text == "Some" && items.len() == 1 && !self.name_consumed =>
            {
                visitor.visit_some(NodeDeserializer::of(&items[0]))
            }
            _ => visitor.visit_some(self),
        }
    }

    fn deserialize_unit<V: Visitor<'a>>(self, visitor: V) -> Read<V::Value> {
        match &self.node.kind {
            Kind::Tuple(_, items) if items.is_empty() => visitor.visit_unit(),
            _ => Err(ParseError::mismatch(self.node, &visitor)),
        }
    }
    fn deserialize_unit_struct<V: Visitor<'a>>(self, _: &'static str, visitor: V) -> Read<V::Value> {
        self.deserialize_unit(visitor)
    }
    fn deserialize_newtype_struct<V: Visitor<'a>>(self, name: &'static str, visitor: V) -> Read<V::Value> {
        if name == RAW_NODE_TOKEN {
            HANDED.set(Some(self.node.clone()));
            return visitor.visit_unit();
        }
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_seq<V: Visitor<'a>>(self, visitor: V) -> Read<V::Value> {
        let items = self.items(&visitor)?;
        self.list(items, visitor)
    }
    fn deserialize_tuple<V: Visitor<'a>>(self, length: usize, visitor: V) -> Read<V::Value> {
        let parts = self.parts(length)?;
        self.list(parts, visitor)
    }
    fn deserialize_tuple_struct<V: Visitor<'a>>(
        self,
        _: &'static str,
        length: usize,
        visitor: V,
    ) -> Read<V::Value> {
        self.deserialize_tuple(length, visitor)
    }

    fn deserialize_map<V: Visitor<'a>>(self, visitor: V) -> Read<V::Value> {
        match &self.node.kind {
            Kind::Map(entries) => visitor
                .visit_map(Entries { entries, next: 0 })
                .map_err(|problem: ParseError| problem.at(self.node.head())),
            _ => {
                let problem = ParseError::mismatch(self.node, &"a map { … }");
                Err(problem.help("write a map in braces: {\"key\": value, …}"))
            }
        }
    }
    fn deserialize_struct<V: Visitor<'a>>(
        self,
        struct_name: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Read<V::Value> {
        self.check_name(struct_name)?;
        self.fields(visitor)
    }

    fn deserialize_enum<V: Visitor<'a>>(
        self,
        enum_name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Read<V::Value> {
        visitor.visit_enum(self.variant_of(enum_name, variants)?)
    }

    fn deserialize_identifier<V: Visitor<'a>>(self, visitor: V) -> Read<V::Value> {
        self.deserialize_str(visitor)
    }
    fn deserialize_ignored_any<V: Visitor<'a>>(self, visitor: V) -> Read<V::Value> {
        visitor.visit_unit()
    }
}

/// An integer, split by sign for serde's `visit_u64` and `visit_i64`.
enum Integer {
    Natural(u64),
    Negative(i64),
}

struct Items<'a> {
    items: &'a [Node],
    next: usize,
}

impl Items<'_> {
    /// Fails if any items remain unread.
    fn end(&self) -> Read<()> {
        let Some(rest) = self.items.get(self.next) else { return Ok(()) };
        let problem = ParseError::new(format!("expected {} parts, found {}", self.next, self.items.len()));
        Err(problem.at(rest.span))
    }

    /// Attributes an error to the most recently read item.
    fn blame(&self, problem: ParseError) -> ParseError {
        let index = self.next - 1;
        problem.at(self.items[index].head()).within(format!("[{index}]"))
    }
}

impl<'a> SeqAccess<'a> for Items<'a> {
    type Error = ParseError;
    fn next_element_seed<T: DeserializeSeed<'a>>(&mut self, seed: T) -> Read<Option<T::Value>> {
        let Some(item) = self.items.get(self.next) else { return Ok(None) };
        self.next += 1;
        seed.deserialize(NodeDeserializer::of(item)).map(Some).map_err(|problem| self.blame(problem))
    }
    fn size_hint(&self) -> Option<usize> {
        Some(self.items.len() - self.next)
    }
}

/// Attributes an error to a field's value.
fn in_field(problem: ParseError, name: &Name, value: &Node) -> ParseError {
    problem.at(value.head()).within(&name.text)
}

struct Fields<'a> {
    fields: &'a [(Name, Node)],
    next: usize,
}

impl<'a> MapAccess<'a> for Fields<'a> {
    type Error = ParseError;
    fn next_key_seed<K: DeserializeSeed<'a>>(&mut self, seed: K) -> Read<Option<K::Value>> {
        let Some((name, _)) = self.fields.get(self.next) else { return Ok(None) };
        let key = seed.deserialize(StrDeserializer::<ParseError>::new(&name.text));
        key.map(Some).map_err(|problem: ParseError| problem.at(name.span).within(&name.text))
    }
    fn next_value_seed<V: DeserializeSeed<'a>>(&mut self, seed: V) -> Read<V::Value> {
        let (name, value) = &self.fields[self.next];
        self.next += 1;
        seed.deserialize(NodeDeserializer::of(value)).map_err(|problem| in_field(problem, name, value))
    }
}

struct Entries<'a> {
    entries: &'a [(Node, Node)],
    next: usize,
}

impl<'a> MapAccess<'a> for Entries<'a> {
    type Error = ParseError;
    fn next_key_seed<K: DeserializeSeed<'a>>(&mut self, seed: K) -> Read<Option<K::Value>> {
        let Some((key, _)) = self.entries.get(self.next) else { return Ok(None) };
        seed.deserialize(NodeDeserializer::of(key))
            .map(Some)
            .map_err(|problem: ParseError| problem.at(key.head()))
    }
    fn next_value_seed<V: DeserializeSeed<'a>>(&mut self, seed: V) -> Read<V::Value> {
        let (key, value) = &self.entries[self.next];
        self.next += 1;
        seed.deserialize(NodeDeserializer::of(value))
            .map_err(|problem: ParseError| problem.at(value.head()).within(key.as_segment()))
    }
}

/// An enum variant being deserialized: its name and its parenthesized content, if any.
struct Variant<'a> {
    name: &'a str,
    span: SourceSpan,
    content: Option<NodeDeserializer<'a>>,
}

impl<'a> Variant<'a> {
    /// Returns the variant's content. If there is none, `missing` supplies a description and an example for the error.
    fn content(&self, missing: &dyn Fn() -> (String, String)) -> Read<NodeDeserializer<'a>> {
        self.content.ok_or_else(|| {
            let (what, form) = missing();
            let problem = ParseError::new(format!("`{}` needs {what}", self.name)).at(self.span);
            problem.help(format!("write `{}({form})`", self.name))
        })
    }

    /// Returns deserializers for the variant's content and for the single value inside it.
    fn single(&self) -> Read<(NodeDeserializer<'a>, NodeDeserializer<'a>)> {
        let content = self.content(&|| ("a value".into(), "…".into()))?;
        let inner = match &content.node.kind {
            Kind::Tuple(_, items) if items.len() == 1 && content.name_consumed => {
                NodeDeserializer::of(&items[0])
            }
            _ => content,
        };
        Ok((content, inner))
    }
}

impl<'a> EnumAccess<'a> for Variant<'a> {
    type Error = ParseError;
    type Variant = Variant<'a>;
    fn variant_seed<V: DeserializeSeed<'a>>(self, seed: V) -> Read<(V::Value, Variant<'a>)> {
        let name = seed.deserialize(StrDeserializer::<ParseError>::new(self.name));
        name.map(|name| (name, self))
    }
}

impl<'a> VariantAccess<'a> for Variant<'a> {
    type Error = ParseError;

    fn unit_variant(self) -> Read<()> {
        match self.content {
            None => Ok(()),
            Some(NodeDeserializer { node: Node { kind: Kind::Tuple(_, items), .. }, .. })
                if items.is_empty() =>
            {
                Ok(())
            }
            Some(_) => {
                let problem = ParseError::new(format!("`{}` takes nothing in brackets", self.name));
                Err(problem.at(self.span).help(format!("write `{}`", self.name)))
            }
        }
    }

    fn newtype_variant_seed<T: DeserializeSeed<'a>>(self, seed: T) -> Read<T::Value> {
        let (content, inner) = self.single()?;
        seed.deserialize(inner).map_err(|problem| content.at_head(problem).within(self.name))
    }

    fn tuple_variant<V: Visitor<'a>>(self, length: usize, visitor: V) -> Read<V::Value> {
        let content = self.content(&|| (format!("{length} values"), "…".into()))?;
        content.deserialize_tuple(length, visitor).map_err(|problem| problem.within(self.name))
    }

    fn struct_variant<V: Visitor<'a>>(self, fields: &'static [&'static str], visitor: V) -> Read<V::Value> {
        let first = fields.first().unwrap_or(&"field");
        let content = self.content(&|| ("fields".into(), format!("{first}: …")));
        let content = content.map_err(|problem| problem.mentioning(Mention::FieldsOf(self.name.into())))?;
        content.fields(visitor).map_err(|problem| problem.within(self.name))
    }
}
