//! Adapts a command that Compose splits to the way in which Squall splits one.

/// Follows the quotes of a command, piece by piece.
#[derive(Default)]
pub(super) struct Scanner {
    quote: Option<char>,
    is_escaped: bool,
    /// Whether it has met an operator of a shell, at which Compose stops.
    pub(super) has_ended: bool,
}

impl Scanner {
    /// Returns the text up to an operator, with a backslash before each `#` that would begin a comment.
    pub(super) fn take(&mut self, text: &str) -> String {
        let mut taken = String::new();
        for character in text.chars() {
            let is_bare = self.is_bare();
            self.has_ended |= is_bare && ";&|<>".contains(character);
            if self.has_ended {
                // The number in `2>&1` belongs to the operator.
                if character == '>' && taken.rsplit(' ').next().is_some_and(|word| word.parse::<u8>().is_ok())
                {
                    taken.truncate(taken.trim_end_matches(|own: char| own.is_ascii_digit()).len());
                }
                break;
            }
            if is_bare && character == '#' {
                taken.push('\\');
            }
            taken.push(character);
            match (self.quote, character) {
                _ if self.is_escaped => self.is_escaped = false,
                (None | Some('"'), '\\') => self.is_escaped = true,
                (None, '"' | '\'') => self.quote = Some(character),
                (Some(quote), _) if quote == character => self.quote = None,
                _ => {}
            }
        }
        taken
    }

    /// Returns whether the next character has neither a quote nor a backslash.
    pub(super) fn is_bare(&self) -> bool {
        self.quote.is_none() && !self.is_escaped
    }
}
