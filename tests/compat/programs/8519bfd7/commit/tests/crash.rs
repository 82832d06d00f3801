//! Tests two-phase commit through many crashes: `cargo test`.

use commit::Commit;
use squall::testing::check;

#[test]
fn no_transaction_commits_in_part() {
    check::<Commit>("crash.ron", &[], 100);
}

#[test]
#[should_panic(expected = "atomicity")]
fn an_early_announcement_is_found() {
    check::<Commit>("crash.ron", &["model.Commit.early_announcement=true"], 100);
}

#[test]
#[should_panic(expected = "the last participant knew")]
fn a_participant_waits_for_a_coordinator_that_is_down() {
    check::<Commit>("crash.ron", &["checks[1].Decided.within=150ms"], 20);
}
