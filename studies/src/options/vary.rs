//! Parses `--vary path=v1,v2,…`: a scenario field and the value it takes in each candidate.

/// A scenario field and the values to try for it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Vary {
    /// The field's path.
    pub path: String,
    /// The values, in override syntax.
    pub values: Vec<String>,
}

impl Vary {
    /// Returns the override for each value.
    pub(crate) fn overrides(&self) -> Vec<String> {
        self.values.iter().map(|value| format!("{}={value}", self.path)).collect()
    }
}

impl std::str::FromStr for Vary {
    type Err = String;

    /// Parses `path=v1,v2,…`. Commas inside brackets or quotes are part of a value.
    fn from_str(text: &str) -> Result<Vary, String> {
        let wrong = || {
            format!(
                "expected a field and its values, as in clients[0].retry.attempts=1,2,3, found \"{text}\""
            )
        };
        let (path, list) = text.split_once('=').ok_or_else(wrong)?;
        let values = split(list);
        if path.trim().is_empty() || values.iter().any(String::is_empty) {
            return Err(wrong());
        }
        if let Some((i, twice)) = values.iter().enumerate().find(|(i, value)| values[..*i].contains(value)) {
            return Err(format!("{path}: the value {twice} is given twice (number {})", i + 1));
        }
        Ok(Vary { path: path.trim().to_string(), values })
    }
}

/// Splits at the commas outside of brackets and quotes.
fn split(list: &str) -> Vec<String> {
    let (mut parts, mut part, mut depth, mut quoted, mut escaped) =
        (Vec::new(), String::new(), 0u32, false, false);
    for c in list.chars() {
        match c {
            '"' if !escaped => quoted = !quoted,
            '(' | '[' | '{' if !quoted => depth += 1,
            ')' | ']' | '}' if !quoted => depth = depth.saturating_sub(1),
            ',' if !quoted && depth == 0 => {
                parts.push(part.trim().to_string());
                part.clear();
                continue;
            }
            _ => {}
        }
        escaped = quoted && c == '\\' && !escaped;
        part.push(c);
    }
    parts.push(part.trim().to_string());
    parts
}

#[cfg(test)]
mod tests {
    use super::{Vary, split};

    #[test]
    fn values_are_split_at_their_own_commas() {
        assert_eq!(split("1,2, 3"), ["1", "2", "3"]);
        assert_eq!(split("Full(a: 1, b: [2,3]),None"), ["Full(a: 1, b: [2,3])", "None"]);
        assert_eq!(split("\"a,b\",\"c\\\",d\""), ["\"a,b\"", "\"c\\\",d\""]);
    }

    #[test]
    fn what_is_no_field_with_values_is_refused() {
        for wrong in ["", "path", "=1,2", "path=", "path=1,,2", "path=1,1"] {
            assert!(wrong.parse::<Vary>().is_err(), "{wrong}");
        }
    }
}
