//! The parts of a node's plan that a container would provide: further host names, mounts and test commands.

use std::net::Ipv4Addr;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use sim_core::ConfigError;

use super::job::{View, followed};
use super::project::Project;
use super::{FOLDER, Filler, Job, NodePlan, Plan};
use crate::antithesis::template::{CHECK, LOAD, Phase, Template};
use crate::config::{ServerMount, Servers, invalid};
use crate::outside::Outside;
use crate::template;

/// The folder of the SDKs' output on each node, and its file.
pub(crate) const OUTPUT_FOLDER: &str = "/run/squall-antithesis";
pub(crate) const OUTPUT: &str = "/run/squall-antithesis/sdk.jsonl";

/// A [`ServerMount`] with its templates filled in.
#[derive(Clone, Debug)]
pub(crate) enum Source {
    Real(PathBuf),
    Disk,
    Node(usize, PathBuf),
    /// A symbolic link to this path in the node's folder.
    Link(PathBuf),
    Text(String),
}

impl Source {
    pub(super) fn is_link(&self) -> bool {
        matches!(self, Source::Link(_))
    }
}

pub(crate) struct TestCommand {
    pub(crate) template: String,
    pub(crate) phase: Phase,
    /// `load`, `check`, or the template's name, a slash and the file's.
    pub(crate) name: String,
    pub(crate) job: Job,
}

impl Filler<'_> {
    pub(super) fn load_and_check(&self) -> Result<Vec<TestCommand>, ConfigError> {
        let settings = self.settings;
        let sources = [(LOAD, &settings.load), (CHECK, &settings.check)];
        let mut tests = Vec::new();
        for (name, source) in sources.into_iter().filter(|_| settings.groups[self.group].runs_load) {
            let (Some(source), Some(phase)) = (source, Phase::of(name)) else { continue };
            let mut job = self.job(name.into(), source)?;
            if let Some(launcher) = launcher_of(&job.name) {
                job = self.job(name.into(), &format!("{launcher} {source}"))?;
            }
            tests.push(TestCommand { template: String::new(), phase, name: name.into(), job });
        }
        Ok(tests)
    }

    pub(super) fn hosts(&self) -> Result<Vec<String>, ConfigError> {
        let host = |(index, source): (usize, &String)| {
            let setting = format!("groups[{}].hosts[{index}]", self.group);
            let name = self.text(&setting, source)?;
            let is_part = |part: &str| {
                let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
                (1..64).contains(&part.len()) && part.bytes().all(is_allowed)
            };
            if name.split('.').all(is_part) && name != "localhost" && name.parse::<Ipv4Addr>().is_err() {
                return Ok(name);
            }
            Err(invalid(
                setting,
                format!("{name:?} is no name for a node; use letters, digits, `-`, `_` and `.`"),
            ))
        };
        self.settings.groups[self.group].hosts.iter().enumerate().map(host).collect()
    }

    pub(super) fn mounts(&self, nodes: &[&str]) -> Result<Vec<(PathBuf, Source)>, ConfigError> {
        let setting = format!("groups[{}].mounts", self.group);
        let absolute = |source: &str| {
            let path = PathBuf::from(self.text(&setting, source)?);
            if path.has_root() && path.components().all(|part| part != Component::ParentDir) {
                return Ok(path);
            }
            Err(invalid(&setting, format!("use an absolute path without `..`, found {}", path.display())))
        };
        let mount = |(at, mount): (&String, &ServerMount)| {
            let source = match mount {
                ServerMount::Real(path) => Source::Real(self.text(&setting, path)?.into()),
                ServerMount::Disk => Source::Disk,
                ServerMount::Text(text) => Source::Text(self.text(&setting, text)?),
                ServerMount::Project(path) => {
                    let target = followed(&Path::new(FOLDER).join(self.text(&setting, path)?), &[]);
                    if !target.starts_with(FOLDER) {
                        return Err(invalid(
                            &setting,
                            format!("{path} is not within the project; use `Real`"),
                        ));
                    }
                    Source::Link(target)
                }
                ServerMount::Node(node, path) => {
                    let node = self.text(&setting, node)?;
                    let index = nodes.iter().position(|name| *name == node);
                    let missing = || invalid(&setting, template::unknown("node", &node, nodes));
                    Source::Node(index.ok_or_else(missing)?, absolute(path)?)
                }
            };
            Ok((absolute(at)?, source))
        };
        let mut mounts = Vec::new();
        // An outer mount comes first. One below a link belongs where the link leads.
        for source in &self.settings.groups[self.group].mounts {
            let (at, source) = mount(source)?;
            mounts.push((followed(&at, &mounts), source));
        }
        mounts.retain(|(at, source)| !matches!(source, Source::Link(target) if target == at));
        Ok(mounts)
    }
}

/// Returns the words that run a file of Python. pytest collects files by these names.
fn launcher_of(file: &str) -> Option<&'static str> {
    let stem = file.rsplit('/').next()?.strip_suffix(".py")?;
    let is_test = stem.starts_with("test_") || stem.ends_with("_test");
    Some(if is_test { "python3 -m pytest -q -x --tb=short -p no:cacheprovider" } else { "python3" })
}

impl Plan {
    /// Returns each host name with its address. The nodes' own names come first, in their order. A group's name stands for
    /// all its nodes, unless a node has that name.
    pub(crate) fn hosts(&self) -> Vec<(String, Ipv4Addr)> {
        let mut hosts = self.node_hosts();
        let is_free =
            |node: &&NodePlan| hosts.iter().all(|(name, _)| !name.eq_ignore_ascii_case(&node.group_name));
        let groups = self.nodes.iter().filter(is_free).map(|node| (node.group_name.clone(), node.address));
        hosts.extend(Vec::from_iter(groups));
        hosts
    }

