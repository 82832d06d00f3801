//! The variables in a Compose file's values. They become references of templates, and their values stay outside.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use servers::outside::env_file::{self, Values};
use servers::outside::interpolation::{self, Expansion, Part, Rule, Variable};
use servers::outside::{DOTENV, environment};

use super::Remarks;
use super::project::normalized;
use super::words::Scanner;
use crate::document::Node;
use crate::error::ImportError;

const PROJECT_NAME: &str = "COMPOSE_PROJECT_NAME";

pub(super) struct Variables {
    dotenv: Values,
    /// The real files of those values. An earlier one takes precedence.
    pub(super) files: Vec<PathBuf>,
    /// The value of [`PROJECT_NAME`] if nothing sets it.
    pub(super) project_name: String,
    /// Each variable that has neither a value nor a default, and whether the file requires one.
    unset: RefCell<BTreeMap<String, bool>>,
}

impl Variables {
    /// Reads the `.env` beside a Compose file.
    pub(super) fn beside(path: &Path, current: &Path) -> Result<Variables, ImportError> {
        let folder = normalized(&current.join(path).with_file_name(""));
        let mut project_name = folder.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
        project_name.retain(|own| own.is_ascii_alphanumeric() || "-_".contains(own));
        let mut variables =
            Variables { dotenv: Values::new(), files: Vec::new(), project_name, unset: RefCell::default() };
        let name = path.with_file_name(DOTENV);
        if current.join(&name).is_file() {
            variables.add_defaults(&normalized(&current.join(&name)), &name.display().to_string())?;
        }
        Ok(variables)
    }

    /// Adds the variables of a file that have no value yet. Returns the names that keep another value.
    pub(super) fn add_defaults(&mut self, real: &Path, name: &str) -> Result<Vec<String>, ImportError> {
        let mut conflicts = Vec::new();
        if self.files.iter().all(|known| known != real) {
            for (name, value) in self.in_file(real, name)? {
                if *self.dotenv.entry(name.clone()).or_insert(value.clone()) != value {
                    conflicts.push(name);
                }
            }
            self.files.push(real.into());
        }
        Ok(conflicts)
    }

    /// Reads a file of variables. Only their names may reach the scenario.
    pub(super) fn in_file(&self, real: &Path, name: &str) -> Result<Values, ImportError> {
        let text = files::read(real).map_err(|error| ImportError::in_file(name, error))?;
        let mut values = Values::new();
        env_file::read(&text, &|name| self.value(name), &mut values)
            .map_err(|(line, reason)| ImportError::at(name, line, reason))?;
        Ok(values)
    }

    pub(super) fn is_set(&self, name: &str) -> bool {
        self.value(name).is_some()
    }

    /// Returns a value as Compose sees it. It serves a decision, or names a file to read.
    pub(super) fn peek(&self, node: Node<'_>) -> String {
        evaluated(node.text(), &|name| self.built_in(name).or_else(|| self.value(name)))
    }

    /// Returns a value with its defaults filled in, and `${NAME}` for each variable that is set.
    pub(super) fn shown(&self, node: Node<'_>) -> String {
        self.shown_part(node.text())
    }

    pub(super) fn shown_part(&self, text: &str) -> String {
        evaluated(text, &|name| self.built_in(name).or_else(|| self.placeholder(name)))
    }

    /// Returns `${NAME}` for a variable that is set and not empty.
    pub(super) fn placeholder(&self, name: &str) -> Option<String> {
        self.value(name).map(|value| if value.is_empty() { value } else { format!("${{{name}}}") })
    }

    /// Returns the variables that a text uses, of those that are set.
    pub(super) fn set_in(&self, text: &str) -> Vec<String> {
        let names = RefCell::new(Vec::new());
        evaluated(text, &|name| self.placeholder(name).inspect(|_| names.borrow_mut().push(name.into())));
        names.into_inner()
    }

