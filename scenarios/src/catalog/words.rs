//! Describes the words of commands and files: the common settings, and the verbs of faults.

use super::normalize;
use crate::format::short_forms::{VERBS, Word};

/// The form of a fault, for `squall list faults` and `squall explain`.
pub const FAULT_LINE: &str = "\
A fault is one line, after --fault or in `faults:`: VERB [WHOM] [AMOUNT] [at T] [every T] [for T]
  crash leader at 5s for 2s            kill minority every 10s for 2s
  partition n0 n1 | n2 n3 n4 at 3s     slow stock 3x for 10s
WHOM is a node, role, service or zone, a count such as `2 followers`, or `minority`, `majority` or `all`.
Without `at`, it begins after a third of the run. Without `for`, it heals at the end of `duration`,
or with `every` after half the interval.
`surge 3x at 5s for 10s` multiplies the load.
--vary changes the last one by fault.at, fault.every, fault.for, fault.whom or fault.amount.";

/// Returns the beginning of a line for each verb of a kind of fault, such as `slow WHOM 3x` for `Slow`.
pub(super) fn samples(kind: &str) -> Vec<String> {
    let own = VERBS.iter().filter(|verb| verb.kind == kind);
    own.map(|verb| format!("{} WHOM {}", verb.name, verb.sample).trim_end().to_string()).collect()
}

/// Describes the common setting or the verb with this name.
pub(super) fn explain(name: &str) -> Option<String> {
    let name = normalize(name);
    let word = Word::ALL.iter().chain(&Word::MORE[..1]).find(|(_, own, _)| normalize(own) == name);
    let setting = word.map(|(_, own, about)| {
        format!("common setting {own}: {about}\nIt works after --set and --vary, and at the top of a file.")
    });
    let verb = VERBS.iter().find(|verb| normalize(verb.name) == name);
    let fault =
        verb.map(|verb| format!("fault: {}\nIts kind is {}.", samples(verb.kind).join(", "), verb.kind));
    let line = (name == "fault" || verb.is_some()).then(|| FAULT_LINE.to_string());
    let sections: Vec<String> = [setting, fault, line].into_iter().flatten().collect();
    (!sections.is_empty()).then(|| sections.join("\n\n"))
}
