//! A kept failure after an edit of its program.

use std::fs;

use super::{COUNTER, Project, has_virtual_time};
use crate::common::{code, err, out};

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
        (COUNTER, 0, "the failure is also gone in 64 runs"),
    ] {
        write(handler);
        for run in ["kept", "kept/run.capsule"] {
            let output = project.squall(&format!("replay {run} --bin sh --allow-programs"));
            let said = err(&output);
            assert!(said.contains("handler.sh is not") && !said.contains("node.sh is not"), "{said}");
            assert!(code(&output) == status && said.contains(expected), "{run}: {said}");
        }
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_fix_that_fails_otherwise_is_not_confirmed() {
    if !has_virtual_time() {
        return;
    }
    let project = Project::new("wrong-fixes", r#". "${0%/*}/handler.sh""#);
    let write = |handler: &str| fs::write(project.0.join("handler.sh"), handler).expect("a file");
    let replay = || project.squall("replay kept --bin sh --allow-programs");
    write(r#"reply '"type":"generate_ok","id":7'"#);
    assert_eq!(code(&project.test("--out kept")), 1);

    let draw = r#": "${draw:=$(od -An -N4 -tu4 /dev/urandom)}"; echo "draw $((draw))." >&2"#;
    write(&format!("{draw}; {COUNTER}"));
    let trace = out(&project.squall("replay kept --bin sh --allow-programs --until 60s"));
    let draws = Vec::from_iter(trace.split("draw ").skip(1).filter_map(|rest| rest.split('.').next()));
    write(&format!("{draw}; case $((draw)) in {}) ;; *) exit 1;; esac; {COUNTER}", draws.join("|")));
    let output = replay();
    assert!(code(&output) == 1 && err(&output).contains("replay nearby-"), "{}", err(&output));

    write(&format!("{COUNTER}; [ $n -lt 2 ] || echo '@squall {{' >&2"));
    let output = replay();
    assert!(code(&output) == 1 && err(&output).contains("program has no verdict"), "{}", err(&output));

    write(COUNTER);
    assert_eq!(code(&project.squall("diagnose kept/run.capsule --bin sh --allow-programs")), 2);
}
