//! The field names used in the text from which a scenario's hash is computed. For the aliases that files accept, see
//! `aliases.rs`.

/// Pairs of (field name, its spelling in hashed text). They apply to the fields of all types, even those of other
/// crates, so any change to this list changes hashes. A field renamed with `#[describe(prefer_alias)]` needs no entry.
const ALIASES: [(&str, &str); 11] = [
    ("batch_window", "gather"),
    ("capacity", "room"),
    ("concurrency", "places"),
    ("key_distribution", "popularity"),
    ("min_running", "keep_up"),
    ("queue_capacity", "room"),
    ("quiet_period", "calm"),
    ("slowdown", "strain"),
    ("workload", "mix"),
    ("zone", "place"),
    ("zones", "places"),
];

/// Replaces each renamed field with its old name in compact RON. Scenario hashes use this text, so that renames do not
/// invalidate stored runs.
pub(crate) fn with_former_names(text: &str) -> String {
    let mut made = String::with_capacity(text.len());
    let (mut is_quoted, mut is_escaped, mut word) = (false, false, 0);
    for character in text.chars() {
        if character == ':'
            && !is_quoted
            && let Some((_, former)) = ALIASES.iter().find(|(current, _)| **current == made[word..])
        {
            made.replace_range(word.., former);
        }
        made.push(character);
        if !character.is_ascii_alphanumeric() && character != '_' {
            word = made.len();
        }
        is_quoted ^= character == '"' && !is_escaped;
        is_escaped = character == '\\' && !is_escaped;
    }
    made
}

#[cfg(test)]
mod tests {
    use super::with_former_names;
    use crate::resolve::load;

    #[test]
    fn only_whole_names_of_fields_change() {
        let text = r#"(about:"a \" zone:\\",zone:None,within_zone:(capacity:1),zones:["zone"])"#;
        let former = r#"(about:"a \" zone:\\",place:None,within_zone:(room:1),places:["zone"])"#;
        assert_eq!(with_former_names(text), former);
    }

    #[test]
    fn an_override_reaches_a_field_by_either_name() {
        let hash = |set: &str| load("raft/healthy", &[set.to_string()]).expect("sound").hash;
        assert_eq!(hash("clients[0].mix.keys=7"), hash("clients[0].workload.keys=7"));
        assert_ne!(hash("clients[0].mix.keys=7"), hash("clients[0].workload.keys=8"));
        assert_eq!(hash("model.Raft.gather=1ms"), hash("model.Raft.batch_window=1ms"));
    }
}
