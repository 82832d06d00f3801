//! `squall new --crate`: creates a starter crate with a sample protocol, a scenario and a test.
//!
//! The files are copied from `template/`, with the new crate's name substituted.

use std::path::Path;
use std::process::ExitCode;

use scenarios::format::escape::quoted;

use crate::cli::error::{CliError, cli_error};
use crate::out_dir::atomic_write;
use crate::terminal;

/// Template files, as (path in the new crate, contents).
const FILES: &[(&str, &str)] = &[
    ("src/lib.rs", include_str!("../../../template/src/lib.rs")),
    ("src/main.rs", include_str!("../../../template/src/main.rs")),
    ("tests/failover.rs", include_str!("../../../template/tests/failover.rs")),
    ("failover.ron", include_str!("../../../template/failover.ron")),
    (".gitignore", "target/\n"),
];

/// Creates the crate in `folder`, which must be empty or not exist yet.
pub fn new_crate(folder: &Path) -> Result<ExitCode, CliError> {
    let name = folder.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
    let fits = name.starts_with(|c: char| c.is_ascii_lowercase())
        && name.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || matches!(c, '-' | '_'));
    if !fits || ["squall", "serde", "test", "std", "core"].contains(&name.as_str()) {
        return Err(cli_error(format!(
            "\"{name}\" cannot be the name of this crate; use lower-case letters, digits and hyphens, as in my-protocol"
        )));
    }
    if std::fs::read_dir(folder).is_ok_and(|mut files| files.next().is_some()) || folder.is_file() {
        return Err(cli_error(format!("{}: this folder has files; choose another name", folder.display())));
    }
    let library = name.replace('-', "_");
    let write = |path: &str, text: &str| {
        let path = folder.join(path);
        path.parent().map_or(Ok(()), atomic_write::make_dir)?;
        atomic_write::write_atomic(&path, text.as_bytes())
    };
    for (path, text) in FILES {
        write(path, &text.replace("store::Store", &format!("{library}::Store")))?;
    }
    write("Cargo.toml", &manifest(&name))?;
    write("README.md", &readme(&name))?;
    terminal::print(&format!(
        "{name} is a primary-backup store; change it into your protocol. Start with\n  cd {}\n  cargo test\n",
        quoted(&folder.display().to_string())
    ))?;
    Ok(ExitCode::SUCCESS)
}

/// Returns the source of the dependency on squall: the path of this build's sources if they still exist, otherwise the
/// published version.
fn dependency() -> String {
    let sources = Path::new(env!("CARGO_MANIFEST_DIR"));
    if sources.join("Cargo.toml").is_file() {
        format!("path = {:?}", sources.display().to_string())
    } else {
        format!("version = {:?}", env!("CARGO_PKG_VERSION"))
    }
}

fn manifest(name: &str) -> String {
    format!(include_str!("../../../template/manifest.toml"), name = name, source = dependency())
}

fn readme(name: &str) -> String {
    format!(
        "# {name}\n\nA primary-backup store, simulated by Squall.\n\n\
         | command | result |\n|---|---|\n\
         | `cargo test` | runs `failover.ron` with hundreds of seeds; a failure prints how to repeat it |\n\
         | `cargo run -- run failover.ron --out out` | one run, with pictures in `out/report.html` |\n\
         | `cargo run -- explore failover.ron --set model.Store.late_lease=true --seeds 100` | the seeds in which a \
         deliberate bug shows |\n\
         | `cargo run -- explain Store` | the settings of the model |\n\n\
         `src/lib.rs` has the protocol and its settings, `failover.ron` the cluster, the clients, the faults and the \
         checks. To make it your protocol, change these two and the test in `tests/`.\n"
    )
}
