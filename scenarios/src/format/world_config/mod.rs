//! Validates a whole scenario: the constraints between its model, cluster, network, clients, faults and checks.
//!
//! Errors use the field paths of the scenario file.

mod validate_names;

use std::collections::BTreeMap;

use checks::metric::{self, declaration};
use models::interface::Delays;
use models::interface::progress::Promise;
use sim_core::clients::ClientConfig;
use sim_core::clients::workload::OperationKind;
use sim_core::env::cpu::Overflow;
use sim_core::faults::target::Names;
use sim_core::faults::{Fault, Trigger};
use sim_core::policy::backoff::Backoff;
use sim_core::policy::{Guard, Layer};
use sim_core::types::config_error::InvalidSetting;
use sim_core::{Bytes, ConfigError, Distribution, LinkConfig, Load, SimDuration};

use crate::format::schema::load::has_entry_points;
use crate::format::schema::{AnyModel, CheckSpec, Expect, Scenario};
use crate::format::{limits, mixed_versions};

/// Maximum number of nodes, and also of clients, in a scenario.
pub(crate) const PEERS_MAX: u64 = 20_000_000;

/// Checks that the parts of a scenario are consistent with each other.
pub(crate) fn validate(scenario: &Scenario) -> Result<(), InvalidSetting> {
    validate_sizes(scenario)?;
    validate_prices(scenario)?;
    let model = scenario.model.get();
    validate_model(scenario, model)?;
    mixed_versions::validate(scenario)?;
    validate_clients(scenario)?;
    model.validate_clients(&scenario.cluster.machines(), &scenario.clients)?;
    validate_triggers(scenario)?;
    validate_first_faults(scenario)?;
    validate_run(scenario)?;
    let lacks_invariants = !scenario.checks.is_empty() && !scenario.checks.contains(&CheckSpec::Invariants);
    if lacks_invariants && model.capabilities().requires_invariants {
        fail(
            "checks",
            "without `Invariants`, the test's invariants would not run; add checks with `checks+=`",
        )?;
    }
    validate_checks(scenario)
}

fn fail(path: impl Into<String>, message: impl Into<String>) -> Result<(), ConfigError> {
    Err(ConfigError { path: path.into(), message: message.into() })
}

/// Checks the node and client counts. Runs first, before anything is allocated for them.
fn validate_sizes(scenario: &Scenario) -> Result<(), ConfigError> {
    let nodes = u64::from(scenario.cluster.nodes);
    if nodes == 0 {
        return fail("cluster.nodes", "a cluster requires at least one node: add `nodes: …`");
    }
    if nodes > PEERS_MAX {
        return fail("cluster.nodes", format!("at most {PEERS_MAX} nodes, found {nodes}"));
    }
    let mut clients = 0;
    for (i, group) in scenario.clients.iter().enumerate() {
        clients += u64::from(group.count);
        if clients > PEERS_MAX {
            return fail(format!("clients[{i}].count"), format!("at most {PEERS_MAX} clients in total"));
        }
    }
    Ok(())
}

fn validate_prices(scenario: &Scenario) -> Result<(), ConfigError> {
    let checked = scenario.cluster.prices.unwrap_or_default().check();
    checked.map_err(|error| error.within("cluster.prices"))
}

/// Checks the model's settings against the rest of the scenario.
fn validate_model(scenario: &Scenario, model: &dyn AnyModel) -> Result<(), InvalidSetting> {
    let (machines, facts) = (scenario.cluster.machines(), model.constants());
    let of_model = |error: ConfigError| {
        let is_of_cluster = error.path.starts_with("cluster.");
        if is_of_cluster { error } else { error.within(&format!("model.{}", facts.name)) }
    };
    model.check_settings(&machines).map_err(of_model)?;
    validate_memory(scenario, model.memory(&machines))?;
    let network = scenario.network.config();
    model.validate_network(&network).map_err(|refusal| {
        let names = network.topology.iter().flat_map(|topology| topology.zone_names()).collect();
        InvalidSetting { error: of_model(refusal), names }
    })?;
    let world = scenario.world_config(model.runnable().erased_groups(&machines), 0);
    world.validate().map_err(|error| {
        let path = file_path(&error.path);
        let names = world.names();
        let mut known = names.nodes;
        known.extend(names.places);
        known.extend(names.groups);
        if let Some(topology) = &scenario.network.topology {
            known.extend(topology.regions.keys().cloned());
        }
        InvalidSetting { error: ConfigError { path, ..error }, names: known }
    })?;
    validate_machine_faults(scenario)?;
    validate_runtime(scenario, &|| world.names().nodes)?;
    validate_message_kinds(scenario, facts.message_kinds)?;
    validate_changes(scenario, || world.names(), facts.message_kinds)?;
    validate_levels(scenario, model)?;
    // Validate names against the vocabulary of the node type, which is what the engine uses.
    let mut known = facts.words.into_iter().flatten();
    known.try_for_each(|known| validate_names::validate(scenario, &known))
}

