//! Characters that word processors, web pages and input methods put in place of ASCII ones.

/// Returns an error message with a fix if `c` is invisible or resembles ASCII punctuation.
#[must_use]
pub fn lookalike(c: char) -> Option<String> {
    let code = format!("U+{:04X}", u32::from(c));
    let replace = |name: &str, plain: &str| format!("`{c}` is {name} ({code}); type `{plain}` instead");
    Some(match c {
        '“' | '”' | '„' | '‟' | '‘' | '’' | '‚' | '‛' | '«' | '»' | '‹' | '›' | '″' | '′' | '´' => {
            replace("a smart quote", "\"")
        }
        '\u{2010}'..='\u{2015}' | '\u{2212}' => replace("a typographic dash", "-"),
        '…' => replace("an ellipsis", ".."),
        '、' => replace("an ideographic comma", ","),
        // Unicode lists the full-width forms in ASCII order, so a fixed offset converts them.
        '\u{ff01}'..='\u{ff5e}' => {
            replace("a full-width character", &char::from_u32(u32::from(c) - 0xfee0)?.to_string())
        }
        '\u{a0}' | '\u{2007}' | '\u{202f}' => {
            format!("there is a no-break space ({code}); type an ordinary space instead, or delete it")
        }
        '\u{2000}'..='\u{200a}' | '\u{205f}' | '\u{3000}' => {
            format!("there is a typographic space ({code}); type an ordinary space instead, or delete it")
        }
        '\u{200b}'..='\u{200f}'
        | '\u{202a}'..='\u{202e}'
        | '\u{2060}'..='\u{2069}'
        | '\u{feff}'
        | '\u{ad}' => {
            format!("there is an invisible zero-width character ({code}); delete it")
        }
        '\u{85}' | '\u{2028}' | '\u{2029}' => {
            format!("there is a Unicode line separator ({code}); type an ordinary line break instead")
        }
        '\t' | '\n' | '\r' | '\u{c}' => return None,
        c if c.is_control() => {
            format!("there is a control character ({code}); delete it, or check that this is a text file")
        }
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::lookalike;

    #[test]
    fn lookalikes_have_a_name_and_a_fix() {
        assert_eq!(lookalike('“').as_deref(), Some("`“` is a smart quote (U+201C); type `\"` instead"));
        for (c, part) in
            [('：', "type `:`"), ('–', "dash"), ('\u{a0}', "no-break"), ('\u{200b}', "zero-width")]
        {
            assert!(lookalike(c).is_some_and(|help| help.contains(part)), "{c:?}");
        }
        assert!("az09 \t\n\"'#-µéß日".chars().all(|c| lookalike(c).is_none()));
    }
}
