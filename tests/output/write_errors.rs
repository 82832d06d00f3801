//! A command that cannot write its files exits with 2: at once if it can know that, and otherwise after its result.

use crate::common::{code, err, folder, out, squall};

const COMPARE: &str = "compare solo/restart --vary run.duration=2s,3s --seeds 2 --metric availability";

#[test]
fn a_target_below_a_file_stops_the_command_before_its_first_run() {
    let file = folder("unwritten").join("in-the-way");
    std::fs::write(&file, "mine").expect("a file");
    let path = file.join("below").display().to_string();
    for command in [
        "run solo/restart --out",
        "run solo/restart --trace",
        "explore solo/restart --out",
        &format!("{COMPARE} --out"),
        &format!("{COMPARE} --markdown"),
        "sweep solo/restart --vary run.duration=2s,3s --maximize availability --out",
        "hunt raft/local-reads --out",
        "shrink raft/local-reads -o",
        "check book/src/histories/inversion.edn --model register --out",
        "export solo/restart --format mermaid --out",
    ] {
        let output = squall(&Vec::from_iter(command.split(' ').chain([&*path])));
        assert_eq!((code(&output), out(&output)), (2, String::new()), "{command}");
        assert!(err(&output).contains("in-the-way"), "{command}: {}", err(&output));
    }
    assert_eq!(std::fs::read_to_string(&file).expect("the file"), "mine");
}

#[cfg(target_os = "linux")]
#[test]
fn a_full_disk_costs_no_result() {
    for (command, option) in [
        ("run solo/restart", "--trace"),
        ("export solo/restart --format mermaid", "--out"),
        (&format!("{COMPARE} --json"), "--markdown"),
    ] {
        let arguments = Vec::from_iter(command.split(' '));
        let (plain, full) = (squall(&arguments), squall(&[&arguments[..], &[option, "/dev/full"]].concat()));
        assert_eq!((code(&full), out(&full)), (2, out(&plain)), "{command}: {}", err(&full));
        assert!(err(&full).lines().last().is_some_and(|line| line.contains("/dev/full")), "{}", err(&full));
    }
}
