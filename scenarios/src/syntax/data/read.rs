//! Turns plain data into the tree of a typed value. Leaves unknown names and wrong values to the deserializer, so that
//! all notations have the same errors.

use sim_core::types::describe::{Member, Shape, Spelling};

use super::{has_fields, variant};
use crate::syntax::error::ParseError;
use crate::syntax::tree::{Kind, Name, Node};
use crate::syntax::{parse, spellings};

type Read<T> = Result<T, ParseError>;

/// Reads a whole file, without the keys that are for people and editors. `x-…` is a place for anchors.
pub(super) fn document(mut root: Node, shape: Shape) -> Read<Node> {
    let Kind::Map(entries) = &mut root.kind else {
        return Err(expected("fields, each as `name: value`", &root));
    };
    let is_annotation = |key: &str| matches!(key, "$schema" | "$comment") || key.starts_with("x-");
    entries.retain(|(key, _)| !key.scalar().is_some_and(is_annotation));
    // The short form of one group of clients is a mapping, which has its own reader.
    let is_short =
        |(key, own): &mut (Node, Node)| key.scalar() == Some("clients") && matches!(own.kind, Kind::Map(_));
    let short = entries.extract_if(.., is_short).next();
    let mut root = value(root, shape)?;
    short.into_iter().for_each(|(key, clients)| root.set(&name(&key).text, clients));
    Ok(root)
}

/// Reads a value. One of the unknown shape `Shape::NOTHING` stays as it is.
pub(crate) fn value(node: Node, shape: Shape) -> Read<Node> {
    let span = node.span;
    check_space(&node, shape)?;
    let kind = match shape {
        Shape::Tuple([]) => return Ok(node),
        Shape::Plain(name, words) => plain(node, name, words)?,
        Shape::Optional(inner) => optional(node, *inner)?,
        Shape::List(item) => list(node, *item)?,
        Shape::Tuple(parts) => Kind::Tuple(None, tuple(node, parts)?),
        Shape::Map(shapes) => map(node, shapes)?,
        _ if has_fields(shape) => record(node, shape)?,
        _ => choice(node, shape)?,
    };
    Ok(Node { span, kind })
}

/// Refuses `name:value` for a field or a variant of `shape`. YAML reads it as one text.
fn check_space(node: &Node, shape: Shape) -> Read<()> {
    let Some((name, rest)) = node.scalar().and_then(|text| text.split_once(':')) else { return Ok(()) };
    if rest.starts_with(' ') || shape.member(name).is_none() {
        return Ok(());
    }
    Err(ParseError::new("a space is missing after `:`").at(node.head()).help(format!("write `{name}: …`")))
}

fn is_null(node: &Node) -> bool {
    matches!(&node.kind, Kind::Word(word) if matches!(word.as_str(), "" | "~" | "null" | "Null" | "NULL"))
}

fn is_text(type_name: &str) -> bool {
    matches!(type_name, "String" | "str" | "char")
}

fn is_integer(type_name: &str) -> bool {
    matches!(type_name, "u8" | "u16" | "u32" | "u64" | "usize" | "i8" | "i16" | "i32" | "i64")
}

fn expected(what: &str, node: &Node) -> ParseError {
    let found = match &node.kind {
        _ if is_null(node) => "no value".into(),
        Kind::Map(_) => "a mapping".into(),
        Kind::List(_) => "a list".into(),
        _ => node.describe(),
    };
    ParseError::new(format!("expected {what}, found {found}")).at(node.head())
}

