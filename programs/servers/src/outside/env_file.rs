//! Files of variables such as `.env`, by the Compose specification, "Env_file format".

use std::collections::BTreeMap;

use super::interpolation::{self, Expansion};

/// Variables by name.
pub type Values = BTreeMap<String, String>;

/// Adds a file's variables to `values`. A variable within a value comes from `lookup`, or else from `values`.
///
/// # Errors
/// The number of an invalid line, and a reason that does not quote it.
pub fn read(
    text: &str,
    lookup: &dyn Fn(&str) -> Option<String>,
    values: &mut Values,
) -> Result<(), (usize, String)> {
    let (mut rest, expansion) = (text.trim_start(), Expansion::default());
    while !rest.is_empty() {
        let number = || 1 + text[..text.len() - rest.len()].matches('\n').count();
        rest = statement(rest, lookup, &expansion, values).map_err(|reason| (number(), reason))?.trim_start();
    }
    Ok(())
}

/// Reads one comment or variable, and returns the text after it.
fn statement<'t>(
    text: &'t str,
    lookup: &dyn Fn(&str) -> Option<String>,
    expansion: &Expansion,
    values: &mut Values,
) -> Result<&'t str, String> {
    let (line, next_lines) = text.split_once('\n').unwrap_or((text, ""));
    if line.starts_with('#') {
        return Ok(next_lines);
    }
    let sign = line.find(['=', ':']);
    let name = &line[..sign.unwrap_or(line.len())];
    let name =
        name.strip_prefix("export").filter(|rest| rest.starts_with([' ', '\t'])).unwrap_or(name).trim();
    if name.is_empty()
        || !name.chars().all(|character| character.is_alphanumeric() || "_.-[]".contains(character))
    {
        return Err("expected NAME=VALUE".into());
    }
    let Some(sign) = sign else {
        values.extend(expansion.count(|| lookup(name)).map(|value| (name.into(), value)));
        return expansion.check().map(|()| next_lines);
    };
    let start = text[sign + 1..].trim_start_matches([' ', '\t']);
    let (source, rest) = match start.chars().next() {
        Some(quote @ ('"' | '\'')) => quoted(&start[1..], quote).ok_or("a quote is not closed")?,
        _ => {
            let value = line[sign + 1..].trim_start();
            (value.split_once(" #").map_or(value, |(value, _)| value).trim_end().into(), next_lines)
        }
    };
    let known = |name: &str| expansion.count(|| lookup(name).or_else(|| values.get(name).cloned()));
    let value = interpolation::evaluate(&interpolation::parse(&source)?, &known);
    expansion.check()?;
    values.insert(name.into(), value?);
    Ok(rest)
}

/// Returns the text up to the closing quote, ready for interpolation, and the text after it.
fn quoted(text: &str, quote: char) -> Option<(String, &str)> {
    let mut value = String::new();
    let mut characters = text.chars();
    loop {
        match characters.next()? {
            end if end == quote && quote == '"' => return Some((value, characters.as_str())),
            end if end == quote => return Some((value.replace('$', "$$"), characters.as_str())),
            '\\' => match (quote, characters.next()?) {
                (_, escaped) if escaped == quote => value.push(quote),
                ('"', 'n') => value.push('\n'),
                ('"', 'r') => value.push('\r'),
                ('"', 't') => value.push('\t'),
                ('"', '\\') => value.push('\\'),
                ('"', '$') => value += "$$",
                (_, other) => value.extend(['\\', other]),
            },
            other => value.push(other),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Values, read};

    fn values(text: &str) -> Result<Values, (usize, String)> {
        let mut values = Values::new();
        read(text, &|name| (name == "OUTER").then(|| "out".into()), &mut values).map(|()| values)
    }

    /// The values are those of `docker compose config`.
    #[test]
    fn each_line_has_the_value_that_compose_gives_it() {
        for (text, expected) in [
            ("V=a # comment", "a"),
            ("V=a# text", "a# text"),
            ("# comment\n\n export V = a b \n", "a b"),
            ("V: a:b", "a:b"),
            ("V=\"a # b\" # comment", "a # b"),
            ("V='$OUTER\\t\\'s'", "$OUTER\\t's"),
            ("V=\"\\\"$OUTER\\\"\\t\\$OUTER\\\\\"", "\"out\"\t$OUTER\\"),
            ("V=a\\tb", "a\\tb"),
            ("V=\"two\nlines\"", "two\nlines"),
            ("A=1\nOUTER=in\nV=${A}-$OUTER-${B:-d}", "1-out-d"),
            ("V=\nW=1", ""),
        ] {
            assert_eq!(values(text).map(|all| all["V"].clone()).as_deref(), Ok(expected), "{text}");
        }
        assert_eq!(values("OUTER\nUNSET\n"), Ok([("OUTER".into(), "out".into())].into()));
    }

    #[test]
    fn values_that_double_end_at_the_limit() {
        let lines = (1..100).map(|number| format!("V{number}=${{V{0}}}${{V{0}}}\n", number - 1));
        let (line, reason) = values(&format!("V0=abcd\n{}", lines.collect::<String>())).unwrap_err();
        // Line n uses 4 * 2^(n - 1) bytes, and the first 22 use 8 less than 2^24.
        assert!(line == 23 && reason.contains("16 MiB"), "{line}: {reason}");
    }

    #[test]
    fn an_error_has_its_line_and_no_value() {
        assert_eq!(values("A='1\n2'\nB=\"hunter2"), Err((3, "a quote is not closed".into())));
        assert_eq!(values("A=1\n\nmy hunter2\n"), Err((3, "expected NAME=VALUE".into())));
    }
}
