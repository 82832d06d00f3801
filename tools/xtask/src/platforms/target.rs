//! The platforms of a release, and their compilers.

use std::env::consts::{ARCH, OS};

use anyhow::{Result, bail};
use clap::ValueEnum;
use clap::builder::PossibleValue;
use xshell::Shell;

use crate::project;

#[derive(Clone, Copy, PartialEq)]
pub enum Target {
    Linux,
    LinuxArm,
    Mac,
    MacArm,
    Windows,
}

impl Target {
    /// The targets besides that of the gate.
    pub const OTHERS: [Target; 4] = [Target::LinuxArm, Target::Windows, Target::MacArm, Target::Mac];

    pub fn host() -> Result<Target> {
        Ok(match (OS, ARCH) {
            ("linux", "x86_64") => Target::Linux,
            ("linux", "aarch64") => Target::LinuxArm,
            ("macos", "x86_64") => Target::Mac,
            ("macos", "aarch64") => Target::MacArm,
            _ => bail!("this task requires Linux or macOS, on x86-64 or ARM64"),
        })
    }

    pub fn tuple(self) -> &'static str {
        match self {
            Target::Linux => "x86_64-unknown-linux-gnu",
            Target::LinuxArm => "aarch64-unknown-linux-gnu",
            Target::Mac => "x86_64-apple-darwin",
            Target::MacArm => "aarch64-apple-darwin",
            Target::Windows => "x86_64-pc-windows-gnu",
        }
    }

    pub fn is_linux(self) -> bool {
        matches!(self, Target::Linux | Target::LinuxArm)
    }

    pub fn binary(self) -> &'static str {
        if self == Target::Windows { "squall.exe" } else { "squall" }
    }

    /// Returns a shell in which Cargo can compile for this target.
    pub fn shell(self, sh: &Shell) -> Result<Shell> {
        self.shell_with(sh, Vec::new())
    }

    /// Like [`Target::shell`], with flags for the compiler.
    pub fn shell_with(self, sh: &Shell, flags: Vec<String>) -> Result<Shell> {
        let (sh, tuple) = (sh.clone(), self.tuple());
        project::add_target(&sh, tuple)?;
        if !flags.is_empty() {
            // These replace the flags of .cargo/config.toml.
            sh.set_var(
                "CARGO_ENCODED_RUSTFLAGS",
                format!("--cfg\x1ftokio_unstable\x1f{}", flags.join("\x1f")),
            );
        }
        Ok(sh)
    }
}

impl ValueEnum for Target {
    fn value_variants<'a>() -> &'a [Target] {
        &[Target::Linux, Target::LinuxArm, Target::Mac, Target::MacArm, Target::Windows]
    }

    fn to_possible_value(&self) -> Option<PossibleValue> {
        Some(self.tuple().into())
    }
}
