//! Tests the reading of names, in a store and in a service graph.

use models::interface::CommonQuantity;

use super::{MetricWords, OF_CLIENTS, SYNONYMS};

fn store() -> MetricWords {
    MetricWords {
        model: "Store",
        quantities: [&OF_CLIENTS, CommonQuantity::OF_STORE].concat(),
        marks: Some(vec!["election started", "cache miss", "write lost"]),
        ..MetricWords::default()
    }
}

fn graph() -> MetricWords {
    let names = |names: &str| names.split(' ').map(String::from).collect();
    MetricWords {
        model: "Graph",
        quantities: [&OF_CLIENTS[..], &[(CommonQuantity::Lag, "lag_max")]].concat(),
        entry_points: names("web shop/buy shop/search"),
        services: names("web shop cart search order_db"),
        seen: names(
            "operations lag_orders/mail_max lag_orders/mail_mean measure_queue_p99 measure_queue_max",
        ),
        ..MetricWords::default()
    }
}

fn check(words: &MetricWords, cases: &[(&str, &str)]) {
    for (typed, full) in cases {
        assert_eq!(words.resolve(typed).as_deref(), Ok(*full), "{typed}");
        assert_eq!(words.resolve(full).as_deref(), Ok(*full), "{full}");
    }
}

#[test]
fn words_in_any_order_name_a_metric() {
    let cases = [
        ("p99", "latency_ms_p99"),
        ("latency", "latency_ms_p99"),
        ("latency_mean", "latency_ms_mean"),
        ("write_p99", "latency_write_ms_p99"),
        ("p99.9_of_writes", "latency_write_ms_p999"),
        ("read_latency_p95_during", "latency_read_ms_p95_during"),
        ("During median read", "latency_read_ms_p50_during"),
        ("c1_max", "latency_c1_ms_max"),
        ("write_availability_after", "availability_of_write_after"),
        ("error_rate_read", "error_rate_of_read"),
        ("errors", "errors"),
        ("throughput_during", "throughput_per_s_during"),
        ("downtime", "downtime_ms"),
        ("write_downtime", "downtime_ms_of_write"),
        ("stale_reads_during", "stale_share_during"),
        ("c0_stale_reads", "stale_c0_share"),
        ("writes_lost", "lost_writes"),
        ("after_lost_writes", "lost_writes_after"),
        ("failover_mean", "failover_ms_mean"),
        ("elections_started", "mark_election started"),
        ("mark_cache_misses", "mark_cache miss"),
        ("RPO", "recovery_point_ms"),
        ("rto", "downtime_ms"),
        ("uptime_during", "availability_during"),
        ("goodput", "throughput_per_s"),
        ("read_tail_latency", "latency_read_ms_p99"),
        ("staleness", "stale_share"),
        ("failover_time", "failover_ms_max"),
        ("replication_lag", "replica_lag_ms_max"),
    ];
    check(&store(), &cases);
}

#[test]
fn a_graph_has_entry_points_services_and_edges() {
    let cases = [
        ("web_p95", "latency_of_web_p95"),
        ("buy_p99_during", "latency_of_shop/buy_p99_during"),
        ("shop_availability", "availability_of_shop"),
        ("cart_errors", "errors_of_cart"),
        ("order_db_error_rate", "error_rate_of_order_db"),
        ("web_to_cart_retries", "retries_of_web→cart"),
        ("users->web_amplification", "amplification_users→web"),
        ("web_wait_p90", "wait_of_web_p90"),
        ("lag_mean", "lag_mean"),
        ("consumer_lag", "lag_max"),
        ("orders_mail_lag", "lag_orders/mail_max"),
        ("max_queue", "measure_queue_max"),
    ];
    check(&graph(), &cases);
}

#[test]
fn a_wrong_name_gets_only_a_name_of_its_own_quantity() {
    for (words, typed, says, meant) in [
        (store(), "wrte_p99", "did you mean", Some("write_p99")),
        (store(), "avail", "did you mean", Some("availability")),
        (store(), "convergnce_time", "did you mean", Some("convergence_time")),
        (store(), "lost", "\"lost_writes\", \"messages_lost\"", None),
        (store(), "lost_packets_of_joy", "squall list metrics", None),
        (store(), "stale", "several readings", None),
        (store(), "p95_p99", "no metric", None),
        (store(), "errors_p99", "remove \"p99\"", None),
        (store(), "downtime_during", "whole run", None),
        (store(), "", "no metric", None),
        (graph(), "lost_writes", "Graph does not measure that", None),
        (graph(), "search_errors", "several readings", None),
        (graph(), "cart_p99", "only at its entry points", None),
        (graph(), "cart_errors_during", "whole run", None),
        (graph(), "web_retries", "belong to an edge", None),
        (graph(), "carts_errors", "did you mean", Some("cart_errors")),
    ] {
        let error = words.resolve(typed).expect_err(typed);
        assert!(error.message.contains(says), "{typed}: {}", error.message);
        assert_eq!(error.meant.as_deref(), meant, "{typed}");
    }
}

#[test]
fn each_synonym_points_to_a_metric() {
    for (term, metric) in SYNONYMS {
        let edge = graph().resolve(&format!("web_to_cart_{metric}"));
        let mut marked = MetricWords { marks: Some(vec!["transaction aborted"]), ..store() };
        marked.quantities.push((CommonQuantity::Lag, "lag_max"));
        assert!(marked.resolve(metric).is_ok() || edge.is_ok(), "{term}: {metric}");
    }
    assert!(super::listing().values().all(|about| !about.is_empty()));
}
