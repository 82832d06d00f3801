//! What EDN and JSON have in common: the tree that a value is read into before it is known what it means.
//!
//! Not covered: exact numbers that are not whole, characters and tags, which no history needs: they become
//! text or what they are tags of.

use sim_core::lists::{CollectVec as _, Order as _};
use sim_core::value::Value;

/// A value of a file.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Datum {
    Nil,
    Bool(bool),
    Int(i64),
    /// A string.
    Text(Box<str>),
    /// A keyword, without its colon, or any other bare word.
    Word(Box<str>),
    /// A vector, list or array.
    List(Vec<Datum>),
    /// A set: a list whose order means nothing.
    Set(Vec<Datum>),
    /// A map or object.
    Map(Vec<(Datum, Datum)>),
}

impl Datum {
    /// The value it stands for. A map becomes the list of its pairs in order, so that equal maps are equal lists.
    pub(super) fn into_value(self) -> Value {
        match self {
            Datum::Nil => Value::Nil,
            Datum::Bool(b) => Value::Bool(b),
            Datum::Int(n) => Value::Int(n),
            Datum::Text(text) | Datum::Word(text) => Value::Text(text),
            Datum::List(items) => Value::List(items.into_iter().map(Datum::into_value).collect_vec()),
            Datum::Map(pairs) => {
                let pairs = pairs.into_iter().map(|(k, v)| Value::List(vec![k.into_value(), v.into_value()]));
                let mut pairs: Vec<Value> = pairs.collect_vec();
                pairs.order();
                Value::List(pairs)
            }
            Datum::Set(items) => {
                let mut items: Vec<Value> = items.into_iter().map(Datum::into_value).collect_vec();
                items.order();
                Value::List(items)
            }
        }
    }

    /// The text of a string or word.
    pub(super) fn text(&self) -> Option<&str> {
        match self {
            Datum::Text(text) | Datum::Word(text) => Some(text),
            _ => None,
        }
    }

    /// The list, if it is one of exactly two.
    pub(super) fn pair(&self) -> Option<(&Datum, &Datum)> {
        match self {
            Datum::List(items) => match items.as_slice() {
                [first, second] => Some((first, second)),
                _ => None,
            },
            _ => None,
        }
    }

    /// The two of a list of exactly two.
    pub(super) fn into_pair(self) -> Option<(Datum, Datum)> {
        let Datum::List(items) = self else { return None };
        let [first, second] = <[Datum; 2]>::try_from(items).ok()?;
        Some((first, second))
    }
}
