//! Tests of the rules for single files and for folders.

use std::path::{Path, PathBuf};
use std::{fs, io};

use tempfile::TempDir;

use crate::{Error, Kind, LEDGER, Reason, Target, folder, update, write_numbered};

const CAPSULE: &str = "// Replay it with: squall replay THIS-FILE\nCapsule(\n    seed: 1,\n)\n";

fn place() -> (TempDir, PathBuf) {
    let dir = TempDir::new().unwrap();
    let file = dir.path().join("file");
    (dir, file)
}

fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap()
}

fn names(dir: &Path) -> Vec<String> {
    crate::ledger::names_in(dir)
}

fn reason<T>(result: Result<T, Error>) -> Reason {
    result.err().expect("a refusal").reason
}

#[test]
fn a_failed_write_leaves_the_old_file_and_nothing_else() {
    let (dir, file) = place();
    let target = Target::check(&file, Kind::Forced).unwrap();
    target.write("old").unwrap();
    let fails = |out: &mut dyn io::Write| {
        out.write_all(&[b'x'; 100_000])?;
        // A kill now would leave these.
        assert!(!cfg!(target_os = "linux") || names(dir.path()).len() <= 2);
        Err(io::ErrorKind::StorageFull.into())
    };
    assert!(target.write_with(fails).is_err() && folder::write_with(dir.path(), "new", fails).is_err());
    assert_eq!((read(&file), names(dir.path())), ("old".into(), vec!["file".into()]));
}

#[test]
fn a_seal_shows_an_edit_in_each_notation_but_not_a_change_of_newlines() {
    for text in ["(\n    seed: 1,\n)\n", "seed: 1\n", "{\n  \"seed\": 1\n}\n", "## seed 1\n"] {
        let (_dir, file) = place();
        Target::check(&file, Kind::Scenario).unwrap().write(text).unwrap();
        let sealed = read(&file);
        fs::write(&file, sealed.replace('\n', "\r\n")).unwrap();
        assert!(Target::check(&file, Kind::Scenario).is_ok(), "{sealed}");
        assert!(matches!(reason(Target::check(&file, Kind::Capsule)), Reason::Foreign), "{sealed}");
        for edited in [sealed.replacen("seed", "speed", 1), format!("{sealed}# mine\n")] {
            fs::write(&file, edited).unwrap();
            assert!(matches!(reason(Target::check(&file, Kind::Scenario)), Reason::Edited), "{sealed}");
        }
    }
}

#[test]
fn an_output_without_a_seal_is_replaced_and_leaves_a_copy() {
    let (dir, file) = place();
    fs::write(&file, CAPSULE).unwrap();
    let target = Target::check(&file, Kind::Capsule).unwrap();
    target.write(&CAPSULE.replace('1', "2")).unwrap();
    assert!(read(&file.with_extension("bak")) == CAPSULE && read(&file).contains("seed: 2"));
    target.write(CAPSULE).unwrap();
    assert_eq!(names(dir.path()), ["file", "file.bak"]);
    fs::write(&file, format!("{CAPSULE}\n{CAPSULE}")).unwrap();
    assert!(matches!(reason(Target::check(&file, Kind::Capsule)), Reason::Foreign), "a file of two runs");
}

#[test]
fn a_file_that_appears_after_the_check_stays() {
    let (_dir, file) = place();
    let target = Target::check(&file, Kind::Trace).unwrap();
    fs::write(&file, "mine").unwrap();
    assert!(matches!(reason(target.write("trace")), Reason::Foreign) && read(&file) == "mine");
}

#[cfg(unix)]
#[test]
fn links_and_permissions_stay_and_a_link_to_an_input_is_that_input() {
    use std::os::unix::fs::{PermissionsExt, symlink};
    let (dir, file) = place();
    let link = dir.path().join("link");
    symlink("file", &link).unwrap();
    let write = || Target::check(&link, Kind::Forced)?.write("text");
    write().unwrap();
    fs::set_permissions(&file, PermissionsExt::from_mode(0o600)).unwrap();
    write().unwrap();
    assert!(link.is_symlink() && file.metadata().unwrap().permissions().mode() & 0o777 == 0o600);
    files::read(&file).unwrap();
    assert!(matches!(reason(write()), Reason::Input));
}