fn validate_runtime(scenario: &Scenario, nodes: &dyn Fn() -> Vec<String>) -> Result<(), InvalidSetting> {
    let settings = &scenario.runtime;
    if settings.is_default() {
        return Ok(());
    }
    let (names, mut delays) = (nodes(), settings.delays.iter().flatten().enumerate());
    let checked = if scenario.model.runtime().is_none() {
        fail("runtime", format!("{} has no async nodes; remove `runtime`", scenario.model.name()))
    } else if settings.poll_timeout < SimDuration::secs(1) {
        fail("runtime.poll_timeout", "the minimum is 1s")
    } else if settings.delays.is_some() && settings.max_delay > SimDuration::ZERO {
        fail("runtime.max_delay", "`delays` lists all delays; remove one of the two settings")
    } else if let Some((index, delay)) = delays.find(|(_, delay)| !names.contains(&delay.node)) {
        fail(format!("runtime.delays[{index}].node"), format!("there is no node \"{}\"", delay.node))
    } else {
        Ok(())
    };
    checked.map_err(|error| InvalidSetting { error, names })
}

fn validate_machine_faults(scenario: &Scenario) -> Result<(), InvalidSetting> {
    let faults = scenario.faults.iter().map(|line| &line.fault).enumerate();
    faults.filter(|(_, fault)| fault.needs_machine()).try_for_each(|(index, fault)| {
        let checked = match scenario.model.external() {
            Some(model) => model.check_machine_fault(fault),
            None if matches!(fault, Fault::Reset { .. }) && scenario.model.runtime().is_some() => Ok(()),
            None => Err(models::interface::external::needs_servers(fault)),
        };
        let path = format!("faults[{index}].fault");
        checked.map_err(|message| ConfigError { path, message }.into())
    })
}

/// Checks that the nodes' estimated memory, `needed`, fits the run's memory limit.
fn validate_memory(scenario: &Scenario, needed: u64) -> Result<(), ConfigError> {
    let limit = limits::of(scenario).memory;
    if needed <= limit {
        return Ok(());
    }
    let message = format!(
        "{} nodes of this model take about {}, more than the limit of {}; use fewer nodes, or raise run.limits.memory",
        scenario.cluster.nodes,
        rounded(needed),
        rounded(limit),
    );
    fail("cluster.nodes", message)
}

/// Rounds a size down to a whole number of its largest decimal unit.
fn rounded(bytes: u64) -> Bytes {
    let unit = 1000_u64.pow(bytes.max(1).ilog10() / 3);
    Bytes(bytes / unit * unit)
}

/// Checks that the message kinds named in links and partitions are kinds that the model sends.
fn validate_message_kinds(scenario: &Scenario, sent: &[&str]) -> Result<(), InvalidSetting> {
    let known = || ["request", "reply"].iter().chain(sent).map(|kind| (*kind).to_string());
    let mut links = vec![("network.link".to_string(), &scenario.network.link)];
    if let Some(topology) = &scenario.network.topology {
        let item = [
            ("within_zone", Some(&topology.within_zone)),
            ("within_region", topology.within_region.as_ref()),
            ("between_regions", Some(&topology.between_regions)),
        ];
        let item =
            item.into_iter().filter_map(|(name, link)| Some((format!("network.topology.{name}"), link?)));
        links.extend(item);
    }
    let of_links = links.into_iter().flat_map(|(path, link)| {
        let kinds = link.latency_by_kind.iter().enumerate();
        kinds.map(move |(i, (kind, _))| (format!("{path}.latency_by_kind[{i}]"), kind))
    });
    let of_partitions = scenario.faults.iter().enumerate().filter_map(|(i, line)| match &line.fault {
        Fault::Partition { message_kind, .. } => {
            Some((format!("faults[{i}].fault.Partition.message_kind"), message_kind.as_ref()?))
        }
        _ => None,
    });
    for (path, kind) in of_links.chain(of_partitions) {
        if !known().any(|item| item == *kind || item == sim_core::types::vocabulary::ANY_KIND) {
            let error = ConfigError { path, message: format!("this model sends no \"{kind}\" messages") };
            return Err(InvalidSetting { error, names: known().collect() });
        }
    }
    Ok(())
}

