//! Builds and edits syntax trees. A built node takes the span of the text that it derives from, so errors point there.

use crate::syntax::path::{Segment, Step};
use crate::syntax::tree::{Kind, Name, Node, SourceSpan};
use crate::syntax::write::children_mut;
use crate::syntax::{locate, parse};

impl Node {
    /// Parses `text`, which must be valid, and gives all its parts the span `span`.
    pub(crate) fn built(text: &str, span: SourceSpan) -> Node {
        let mut node = parse::value_from(text, 0, 0).expect("generated text is valid");
        node.move_to(span);
        node
    }

    /// Returns the tree of a value, with the span `span`.
    pub(crate) fn of(value: &dyn erased_serde::Serialize, span: SourceSpan) -> Node {
        Node::built(&ron::to_string(value).expect("a setting has a text"), span)
    }

    /// Returns the variant `name` around one value.
    pub(crate) fn variant(name: &str, content: Node) -> Node {
        let span = content.span;
        Node { span, kind: Kind::Tuple(Some(Name { text: name.into(), span }), vec![content]) }
    }

    /// Returns a quoted string.
    pub(crate) fn text(text: &str, span: SourceSpan) -> Node {
        Node { span, kind: Kind::Text(text.to_string()) }
    }

    fn move_to(&mut self, span: SourceSpan) {
        self.span = span;
        match &mut self.kind {
            Kind::Tuple(Some(name), _) => name.span = span,
            Kind::Record(name, fields) => {
                let names = name.iter_mut().chain(fields.iter_mut().map(|(name, _)| name));
                names.for_each(|name| name.span = span);
            }
            _ => {}
        }
        children_mut(self).for_each(|child| child.move_to(span));
    }

    /// Returns the text of a string or a bare word.
    pub(crate) fn as_text(&self) -> Option<&str> {
        match &self.kind {
            Kind::Text(text) | Kind::Word(text) => Some(text),
            _ => None,
        }
    }

    /// Returns the items of a list, and no items for any other node.
    pub(crate) fn items(&self) -> &[Node] {
        if let Kind::List(items) = &self.kind { items } else { &[] }
    }

    /// Returns the value of a field without its `Some(…)`, unless the field is absent or `None`.
    pub(crate) fn stated(&self, field: &str) -> Option<&Node> {
        let value = self.field(field)?;
        match &value.kind {
            Kind::Word(word) if word == "None" => None,
            Kind::Tuple(Some(name), items) if name.text == "Some" && items.len() == 1 => items.first(),
            _ => Some(value),
        }
    }

    /// Returns the node that has this node's fields: `Raft((…))` and `Raft(…)` mean the same.
    pub(crate) fn unwrapped(&self) -> &Node {
        match &self.kind {
            Kind::Tuple(Some(_), items) if items.len() == 1 => &items[0],
            _ => self,
        }
    }

    /// Returns the fields of a record. `()`, `Name` and `Name()` become records without fields.
    fn fields_mut(&mut self) -> Option<&mut Vec<(Name, Node)>> {
        if matches!(&self.kind, Kind::Word(word) if word != "None") {
            *self = self.with_brackets();
        }
        if let Kind::Tuple(name, items) = &mut self.kind
            && items.is_empty()
        {
            self.kind = Kind::Record(name.take(), Vec::new());
        }
        match &mut self.kind {
            Kind::Record(_, fields) => Some(fields),
            Kind::Tuple(Some(_), items) if items.len() == 1 => items[0].fields_mut(),
            _ => None,
        }
    }

    /// Returns a record's field.
    pub(crate) fn field_mut(&mut self, field: &str) -> Option<&mut Node> {
        self.unwrapped().field(field)?;
        self.fields_mut()?.iter_mut().find(|(name, _)| name.text == field).map(|(_, value)| value)
    }

    /// Returns a record's field, which is `default` if the record lacked it. Returns `None` for any other node.
    pub(crate) fn field_or(&mut self, field: &str, default: &str) -> Option<&mut Node> {
        if self.unwrapped().field(field).is_none() {
            self.set(field, Node::built(default, self.head()));
        }
        self.field_mut(field)
    }

    /// Adds or replaces a record's field. Leaves any other node for the deserializer to reject.
    pub(crate) fn set(&mut self, field: &str, value: Node) {
        let Some(fields) = self.fields_mut() else { return };
        match fields.iter_mut().find(|(name, _)| name.text == field) {
            Some((_, old)) => *old = value,
            None => fields.push((Name { text: field.to_string(), span: value.span }, value)),
        }
    }

    /// Returns the value at a path.
    pub(crate) fn at(&self, path: &[Step]) -> Option<&Node> {
        path.iter().try_fold(self, |node, step| {
            locate::step(node, &Segment { step: step.clone(), start: 0, end: 0 })
        })
    }

    /// Returns the value at a path, and adds each field that is missing as an empty record.
    pub(crate) fn entry(&mut self, path: &[Step]) -> Option<&mut Node> {
        let Some((step, rest)) = path.split_first() else { return Some(self) };
        if self.name() == Some("Some") {
            let is_named = matches!(step, Step::Name(name) if name == "Some");
            return children_mut(self).next()?.entry(if is_named { rest } else { path });
        }
        let next = match step {
            Step::Index(index) => children_mut(self).nth(*index)?,
            Step::Name(name) if self.name() == Some(name) => {
                if std::ptr::eq(self.unwrapped(), self) {
                    self
                } else {
                    children_mut(self).next()?
                }
            }
            Step::Name(name) => match self.kind {
                Kind::Map(ref mut entries) => {
                    &mut entries.iter_mut().find(|(key, _)| key.as_text() == Some(name))?.1
                }
                _ => self.field_or(name, "()")?,
            },
        };
        next.entry(rest)
    }

    /// Removes the field, the entry or the item whose value has this span, at any depth.
    pub(super) fn remove_part(&mut self, span: SourceSpan) {
        match &mut self.kind {
            Kind::List(items) => items.retain(|item| item.span != span),
            Kind::Record(_, fields) => fields.retain(|(_, value)| value.span != span),
            Kind::Map(entries) => entries.retain(|(_, value)| value.span != span),
            _ => {}
        }
        children_mut(self)
            .filter(|child| child.span.contains(span))
            .for_each(|child| child.remove_part(span));
    }

    /// Removes a record's field, and returns its value.
    pub(crate) fn take(&mut self, field: &str) -> Option<Node> {
        self.unwrapped().field(field)?;
        let fields = self.fields_mut()?;
        let index = fields.iter().position(|(name, _)| name.text == field)?;
        Some(fields.remove(index).1)
    }
}
