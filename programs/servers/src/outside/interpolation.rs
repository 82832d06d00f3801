//! Variables in a text, as in `${PORT:-8000}`. The syntax is that of the Compose specification, "Interpolation".

use std::cell::Cell;

const DEPTH_MAX: usize = 32;
/// Maximum total size of the values that the variables of one file or template stand for. Each use counts.
const EXPANDED_BYTES_MAX: usize = 16 << 20;

/// The bytes that the variables of one file or template have stood for so far.
#[derive(Debug, Default)]
pub struct Expansion(Cell<usize>);

impl Expansion {
    /// Counts the value of a variable, and returns it unless the limit is exceeded.
    pub fn count(&self, value: impl FnOnce() -> Option<String>) -> Option<String> {
        self.check().ok()?;
        value().inspect(|value| self.0.set(self.0.get().saturating_add(value.len())))
    }

    /// Checks the limit.
    ///
    /// # Errors
    /// If a value has exceeded it, so that later ones are missing.
    pub fn check(&self) -> Result<(), String> {
        if self.0.get() <= EXPANDED_BYTES_MAX {
            return Ok(());
        }
        Err(format!(
            "the variables expand to more than {} MiB; look for values that repeat each other",
            EXPANDED_BYTES_MAX >> 20
        ))
    }
}

/// A piece of a text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Part {
    /// Literal text, in which `$$` has become `$`.
    Text(String),
    /// A variable.
    Variable(Variable),
}

/// A use of a variable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Variable {
    /// Its name, without the `$`.
    pub name: String,
    /// The sign after the name, with its text.
    pub rule: Rule,
    /// Whether a colon precedes the rule's sign, so that an empty value counts as none.
    pub needs_text: bool,
}

/// The result for a variable with and without a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Rule {
    /// `$NAME` is the value, or else empty.
    Plain,
    /// `${NAME-TEXT}` is the value, or else this text.
    Default(Vec<Part>),
    /// `${NAME+TEXT}` is this text, or else empty.
    Alternative(Vec<Part>),
    /// `${NAME?TEXT}` is the value, or else an error.
    Required,
}

/// Splits a text at its variables.
///
/// # Errors
/// If a `${` begins no variable. The reason does not quote the text, which may be a secret.
pub fn parse(text: &str) -> Result<Vec<Part>, String> {
    parse_nested(text, 0).ok_or_else(|| {
        "a `${` begins no variable such as `${NAME}` or `${NAME:-default}`; write `$$` for a dollar sign"
            .into()
    })
}

/// Fills in the variables.
///
/// # Errors
/// If a required variable has no value.
pub fn evaluate(parts: &[Part], lookup: &dyn Fn(&str) -> Option<String>) -> Result<String, String> {
    let evaluate_part = |part: &Part| match part {
        Part::Text(text) => Ok(text.clone()),
        Part::Variable(Variable { name, rule, needs_text }) => {
            let value = lookup(name).filter(|value| !(*needs_text && value.is_empty()));
            match (rule, value) {
                (Rule::Default(text), None) | (Rule::Alternative(text), Some(_)) => evaluate(text, lookup),
                (Rule::Required, None) => Err(format!("{name} is required, and has no value")),
                (_, value) => Ok(value.unwrap_or_default()),
            }
        }
    };
    parts.iter().map(evaluate_part).collect()
}

fn parse_nested(mut rest: &str, depth: usize) -> Option<Vec<Part>> {
    let mut parts = Vec::new();
    let mut text = String::new();
    while let Some((before, after)) = rest.split_once('$') {
        text += before;
        let variable;
        (variable, rest) = match (after.strip_prefix('{'), split_name(after)) {
            (Some(inner), _) => braced(inner, depth)?,
            (None, Some((name, rest))) => {
                (Variable { name: name.into(), rule: Rule::Plain, needs_text: false }, rest)
            }
            (None, None) => {
                text.push('$');
                rest = after.strip_prefix('$').unwrap_or(after);
                continue;
            }
        };
        if !text.is_empty() {
            parts.push(Part::Text(std::mem::take(&mut text)));
        }
        parts.push(Part::Variable(variable));
    }
    text += rest;
    if !text.is_empty() {
        parts.push(Part::Text(text));
    }
    Some(parts)
}

/// Reads a variable that follows `${`, and returns the text after it.
fn braced(text: &str, depth: usize) -> Option<(Variable, &str)> {
    let mut open = 1;
    let end = text.find(|character| {
        open += i32::from(character == '{') - i32::from(character == '}');
        open == 0
    })?;
    let (name, modifier) = split_name(&text[..end]).filter(|_| depth < DEPTH_MAX)?;
    let rule = match modifier.strip_prefix(':').unwrap_or(modifier).split_at_checked(1) {
        None if modifier.is_empty() => Rule::Plain,
        Some(("-", operand)) => Rule::Default(parse_nested(operand, depth + 1)?),
        Some(("+", operand)) => Rule::Alternative(parse_nested(operand, depth + 1)?),
        Some(("?", _)) => Rule::Required,
        _ => return None,
    };
    Some((Variable { name: name.into(), rule, needs_text: modifier.starts_with(':') }, &text[end + 1..]))
}

fn split_name(text: &str) -> Option<(&str, &str)> {
    let end = text.find(|character: char| !character.is_ascii_alphanumeric() && character != '_');
    let (name, rest) = text.split_at(end.unwrap_or(text.len()));
    name.starts_with(|first: char| !first.is_ascii_digit()).then_some((name, rest))
}

#[cfg(test)]
mod tests {
    use super::{evaluate, parse};

    /// The values are those of `docker compose config`.
    #[test]
    fn each_form_has_the_value_that_compose_gives_it() {
        let lookup =
            |name: &str| [("A", "a"), ("E", "")].iter().find(|own| own.0 == name).map(|own| own.1.into());
        let value = |text| evaluate(&parse(text)?, &lookup);
        for (text, expected) in [
            ("$A-${A}b $U.", "a-ab ."),
            ("${A:-d} ${E:-d} ${U:-d} ${E-d} ${U-d}", "a d d  d"),
            ("${A:+x} ${E:+x} ${E+x} ${U+x}", "x  x "),
            ("${U:-${E:-${A}}}/${U:-{\"k\": 1}}", "a/{\"k\": 1}"),
            ("$$A $${A} $$$A 5$ $1 $(date)", "$A ${A} $a 5$ $1 $(date)"),
            ("${A:?no}${E?no}", "a"),
        ] {
            assert_eq!(value(text).as_deref(), Ok(expected), "{text}");
        }
        for text in ["${A", "${}", "${A/a/b}", "${A:}", "${ A}", "${E:?no}", "${U?no}", "${Aé}"] {
            assert!(value(text).is_err(), "{text}");
        }
        assert!(parse(&format!("{}{}", "${A:-".repeat(9999), "}".repeat(9999))).is_err());
    }
}
