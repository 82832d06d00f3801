//! Keeps values from outside the scenario out of logs, traces and reports.

use std::cmp::Reverse;

use memchr::memmem;

/// A shorter value, such as `true` or `8000`, also occurs by chance.
const BYTES_MIN: usize = 6;
/// Remedies look for these.
const PUBLIC: &str = "localhost 127.0.0.1 0.0.0.0";

/// Each value with its reference, such as `${PASSWORD}`. The longest comes first.
#[derive(Debug, Default)]
pub(crate) struct Secrets(Vec<(String, String)>);

impl Secrets {
    /// Omits the values that the text of the `settings` shows anyway. Each line of a value counts by itself, and so does
    /// the password in a URL.
    pub(super) fn new<'v>(values: impl Iterator<Item = &'v (String, String)>, settings: &str) -> Secrets {
        let mut all = Vec::new();
        for (reference, value) in values {
            let is_secret =
                |line: &&str| line.len() >= BYTES_MIN && !settings.contains(line) && !PUBLIC.contains(line);
            let whole = value.lines().map(str::trim).map(|line| (line, reference.clone()));
            let password =
                password_in(value).map(|password| (password, format!("(password in {reference})")));
            let secret = whole.chain(password).filter(|(text, _)| is_secret(text));
            all.extend(secret.map(|(text, reference)| (text.to_owned(), reference)));
        }
        all.sort_by_key(|(value, _)| Reverse(value.len()));
        Secrets(all)
    }

    /// Replaces each value by its reference.
    pub(crate) fn hidden(&self, mut text: String) -> String {
        for (value, reference) in &self.0 {
            if text.contains(value) {
                text = text.replace(value, reference);
            }
        }
        text
    }

    pub(crate) fn occur_in(&self, bytes: &[u8]) -> bool {
        self.0.iter().any(|(value, _)| memmem::find(bytes, value.as_bytes()).is_some())
    }

    /// Overwrites each value with asterisks, so that a file keeps its offsets.
    pub(crate) fn erase(&self, bytes: &mut [u8]) {
        for (value, _) in &self.0 {
            let starts = Vec::from_iter(memmem::find_iter(bytes, value));
            for start in starts {
                bytes[start..start + value.len()].fill(b'*');
            }
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

fn password_in(url: &str) -> Option<&str> {
    let (user, _) = url.split_once("://")?.1.rsplit_once('@')?;
    Some(user.split_once(':')?.1)
}
