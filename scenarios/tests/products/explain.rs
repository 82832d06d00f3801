//! `squall explain` knows products and their settings by the products' own spelling.

use scenarios::catalog::explain;

#[test]
fn a_product_lists_what_is_not_modeled_and_how_that_errs() {
    for product in
        ["etcd", "zookeeper", "patroni", "sentinel", "kafka", "rabbitmq", "nginx", "HAProxy", "envoy"]
    {
        let text = explain(product).expect(product);
        let (before, list) = text.split_once("Not modeled:\n").expect(product);
        let (list, after) = list.split_once("\n\n").expect(product);
        assert!(before.contains("Modeled:") && after.contains("Sources:"), "{text}");
        for item in list.lines() {
            assert!(
                ["Optimistic", "Pessimistic", "Either way"].iter().any(|way| item.contains(way)),
                "{item}"
            );
        }
    }
}

#[test]
fn a_setting_is_found_by_its_products_spelling() {
    for (spelling, field) in [
        ("min.insync.replicas", "min_insync_replicas of Kafka"),
        ("min.insync.replicas", "min_insync_replicas of PartitionedLog"),
        ("controlled.shutdown.enable", "controlled_shutdown_enable of Kafka"),
        ("maxSurge", "max_surge of Rolling"),
        ("periodSeconds", "period of ContainerProbe"),
        ("maxReplicas", "max of Autoscale"),
        ("syncLimit", "syncLimit of ZooKeeper"),
        ("election-timeout", "election_timeout of Etcd"),
        ("failsafe_mode", "failsafe_mode of Patroni"),
        ("down-after-milliseconds", "down_after_milliseconds of Sentinel"),
        ("quorum", "quorum of Sentinel"),
        ("net_ticktime", "net_ticktime of RabbitMq"),
        ("proxy_next_upstream", "proxy_next_upstream of Nginx"),
        ("retry-on", "retry_on of Haproxy"),
        ("timeout connect", "timeout_connect of Haproxy"),
        ("max_retries", "max_retries of"),
    ] {
        let text = explain(spelling).expect(spelling);
        assert!(text.contains(&format!("field {field}")), "{spelling}: {text}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_name_that_is_no_field_leads_to_its_fields_or_to_the_gap() {
    for (name, part) in [
        ("circuit_breakers", "max_retries of Envoy"),
        ("retry_back_off", "base_interval of Envoy"),
        ("gc_grace_seconds", "tombstone_ttl of Quorum"),
        ("ProbeInterval", "probe_interval of Memberlist"),
        ("minAvailable", "MinAvailable"),
        ("cleanup.policy", "compaction of Cleanup"),
        ("synchronous_standby_names", "Synchronous of Commit"),
        ("rpl_semi_sync_source_timeout", "timeout of SemiSynchronous"),
        ("livenessProbe", "liveness of ServiceSpec"),
        ("buffer.memory", "not modeled in Kafka: "),
        ("cluster_partition_handling", "not modeled in RabbitMq: "),
        ("etcd", "product/etcd"),
    ] {
        let text = explain(name).expect(name);
        assert!(text.contains(part), "{name}: {text}");
    }
}
