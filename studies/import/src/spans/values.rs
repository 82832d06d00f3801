//! Readers for small JSON values, whose type differs between dialects. They allocate nothing in the common case.

use std::fmt::{self, Write as _};

use serde::de::{DeserializeSeed, Deserializer, Error, IgnoredAny, MapAccess, SeqAccess, Visitor};

/// Implements `DeserializeSeed` for a visitor that accepts any JSON value.
macro_rules! any_value {
    ($visitor:ty) => {
        impl<'de> serde::de::DeserializeSeed<'de> for $visitor {
            type Value = <Self as serde::de::Visitor<'de>>::Value;
            fn deserialize<D: serde::Deserializer<'de>>(self, json: D) -> Result<Self::Value, D::Error> {
                json.deserialize_any(self)
            }
        }
    };
}
pub(super) use any_value;

/// Passes a string to a function.
pub(super) struct Key<F>(pub(super) F);

impl<'de, T, F: FnOnce(&str) -> T> DeserializeSeed<'de> for Key<F> {
    type Value = T;
    fn deserialize<D: Deserializer<'de>>(self, json: D) -> Result<T, D::Error> {
        json.deserialize_str(self)
    }
}

impl<T, F: FnOnce(&str) -> T> Visitor<'_> for Key<F> {
    type Value = T;
    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a string")
    }
    fn visit_str<E: Error>(self, text: &str) -> Result<T, E> {
        Ok(self.0(text))
    }
}

/// Stores a string, number or boolean as text. Unwraps OTLP's `{"stringValue": …}`. Null and lists give no text.
pub(super) struct Text<'a>(pub(super) &'a mut String);
any_value!(Text<'_>);

impl Text<'_> {
    fn set<E>(self, value: impl fmt::Display) -> Result<(), E> {
        self.0.clear();
        let _ = write!(self.0, "{value}");
        Ok(())
    }
}

impl<'de> Visitor<'de> for Text<'_> {
    type Value = ();
    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a string or a number")
    }
    fn visit_str<E: Error>(self, text: &str) -> Result<(), E> {
        text.clone_into(self.0);
        Ok(())
    }
    fn visit_bool<E: Error>(self, value: bool) -> Result<(), E> {
        self.set(value)
    }
    fn visit_u64<E: Error>(self, value: u64) -> Result<(), E> {
        self.set(value)
    }
    fn visit_i64<E: Error>(self, value: i64) -> Result<(), E> {
        self.set(value)
    }
    fn visit_f64<E: Error>(self, value: f64) -> Result<(), E> {
        self.set(value)
    }
    fn visit_unit<E: Error>(self) -> Result<(), E> {
        self.set("")
    }
    fn visit_seq<A: SeqAccess<'de>>(self, list: A) -> Result<(), A::Error> {
        IgnoredAny.visit_seq(list)?;
        self.set("")
    }
    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        self.0.clear();
        while map.next_key::<IgnoredAny>()?.is_some() {
            map.next_value_seed(Text(self.0))?;
        }
        Ok(())
    }
}

/// Returns the number that stands for an id: hexadecimal of any length or case, or other text such as base64. An empty
/// id and one of zeros give 0.
pub(super) fn id(text: &str) -> u64 {
    match u128::from_str_radix(text.trim_start_matches("0x"), 16) {
        Ok(number) => folded(number),
        Err(_) if text.bytes().all(|byte| matches!(byte, b'A' | b'=')) => 0,
        Err(_) => xxhash_rust::xxh3::xxh3_64(text.as_bytes()),
    }
}

pub(super) fn folded(id: u128) -> u64 {
    (id as u64) ^ ((id >> 64) as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15)
}

/// Latest time that is accepted, in the year 2116. Sums of two times cannot overflow.
const TIME_MAX: i64 = i64::MAX / 2;

/// Parses a number in units of `unit_ns`, a date or a duration such as `0.1s`, as nanoseconds. Empty text gives
/// `None`.
pub(super) fn nanoseconds(text: &str, unit_ns: i64) -> Result<Option<i64>, String> {
    if text.is_empty() {
        return Ok(None);
    }
    let fraction = || text.parse::<f64>().ok().filter(|n| n.is_finite()).map(|n| (n * unit_ns as f64) as i64);
    let written = || {
        let duration = || i64::try_from(humantime::parse_duration(text).ok()?.as_nanos()).ok();
        files::parse_timestamp(text).map(|date| date.ns).or_else(duration)
    };
    let ns =
        text.parse::<i64>().map_or_else(|_| fraction().or_else(written), |whole| whole.checked_mul(unit_ns));
    let unit = if unit_ns == 1 { "nanoseconds" } else { "microseconds" };
    let invalid = || format!("expected a time in {unit}, found {:?}", files::truncate_middle(text, 40));
    ns.filter(|ns| (-TIME_MAX..TIME_MAX).contains(ns)).map(Some).ok_or_else(invalid)
}
