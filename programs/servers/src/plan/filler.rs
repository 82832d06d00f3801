//! Fills in the templates of one node.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use sim_core::{ConfigError, SimDuration};
use supervisor::Command;

use super::{FOLDER, Job, NodePlan};
use crate::config::{Readiness, ServerClient, Servers, invalid};
use crate::outside::Outside;
use crate::template::{self, Variables};

pub(super) struct Filler<'a> {
    pub(super) settings: &'a Servers,
    pub(super) outside: &'a Arc<Outside>,
    pub(super) group: usize,
    pub(super) variables: Variables,
}

impl Filler<'_> {
    pub(super) fn node(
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
            workdir: self.workdir()?,
            group_name: group.name.clone(),
            variables: self.variables,
        })
    }

    fn workdir(&self) -> Result<Option<PathBuf>, ConfigError> {
        let Some(source) = &self.settings.groups[self.group].workdir else { return Ok(None) };
        Ok(Some(Path::new(FOLDER).join(self.text(&format!("groups[{}].workdir", self.group), source)?)))
    }

    fn named_jobs(&self, setting: &str, sources: &BTreeMap<String, String>) -> Result<Vec<Job>, ConfigError> {
        sources.iter().map(|(name, source)| self.job(format!("{setting}.{name}"), source)).collect()
    }

    pub(super) fn job(&self, setting: String, source: &str) -> Result<Job, ConfigError> {
        let words = shlex::split(&self.text(&setting, source)?);
        let mut words = words.ok_or_else(|| invalid(&setting, "a quote is not closed"))?.into_iter();
        let name = words.next().ok_or_else(|| invalid(&setting, "the command is empty"))?;
        self.job_of(setting, name, words.collect())
    }

    pub(super) fn job_of(
        &self,
        setting: String,
        name: String,
        args: Vec<String>,
    ) -> Result<Job, ConfigError> {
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
        let of_files = self.outside.variables_in(&group.env_files);
        command
            .env
            .extend(of_files.map_err(|reason| invalid(format!("groups[{}].env_files", self.group), reason))?);
        command.env.extend(self.texts(&format!("groups[{}].env", self.group), &group.env)?);
        (command.cpus, command.limits.cpu, command.limits.memory) =
            (group.cpus, Duration::from(limits.cpu), limits.memory.0);
        Ok(Job::new(name, setting, command))
    }

    fn texts(
        &self,
        setting: &str,
        sources: &BTreeMap<String, String>,
    ) -> Result<Vec<(String, String)>, ConfigError> {
        let render = |(name, source): (&String, &String)| {
            let text = template::render_setting(source, &self.variables, self.outside);
            Ok((name.clone(), text.map_err(|message| invalid(format!("{setting}[{name:?}]"), message))?))
        };
        sources.iter().map(render).collect()
    }

    pub(super) fn text(&self, setting: &str, source: &str) -> Result<String, ConfigError> {
        template::render_setting(source, &self.variables, self.outside)
            .map_err(|message| invalid(setting, message))
    }
}