/// Checks that fault IDs are unique and that `interventions` refer to things that exist.
fn validate_changes(
    scenario: &Scenario,
    names: impl FnOnce() -> Names,
    sent: &[&str],
) -> Result<(), InvalidSetting> {
    let ids = scenario.fault_ids();
    let mut indexes = BTreeMap::new();
    for (index, id) in ids.iter().enumerate() {
        if let Some(other) = indexes.insert(id, index) {
            let message = format!("faults[{other}] also has the id {id}; use another number");
            let error = ConfigError { path: format!("faults[{index}].id"), message };
            return Err(InvalidSetting::from(error));
        }
    }
    // A large cluster has many names, so list them only if they are needed.
    if scenario.interventions.is_empty() {
        return Ok(());
    }
    let names = names();
    for (index, change) in scenario.interventions.iter().enumerate() {
        change
            .validate(&names, sent, &ids)
            .map_err(|invalid| invalid.within(&format!("interventions[{index}]")))?;
    }
    Ok(())
}

/// Checks that the model supports the consistency levels that clients request.
fn validate_levels(scenario: &Scenario, model: &dyn AnyModel) -> Result<(), InvalidSetting> {
    let machines = scenario.cluster.machines();
    for (i, group) in scenario.clients.iter().enumerate().filter(|(_, group)| !group.consistency.is_empty()) {
        let known = if model.constants().levels {
            group.consistency.all().try_for_each(|level| model.validate_level(&machines, level))
        } else {
            Err("this model does not support consistency levels; remove `consistency`".to_string())
        };
        known.map_err(|message| {
            let error = ConfigError { path: format!("clients[{i}].consistency"), message };
            InvalidSetting::from(error)
        })?;
    }
    Ok(())
}

/// Translates a field path in the engine's configuration to its path in the scenario file.
fn file_path(path: &str) -> String {
    match path.split_once('.') {
        _ if path == "groups" => "cluster".into(),
        _ if path.starts_with("schedule") => "run".into(),
        Some((group, field)) if group.starts_with("groups[") => format!("cluster.{field}"),
        _ => path.to_string(),
    }
}

/// Maximum arrival rate of one client, per second.
const RATE_MAX: f64 = 1e8;

/// Returns true if `gap` is below the minimum interval of 10 ns.
fn too_often(gap: SimDuration) -> bool {
    gap < SimDuration::ns(10)
}

fn validate_clients(scenario: &Scenario) -> Result<(), ConfigError> {
    for (i, group) in scenario.clients.iter().enumerate() {
        let is_too_fast = match &group.load {
            Load::Open { rate, .. } => too_often(rate.interval()),
            Load::Curve { points, .. } => points.iter().any(|(_, rate)| *rate > RATE_MAX),
            _ => false,
        };
        if is_too_fast {
            return fail(format!("clients[{i}].load.rate"), "at most 100000000/s per client");
        }
        if loops_in_zero_time(scenario, group) {
            let message = "no step takes any time (no latency, no service time), so simulated time would not advance; \
                           use a think time or a latency above 0";
            return fail(format!("clients[{i}].load.think"), message);
        }
        if rejects_in_zero_time(group) {
            let message = "a rejected operation takes no time, so the client would start the next one at the same \
                           instant, forever; use a think time above 0";
            return fail(format!("clients[{i}].load.think"), message);
        }
        group
            .failures
            .validate_for_group(group)
            .map_err(|error| error.within(&format!("clients[{i}].failures")))?;
        if let Some(stop) = group.stop
            && stop < group.start
        {
            return fail(format!("clients[{i}].stop"), format!("`stop` is before `start` ({})", group.start));
        }
    }
    Ok(())
}

