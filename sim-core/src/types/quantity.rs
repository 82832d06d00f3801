//! Deserialization of quantities from text or bare numbers, and Kubernetes' notation for them.

use std::fmt;
use std::str::FromStr;

use serde::Deserializer;
use serde::de::{Error, Visitor};

/// Parses Kubernetes' quantity of CPU, such as `250m` or `1.5`, as cores. Rejects a size such as `500Mi`.
#[must_use]
pub fn cores(text: &str) -> Option<f64> {
    kubernetes(text).filter(|cores| *cores < 1e9 && !text.contains(['k', 'K', 'M', 'G']))
}

/// Parses a `resource.Quantity` of Kubernetes that is not negative: `512Mi`, `1G`, `129e6`, `500m`.
pub(crate) fn kubernetes(text: &str) -> Option<f64> {
    let number = text.trim_end_matches(|c: char| c.is_ascii_alphabetic());
    let (exponent, scale) = match text.as_bytes()[number.len()..] {
        [] => return number.parse().ok().filter(|value: &f64| value.is_sign_positive()),
        [prefix] => (b"num kMGTPE".iter().position(|own| *own == prefix)? as i32 * 3 - 9, 1),
        [prefix, b'i'] => (0, 1024_u64 << (10 * b"KMGTPE".iter().position(|own| *own == prefix)?)),
        _ => return None,
    };
    // A decimal exponent rounds only once, so `700m` is the same number as `0.7`.
    let value: f64 = format!("{number}e{exponent}").parse().ok()?;
    value.is_sign_positive().then_some(value * scale as f64)
}

/// Deserializes a quantity from a string or a bare number, parsing both with `FromStr`.
///
/// # Errors
/// Fails with `expected` for another kind of value, and with the parser's message for an invalid one.
pub fn from_text<'de, T, D>(deserializer: D, expected: &'static str) -> Result<T, D::Error>
where
    T: FromStr<Err = String>,
    D: Deserializer<'de>,
{
    struct Text<T>(&'static str, std::marker::PhantomData<T>);
    impl<T: FromStr<Err = String>> Visitor<'_> for Text<T> {
        type Value = T;
        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str(self.0)
        }
        fn visit_str<E: Error>(self, text: &str) -> Result<T, E> {
            text.parse().map_err(E::custom)
        }
        fn visit_f64<E: Error>(self, number: f64) -> Result<T, E> {
            number.to_string().parse().map_err(E::custom)
        }
        fn visit_u64<E: Error>(self, number: u64) -> Result<T, E> {
            number.to_string().parse().map_err(E::custom)
        }
        fn visit_i64<E: Error>(self, number: i64) -> Result<T, E> {
            number.to_string().parse().map_err(E::custom)
        }
    }
    deserializer.deserialize_any(Text(expected, std::marker::PhantomData))
}
