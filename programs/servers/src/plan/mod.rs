//! The commands and files of each node, with their templates filled in.

mod filler;
mod installed;
mod job;
mod project;
mod surroundings;

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use programs::secrets;
use serde_json::json;
use sim_core::env::fingerprint::content_hash;
use sim_core::{ConfigError, SimDuration};

use crate::config::{Servers, invalid};
use crate::lookup;
use crate::outside::Outside;
use crate::template::{self, Variables};
use filler::Filler;
pub use installed::Installed;
pub(crate) use job::Job;
use job::View;
use project::Project;
pub(crate) use surroundings::{OUTPUT, Source, TestCommand};

/// The name by which every server knows its folder.
pub(crate) const FOLDER: &str = "/squall-node";

pub(crate) struct Plan {
    pub(crate) nodes: Vec<NodePlan>,
    /// The binaries and other files that the commands use, by the scenario's names for them. Empty without consent.
    pub(crate) binaries: BTreeMap<String, u64>,
    /// Whether a template refers to a value from outside the scenario.
    pub(crate) has_references: bool,
}

pub(crate) struct NodePlan {
    pub(crate) name: String,
    pub(crate) address: Ipv4Addr,
    pub(crate) group: usize,
    pub(crate) variables: Variables,
    /// Each command of the server, with the time from which it applies, in order.
    pub(crate) versions: Vec<(SimDuration, Job)>,
    pub(crate) sidecars: Vec<Job>,
    pub(crate) setup: Vec<Job>,
    /// In the order of the group's `commands`.
    pub(crate) commands: Vec<Job>,
    pub(crate) migration: Option<Job>,
    pub(crate) probe: Option<Job>,
    pub(crate) init: Vec<Job>,
    pub(crate) client: Option<Job>,
    /// The address to which a built-in client connects.
    pub(crate) server: Ipv4Addr,
    pub(crate) files: Vec<(String, String)>,
    /// Its further host names.
    hosts: Vec<String>,
    pub(crate) mounts: Vec<(PathBuf, Source)>,
    /// A template's are missing without consent.
    pub(crate) tests: Vec<TestCommand>,
    /// `None` without consent.
    pub(crate) project: Option<Arc<Project>>,
    /// The absolute path of its commands' folder, if that is not [`FOLDER`].
    workdir: Option<PathBuf>,
    /// The name of its group.
    group_name: String,
}

impl Plan {
    /// Fills in the templates, except for values from outside the scenario. The commands cannot start.
    pub(crate) fn new(settings: &Servers, nodes: u32) -> Result<Plan, ConfigError> {
        Plan::filled(settings, nodes, &Outside::unread())
    }

    fn filled(settings: &Servers, nodes: u32, outside: &Arc<Outside>) -> Result<Plan, ConfigError> {
        settings.check(nodes)?;
        let mut all = Vec::new();
        for (number, (group, count)) in settings.groups.iter().zip(settings.counts(nodes)).enumerate() {
            for index in 0..count {
                let (name, address) =
                    (format!("{}{index}", group.name), Ipv4Addr::new(10, 0, 0, all.len() as u8 + 1));
                let fields = json!({ "name": name, "address": address, "index": index, "group": group.name });
                all.push((name, address, number, fields));
            }
        }
        let of =
            |number: usize| all.iter().filter(|node| node.2 == number).map(|node| node.3.clone()).collect();
        let groups: Variables = settings
            .groups
            .iter()
            .enumerate()
            .map(|(number, group)| (group.name.clone(), of(number)))
            .collect();
        let everyone: Vec<_> = all.iter().map(|node| &node.3).collect();
        let hosts: Vec<(&str, Ipv4Addr)> = all.iter().map(|node| (node.0.as_str(), node.1)).collect();
        let plan = |(name, address, group, fields): &(String, Ipv4Addr, usize, serde_json::Value)| {
            let mut variables =
                template::variables(json!({ "nodes": everyone, "groups": groups, "folder": FOLDER }));
            variables.extend(template::variables(fields.clone()));
            Filler { settings, outside, group: *group, variables }.node(name, *address, &hosts)
        };
        let nodes = all.iter().map(plan).collect::<Result<_, _>>()?;
        let has_references = outside.is_consulted();
        let plan = Plan { nodes, binaries: BTreeMap::new(), has_references };
        plan.check_surroundings().map(|()| plan)
    }

    /// Returns a plan whose commands may start, or the reason why they may not.
    pub(crate) fn admitted(settings: &Servers, nodes: u32) -> Result<Plan, ConfigError> {
        let text = serde_json::to_string(settings).unwrap_or_default();
        let replacement = Plan::new(settings, nodes)?.ask_consent(settings, content_hash(&text))?;
        let outside = Outside::of(settings);
        let complete = |mut plan: Plan| {
            plan.admit_project(settings, &outside)?;
            plan.admit_programs(settings, replacement.as_deref())?;
            plan.admit_surroundings(settings, &outside).map(|()| plan)
        };
        let plan = Plan::filled(settings, nodes, &outside).and_then(complete);
        outside.declare_secrets(&text);
        outside.hash().into_iter().for_each(programs::consent::admit_input);
        plan.map_err(|error| invalid(error.path, secrets::masked(&error.message)))
    }

