//! Recognises an environment by the words in a name, such as a namespace or the path of a file.

/// Names of the environments before production.
const STAGES: [&str; 10] =
    ["staging", "stage", "stg", "dev", "development", "test", "qa", "uat", "preprod", "nonprod"];

pub(crate) fn is_production(name: &str) -> bool {
    words(name).any(|word| matches!(word, "prod" | "production"))
}

/// Returns the environments before production in a name.
pub(crate) fn stages(name: &str) -> impl Iterator<Item = &str> {
    words(name).filter(|word| STAGES.contains(word))
}

/// Splits a name into words, of which `pre-prod` is one.
fn words(name: &str) -> impl Iterator<Item = &str> {
    let all = name.split(|letter: char| !letter.is_alphabetic());
    std::iter::once("").chain(all.clone()).zip(all).map(|pair| match pair {
        ("pre", "prod" | "production") => "preprod",
        ("non", "prod" | "production") => "nonprod",
        (_, word) => word,
    })
}
