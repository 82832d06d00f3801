//! Istio's timeouts, retries, connection pools, balancers and ejection, as settings of the calls to a service.
//!
//! Fields and defaults: `virtual_service.proto` and `destination_rule.proto` in
//! <https://github.com/istio/api/tree/b8f8791d9/networking/v1alpha3>.

use std::collections::BTreeSet;

use super::cluster::{App, Cluster, short_host};
use super::document::Node;
use super::split::Version;
use crate::error::ImportError;
use crate::scenario::yaml::{Item, Yaml, item};
use crate::scenario::{Edge, Graph, Step, set};

/// Stands for Istio's default limits of 2³² - 1.
const UNLIMITED: u32 = 1_000_000;

/// A subset's name and weight.
type Weighted<'a> = (&'a str, f64);

/// The rules for the calls to one application.
pub(super) struct Rules<'a> {
    host: &'a str,
    /// The HTTP routes that lead to it, each with its VirtualService.
    routes: Vec<(Node<'a>, Node<'a>)>,
    destination: Option<Node<'a>>,
}

impl<'a> Rules<'a> {
    pub(super) fn of(cluster: &Cluster<'a>, app: &App<'a>) -> Rules<'a> {
        let is_host = |node: Node<'_>| short_host(node.text()) == app.name;
        let routes = cluster
            .all("VirtualService")
            .flat_map(|rule| rule.get("spec.http").items().map(move |http| (rule, http)));
        let leads_here =
            |http: Node<'_>| http.get("route").items().any(|target| is_host(target.get("destination.host")));
        let own = cluster.all("DestinationRule").find(|rule| is_host(rule.get("spec.host")));
        let for_all =
            || cluster.all("DestinationRule").find(|rule| rule.get("spec.host").text().starts_with('*'));
        Rules {
            host: app.name,
            routes: routes.filter(|(_, http)| leads_here(*http)).collect(),
            destination: own.or_else(for_all),
        }
    }

    /// Returns the first route that matches an operation's path, or else the first without conditions.
    fn route(&self, operation: &str) -> Option<(Node<'a>, Node<'a>)> {
        let path = operation.find('/').map_or("", |slash| &operation[slash..]);
        let holds = |condition: Node<'_>| {
            let (exact, prefix) = (condition.get("uri.exact"), condition.get("uri.prefix"));
            condition.fields().all(|field| matches!(field.key(), "uri" | "name" | "port"))
                && (exact.exists() && exact.text() == path
                    || prefix.exists() && (prefix.text() == "/" || path.starts_with(prefix.text())))
        };
        self.routes
            .iter()
            .copied()
            .find(|(_, http)| !http.get("match").exists() || http.get("match").items().any(holds))
    }

    /// Returns the subsets of the default route with their weights, and its source.
    pub(super) fn subsets(&self) -> Result<(Vec<Weighted<'a>>, String), ImportError> {
        let Some((rule, http)) = self.route("") else { return Ok(Default::default()) };
        let targets = http.get("route").items();
        let mut subsets: Vec<(&str, f64)> = Vec::new();
        for target in
            targets.clone().filter(|target| short_host(target.get("destination.host").text()) == self.host)
        {
            let weight =
                if targets.clone().count() == 1 { 100 } else { target.get("weight").count()?.unwrap_or(0) };
            let subset = target.get("destination.subset").text();
            match subsets.iter_mut().find(|(other, _)| *other == subset) {
                Some((_, sum)) => *sum += f64::from(weight),
                None => subsets.extend((weight > 0).then_some((subset, f64::from(weight)))),
            }
        }
        Ok((subsets, rule.source()))
    }

    fn subset(&self, name: &str) -> Option<Node<'a>> {
        self.destination?.get("spec.subsets").items().find(|subset| subset.get("name").text() == name)
    }

    /// Returns whether pods with these labels belong to a subset. Without its definition, its name is the `version`.
    pub(super) fn is_in_subset(&self, labels: Node<'_>, name: &str) -> bool {
        let by_version = || name.is_empty() || labels.get("version").text() == name;
        self.subset(name).map_or_else(by_version, |subset| labels.has_labels(subset.get("labels")))
    }

    /// Applies the rules to each call to a version, except from `aliases`: the services of the same pods, such as sidecars.
    /// Adds a sentence to `ignored` for each setting that Squall lacks.
    pub(super) fn apply(
        &self,
        graph: &mut Graph,
        version: &Version<'_>,
        aliases: &[&String],
        ignored: &mut BTreeSet<String>,
    ) -> Result<(), ImportError> {
        for (rule, http) in &self.routes {
            let unknown = http
                .fields()
                .filter(|field| !matches!(field.key(), "name" | "route" | "match" | "timeout" | "retries"));
            ignored.extend(unknown.map(|field| format!("{}: ignored `{}`", rule.source(), field.key())));
            let conditions = http.get("match").items().flat_map(Node::fields);
            if conditions
                .into_iter()
                .any(|field| !matches!(field.key(), "uri" | "name" | "port") || field.get("regex").exists())
            {
                ignored.insert(format!(
                    "{}: ignored a route that matches more than an exact path or a prefix",
                    rule.source()
                ));
            }
            if http
                .get("route")
                .items()
                .any(|target| short_host(target.get("destination.host").text()) != self.host)
            {
                ignored.insert(format!("{}: ignored a split between different hosts", rule.source()));
            }
        }
        let mut result = Ok(());
        let mut change = |edge: &mut Edge| {
            if edge.to == version.name && result.is_ok() {
                result = self
                    .route_policies(edge)
                    .and_then(|()| self.traffic_policy(edge, version.subset, ignored));
            }
        };
        graph.entries.iter_mut().for_each(|entry| change(&mut entry.edge));
        for service in graph.services.iter_mut().filter(|service| !aliases.contains(&&service.summary.name)) {
            service.for_each_step(&mut |line| {
                if let Step::Call(edge) | Step::Spread(_, edge) = &mut line.step {
                    change(edge);
                }
            });
        }
        result
    }

    /// Sets the timeout and the retries. They lie within those of the application.
    fn route_policies(&self, edge: &mut Edge) -> Result<(), ImportError> {
        let Some((rule, http)) = self.route(&edge.operation) else { return Ok(()) };
        let (source, retries) = (rule.source(), http.get("retries"));
        let timeout = |node: Node<'_>| -> Result<Option<Item>, ImportError> {
            let time = node.duration()?.filter(|time| *time > 0.0);
            Ok(time
                .map(|time| item("Timeout", Yaml::duration(time), format!("`{}` of {source}", node.key()))))
        };
        let (whole, per_try) = (timeout(http.get("timeout"))?, timeout(retries.get("perTryTimeout"))?);
        // A timeout or retries that the traces show are the application's, unless they are these.
        let times = [http.get("timeout").duration()?, retries.get("perTryTimeout").duration()?];
        let is_ours = edge
            .timeout
            .is_some_and(|seen| times.iter().flatten().any(|time| (seen / time - 1.0).abs() < 0.05));
        let has_retries = retries.exists() && edge.is_retried_by_proxy;
        edge.policies.retain(|layer| if layer.key == "Timeout" { !is_ours } else { !has_retries });
        let is_retried = edge.policies.iter().any(|layer| layer.key == "Retry");
        let count = retries.get("attempts").count()?.unwrap_or(0).min(1000);
        let base = retries.get("backoff").duration()?.filter(|time| *time > 0.0).unwrap_or(25e6);
        let backoff = [
            ("base", Yaml::duration(base)),
            ("cap", Yaml::duration(10.0 * base)),
            ("jitter", Yaml::word("Full")),
        ];
        let retry = Yaml::map([
            ("attempts", Yaml::word(count + 1)),
            ("backoff", Yaml::variant("Exponential", Yaml::map(backoff))),
        ]);
        let retry = (count > 0)
            .then(|| item("Retry", retry, format!("{source}: the first attempt and `attempts: {count}`")));
        // One rule covers all retries of a call, and the application's do not follow `retryOn`.
        if count > 0 && !is_retried {
            let conditions = Some(retries.get("retryOn").text()).filter(|text| !text.is_empty());
            let comment =
                conditions.map_or("Istio's default `retryOn`".into(), |text| format!("`retryOn: {text}`"));
            let kinds =
                retried_kinds(conditions.unwrap_or("connect-failure,refused-stream,unavailable,cancelled"));
            set(
                &mut edge.settings,
                "failures",
                Yaml::variant("retry_on", Yaml::list(kinds.into_iter().map(Yaml::word))),
                comment,
            );
        }
        edge.policies.extend(whole.into_iter().chain(retry).chain(per_try.filter(|_| count > 0)));
        Ok(())
    }

    /// Sets the connection pool, the balancer and the ejection. A subset's settings override those of its rule.
    fn traffic_policy(
        &self,
        edge: &mut Edge,
        subset: &str,
        ignored: &mut BTreeSet<String>,
    ) -> Result<(), ImportError> {
        let Some(rule) = self.destination else { return Ok(()) };
        let source = rule.source();
        let setting = |name: &'static str| {
            let own = self
                .subset(subset)
                .map(|subset| subset.get("trafficPolicy").get(name))
                .filter(|node| node.exists());
            own.unwrap_or(rule.get("spec.trafficPolicy").get(name))
        };
        let (pool, detection) = (setting("connectionPool"), setting("outlierDetection"));
        let used = "maxConnections connectTimeout http1MaxPendingRequests http2MaxRequests consecutive5xxErrors interval \
                    baseEjectionTime maxEjectionPercent minHealthPercent consecutiveErrors consecutiveGatewayErrors";
        let fields = pool.fields().flat_map(Node::fields).chain(detection.fields());
        let unknown = fields.filter(|field| !used.split(' ').any(|name| name == field.key()));
        let unknown = unknown.chain([setting("portLevelSettings")].into_iter().filter(|node| node.exists()));
        ignored.extend(unknown.map(|field| format!("{source}: ignored `{}`", field.key())));
        let limit =
            |path| Ok(pool.get(path).count()?.filter(|count| *count > 0).map(|count| count.min(UNLIMITED)));
        let (connections, requests): (Option<u32>, Option<u32>) =
            (limit("tcp.maxConnections")?, limit("http.http2MaxRequests")?);
        if let Some(concurrency) = connections.into_iter().chain(requests).min() {
            // Requests queue for a connection, but not beyond the limit of active requests.
            let queued = if connections == Some(concurrency) {
                limit("http.http1MaxPendingRequests")?.unwrap_or(UNLIMITED)
            } else {
                0
            };
            let bulkhead =
                Yaml::map([("concurrency", Yaml::word(concurrency)), ("max_queued", Yaml::word(queued))]);
            edge.policies.push(item(
                "Bulkhead",
                bulkhead,
                format!("`connectionPool` of {source}, for HTTP/1"),
            ));
        }
        if let Some(time) = pool.get("tcp.connectTimeout").duration()?.filter(|time| *time > 0.0) {
            set(&mut edge.settings, "connect_timeout", Yaml::duration(time), &source);
        }
        let mut balancer =
            Vec::from_iter(algorithm(setting("loadBalancer"))?.map(|algorithm| ("algorithm", algorithm)));
        balancer.extend(outlier_detection(detection)?.map(|fields| ("outlier_detection", fields)));
        let healthy = detection.get("minHealthPercent").count()?;
        balancer
            .extend(healthy.map(|percent| ("panic_threshold", Yaml::word(format!("{}%", percent.min(100))))));
        if !balancer.is_empty() {
            set(&mut edge.settings, "balancer", Yaml::map(balancer), source);
        }
        Ok(())
    }
}