/// Returns true if a closed-loop client would certainly loop without simulated time advancing. Other such loops are
/// caught by the run's limits.
fn loops_in_zero_time(scenario: &Scenario, group: &ClientConfig) -> bool {
    let zero = |distribution: &Distribution| distribution.mean() == Some(SimDuration::ZERO);
    if group.count == 0 || !matches!(&group.load, Load::Closed { think } if zero(think)) {
        return false;
    }
    // Time still advances if any message kind has latency, or any link has a bandwidth limit.
    let is_instant = |link: &LinkConfig| {
        zero(&link.latency)
            && link.latency_by_kind.iter().all(|(kind, _)| zero(link.latency_of(kind)))
            && link.bandwidth.is_none()
    };
    let is_network_instant = match &scenario.network.topology {
        Some(topology) => {
            [&topology.within_zone, &topology.between_regions]
                .into_iter()
                .chain(&topology.within_region)
                .all(is_instant)
                && topology.rtt.is_empty()
                && topology.one_way.is_empty()
        }
        None => is_instant(&scenario.network.link),
    };
    if !is_network_instant {
        return false;
    }
    let waits = group.retry.attempts > 1 && group.retry.backoff != Backoff::None
        || group.policies.iter().any(Layer::is_retry);
    let processor = &scenario.cluster.processor;
    if !zero(&processor.request) {
        // Processing takes time, so only immediate rejections by a full inbox can cause a loop.
        let capacity =
            |inbox| (u64::from(inbox) + u64::from(processor.workers)) * u64::from(scenario.cluster.nodes);
        let is_full = processor.inbox.is_some_and(|inbox: u32| u64::from(group.count) > capacity(inbox));
        return is_full && processor.overflow == Overflow::Reject && !waits;
    }
    let writes = |group: &ClientConfig| {
        group.workload.operations.iter().any(|(ask, weight)| *ask == OperationKind::Write && *weight > 0.0)
    };
    !scenario.model.get().time_passes(&Delays {
        syncs: scenario.cluster.disk.sync.mean() != Some(SimDuration::ZERO),
        waits,
        writes: scenario.clients.iter().all(writes),
    })
}

/// Returns true if a closed-loop client has no think time and a policy that can reject operations instantly.
fn rejects_in_zero_time(group: &ClientConfig) -> bool {
    let zero = |think: &Distribution| think.mean() == Some(SimDuration::ZERO);
    let layer = |layer: &Layer| {
        matches!(
            layer,
            Layer::Breaker(_)
                | Layer::Throttle(_)
                | Layer::Concurrency(_)
                | Layer::TokenBucket(_)
                | Layer::LeakyBucket(_)
        )
    };
    let guard = |guard: &Guard| matches!(guard, Guard::Breaker(_) | Guard::Throttle(_) | Guard::RateLimit(_));
    matches!(&group.load, Load::Closed { think } if zero(think))
        && (group.policies.iter().any(layer) || group.retry.guards.iter().any(guard))
}

fn validate_triggers(scenario: &Scenario) -> Result<(), ConfigError> {
    for (i, line) in scenario.faults.iter().enumerate() {
        let path = |field: &str| format!("faults[{i}].when.{field}");
        match &line.when {
            Trigger::Randomly { rate, .. } if too_often(rate.interval()) => {
                return fail(path("rate"), "at most 100000000/s");
            }
            Trigger::Every { gap, .. } if gap.mean().is_some_and(too_often) => {
                return fail(path("gap"), "at least 10ns on average");
            }
            Trigger::Chance { step, .. } if too_often(*step) => return fail(path("step"), "at least 10ns"),
            Trigger::At(at) if *at > scenario.run.duration => {
                let message = format!(
                    "{at} is after run.duration ({}); faults must begin before it",
                    scenario.run.duration
                );
                return fail(path("At"), message);
            }
            _ => {}
        }
    }
    Ok(())
}

/// Checks the faults of a model that allows none at first. The triggers that have a `from` wait by themselves.
fn validate_first_faults(scenario: &Scenario) -> Result<(), ConfigError> {
    let Some((setting, from)) = scenario.model.faults_from() else { return Ok(()) };
    if scenario.run.duration <= from {
        return fail("run.duration", format!("the test begins at {setting} ({from}); use a longer duration"));
    }
    for (i, line) in scenario.faults.iter().enumerate() {
        let message = match line.when {
            Trigger::At(at) if at < from => {
                format!("{at} is before {setting} ({from}), when faults may begin")
            }
            Trigger::InOrder { .. } => format!("InOrder cannot wait for {setting}; use On"),
            _ => continue,
        };
        return fail(format!("faults[{i}].when"), message);
    }
    Ok(())
}

