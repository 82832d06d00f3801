//! The register under test: a read may miss a write that has already been acknowledged.

#[test]
#[should_panic(expected = "linearizable")]
fn no_read_is_stale() {
    squall::testing::check::<register::Register>("register.ron", &[], 100);
}
