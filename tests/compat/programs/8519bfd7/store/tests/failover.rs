//! Tests the store through many failovers: `cargo test`.

use squall::testing::check;
use store::Store;

#[test]
fn no_read_is_stale() {
    check::<Store>("failover.ron", &[], 100);
}

#[test]
#[should_panic(expected = "linearizable")]
fn a_lease_that_starts_late_is_found() {
    check::<Store>("failover.ron", &["model.Store.late_lease=true"], 100);
}
