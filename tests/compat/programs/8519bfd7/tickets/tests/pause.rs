//! Tests a ticket machine that pauses: `cargo test`.

use squall::testing::check;
use tickets::Tickets;

#[test]
fn a_patient_backup_never_takes_over() {
    check::<Tickets>("pause.ron", &["model.Tickets.patience=1s"], 50);
}

#[test]
#[should_panic(expected = "fits no order")]
fn two_machines_give_out_one_number_twice() {
    check::<Tickets>("pause.ron", &["model.Tickets.patience=50ms"], 100);
}