    /// Returns the template for a text that may have the placeholders of these variables.
    pub(super) fn restored(&self, mut rest: &str, names: &[String]) -> String {
        let mut template = String::new();
        while let Some((before, (name, after))) =
            rest.split_once("${").and_then(|(before, own)| Some((before, own.split_once('}')?)))
        {
            template += &escaped(before);
            template += &if names.iter().any(|own| own == name) {
                self.reference(name)
            } else {
                escaped(&format!("${{{name}}}"))
            };
            rest = after;
        }
        template + &escaped(rest)
    }

    /// Returns a value that needs no variable which is set.
    pub(super) fn constant(&self, node: Node<'_>) -> Option<String> {
        Some(self.shown(node)).filter(|text| node.is_scalar() && !text.contains("${"))
    }

    /// Returns the template for a variable that must be set.
    pub(super) fn reference(&self, name: &str) -> String {
        if !self.is_set(name) {
            self.unset.borrow_mut().insert(name.into(), true);
        }
        let is_word = name.chars().all(|own| own.is_ascii_alphanumeric() || own == '_')
            && name.starts_with(|own: char| !own.is_ascii_digit());
        if is_word { format!("{{{{ env.{name} }}}}") } else { format!("{{{{ env[{}] }}}}", string(name)) }
    }

    /// Returns the active profiles.
    pub(super) fn profiles(&self) -> Vec<String> {
        self.value("COMPOSE_PROFILES").unwrap_or_default().split(',').map(|name| name.trim().into()).collect()
    }

    /// Returns the template for `text`, which is a part of `node`.
    pub(super) fn template(&self, text: &str, node: Node<'_>) -> Result<String, ImportError> {
        self.joined(text, node, escaped, "")
    }

    /// Returns the template for one word of a command.
    pub(super) fn word(&self, node: Node<'_>) -> Result<String, ImportError> {
        let text = self.joined(node.text(), node, word, " | quote")?;
        Ok(if text.is_empty() { word("") } else { text })
    }

    /// Returns the template for a command that is one string, and whether it ends early. Compose splits it like a shell,
    /// but stops at an operator such as `&&`, and has no comments.
    pub(super) fn line(&self, node: Node<'_>) -> Result<(String, bool), ImportError> {
        node.apply();
        let (mut template, mut scanner) = (String::new(), Scanner::default());
        for part in interpolation::parse(node.text().trim()).map_err(|reason| node.error(reason))? {
            match &part {
                _ if scanner.has_ended => {}
                Part::Text(text) => template += &escaped(&scanner.take(text)),
                Part::Variable(variable) => {
                    let value =
                        interpolation::evaluate(std::slice::from_ref(&part), &|name| self.value(name));
                    let is_word = value.is_ok_and(|value| {
                        !value.is_empty() && !value.contains([' ', '\t', '\n', '"', '\'', '\\'])
                    });
                    let filter = if is_word && scanner.is_bare() { " | quote" } else { "" };
                    template += &format!("{{{{ {}{filter} }}}}", self.expression(variable, true));
                }
            }
        }
        Ok((template.trim_end().into(), scanner.has_ended))
    }

    pub(super) fn remark(&self, remarks: &mut Remarks) {
        let unset = self.unset.borrow();
        let names = |is_required: bool| {
            let names = unset.iter().filter(|(_, own)| **own == is_required).map(|(name, _)| name.as_str());
            Some(Vec::from_iter(names).join(", ")).filter(|names| !names.is_empty())
        };
        remarks
            .todos
            .extend(names(true).map(|names| format!("Set {names} in the environment or in {DOTENV}.")));
        remarks.notes.extend(names(false).map(|names| {
            format!("These variables are not set, and count as empty until they are: {names}.")
        }));
    }

    /// Returns a variable that Compose or the shell provides. It is no secret.
    fn built_in(&self, name: &str) -> Option<String> {
        match name {
            "PWD" => Some(".".into()),
            PROJECT_NAME if !self.is_set(name) => Some(self.project_name.clone()),
            _ => None,
        }
    }

