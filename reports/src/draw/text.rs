//! Text helpers for charts: width measurement without a font file, truncation and wrapping.
//!
//! Widths come from DejaVu Sans, which is wider than most common fonts, so text that fits here fits elsewhere. There is
//! no shaping, kerning or hyphenation.

/// Advance widths of the printable ASCII characters in thousandths of the font size, regular weight.
const WIDTHS: [u16; 95] = [
    318, 401, 460, 838, 636, 950, 780, 275, 390, 390, 500, 838, 318, 361, 318, 337, 636, 636, 636, 636, 636,
    636, 636, 636, 636, 636, 337, 337, 838, 838, 838, 531, 1000, 684, 686, 698, 770, 632, 575, 775, 752, 295,
    295, 656, 557, 863, 748, 787, 603, 787, 695, 635, 611, 732, 684, 989, 685, 611, 685, 390, 337, 390, 838,
    500, 500, 613, 635, 550, 635, 615, 352, 635, 634, 278, 278, 579, 278, 974, 634, 612, 635, 635, 411, 521,
    392, 634, 592, 818, 592, 592, 525, 636, 337, 636, 838,
];

/// Width of bold text relative to regular text.
const BOLD: f64 = 1.13;

/// Returns the width of one line of text, in the same unit as the font `size`.
#[must_use]
pub fn width(text: &str, size: f64, bold: bool) -> f64 {
    let thousandths: u64 = text.chars().map(|c| u64::from(advance(c))).sum();
    thousandths as f64 * size / 1000.0 * if bold { BOLD } else { 1.0 }
}

fn advance(c: char) -> u16 {
    match c {
        ' '..='~' => WIDTHS[c as usize - ' ' as usize],
        '·' => 318,
        '–' => 500,
        'µ' => 636,
        '→' | '×' | '≤' | '≥' | '−' | '✕' | '▲' | '▼' => 838,
        '\u{0300}'..='\u{036f}' => 0,
        c if c < '\u{0250}' => 660,
        _ => 1000,
    }
}

/// Truncates `text` with an ellipsis to fit `max_width`. Returns an empty string if fewer than three characters fit.
#[must_use]
pub fn fit(text: &str, size: f64, bold: bool, max_width: f64) -> String {
    if width(text, size, bold) <= max_width {
        return text.to_string();
    }
    let mut kept = String::new();
    for c in text.chars() {
        kept.push(c);
        if width(&kept, size, bold) + width("…", size, bold) > max_width {
            kept.pop();
            break;
        }
    }
    if kept.chars().count() < 3 { String::new() } else { format!("{}…", kept.trim_end()) }
}

/// Truncates a node name to fit `max_width`, keeping its trailing number.
#[must_use]
pub fn fit_node(name: &str, size: f64, bold: bool, max_width: f64) -> String {
    let stem = name.trim_end_matches(|c: char| c.is_ascii_digit());
    let number = &name[stem.len()..];
    if width(name, size, bold) <= max_width {
        return name.to_string();
    }
    format!("{}{number}", fit(stem, size, bold, max_width - width(number, size, bold)))
}

/// Returns the first non-empty text that fits `max_width`.
#[must_use]
pub fn first_fit<'a>(wordings: &[&'a str], size: f64, bold: bool, max_width: f64) -> Option<&'a str> {
    wordings.iter().find(|text| !text.is_empty() && width(text, size, bold) <= max_width).copied()
}

/// Wraps `text` at spaces into at most `lines_max` lines of `max_width`. Overlong words and any overflow are truncated
/// with an ellipsis.
#[must_use]
pub fn wrap(text: &str, size: f64, bold: bool, max_width: f64, lines_max: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    let mut line = String::new();
    let mut words = text.split_whitespace();
    while let Some(word) = words.next() {
        let longer = if line.is_empty() { word.to_string() } else { format!("{line} {word}") };
        if line.is_empty() || width(&longer, size, bold) <= max_width {
            line = longer;
            continue;
        }
        if lines.len() + 1 >= lines_max {
            let rest = words.fold(longer, |rest, word| format!("{rest} {word}"));
            lines.push(fit(&rest, size, bold, max_width));
            return lines;
        }
        lines.push(fit(&line, size, bold, max_width));
        line = word.to_string();
    }
    if !line.is_empty() && lines.len() < lines_max {
        lines.push(fit(&line, size, bold, max_width));
    }
    lines
}

/// Splits `CamelCase` into words: `ClockForward` becomes `Clock forward`.
#[must_use]
pub fn split_camel_case(camel: &str) -> String {
    let mut spaced = String::with_capacity(camel.len() + 4);
    let mut before_lower = false;
    for c in camel.chars() {
        if c.is_uppercase() && before_lower {
            spaced.push(' ');
            spaced.extend(c.to_lowercase());
        } else {
            spaced.push(if c == '_' { ' ' } else { c });
        }
        before_lower = c.is_lowercase();
    }
    spaced
}

#[cfg(test)]
mod tests {
    use super::{fit, fit_node, split_camel_case, width, wrap};

    #[test]
    fn what_is_cut_fits() {
        for max_width in [0.0, 5.0, 30.0, 60.0, 200.0] {
            let cut = fit("a rather long label of a fault", 16.0, false, max_width);
            assert!(width(&cut, 16.0, false) <= max_width, "{cut} in {max_width}");
        }
    }

    #[test]
    fn wrapping_keeps_words_and_bounds() {
        let lines = wrap("one two three four five six", 10.0, false, 60.0, 10);
        assert_eq!(lines.join(" "), "one two three four five six");
        assert!(lines.len() > 1);
        let short = wrap("one two three four five six", 10.0, false, 60.0, 2);
        assert_eq!(short.len(), 2);
        assert!(short[1].ends_with('…'));
        let node = fit_node("shop-controller12", 16.0, true, 100.0);
        assert!(node.starts_with("shop") && node.ends_with("…12"), "{node}");
    }

    #[test]
    fn camel_case_becomes_words() {
        assert_eq!(split_camel_case("ClockForward"), "Clock forward");
        assert_eq!(split_camel_case("Crash"), "Crash");
    }
}
