//! Infers the meaning of roles, marks and log entries from their names and texts. This is the fallback for models and
//! records that declare no `Terminology`.
//!
//! No other module may infer meaning from a model's text.

use super::{EpochName, RoleClass};
use crate::records::Record;
use crate::records::involved::Involved;
use crate::types::peer::Peer;

/// The suffix that marks a log entry as committed in displayed text.
pub(crate) const COMMITTED: &str = " ✓";

const ROLES: &[(RoleClass, &[&str])] = &[
    (RoleClass::Leader, &["leader", "primary", "head", "single"]),
    (
        RoleClass::Follower,
        &["follower", "backup", "secondary", "replica", "acceptor", "slave", "standby", "middle", "serving"],
    ),
    (RoleClass::Candidate, &["candidate"]),
    (RoleClass::PreCandidate, &["pre-candidate", "precandidate", "pre_candidate"]),
    (RoleClass::Electing, &["view-change", "electing", "looking", "preparing"]),
    (RoleClass::Coordinator, &["master", "coordinator", "sequencer", "proposer", "active"]),
    (RoleClass::Singleton, &["tail"]),
    (RoleClass::LockHolder, &["holder"]),
    (RoleClass::Idle, &["empty", "idle"]),
    (RoleClass::Starting, &["starting"]),
    (RoleClass::Leaving, &["leaving"]),
    (RoleClass::Deploying, &["rollout", "rollback"]),
];

/// Words that precede the index of a log entry in a sentence.
const BEFORE_INDEX: [&str; 8] =
    ["entry", "at", "instance", "index", "position", "slot", "sequence", "applied"];

pub(super) fn role_class(role: &str) -> RoleClass {
    let listed = ROLES.iter().find(|(_, names)| names.iter().any(|name| name.eq_ignore_ascii_case(role)));
    listed.map_or(RoleClass::Other, |(class, _)| *class)
}

pub(super) fn epoch_name<'a>(roles: impl Iterator<Item = &'a str>) -> EpochName {
    let mut first = None;
    for role in roles {
        let name = match role {
            // A `controller` (partitioned log) or `looking` (Zab) role implies epochs, although these protocols also
            // have a `leader`.
            "controller" | "looking" => return EpochName::Epoch,
            "leader" | "candidate" | "pre-candidate" | "follower" => EpochName::Term,
            "acceptor" => EpochName::Ballot,
            "primary" | "backup" => EpochName::View,
            "holder" => EpochName::Token,
            _ => continue,
        };
        first = first.or(Some(name));
    }
    first.unwrap_or_default()
}

pub(super) fn is_election_mark(mark: &str) -> bool {
    ["elect", "pre-vote", "promoted"].iter().any(|part| mark.contains(part))
}

pub(super) fn request_of(kind: &str) -> Option<&str> {
    kind.strip_suffix(" reply")
}

/// The index of an item whose name is a number.
pub(crate) fn index_of(item: &str) -> Option<u64> {
    item.parse().ok()
}

/// Reads a log entry that is written as `t3 write x1 5 ✓`. Returns the text without the check mark, and the term.
pub(crate) fn log_entry(text: &str) -> (&str, Option<u64>) {
    let term = text.strip_prefix('t').and_then(|rest| rest.split_once(' ')?.0.parse().ok());
    (text.strip_suffix(COMMITTED).unwrap_or(text), term)
}

/// Returns `write x1 5` for an entry of term 3 that is written as `t3 write x1 5`.
pub(crate) fn without_term(text: &str, term: u64) -> &str {
    text.strip_prefix(&format!("t{term} ")).unwrap_or(text)
}

/// The nodes and log entries that a sentence names.
pub(crate) fn involved(record: &Record, sentence: &str) -> Involved {
    let separates = |c: char| !(c.is_alphanumeric() || c == '_' || c == '-');
    let words: Vec<&str> = sentence.split(separates).filter(|word| !word.is_empty()).collect();
    let named = record.nodes.iter().zip(0..).filter(|(node, _)| words.contains(&node.name.as_str()));
    let indexed = words.windows(2).filter(|pair| BEFORE_INDEX.contains(&pair[0]));
    Involved::new(named.map(|(_, index)| Peer::node(index)), indexed.filter_map(|pair| pair[1].parse().ok()))
}

#[cfg(test)]
mod tests {
    use super::{involved, log_entry};
    use crate::records::involved::Involved;
    use crate::records::{NodeInfo, Record};
    use crate::types::peer::Peer;

    #[test]
    fn a_sentence_names_nodes_and_entries() {
        let nodes = ["n0", "n1", "n10"].map(|name| NodeInfo { name: name.into(), place: String::new() });
        let record = Record { nodes: nodes.into(), ..Record::default() };
        let found = involved(&record, "n10 leads term 2 without the entry 388 that n0 committed");
        assert_eq!(found, Involved::new([Peer::node(0), Peer::node(2)], [388]));
    }

    #[test]
    fn a_log_entry_has_a_term_and_a_check_mark() {
        assert_eq!(log_entry("t3 write x1 5 ✓"), ("t3 write x1 5", Some(3)));
        assert_eq!(log_entry("trusted again"), ("trusted again", None));
    }
}
