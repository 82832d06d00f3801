//! The forms in which a program may show a secret value.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::prelude::{BASE64_STANDARD_NO_PAD, BASE64_URL_SAFE_NO_PAD};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

/// A shorter text also occurs by chance, so it counts only as a whole word.
const BYTES_MIN: usize = 6;
/// A longer value is masked only as it is.
const ENCODED_BYTES_MAX: usize = 1 << 14;
/// A longer value is a file of data. It has no mask.
const MASKED_BYTES_MAX: usize = 1 << 18;
/// Values that switch something on. Remedies look for the addresses.
const PLAIN: &str = "true false debug info warn warning error trace verbose none null test testing local development \
                     production localhost 127.0.0.1 0.0.0.0";
/// A variable with one of these in its name holds a secret, however short or common its value is.
const SECRET_NAMES: [&str; 10] =
    ["PASS", "PWD", "PIN", "OTP", "CODE", "SECRET", "TOKEN", "KEY", "AUTH", "CREDENTIAL"];
/// The characters that URL encoders leave alone: those of RFC 3986, then Python's, then JavaScript's.
const UNRESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
const IN_URLS: [&AsciiSet; 3] = [
    UNRESERVED,
    &UNRESERVED.remove(b'/'),
    &UNRESERVED.remove(b'!').remove(b'*').remove(b'\'').remove(b'(').remove(b')'),
];

/// A text to search for.
pub(super) struct Form {
    pub(super) text: String,
    /// The text that replaces it.
    pub(super) reference: String,
    pub(super) extent: Extent,
    /// Whether the text is a piece of the value as it is.
    pub(super) is_verbatim: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Extent {
    Anywhere,
    WholeWord,
    /// The characters around it have further bits of the value.
    Base64,
}

fn has_secret_name(name: &str) -> bool {
    let name = name.to_uppercase();
    SECRET_NAMES.iter().any(|part| name.contains(part))
}

/// Returns whether a value such as `1` or `debug` can be no secret.
#[must_use]
pub fn is_plain(name: &str, value: &str) -> bool {
    let value = value.trim();
    let is_switch = ["true", "false"].iter().any(|word| value.eq_ignore_ascii_case(word));
    if has_secret_name(name) {
        return value.len() < 3 || is_switch;
    }
    // Ports and sizes are everywhere in a log.
    let is_short_number = value.len() < BYTES_MIN && is_number(value);
    value.len() < 4
        || is_short_number
        || PLAIN.split_whitespace().any(|word| value.eq_ignore_ascii_case(word))
}

/// Returns whether a text is unlikely to equal this value by chance.
#[must_use]
pub fn is_distinctive(name: &str, value: &str) -> bool {
    if is_number(value) {
        return is_secret_number(name, value);
    }
    value.len() >= BYTES_MIN && !is_plain(name, value) && (has_secret_name(name) || looks_random(value))
}

/// Returns whether a program's argument has this value, and not by chance.
#[must_use]
pub fn is_in_argument(name: &str, value: &str, argument: &str) -> bool {
    let is_unique = has_secret_name(name) && (looks_random(value) || value.len() >= 2 * BYTES_MIN);
    let is_whole = argument.strip_suffix(value).is_some_and(|start| start.is_empty() || start.ends_with('='));
    is_distinctive(name, value) && (is_whole || is_unique && argument.contains(value))
}

/// Returns whether a value is a number such as a PIN. A workload's result does not equal it by chance, as it may a limit.
pub(super) fn is_secret_number(name: &str, value: &str) -> bool {
    is_number(value) && value.len() >= BYTES_MIN && has_secret_name(name) && !value.ends_with("000")
}

fn is_number(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_digit())
}

fn looks_random(text: &str) -> bool {
    let has = |test: fn(&u8) -> bool| text.as_bytes().iter().any(test);
    text.len() >= BYTES_MIN + 2 && has(u8::is_ascii_digit) && has(u8::is_ascii_alphabetic)
}

/// Returns the pieces of a value that a program may show alone, or that an unknown escape leaves as they are: the field
/// of a file of credentials, or the text between two quotes.
fn pieces<'v>(name: &str, value: &'v str) -> Vec<&'v str> {
    let is_border = |character: char| !character.is_ascii_graphic() || "\"'`\\=;&,<>{}".contains(character);
    let all = value.split(is_border).filter(|piece| !piece.is_empty() && *piece != ":");
    let is_password = has_secret_name(name) && !value.contains(char::is_whitespace) && !value.contains(':');
    let mut follows_key = false;
    let is_secret = |piece: &&str| {
        let is_field = std::mem::replace(&mut follows_key, has_secret_name(piece));
        piece.len() >= BYTES_MIN && (is_password || is_field || looks_random(piece))
    };
    all.filter(is_secret).collect()
}

