//! The keys that no step has applied. Each gets a note, and a misspelt one is an error.

use indexmap::IndexMap;

use super::{Context, Remarks};
use crate::document::Node;
use crate::error::ImportError;

/// The keys of the specification's schema.
const TOP_KEYS: &str = "version name include services models networks volumes secrets configs";
const SERVICE_KEYS: &str = "annotations attach blkio_config build cap_add cap_drop cgroup cgroup_parent command configs \
    container_name cpu_count cpu_percent cpu_period cpu_quota cpu_rt_period cpu_rt_runtime cpu_shares cpus cpuset \
    credential_spec depends_on deploy develop device_cgroup_rules devices dns dns_opt dns_search domainname entrypoint \
    env_file environment expose extends external_links extra_hosts gpus group_add healthcheck hostname image init ipc \
    isolation label_file labels links logging mac_address mem_limit mem_reservation mem_swappiness memswap_limit models \
    network_mode networks oom_kill_disable oom_score_adj pid pids_limit platform ports post_start pre_stop privileged \
    profiles provider pull_policy pull_refresh_after read_only restart runtime scale secrets security_opt shm_size \
    stdin_open stop_grace_period stop_signal storage_opt sysctls tmpfs tty ulimits use_api_socket user userns_mode uts \
    volumes volumes_from working_dir";

/// The keys of a service whose loss can matter, with the reason.
const REASONS: [(&str, &str); 13] = [
    (
        "ports expose",
        "Nothing is published on this machine. Call a service by its name and its container's port.",
    ),
    ("networks", ONE_NETWORK),
    (
        "network_mode",
        "Each node has its own address, so `localhost` is only that node. Use the services' names.",
    ),
    ("extra_hosts external_links dns dns_opt dns_search", "A node reaches only the other nodes."),
    ("healthcheck", "Squall probes every 250 ms until the first success, and a recipe has its own sign."),
    ("build", "Squall builds no image."),
    ("restart", "A `migrate` runs once, and its failure ends the run."),
    ("volumes_from", "Each node has its own disk."),
    ("tmpfs", "These folders are on the node's disk, so they outlive a restart."),
    ("stop_grace_period stop_signal", "A restart sends SIGTERM, and SIGKILL after `limits.stop`."),
    ("post_start pre_stop", "Hooks do not run. `migrate` and `sidecars` can replace some."),
    ("scale hostname container_name", "The value has a variable."),
    ("working_dir", "A recipe has its own folder, and no other can have a variable."),
];
const ONE_NETWORK: &str = "All nodes share one network.";
const NO_EFFECT: &str = "A node has no such settings.";

/// Each reason with its keys, and each key with its places.
type Leftovers = IndexMap<&'static str, IndexMap<String, Vec<String>>>;

pub(super) fn note(context: &Context<'_>, remarks: &mut Remarks) -> Result<(), ImportError> {
    let mut all = Leftovers::new();
    for layer in context.services.iter().flat_map(|service| &service.layers) {
        for field in layer.node.fields() {
            check_spelling(field, SERVICE_KEYS)?;
            let reason = REASONS.iter().find(|(keys, _)| keys.split(' ').any(|key| key == field.key()));
            collect(field, field.key(), reason.map_or(NO_EFFECT, |(_, reason)| reason), &mut all);
        }
    }
    for field in context.files.members().flat_map(|document| document.node.fields()) {
        check_spelling(field, TOP_KEYS)?;
        match field.key() {
            "services" => {}
            // A bare name only declares the volume.
            "volumes" => {
                for setting in field.fields().flat_map(Node::fields) {
                    collect(setting, &format!("volumes.*.{}", setting.key()), NO_EFFECT, &mut all);
                }
            }
            key @ ("secrets" | "configs") => {
                collect(field, key, "No group gets a file from these.", &mut all)
            }
            "networks" => collect(field, "networks", ONE_NETWORK, &mut all),
            key if key.starts_with("x-") => {
                collect(field, key, "An extension counts only through its anchors.", &mut all)
            }
            key => collect(field, key, NO_EFFECT, &mut all),
        }
    }
    all.sort_by_key(|reason, _| *reason == NO_EFFECT);
    for (reason, keys) in all {
        let keys = Vec::from_iter(keys.iter().map(|(key, places)| format!("`{key}` ({})", joined(places))))
            .join(", ");
        remarks.notes.push(format!("Not applied: {keys}. {reason}"));
    }
    Ok(())
}

/// Adds a value that is not applied at all, or else the parts of it that are not.
fn collect(node: Node<'_>, path: &str, reason: &'static str, all: &mut Leftovers) {
    if !node.has_part(false) {
        return;
    }
    if node.has_part(true) {
        node.fields().for_each(|field| collect(field, &format!("{path}.{}", field.key()), reason, all));
        node.items().for_each(|item| collect(item, path, reason, all));
        return;
    }
    let places = all.entry(reason).or_default().entry(path.into()).or_default();
    if !places.contains(&node.place()) {
        places.push(node.place());
    }
}

/// Names each file once, as in `compose.yaml:3, 12`.
fn joined(places: &[String]) -> String {
    let mut last_file = "";
    let short = places.iter().map(|place| match place.rsplit_once(':') {
        Some((file, line)) if std::mem::replace(&mut last_file, file) == file => line,
        _ => place,
    });
    Vec::from_iter(short).join(", ")
}

/// Any other unknown key may be from a later specification, so it only gets its note.
fn check_spelling(field: Node<'_>, known: &str) -> Result<(), ImportError> {
    let key = field.key();
    let distance = |other: &&str| strsim::damerau_levenshtein(&key.to_lowercase(), other);
    let is_known = key.starts_with("x-") || known.split_whitespace().any(|own| own == key);
    match known.split_whitespace().min_by_key(distance) {
        Some(near) if !is_known && distance(&near) <= 1 + key.len() / 8 => {
            Err(field.error(format!("Compose has no key `{key}`; did you mean `{near}`?")))
        }
        _ => Ok(()),
    }
}
