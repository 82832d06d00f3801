//! The files of `starter/` that an installed Squall needs.

/// The name and the text of the suite of Fly.io's challenges.
pub const GOSSIP_GLOMERS: (&str, &str) = ("gossip-glomers", include_str!("../starter/gossip-glomers.yaml"));

/// The name and the text of the suite of the lab on Raft.
pub const RAFT_LAB: (&str, &str) = ("raft-lab", include_str!("../starter/raft-lab.yaml"));
/// The suites that `--suite` knows by name.
pub const SUITES: [(&str, &str); 2] = [RAFT_LAB, GOSSIP_GLOMERS];

/// A library for nodes, and a node to start from.
#[derive(Clone, Copy, Debug)]
pub struct Starter {
    /// Pairs of a path and its contents.
    pub files: &'static [(&'static str, &'static str)],
    /// The command that builds the node, if it needs one.
    pub build: Option<&'static str>,
    /// The node's program.
    pub bin: &'static str,
}

macro_rules! files {
    ($folder:literal: $($path:literal),*) => {
        &[$(($path, include_str!(concat!("../starter/", $folder, "/", $path)))),*]
    };
}

/// The skeleton of the lab on Raft in each language.
pub const LAB_STARTERS: [(&str, Starter); 2] = [
    (
        "python",
        Starter {
            files: files!("python/lab": "raft.py", "server.py", "store.py"),
            build: None,
            bin: "./raft.py",
        },
    ),
    (
        "go",
        Starter {
            files: &[
                ("go.mod", "module raft\n\ngo 1.19\n"),
                ("raft.go", include_str!("../starter/go/lab/raft.go")),
                ("server.go", include_str!("../starter/go/lab/server.go")),
                ("store.go", include_str!("../starter/go/lab/store.go")),
            ],
            build: Some("go build"),
            bin: "./raft",
        },
    ),
];

/// The starter of each language, which solves `echo`.
pub const STARTERS: [(&str, Starter); 2] = [
    (
        "python",
        Starter { files: files!("python": "echo.py", "kv.py", "node.py"), build: None, bin: "./echo.py" },
    ),
    (
        "go",
        Starter {
            files: files!("go": "go.mod", "echo/main.go", "node/node.go"),
            build: Some("go build -o bin/ ./..."),
            bin: "bin/echo",
        },
    ),
];
