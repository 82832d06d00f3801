//! Writes what a server's maintainer needs of a run: the versions, the commands, the disks, and what power losses took.

use std::collections::BTreeMap;
use std::fmt::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::{fs, io};

use programs::secrets;
use serde_json::{Value as Json, json};
use sim_core::{ConfigError, Time};
use supervisor::{Image, Loss, Lost, Machine};
use tempfile::TempDir;

use super::{damage, image, nanoseconds};
use crate::config::Servers;
use crate::plan::{FOLDER, Job, NodePlan, Plan};

/// The place where a run leaves its machines. An ordinary run has none.
#[derive(Clone, Default)]
pub struct Keeper(Option<Arc<Mutex<Kept>>>);

#[derive(Default)]
struct Kept {
    machines: BTreeMap<usize, (Machine, TempDir)>,
    /// Each power loss with its node and the time of the next boot.
    losses: Vec<(usize, Time, Vec<Loss>)>,
    /// The disk of each node after its last power loss.
    images: BTreeMap<usize, Image>,
}

impl Keeper {
    pub(super) fn note_power_loss(
        &self,
        index: usize,
        at: Time,
        losses: Vec<Loss>,
        machine: &Machine,
    ) -> io::Result<()> {
        if let Some(mut kept) = self.kept() {
            kept.losses.push((index, at, losses));
            kept.images.insert(index, machine.image()?);
        }
        Ok(())
    }

    /// Takes the machines of a run that has ended. Validation makes runs without any.
    pub(super) fn keep(&self, machines: BTreeMap<usize, (Machine, TempDir)>) {
        self.kept()
            .into_iter()
            .zip([machines])
            .for_each(|(mut kept, machines)| kept.machines.extend(machines));
    }

    fn kept(&self) -> Option<MutexGuard<'_, Kept>> {
        Some(self.0.as_ref()?.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

/// It is no setting, so it shows in no comparison.
impl PartialEq for Keeper {
    fn eq(&self, _: &Keeper) -> bool {
        true
    }
}

impl fmt::Debug for Keeper {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Keeper")
    }
}

impl Servers {
    /// Returns the same settings, for one run that [`Servers::write_evidence`] then describes.
    #[must_use]
    pub fn keeping_evidence(&self) -> Servers {
        Servers { keeper: Keeper(Some(Arc::default())), ..self.clone() }
    }

    /// Writes `README.txt`, which begins with `preface`, `report.json`, and a folder for each node.
    ///
    /// # Errors
    /// If a file cannot be written.
    pub fn write_evidence(&self, nodes: u32, preface: &str, folder: &Path) -> io::Result<()> {
        let full = self.expanded();
        let invalid = |error: ConfigError| io::Error::other(error.message);
        let plan = Plan::admitted(&full, nodes).map_err(invalid)?;
        let Some(kept) = self.keeper.kept() else { return Ok(()) };
        let mut erased = Vec::new();
        let mut write_disk = |image: &Image, index: usize, name: &str| {
            let disk = Path::new(&plan.nodes[index].name).join(name);
            image.write_to(&folder.join(&disk))?;
            if let Some(project) = &plan.nodes[index].project {
                project.remove_unchanged(&folder.join(&disk).join("node"))?;
            }
            erase_secrets(folder, disk, &mut erased)
        };
        let has_disks = secrets::shows_logs();
        for (index, (machine, _)) in kept.machines.iter().filter(|_| has_disks) {
            write_disk(&machine.image()?, *index, "disk")?;
        }
        for (index, image) in kept.images.iter().filter(|_| has_disks) {
            write_disk(image, *index, "disk-after-power-loss")?;
        }
        let programs = programs_of(&plan);
        // The commands keep their references.
        let plan = if plan.has_references { Plan::new(&full, nodes).map_err(invalid)? } else { plan };
        let mut text = String::from(preface);
        full.describe(&plan, &programs, &kept, &mut text).map_err(io::Error::other)?;
        if !erased.is_empty() {
            erased.sort();
            text += "\nFiles in which asterisks replace values from outside the scenario, which may break their checksums\n";
            text.extend(erased.iter().map(|path| format!("  {}\n", path.display())));
        }
        fs::write(folder.join("README.txt"), text)?;
        let program = |Program { name, path, hash, version }: &Program| json!({ "name": name, "path": path, "hash": format!("{hash:016x}"), "version": version });
        let loss = |(index, at, losses): &(usize, Time, Vec<Loss>)| json!({ "node": plan.nodes[*index].name, "restart_ns": at, "lost": Json::from_iter(losses.iter().map(loss_json)) });
        let node = |node: &NodePlan| {
            let commands =
                jobs_of(node).map(|(purpose, job)| json!({ "purpose": purpose, "words": words(job) }));
            json!({ "name": node.name, "address": node.address, "commands": Json::from_iter(commands) })
        };
        let document = json!({
            "schema": 1,
            "file_system": self.file_system,
            "programs": Json::from_iter(programs.iter().map(program)),
            "nodes": Json::from_iter(plan.nodes.iter().map(node)),
            "power_losses": Json::from_iter(kept.losses.iter().map(loss)),
        });
        fs::write(folder.join("report.json"), format!("{document:#}\n"))
    }

