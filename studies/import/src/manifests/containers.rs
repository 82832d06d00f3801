//! Tells the container of the application from the others in its pod.

use crate::document::Node;
use crate::error::ImportError;
use crate::sidecars::is_sidecar;

/// Returns a workload's containers, the application's first. That is the one that the pod names for `kubectl`, that has
/// the workload's name, that is no usual helper, or that has a port.
pub(super) fn containers(workload: Node<'_>) -> Vec<Node<'_>> {
    let mut annotations = workload.get("spec.template.metadata.annotations").fields();
    let stated = annotations.find(|field| field.key() == "kubectl.kubernetes.io/default-container");
    let mut all: Vec<Node<'_>> = workload.get("spec.template.spec.containers").items().collect();
    all.sort_by_key(|container| {
        let name = container.get("name").text();
        let is_named_alike =
            [workload.name(), workload.get("spec.template.metadata.labels.app").text()].contains(&name);
        (
            stated.is_none_or(|stated| stated.text() != name),
            !is_named_alike,
            is_sidecar(name),
            !container.get("ports").exists(),
        )
    });
    all
}

/// Returns the environment variables of the application.
pub(super) fn variables(workload: Node<'_>) -> impl Iterator<Item = Node<'_>> {
    containers(workload).into_iter().take(1).flat_map(|container| container.get("env").items())
}

/// Returns a container's CPU request and limit, in cores.
pub(super) fn cpu_settings(container: Node<'_>) -> Result<(Option<f64>, Option<f64>), ImportError> {
    let cores =
        |path| Ok(container.get(path).cores()?.filter(|cores| *cores > 0.0).map(|cores| cores.max(0.001)));
    Ok((cores("resources.requests.cpu")?, cores("resources.limits.cpu")?))
}

/// Returns a container's CPU request, for which Kubernetes takes the limit if there is none.
pub(super) fn cpu_request(container: Node<'_>) -> Result<Option<f64>, ImportError> {
    cpu_settings(container).map(|(request, limit)| request.or(limit))
}