    /// Returns the program that replaces the first server's. `digest` is a hash of the settings.
    fn ask_consent(mut self, settings: &Servers, digest: u64) -> Result<Option<String>, ConfigError> {
        supervisor::virtual_time()
            .map_err(|reason| invalid("groups", format!("servers run only in virtual time, but {reason}")))?;
        let mut names: BTreeSet<String> =
            self.nodes.iter_mut().flat_map(NodePlan::jobs).map(|job| job.name.clone()).collect();
        names.extend(
            settings.groups.iter().filter_map(|group| Some(format!("{}/*", group.template.as_ref()?))),
        );
        let replacement = programs::consent::admit_cluster(digest, &names)
            .map_err(|message| invalid("groups[0].command", message))?;
        if replacement.is_some() && self.nodes[0].versions.is_empty() {
            return Err(invalid(
                "groups[0]",
                "--bin replaces the program of `command`, which this group lacks",
            ));
        }
        Ok(replacement)
    }

    fn admit_programs(&mut self, settings: &Servers, replacement: Option<&str>) -> Result<(), ConfigError> {
        let server = self.nodes[0].versions.first().map(|(_, job)| job.name.clone());
        // The load and the check may need the packages of any group.
        let homes = Vec::from_iter(self.nodes.iter().flat_map(|node| View::of(node, &[]).homes()));
        for node in &mut self.nodes {
            let (number, group) = (node.group, &settings.groups[node.group]);
            let view = View::of(node, if group.runs_load { &homes } else { &[] });
            let mut record = |name: &str, path: &Path| {
                self.binaries.insert(name.into(), programs::consent::admit_file(path)?);
                Ok(())
            };
            for job in node.jobs() {
                let name = replacement
                    .filter(|_| Some(&job.name) == server.as_ref())
                    .unwrap_or(&job.name)
                    .to_owned();
                job.resolve(&name, group, &view, &mut record)
                    .map_err(|message| invalid(&job.setting, message))?;
            }
            for (index, name) in group.requires.iter().enumerate() {
                let recorded = lookup::find(name, group).and_then(|path| record(name, &path));
                recorded
                    .map_err(|message| invalid(format!("groups[{number}].requires[{index}]"), message))?;
            }
        }
        Ok(())
    }

    fn admit_project(&mut self, settings: &Servers, outside: &Outside) -> Result<(), ConfigError> {
        let Some(folder) = settings.groups.iter().find_map(|group| settings.project_of(group)) else {
            return Ok(());
        };
        let mut private = outside.files();
        for name in &settings.private {
            secrets::add_unknown();
            let real = Path::new(folder).join(name).canonicalize();
            private.insert(real.map_err(|error| invalid("private", format!("cannot find {name}: {error}")))?);
        }
        let project = Project::of(folder, private).map_err(|reason| invalid("project", reason))?;
        programs::consent::admit_input(content_hash(&project.hashes));
        programs::consent::admit_place(project.layout());
        for node in
            self.nodes.iter_mut().filter(|node| settings.project_of(&settings.groups[node.group]).is_some())
        {
            let is_free = |(at, _): &(PathBuf, Source)| {
                node.mounts.iter().all(|(own, _)| own != at)
                    && node.files.iter().all(|(name, _)| !Path::new(FOLDER).join(name).starts_with(at))
            };
            let mounts = Vec::from_iter(project.mounts().filter(is_free));
            node.mounts.extend(mounts);
            node.project = Some(project.clone());
            node.check_project_paths(&project)?;
        }
        Ok(())
    }

    /// Returns a hash of each program, and of each entry of the project.
    pub(crate) fn hashes(&self) -> BTreeMap<String, u64> {
        let project = self.nodes.iter().find_map(|node| node.project.as_deref());
        let binaries = self.binaries.iter().map(|(name, hash)| (secrets::masked(name), *hash));
        binaries.chain(project.iter().flat_map(|own| own.hashes.clone())).collect()
    }
}

impl NodePlan {
    fn jobs(&mut self) -> impl Iterator<Item = &mut Job> {
        let lists =
            [&mut self.commands, &mut self.sidecars, &mut self.setup, &mut self.init].into_iter().flatten();
        self.versions
            .iter_mut()
            .map(|(_, job)| job)
            .chain(lists)
            .chain(self.tests.iter_mut().map(|test| &mut test.job))
            .chain(&mut self.migration)
            .chain(&mut self.probe)
            .chain(&mut self.client)
    }
}
