//! Writes the report on a run of real servers for their maintainers. It has the nodes' logs and disks.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::{fs, io};

use checks::findings;
use checks::verdict::Verdict;
use scenarios::format::schema::ModelSpec;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::driver::named_trace;
use scenarios::runner::recording::{WholeRecording, run_for_player};
use scenarios::runner::{Outcome, PartialRun};
use servers::config::Servers;
use sim_core::engine::limits::ProgressHandle;
use sim_core::observers::trace::TraceLine;
use sim_core::{Fingerprint, Time};

/// The first words of a report's `README.txt`.
const SERVER_REPORT_TITLE: &str = "A run of real servers under Squall";

const METHOD: &str = "  The binaries are unmodified. Their network, disk and clocks are simulated, and their threads \
    run one at a time.\n  To repeat the run with the same binaries: squall replay --allow-programs FOLDER, with the \
    folder above this one";
const OTHER_RUN: &str =
    "  WARNING: the servers did not repeat the run, so these logs and disks are those of another.";

/// The logs and the disks that a run of servers has left.
#[derive(Debug)]
pub struct ServerEvidence {
    servers: Servers,
    /// By the name of the node.
    logs: BTreeMap<String, String>,
    fingerprint: Fingerprint,
}

impl ServerEvidence {
    /// Does what [`run_for_player`] does, and keeps the evidence if the scenario has servers.
    #[must_use]
    pub fn run(
        loaded: &ValidScenario,
        seed: u64,
        pulse: &Arc<ProgressHandle>,
    ) -> ((Outcome, Option<PartialRun>, WholeRecording), Option<ServerEvidence>) {
        let Some(servers) = loaded.scenario.model.settings::<Servers>().map(Servers::keeping_evidence) else {
            return (run_for_player(loaded, seed, pulse, None), None);
        };
        let mut watched = loaded.clone();
        watched.scenario.model = ModelSpec::new(servers.clone());
        let mut logs = BTreeMap::<String, String>::new();
        let mut trace = named_trace(&loaded.scenario, Time::ZERO, |line: TraceLine| {
            if line.what == "log" && line.peer.is_empty() {
                *logs.entry(line.who).or_default() +=
                    &format!("{:10.6} {}\n", line.at.as_secs_f64(), line.text);
            }
        });
        let run = run_for_player(&watched, seed, pulse, Some(&mut trace));
        let fingerprint = run.0.record.fingerprint;
        (run, Some(ServerEvidence { servers, logs, fingerprint }))
    }

    /// Writes the report on `outcome` into the empty `folder`. `story` has the sentences that explain its failure.
    ///
    /// # Errors
    /// If a file cannot be written.
    pub fn write_report(
        &self,
        loaded: &ValidScenario,
        outcome: &Outcome,
        story: &[&str],
        folder: &Path,
    ) -> io::Result<()> {
        let record = &outcome.record;
        for node in record.nodes.iter().filter(|_| programs::secrets::shows_logs()) {
            fs::create_dir_all(folder.join(&node.name))?;
            fs::write(
                folder.join(&node.name).join("log"),
                self.logs.get(&node.name).map_or("", String::as_str),
            )?;
        }
        let mut lines = vec![
            format!("{SERVER_REPORT_TITLE} {}", scenarios::format::build_id::build()),
            format!("  {}, seed {}, fingerprint {}", loaded.name, record.seed, record.fingerprint),
            METHOD.into(),
        ];
        lines.extend((self.fingerprint != record.fingerprint).then(|| OTHER_RUN.into()));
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
        for (index, fault) in record.faults.iter().enumerate().filter(|(_, fault)| fault.no_effect.is_none())
        {
            let until = fault
                .until
                .filter(|until| *until > fault.at)
                .map(|until| format!(", until {:.6} s", until.as_secs_f64()));
            let text = findings::fault(record, index).text;
            lines.push(format!("  {:.6} s  {text}{}", fault.at.as_secs_f64(), until.unwrap_or_default()));
        }
        lines.extend(record.effective_faults().next().is_none().then(|| "  none".into()));
        self.servers.write_evidence(loaded.scenario.cluster.nodes, &(lines.join("\n") + "\n"), folder)
    }
}
