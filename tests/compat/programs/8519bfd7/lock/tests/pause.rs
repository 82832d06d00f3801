//! Tests the lock with workers that pause: `cargo test`.

use lock::Lock;
use squall::testing::check;

#[test]
fn no_addition_is_lost() {
    check::<Lock>("pause.ron", &[], 100);
}

#[test]
#[should_panic(expected = "linearizable")]
fn a_storage_without_fencing_is_found() {
    check::<Lock>("pause.ron", &["model.Lock.unfenced=true"], 20);
}
