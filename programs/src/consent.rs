//! The user's consent to start programs. Only the command line gives it, and it holds for the whole process.
//!
//! A scenario is valid only if its program is admitted, so nothing that loads a scenario can start one without consent.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{self, Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::{env, fs};

use serde::{Deserialize, Serialize};
use sim_core::env::fingerprint::content_hash;
use supervisor::Command;

use crate::config::Program;
use crate::{secrets, sources};

/// Which programs may start.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Consent {
    /// The program that runs in place of the scenario's.
    pub bin: Option<String>,
    /// Whether the scenario's own program may run.
    pub is_trusted: bool,
    /// Variables that the program gets, in place of the scenario's of the same names. No output may have their values.
    #[serde(skip)]
    pub env: Variables,
    /// The program's arguments that the user has typed.
    pub args: Vec<String>,
    /// If set, nothing else may start. A page's engine gets such a consent.
    only: Option<Only>,
}

/// The commands of the scenario that a page shows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Only {
    Program(Request),
    /// The hash of a cluster's settings, its files, and the hashes of its other inputs.
    Cluster(u64, Vec<PathBuf>, BTreeSet<u64>),
}

/// The settings of a scenario that determine its command.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Request {
    bin: String,
    args: Vec<String>,
    env: Variables,
    pass_env: Vec<String>,
}

type Variables = BTreeMap<String, String>;

/// A command that may start.
#[derive(Clone, Debug)]
struct Admitted {
    command: Command,
    /// Hash of the arguments, and of the contents of the program and the files among them.
    hash: u64,
}

#[derive(Default)]
struct State {
    consent: Consent,
    admitted: BTreeMap<Request, Admitted>,
    /// The hash of the first admitted cluster's settings, and those of the files of all clusters.
    cluster: Option<u64>,
    files: BTreeMap<PathBuf, u64>,
    inputs: BTreeSet<u64>,
    places: BTreeSet<u64>,
    is_only_reading: bool,
}

static STATE: Mutex<State> = Mutex::new(State {
    consent: Consent { bin: None, is_trusted: false, env: BTreeMap::new(), args: Vec::new(), only: None },
    admitted: BTreeMap::new(),
    cluster: None,
    files: BTreeMap::new(),
    inputs: BTreeSet::new(),
    places: BTreeSet::new(),
    is_only_reading: false,
});

fn state() -> MutexGuard<'static, State> {
    STATE.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Consent {
    /// Creates the consent of the options `--bin` and `--allow-programs`.
    #[must_use]
    pub fn new(bin: Option<String>, is_trusted: bool) -> Consent {
        Consent { bin, is_trusted, ..Consent::default() }
    }

    /// Makes this the consent of the process.
    pub fn grant(self) {
        let only = self.only.clone();
        let mut state = state();
        *state = State { consent: self, ..State::default() };
        // The build's identity includes the program, and a page asks for it before it sends a scenario.
        match only {
            Some(Only::Program(request)) => drop(state.admit(request)),
            Some(Only::Cluster(_, files, inputs)) => {
                files.iter().for_each(|file| drop(state.admit_file(file)));
                state.inputs = inputs;
            }
            None => {}
        }
    }

    /// Returns the consent of this process.
    #[must_use]
    pub fn granted() -> Consent {
        state().consent.clone()
    }

    /// Returns the consent of this process narrowed to the command that it has admitted, if there is one.
    #[must_use]
    pub fn in_use() -> Option<Consent> {
        let state = state();
        let cluster = || {
            Some(Only::Cluster(state.cluster?, state.files.keys().cloned().collect(), state.inputs.clone()))
        };
        let only = state.admitted.keys().next().cloned().map(Only::Program).or_else(cluster)?;
        Some(Consent { only: Some(only), ..state.consent.clone() })
    }

    /// Returns whether another command needs `--allow-programs` to start the program in use.
    #[must_use]
    pub fn needs_trust(&self) -> bool {
        self.is_trusted || matches!(&self.only, Some(Only::Program(request)) if !request.args.is_empty())
    }
}

/// Returns a hash of all admitted programs, if there are any. Stored runs are reused only if it is equal.
#[must_use]
pub fn identity() -> Option<u64> {
    let state = state();
    // The same binaries may be in other folders elsewhere.
    let of_clusters: BTreeSet<u64> = state.files.values().chain(&state.inputs).copied().collect();
    let hashes: Vec<u64> = state.admitted.values().map(|admitted| admitted.hash).chain(of_clusters).collect();
    (!hashes.is_empty()).then(|| content_hash(&hashes))
}

/// Returns a hash of the paths from which the admitted programs start. Equal programs at other paths may read other files.
pub(crate) fn places() -> u64 {
    let state = state();
    let commands =
        Vec::from_iter(state.admitted.values().map(|own| (&own.command.program, &own.command.args)));
    content_hash(&(commands, Vec::from_iter(state.files.keys()), &state.places))
}

/// Adds the hash of another fact about this machine's paths to the premises of stored runs.
pub fn admit_place(hash: u64) {
    state().places.insert(hash);
}

/// Declares that this process only prints scenarios, so that those of clusters are valid without consent.
pub fn only_read() {
    state().is_only_reading = true;
}

