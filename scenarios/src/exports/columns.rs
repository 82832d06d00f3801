//! Column names that pandas, R and spreadsheets take as they are.

use std::collections::BTreeSet;

/// The names of a table's columns so far.
#[derive(Debug, Default)]
pub struct ColumnNames(BTreeSet<String>);

impl ColumnNames {
    /// Returns `text` in snake case. If an earlier column has that name, appends `_2`, `_3` and so on.
    pub fn add(&mut self, text: &str) -> String {
        let plain = snake_case(text);
        let (mut name, mut number) = (plain.clone(), 1);
        while !self.0.insert(name.clone()) {
            number += 1;
            name = format!("{plain}_{number}");
        }
        name
    }
}

/// Converts a name or a path to lower-case words joined by `_`. The result begins with a letter.
#[must_use]
pub fn snake_case(text: &str) -> String {
    let (mut spaced, mut previous) = (String::new(), ' ');
    for c in text.replace('→', " to ").replace('%', " percent ").chars() {
        if c.is_uppercase() && previous.is_lowercase() {
            spaced.push(' ');
        }
        spaced.extend(c.to_lowercase());
        previous = c;
    }
    let mut words: Vec<&str> =
        spaced.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).collect();
    if !words.first().is_some_and(|word| word.starts_with(char::is_alphabetic)) {
        words.insert(0, "x");
    }
    words.join("_")
}

#[cfg(test)]
mod tests {
    use super::ColumnNames;

    #[test]
    fn names_are_plain_and_distinct() {
        let mut names = ColumnNames::default();
        for (text, name) in [
            ("latency_ms_p99", "latency_ms_p99"),
            ("clients[0].load.OpenLoop.rate", "clients_0_load_open_loop_rate"),
            ("calls a→b", "calls_a_to_b"),
            ("measure_utilisation %_max", "measure_utilisation_percent_max"),
            ("a b_2", "a_b_2"),
            ("a-b", "a_b"),
            ("a,\"b\"\n", "a_b_3"),
            ("=5xx", "x_5xx"),
            ("", "x"),
        ] {
            assert_eq!(names.add(text), name);
        }
    }
}
