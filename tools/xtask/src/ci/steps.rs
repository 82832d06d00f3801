//! The steps of the gate and the release check, with their order and their tools.

use anyhow::Result;
use clap::ValueEnum;
use xshell::{Shell, cmd};

use super::tools::Tool;
use super::{benchmarks, examples, features, lints, long_tests, readme};
use crate::platforms::{self, target::Target};
use crate::release::{self, wheel};
use crate::{
    book, browser, cluster, editor, engine, nodes, outside, project, readers, scripts, servers, stored,
};

/// The steps, in the order in which they start when several are ready. Long chains of steps come first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub enum Step {
    /// The player's engine
    Engine,
    /// The README's installation, which is the release build for later steps
    Install,
    /// Formatting of all Rust code
    Fmt,
    /// The README's first commands, in the dev build
    Readme,
    /// The README's test command, in the same build
    Test,
    /// Lints of the workspace and the benchmarks
    Clippy,
    /// Lints and types of the player, the Python code and the test programs, and the player's bundle
    Scripts,
    /// Types of the examples that need only Squall and serde, against the dev build
    Examples,
    /// The Python package's tests and example notebook, from an installed wheel, and an archive
    Wheel,
    /// The long tests, and each golden fingerprint of the first seed, in the release build
    Long,
    /// Code size, instructions and peak memory against their baseline
    Speed,
    /// Stored data of all releases, with a sample of their scenarios, and the last release's command line
    Stored,
    /// Nodes in Python and Go, Redis, and ten stories
    Sample,
    /// A served lesson in Chromium
    Lesson,
    /// The Python package's tests, without the notebook
    Python,
    /// Types and lints for the other targets, and lints of the workflows and the container
    Platforms,
    /// Long simulations with the debug assertions of the engine and the models
    Assertions,
    /// Builds with few features
    Features,
    /// API documentation
    Doc,
    /// Packages, examples, new crates, and a dependency by git
    Outside,
    /// All tests of the player in browsers
    Browser,
    /// The golden fingerprints in the player's engine, and the static site
    Wasm,
    /// The book, built and read in a browser
    Book,
    /// Sweeps over the whole library, with the golden fingerprints of three seeds
    Sweeps,
    /// Reproduction of published results, over many seeds
    Figures,
    /// Predictions against the recordings of real products
    Products,
    /// The step `stored`, with all scenarios
    AllStored,
    /// The test programs of all runtimes
    Nodes,
    /// The scenarios of etcd and Redis, and the SDKs of Antithesis
    Servers,
    /// The tutorial of an application, from its first run to its fixes
    Tutorial,
    /// The claims in the stories of 40 failing runs
    Stories,
    /// Tests of the benchmarks, lints of the async ones, and the answers of the peers
    Bench,
    /// Jobs on a real Slurm that loses a node
    Cluster,
    /// Exports in the parsers of other tools
    Readers,
    /// The library as YAML and JSON, completion and hover, in the language server of editors
    Editor,
}

