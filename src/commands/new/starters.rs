//! The two crates that `squall new --crate` can write. Their files are in `src/templates/`.

pub struct Starter {
    /// Pairs of a path in the new crate and its contents.
    pub files: &'static [(&'static str, &'static str)],
    /// The path of the model in those files, from the name of their example.
    pub model: (&'static str, &'static str),
    /// The manifest's lines for crates from the registry.
    pub dependencies: &'static str,
    pub is_async: bool,
    pub summary: &'static str,
    /// The README, after its title.
    pub readme: &'static str,
}

macro_rules! template {
    ($folder:literal: $($path:literal),*; $($other:expr),*) => {
        &[$(($path, include_str!(concat!("../../templates/", $folder, $path))),)* $($other),*]
    };
}

pub const PROTOCOL: Starter = Starter {
    files: template!("": "src/lib.rs", "src/main.rs", "tests/failover.rs", "failover.ron";),
    model: ("store", "Store"),
    dependencies: "",
    is_async: false,
    summary: "a primary-backup store; change it into your protocol",
    readme: "A primary-backup store, simulated by Squall.\n\n\
         | command | result |\n|---|---|\n\
         | `cargo test` | runs `failover.ron` with hundreds of seeds; a failure prints how to repeat it |\n\
         | `cargo run -- run failover.ron --out out` | one run, with pictures in `out/report.html` |\n\
         | `cargo run -- explore failover.ron --set model.Store.late_lease=true --seeds 100` | the seeds in which a \
         deliberate bug shows |\n\
         | `cargo run -- explain Store` | the settings of the model |\n\n\
         `src/lib.rs` has the protocol and its settings, `failover.ron` the cluster, the clients, the faults and the \
         checks. To make it your protocol, change these two and the test in `tests/`.\n",
};

pub const SERVICE: Starter = Starter {
    files: template!(
        "async/": "src/lib.rs", "src/main.rs", "src/service.rs", "tests/crashes.rs", "crashes.ron";
        (".cargo/config.toml", include_str!("../../templates/async/cargo-config.toml"))
    ),
    model: ("notes", "Notes"),
    dependencies: r#"axum = { version = "0.8", default-features = false, features = ["http1", "tokio"] }
hyper-util = { version = "0.1", features = ["client-legacy", "http1", "tokio"] }
tokio = { version = "1", features = ["io-util", "macros", "rt", "sync", "time"] }
tracing = "0.1"
"#,
    is_async: true,
    summary: "a service on axum that stores notes; change it into your service",
    readme: "A service on axum and tokio, simulated by Squall.\n\n\
         | command | result |\n|---|---|\n\
         | `cargo test` | runs `crashes.ron` with many seeds; a failure prints how to repeat it |\n\
         | `cargo run -- run crashes.ron --out out` | one run, with pictures in `out/report.html` |\n\
         | `cargo run -- replay crashes.ron --seed 1` | the events of a run, with the output of `tracing` |\n\
         | `cargo run -- explore crashes.ron --set model.Notes.publishes_early=true --seeds 100` | the seeds in which \
         a deliberate bug shows |\n\n\
         `src/service.rs` is the service. `src/lib.rs` starts it on a node, and turns the clients' operations into HTTP. \
         `crashes.ron` has the cluster, the clients, the faults and the checks. Run Cargo in this folder, so that it reads \
         `.cargo/config.toml`.\n",
};