/// Returns whether [`only_read`] applies.
#[must_use]
pub fn is_only_reading() -> bool {
    state().is_only_reading
}

/// Lets a cluster start `programs`, and returns the replacement of its first. `settings` is a hash of its commands.
///
/// # Errors
/// The reason why it may not.
pub fn admit_cluster(settings: u64, programs: &BTreeSet<String>) -> Result<Option<String>, String> {
    state().admit_cluster(settings, programs)
}

/// Returns the hash of a file that an admitted cluster uses.
///
/// # Errors
/// If it cannot be read.
pub fn admit_file(path: &Path) -> Result<u64, String> {
    state().admit_file(path)
}

/// Adds the hash of another input of an admitted cluster to the [`identity`].
pub fn admit_input(hash: u64) {
    state().inputs.insert(hash);
}

/// Returns the command that runs for these settings, or the reason why none may. Each node sets its folder and seed.
pub(crate) fn admit(program: &Program) -> Result<Command, String> {
    let Program { bin, args, env, pass_env, .. } = program.clone();
    state().admit(Request { bin, args, env, pass_env }).map(|admitted| admitted.command)
}

impl State {
    fn admit_cluster(
        &mut self,
        settings: u64,
        programs: &BTreeSet<String>,
    ) -> Result<Option<String>, String> {
        let Consent { bin, is_trusted, env, only, .. } = &self.consent;
        if only.as_ref().is_some_and(|only| !matches!(only, Only::Cluster(own, ..) if *own == settings)) {
            return Err("a page cannot change the settings of servers".into());
        }
        if !is_trusted {
            let names: Vec<String> = programs.iter().map(|name| format!("{name:?}")).collect();
            return Err(format!(
                "this scenario starts programs, which can do all that you can: {}; if you trust it, add --allow-programs",
                names.join(", ")
            ));
        }
        if !env.is_empty() {
            return Err("--env is for the model Program; a group of servers has the setting `env`".into());
        }
        self.cluster.get_or_insert(settings);
        Ok(bin.clone())
    }

    fn admit_file(&mut self, path: &Path) -> Result<u64, String> {
        if let Some(hash) = self.files.get(path) {
            return Ok(*hash);
        }
        let contents = fs::read(path).map_err(|error| format!("{}: {error}", path.display()))?;
        files::note_input(path);
        Ok(*self.files.entry(path.into()).or_insert(content_hash(&contents)))
    }

    fn admit(&mut self, request: Request) -> Result<Admitted, String> {
        if let Some(admitted) = self.admitted.get(&request) {
            return Ok(admitted.clone());
        }
        let Consent { bin, is_trusted, args, only, .. } = &self.consent;
        if only.as_ref().is_some_and(|only| *only != Only::Program(request.clone())) {
            return Err("a page cannot choose the program or its arguments".into());
        }
        let quoted =
            |words: &[String]| Vec::from_iter(words.iter().map(|word| format!("{word:?}"))).join(" ");
        if bin.is_none() && !is_trusted {
            let or = if request.args.is_empty() { ", or name the program with --bin" } else { "" };
            return Err(format!(
                "this scenario starts a program, which can do all that you can: {}; if you trust it, add --allow-programs{or}",
                quoted(&[std::slice::from_ref(&request.bin), &request.args].concat())
            ));
        }
        if !is_trusted && !request.args.is_empty() && request.args != *args {
            return Err(format!(
                "this scenario gives the program arguments, which can be code: {}; if you trust it, add --allow-programs",
                quoted(&request.args)
            ));
        }
        if bin.is_some() && self.admitted.keys().any(|other| other.bin != request.bin) {
            return Err(
                "--bin would replace several different programs; if you trust them, use --allow-programs"
                    .into(),
            );
        }
        let variables = self.consent.variables(&request)?;
        let admitted = resolve(bin.as_ref().unwrap_or(&request.bin), &request.args, variables)?;
        self.admitted.insert(request, admitted.clone());
        Ok(admitted)
    }
}

impl Consent {
    /// Returns the variables of a program, and declares those from outside its scenario as secrets.
    fn variables(&self, request: &Request) -> Result<Variables, String> {
        let is_new = |name: &&String| !self.env.contains_key(*name);
        if let Some(name) = request.env.keys().find(is_new).filter(|_| !self.is_trusted) {
            return Err(format!(
                "this scenario sets {name:?} to {:?}, and a variable can load any code; \
                 set it with --env, or add --allow-programs",
                request.env[name]
            ));
        }
        let mut outside = self.env.clone();
        for name in request.pass_env.iter().filter(is_new) {
            let own =
                env::var_os(name).and_then(|value| value.into_string().ok()).filter(|_| self.is_trusted);
            let missing =
                || format!("this scenario requires the variable {name:?}; give it with --env NAME=VALUE");
            outside.insert(name.clone(), own.ok_or_else(missing)?);
        }
        secrets::add(outside.iter().map(|(name, value)| (name.as_str(), value.as_str())), "");
        Ok(request.env.clone().into_iter().chain(outside).collect())
    }
}

