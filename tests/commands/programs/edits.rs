//! A kept failure after an edit of its program.

use std::fs;

use super::{COUNTER, Project, has_virtual_time};
use crate::common::{code, err};

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn an_edit_of_a_module_is_no_nondeterminism() {
    if !has_virtual_time() {
        return;
    }
    let project = Project::new("edits", r#". "${0%/*}/handler.sh""#);
    let write = |handler: &str| fs::write(project.0.join("handler.sh"), handler).expect("a file");
    write("exit 1");
    assert_eq!(code(&project.test("--out kept")), 1);
    for (handler, status, expected) in [
        ("echo here >&2; exit 1", 1, "matches the stored one"),
        (r#"reply '"type":"generate_ok","id":7'"#, 1, "because the program has changed"),
        (COUNTER, 0, "no longer fails, in this run and 64 nearby"),
    ] {
        write(handler);
        for run in ["kept", "kept/run.capsule"] {
            let output = project.squall(&format!("replay {run} --bin sh"));
            let said = err(&output);
            assert!(said.contains("handler.sh is not") && !said.contains("node.sh is not"), "{said}");
            assert!(code(&output) == status && said.contains(expected), "{run}: {said}");
        }
    }
}