    fn describe(&self, plan: &Plan, programs: &[Program], kept: &Kept, text: &mut String) -> fmt::Result {
        writeln!(text, "\nPrograms")?;
        for Program { name, path, hash, version } in programs {
            let path = path.as_ref().map_or_else(String::new, |path| format!("{path}, "));
            writeln!(text, "  {name} ({path}hash {hash:016x})")?;
            version
                .iter()
                .flat_map(|version| version.lines())
                .try_for_each(|line| writeln!(text, "    {line}"))?;
        }
        writeln!(text, "\nCommands, in the folder {FOLDER}")?;
        for node in &plan.nodes {
            writeln!(text, "  {} ({})", node.name, node.address)?;
            let (group, first) = (&self.groups[node.group], jobs_of(node).next());
            // The last value of a variable applies.
            let variables = BTreeMap::from_iter(first.iter().flat_map(|(_, job)| job.command.env.clone()));
            for (name, value) in variables.iter().filter(|(name, _)| group.env.contains_key(*name)) {
                writeln!(text, "    environment: {name}={}", quoted([value.as_str()]))?;
            }
            if let Some(folder) = &group.workdir {
                writeln!(text, "    folder: {folder}")?;
            }
            for file in &group.env_files {
                writeln!(text, "    environment from: {file}")?;
            }
            for (purpose, job) in jobs_of(node) {
                writeln!(text, "    {purpose}: {}", quoted(words(job)))?;
            }
        }
        writeln!(text, "\nPower losses, on a disk that follows {}", self.file_system.title())?;
        for (index, at, losses) in &kept.losses {
            let (node, what) =
                (&plan.nodes[*index].name, if losses.is_empty() { "nothing" } else { "these changes:" });
            writeln!(text, "  {node}, before its start at {:.6} s, lost {what}", at.as_secs_f64())?;
            for loss in losses {
                writeln!(
                    text,
                    "    {} (last changed at {:.6} s)",
                    damage::describe(loss),
                    loss.written_at.as_secs_f64()
                )?;
            }
        }
        if kept.losses.is_empty() {
            writeln!(text, "  none")?;
        }
        if !secrets::shows_logs() {
            return writeln!(text, "\nThe nodes' {}.", secrets::LOGS_LEFT_OUT);
        }
        writeln!(
            text,
            "\nFiles\n  NODE/log                    the node's output, with the simulated second before each line\n  \
             NODE/disk                   its disk at the end of the run; `node` in it is {FOLDER}, without the project's unchanged files\n  \
             NODE/disk-after-power-loss  its disk after its last power loss, before the server started again\n  \
             report.json                 the programs, the commands and all lost ranges\n  \
             ../history.edn              the clients' operations, in Jepsen's format"
        )
    }
}

/// Erases the secrets in the files at or below `path` within `folder`, and adds those files to `erased`.
fn erase_secrets(folder: &Path, path: PathBuf, erased: &mut Vec<PathBuf>) -> io::Result<()> {
    let real = folder.join(&path);
    if !secrets::are_in_use() {
        return Ok(());
    }
    let names = [path.file_name().unwrap_or_default().into(), fs::read_link(&real).unwrap_or_default()];
    if names.iter().any(|name: &PathBuf| secrets::occur_in(name.as_os_str().as_encoded_bytes())) {
        erased.push(format!("{} (left out)", secrets::masked(&path.display().to_string())).into());
        return if real.symlink_metadata()?.is_dir() {
            fs::remove_dir_all(real)
        } else {
            fs::remove_file(real)
        };
    }
    if real.is_symlink() {
        return Ok(());
    }
    if real.is_dir() {
        return fs::read_dir(real)?
            .try_for_each(|entry| erase_secrets(folder, path.join(entry?.file_name()), erased));
    }
    let mut bytes = if real.is_file() { fs::read(&real)? } else { Vec::new() };
    if secrets::occur_in(&bytes) {
        secrets::erase(&mut bytes);
        // The file may be read-only.
        let permissions = real.metadata()?.permissions();
        fs::remove_file(&real)?;
        fs::write(&real, bytes)?;
        fs::set_permissions(&real, permissions)?;
        erased.push(path);
    }
    Ok(())
}

/// A binary or a script that the commands use.
struct Program {
    name: String,
    path: Option<String>,
    hash: u64,
    version: Option<String>,
}

fn programs_of(plan: &Plan) -> Vec<Program> {
    let program = |(name, hash): (&String, &u64)| {
        let job = plan.nodes.iter().flat_map(jobs_of).map(|(_, job)| job).find(|job| job.name == *name);
        let path = job.map(|job| secrets::masked(&job.command.program.display().to_string()));
        Program {
            name: name.clone(),
            path,
            hash: *hash,
            // A script may ignore `--version`, and print its log.
            version: job.filter(|_| secrets::shows_logs()).and_then(|job| image::version(plan, job)),
        }
    };
    plan.hashes().iter().map(program).collect()
}

fn jobs_of(node: &NodePlan) -> impl Iterator<Item = (String, &Job)> {
    let versions = node.versions.iter().map(|(from, job)| match from.0 {
        0 => ("server".into(), job),
        _ => (format!("server from {from}"), job),
    });
    let lists = [
        ("migration", node.migration.as_slice()),
        ("sidecar", &node.sidecars),
        ("init", &node.init),
        ("fault", &node.commands),
        ("client", node.client.as_slice()),
    ];
    let others =
        lists.into_iter().flat_map(|(purpose, jobs)| jobs.iter().map(move |job| (purpose.into(), job)));
    let tests =
        node.tests.iter().filter(|test| test.template.is_empty()).map(|test| (test.name.clone(), &test.job));
    node.setup.iter().map(|job| ("setup".into(), job)).chain(versions).chain(others).chain(tests)
}

fn words(job: &Job) -> Vec<&str> {
    [&job.name].into_iter().chain(&job.command.args).map(String::as_str).collect()
}

fn quoted<'a>(words: impl IntoIterator<Item = &'a str>) -> String {
    shlex::Quoter::new().allow_nul(true).join(words).unwrap_or_default()
}

fn loss_json(loss: &Loss) -> Json {
    let mut object = match &loss.what {
        Lost::Data(ranges) => json!({ "kind": "data", "ranges": ranges }),
        Lost::Length { from, to } => json!({ "kind": "length", "from": from, "to": to }),
        Lost::Creation => json!({ "kind": "creation" }),
        Lost::Deletion => json!({ "kind": "deletion" }),
        Lost::Rename { from } => {
            json!({ "kind": "rename", "from": secrets::masked(&from.to_string_lossy()) })
        }
    };
    object["path"] = secrets::masked(&loss.path.to_string_lossy()).into();
    object["changed_ns"] = nanoseconds(loss.written_at).into();
    object["text"] = damage::describe(loss).into();
    object
}
