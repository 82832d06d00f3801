//! Finds the words of a name that say whom a metric covers.

use checks::metric::on_request::is_kind_or_client;
use sim_core::records::series::Series;

use super::MetricWords;
use super::words::split;

/// The caller of a service graph's entry points.
const USERS: &str = "users";

/// The part of a system that a metric covers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Whom {
    /// A kind of operation, or a client.
    Operations(String),
    /// An entry point, or a service for all its routes that are entry points.
    EntryPoint(String),
    /// A service that only other services call.
    Service(String),
    Edge(String),
}

impl Whom {
    pub(super) fn name(&self) -> &str {
        let (Whom::Operations(name) | Whom::EntryPoint(name) | Whom::Service(name) | Whom::Edge(name)) = self;
        name
    }

    /// Returns whether this can stand for a placeholder of a declared name.
    pub(super) fn fills(&self, placeholder: &str) -> bool {
        match self {
            Whom::Operations(name) if name.starts_with('c') && name.ends_with(char::is_numeric) => {
                placeholder == "client"
            }
            Whom::Operations(_) => placeholder == "entry point",
            Whom::EntryPoint(_) => placeholder == "entry point" || placeholder == "service",
            Whom::Service(_) => placeholder == "service",
            Whom::Edge(_) => placeholder == "edge",
        }
    }
}

/// Returns each way to take a [`Whom`] out of `words`, with the other words. The first way takes none.
pub(super) fn readings(known: &MetricWords, words: &[String]) -> Vec<(Option<Whom>, Vec<String>)> {
    let mut all = vec![(None, words.to_vec())];
    for (label, whom) in labels(known, words) {
        let label = split(&label);
        if let Some(start) = find(words, &label) {
            all.push((Some(whom), [&words[..start], &words[start + label.len()..]].concat()));
        }
    }
    all
}

fn find(words: &[String], label: &[String]) -> Option<usize> {
    words.windows(label.len().max(1)).position(|window| window == label)
}

/// Returns the parts that `words` may name, each with a text that stands for it.
fn labels(known: &MetricWords, words: &[String]) -> Vec<(String, Whom)> {
    let mut labels = Vec::new();
    for name in &known.entry_points {
        labels.push((name.clone(), Whom::EntryPoint(name.clone())));
        if let Some((service, route)) = name.split_once('/') {
            labels.push((service.into(), Whom::EntryPoint(service.into())));
            labels.push((route.into(), Whom::EntryPoint(name.clone())));
        }
    }
    let services: Vec<&str> = known
        .services
        .iter()
        .map(String::as_str)
        .filter(|name| find(words, &split(name)).is_some())
        .collect();
    for &service in &services {
        if !labels.iter().any(|(_, whom)| whom.name() == service) {
            labels.push((service.into(), Whom::Service(service.into())));
        }
        for caller in services.iter().chain(&[USERS]) {
            let edge = Series::edge(caller, service);
            labels.push((edge.clone(), Whom::Edge(edge)));
        }
    }
    for word in words {
        let forms = [word.as_str(), word.strip_suffix('s').unwrap_or(word)];
        let is_possible = |kind: &&str| known.services.is_empty() || kind.ends_with(char::is_numeric);
        let kind = forms.into_iter().filter(is_possible).find(|form| is_kind_or_client(form));
        labels.extend(kind.map(|kind| (word.clone(), Whom::Operations(kind.into()))));
    }
    labels
}