#[test]
fn a_numbered_file_takes_the_first_name_without_another_text() {
    let (dir, _) = place();
    let path = dir.path().join("a.ron");
    let written = ["one", "two", "one", "two"].map(|text| write_numbered(&path, text).unwrap());
    assert_eq!(written, ["a.ron", "a-2.ron", "a.ron", "a-2.ron"].map(|name| dir.path().join(name)));
}

#[test]
fn simultaneous_updates_lose_nothing() {
    let (_dir, file) = place();
    let add = || (0..5).for_each(|_| update(&file, |old| Ok(format!("{old}x"))).unwrap());
    std::thread::scope(|scope| drop([(); 4].map(|()| scope.spawn(add))));
    assert_eq!(read(&file).len(), 20);
}

#[test]
fn a_folder_replaces_and_removes_only_its_own_unedited_files() {
    let (dir, _) = place();
    let (dir, chart) = (
        dir.path(),
        r#"<svg xmlns="http://www.w3.org/2000/svg" width="9" aria-labelledby="a-title a-desc">"#,
    );
    fs::write(dir.join("old.svg"), chart).unwrap();
    folder::write(dir, "old.svg", "new").expect("the chart of an earlier release");
    folder::write(dir, "edited.svg", chart).unwrap();
    fs::write(dir.join("edited.svg"), format!("{chart} mine")).unwrap();
    fs::write(dir.join("copy.svg"), chart).unwrap();
    assert!(matches!(reason(folder::write(dir, "edited.svg", "new")), Reason::Edited));
    assert!(matches!(reason(folder::write(dir, "copy.svg", "new")), Reason::Foreign));
    ["old.svg", "edited.svg", "copy.svg"].iter().try_for_each(|name| folder::remove(dir, name)).unwrap();
    assert_eq!(names(dir), [LEDGER, "copy.svg", "edited.svg", "old.svg.bak"]);
    assert_eq!(read(&dir.join("old.svg.bak")), chart);
    assert!(matches!(reason(Target::check(&dir.join("edited.svg"), Kind::Export)), Reason::OfFolder));
}

#[test]
fn a_folder_of_an_earlier_release_keeps_copies_of_what_changes_or_goes() {
    let (dir, _) = place();
    let dir = dir.path();
    let (table, log) = ("seed,verdict,failed_checks,my notes\n", "0.000001 up, says my note\n");
    fs::create_dir(dir.join("node-logs")).unwrap();
    let old =
        [("runs.csv", table), ("runs.csv.bak", "mine"), ("node-logs/n0.log", log), ("node-logs/n1.log", log)];
    old.iter().for_each(|(name, text)| fs::write(dir.join(name), text).unwrap());
    for _ in 0..2 {
        folder::write_tree(dir, "node-logs", |draft| fs::write(draft.join("n0.log"), log)).unwrap();
        folder::remove(dir, "runs.csv").unwrap();
    }
    assert_eq!(
        names(dir),
        [LEDGER, "node-logs", "node-logs.bak", "node-logs/n0.log", "runs.csv-2.bak", "runs.csv.bak"]
    );
    assert_eq!([table, log], ["runs.csv-2.bak", "node-logs.bak/n1.log"].map(|name| read(&dir.join(name))));
}

#[test]
fn a_tree_keeps_the_files_of_the_user() {
    let (dir, _) = place();
    let dir = dir.path();
    let write = |node: &str| {
        folder::write_tree(dir, "servers", |draft| {
            fs::create_dir_all(draft.join(node).join("empty"))?;
            fs::write(draft.join(node).join("log"), node)
        })
    };
    write("a").unwrap();
    fs::write(dir.join("servers/a/notes"), "mine").unwrap();
    write("b").unwrap();
    assert_eq!(names(dir), [LEDGER, "servers", "servers/a/notes", "servers/b/log"]);
    assert!(!dir.join("servers/a/empty").exists() && dir.join("servers/b/empty").is_dir());
    fs::write(dir.join("servers/b/log"), "edited").unwrap();
    assert!(matches!(reason(write("a")), Reason::Edited) && read(&dir.join("servers/b/log")) == "edited");
}