/// Makes the paths of a command absolute, because each node runs in a folder of its own.
fn resolve(bin: &str, args: &[String], variables: Variables) -> Result<Admitted, String> {
    let program = path::absolute(find(bin)?).map_err(|error| format!("{bin}: {error}"))?;
    let program = supervisor::behind(&program).unwrap_or(program);
    let contents = match fs::read(&program) {
        // ERROR_CANT_ACCESS_FILE: a command of the Microsoft Store starts, but has no contents.
        Err(error) if cfg!(windows) && error.raw_os_error() == Some(1920) => bin.into(),
        result => result.map_err(|error| format!("{bin}: {error}"))?,
    };
    files::note_input(&program);
    let mut command = Command::new(program, env::temp_dir(), 0);
    let mut hashes = vec![content_hash(&contents), content_hash(&args)];
    hashes.extend(variables.iter().map(|variable| content_hash(&variable)));
    command.env.extend(variables);
    for arg in args {
        let contents = Path::new(arg).is_file().then(|| fs::read(arg).ok()).flatten();
        files::note_input(Path::new(arg));
        let absolute =
            contents.as_ref().and_then(|_| path::absolute(arg).ok()?.into_os_string().into_string().ok());
        hashes.extend(contents.map(|contents| content_hash(&contents)));
        command.args.push(absolute.unwrap_or_else(|| arg.clone()));
    }
    command.sources = sources::folders_of(&command, contents.starts_with(b"#!"));
    command.check().map_err(|error| error.to_string())?;
    Ok(Admitted { command, hash: content_hash(&hashes) })
}

fn find(bin: &str) -> Result<PathBuf, String> {
    let path = Path::new(bin);
    if let Some(file) = supervisor::program_at(path) {
        return Ok(file);
    } else if path.is_dir() {
        return Err(format!("{bin} is a folder; name the program in it"));
    }
    supervisor::in_path(bin).filter(|_| path.components().count() == 1).ok_or_else(|| {
        let hint = if bin.contains(' ') { "; give its arguments apart from it, after --" } else { "" };
        format!("there is no program {bin}{hint}")
    })
}

#[cfg(all(test, unix))]
mod tests {
    use super::{Consent, Only, Request, State};

    const FILE: &str = "/bin/sh";

    fn request(bin: &str, args: &[&str]) -> Request {
        Request {
            bin: bin.into(),
            args: args.iter().map(ToString::to_string).collect(),
            ..Request::default()
        }
    }

    fn admit(consent: Consent, requests: &[(&str, &[&str])]) -> Result<String, String> {
        let mut state = State { consent, ..State::default() };
        let mut last = String::new();
        for (bin, args) in requests {
            last = state.admit(request(bin, args))?.command.program.display().to_string();
        }
        Ok(last)
    }

    #[test]
    fn a_program_needs_consent() {
        let refused = admit(Consent::default(), &[(FILE, &["-c"])]).unwrap_err();
        assert!(refused.contains("\"-c\"") && refused.contains("--allow-programs"), "{refused}");
        assert_eq!(admit(Consent::new(None, true), &[(FILE, &[])]).as_deref(), Ok(FILE));
    }

    #[test]
    fn bin_replaces_one_program() {
        let consent = Consent::new(Some(FILE.into()), false);
        assert_eq!(admit(consent.clone(), &[("other", &[])]).as_deref(), Ok(FILE));
        assert!(admit(consent, &[("old", &[]), ("new", &[])]).unwrap_err().contains("several"));
    }

    #[test]
    fn bin_allows_only_the_arguments_that_the_user_has_typed() {
        let consent = Consent { args: vec!["node.py".into()], ..Consent::new(Some(FILE.into()), false) };
        assert!(admit(consent.clone(), &[(FILE, &["node.py"])]).is_ok());
        for args in [&["-c", "code"][..], &["other.py"], &["node.py", "--plugin=code"]] {
            assert!(admit(consent.clone(), &[(FILE, args)]).unwrap_err().contains("can be code"), "{args:?}");
        }
    }

    #[test]
    fn a_cluster_needs_consent_to_all_its_programs() {
        let admits =
            |consent| State { consent, ..State::default() }.admit_cluster(1, &[FILE.into()].into()).is_ok();
        let page = |only| Consent { only: Some(only), ..Consent::new(None, true) };
        assert!(!admits(Consent::default()) && admits(Consent::new(None, true)));
        assert!(!admits(Consent::new(Some(FILE.into()), false)));
        assert!(admits(page(Only::Cluster(1, Vec::new(), [].into()))));
        assert!(!admits(page(Only::Cluster(2, Vec::new(), [].into()))));
        assert!(!admits(page(Only::Program(request(FILE, &[])))));
    }

    #[test]
    fn a_page_keeps_the_program_and_its_arguments() {
        let consent = Consent { only: Some(Only::Program(request(FILE, &[]))), ..Consent::new(None, true) };
        assert!(admit(consent.clone(), &[(FILE, &[])]).is_ok());
        assert!(admit(consent.clone(), &[(FILE, &["x"])]).is_err());
        assert!(admit(consent, &[("sh", &[])]).is_err());
    }
}
