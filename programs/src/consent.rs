//! The user's consent to start programs. Only the command line gives it, and it holds for the whole process.
//!
//! A scenario is valid only if its program is admitted, so nothing that loads a scenario can start one without consent.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{self, Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::{env, fs};

use serde::{Deserialize, Serialize};
use sim_core::__private::content_hash;
use supervisor::Command;

use crate::config::Program;
use crate::sources;

/// Which programs may start.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Consent {
    /// The program that runs in place of the scenario's.
    pub bin: Option<String>,
    /// Whether the scenario's own program may run.
    pub is_trusted: bool,
    /// Variables that the program gets, in place of the scenario's of the same names.
    pub env: Variables,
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

/// A scenario's `bin`, `args` and `env`.
type Request = (String, Vec<String>, Variables);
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
    is_only_reading: bool,
}

static STATE: Mutex<State> = Mutex::new(State {
    consent: Consent { bin: None, is_trusted: false, env: BTreeMap::new(), only: None },
    admitted: BTreeMap::new(),
    cluster: None,
    files: BTreeMap::new(),
    inputs: BTreeSet::new(),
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
/// `--bin` alone suffices if the cluster `is_simple`: it has one program and sets no variables.
///
/// # Errors
/// The reason why it may not.
pub fn admit_cluster(
    settings: u64,
    programs: &BTreeSet<String>,
    is_simple: bool,
) -> Result<Option<String>, String> {
    state().admit_cluster(settings, programs, is_simple)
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
    state()
        .admit((program.bin.clone(), program.args.clone(), program.env.clone()))
        .map(|admitted| admitted.command)
}

impl State {
    fn admit_cluster(
        &mut self,
        settings: u64,
        programs: &BTreeSet<String>,
        is_simple: bool,
    ) -> Result<Option<String>, String> {
        let Consent { bin, is_trusted, env, only } = &self.consent;
        if only.as_ref().is_some_and(|only| !matches!(only, Only::Cluster(own, ..) if *own == settings)) {
            return Err("a page cannot change the settings of servers".into());
        }
        if !(*is_trusted || bin.is_some() && is_simple) {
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
        Ok(*self.files.entry(path.into()).or_insert(content_hash(&contents)))
    }

    fn admit(&mut self, request: Request) -> Result<Admitted, String> {
        if let Some(admitted) = self.admitted.get(&request) {
            return Ok(admitted.clone());
        }
        let Consent { bin, is_trusted, env, only } = &self.consent;
        if only.as_ref().is_some_and(|only| *only != Only::Program(request.clone())) {
            return Err("a page cannot choose the program or its arguments".into());
        }
        if bin.is_none() && !is_trusted {
            let words = [&request.0].into_iter().chain(&request.1).map(|word| format!("{word:?}"));
            return Err(format!(
                "this scenario starts a program, which can do all that you can: {}; \
                 if you trust it, add --allow-programs, or name the program with --bin",
                words.collect::<Vec<_>>().join(" ")
            ));
        }
        if bin.is_some() && self.admitted.keys().any(|(other, ..)| *other != request.0) {
            return Err("--bin would replace several different programs; use --allow-programs instead".into());
        }
        if let Some((name, value)) =
            request.2.iter().find(|(name, _)| !is_trusted && !env.contains_key(*name))
        {
            return Err(format!(
                "this scenario sets {name:?} to {value:?}, and a variable can load any code; \
                 set it with --env, or add --allow-programs"
            ));
        }
        let variables = request.2.clone().into_iter().chain(env.clone()).collect();
        let admitted = resolve(bin.as_ref().unwrap_or(&request.0), &request.1, variables)?;
        self.admitted.insert(request, admitted.clone());
        Ok(admitted)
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
    let mut command = Command::new(program, env::temp_dir(), 0);
    let mut hashes = vec![content_hash(&contents), content_hash(&args)];
    hashes.extend(variables.iter().map(|variable| content_hash(&variable)));
    command.env.extend(variables);
    for arg in args {
        let contents = Path::new(arg).is_file().then(|| fs::read(arg).ok()).flatten();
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
    use super::{Consent, Only, State};

    const FILE: &str = "/bin/sh";

    fn admit(consent: Consent, requests: &[(&str, &[&str])]) -> Result<String, String> {
        let mut state = State { consent, ..State::default() };
        let mut last = String::new();
        for (bin, args) in requests {
            let request = (bin.to_string(), args.iter().map(ToString::to_string).collect(), [].into());
            last = state.admit(request)?.command.program.display().to_string();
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
        assert_eq!(admit(consent.clone(), &[("other", &[]), ("other", &["x"])]).as_deref(), Ok(FILE));
        assert!(admit(consent, &[("old", &[]), ("new", &[])]).unwrap_err().contains("several"));
    }

    #[test]
    fn a_cluster_needs_consent_to_all_its_programs() {
        let admits = |consent, is_simple| {
            State { consent, ..State::default() }.admit_cluster(1, &[FILE.into()].into(), is_simple).is_ok()
        };
        let (bin, page) = (Consent::new(Some(FILE.into()), false), |only| Consent {
            only: Some(only),
            ..Consent::new(None, true)
        });
        assert!(!admits(Consent::default(), true) && admits(Consent::new(None, true), false));
        assert!(admits(bin.clone(), true) && !admits(bin, false));
        assert!(
            admits(page(Only::Cluster(1, Vec::new(), [].into())), false)
                && !admits(page(Only::Cluster(2, Vec::new(), [].into())), false)
        );
        assert!(!admits(page(Only::Program((FILE.into(), Vec::new(), [].into()))), true));
    }

    #[test]
    fn a_page_keeps_the_program_and_its_arguments() {
        let consent = Consent {
            only: Some(Only::Program((FILE.into(), Vec::new(), [].into()))),
            ..Consent::new(None, true)
        };
        assert!(admit(consent.clone(), &[(FILE, &[])]).is_ok());
        assert!(admit(consent.clone(), &[(FILE, &["x"])]).is_err());
        assert!(admit(consent, &[("sh", &[])]).is_err());
    }
}
