//! Follows the book's tutorial of an application, with the fixes as that page prints them.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};

use crate::testbed::Testbed;

const PAGE: &str = "book/src/applications.md";
const HUNT: &str = "hunt shop.yaml --allow-programs --runs 24";
/// The settings that the page on Compose files adds.
const FILLED: &str = r#"--set model.load=load.py --set model.check=test_charges.py
    --set 'model.env={"DATABASE_URL":"postgresql://postgres@db","BROKER_URL":"redis://redis"}'"#;

pub fn run(sh: &Shell, squall: &Path) -> Result<()> {
    let mut work = PathBuf::new();
    let testbed = Testbed::new(sh, squall, |folder| {
        work = folder.into();
        cmd!(sh, "cp -r programs/servers/example/shop/. {folder}").run()?;
        // The testbed's user may have no access to another Python.
        cmd!(sh, "/usr/bin/python3 -m venv {folder}/.venv").run()?;
        let pip = folder.join(".venv/bin/pip");
        Ok(cmd!(sh, "{pip} install --quiet --disable-pip-version-check -r {folder}/requirements.txt")
            .run()?)
    })?;
    testbed.pass("run shop.yaml --allow-programs")?;
    let new = testbed.tool(work.join("squall"), "new app.yaml --from compose.yaml").output()?;
    ensure!(new.status.success(), "{}", String::from_utf8_lossy(&new.stderr));
    testbed.pass(&format!("run app.yaml --allow-programs {FILLED}"))?;

    let found = testbed.json(&format!("{HUNT} --first"))?;
    ensure!(found.to_string().contains("charged twice"), "the hunt must find the double charge: {found:#}");
    ensure!(work.join("shop.capsules").is_file(), "the hunt must keep its failure");

    apply_fixes(sh, &work)?;
    sh.remove_path(work.join("shop.capsules"))?;
    testbed.pass(HUNT)?;
    println!("the tutorial: a hunt finds the double charge, and passes after the fixes");
    Ok(())
}

fn apply_fixes(sh: &Shell, work: &Path) -> Result<()> {
    let page = sh.read_file(PAGE)?;
    // Returns the code that begins with this text.
    let code = |start: &str| {
        let rest = &page[page.find(start).with_context(|| format!("{PAGE} lacks {start}"))?..];
        rest.split('`').next().context("the code has no end")
    };
    let replace = |file: &str, old: &str, new: &str| {
        let text = sh.read_file(work.join(file))?;
        ensure!(text.contains(old), "{file} lacks {old}");
        Ok(sh.write_file(work.join(file), text.replace(old, new))?)
    };
    replace("shop.py", "create table charges (order_id int)", code("create table charges (")?)?;
    replace(
        "shop.py",
        r#"sql("insert into charges values (%s)", order)"#,
        code(r#"sql("insert into charges"#)?,
    )?;
    replace("shop.py", "if __name__", &format!("{}\nif __name__", code("@jobs.task\ndef sweep")?))?;
    replace("shop.yaml", "    env:", &format!("      - {}\n    env:", code("{name: beat")?))
}