/// Reads a scalar. Refuses the spellings that YAML 1.1 and 1.2 read differently.
fn plain(node: Node, type_name: &str, words: &str) -> Read<Kind> {
    let wrong = || {
        expected(
            &if type_name == "bool" || is_text(type_name) { words.into() } else { format!("a {words}") },
            &node,
        )
    };
    let Some(text) = node.scalar().filter(|_| !is_null(&node)) else { return Err(wrong()) };
    if is_text(type_name) {
        return Ok(Kind::Text(text.into()));
    }
    let (lower, digits) = (text.to_ascii_lowercase(), text.trim_start_matches(['+', '-']));
    let is_number = matches!(node.kind, Kind::Number(_));
    if type_name == "bool" {
        return match lower.as_str() {
            "true" | "false" if matches!(node.kind, Kind::Word(_)) => Ok(Kind::Word(lower)),
            "true" | "false" => Err(wrong().help("remove the quotes")),
            "yes" | "y" | "on" => Err(wrong().help(format!("`{text}` is text in YAML 1.2; write `true`"))),
            "no" | "n" | "off" => Err(wrong().help(format!("`{text}` is text in YAML 1.2; write `false`"))),
            _ => Err(wrong()),
        };
    }
    if text.ends_with(',') {
        return Err(wrong().help("remove the comma; YAML has commas only inside brackets"));
    }
    if !is_number && is_integer(type_name) && text.parse::<i64>().is_ok() {
        return Err(wrong().help("remove the quotes"));
    }
    if digits.contains(':') && digits.chars().all(|c| c.is_ascii_digit() || ":.".contains(c)) {
        let help =
            "only YAML 1.1 reads this, in base 60; write one number, and a time with its unit, as in `90s`";
        return Err(wrong().help(help));
    }
    if is_number && digits.len() > 1 && digits.starts_with('0') && digits.bytes().all(|c| c.is_ascii_digit())
    {
        return Err(
            wrong().help("YAML 1.1 reads this as octal, and YAML 1.2 as decimal; remove the leading 0")
        );
    }
    // `1e3` and `5.0` are whole numbers, as in JSON Schema.
    let is_exact = |number: &f64| number.fract() == 0.0 && number.abs() < 9e15;
    match text.parse().ok().filter(is_exact) {
        Some(number) if is_number && is_integer(type_name) => Ok(Kind::Number((number as i64).to_string())),
        _ => Ok(node.kind),
    }
}

/// Null is the absent value. So is `None`, unless it is a text or a variant here.
fn optional(node: Node, inner: Shape) -> Read<Kind> {
    let is_own = |name| matches!(inner, Shape::Plain(own, _) if is_text(own)) || inner.member(name).is_some();
    if is_null(&node) || node.scalar() == Some("None") && !is_own("None") {
        return Ok(Kind::Word("None".into()));
    }
    let node = value(node, inner)?;
    Ok(match node.name() {
        Some("None" | "Some") => Kind::Tuple(Some(Name { text: "Some".into(), span: node.span }), vec![node]),
        _ => node.kind,
    })
}

fn indexed(items: impl IntoIterator<Item = Node>, shapes: impl Iterator<Item = Shape>) -> Read<Vec<Node>> {
    let read =
        |(index, (item, shape))| value(item, shape).map_err(|problem| problem.within(format!("[{index}]")));
    items.into_iter().zip(shapes).enumerate().map(read).collect()
}

/// A list of pairs may be a mapping, such as `{Read: 0.9, Write: 0.1}`.
fn list(node: Node, item: Shape) -> Read<Kind> {
    let pair = |(key, value): (Node, Node)| Node { span: key.span, kind: Kind::List(vec![key, value]) };
    let items = match node.kind {
        _ if is_null(&node) => Vec::new(),
        Kind::List(items) => items,
        Kind::Map(entries) if matches!(item, Shape::Tuple([_, _])) => {
            entries.into_iter().map(|(key, value)| pair((unquoted(key), value))).collect()
        }
        Kind::Map(ref entries) => {
            let help = match (item, entries.first().and_then(|(key, own)| key.scalar().zip(own.scalar()))) {
                (Shape::Plain(own, _), Some((key, value))) if is_text(own) => {
                    format!("each item is one text, such as `- {key}={value}`")
                }
                _ => "begin each item with `- `".into(),
            };
            return Err(expected("a list", &node).help(help));
        }
        // A field may accept a count in place of a list.
        Kind::Number(_) => return Ok(node.kind),
        _ => return Err(expected("a list", &node).help(format!("write `[{}]`", node.as_segment()))),
    };
    indexed(items, std::iter::repeat(item)).map(Kind::List)
}

