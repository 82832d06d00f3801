//! The names of the containers that help an application.

/// Returns whether a container's name is that of a usual helper, such as `cloud-sql-proxy`.
pub(crate) fn is_sidecar(name: &str) -> bool {
    let words = [
        "proxy",
        "sidecar",
        "envoy",
        "agent",
        "exporter",
        "collector",
        "fluent",
        "vault",
        "daprd",
        "reloader",
        "pgbouncer",
    ];
    words.iter().any(|word| name.contains(word))
}
