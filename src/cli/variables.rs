//! The option `--env` on a command line: its values, and the slips that would put one into an output.

use std::ffi::OsString;

use programs::consent::Consent;
use programs::secrets;

/// Parses the argument of `--env`.
pub(super) fn parse(text: &str) -> Result<(String, String), String> {
    match text.split_once('=') {
        _ if text.is_empty() || text.starts_with('=') => Err("use NAME=VALUE, as in LOG=debug".into()),
        Some((name, value)) => Ok((name.into(), value.into())),
        None => {
            let own = std::env::var_os(text).and_then(|value| value.into_string().ok());
            let name = if is_usual_name(text) { text } else { "NAME" };
            Ok((text.into(), own.ok_or(format!("your shell has no such variable; use {name}=VALUE"))?))
        }
    }
}

/// Returns whether a text is a name such as `API_TOKEN`, and so no token.
fn is_usual_name(text: &str) -> bool {
    let is_letter = |byte: u8| byte.is_ascii_uppercase() || byte == b'_';
    text.bytes().all(is_letter)
        || text.contains('_') && text.bytes().all(|byte| is_letter(byte) || byte.is_ascii_digit())
}

/// Returns each word, and the argument of `--env` if the word has one.
fn with_arguments(words: &[String]) -> impl Iterator<Item = (&String, Option<&str>)> {
    let previous = [None].into_iter().chain(words.iter().map(Some));
    words.iter().zip(previous).map(|(word, previous)| {
        let follows = previous.is_some_and(|option| option == "--env");
        (word, word.strip_prefix("--env=").or(follows.then_some(word)))
    })
}

/// Returns whether a word is an option of Squall whose value is the next word.
fn awaits_value(word: &str) -> bool {
    let grammar = super::grammar();
    let is_named = |option: &&clap::Arg| {
        let spellings = [
            option.get_long().map(|long| format!("--{long}")),
            option.get_short().map(|short| format!("-{short}")),
        ];
        spellings.iter().flatten().any(|spelling| spelling == word)
    };
    let options = grammar.get_subcommands().chain([&grammar]).flat_map(clap::Command::get_arguments);
    options.filter(is_named).any(|option| option.get_action().takes_values())
}

/// Checks a command line before it is parsed, because a parser's error quotes the word.
///
/// # Errors
/// If a secret value stands in the place of a name, or of another argument. The message does not have the value.
pub fn check(words: &[OsString]) -> Result<(), String> {
    let words = Vec::from_iter(words.iter().map(|word| word.to_string_lossy().into_owned()));
    let end = words.iter().position(|word| word == "--").unwrap_or(words.len());
    let arguments = with_arguments(&words[..end]).filter_map(|(_, argument)| argument);
    for argument in arguments.filter(|argument| !argument.starts_with('-')) {
        let is_its = |(name, value): &(OsString, OsString)| {
            value == argument && secrets::is_distinctive(&name.to_string_lossy(), argument)
        };
        let is_named = argument.split('=').next().is_some_and(is_usual_name);
        if let Some((name, _)) = std::env::vars_os().find(is_its).filter(|_| !is_named) {
            let name = name.display();
            return Err(format!(
                "--env has the value of {name} in the place of a name; use --env {name}, without $"
            ));
        }
        let (name, value) = parse(argument).map_err(|reason| format!("--env: {reason}"))?;
        let has_value = |word: &String| secrets::is_in_argument(&name, &value, word);
        let is_free = |pair: &[String]| !pair[1].starts_with('-') && !awaits_value(&pair[0]);
        if words[..end].windows(2).any(|pair| has_value(&pair[1]) && is_free(pair))
            || words[end..].iter().any(has_value)
        {
            return Err(format!(
                "an argument has the value of {name}, and arguments are printed and stored; \
                 remove it, and let the program read the variable"
            ));
        }
    }
    Ok(())
}

/// Returns a command's words without the secret values of `--env`. Its process takes those from its own environment.
pub fn without_secrets(words: &[String]) -> Vec<String> {
    let shortened =
        |(word, argument): (&String, Option<&str>)| match argument.and_then(|text| text.split_once('=')) {
            Some((name, value)) if !secrets::is_plain(name, value) => {
                word[..word.len() - value.len() - 1].to_owned()
            }
            _ => word.clone(),
        };
    with_arguments(words).map(shortened).collect()
}

/// Returns the names of the variables whose values no output has.
pub fn secret_names() -> Vec<String> {
    let variables = Consent::granted().env.into_iter();
    variables.filter(|(name, value)| !secrets::is_plain(name, value)).map(|(name, _)| name).collect()
}
