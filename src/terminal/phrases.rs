//! Line wrapping, and sentences that several commands print.

use sim_core::types::number::{counted, percent_fixed, rounded_to};

/// Rounds a quantile like the mean whose `error` is given, but keeps two digits and whole numbers.
pub fn quantile(value: f64, error: f64) -> String {
    // A share just below 1 must not become 1.
    let distance = if value < 1.0 { value.abs().min(1.0 - value) } else { value };
    rounded_to(value, if value.fract() == 0.0 { 0.0 } else { error.min(distance) })
}

/// Wraps `text` to 100 columns, prefixing each line with `indent`.
pub fn wrapped(text: &str, indent: &str) -> String {
    const WIDTH: usize = 100;
    let options = textwrap::Options::new(WIDTH)
        .initial_indent(indent)
        .subsequent_indent(indent)
        .break_words(false)
        .word_splitter(textwrap::WordSplitter::NoHyphenation);
    textwrap::fill(&Vec::from_iter(text.split_whitespace()).join(" "), options)
}

/// Formats the footer of a metrics table that counts the omitted metrics. Empty if there are none.
pub fn omitted_note(folded: usize, zero: usize, clients: usize) -> String {
    let folded = (folded > 0).then(|| format!("{folded} more with --all"));
    let zero = (zero > 0).then(|| format!("{zero} more are 0"));
    let clients = (clients > 0).then(|| format!("{clients} more per client in --json"));
    let parts: Vec<String> = folded.into_iter().chain(zero).chain(clients).collect();
    if parts.is_empty() { String::new() } else { format!("  ({})\n", parts.join("; ")) }
}

/// Formats the number of distinct behaviors seen, and the probability that the next run shows a new one.
pub fn behaviours(seen: usize, chance_of_new: f64, runs: u64, next: &str) -> String {
    let seen = counted(seen as u64, "behaviour");
    // If the estimate is 0, use the rule of three (3 / runs) as an upper bound.
    let chance = match (runs, chance_of_new) {
        (..30, _) => return format!("{seen} seen; too few runs to tell how likely a new one is"),
        (_, 0.0) => format!("of less than {:.1}%", 300.0 / runs as f64),
        _ => format!("of {}", percent_fixed(chance_of_new, 1)),
    };
    format!("{seen} seen; the next {next} shows a new one with a chance {chance}")
}

#[cfg(test)]
mod tests {
    use super::{omitted_note, wrapped};

    #[test]
    fn what_a_table_leaves_out_is_counted() {
        assert_eq!(omitted_note(0, 0, 0), "");
        let line = "  (3 more with --all; 2 more are 0; 1 more per client in --json)\n";
        assert_eq!(omitted_note(3, 2, 1), line);
    }

    #[test]
    fn long_lines_are_wrapped_between_words() {
        let text = "word ".repeat(30);
        let lines = wrapped(&text, "  ");
        assert!(lines.lines().all(|line| line.starts_with("  word") && line.len() <= 100), "{lines}");
        assert_eq!(lines.split_whitespace().count(), 30);
        assert_eq!(wrapped(&"x".repeat(120), ""), "x".repeat(120), "a word stays whole");
    }
}
