//! Identifies the current build. Results can be reused or merged only if the same build produced them.

use std::sync::LazyLock;
use std::{env, fs, process};

use sim_core::env::fingerprint::content_hash;

use crate::format::schema::registry;

/// The version shown to users.
pub const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The version plus a hash of the sources that affect run results (see this crate's `build.rs`).
const SOURCE_ID: &str = concat!(env!("CARGO_PKG_VERSION"), "+", env!("SQUALL_SOURCES"));

/// Returns the build ID stored in run logs and shards.
///
/// The version is not enough, because two builds of one version may differ in a model. A program with custom models is
/// identified by a hash of its executable, because the sources of those models are unknown here. The programs that
/// scenarios start count as a part of the build.
#[must_use]
pub fn build() -> &'static str {
    static OWN: LazyLock<String> = LazyLock::new(|| match env::current_exe().and_then(fs::read) {
        Ok(program) => format!("{SOURCE_ID}.{:016x}", content_hash(&program)),
        // The executable is unreadable, so use the process ID to avoid matching another build.
        Err(_) => format!("{SOURCE_ID}.{}", process::id()),
    });
    let own = if registry::is_extended() { &OWN } else { SOURCE_ID };
    #[cfg(feature = "programs")]
    if let Some(programs) = programs::consent::identity() {
        return programs::message::intern(&format!("{own}.{programs:016x}"));
    }
    own
}

/// Returns whether a stored build ID ends with another hash of programs. Released capsules of programs list no files.
pub(crate) fn has_other_programs(stored: &str) -> bool {
    stored.rsplit('.').next() != build().rsplit('.').next()
}

/// Returns `squall`, or `cargo run --` in a crate with custom models.
#[must_use]
pub fn command_name() -> &'static str {
    if registry::is_extended() { "cargo run --" } else { "squall" }
}

/// Returns the start of printed commands: `squall`, or `cargo run --` in a crate with custom models. The user's consent
/// follows it once a scenario has needed that.
#[must_use]
pub fn program() -> &'static str {
    let name = command_name();
    #[cfg(feature = "programs")]
    if let Some(consent) = programs::consent::Consent::in_use() {
        let bin =
            consent.bin.as_deref().map(|bin| format!(" --bin {}", crate::format::escape::file_argument(bin)));
        let trust = if consent.needs_trust() { " --allow-programs" } else { "" };
        let option = |(name, value): (&String, &String)| {
            let is_plain = programs::secrets::is_plain(name, value);
            let argument = if is_plain { format!("{name}={value}") } else { name.clone() };
            format!(" --env {}", crate::format::escape::quoted(&argument))
        };
        let env: String = consent.env.iter().map(option).collect();
        return programs::message::intern(&format!("{name}{trust}{}{env}", bin.unwrap_or_default()));
    }
    name
}