/// Returns the kinds of failure that Envoy's retry conditions cover.
fn retried_kinds(conditions: &str) -> BTreeSet<&'static str> {
    let kinds = |condition: &str| -> &[&'static str] {
        match condition.trim() {
            "5xx" => &["Refused", "Reset", "Timeout", "Overloaded", "Error"],
            "gateway-error" => &["Refused", "Reset", "Timeout", "Overloaded"],
            "reset" => &["Refused", "Reset", "Timeout"],
            "connect-failure" | "refused-stream" | "reset-before-request" => &["Refused"],
            "503" | "429" | "unavailable" | "resource-exhausted" | "envoy-ratelimited" => &["Overloaded"],
            "500" | "502" | "504" | "internal" => &["Error"],
            _ => &[],
        }
    };
    conditions.split(',').flat_map(kinds).copied().collect()
}

fn algorithm(balancer: Node<'_>) -> Result<Option<Yaml>, ImportError> {
    if balancer.get("consistentHash").exists() {
        return Ok(Some(Yaml::variant("ConsistentHash", Yaml::variant("virtual_nodes", Yaml::word(100)))));
    }
    match balancer.get("simple").text() {
        "" | "UNSPECIFIED" | "PASSTHROUGH" => Ok(None),
        "ROUND_ROBIN" => Ok(Some(Yaml::word("RoundRobin"))),
        "RANDOM" => Ok(Some(Yaml::word("Random"))),
        "LEAST_REQUEST" | "LEAST_CONN" => Ok(Some(Yaml::word("PowerOfTwo"))),
        _ => Err(balancer.get("simple").invalid("ROUND_ROBIN, LEAST_REQUEST, RANDOM or PASSTHROUGH")),
    }
}

