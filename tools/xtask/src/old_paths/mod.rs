//! Lists the documented API of a commit in `tests/compat/paths/COMMIT.txt`, which `outside` compiles against today's crates.

mod modules;
pub mod probes;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use anyhow::{Result, ensure};
use xshell::Shell;

use self::modules::{Modules, Target};
use crate::project;

const LEGEND: &str = "\
# items MODULE NAME…     the public names of a module
# alias PATH MODULE      another path of a module
# members OWNER NAME…    functions and constants of a type, a trait or a module
# struct TYPE FIELD…     public fields; `..` if the struct may have others
# enum TYPE VARIANT…     variants; `..` if the enum may have others
# generic …              a line whose probe has type parameters
";

pub fn run(sh: &Shell, commit: &str) -> Result<()> {
    let file = format!("tests/compat/paths/{commit}.txt");
    // An older list may promise hidden paths, which a new one would leave out.
    ensure!(!sh.path_exists(&file), "{file} exists, and a released list does not change");
    let temporary = tempfile::tempdir()?;
    project::export_commit(sh, commit, temporary.path())?;
    let mut libraries = project::libraries(sh, temporary.path())?;
    libraries.retain(|library| library.is_published);
    let lines = list(&Modules::parse(&libraries)?);
    let header = format!("# Written by `cargo xtask old-paths {commit}`. Do not edit.\n{LEGEND}");
    sh.write_file(&file, header + &lines.join("\n") + "\n")?;
    println!("{file}: {} lines", lines.len());
    Ok(())
}

/// Walks the public modules from the crates' roots, and returns the lines of the list.
fn list(modules: &Modules) -> Vec<String> {
    let mut lines = Vec::new();
    // The public path of each definition. Its own path wins over that of a re-export.
    let mut public_paths: BTreeMap<String, String> = BTreeMap::new();
    let mut queue: VecDeque<(String, String)> =
        modules.roots().map(|root| (root.clone(), root.clone())).collect();
    while let Some((path, module)) = queue.pop_front() {
        let mut items = BTreeSet::new();
        for (name, targets) in modules.public_names(&module) {
            let inner = format!("{path}::{name}");
            let is_also_module = targets.iter().any(|target| matches!(target, Target::Module(_)));
            for target in targets {
                match target {
                    Target::Module(own) if own != inner && modules.is_public(&own) => {
                        lines.push(format!("alias {inner} {own}"));
                    }
                    Target::Module(own) => queue.push_back((inner.clone(), own)),
                    // A `use` of this name would also succeed by importing the module.
                    Target::Item(_) if is_also_module => lines.push(format!("generic members {path} {name}")),
                    Target::Item(own) => {
                        items.insert(name.as_str());
                        if own == inner || !public_paths.contains_key(&own) {
                            public_paths.insert(own, inner.clone());
                        }
                    }
                }
            }
        }
        lines.push(["items", &path].into_iter().chain(items).collect::<Vec<_>>().join(" "));
    }
    for ((owner, kind), names) in modules.details() {
        if let Some(path) = public_paths.get(&owner) {
            lines.push(format!("{kind} {path} {}", names.join(" ")).trim_end().into());
        }
    }
    lines.sort_by_key(|line| line.trim_start_matches("generic ").split(' ').nth(1).map(String::from));
    lines
}