fn validate_run(scenario: &Scenario) -> Result<(), ConfigError> {
    if scenario.run.schedule().end_at == SimDuration::ZERO {
        return fail("run.duration", "the run has no duration; use a length above 0");
    }
    Ok(())
}

/// Validates a check's bounds and metric name.
fn validate_bounds(check: &CheckSpec) -> Result<(), InvalidSetting> {
    let fail = |path: &str, message: &str| Err(ConfigError::new(path, message).into());
    match check {
        CheckSpec::Metric(_, min, max) if !(min.is_finite() && max.is_finite() && min <= max) => {
            fail("Metric", "use two finite numbers, the minimum first")
        }
        CheckSpec::Metric(name, ..) if !metric::is_known(name) => {
            let names: Vec<_> = metric::all().map(|metric| metric.name.to_string()).collect();
            let message = format!("unknown metric \"{name}\"; run `squall list metrics` for all names");
            Err(InvalidSetting { error: ConfigError::new("", message), names })
        }
        CheckSpec::Metric(name, ..)
            if metric::quantity(name).is_some_and(|own| own.scope == declaration::Scope::Study) =>
        {
            fail(
                "Metric",
                "only `compare`, `sweep` and `capacity` measure this metric; use the check `Objective`",
            )
        }
        CheckSpec::Count(_, min, max) if min > max => {
            fail("Count", "the minimum is greater than the maximum")
        }
        CheckSpec::Share { from, until, min, max } if from >= until || min > max => {
            fail("Share", "`from` must be before `until`, and `min` must not exceed `max`")
        }
        _ if check.promise().is_some_and(|(_, within)| within == SimDuration::ZERO) => {
            fail("", "progress takes time; use a deadline above 0")
        }
        CheckSpec::Own(custom) => custom.validate().or_else(|reason| fail("", &reason)),
        _ => Ok(()),
    }
}

/// Returns the error for a check of progress that the model does not promise.
fn missing_promise(scenario: &Scenario, check: &CheckSpec) -> Option<String> {
    if check.fits(&scenario.model) {
        return None;
    }
    let problem = match scenario.model.get().promise() {
        Some(Promise::Log) => "replicates a log; use `Commits` or `CatchesUp`",
        Some(Promise::News) => "has no log; use `Learns`",
        None => "declares no progress for this check; use `Recovers`, `Live` or `ReplicasConverge`",
    };
    Some(format!("{} {problem}", scenario.model.name()))
}

fn validate_checks(scenario: &Scenario) -> Result<(), InvalidSetting> {
    let plain = |path: String, message: &str| Err(ConfigError { path, message: message.to_string() }.into());
    let has_clients = scenario.clients.iter().any(|group| group.count > 0);
    let mut names: Vec<String> = Vec::new();
    for (path, check) in scenario.checks_with_paths() {
        if check.requires_clients() && !has_clients {
            let field = if has_entry_points(scenario.model.name()) { "load" } else { "clients" };
            return plain(path, &format!("this check requires clients; add `{field}`"));
        }
        validate_bounds(check).map_err(|invalid| invalid.within(&path))?;
        if let Some(reason) = missing_promise(scenario, check) {
            return plain(path, &reason);
        }
        if matches!(check, CheckSpec::Live(_)) && scenario.run.quiet_period == SimDuration::ZERO {
            return plain(path, "this check requires a quiet period; add `quiet_period: …` to `run`");
        }
        if matches!(check, CheckSpec::Recovers(within) if *within > scenario.run.recovery + scenario.run.quiet_period)
        {
            return plain(
                path,
                "the run ends sooner than this after `run.duration`, when all faults heal; lengthen `recovery` or `quiet_period`",
            );
        }
        if *check == CheckSpec::Linearizable
            && let Err(reason) = crate::format::object_model::object_model(&scenario.clients)
        {
            return plain(path, &reason);
        }
        if names.contains(&check.name()) {
            return plain(path, "this check is listed twice");
        }
        names.push(check.name());
    }
    if let Expect::Violates { check, share } = &scenario.expect {
        let is_of_program =
            check == models::interface::external::CHECK && scenario.model.external().is_some();
        if !names.contains(check) && !is_of_program {
            let message = format!("this scenario has no check \"{check}\"; use one of {}", names.join(", "));
            return Err(InvalidSetting {
                error: ConfigError { path: "expect.check".into(), message },
                names,
            });
        }
        if share.0 > share.1 {
            return plain("expect.share".into(), "the minimum is greater than the maximum");
        }
    }
    Ok(())
}
