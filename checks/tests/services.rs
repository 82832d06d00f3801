//! Tests of the metrics of a service graph.

use checks::metric::services::service_of;
use sim_core::Peer;
use sim_core::records::{NodeInfo, Record};

#[test]
fn services_whose_names_end_in_a_digit_stay_apart() {
    let names = (0..12).map(|n| format!("web{n}")).chain(["db10", "db11", "db20"].map(String::from));
    let nodes = names.map(|name| NodeInfo { name, ..NodeInfo::default() }).collect();
    let mut record = Record::default();
    record.nodes = nodes;
    let services: Vec<&str> = (0..15).map(|node| service_of(&record, Peer::node(node))).collect();
    assert_eq!(services, [["web"; 12].as_slice(), &["db1", "db1", "db2"]].concat());
}
