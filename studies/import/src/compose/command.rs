//! The commands of a service: the one that it runs, and the sign that it is ready.

use std::path::Path;

use servers::config::recipes::Recipe;

use super::dockerfile::{Image, tcp_port};
use super::files::Layer;
use super::project::{normalized, text_of};
use super::service::Service;
use super::variables::{self, Variables};
use super::words::Scanner;
use crate::document::Node;
use crate::error::ImportError;

/// A command line.
#[derive(Clone, Debug, Default)]
pub(super) struct Line {
    pub(super) template: String,
    /// Its words, with `${NAME}` for each variable that is set.
    pub(super) words: Vec<String>,
    /// Whether the file has more, after an operator at which Compose stops.
    pub(super) is_cut: bool,
}

pub(super) enum Ready {
    Command(Line),
    Port(u16),
}

impl Line {
    /// Joins the entrypoint and the command. The service's own entrypoint discards the image's command.
    pub(super) fn of(
        service: &Service<'_>,
        image: &Image,
        variables: &Variables,
    ) -> Result<Line, ImportError> {
        let entrypoint = Line::stated(service.last("entrypoint").node, variables)?;
        let command = Line::stated(service.last("command").node, variables)?;
        let command = command.or_else(|| entrypoint.is_none().then(|| Line::literal(&image.command)));
        Ok(entrypoint.unwrap_or_else(|| Line::literal(&image.entrypoint)).then(command.unwrap_or_default()))
    }

    pub(super) fn literal(words: &[String]) -> Line {
        let template = Vec::from_iter(words.iter().map(|word| variables::word(word))).join(" ");
        Line { template, words: words.into(), is_cut: false }
    }

    /// Returns the file name of its program.
    pub(super) fn program(&self) -> Option<&str> {
        self.words.first()?.rsplit('/').next()
    }

    /// Returns the line without its first word, unless that is quoted or has a variable.
    pub(super) fn arguments(&self) -> Option<Line> {
        let (first, words) = self.words.split_first()?;
        let template = self.template.strip_prefix(first)?.trim_start().into();
        Some(Line { template, words: words.into(), is_cut: self.is_cut })
    }

    pub(super) fn then(self, next: Line) -> Line {
        let template = format!("{} {}", self.template, next.template).trim().into();
        Line { template, words: [self.words, next.words].concat(), is_cut: self.is_cut || next.is_cut }
    }

    /// Returns a shell's line with the recipe's command in place of the server's, if its script starts that.
    pub(super) fn around(&self, recipe: &Recipe) -> Option<Line> {
        self.program().filter(|program| program.ends_with("sh"))?;
        let template = self.template.replace("docker-entrypoint.sh ", "");
        let mut names = recipe.programs.iter().flat_map(|own| template.match_indices(own.as_str()));
        let (before, after) = names.find_map(|(start, name)| {
            let (before, after) = (command_start(&template[..start])?, &template[start + name.len()..]);
            after.starts_with([' ', '\n', ';', '"', '\'']).then_some((before, after))
        })?;
        let command = Vec::from_iter(recipe.command().split_whitespace()).join(" ");
        let arguments = match (&recipe.include, after.strip_prefix(' ')) {
            (Some((option, _)), Some(rest)) if rest.starts_with('/') => format!(" {option} {rest}"),
            (Some((option, folder)), Some(rest)) if rest.starts_with(char::is_alphanumeric) => {
                format!(" {option} {folder}/{rest}")
            }
            _ => after.into(),
        };
        Some(Line { template: format!("{before}{command}{arguments}"), ..self.clone() })
    }

    /// Returns the arguments for a recipe's command, if that is all that this line adds.
    pub(super) fn options_for(&self, recipe: &Recipe) -> Option<Line> {
        let Some(first) = self.words.first() else { return Some(Line::default()) };
        if self.program().is_some_and(|program| program.starts_with("docker-entrypoint")) {
            return self.arguments()?.options_for(recipe);
        }
        let is_server =
            self.program().is_some_and(|program| recipe.programs.iter().any(|own| own == program));
        let is_argument = first.starts_with('-') || first.ends_with(".conf");
        let options = if is_server { self.arguments()? } else { is_argument.then(|| self.clone())? };
        let file = options.words.first().filter(|word| !word.starts_with(['-', '$']));
        let Some(((option, folder), file)) = recipe.include.as_ref().zip(file) else { return Some(options) };
        let path = text_of(&normalized(&Path::new(folder).join(file)));
        Some(match options.arguments() {
            Some(rest) => Line::literal(&[option.clone(), path]).then(rest),
            None => Line::literal(std::slice::from_ref(option)).then(options),
        })
    }

