//! Shortens a set of labels so that each keeps the part in which it differs from the others.

use crate::draw::paint::Type;
use crate::draw::text::fit;

/// Returns the labels, each at most `max_width` wide.
pub(crate) fn fit_distinct(labels: &[String], style: Type, max_width: f64) -> Vec<String> {
    let fits = |label: &String| style.width(label) <= max_width;
    if labels.iter().all(fits) {
        return labels.to_vec();
    }
    let cut = |text: &str| fit(text, style.size, style.bold, max_width);
    let words: Vec<Vec<&str>> = labels.iter().map(|label| words(label)).collect();
    let shorten = |(label, own): (&String, &Vec<&str>)| {
        // The labels that begin alike are the ones to tell apart.
        let alike: Vec<&Vec<&str>> = words.iter().filter(|other| other.first() == own.first()).collect();
        if alike.iter().all(|other| *other == own) {
            return cut(label);
        }
        let is_shared = |index: usize| alike.iter().all(|other| other.get(index) == own.get(index));
        let first = (0..own.len()).find(|index| !is_shared(*index)).unwrap_or(own.len() - 1);
        let with_name = elided(own, |index| {
            index + 2 >= first && (!is_shared(index) || !is_shared(index + 2) || !is_shared(index + 1))
        });
        let bare = elided(own, |index| index == first || !is_shared(index));
        [label.clone(), with_name]
            .into_iter()
            .find(|text| fits(text) && !text.is_empty())
            .unwrap_or_else(|| cut(&bare))
    };
    let short: Vec<String> = labels.iter().zip(&words).map(shorten).collect();
    let numbered = |(index, text): (usize, &String)| {
        let is_confused =
            short.iter().zip(labels).any(|(other, label)| other == text && *label != labels[index]);
        if is_confused { cut(&format!("#{} {text}", index + 1)) } else { text.clone() }
    };
    short.iter().enumerate().map(numbered).collect()
}

/// Splits a label into words and the punctuation between them.
fn words(label: &str) -> Vec<&str> {
    let is_in_word = |c: char| c.is_alphanumeric() || "._%".contains(c);
    let mut words = Vec::new();
    let mut rest = label;
    while let Some(first) = rest.chars().next() {
        let (word, after) =
            rest.split_at(rest.find(|c| is_in_word(c) != is_in_word(first)).unwrap_or(rest.len()));
        words.push(word);
        rest = after;
    }
    words
}

/// Joins the words to keep, with an ellipsis for each gap before one.
fn elided(words: &[&str], keeps: impl Fn(usize) -> bool) -> String {
    let mut text = String::new();
    for (index, word) in words.iter().enumerate().filter(|(index, _)| keeps(*index)) {
        if index > 0 && !keeps(index - 1) {
            text.push('…');
        }
        text.push_str(word);
    }
    text.replace('"', "")
}

#[cfg(test)]
mod tests {
    use super::fit_distinct;
    use crate::draw::style::SMALL;

    #[test]
    fn labels_keep_the_part_that_differs() {
        let timeout = |min: &str, max: &str| format!("election_timeout=Uniform(min:\"{min}\",max:\"{max}\")");
        let labels = [timeout("150ms", "300ms"), timeout("500ms", "1s"), "as written".into()];
        assert_eq!(
            fit_distinct(&labels, SMALL, 210.0),
            ["…min:150ms…max:300ms", "…min:500ms…max:1s", "as written"]
        );
        assert_eq!(fit_distinct(&labels, SMALL, 130.0), ["…150ms…300ms", "…500ms…1s", "as written"]);
        assert_eq!(fit_distinct(&labels, SMALL, 900.0), labels);
        let short = fit_distinct(&["x".repeat(50) + "1", "x".repeat(50) + "2"], SMALL, 100.0);
        assert_ne!(short[0], short[1]);
    }
}
