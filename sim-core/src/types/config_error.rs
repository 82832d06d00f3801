//! The error of an invalid configuration.

/// An invalid field in a run's configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigError {
    /// Path of the field: `faults[2].target`.
    pub path: String,
    /// Description of the error and how to fix it.
    pub message: String,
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
        ConfigError { path: format!("{parent}.{}", self.path), ..self }
    }
}

impl std::fmt::Display for ConfigError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}", self.path, self.message)
    }
}

impl std::error::Error for ConfigError {}