/// Returns the forms of a value, of its lines and pieces, and of the password in a URL, unless they occur in `public`.
pub(super) fn of(name: &str, value: &str, public: &str) -> Vec<Form> {
    let (value, reference) = (value.trim(), format!("${{{name}}}"));
    if value.len() > MASKED_BYTES_MAX {
        return Vec::new();
    }
    let lines = value.lines().map(str::trim).filter(|line| line.len() >= BYTES_MIN);
    let parts = BTreeSet::from_iter(lines.chain(pieces(name, value)).filter(|part| *part != value));
    // Checks compare results, so different parts must stay different.
    let mut texts = vec![(value.to_owned(), reference.clone())];
    texts.extend(
        parts
            .into_iter()
            .zip(1..)
            .map(|(part, number)| (part.into(), format!("(part {number} of {reference})"))),
    );
    if let Some(password) = password_in(value).filter(|password| !is_plain("PASSWORD", password)) {
        let decoded = percent_decode_str(password).decode_utf8_lossy().into_owned();
        texts.extend([password.to_owned(), decoded].map(|text| (text, format!("(password in {reference})"))));
    }
    let mut forms = Vec::new();
    for (text, reference) in texts.into_iter().filter(|(text, _)| !is_public(text, public)) {
        let form = |text, extent| Form { text, reference: reference.clone(), extent, is_verbatim: false };
        if value.len() <= ENCODED_BYTES_MAX {
            let is_new = |encoded: &String| encoded.len() >= BYTES_MIN && *encoded != text;
            forms.extend(escaped(&text).into_iter().filter(is_new).map(|text| form(text, Extent::Anywhere)));
            forms.extend(in_base64(&text).into_iter().filter(is_new).map(|text| form(text, Extent::Base64)));
        }
        let extent = if text.len() < BYTES_MIN { Extent::WholeWord } else { Extent::Anywhere };
        forms.push(Form { is_verbatim: true, ..form(text, extent) });
    }
    forms
}

fn is_public(text: &str, public: &str) -> bool {
    if text.len() >= BYTES_MIN {
        return public.contains(text);
    }
    public.split(|character: char| !character.is_alphanumeric()).any(|word| word == text)
}

fn password_in(url: &str) -> Option<&str> {
    let (user, _) = url.split_once("://")?.1.rsplit_once('@')?;
    Some(user.split_once(':')?.1)
}

/// Returns a text as JSON, Python, URLs, forms and hexadecimal dumps have it, and in the other case.
fn escaped(text: &str) -> Vec<String> {
    let json = serde_json::Value::from(text).to_string();
    let json = &json[1..json.len() - 1];
    let ascii = json.encode_utf16().map(|unit| match u8::try_from(unit) {
        Ok(byte) if byte.is_ascii() => char::from(byte).to_string(),
        _ => format!("\\u{unit:04x}"),
    });
    let mut all = vec![json.to_owned(), json.replace('/', "\\/"), ascii.collect()];
    all.push(text.replace('\\', "\\\\").replace('\'', "\\'"));
    if looks_random(text) {
        all.extend([text.to_uppercase(), text.to_lowercase()]);
    }
    for kept in IN_URLS {
        let encoded = utf8_percent_encode(text, kept).to_string();
        all.extend([encoded.replace("%20", "+"), encoded]);
    }
    let hexadecimal: String = text.bytes().map(|byte| format!("{byte:02x}")).collect();
    all.extend([hexadecimal.to_uppercase(), hexadecimal]);
    all.sort();
    all.dedup();
    all
}

/// Returns the characters of Base64 that only this text determines, for each of its three positions in a longer text.
fn in_base64(text: &str) -> Vec<String> {
    let mut all = Vec::new();
    for offset in 0..3_usize {
        let bytes = [&[0; 2][..offset], text.as_bytes()].concat();
        let own = (8 * offset).div_ceil(6)..8 * bytes.len() / 6;
        for engine in [BASE64_STANDARD_NO_PAD, BASE64_URL_SAFE_NO_PAD] {
            all.extend(engine.encode(&bytes).get(own.clone()).map(String::from));
        }
    }
    all.dedup();
    all
}