impl Step {
    /// The steps that must end first if they run, because this one uses their result or their target folder.
    fn needs(self) -> &'static [Step] {
        match self {
            Step::Engine
            | Step::Fmt
            | Step::Readme
            | Step::Scripts
            | Step::Platforms
            | Step::Assertions
            | Step::Features => &[],
            Step::Test => &[Step::Readme],
            Step::Clippy => &[Step::Test],
            Step::Examples => &[Step::Clippy],
            Step::Doc => &[Step::Features],
            Step::Install | Step::Outside => &[Step::Engine],
            Step::Wheel => &[Step::Install],
            // The tests of both builds write to the same folders in `target/tmp`.
            Step::Long => &[Step::Install, Step::Test],
            // All others run the release binary, which maturin moves while it packs the wheel.
            _ => &[Step::Wheel],
        }
    }

    /// Whether this step waits for `other`, directly or through a third.
    pub fn follows(self, other: Step) -> bool {
        self.needs().iter().any(|&need| need == other || need.follows(other))
    }

    /// Whether the steps that follow this one cannot run if it fails.
    pub fn is_build(self) -> bool {
        matches!(self, Step::Engine | Step::Install | Step::Readme)
    }

    pub(super) fn tools(self) -> &'static [Tool] {
        use Tool as T;
        match self {
            Step::Install | Step::Fmt | Step::Readme | Step::Clippy | Step::Examples => &[],
            Step::Assertions | Step::Features | Step::Doc | Step::Sweeps | Step::Figures => &[],
            Step::Engine => &[T::Node, T::Xz, T::WasmCompiler],
            Step::Test | Step::Long => &[
                T::Cc,
                T::Gdb,
                T::Go,
                T::Kill,
                T::Python,
                T::Edn,
                T::Redis,
                T::Postgres,
                T::VirtualTime,
                T::Corpora,
            ],
            Step::Scripts => &[T::Python, T::Go, T::Node, T::PlayerPackages],
            Step::Wheel => &[T::Python, T::Git, T::Xz, T::Kill, T::Wheel],
            Step::Speed => &[T::Valgrind],
            Step::Stored | Step::AllStored => &[T::Python, T::Go],
            Step::Sample => &[T::Cc, T::Python, T::Go, T::Redis],
            Step::Lesson => &[T::Node, T::PlayerPackages, T::Chromium],
            Step::Python | Step::Products => &[T::Python],
            Step::Stories => &[T::Python, T::Redis],
            Step::Platforms => &[T::Python, T::Actionlint],
            Step::Outside => &[T::Git],
            Step::Browser => &[T::Node, T::PlayerPackages, T::Chromium, T::Firefox, T::Python, T::Engine],
            Step::Wasm => &[T::Node, T::Engine],
            Step::Book => &[T::Node, T::PlayerPackages, T::Chromium, T::Mdbook],
            Step::Nodes => &[
                T::Cc,
                T::Python,
                T::Go,
                T::Node,
                T::PlayerPackages,
                T::Ruby,
                T::Java,
                T::Erlang,
                T::Haskell,
                T::Dotnet,
                T::Strace,
                T::Etcd,
            ],
            Step::Servers => &[T::Python, T::Redis, T::Etcd],
            Step::Tutorial => &[T::Python, T::Redis, T::Postgres],
            Step::Bench => &[T::Python, T::Peers],
            Step::Cluster => &[T::Python, T::Kill, T::Slurm],
            Step::Readers => &[T::Python, T::Node, T::PlayerPackages, T::Chromium],
            Step::Editor => &[T::Node],
        }
    }

    pub fn run(self, sh: &Shell) -> Result<()> {
        // With huge pages, the compiler's allocator causes fewer page faults. The README's commands do without, so
        // that their times are a user's.
        if cfg!(target_os = "linux") && !matches!(self, Step::Install | Step::Readme | Step::Test) {
            sh.set_var("MALLOC_CONF", "thp:always,metadata_thp:always");
        }
        let squall = || project::binary(sh, None);
        match self {
            Step::Engine => engine::run(sh),
            Step::Install => readme::install(sh),
            Step::Fmt => lints::formatting(sh),
            Step::Readme => readme::run_first_commands(sh),
            Step::Test => readme::test(sh),
            Step::Clippy => lints::clippy(sh),
            Step::Scripts => {
                scripts::run(sh)?;
                lints::python(sh)?;
                nodes::lint::run(sh)
            }
            Step::Examples => examples::check(sh),
            Step::Wheel => wheel::check(sh),
            Step::Long => long_tests::run(sh),
            Step::Speed => benchmarks::guard(sh, &squall()?),
            Step::Stored => stored::check(sh, &squall()?, true),
            Step::Sample => {
                nodes::run_sample(sh, &squall()?)?;
                servers::run(sh, &squall()?, &servers::Options::redis())?;
                nodes::stories::run(sh, &squall()?, 10)
            }
            Step::Lesson => browser::run(sh, &squall()?, Some("visit.test.js")),
            Step::Python => wheel::check_sources(sh, &squall()?),
            Step::Platforms => {
                release::lint(sh)?;
                platforms::lint(sh, &Target::OTHERS)
            }
            Step::Assertions => long_tests::with_assertions(sh),
            Step::Features => features::check(sh),
            Step::Doc => lints::documentation(sh),
            Step::Outside => outside::run(sh),
            Step::Browser => browser::run(sh, &squall()?, None),
            Step::Wasm => long_tests::with_engine(sh),
            Step::Book => book::site::run(sh, &squall()?),
            Step::Sweeps => long_tests::sweeps(sh),
            Step::Figures => long_tests::figures(sh),
            Step::Products => Ok(cmd!(sh, "python3 -B tools/validation/validate.py check")
                .env("SQUALL", squall()?)
                .run()?),
            Step::AllStored => stored::check(sh, &squall()?, false),
            Step::Nodes => nodes::run(sh, &squall()?, &nodes::Options::quick()),
            Step::Servers => {
                servers::run(sh, &squall()?, &servers::Options::quick())?;
                servers::antithesis::run(sh, &squall()?)
            }
            Step::Tutorial => servers::tutorial::run(sh, &squall()?),
            Step::Stories => nodes::stories::run(sh, &squall()?, 40),
            Step::Bench => benchmarks::check(sh, &squall()?),
            Step::Cluster => cluster::run(sh, &squall()?),
            Step::Readers => readers::run(sh, &squall()?),
            Step::Editor => editor::run(sh, &squall()?),
        }
    }
}

#[cfg(test)]
mod tests {
    use clap::ValueEnum;

    use super::Step;
    use crate::ci::budget::GATE;
    use crate::ci::parts::Part;

    #[test]
    fn a_step_waits_only_for_earlier_ones() {
        let steps = Step::value_variants();
        for (position, step) in steps.iter().enumerate() {
            assert!(steps[position..].iter().all(|later| !step.follows(*later)), "step {position}");
        }
    }

    #[test]
    fn the_gate_or_a_part_runs_each_step() {
        for step in Step::value_variants() {
            let is_in_part = Part::value_variants().iter().any(|part| part.steps().contains(step));
            assert!(is_in_part || GATE.iter().any(|(own, _)| own == step), "nothing runs {step:?}");
        }
    }
}
