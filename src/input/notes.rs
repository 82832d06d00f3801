//! Prints the notes of loaded scenarios on standard error. A command may load a scenario often, so each appears once.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use scenarios::format::validated::ValidScenario;

static PRINTED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

pub fn print_once(note: &str) {
    if PRINTED.lock().unwrap_or_else(PoisonError::into_inner).insert(note.into()) {
        say!("squall: {note}");
    }
}

/// Names the settings that loading has dropped.
pub fn print_dropped<'a>(scenarios: impl IntoIterator<Item = &'a ValidScenario>) {
    for dropped in scenarios.into_iter().flat_map(|loaded| &loaded.dropped) {
        print_once(&dropped.note());
    }
}
