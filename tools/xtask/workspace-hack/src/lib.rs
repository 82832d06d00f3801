//! Gives the workspace one set of features.
//!
//! Cargo resolves features for the packages that a command selects. If one feature of a shared dependency differs, it
//! compiles that dependency again, and every crate above it. This crate enables all features that differ, and each
//! member has it as a dev-dependency. Users' builds do not see it.

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::process::Command;

    /// Returns a line for each package of the selection, with its features.
    fn resolve(selection: &[&str]) -> BTreeSet<String> {
        let mut cargo = Command::new(env!("CARGO"));
        cargo.args(["tree", "--locked", "--prefix", "none", "--format", "{p} [{f}]"]).args(selection);
        let output = cargo.output().expect("Cargo starts");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let tree = String::from_utf8(output.stdout).expect("text");
        tree.lines()
            .filter(|line| !line.is_empty())
            .map(|line| line.trim_end_matches(" (*)").into())
            .collect()
    }

    #[test]
    #[cfg_attr(not(target_os = "linux"), ignore = "the features are those of Linux")]
    fn every_selection_has_the_features_of_the_workspace() {
        let (workspace, members) = (resolve(&["--workspace"]), resolve(&["--workspace", "--depth", "0"]));
        let name = |line: &str| line.split(' ').next().unwrap_or_default().to_string();
        let tests = members.iter().map(|member| vec!["--package".to_string(), name(member)]);
        // `cargo build`, `cargo run` and `cargo install` resolve no dev-dependencies.
        let build = ["--package", "squall", "--edges", "no-dev"].map(String::from).to_vec();
        let mut differences = String::new();
        for selection in tests.chain([build]) {
            let selection: Vec<&str> = selection.iter().map(String::as_str).collect();
            for line in resolve(&selection).difference(&workspace) {
                let wanted: Vec<_> = workspace.iter().filter(|other| name(other) == name(line)).collect();
                differences +=
                    &format!("\n{}: {line}, but the workspace has {wanted:?}", selection.join(" "));
            }
        }
        assert!(
            differences.is_empty(),
            "enable the missing features in tools/xtask/workspace-hack/Cargo.toml, or for `no-dev` in the root's:{differences}"
        );
    }
}
