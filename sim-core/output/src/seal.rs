//! A seal is a line with the checksum of the rest of its file. It shows an edit, even in a copy on another machine.

use sim_core::env::fingerprint::content_hash;

fn sentence(command: &str) -> String {
    format!("`squall {command}` replaces this file unless you edit it. Checksum: ")
}

/// Adds the seal of a command to a text in RON, YAML, JSON or Markdown that ends with a newline.
#[must_use]
pub fn sealed(command: &str, text: &str) -> String {
    let seal = format!("{}{:016x}", sentence(command), content_hash(text));
    match text.split_once('\n') {
        Some(("{", rest)) => format!("{{\n  \"x-squall\": \"{seal}\",\n{rest}"),
        _ if text.starts_with("## ") => format!("{text}<!-- {seal} -->\n"),
        _ if text.trim_end().ends_with("\n)") => format!("{text}// {seal}\n"),
        _ => format!("{text}# {seal}\n"),
    }
}

/// Returns whether a text is as the command wrote it, or `None` if it has no seal. Git may have changed its newlines.
pub(crate) fn is_intact(command: &str, text: &str) -> Option<bool> {
    let text = text.replace("\r\n", "\n");
    let start = text.rfind(&sentence(command))?;
    let before = &text[..text[..start].rfind('\n').map_or(0, |newline| newline + 1)];
    let after = text[start..].split_once('\n').map_or("", |(_, after)| after);
    Some(sealed(command, &format!("{before}{after}")) == text)
}
