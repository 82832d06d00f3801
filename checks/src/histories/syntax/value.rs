//! The generic value tree that the EDN and JSON parsers produce.
//!
//! Fractional numbers and characters become text, and tagged values lose their tags. Histories need no more than that.

use sim_core::Value;

/// A parsed EDN or JSON value.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Datum {
    Nil,
    Bool(bool),
    Int(i64),
    /// A string.
    Text(Box<str>),
    /// A keyword, without its colon, or any other bare word.
    Word(Box<str>),
    /// A vector, list or array.
    List(Vec<Datum>),
    /// An unordered set.
    Set(Vec<Datum>),
    /// A map or object.
    Map(Vec<(Datum, Datum)>),
}

impl Datum {
    /// Converts to a history value. Maps and sets become sorted lists, so that equal ones compare equal.
    pub(crate) fn into_value(self) -> Value {
        match self {
            Datum::Nil => Value::Nil,
            Datum::Bool(b) => Value::Bool(b),
            Datum::Int(n) => Value::Int(n),
            Datum::Text(text) | Datum::Word(text) => Value::Text(text),
            Datum::List(items) => Value::List(items.into_iter().map(Datum::into_value).collect()),
            Datum::Map(pairs) => {
                let pairs = pairs.into_iter().map(|(k, v)| Value::List(vec![k.into_value(), v.into_value()]));
                let mut pairs: Vec<Value> = pairs.collect();
                pairs.sort();
                Value::List(pairs)
            }
            Datum::Set(items) => {
                let mut items: Vec<Value> = items.into_iter().map(Datum::into_value).collect();
                items.sort();
                Value::List(items)
            }
        }
    }

    /// Returns the text of a string or bare word.
    pub(crate) fn text(&self) -> Option<&str> {
        match self {
            Datum::Text(text) | Datum::Word(text) => Some(text),
            _ => None,
        }
    }

    /// Returns the two items if this is a list of exactly two.
    pub(crate) fn pair(&self) -> Option<(&Datum, &Datum)> {
        match self {
            Datum::List(items) => match items.as_slice() {
                [first, second] => Some((first, second)),
                _ => None,
            },
            _ => None,
        }
    }

    /// Converts a list of exactly two items into a pair.
    pub(crate) fn into_pair(self) -> Option<(Datum, Datum)> {
        let Datum::List(items) = self else { return None };
        let [first, second] = <[Datum; 2]>::try_from(items).ok()?;
        Some((first, second))
    }
}
