//! Overrides that set a word of one call, as a short file does: `gateway.steps[0].timeout=500ms`. They name no position
//! among the call's policies, so each of them applies with or without the others.

use super::common::{self, Word};
use super::edges::{self, Call};
use crate::syntax::{Diagnostic, Document, Step, path_text};

/// Returns the call and the word that an override sets, if its path is that of a call and a word.
pub(crate) fn addressed(document: &Document, line: &str) -> Option<(Call, Word)> {
    let (scope, name) = line.split_once('=')?.0.trim().rsplit_once('.')?;
    let word = Word::OF_CALLS.into_iter().find(|word| word.name() == name)?;
    let place = document.locate(scope).or_else(|| document.locate(&format!("model.services.{scope}")))?.path;
    // A path may omit the name of a step, as in `steps[0]`.
    let is_step = |step: &Step| matches!(step, Step::Name(name) if name.starts_with(char::is_uppercase));
    let is_meant = |call: &Call| {
        let own = document.locate(&path_text(&call.path)).map(|location| location.path).unwrap_or_default();
        own == place || own.split_last().is_some_and(|(last, above)| is_step(last) && above == place)
    };
    Some((edges::calls(document.root()).into_iter().find(is_meant)?, word))
}

pub(super) fn apply(
    document: &mut Document,
    line: &str,
    call: &Call,
    word: Word,
) -> Result<(), Box<Diagnostic>> {
    let value = document.value_of(line)?;
    let changes = common::of_call(call, word, &value).map_err(|wrong| document.report(wrong))?;
    changes.into_iter().for_each(|change| change.apply(document.root_mut()));
    document.standardize_edits()
}

#[cfg(all(test, feature = "services"))]
mod tests {
    use crate::format::validated::ValidScenario;

    /// Returns the hash of a graph with two calls to one service, the second of which has `policies`.
    fn hash(policies: &str, set: &[&str]) -> String {
        let text = format!(
            r#"(model: Service(services: {{
                "api": (workers: 4, steps: [Call((to: "db")), Call(to: "db", policies: [{policies}])]),
                "db": (workers: 1, steps: [Work("1ms")]),
            }}), load: {{"api": "10/s"}}, run: (duration: "1s"))"#
        );
        let set = Vec::from_iter(set.iter().map(ToString::to_string));
        ValidScenario::parse("a.ron", &text, &set).unwrap_or_else(|why| panic!("{why}")).hash
    }

    #[test]
    fn a_word_changes_only_the_call_at_its_path() {
        let (timeout, retries) =
            ("api.steps[1].timeout=2s", "model.Service.services.api.steps[1].Call.retries=2");
        let both = "Retry(attempts: 3), Timeout(2s)";
        for (before, set, after) in [
            ("", &[timeout][..], "Timeout(2s)"),
            ("Timeout(1s)", &[timeout, retries], both),
            ("Timeout(1s)", &[retries, timeout], both),
            ("Timeout(1s)", &[retries], "Retry(attempts: 3), Timeout(1s)"),
            (both, &["api.steps[1].timeout=none"], "Retry(attempts: 3)"),
            ("", &["api.steps[1].timeout=None"], ""),
        ] {
            assert_eq!(hash(before, set), hash(after, &[]), "{before}: {set:?}");
        }
    }

    #[test]
    fn a_subscription_keeps_its_own_backoff() {
        let shop = crate::format::library::text("service/shop").expect("a scenario");
        let line = r#"model.Service.topics.events.subscriptions[0].backoff=Fixed("2s")"#;
        let written = shop.replace(r#"(to: "shipping")"#, r#"(to: "shipping"), backoff: Fixed("2s")"#);
        let [set, written] = [(shop, &[line.into()][..]), (written.as_str(), &[][..])].map(|(text, set)| {
            ValidScenario::parse("a.ron", text, set).unwrap_or_else(|why| panic!("{why}"))
        });
        assert_eq!(set.hash, written.hash);
    }
}