fn outlier_detection(node: Node<'_>) -> Result<Option<Yaml>, ImportError> {
    let mut counts = Vec::new();
    for name in ["consecutive5xxErrors", "consecutiveGatewayErrors", "consecutiveErrors"] {
        counts.extend(node.get(name).count()?);
    }
    let errors = counts.iter().copied().filter(|count| *count > 0).min();
    if !node.exists() || (errors.is_none() && node.get("consecutive5xxErrors").exists()) {
        return Ok(None);
    }
    let mut fields = Vec::from_iter(errors.map(|count| ("consecutive_5xx", Yaml::word(count))));
    for (field, name) in [("interval", "interval"), ("baseEjectionTime", "base_ejection_time")] {
        fields.extend(
            node.get(field).duration()?.filter(|time| *time > 0.0).map(|time| (name, Yaml::duration(time))),
        );
    }
    // Envoy's maximum is 300 s, or the base time if that is longer.
    let longer = node.get("baseEjectionTime").duration()?.filter(|time| *time > 300e9);
    fields.extend(longer.map(|time| ("max_ejection_time", Yaml::duration(time))));
    let percent = node.get("maxEjectionPercent").count()?.filter(|percent| *percent > 0);
    fields.extend(
        percent.map(|percent| ("max_ejection_percent", Yaml::word(format!("{}%", percent.min(100))))),
    );
    let mut fields: Vec<Item> = fields.into_iter().map(|(name, value)| item(name, value, "")).collect();
    fields.push(item(
        "success_rate_minimum_hosts",
        Yaml::word(UNLIMITED),
        "Istio does not eject by success rate",
    ));
    Ok(Some(Yaml::Map(fields)))
}
