//! Descriptions of the models' roles, marks and message kinds, for `squall explain`.

use sim_core::Vocabulary;

use super::models;
use crate::format::schema::registry::Entry;

/// Describes `name` as a role, mark or message kind: the models that use it, and how a scenario can refer to it.
pub(super) fn explain_vocabulary(name: &str) -> Vec<String> {
    let about = |kind: &str, words: fn(&Vocabulary) -> &[&str], uses: &str| {
        let says = |model: &&Entry| model.words.is_some_and(|all| words(&all).contains(&name));
        let models: Vec<&str> = models().iter().filter(says).map(|model| model.name).collect();
        let uses = uses.replace("NAME", &format!("\"{name}\""));
        (!models.is_empty()).then(|| format!("{kind} \"{name}\" of {}: {uses}.", models.join(", ")))
    };
    let role = "`target: Role(NAME)` targets nodes with this role, `Becomes(NAME)` waits for one";
    let mark = "runs count it; `Reaches(NAME)` requires it, `Mark(NAME)` waits for it";
    let message = "`Drop(kind: NAME, …)` loses one, `Sends(NAME)` waits for one";
    let all = [
        about("role", |vocabulary| vocabulary.roles, role),
        about("mark", |vocabulary| vocabulary.marks, mark),
        about("message", |vocabulary| vocabulary.messages, message),
    ];
    all.into_iter().flatten().chain(labels(name)).collect()
}

/// Returns a sentence for each labelled message whose kind or label is `name`.
fn labels(name: &str) -> Vec<String> {
    let mut sentences = Vec::new();
    for model in models().iter() {
        let terminology = (model.terminology)();
        for (kind, label) in terminology.labels().filter(|(kind, label)| [*kind, *label].contains(&name)) {
            sentences.push(format!("In {}, the message kind \"{kind}\" is {label}.", model.name));
        }
    }
    sentences
}