fn tuple(node: Node, parts: &[Shape]) -> Read<Vec<Node>> {
    match node.kind {
        Kind::List(items) if items.len() == parts.len() => indexed(items, parts.iter().copied()),
        Kind::Map(entries) if entries.len() == 1 && parts.len() == 2 => indexed(
            entries.into_iter().flat_map(|(key, value)| [unquoted(key), value]),
            parts.iter().copied(),
        ),
        Kind::List(ref items) => {
            let message = format!("expected a list of {} values, found {}", parts.len(), items.len());
            Err(ParseError::new(message).at(node.head()))
        }
        _ => Err(expected(&format!("a list of {} values", parts.len()), &node)),
    }
}

/// JSON has every key in quotes, even a number.
fn unquoted(key: Node) -> Node {
    match key.scalar().map(parse::bare) {
        Some(kind @ Kind::Number(_)) => Node { kind, ..key },
        _ => key,
    }
}

fn map(node: Node, [keys, values]: &[Shape; 2]) -> Read<Kind> {
    let entry = |(key, own): (Node, Node)| {
        let name = key.as_segment();
        Ok((value(unquoted(key), *keys)?, value(own, *values).map_err(|problem| problem.within(name))?))
    };
    match node.kind {
        _ if is_null(&node) => Ok(Kind::Map(Vec::new())),
        Kind::Map(entries) => entries.into_iter().map(entry).collect::<Read<_>>().map(Kind::Map),
        // A field may accept one amount for all entries.
        Kind::Number(_) | Kind::Quantity(_) => Ok(node.kind),
        _ => Err(expected("a mapping, with each entry as `name: value`", &node)),
    }
}

fn name(key: &Node) -> Name {
    Name { text: key.scalar().unwrap_or_default().into(), span: key.span }
}

/// Reads the fields of a struct, or of the variant `tag`.
fn fields(tag: Option<Name>, mut entries: Vec<(Node, Node)>, shape: Shape) -> Read<Kind> {
    let members = shape.members();
    // A block whose lines are all comments is absent. As an empty struct, it might have other defaults.
    let is_block =
        |key: &Node| Member::find(&members, &name(key).text).is_some_and(|member| has_fields(member.shape));
    entries.retain(|(key, own)| !(is_null(own) && is_block(key)));
    let field = |(key, own): (Node, Node)| {
        check_space(&key, shape)?;
        let name = name(&key);
        let member = Member::find(&members, &name.text);
        // `value` would reject these two spellings before the tree is standardized.
        if let Some(member) = member.filter(|_| !is_null(&own))
            && matches!(member.spelling, Some(Spelling::OnOff | Spelling::Words))
            && let Some(kind) = spellings::translate(&own, &member)
        {
            return Ok((name, Node { kind, ..own }));
        }
        let shape = member.map_or(Shape::NOTHING, |member| member.shape);
        let own = value(own, shape).map_err(|problem| problem.within(&name.text))?;
        Ok((name, own))
    };
    if entries.is_empty() {
        return Ok(Kind::Tuple(tag, Vec::new()));
    }
    Ok(Kind::Record(tag, entries.into_iter().map(field).collect::<Read<_>>()?))
}

/// Reads a struct. Some have short forms, such as a rate, a variant or a list in place of the fields.
fn record(node: Node, shape: Shape) -> Read<Kind> {
    let is_variant = |key: &Node| {
        key.scalar().is_some_and(|name| shape.member(name).is_none() && variant(shape, name).is_some())
    };
    match node.kind {
        _ if is_null(&node) => fields(None, Vec::new(), shape),
        Kind::Map(ref entries) if matches!(&entries[..], [(key, _)] if is_variant(key)) => {
            choice(node, shape)
        }
        Kind::Map(entries) => fields(None, entries, shape),
        Kind::List(items) => indexed(items, std::iter::repeat(shape)).map(Kind::List),
        Kind::Text(text) if text.starts_with(char::is_uppercase) => Ok(parse::bare(&text)),
        scalar => Ok(scalar),
    }
}

