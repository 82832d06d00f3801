//! Tests that a delete or a repeated value costs only the reads that it makes ambiguous.

use checks::consistency::weak::sessions::{self, ALL};
use checks::consistency::weak::{durability, staleness};
use sim_core::{SimDuration, Value};

use super::support::script;

#[test]
fn a_read_of_a_repeated_value_has_the_lowest_possible_age() {
    for (text, expected) in [
        ("0 wx1\n0 wx.\n1 rx.\n1 rx1", &[0, 1][..]),
        ("0 wx.\n0 wx1\n0 wx.\n1 rx.", &[0]),
        ("0 wx.\n0 wx1\n0 wx.\n0 wx2\n1 rx.", &[1]),
        ("0 wx1\n1 rx.\n0 wx.", &[1]),
        ("0 wx1\n!0 wx.\n1 rx.", &[1]),
        ("?2 wx.\n0 wx.\n0 wx1\n1 rx.", &[0]),
        ("0 wx1\n0 wx2\n0 wx1\n1 rx1\n1 rx2", &[0, 1]),
        ("0 wx1\n1 rx. wx.", &[1]),
    ] {
        let ages = staleness::measure(&script(text), &Value::Nil).expect(text);
        assert_eq!(ages.iter().map(|age| age.versions).collect::<Vec<_>>(), expected, "{text}");
    }
}

#[test]
fn sessions_are_judged_in_spite_of_deletes() {
    // The verdicts of read your writes and of monotonic reads.
    for (text, expected) in [
        ("0 wx1\n0 rx1\n1 wx.\n0 rx.", ["pass", "pass"]),
        ("0 wy.\n0 ry.\n0 wx1\n0 rx.", ["fail", "pass"]),
        ("0 wx1\n0 rx1\n0 rx.\n1 wx.", ["fail", "fail"]),
        ("0 wx1\n1 wx.\n2 rx.\n2 rx1\n2 rx.", ["pass", "pass"]),
        ("0 wx1\n1 wx.\n1 wx.\n2 rx1\n2 rx.\n2 rx1", ["pass", "fail"]),
    ] {
        let verdicts =
            [ALL[0], ALL[1]].map(|guarantee| sessions::check(&script(text), guarantee, &Value::Nil));
        assert_eq!(verdicts.map(|verdict| verdict.word()), expected, "{text}");
    }
}

#[test]
fn a_search_for_sources_that_gives_up_is_no_pass() {
    let text = format!("0 wx1\n{}2 rx1\n2 rx.\n2 rx1", "1 wx.\n".repeat(350));
    assert_ne!(sessions::check(&script(&text), ALL[1], &Value::Nil).word(), "pass");
}

#[test]
fn two_deletes_hide_no_lost_write() {
    for (text, expected) in [("0 wx.\n0 wx.\n0 wx1\n1 rx.", "fail"), ("0 wx.\n0 wx1\n0 wx.\n1 rx.", "pass")] {
        assert_eq!(
            durability::check(&script(text), SimDuration::ZERO, &Value::Nil).word(),
            expected,
            "{text}"
        );
    }
}
