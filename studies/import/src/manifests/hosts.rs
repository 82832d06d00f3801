//! Matches host names with Services, as Kubernetes' DNS and as Istio do.
//!
//! Istio: `ResolveShortnameToFQDN` and `MostSpecificHostMatch` in `pilot/pkg/model/config.go`, and `Matches` in
//! `pkg/config/host/name.go`, of <https://github.com/istio/istio/tree/86c9f01fd>.

use super::cluster::App;

/// A name with the namespace that it states or implies. An empty namespace is not known, and so matches any.
#[derive(Clone, Copy)]
pub(super) enum Host<'a> {
    Service {
        name: &'a str,
        namespace: &'a str,
    },
    Outside(&'a str),
    /// `*` and the rest, which is a suffix of any depth.
    Wildcard(&'a str),
}

impl<'a> Host<'a> {
    /// Reads a host in a rule of `namespace`. Istio expands only a name without a dot, so `api.shop` is no Service.
    pub(super) fn in_rule(host: &'a str, namespace: &'a str) -> Host<'a> {
        match (
            host.strip_prefix('*'),
            host.strip_suffix(".svc.cluster.local").and_then(|short| short.split_once('.')),
        ) {
            (Some(suffix), _) => Host::Wildcard(suffix),
            (_, Some((name, namespace))) => Host::Service { name, namespace },
            _ if host.contains('.') => Host::Outside(host),
            _ => Host::Service { name: host, namespace },
        }
    }

    /// Returns how specifically this names an application: the more the higher, or `None` if it does not.
    pub(super) fn fit(self, app: &App<'_>) -> Option<usize> {
        let is_within =
            |namespace: &str| namespace.is_empty() || app.namespace.is_empty() || namespace == app.namespace;
        match self {
            Host::Service { name, namespace } => {
                (name == app.name && is_within(namespace)).then_some(usize::MAX)
            }
            Host::Outside(host) => (host == app.name).then_some(usize::MAX),
            Host::Wildcard(suffix) => {
                let stated = suffix
                    .strip_suffix(".svc.cluster.local")
                    .map(|namespace| namespace.trim_start_matches('.'));
                let matches = match stated {
                    _ if app.name.contains('.') => app.name.ends_with(suffix),
                    Some(namespace) => is_within(namespace),
                    None => ".svc.cluster.local".ends_with(suffix),
                };
                matches.then_some(suffix.len())
            }
        }
    }
}

/// Returns whether a client that connects to `address` reaches an application, as with `api:80` or `api.shop.svc`.
/// Without `is_inside`, two labels such as `api.example` must name a namespace that is known.
pub(super) fn resolves_to(address: &str, app: &App<'_>, is_inside: bool) -> bool {
    let host = address.split([':', '/']).next().unwrap_or(address).trim_end_matches('.');
    let qualified = host.strip_suffix(".svc").or(host.strip_suffix(".svc.cluster.local"));
    match qualified.unwrap_or(host).strip_prefix(app.name).map(|rest| (rest, rest.strip_prefix('.'))) {
        Some(("", _)) => true,
        Some((_, Some(namespace))) if !namespace.contains('.') => {
            namespace == app.namespace
                || (app.namespace.is_empty() && (is_inside || qualified.is_some() || namespace == "default"))
        }
        _ => false,
    }
}
