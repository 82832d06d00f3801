//! Tests the service through many power losses: `cargo test`.

use notes::Notes;
use squall::testing::check;
use squall_tokio::Tokio;

#[test]
fn no_read_is_taken_back() {
    check::<Tokio<Notes>>("crashes.ron", &[], 30);
}

#[test]
#[should_panic(expected = "linearizable")]
fn a_note_that_shows_before_its_sync_is_found() {
    check::<Tokio<Notes>>("crashes.ron", &["model.Notes.publishes_early=true"], 30);
}
