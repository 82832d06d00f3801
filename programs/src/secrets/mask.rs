//! Finds the forms of secret values in a text, all in one pass.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use aho_corasick::{AhoCorasick, AhoCorasickKind};

use super::forms::{self, Extent, Form};

/// A workload may use a word or a number of up to this many bytes, such as `Please` or `append`.
const WORKLOAD_BYTES_MAX: usize = 6;

#[derive(Default)]
pub(super) struct Mask {
    /// The values by their names.
    known: BTreeMap<String, BTreeSet<String>>,
    forms: Vec<Form>,
    searcher: Option<AhoCorasick>,
}

impl Mask {
    pub(super) fn knows(&self, name: &str, value: &str) -> bool {
        self.known.get(name).is_some_and(|values| values.contains(value))
    }

    pub(super) fn add(&mut self, values: &[(&str, &str)], public: &str) {
        for (name, value) in values {
            if self.known.entry(name.to_string()).or_default().insert(value.to_string()) {
                self.forms.extend(forms::of(name, value, public));
            }
        }
        // The default, a DFA, takes quadratic time to build for a value that repeats itself.
        let texts = self.forms.iter().map(|form| &form.text);
        let searcher = AhoCorasick::builder().kind(Some(AhoCorasickKind::ContiguousNFA)).build(texts);
        self.searcher = Some(searcher.expect("the values are far below the searcher's limit of 2 GB"));
    }

    pub(super) fn occurs_in(&self, bytes: &[u8]) -> bool {
        self.matches(bytes).next().is_some()
    }

    pub(super) fn replace(&self, text: &str, spares_words: bool) -> String {
        let is_word = |form: &Form| {
            let all = |test: fn(&u8) -> bool| form.text.as_bytes().iter().all(test);
            form.text.len() <= WORKLOAD_BYTES_MAX && (all(u8::is_ascii_alphabetic) || all(u8::is_ascii_digit))
        };
        let mut found = Vec::from_iter(self.matches(text.as_bytes()));
        found.retain(|(_, form)| !(spares_words && is_word(form)));
        found.sort_by_key(|(range, _)| (range.start, std::cmp::Reverse(range.end)));
        let (mut result, mut end) = (String::new(), 0);
        for (range, form) in found {
            if range.start >= end {
                result.extend([&text[end..range.start], &form.reference]);
            }
            end = end.max(range.end);
        }
        result + &text[end..]
    }

    pub(super) fn restore(&self, text: &str) -> String {
        // The reference of a part contains that of its value, which comes first.
        let verbatim =
            self.forms.iter().rev().filter(|form| form.is_verbatim && text.contains(&form.reference));
        verbatim.fold(text.into(), |text, form| text.replace(&form.reference, &form.text))
    }

    pub(super) fn has_number(&self, number: &str) -> bool {
        self.known
            .iter()
            .any(|(name, values)| values.contains(number) && forms::is_secret_number(name, number))
    }

    pub(super) fn erase(&self, bytes: &mut [u8]) {
        let ranges = Vec::from_iter(self.matches(bytes).map(|(range, _)| range));
        ranges.into_iter().for_each(|range| bytes[range].fill(b'*'));
    }

    /// The ranges may overlap.
    fn matches<'a>(&'a self, bytes: &'a [u8]) -> impl Iterator<Item = (Range<usize>, &'a Form)> {
        let found = self.searcher.iter().flat_map(move |searcher| searcher.find_overlapping_iter(bytes));
        found.filter_map(move |found| {
            let (range, form) = (found.range(), &self.forms[found.pattern().as_usize()]);
            let (before, after) = (bytes[..range.start].iter().rev(), bytes[range.end..].iter());
            match form.extent {
                Extent::Anywhere => Some((range, form)),
                Extent::WholeWord => (!before.take(1).chain(after.take(1)).any(u8::is_ascii_alphanumeric))
                    .then_some((range, form)),
                Extent::Base64 => {
                    let is_digit = |byte: &&u8| byte.is_ascii_alphanumeric() || b"+/-_".contains(byte);
                    let start = range.start - before.take(1).filter(is_digit).count();
                    Some((start..range.end + after.take(1).filter(is_digit).count(), form))
                }
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::Mask;

    fn mask() -> Mask {
        let values = [
            ("PASSWORD", "Zq8/vX+p@ss w0rd"),
            ("CODE", "k7x2q"),
            ("PIN", "4821"),
            ("CREDENTIALS", r#"{"user": "orders-api", "password": "correcthorse"}"#),
            ("DB_PASSWORD", "Fk9zebra'Qu\"iltä"),
            ("URL", "x://me:p%40ssword@db"),
            ("HOST", "orders"),
            ("WORKLOAD", "echo"),
        ];
        let mut mask = Mask::default();
        mask.add(&values, "groups: orders");
        mask
    }

    /// The encoded texts are from Python's `urllib.parse`, `base64` and `bytes.hex`.
    #[test]
    fn a_value_is_masked_in_each_common_encoding() {
        for (text, expected) in [
            ("is Zq8/vX+p@ss w0rd.", "is ${PASSWORD}."),
            ("app:Zq8%2FvX%2Bp%40ss%20w0rd@db", "app:${PASSWORD}@db"),
            ("p=Zq8%2FvX%2Bp%40ss+w0rd&", "p=${PASSWORD}&"),
            ("WnE4L3ZYK3BAc3MgdzByZA==", "${PASSWORD}=="),
            ("Basic YXBwOlpxOC92WCtwQHNzIHcwcmQ=", "Basic YXBwO${PASSWORD}="),
            ("6b37783271", "${CODE}"),
            ("code k7x2q, pin 4821, not 14821", "code ${CODE}, pin ${PIN}, not 14821"),
            ("p@ssword", "(password in ${URL})"),
            ("orders-api tried correcthorse", "orders-api tried (part 1 of ${CREDENTIALS})"),
            ("'Fk9zebra\\'Qu\"iltä'", "'${DB_PASSWORD}'"),
            ("Fk9zebra&#39;Qu", "(part 1 of ${DB_PASSWORD})&#39;Qu"),
            ("orders listens", "orders listens"),
        ] {
            assert_eq!(mask().replace(text, false), expected);
        }
    }

    #[test]
    fn the_parts_of_a_value_stay_different_and_can_be_restored() {
        let mut mask = Mask::default();
        mask.add(&[("ZONES", "us-east-1a,us-east-1b")], "");
        let text = "us-east-1b/us-east-1a/us-east-1a,us-east-1b";
        let masked = mask.replace(text, true);
        assert_eq!(masked, "(part 2 of ${ZONES})/(part 1 of ${ZONES})/${ZONES}");
        assert_eq!(mask.restore(&masked), text);
    }

    #[test]
    fn only_a_secret_number_is_masked_as_a_result() {
        let mut mask = Mask::default();
        mask.add(&[("OTP", "482913"), ("FIRST_OFFSET", "1234567"), ("KEY_COUNT", "100000")], "");
        let found = ["482913", "4829130", "1234567", "100000"].map(|number| mask.has_number(number));
        assert_eq!(found, [true, false, false, false]);
    }

    #[test]
    fn a_result_keeps_the_words_of_its_workload() {
        assert_eq!(mask().replace("Please echo 4821 k7x2q", true), "Please echo 4821 ${CODE}");
    }
}
