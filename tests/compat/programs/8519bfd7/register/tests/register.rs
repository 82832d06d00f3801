//! Tests of the register, in which a read may miss an acknowledged write.

#[test]
#[should_panic(expected = "linearizable")]
fn no_read_is_stale() {
    squall::testing::check::<register::Register>("register.ron", &[], 100);
}
