//! The errors for names that stand for no metric. A suggestion keeps every word of the name, so it keeps the quantity.

use checks::metric::on_request::{
    CATCH_UP, LAG_TIME, MARK_PREFIX, Phase, REPLICA_CONVERGENCE, REPLICA_LAG, Selection, is_staleness,
};
use checks::metric::{self, is_per_client};
use indexmap::IndexSet;
use models::interface::CommonQuantity;

use super::words::{Words, split, statistic, stem};
use super::{MetricWords, SYNONYMS, Unresolved, all_declared};
use crate::syntax::nearest;

/// Most names that an error lists.
const LISTED_MAX: usize = 6;

impl MetricWords {
    /// Returns the error for `typed`, whose metric `name` no run in `seen` has.
    #[must_use]
    pub fn absent(&self, typed: &str, name: &str) -> Unresolved {
        let whole = name.rsplit_once('_').filter(|(_, last)| Phase::parse(last).is_some());
        if let Some((whole, phase)) = whole.filter(|(whole, _)| self.may_have(whole)) {
            let message = format!(
                "{} has no metric \"{typed}\", because no such operation falls in the phase \"{phase}\"; \
                 add a fault with a duration, or write \"{whole}\"",
                self.model
            );
            return Unresolved { message, meant: Some(whole.into()) };
        }
        if Selection::parse(name).is_some() || self.quantities.iter().any(|(_, metric)| *metric == name) {
            let definition = match name {
                "lost_writes" => "that requires clients that write and, for a log, clients that read".into(),
                _ => super::definition(name).unwrap_or_default(),
            };
            let message = format!(
                "{} does not measure that in this scenario: its first runs have no \"{typed}\" ({definition}). They have {}",
                self.model,
                self.measured(name)
            );
            return Unresolved { message, meant: None };
        }
        self.unknown(typed)
    }

    pub(super) fn not_measured(&self, typed: &str) -> String {
        format!("{} does not measure that (\"{typed}\"). It measures {}", self.model, self.measured(""))
    }

    pub(super) fn unknown(&self, typed: &str) -> Unresolved {
        let near = self.respelt(typed).map_or_else(|| self.with_more_words(typed), |name| vec![name]);
        let advice = match near.as_slice() {
            [] => format!("it measures {}; run `squall list metrics` for all names", self.measured("")),
            _ => format!("did you mean \"{}\"?", near[..near.len().min(LISTED_MAX)].join("\", \"")),
        };
        // Marks have no declared kind.
        let metrics = || near.iter().filter(|name| near.len() == 1 || !name.starts_with(MARK_PREFIX));
        let kind = |name: &String| self.resolve(name).ok().and_then(|name| metric::kind(&name));
        let meant =
            metrics().next().filter(|first| metrics().all(|other| kind(other) == kind(first))).cloned();
        Unresolved { message: format!("{} has no metric \"{typed}\"; {advice}", self.model), meant }
    }

    /// Lists the common quantities that the scenario has, except those with the metric `missing`.
    fn measured(&self, missing: &str) -> String {
        let has = |quantity: &&CommonQuantity| {
            self.metric_of(**quantity).is_some_and(|metric| metric != missing && self.may_have(metric))
        };
        Vec::from_iter(CommonQuantity::ALL.iter().filter(has).map(|quantity| quantity.name())).join(", ")
    }

    /// Returns false if a run has shown that the scenario lacks this metric.
    fn may_have(&self, name: &str) -> bool {
        let is_seen = |name: &str| self.seen.iter().any(|seen| seen == name);
        let is_requested = match Selection::parse(name) {
            Some(_) => is_seen("operations"),
            None if ["lag_max", "lag_mean", LAG_TIME].contains(&name) => {
                self.seen.iter().any(|seen| seen.starts_with("lag_"))
            }
            None => {
                name.starts_with(MARK_PREFIX)
                    || is_staleness(name)
                    || ["duplicates", REPLICA_LAG, CATCH_UP, REPLICA_CONVERGENCE].contains(&name)
            }
        };
        self.seen.is_empty() || is_seen(name) || is_requested
    }

    /// Returns the names of the scenario's metrics, the common quantities first.
    fn names(&self) -> IndexSet<String> {
        let common = self.quantities.iter().filter(|(_, metric)| self.may_have(metric));
        let mut names: IndexSet<String> = common.map(|(quantity, _)| quantity.name().to_string()).collect();
        let declared = all_declared().map(|metric| metric.name);
        names.extend(declared.filter(|name| !name.contains('<') && self.may_have(name)).map(String::from));
        names.extend(self.seen.iter().filter(|name| !is_per_client(name)).cloned());
        names.extend(self.marks.iter().flatten().map(|mark| format!("{MARK_PREFIX}{mark}")));
        names
    }

    /// Completes or corrects each unknown word. Returns the result if it stands for a metric.
    fn respelt(&self, typed: &str) -> Option<String> {
        let names = self.names();
        let texts = names.iter().chain(&self.entry_points).chain(&self.services).map(String::as_str);
        let others = SYNONYMS.iter().map(|(term, _)| *term).chain(["read write append users to"]);
        let known: IndexSet<String> = texts.chain(others).flat_map(split).collect();
        let corrected = |word: String| {
            if statistic(&word).is_some() || known.contains(&word) {
                return Some(word);
            }
            let words = || known.iter().map(String::as_str);
            let begun = || words().find(|own| word.len() > 1 && own.starts_with(&word));
            let plural = words().find(|own| stem(own) == stem(&word));
            plural.or_else(|| nearest(&word, words())).or_else(begun).map(String::from)
        };
        let name = split(typed).into_iter().map(corrected).collect::<Option<Vec<_>>>()?.join("_");
        let [full] = &self.read(&name).ok()?[..] else { return None };
        let name = if split(full) == split(&name) { full.clone() } else { name };
        (name != typed && self.may_have(full)).then_some(name)
    }

    /// Returns the names that have all words of `typed`.
    fn with_more_words(&self, typed: &str) -> Vec<String> {
        let Some(words) = Words::of_name(typed).filter(|words| !words.quantity.is_empty()) else {
            return Vec::new();
        };
        let fits = |name: &String| {
            Words::of_name(name)
                .is_some_and(|own| own.quantity.is_superset(&words.quantity) && own.when == words.when)
        };
        self.names().into_iter().filter(|name| name != typed).filter(fits).collect()
    }
}
