//! The commands and files of each node, with their templates filled in.

mod project;
mod surroundings;

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::path::{self, Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use serde_json::json;
use sim_core::__private::content_hash;
use sim_core::{ConfigError, SimDuration};
use supervisor::Command;

use crate::config::{Readiness, ServerClient, ServerGroup, Servers, invalid};
use crate::lookup;
use crate::template::{self, Variables};
use project::Project;
pub(crate) use surroundings::{OUTPUT, Source, TestCommand};

/// The name by which every server knows its folder.
pub(crate) const FOLDER: &str = "/squall-node";

pub(crate) struct Plan {
    pub(crate) nodes: Vec<NodePlan>,
    /// The binaries and other files that the commands use, by the scenario's names for them. Empty without consent.
    pub(crate) binaries: BTreeMap<String, u64>,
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
    /// The name of its group.
    group_name: String,
}

/// A command, and the setting that it comes from.
#[derive(Clone, Debug)]
pub(crate) struct Job {
    /// The program as the scenario names it.
    pub(crate) name: String,
    setting: String,
    pub(crate) command: Command,
}

impl Plan {
    /// Fills in the templates. The commands cannot start yet.
    pub(crate) fn new(settings: &Servers, nodes: u32) -> Result<Plan, ConfigError> {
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
            Filler { settings, group: *group, variables }.node(name, *address, &hosts)
        };
        let plan = Plan { nodes: all.iter().map(plan).collect::<Result<_, _>>()?, binaries: BTreeMap::new() };
        plan.check_surroundings().map(|()| plan)
    }

    /// Returns a plan whose commands may start, or the reason why they may not.
    pub(crate) fn admitted(settings: &Servers, nodes: u32) -> Result<Plan, ConfigError> {
        let mut plan = Plan::new(settings, nodes)?;
        supervisor::virtual_time()
            .map_err(|reason| invalid("groups", format!("servers run only in virtual time, but {reason}")))?;
        let server = plan.nodes[0].versions.first().map(|(_, job)| job.name.clone());
        let mut names: BTreeSet<String> =
            plan.nodes.iter_mut().flat_map(NodePlan::jobs).map(|job| job.name.clone()).collect();
        names.extend(
            settings.groups.iter().filter_map(|group| Some(format!("{}/*", group.template.as_ref()?))),
        );
        // A mount can replace a library.
        let is_plain =
            |group: &ServerGroup| group.env.is_empty() && group.mounts.is_empty() && group.template.is_none();
        let is_simple = names.len() == 1
            && settings.project.is_none()
            && settings.load.is_none()
            && settings.groups.iter().all(is_plain);
        let digest = content_hash(&serde_json::to_string(settings).unwrap_or_default());
        let replacement = programs::__private::admit_cluster(digest, &names, is_simple)
            .map_err(|message| invalid("groups[0].command", message))?;
        if replacement.is_some() && server.is_none() {
            return Err(invalid(
                "groups[0]",
                "--bin replaces the program of `command`, which this group lacks",
            ));
        }
        plan.admit_project(settings)?;
        for node in &mut plan.nodes {
            let (number, group, project) = (node.group, &settings.groups[node.group], node.project.clone());
            let mut record = |name: &str, path: &Path| {
                plan.binaries.insert(name.into(), programs::__private::admit_file(path)?);
                Ok(())
            };
            for job in node.jobs() {
                let name = replacement
                    .as_deref()
                    .filter(|_| Some(&job.name) == server.as_ref())
                    .unwrap_or(&job.name)
                    .to_owned();
                job.resolve(&name, group, project.as_deref(), &mut record)
                    .map_err(|message| invalid(&job.setting, message))?;
            }
            for (index, name) in group.requires.iter().enumerate() {
                let recorded = lookup::find(name, group).and_then(|path| record(name, &path));
                recorded
                    .map_err(|message| invalid(format!("groups[{number}].requires[{index}]"), message))?;
            }
        }
        plan.admit_surroundings(settings).map(|()| plan)
    }

    fn admit_project(&mut self, settings: &Servers) -> Result<(), ConfigError> {
        let Some(folder) = settings.groups.iter().find_map(|group| settings.project_of(group)) else {
            return Ok(());
        };
        let project = Project::of(folder).map_err(|reason| invalid("project", reason))?;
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
        }
        Ok(())
    }

    /// Returns a hash of each program, and of each entry of the project.
    pub(crate) fn hashes(&self) -> BTreeMap<String, u64> {
        let project = self.nodes.iter().find_map(|node| node.project.as_deref());
        self.binaries.clone().into_iter().chain(project.iter().flat_map(|own| own.hashes.clone())).collect()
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

impl Job {
    /// Makes the paths absolute, because each node runs in a folder of its own.
    fn resolve(
        &mut self,
        program: &str,
        group: &ServerGroup,
        project: Option<&Project>,
        record: &mut impl FnMut(&str, &Path) -> Result<(), String>,
    ) -> Result<(), String> {
        let command = &mut self.command;
        command.program =
            project.and_then(|own| own.program(program)).map_or_else(|| lookup::find(program, group), Ok)?;
        command.check().map_err(|error| error.to_string())?;
        record(&self.name, &command.program)?;
        // A script finds the files beside it by its own path, so the node's copy must run.
        if project.is_some_and(|own| own.has_copy(&command.program)) {
            command.program = lookup::find("env", group)?;
            command.args.insert(0, program.into());
        }
        // A node has its own copy of the project's files.
        let is_copied =
            |arg: &str| project.is_some() && Path::new(arg).is_relative() && !arg.starts_with("..");
        let is_real = |arg: &str| {
            !group.files.contains_key(arg.trim_start_matches("./"))
                && !is_copied(arg)
                && Path::new(arg).is_file()
        };
        for arg in command.args.iter_mut().filter(|arg| is_real(arg)) {
            let absolute = path::absolute(&arg).map_err(|error| format!("{arg}: {error}"))?;
            record(arg, &absolute)?;
            *arg = absolute.to_string_lossy().into_owned();
        }
        command.path = lookup::folders(group);
        command.env.splice(..0, project.map(Project::variables).unwrap_or_default());
        // Python finds the packages of `pip install --user` through the home folder, which is now the node's.
        command.env.insert(0, ("PYTHONUSERBASE".into(), "/squall-home/.local".into()));
        Ok(())
    }
}

/// Fills in the templates of one node.
struct Filler<'a> {
    settings: &'a Servers,
    group: usize,
    variables: Variables,
}

