//! Searches the texts of the library and of the settings for a word or a phrase that is no name.

use std::collections::BTreeSet;

use super::{Item, item, types};
use crate::format::header_comment::Header;
use crate::format::library;
use crate::format::schema::FILE_SHAPE;

/// Returns the scenarios that mention `phrase`, each with its description. Matches in a name or a description come first.
pub(super) fn in_scenarios(phrase: &str) -> Vec<Item> {
    let phrase = stems(phrase);
    let (mut prominent, mut others) = (Vec::new(), Vec::new());
    for name in library::listed() {
        let about = library::about(name).unwrap_or_default();
        if contains(name, &phrase) || contains(&about, &phrase) {
            prominent.push(item(name, about));
        } else if Header::of_library(name).story.iter().any(|paragraph| contains(paragraph, &phrase)) {
            others.push(item(name, about));
        }
    }
    prominent.extend(others);
    prominent
}

/// Returns the scenarios whose name begins with `phrase` after its folder.
pub(super) fn in_names(phrase: &str) -> Vec<&'static str> {
    let phrase = stems(phrase);
    let begins = |(_, own): (&str, &str)| !phrase.is_empty() && stems(own).starts_with(&phrase);
    library::listed().into_iter().filter(|name| name.split_once('/').is_some_and(begins)).collect()
}

/// Returns the types and variants whose documentation mentions `phrase`, each with the matching sentence.
pub(super) fn in_settings(phrase: &str) -> Vec<Item> {
    let phrase = stems(phrase);
    let found = |name: &str, text: &str| {
        let sentence = text.split_inclusive(". ").find(|sentence| contains(sentence, &phrase))?;
        Some(item(name, Vec::from_iter(sentence.split_whitespace()).join(" ")))
    };
    let mut all = Vec::new();
    for own in types::types_in(&[FILE_SHAPE]).iter().filter(|own| !types::is_model_enum(own)) {
        all.extend(found(own.name, &own.documentation()));
        for member in own.members.iter() {
            let name = if own.is_enum { member.name } else { own.name };
            all.extend(found(name, &member.documentation()));
            all.extend(
                types::variant_fields(member).iter().filter_map(|field| found(name, &field.documentation())),
            );
        }
    }
    let mut named = BTreeSet::new();
    all.retain(|item| named.insert(item.name.clone()));
    all
}

fn contains(text: &str, phrase: &[String]) -> bool {
    !phrase.is_empty() && stems(text).windows(phrase.len()).any(|words| words == phrase)
}

/// Splits a text into words in lower case, without their endings: `caching`, `caches` and `cache` become `cach`.
fn stems(text: &str) -> Vec<String> {
    let words = text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty());
    let stem = |word: String| {
        let mut stems = ["ing", "es", "s", "e"].into_iter().filter_map(|ending| word.strip_suffix(ending));
        // A short word keeps its ending, so that DNS is not DN, and ping is not p.
        stems.find(|stem| stem.len() >= 3).unwrap_or(&word).to_string()
    };
    words.map(str::to_lowercase).map(stem).collect()
}

#[cfg(test)]
mod tests {
    use crate::catalog::explain;

    #[test]
    fn a_scenario_is_found_by_the_words_that_people_use() {
        for (words, scenario) in [
            ("serverless", "service/cold-starts"),
            ("CDN", "region/edge-cache"),
            ("mTLS", "security/certificates-expire"),
            ("RPO", "replication/failover-loses-writes"),
            ("NTP", "quorum/lww-skew-loses-writes"),
            ("noisy neighbours", "operations/noisy-neighbour"),
            ("death spiral", "service/gc-death-spiral"),
            ("sharding", "shard/one-customer"),
            ("rate limiting", "service/rate-limit-token-bucket"),
            ("cold start", "service/cold-starts"),
            ("Roblox", "incident/roblox-consul"),
        ] {
            let text = explain(words).unwrap_or_else(|near| panic!("{words}: {near:?}"));
            assert!(text.contains(scenario), "{words}: {text}");
        }
    }

    #[test]
    fn a_phrase_matches_whole_words_in_their_order() {
        for phrase in ["spiral death", "eath spiral", "", "?"] {
            assert!(super::in_scenarios(phrase).is_empty(), "{phrase}");
        }
    }
}
