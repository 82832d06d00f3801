//! Runs the steps of the book's page on `import` as they are printed.

use std::path::Path;
use std::process::Command;

const PAGE: &str = include_str!("../../book/src/import.md");

/// Returns the script of each block in the numbered steps, and the lines of output that the block shows.
fn steps() -> Vec<(String, Vec<&'static str>)> {
    let (steps, _) = PAGE.split_once("\n## Input").unwrap();
    let blocks = steps.split("```").skip(1).step_by(2).map(|block| block.split_once('\n').unwrap());
    let step = |(language, text): (&str, &'static str)| match text.strip_prefix("$ ") {
        Some(session) if language == "console" => {
            let (command, shown) = session.split_once('\n').unwrap();
            (command.to_owned(), shown.lines().collect())
        }
        _ => (text.to_owned(), Vec::new()),
    };
    blocks.map(step).collect()
}

fn words(line: &str) -> Vec<&str> {
    line.split_whitespace().collect()
}

#[test]
#[ignore = "published figures over many seeds; the release check runs it"]
fn every_step_succeeds_and_prints_what_the_page_shows() {
    let dir = Path::new(env!("CARGO_TARGET_TMPDIR")).join("import-how-to");
    _ = std::fs::remove_dir_all(&dir);
    std::fs::create_dir_all(&dir).unwrap();
    for file in
        std::fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("tools/validation/traces")).unwrap()
    {
        let file = file.unwrap();
        if file.file_type().unwrap().is_file() {
            std::fs::copy(file.path(), dir.join(file.file_name())).unwrap();
        }
    }
    assert!(steps().len() >= 6);
    for (script, shown) in steps() {
        let script = format!("squall() {{ \"$SQUALL\" \"$@\"; }}\n{script}");
        let mut shell = Command::new("sh");
        shell.args(["-ec", &script]).env("SQUALL", env!("CARGO_BIN_EXE_squall")).env("NO_COLOR", "1");
        let output = shell.current_dir(&dir).output().unwrap();
        let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(output.status.success(), "{script}\n{printed}");
        for line in shown {
            assert!(
                printed.lines().any(|own| words(own) == words(line)),
                "{script}\nlacks {line}\n{printed}"
            );
        }
    }
}