    fn value(&self, name: &str) -> Option<String> {
        environment(name).or_else(|| self.dotenv.get(name).cloned())
    }

    fn joined(
        &self,
        text: &str,
        node: Node<'_>,
        literal: fn(&str) -> String,
        filter: &str,
    ) -> Result<String, ImportError> {
        node.apply();
        let parts = interpolation::parse(text).map_err(|reason| node.error(reason))?;
        let part = |part: &Part| match part {
            Part::Text(text) => literal(text),
            Part::Variable(variable) => format!("{{{{ {}{filter} }}}}", self.expression(variable, true)),
        };
        Ok(parts.iter().map(part).collect())
    }

    /// A variable that `is_outermost` and set now must also be set in each run, so that a lost `.env` is an error.
    fn expression(&self, Variable { name, rule, needs_text }: &Variable, is_outermost: bool) -> String {
        if name == PROJECT_NAME && !self.is_set(name) && !matches!(rule, Rule::Alternative(_)) {
            return string(&self.project_name);
        }
        let is_missing = self.value(name).is_none_or(|value| *needs_text && value.is_empty());
        if is_missing && is_outermost && matches!(rule, Rule::Plain | Rule::Required) {
            *self.unset.borrow_mut().entry(name.clone()).or_default() |= *rule == Rule::Required;
        }
        let optional = format!("env.{name} | default('')");
        match rule {
            Rule::Plain if is_missing || !is_outermost => optional,
            Rule::Plain | Rule::Required => format!("env.{name}"),
            Rule::Default(parts) if *needs_text => {
                format!("env.{name} | default({}, true)", self.operand(parts))
            }
            Rule::Default(parts) => format!("env.{name} | default({})", self.operand(parts)),
            Rule::Alternative(parts) if *needs_text => {
                format!("({} if {optional} else '')", self.operand(parts))
            }
            Rule::Alternative(parts) => format!("({} if env.{name} is defined else '')", self.operand(parts)),
        }
    }

    fn operand(&self, parts: &[Part]) -> String {
        let part = |part: &Part| match part {
            Part::Text(text) => string(text),
            Part::Variable(variable) => format!("({})", self.expression(variable, false)),
        };
        if parts.is_empty() { string("") } else { Vec::from_iter(parts.iter().map(part)).join(" ~ ") }
    }
}

/// An invalid text stays as it is, and a missing required variable is empty.
pub(super) fn evaluated(text: &str, lookup: &dyn Fn(&str) -> Option<String>) -> String {
    let Ok(parts) = interpolation::parse(text) else { return text.into() };
    // A run refuses a text beyond the limit.
    let expansion = Expansion::default();
    let counted = |name: &str| expansion.count(|| lookup(name));
    parts.chunks(1).filter_map(|part| interpolation::evaluate(part, &counted).ok()).collect()
}

/// Returns a template whose result is this text, even beside an expression.
pub(super) fn escaped(text: &str) -> String {
    let is_special = ["{{", "{%", "{#", "\r"].iter().any(|sign| text.contains(sign))
        || text.starts_with('\n')
        || text.ends_with('{');
    if is_special { format!("{{{{ {} }}}}", string(text)) } else { text.into() }
}

/// Returns a template whose result is one word of a command.
pub(super) fn word(text: &str) -> String {
    // The library also quotes `=`, which is special only to a shell.
    let is_plain =
        !text.is_empty() && text.chars().all(|own| own.is_ascii_alphanumeric() || "-_=+,.:/@%".contains(own));
    if is_plain {
        text.into()
    } else {
        escaped(&shlex::Quoter::new().allow_nul(true).quote(text).unwrap_or_default())
    }
}

/// Returns a string of the template language.
pub(super) fn string(text: &str) -> String {
    format!("'{}'", text.replace('\\', "\\\\").replace('\'', "\\'").replace('\n', "\\n").replace('\r', "\\r"))
}