    /// Reads a command in either form. As in Compose, a string is split after its variables are filled in.
    fn stated(node: Node<'_>, variables: &Variables) -> Result<Option<Line>, ImportError> {
        if node.is_map() || node.items().any(Node::is_map) {
            return Err(node.error(format!(
                "{}: expected a string or a list of strings; quote a text that has `: `",
                node.key()
            )));
        }
        if !node.is_scalar() {
            return node.exists().then(|| Line::listed(node.items(), variables)).transpose();
        }
        let words = shlex::split(&Scanner::default().take(&variables.shown(node)))
            .ok_or_else(|| node.error(format!("{}: a quote is not closed", node.key())))?;
        let (template, is_cut) = variables.line(node)?;
        Ok(Some(Line { template, words, is_cut }))
    }

    fn listed<'n>(
        items: impl Iterator<Item = Node<'n>> + Clone,
        variables: &Variables,
    ) -> Result<Line, ImportError> {
        let templates: Vec<String> =
            items.clone().map(|item| variables.word(item)).collect::<Result<_, _>>()?;
        Ok(Line {
            template: templates.join(" "),
            words: items.map(|item| variables.shown(item)).collect(),
            is_cut: false,
        })
    }
}

impl Ready {
    /// Returns the service's health check, or else the image's, or else the port that `line` evidently listens on.
    pub(super) fn of(
        service: &Service<'_>,
        image: &Image,
        line: &Line,
        variables: &Variables,
    ) -> Result<Option<Ready>, ImportError> {
        let (disable, test) =
            (service.last("healthcheck.disable").node, service.last("healthcheck.test").node);
        let shell = || Line::literal(&["sh".into(), "-c".into()]);
        disable.apply();
        let check = match test.items().next().map(Node::text) {
            _ if variables.peek(disable) == "true" => Line::default(),
            Some("NONE") => Line::default(),
            Some("CMD") => Line::listed(test.items().skip(1), variables)?,
            Some("CMD-SHELL") => shell().then(Line::listed(test.items().skip(1), variables)?),
            Some(_) => return Err(test.error("test: the list must begin with CMD, CMD-SHELL or NONE")),
            None if test.is_scalar() => shell().then(Line::listed([test].into_iter(), variables)?),
            None => Line::literal(&image.health),
        };
        test.apply();
        if !check.words.is_empty() {
            return Ok(Some(Ready::Command(check)));
        }
        Ok(port(service, image, line, variables).map(Ready::Port))
    }
}

/// Returns a shell's line without the folder at its end, if a command of the script begins there.
fn command_start(line: &str) -> Option<&str> {
    let start = line.trim_end_matches(|own: char| own == '/' || own.is_alphanumeric());
    let is_whole_name = start.len() == line.len() || line.ends_with('/');
    let is_in_expression = start.rfind("{{") > start.rfind("}}");
    let before = start.trim_end_matches([' ', '\t']).trim_end_matches("exec").trim_end_matches([' ', '\t']);
    let begins_script = before.strip_suffix(['"', '\'']).is_some_and(|options| options.ends_with("c "));
    let begins_command = before.ends_with([';', '&', '\n']) || before.ends_with("then");
    (is_whole_name && !is_in_expression && (begins_script || begins_command)).then_some(start)
}

/// Services often share an image, and only one of them listens. So the image's ports count only with its own command.
fn port(service: &Service<'_>, image: &Image, line: &Line, variables: &Variables) -> Option<u16> {
    let stated = [service.items("ports"), service.items("expose")].concat();
    let is_tcp = |port: &&Layer<'_>| port.node.get("protocol").text() != "udp";
    let inner =
        |port: &Layer<'_>| tcp_port(variables.shown(port.short_or("target").node).rsplit(':').next()?);
    let mut ports = Vec::from_iter(stated.iter().filter(is_tcp).filter_map(inner));
    if stated.is_empty()
        && !service.last("command").node.exists()
        && !service.last("entrypoint").node.exists()
    {
        ports.clone_from(&image.ports);
    }
    ports.sort_unstable();
    ports.dedup();
    if ports.len() > 1 {
        // Node.js takes its debugger's port so.
        let words =
            line.words.iter().flat_map(|word| word.split(' ')).filter(|word| !word.starts_with("--inspect"));
        let numbers = Vec::from_iter(words.flat_map(|word| word.split(|own: char| !own.is_ascii_digit())));
        ports.retain(|port| numbers.contains(&port.to_string().as_str()));
    }
    if let [only] = ports[..] { Some(only) } else { None }
}
