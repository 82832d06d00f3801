//! The parts of the release check, with their steps and their folders.

use clap::ValueEnum;

use super::steps::Step;

/// Each part fits in half an hour on two slow cores, with its builds.
#[derive(Clone, Copy, Debug, PartialEq, ValueEnum)]
pub enum Part {
    /// The player's engine, its fingerprints, and all browser tests
    Page,
    /// The wheel and the archive, the notebook, and the built book
    Wheel,
    /// Squall from packages and from git, with the examples and new crates
    Packages,
    /// Other targets, few features, API documentation, the workflows and the container's recipe
    Platforms,
    /// Nodes of all runtimes, etcd and Redis, Antithesis' SDKs, the tutorial of an application, and stories
    Programs,
    /// Whole sweeps of the library, three golden seeds, published figures, real products, and all released scenarios
    Evidence,
    /// Long simulations with debug assertions, and the long unit tests
    Assertions,
    /// Slurm, the readers of exports, editors, and the benchmarks
    Tools,
}

impl Part {
    pub fn steps(self) -> &'static [Step] {
        match self {
            Part::Page => &[Step::Engine, Step::Install, Step::Browser, Step::Wasm],
            Part::Wheel => &[Step::Engine, Step::Install, Step::Wheel, Step::Book],
            Part::Packages => &[Step::Engine, Step::Outside],
            Part::Platforms => &[Step::Platforms, Step::Features, Step::Doc],
            Part::Programs => &[Step::Install, Step::Nodes, Step::Servers, Step::Tutorial, Step::Stories],
            Part::Evidence => &[Step::Install, Step::Sweeps, Step::Figures, Step::Products, Step::AllStored],
            Part::Assertions => &[Step::Assertions],
            Part::Tools => &[Step::Install, Step::Bench, Step::Cluster, Step::Readers, Step::Editor],
        }
    }

    /// The folders and files in which a change is likely to break this part, and not the gate.
    pub fn folders(self) -> impl Iterator<Item = &'static str> {
        let folders = match self {
            Part::Page => {
                "Cargo.lock Cargo.toml book/src/lessons checks models/src reports/player reports/src
                scenarios/library scenarios/src sim-core/src src/commands/play tests/wasm.rs
                tools/xtask/src/browser.rs tools/xtask/src/engine.rs"
            }
            Part::Wheel => {
                "book/book.toml book/src/SUMMARY.md pyproject.toml python reports/player/tools
                tools/devtools/src/book tools/xtask/src/book tools/xtask/src/release"
            }
            Part::Packages => {
                "Cargo.lock Cargo.toml examples models/src/interface reports/player/Cargo.toml scenarios/src
                sim-core/src squall-tokio src/commands/new src/lib.rs src/templates src/testing.rs
                tools/xtask/src/outside"
            }
            Part::Platforms => {
                ".github Cargo.lock Cargo.toml checks/squall-checks/src models/Cargo.toml models/src programs
                reports/Cargo.toml reports/src scenarios/Cargo.toml scenarios/import/src scenarios/src
                sim-core/output sim-core/src squall-tokio src tests/few_features.rs tools/container
                tools/xtask/src/ci/features.rs tools/xtask/src/platforms"
            }
            Part::Programs => {
                "book/src/applications.md programs scenarios/import/src/compose scenarios/library/server
                scenarios/src/explain scenarios/src/search sim-core/disk
                sim-core/transport src/commands/test tests/stories tools/xtask/antithesis
                tools/xtask/src/nodes tools/xtask/src/servers tools/xtask/src/testbed"
            }
            Part::Evidence => {
                "book/src/accuracy.md book/src/guide/rust.md checks/squall-checks/src models/src scenarios/library scenarios/src
                sim-core/src tests/corrected.tsv tests/figures tests/golden tests/manual tests/stored
                tests/sweeps tools/devtools tools/validation tools/xtask/src/stored"
            }
            Part::Assertions => {
                "checks/squall-checks/src/stats models/src scenarios/library scenarios/src sim-core/src"
            }
            Part::Tools => {
                "scenarios/src/conversion scenarios/src/exports scenarios/src/format scenarios/src/shards
                squall-tokio src/commands/cluster tools/bench tools/xtask/scripts
                tools/xtask/src/ci/benchmarks.rs tools/xtask/src/cluster.rs tools/xtask/src/editor.rs
                tools/xtask/src/readers.rs"
            }
        };
        folders.split_whitespace()
    }
}

#[cfg(test)]
mod tests {
    use clap::ValueEnum;

    use super::{Part, Step};
    use crate::ci::names;
    use crate::project::root;

    #[test]
    fn the_folders_exist() {
        for folder in Part::value_variants().iter().flat_map(|part| part.folders()) {
            assert!(root().join(folder).exists(), "{folder} is gone");
        }
    }

    #[test]
    fn a_part_builds_the_binary_that_it_runs() {
        for part in Part::value_variants() {
            let runs_binary = part.steps().iter().any(|step| step.follows(Step::Install));
            assert_eq!(part.steps().contains(&Step::Install), runs_binary, "{part:?}");
        }
    }

    #[test]
    fn the_scheduled_workflow_runs_every_part() {
        let workflow = std::fs::read_to_string(root().join(".github/workflows/release-check.yml"));
        let matrix = format!("part: [{}]", names(Part::value_variants(), ", "));
        assert!(workflow.expect("the workflow").contains(&matrix), "the workflow lacks `{matrix}`");
    }
}