impl Filler<'_> {
    fn node(
        self,
        name: &str,
        address: Ipv4Addr,
        hosts: &[(&str, Ipv4Addr)],
    ) -> Result<NodePlan, ConfigError> {
        let (group, at) =
            (&self.settings.groups[self.group], |field: &str| format!("groups[{}].{field}", self.group));
        let list = |setting: String, sources: &[String]| -> Result<Vec<Job>, ConfigError> {
            sources
                .iter()
                .enumerate()
                .map(|(index, source)| self.job(format!("{setting}[{index}]"), source))
                .collect()
        };
        let find = |setting: String, wanted: &str| {
            let known: Vec<&str> = hosts.iter().map(|(name, _)| *name).chain(["localhost"]).collect();
            let mut all = hosts.iter().chain(&[("localhost", Ipv4Addr::LOCALHOST)]);
            let found = all.find(|(name, address)| *name == wanted || address.to_string() == wanted);
            found
                .map(|(_, address)| *address)
                .ok_or_else(|| invalid(setting, template::unknown("node", wanted, &known)))
        };
        for (index, (node, ..)) in group.disk_full.iter().enumerate() {
            find(at(&format!("disk_full[{index}]")), node)?;
        }
        let mut versions = Vec::new();
        if let Some(source) = &group.command {
            versions.push((SimDuration::ZERO, self.job(at("command"), source)?));
        }
        for (index, (from, source)) in group.upgrades.iter().enumerate() {
            versions.push((*from, self.job(at(&format!("upgrades[{index}]")), source)?));
        }
        versions.sort_by_key(|(from, _)| *from);
        let setting = format!("client.{}", self.settings.client.name());
        let (server, client) = match &self.settings.client {
            ServerClient::Absent => (address, None),
            ServerClient::Program(source) => (address, Some(self.job(setting, source)?)),
            client => {
                let setting = format!("{setting}.host");
                (find(setting.clone(), &self.text(&setting, client.host().unwrap_or(name))?)?, None)
            }
        };
        let probe = match &group.ready {
            Some(Readiness::Command(source)) => Some(self.job(at("ready"), source)?),
            _ => None,
        };
        Ok(NodePlan {
            name: name.into(),
            address,
            group: self.group,
            versions,
            sidecars: list(at("sidecars"), &group.sidecars)?,
            setup: list(at("setup"), &group.setup)?,
            commands: self.named_jobs(&at("commands"), &group.commands)?,
            migration: group.migrate.as_ref().map(|source| self.job(at("migrate"), source)).transpose()?,
            probe,
            init: if address == hosts[0].1 { list("init".into(), &self.settings.init)? } else { Vec::new() },
            client,
            server,
            files: self.texts(&at("files"), &group.files)?,
            hosts: self.hosts()?,
            mounts: self.mounts(&Vec::from_iter(hosts.iter().map(|(name, _)| *name)))?,
            tests: self.load_and_check()?,
            project: None,
            group_name: group.name.clone(),
            variables: self.variables,
        })
    }

    fn named_jobs(&self, setting: &str, sources: &BTreeMap<String, String>) -> Result<Vec<Job>, ConfigError> {
        sources.iter().map(|(name, source)| self.job(format!("{setting}.{name}"), source)).collect()
    }

    fn job(&self, setting: String, source: &str) -> Result<Job, ConfigError> {
        let words = shlex::split(&self.text(&setting, source)?);
        let mut words = words.ok_or_else(|| invalid(&setting, "a quote is not closed"))?.into_iter();
        let name = words.next().ok_or_else(|| invalid(&setting, "the command is empty"))?;
        self.job_of(setting, name, words.collect())
    }

    fn job_of(&self, setting: String, name: String, args: Vec<String>) -> Result<Job, ConfigError> {
        let (group, limits) = (&self.settings.groups[self.group], self.settings.limits);
        let mut command = Command::new(PathBuf::new(), std::env::temp_dir(), 0);
        command.args = args;
        if let Some(word) =
            command.args.iter().find(|word| ["&&", "||", "|", ">", ">>", "2>&1"].contains(&word.as_str()))
        {
            return Err(invalid(
                setting,
                format!("`{word}` needs a shell; write the command as `sh -c '…'`"),
            ));
        }
        let fixed = [("HOME", FOLDER), ("TMPDIR", "/tmp"), ("USER", "squall"), ("LOGNAME", "squall")];
        command.env = fixed.map(|(name, value)| (name.into(), value.into())).into();
        command.env.extend(self.texts(&format!("groups[{}].env", self.group), &group.env)?);
        (command.cpus, command.limits.cpu, command.limits.memory) =
            (group.cpus, Duration::from(limits.cpu), limits.memory.0);
        Ok(Job { name, setting, command })
    }

    fn texts(
        &self,
        setting: &str,
        sources: &BTreeMap<String, String>,
    ) -> Result<Vec<(String, String)>, ConfigError> {
        let render = |(name, source): (&String, &String)| {
            let text = template::render(source, &self.variables);
            Ok((name.clone(), text.map_err(|message| invalid(setting, format!("{name}: {message}")))?))
        };
        sources.iter().map(render).collect()
    }

    fn text(&self, setting: &str, source: &str) -> Result<String, ConfigError> {
        template::render(source, &self.variables).map_err(|message| invalid(setting, message))
    }
}
