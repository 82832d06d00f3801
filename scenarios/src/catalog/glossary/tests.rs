//! Tests that the glossary defines the words of the built-in models, and that look-ups find its terms.

use std::collections::BTreeSet;

use sim_core::EpochName;

use super::{GLOSSARY, Term, terms_named};
use crate::catalog::{explain, models, normalize};
use crate::format::library;

fn names_found(name: &str) -> Vec<&'static str> {
    terms_named(name).iter().map(|term| term.name.as_str()).collect()
}

#[test]
fn every_role_label_and_epoch_word_of_the_models_is_defined() {
    let epochs = [EpochName::Epoch, EpochName::Term, EpochName::View, EpochName::Ballot, EpochName::Token];
    let mut words: BTreeSet<&str> = epochs.into_iter().map(EpochName::word).collect();
    for model in models() {
        words.extend(model.words.iter().flat_map(|words| words.roles));
        words.extend((model.terminology)().labels().map(|(_, label)| label));
    }
    assert!(words.contains("leader") && words.contains("RequestVote"), "{words:?}");
    words.retain(|word| terms_named(word).is_empty());
    assert!(words.is_empty(), "add to terms.ron: {words:?}");
}

#[test]
fn each_term_has_a_name_of_its_own_a_sentence_and_a_real_example() {
    let mut names = BTreeSet::new();
    for term in &Term::all()[..Term::all().len() - GLOSSARY.len()] {
        assert!(names.insert(normalize(&term.name)), "{} is there twice", term.name);
        assert!(term.names().all(|name| !normalize(name).is_empty()), "{}: an empty name", term.name);
        assert!(term.definition.ends_with('.'), "{}: no sentence", term.name);
        assert!(term.scenario.iter().all(|name| library::text(name).is_some()), "{}: no example", term.name);
    }
}

#[test]
fn a_term_is_found_in_any_case_and_by_its_other_forms() {
    for (asked, name) in [
        ("cap", "CAP"),
        ("CAP theorem", "CAP"),
        ("Linearizable", "linearizability"),
        ("STALE-READ", "stale read"),
        ("stale reads", "stale read"),
        ("RequestVote reply", "RequestVote"),
        ("Fetch reply (diverged)", "Fetch"),
        ("2PC", "two-phase commit"),
        ("flp impossibility", "FLP"),
        ("happens-before", "happened before"),
        ("vector clocks", "vector clock"),
        ("3f+1", "3f + 1"),
        ("Capsule", "capsule"),
    ] {
        assert!(names_found(asked).contains(&name), "{asked}: {:?}", names_found(asked));
    }
    for unknown in ["", "s", " (", "?", "reply reply reply"] {
        assert!(names_found(unknown).is_empty(), "{unknown}");
    }
}

#[test]
fn a_word_with_several_meanings_shows_all_of_them() {
    for (name, parts) in [
        ("linearizable", ["linearizability: ", "lessons/consistency.md", "history check: linearizable"]),
        ("Raft", ["Raft: A", "lessons/raft.md", "model Raft: "]),
        ("candidate", ["asks", "one side of a comparison", "role \"candidate\" of"]),
    ] {
        let text = explain(name).unwrap_or_else(|near| panic!("{name}: {near:?}"));
        assert!(parts.iter().all(|part| text.contains(part)), "{name}: {text}");
    }
}

#[test]
fn a_misspelt_term_gets_a_suggestion() {
    assert!(explain("split brian").is_err_and(|near| near.contains(&"split brain".to_string())));
    assert!(explain("PACLEC").is_err_and(|near| near.contains(&"PACELC".to_string())));
}

#[test]
fn the_synonyms_of_metrics_are_those_of_the_terms() {
    let synonyms =
        |term: &'static Term| term.names().filter_map(|name| Some((name, term.metric.as_deref()?)));
    assert_eq!(Vec::from_iter(Term::all().iter().flat_map(synonyms)), crate::metrics::SYNONYMS);
}

#[test]
fn each_term_points_to_a_word_that_exists() {
    use crate::format::schema::FILE_SHAPE;
    use crate::format::short_forms::{VERBS, Word};
    use crate::synonyms::{CHOICES, FAULTS, MODELS, ROLES, SETTINGS};
    let types = crate::catalog::types_in(&[FILE_SHAPE]);
    let is_member =
        |word: &str| types.iter().any(|own| own.members.iter().any(|member| member.is_named(word)));
    let words = |field: &Option<String>| {
        Vec::from_iter(field.iter().flat_map(|words| words.split([' ', '=', '/', '.'])).map(String::from))
    };
    for term in Term::all() {
        let settings = [words(&term.setting), words(&term.choice)].concat();
        assert!(
            settings.iter().all(|word| Word::of(word).is_some() || is_member(word) || word == "errors"),
            "{}",
            term.name
        );
        assert!(
            term.fault.iter().all(|word| word == crate::format::short_forms::surge::VERB
                || VERBS.iter().any(|verb| verb.name == word)),
            "{}",
            term.name
        );
        assert!(term.model.iter().all(|word| library::healthy(word).is_some()), "{}", term.name);
        let fields = [&term.setting, &term.choice, &term.fault, &term.role, &term.model];
        for (field, table) in fields.into_iter().zip([SETTINGS, CHOICES, FAULTS, ROLES, MODELS]) {
            let first = field.as_deref().and_then(|words| words.split(' ').next());
            let is_found =
                |name: &str| first.is_none_or(|first| table.meanings_of(name).any(|own| own == first));
            assert!(term.names().all(is_found), "{}: a word must be in the line of the names", term.name);
        }
    }
}
