//! Numbers as spreadsheets write them: `0.25`, `0,25`, `1,200.5`, `1.200,5`.

/// The decimal separator of a column.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DecimalSeparator {
    Point,
    Comma,
}

impl DecimalSeparator {
    fn of(byte: char) -> DecimalSeparator {
        if byte == ',' { DecimalSeparator::Comma } else { DecimalSeparator::Point }
    }

    fn decimal(self) -> char {
        if self == DecimalSeparator::Comma { ',' } else { '.' }
    }

    fn thousands(self) -> char {
        if self == DecimalSeparator::Comma { '.' } else { ',' }
    }
}

/// Returns true if `text` starts with a digit, optionally after a sign or decimal separator. It need not be a valid
/// number.
pub(crate) fn looks_numeric(text: &str) -> bool {
    text.trim_start_matches(['-', '+', '.', ',']).starts_with(|c: char| c.is_ascii_digit())
}

/// Infers the decimal separator from one number. Returns `None` if the number is ambiguous or has no separator.
pub(crate) fn infer_separator(text: &str) -> Option<DecimalSeparator> {
    let last = text.bytes().rposition(|byte| matches!(byte, b',' | b'.'))?;
    let sign = DecimalSeparator::of(text[last..].chars().next()?);
    let before = &text[..last];
    if before.contains(sign.decimal()) {
        // A character that occurs twice is the thousands separator.
        return Some(DecimalSeparator::of(sign.thousands()));
    }
    let is_group = text[last + 1..].bytes().take_while(u8::is_ascii_digit).count() == 3;
    let whole = before.trim_start_matches(['-', '+']);
    let is_certain =
        !is_group || before.contains(sign.thousands()) || whole.len() > 3 || matches!(whole, "" | "0");
    is_certain.then_some(sign)
}

/// Parses a number with the decimal separator `sign`. The other separator may group thousands.
pub(crate) fn parse(text: &str, sign: DecimalSeparator) -> Option<f64> {
    if sign == DecimalSeparator::Point && text.bytes().all(|byte| byte != b',') {
        return parse_plain(text);
    }
    let (whole, fraction) = match text.split_once(sign.decimal()) {
        Some((_, "")) if sign == DecimalSeparator::Comma => return None,
        Some((whole, fraction)) => (whole, Some(fraction)),
        None => (text, None),
    };
    let mut groups = whole.trim_start_matches(['-', '+']).split(sign.thousands());
    let is_group = |group: &str| group.len() == 3 && group.bytes().all(|byte| byte.is_ascii_digit());
    let is_grouped = whole.contains(sign.thousands());
    if is_grouped
        && !(groups.next().is_some_and(|first| (1..=3).contains(&first.len())) && groups.all(is_group))
    {
        return None;
    }
    let mut plain = whole.replace(sign.thousands(), "");
    plain.extend(fraction.into_iter().flat_map(|fraction| [".", fraction]));
    parse_plain(&plain)
}

/// Parses a finite number with a decimal point and without groups.
fn parse_plain(text: &str) -> Option<f64> {
    text.parse::<f64>().ok().filter(|number| number.is_finite())
}

#[cfg(test)]
mod tests {
    use super::DecimalSeparator::{Comma, Point};
    use super::{infer_separator, parse};

    #[test]
    fn signs_are_proved_or_left_open() {
        for (text, sign) in [
            ("0.25", Some(Point)),
            ("0,25", Some(Comma)),
            ("0,125", Some(Comma)),
            ("1,200.5", Some(Point)),
            ("1.200,5", Some(Comma)),
            ("1,200,300", Some(Point)),
            ("1734500000.125", Some(Point)),
            ("1,200", None),
            ("12", None),
        ] {
            assert_eq!(infer_separator(text), sign, "{text}");
        }
    }

    #[test]
    fn numbers_are_read_whole_or_not_at_all() {
        for (text, sign, number) in [
            ("0.25", Point, Some(0.25)),
            ("0,25", Comma, Some(0.25)),
            ("1,200.5", Point, Some(1200.5)),
            ("1.200,5", Comma, Some(1200.5)),
            ("5e-1", Point, Some(0.5)),
            ("1,20.5", Point, None),
            ("1.2.3", Point, None),
            ("inf", Point, None),
            ("", Point, None),
            ("2024-12-18", Point, None),
        ] {
            assert_eq!(parse(text, sign), number, "{text}");
        }
    }
}
