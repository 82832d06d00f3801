//! Lists an enum's variant names by probing its derived `Deserialize` impl, which avoids a hand-written list.

use std::cell::Cell;

use serde::de::Visitor;
use serde::{Deserializer, forward_to_deserialize_any};

use crate::syntax::error::ParseError;

/// A deserializer that records the variant names passed to `deserialize_enum`, then fails.
pub(crate) struct Probe<'p>(&'p Cell<&'static [&'static str]>);

/// Returns the variant names of the enum that `read` deserializes.
pub(crate) fn variants<T>(read: impl FnOnce(Probe<'_>) -> Result<T, ParseError>) -> &'static [&'static str] {
    let found = Cell::new(&[] as &[&str]);
    // The probe always fails, after it has recorded the names.
    let _ = read(Probe(&found));
    found.get()
}

impl<'de> Deserializer<'de> for Probe<'_> {
    type Error = ParseError;

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, ParseError> {
        self.0.set(variants);
        self.deserialize_any(visitor)
    }

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, ParseError> {
        Err(ParseError::new("nothing to read"))
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option unit unit_struct
        newtype_struct seq tuple tuple_struct map struct identifier ignored_any
    }
}