/// Reads a variant: `Name`, `Name: content`, or the content of `Fixed` alone.
fn choice(node: Node, shape: Shape) -> Read<Kind> {
    let fixed = shape.member("Fixed").map(|fixed| fixed.shape);
    let is_amount = node.scalar().is_some_and(|text| !text.starts_with(char::is_alphabetic));
    let (key, content) = match (node.kind.clone(), fixed) {
        (Kind::Map(mut entries), _) if entries.len() == 1 => entries.remove(0),
        (Kind::Map(entries), _) if entries.len() > 1 => return Err(several_names(&entries, shape)),
        _ if is_null(&node) || node.scalar().is_none() => return Err(no_name(&node, shape)),
        // A number may be a short form, such as the size of a quorum.
        (Kind::Number(text), None) if shape.member(&text).is_none() => return Ok(node.kind),
        (_, Some(fixed @ Shape::Plain(..))) if is_amount => return Ok(value(node, fixed)?.kind),
        _ => (node.clone(), Node { kind: Kind::Word(String::new()), ..node }),
    };
    check_space(&key, shape)?;
    let tag = name(&key);
    let Some(variant) = variant(shape, &tag.text) else {
        // A short form may be several words, such as `exponential 50ms`.
        let is_phrase = is_null(&content) && tag.text.contains([' ', '<', '>', '=']);
        return Ok(if is_phrase { Kind::Text(tag.text) } else { Kind::Word(tag.text) });
    };
    content_of(tag, content, variant.shape).map_err(|problem| problem.within(variant.name))
}

fn content_of(tag: Name, content: Node, shape: Shape) -> Read<Kind> {
    let is_empty = is_null(&content) || matches!(&content.kind, Kind::Map(entries) if entries.is_empty());
    match shape {
        Shape::Tuple([]) if is_empty => Ok(Kind::Word(tag.text)),
        Shape::Tuple([]) => {
            let problem = ParseError::new(format!("`{}` takes no value", tag.text)).at(content.head());
            Err(problem.help(format!("write `{}` alone", tag.text)))
        }
        Shape::Tuple(parts) => Ok(Kind::Tuple(Some(tag), tuple(content, parts)?)),
        _ if has_fields(shape) => match content.kind {
            Kind::Map(entries) => fields(Some(tag), entries, shape),
            _ if is_empty => fields(Some(tag), Vec::new(), shape),
            _ => {
                check_space(&content, shape)?;
                let first = shape.members().first().map_or("name", |field| field.name);
                let problem = expected(&format!("the fields of {}", tag.text), &content);
                Err(problem.help(format!("write `{}: {{{first}: …}}`", tag.text)))
            }
        },
        // A name in lower case may be a short form.
        Shape::Plain(..) if is_null(&content) && tag.text.starts_with(char::is_lowercase) => {
            Ok(Kind::Word(tag.text))
        }
        Shape::Plain(..) | Shape::Named(_) if is_null(&content) => {
            let problem = ParseError::new(format!("`{}` needs a value", tag.text)).at(tag.span);
            Err(problem.help(format!("write `{{{}: …}}`", tag.text)))
        }
        _ => Ok(Kind::Tuple(Some(tag), vec![value(content, shape)?])),
    }
}

fn names(shape: Shape) -> String {
    let all: Vec<String> = shape.members().iter().map(|member| format!("`{}`", member.name)).collect();
    format!("one of {}", all.join(", "))
}

fn no_name(node: &Node, shape: Shape) -> ParseError {
    expected("a name, alone or as `Name: …`", node).expecting(names(shape))
}

fn several_names(entries: &[(Node, Node)], shape: Shape) -> ParseError {
    let [first, second] = [0, 1].map(|index| name(&entries[index].0));
    let problem =
        ParseError::new(format!("expected one name with its settings, found {} keys", entries.len()));
    match shape.member(&first.text) {
        Some(_) if shape.member(&second.text).is_some() => problem.at(second.span).help("keep one"),
        Some(_) => problem.at(second.span).help(format!("indent `{}` below `{}:`", second.text, first.text)),
        None => {
            problem.at(first.span).expecting(names(shape)).help("put these keys below the name: `Name: {…}`")
        }
    }
}
