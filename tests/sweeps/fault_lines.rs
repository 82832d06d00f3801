//! Tests that each fault that the library's runs print can be typed.

use scenarios::format::short_forms::FaultLines;
use scenarios::resolve::load;
use scenarios::runner::{RunOptions, run};

use super::sample;

#[test]
fn a_printed_fault_reads_back() {
    let mut complaints = Vec::new();
    for name in sample::names() {
        let loaded = load(name, &[]).unwrap_or_else(|error| panic!("{error}"));
        if loaded.scenario.faults.is_empty() || loaded.scenario.cluster.nodes > 1000 {
            continue;
        }
        let record = run(&loaded, loaded.seed(), &RunOptions { unchecked: true }).record;
        let lines = FaultLines::of(&loaded.scenario);
        for fault in (0..record.faults.len().min(4)).filter_map(|index| lines.of_injection(index, &record)) {
            let text = lines.text(&fault);
            let read = load(name, &[format!("fault={text}")]).map(|own| own.scenario.faults.last().cloned());
            if !matches!(&read, Ok(Some(own)) if *own == fault) {
                complaints.push(format!("{name}: {text}: {:?}", read.map_err(|why| why.to_string())));
            }
        }
    }
    assert!(complaints.is_empty(), "{}", complaints.join("\n"));
}
