//! Tests that autoscalers get the targets that Kubernetes and KEDA give them.

use import::Imported;
use serde_json::{Value, json};

use crate::common::{Traces, has_note, import, scenario, service};
use crate::manifests::{deployment, traces};

const REQUEST: &str = "resources: {requests: {cpu: 1}}";

fn rule(imported: &Imported) -> Value {
    service(imported, "api")["autoscale"]["rule"]["Target"].clone()
}

fn hpa(metrics: &str) -> String {
    format!(
        "{{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {{name: api}}, \
         spec: {{scaleTargetRef: {{name: api-v1}}, maxReplicas: 9, metrics: [{metrics}]}}}}\n---\n"
    )
}

#[test]
fn a_cpu_target_is_a_share_of_the_requests_of_all_containers() {
    let of_pod = "{resource: {name: cpu, target: {averageUtilization: 60}}}";
    let of_own = "{containerResource: {name: cpu, container: main, target: {averageUtilization: 70}}}";
    let absolute = "{resource: {name: cpu, target: {averageValue: 500m}}}";
    let alone = deployment("api", "v1", "2", REQUEST);
    let beside = |more: &str| alone.replace("}]\n---", &format!("}}{more}\n---"));
    let second = beside(", {name: sql-proxy, resources: {limits: {cpu: 1}}}]");
    let init =
        |policy: &str| beside(&format!("]\n      initContainers: [{{name: init, {policy} {REQUEST}}}]"));
    let mesh = alone.replace("version: v1}", "version: v1, sidecar.istio.io/inject: 'true'}");
    for (pods, metrics, target) in [
        (&alone, of_pod.to_owned(), "60%"),
        (&second, of_pod.to_owned(), "120%"),
        (&second, String::new(), "160%"),
        (&second, of_own.to_owned(), "70%"),
        (&second, format!("{of_own}, {of_pod}"), "70%"),
        (&second, absolute.to_owned(), "50%"),
        (&init("restartPolicy: Always,"), of_pod.to_owned(), "120%"),
        (&init(""), of_pod.to_owned(), "60%"),
        (&mesh, of_pod.to_owned(), "66%"),
    ] {
        let imported = import(&[&traces(), pods, &hpa(&metrics)]).unwrap();
        assert_eq!(rule(&imported), json!([{ "Cpu": target }]), "{pods}{metrics}");
    }
    let lacking = import(&[&traces(), &beside(", {name: sql-proxy}]"), &hpa(of_pod)]).unwrap();
    assert!(has_note(&lacking, "sql-proxy has no CPU request"), "{:?}", lacking.notes);
}

/// Returns traces in which two pods of `api` consume what `front` publishes, four messages at a time.
fn consumer() -> String {
    let mut traces = Traces::default();
    for at in (0..50).map(|index| 100.0 * f64::from(index)) {
        let front = traces.root("front", (at, at + 2.0));
        let producer = traces.span(Some(&front), "front", "PRODUCER", (at, at + 1.0));
        traces.span(Some(&producer), "api", "CONSUMER", (at + 5.0, at + 355.0));
    }
    traces.text()
}

fn with_keda(traces: &str, metadata: &str, spec: &str) -> Imported {
    let keda = format!(
        "{{apiVersion: keda.sh/v1alpha1, kind: ScaledObject, metadata: {{name: api, {metadata}}}, \
         spec: {{scaleTargetRef: {{name: api-v1}}, {spec}}}}}"
    );
    let own_hpa = hpa("{type: External}");
    import(&[traces, &deployment("api", "v1", "2", REQUEST), &(own_hpa + &keda)]).unwrap()
}

#[test]
fn keda_scales_a_consumer_by_its_lag() {
    let imported = with_keda(
        &consumer(),
        "",
        "triggers: [{type: kafka}], advanced: {horizontalPodAutoscalerConfig: {behavior: {scaleDown: {stabilizationWindowSeconds: 60}}}}",
    );
    assert_eq!(
        service(&imported, "api")["autoscale"],
        json!({ "min": 0, "max": 100, "rule": { "Target": [{ "Lag": 10 }] }, "down": { "window": "60s" } })
    );
    let topic = &scenario(&imported)["model"]["Service"]["topics"]["get"];
    assert_eq!(
        [&topic["broker"], &topic["subscriptions"][0]["concurrency"]],
        [&json!("TaskQueue"), &json!(2)]
    );
}

#[test]
fn each_trigger_of_keda_is_applied_or_named() {
    let cpu = "{type: cpu, metricType: Utilization, metadata: {value: '60'}}";
    for (trigger, lag, note) in [
        ("{type: rabbitmq, metadata: {mode: QueueLength, value: '20'}}", Some(20), ""),
        ("{type: aws-sqs-queue}", Some(5), ""),
        ("{type: rabbitmq, metadata: {mode: MessageRate, value: '20'}}", None, "the trigger \"rabbitmq\""),
        ("{type: kafka, metricType: Value}", None, "the trigger \"kafka\""),
        ("{type: cron}", None, "the trigger \"cron\""),
    ] {
        let imported = with_keda(&consumer(), "", &format!("triggers: [{cpu}, {trigger}]"));
        let levels = [json!({ "Cpu": "60%" })].into_iter().chain(lag.map(|lag| json!({ "Lag": lag })));
        assert_eq!(rule(&imported), Value::from_iter(levels), "{trigger}");
        assert_eq!(service(&imported, "api")["autoscale"]["min"], u32::from(lag.is_none()), "{trigger}");
        assert!(has_note(&imported, note), "{trigger}: {:?}", imported.notes);
    }
    let kafka = "triggers: [{type: kafka}]";
    for (traces, metadata, note) in [
        (traces(), "", "no topic that delivers to it"),
        (consumer(), "annotations: {autoscaling.keda.sh/paused: 'true'}", "it is paused"),
    ] {
        let imported = with_keda(&traces, metadata, kafka);
        assert!(rule(&imported).is_null() && has_note(&imported, note), "{:?}", imported.notes);
    }
}

#[test]
fn paused_replicas_override_the_minimum() {
    let paused = "annotations: {autoscaling.keda.sh/paused-replicas: '3'}";
    let imported = with_keda(&consumer(), paused, "minReplicaCount: 7, triggers: [{type: kafka}]");
    assert_eq!(service(&imported, "api")["instances"], 3);
    assert!(rule(&imported).is_null() && has_note(&imported, "paused at 3"), "{:?}", imported.notes);
}