    fn node_hosts(&self) -> Vec<(String, Ipv4Addr)> {
        let further =
            self.nodes.iter().flat_map(|node| node.hosts.iter().map(|name| (name.clone(), node.address)));
        self.nodes.iter().map(|node| (node.name.clone(), node.address)).chain(further).collect()
    }

    /// Checks the host names and mounts that concern several nodes.
    pub(super) fn check_surroundings(&self) -> Result<(), ConfigError> {
        let hosts = self.node_hosts();
        let shares =
            |node: &NodePlan| node.mounts.iter().any(|(_, source)| matches!(source, Source::Node(..)));
        for node in &self.nodes {
            let is_taken = |name: &&String| {
                hosts
                    .iter()
                    .any(|(other, address)| other.eq_ignore_ascii_case(name) && *address != node.address)
            };
            if let Some(name) = node.hosts.iter().find(is_taken) {
                let reason = format!("two nodes have the name {name}; put {{{{ index }}}} in it");
                return Err(invalid(format!("groups[{}].hosts", node.group), reason));
            }
            for (_, source) in &node.mounts {
                if let Source::Node(other, _) = source
                    && shares(&self.nodes[*other])
                {
                    let name = &self.nodes[*other].name;
                    let reason = format!("{name} mounts a node's folder itself, so it cannot share one");
                    return Err(invalid(format!("groups[{}].mounts", node.group), reason));
                }
            }
        }
        Ok(())
    }

    /// Finds the real files of the mounts and templates, and tells the programs where their SDKs write.
    pub(super) fn admit_surroundings(
        &mut self,
        settings: &Servers,
        outside: &Arc<Outside>,
    ) -> Result<(), ConfigError> {
        for node in &mut self.nodes {
            for (_, source) in &mut node.mounts {
                if let Source::Real(path) = source {
                    let setting = format!("groups[{}].mounts", node.group);
                    let missing =
                        |error| invalid(setting, format!("cannot read {}: {error}", path.display()));
                    *path = path.canonicalize().map_err(missing)?;
                }
            }
            let setting = format!("groups[{}].template", node.group);
            let mut record = |name: &str, path: &Path| {
                self.binaries.insert(name.into(), programs::consent::admit_file(path)?);
                Ok(())
            };
            node.admit_templates(settings, outside, &setting, &mut record)
                .map_err(|reason| invalid(setting, reason))?;
            if settings.antithesis().is_some() {
                node.connect_sdks();
            }
        }
        let tests = || self.nodes.iter().flat_map(|node| node.tests.iter().map(|test| (node.group, test)));
        let drives = |test: &TestCommand| test.phase.is_driver() || test.phase == Phase::Anytime;
        match tests().find(|(_, own)| !tests().any(|(_, test)| test.template == own.template && drives(test)))
        {
            Some((group, test)) => Err(invalid(
                format!("groups[{group}].template"),
                format!("the template {} needs a driver or an `anytime_` command", test.template),
            )),
            None => Ok(()),
        }
    }
}

impl NodePlan {
    /// Checks that the project has the node's working folder, and the target of each of its links.
    pub(super) fn check_project_paths(&self, project: &Project) -> Result<(), ConfigError> {
        let view = View::of(self, &[]);
        let links = self.mounts.iter().filter(|(_, source)| source.is_link()).map(|(at, _)| ("mounts", at));
        for (setting, path) in links.chain(self.workdir.iter().map(|path| ("workdir", path))) {
            if let Some(missing) = view.in_project(path).filter(|inner| !project.root.join(inner).exists()) {
                let reason = format!("the project has no {}", missing.display());
                return Err(invalid(format!("groups[{}].{setting}", self.group), reason));
            }
        }
        Ok(())
    }

    fn admit_templates(
        &mut self,
        settings: &Servers,
        outside: &Arc<Outside>,
        setting: &str,
        record: &mut impl FnMut(&str, &Path) -> Result<(), String>,
    ) -> Result<(), String> {
        let group = &settings.groups[self.group];
        let Some(folder) = &group.template else { return Ok(()) };
        let filler = Filler { settings, outside, group: self.group, variables: self.variables.clone() };
        let view = View::of(self, &[]);
        for template in Template::all_in(folder)? {
            for file in template.files()? {
                record(&format!("{}/{}", template.name, file.display()), &template.folder.join(file))?;
            }
            for (file, phase) in template.commands()? {
                let name = format!("{}/{file}", template.name);
                let mut job =
                    filler.job_of(setting.into(), name.clone(), Vec::new()).map_err(|error| error.message)?;
                job.resolve(&template.folder.join(file).to_string_lossy(), group, &view, record)?;
                self.tests.push(TestCommand { template: template.name.clone(), phase, name, job });
            }
            if self.mounts.iter().all(|(at, _)| *at != template.home()) {
                self.mounts.push((template.home(), Source::Real(template.folder)));
            }
        }
        Ok(())
    }

    /// The commands of `setup` get no sink, because runs share their result.
    fn connect_sdks(&mut self) {
        let variables = [("ANTITHESIS_SDK_LOCAL_OUTPUT", OUTPUT), ("ANTITHESIS_OUTPUT_DIR", OUTPUT_FOLDER)];
        let connect =
            |job: &mut Job| job.command.env.extend(variables.map(|(name, to)| (name.into(), to.into())));
        let setup = std::mem::take(&mut self.setup);
        self.jobs().for_each(connect);
        self.setup = setup;
    }
}
