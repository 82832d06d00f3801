//! Values that a scenario only refers to: variables of the environment and of `.env`, files of variables, and secrets' files.

pub mod env_file;
pub mod interpolation;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::{fmt, io};

use minijinja::value::Object;
use minijinja::{Error, ErrorKind, Value};
use programs::secrets;
use sim_core::env::fingerprint::content_hash;

use crate::config::Servers;
use env_file::Values;
use interpolation::Expansion;

/// The default file of variables.
pub const DOTENV: &str = ".env";

/// The source of a plan's references. In a template, it is the variable `env`.
pub(crate) struct Outside {
    /// `None` without consent. Each value is then its own reference.
    project: Option<PathBuf>,
    dotenv_name: String,
    dotenv: Result<Values, String>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The name of each variable or file that a template has used, with its value.
    used: BTreeSet<(String, String)>,
    /// The real paths of the files that it has read.
    files: BTreeSet<PathBuf>,
    /// The number of values that templates have asked for: so far, and before the current one.
    requests: u64,
    earlier_requests: u64,
    /// The last variable that the current template has not found.
    missing: Option<String>,
    /// The values that it has found.
    expansion: Expansion,
}

/// Returns a variable of Squall's own environment.
#[must_use]
#[expect(clippy::disallowed_methods, reason = "a scenario that may start programs refers to it")]
pub fn environment(name: &str) -> Option<String> {
    // `var` panics on these.
    std::env::var(Some(name).filter(|name| !name.is_empty() && !name.contains(['=', '\0']))?).ok()
}

impl Outside {
    /// Returns a source that reads nothing.
    pub(crate) fn unread() -> Arc<Outside> {
        let dotenv = Ok(Values::new());
        Arc::new(Outside { project: None, dotenv_name: String::new(), dotenv, state: Mutex::default() })
    }

    /// Requires consent. An invalid `.env` is an error only if a template needs it.
    pub(crate) fn of(settings: &Servers) -> Arc<Outside> {
        let project = PathBuf::from(settings.project.as_deref().unwrap_or("."));
        let has_default = settings.dotenv.is_empty() && project.join(DOTENV).is_file();
        let names = if has_default { vec![DOTENV.into()] } else { settings.dotenv.clone() };
        let dotenv_name = names.first().map_or(DOTENV, String::as_str).into();
        let mut outside = Outside {
            project: Some(project),
            dotenv_name,
            dotenv: Ok(Values::new()),
            state: Mutex::default(),
        };
        outside.dotenv = names.iter().try_fold(Values::new(), |earlier, name| {
            let mut values = Values::new();
            outside.add_variables(
                name,
                &|name| environment(name).or_else(|| earlier.get(name).cloned()),
                &mut values,
            )?;
            values.extend(earlier);
            Ok(values)
        });
        // An application may read the file itself.
        if settings.groups.iter().any(|group| settings.project_of(group).is_some()) {
            outside
                .dotenv
                .as_ref()
                .map_or_else(|_| secrets::add_unknown(), |values| outside.note_all(values));
        }
        Arc::new(outside)
    }

    /// Returns the variables of these files. A later file takes precedence.
    pub(crate) fn variables_in(&self, files: &[String]) -> Result<Values, String> {
        let mut values = Values::new();
        for name in files.iter().filter(|_| self.project.is_some()) {
            self.add_variables(name, &|name| self.variable(name), &mut values)?;
        }
        self.note_all(&values);
        Ok(values)
    }

    /// The function `file` of templates.
    pub(crate) fn file(&self, name: &str) -> Result<String, Error> {
        let reference = format!("${{{name}}}");
        self.state().requests += 1;
        if self.project.is_none() {
            return Ok(reference);
        }
        let unreadable =
            |error| Error::new(ErrorKind::InvalidOperation, format!("cannot read {name}: {error}"));
        let bytes = self.read(name).map_err(unreadable)?;
        let text =
            String::from_utf8(bytes).map_err(|_| unreadable(io::Error::other("it is not text in UTF-8")))?;
        self.state().used.insert((name.into(), text.clone()));
        self.state().expansion.count(|| Some(text)).ok_or(ErrorKind::InvalidOperation.into())
    }

