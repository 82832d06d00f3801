//! Each command that opens stored data says once which settings it has dropped.

use crate::common::{code, err, out, squall};

/// An earlier release's hunt gave its `Restart` a duration.
const CAPSULE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/bugs/tests/failures/unsynced.capsule");

#[test]
fn a_command_names_a_dropped_setting_once() {
    for line in [
        "run",
        "replay --until 1ms",
        "explore --seeds 1",
        "sweep --vary heartbeat=50ms,60ms --seeds 1 --metric messages",
        "export --format csv",
        "show --format yaml",
        "lint",
    ] {
        let mut arguments: Vec<&str> = line.split(' ').collect();
        arguments.insert(1, CAPSULE);
        let output = squall(&arguments);
        assert!(code(&output) < 2, "{line}: {}", err(&output));
        assert_eq!(err(&output).matches("dropped faults[1].duration").count(), 1, "{line}: {}", err(&output));
        assert!(!out(&output).contains("boots at once"), "{line}");
    }
}
