//! Records the contents with which each part of the release check last passed.
//!
//! A record has a hash for each folder. Unlike a commit's name, that covers uncommitted work and survives a rebase.

use anyhow::Result;
use xshell::{Shell, cmd};

use super::name;
use super::parts::Part;

/// The folder of the records, which are committed.
pub const RECORDS: &str = ".ci/passed";

/// The contents of a part's folders at one time.
pub struct Contents {
    pub part: Part,
    /// Each folder, and its line in a record.
    lines: Vec<(&'static str, String)>,
}

impl Contents {
    pub fn read(sh: &Shell, part: Part) -> Result<Contents> {
        let line = |folder| Ok((folder, format!("{}\t{folder}", hash(sh, folder)?)));
        Ok(Contents { part, lines: part.folders().map(line).collect::<Result<_>>()? })
    }

    pub fn record_pass(&self, sh: &Shell) -> Result<()> {
        let text = String::from_iter(self.lines.iter().map(|(_, line)| format!("{line}\n")));
        Ok(sh.write_file(self.file(), text)?)
    }

    pub fn forget_pass(&self, sh: &Shell) -> Result<()> {
        Ok(sh.remove_path(self.file())?)
    }

    /// Returns the folders that differ from the last pass, or `None` if no pass is recorded.
    pub fn changed(&self, sh: &Shell) -> Option<Vec<&'static str>> {
        let record = sh.read_file(self.file()).ok()?;
        let changed = self.lines.iter().filter(|(_, line)| !record.lines().any(|old| old == line));
        Some(changed.map(|(folder, _)| *folder).collect())
    }

    fn file(&self) -> String {
        format!("{RECORDS}/{}.tsv", name(&self.part))
    }
}

/// Hashes the names and contents of the files that git does not ignore.
fn hash(sh: &Shell, folder: &str) -> Result<String> {
    let git = || cmd!(sh, "git -c safe.directory=*");
    let listed =
        git().args(["ls-files", "-z", "--cached", "--others", "--exclude-standard", folder]).read()?;
    let mut files = Vec::from_iter(listed.split('\0').filter(|file| sh.current_dir().join(file).is_file()));
    files.sort_unstable();
    let names = files.join("\n");
    let hashes = git().args(["hash-object", "--stdin-paths"]).stdin(&names).read()?;
    Ok(git().args(["hash-object", "--stdin"]).stdin(names + &hashes).read()?)
}

#[cfg(test)]
#[path = "../../../../tests/common/skip.rs"]
mod skip;

#[cfg(test)]
mod tests {
    use anyhow::Result;
    use xshell::{Shell, cmd};

    use super::{Contents, Part, skip};

    #[test]
    fn a_part_is_due_exactly_while_its_files_differ_from_its_last_pass() -> Result<()> {
        let work = tempfile::tempdir()?;
        let sh = &Shell::new()?;
        sh.change_dir(work.path());
        if cmd!(sh, "git --version").output().is_err() {
            skip::without("git", "git is not installed");
            return Ok(());
        }
        cmd!(sh, "git init").output()?;
        let changed = || Contents::read(sh, Part::Wheel).expect("git runs").changed(sh);
        sh.write_file(".gitignore", "*.pyc")?;
        sh.write_file("python/a.py", "old")?;
        sh.write_file("python/b.py", "old")?;
        assert_eq!(changed(), None);

        Contents::read(sh, Part::Wheel)?.record_pass(sh)?;
        cmd!(sh, "git add python/a.py").output()?;
        sh.write_file("python/a.pyc", "ignored")?;
        sh.write_file("models/src/lib.rs", "of another part")?;
        assert_eq!(changed(), Some(vec![]));

        sh.write_file("python/a.py", "new")?;
        assert_eq!(changed(), Some(vec!["python"]), "an edit");
        sh.write_file("python/a.py", "old")?;
        assert_eq!(changed(), Some(vec![]));
        sh.remove_path("python/a.py")?;
        assert_eq!(changed(), Some(vec!["python"]), "a removal");
        sh.write_file("python/c.py", "old")?;
        assert_eq!(changed(), Some(vec!["python"]), "a new name");
        Ok(())
    }
}