    pub(crate) fn begin_template(&self) {
        let mut state = self.state();
        state.missing = None;
        state.expansion = Expansion::default();
        state.earlier_requests = state.requests;
    }

    /// Handles an error of the current template. Without consent, a filter such as `int` fails on a mere reference.
    pub(crate) fn recover(&self, kind: ErrorKind) -> Option<Result<String, String>> {
        let state = self.state();
        if self.project.is_none() {
            return (state.requests > state.earlier_requests).then(|| Ok("${…}".into()));
        }
        let name = state.missing.as_ref().filter(|_| kind == ErrorKind::UndefinedError)?;
        Some(Err(format!(
            "the variable {name} is missing; set it in the environment or in {}",
            self.dotenv_name
        )))
    }

    /// Returns why the current template lacks values: they exceed the limit, or it may have needed an unreadable `.env`.
    pub(crate) fn failure(&self) -> Option<String> {
        let state = self.state();
        state
            .expansion
            .check()
            .err()
            .or_else(|| self.dotenv.as_ref().err().filter(|_| state.missing.is_some()).cloned())
    }

    pub(crate) fn is_consulted(&self) -> bool {
        self.state().requests > 0
    }

    /// Returns a hash of the values that are in use, if there are any.
    pub(crate) fn hash(&self) -> Option<u64> {
        let used = &self.state().used;
        (!used.is_empty()).then(|| content_hash(used))
    }

    /// Declares the values in use as secrets. `settings` is the text of the model's settings.
    pub(crate) fn declare_secrets(&self, settings: &str) {
        secrets::add(self.state().used.iter().map(|(name, value)| (name.as_str(), value.as_str())), settings);
    }

    /// Returns the real paths of the files that values come from.
    pub(crate) fn files(&self) -> BTreeSet<PathBuf> {
        self.state().files.clone()
    }

    fn add_variables(
        &self,
        name: &str,
        lookup: &dyn Fn(&str) -> Option<String>,
        values: &mut Values,
    ) -> Result<(), String> {
        let unreadable = |error| format!("cannot read {name}: {error}");
        let bytes = self.read(name).map_err(unreadable)?;
        let text = files::text(&bytes).map_err(unreadable)?;
        env_file::read(&text, lookup, values).map_err(|(line, reason)| format!("{name}:{line}: {reason}"))
    }

    fn read(&self, name: &str) -> io::Result<Vec<u8>> {
        let path = self.project.clone().unwrap_or_default().join(name);
        self.state().files.extend(path.canonicalize());
        files::note_input(&path);
        read_once(&path)
    }

    fn variable(&self, name: &str) -> Option<String> {
        let value = environment(name).or_else(|| self.dotenv.as_ref().ok()?.get(name).cloned())?;
        self.state().used.insert((name.to_string(), value.clone()));
        Some(value)
    }

    fn note_all(&self, values: &Values) {
        self.state().used.extend(values.iter().map(|(name, value)| (name.to_string(), value.clone())));
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Object for Outside {
    fn get_value(self: &Arc<Outside>, key: &Value) -> Option<Value> {
        let name = key.as_str()?;
        self.state().requests += 1;
        if self.project.is_none() {
            return Some(format!("${{{name}}}").into());
        }
        self.state().expansion.check().ok()?;
        let value = self.variable(name);
        let value = self.state().expansion.count(|| value);
        if value.is_none() {
            self.state().missing = Some(name.into());
        }
        value.map(Value::from)
    }
}

/// A template can print this, so it has no value.
impl fmt::Debug for Outside {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("env")
    }
}

/// Returns a file as it was when this process first read it. So an edit during a hunt changes no run.
fn read_once(path: &Path) -> io::Result<Vec<u8>> {
    static KNOWN: Mutex<BTreeMap<PathBuf, Vec<u8>>> = Mutex::new(BTreeMap::new());
    let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    if !known.contains_key(path) {
        known.insert(path.into(), std::fs::read(path)?);
    }
    Ok(known[path].clone())
}
