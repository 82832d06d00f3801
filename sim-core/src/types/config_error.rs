//! The error of an invalid configuration.

/// An invalid field in a run's configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigError {
    /// Path of the field: `faults[2].target`. It is empty if the validated value is wrong as a whole.
    pub path: String,
    /// Description of the error and how to fix it.
    pub message: String,
}

/// An invalid field, with the names that it may take, for "did you mean" suggestions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InvalidSetting {
    pub error: ConfigError,
    pub names: Vec<String>,
}

impl ConfigError {
    /// Creates the error of the field at `path`.
    #[must_use]
    pub fn new(path: impl Into<String>, message: impl Into<String>) -> ConfigError {
        ConfigError { path: path.into(), message: message.into() }
    }

    /// Returns the error with its path below `parent`.
    #[must_use]
    pub fn within(self, parent: &str) -> ConfigError {
        let path = if self.path.is_empty() { parent.to_string() } else { format!("{parent}.{}", self.path) };
        ConfigError { path, ..self }
    }
}

impl From<ConfigError> for InvalidSetting {
    fn from(error: ConfigError) -> InvalidSetting {
        InvalidSetting { error, names: Vec::new() }
    }
}

impl InvalidSetting {
    /// Returns the error with its path below `parent`.
    #[must_use]
    pub fn within(self, parent: &str) -> InvalidSetting {
        InvalidSetting { error: self.error.within(parent), ..self }
    }
}

impl std::fmt::Display for ConfigError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if !self.path.is_empty() {
            write!(f, "{}: ", self.path)?;
        }
        f.write_str(&self.message)
    }
}

impl std::error::Error for ConfigError {}
