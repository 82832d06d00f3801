//! Writes the report on a run of real servers for their maintainers. It repeats the run, and keeps the nodes' disks.

use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

use checks::__private::findings;
use checks::verdict::Verdict;
use servers::Servers;

use crate::format::schema::ModelSpec;
use crate::format::validated::ValidScenario;
use crate::runner::{Outcome, replay};

/// The first words of a report's `README.txt`.
pub const SERVER_REPORT_TITLE: &str = "A run of real servers under Squall";

/// Writes the report into the empty `folder`, if the scenario has servers. `story` has the sentences that explain its failure.
///
/// # Errors
/// If a file cannot be written.
pub fn write_server_report(
    loaded: &ValidScenario,
    outcome: &Outcome,
    story: &[&str],
    folder: &Path,
) -> io::Result<()> {
    let Some(servers) = loaded.scenario.model.settings::<Servers>().map(Servers::keeping_evidence) else {
        return Ok(());
    };
    let (mut watched, record) = (loaded.clone(), &outcome.record);
    watched.scenario.model = ModelSpec::new(servers.clone());
    let mut logs = BTreeMap::from_iter(record.nodes.iter().map(|node| (node.name.clone(), String::new())));
    let again = replay::follow(&watched, record.seed, &mut |line| {
        if let Some(log) = logs.get_mut(&line.who).filter(|_| line.what == "log" && line.peer.is_empty()) {
            *log += &format!("{:10.6} {}\n", line.at.as_secs_f64(), line.text);
        }
    });
    for (node, log) in logs {
        fs::create_dir_all(folder.join(&node))?;
        fs::write(folder.join(node).join("log"), log)?;
    }
    let mut lines = vec![
        format!("{SERVER_REPORT_TITLE} {}", crate::build()),
        format!("  {}, seed {}, fingerprint {}", loaded.name, record.seed, record.fingerprint),
        "  The binaries are unmodified. Their network, disk and clocks are simulated, and their threads run one at a time.".into(),
        "  To repeat the run with the same binaries: squall replay --allow-programs FOLDER, with the folder above this one".into(),
    ];
    if again.record.fingerprint != record.fingerprint {
        lines.push(
            "  WARNING: the servers did not repeat the run, so these logs and disks are those of another."
                .into(),
        );
    }
    lines.push(format!("\nVerdict: {}", outcome.verdict()));
    for check in &outcome.checks {
        lines.push(format!("  {} ({}): {}", check.name, check.verdict.word(), check.detail));
        if let Verdict::Fail(witness) = &check.verdict {
            lines.extend(witness.story.iter().map(|line| format!("    {line}")));
        }
    }
    lines.extend(outcome.caveats.iter().map(|caveat| format!("  caveat: {caveat}")));
    lines.extend(story.first().map(|_| "\nWhy it fails".into()));
    lines.extend(story.iter().map(|sentence| format!("  - {sentence}")));
    lines.push("\nFaults".into());
    for (index, fault) in record.faults.iter().enumerate().filter(|(_, fault)| fault.no_effect.is_none()) {
        let until = fault
            .until
            .filter(|until| *until > fault.at)
            .map(|until| format!(", until {:.6} s", until.as_secs_f64()));
        let text = findings::fault(record, index).text;
        lines.push(format!("  {:.6} s  {text}{}", fault.at.as_secs_f64(), until.unwrap_or_default()));
    }
    lines.extend(record.effective_faults().next().is_none().then(|| "  none".into()));
    servers.write_evidence(loaded.scenario.cluster.nodes, &(lines.join("\n") + "\n"), folder)
}
