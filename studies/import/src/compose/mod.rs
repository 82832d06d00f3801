//! Turns a Compose file into a scenario of the model `Servers`. It reads files, and starts no program.
//!
//! `files → services with their layers → groups → YAML`. It follows the Compose specification, and compose-go where that
//! is silent. A value that no step applies gets a note.

mod command;
mod dockerfile;
mod files;
mod group;
mod image;
mod leftovers;
mod mounts;
mod names;
mod project;
mod service;
mod stand_in;
mod variables;
mod volumes;
mod words;
mod write;

use std::path::Path;

pub use files::find;

use crate::document::Node;
use crate::error::ImportError;
use files::Files;
use group::Group;
use project::Project;
use service::Service;
use variables::Variables;

/// A scenario, and what its user must know.
pub struct Translation {
    /// The scenario as YAML. Its first comment repeats the remarks.
    pub text: String,
    pub remarks: Remarks,
}

/// Sentences for the user. None has a value from outside the Compose file.
#[derive(Debug, Default)]
pub struct Remarks {
    /// The local program for each service's image.
    pub stand_ins: Vec<String>,
    /// The steps that the first run requires.
    pub todos: Vec<String>,
    /// The differences from Compose, and the keys that have no effect.
    pub notes: Vec<String>,
}

/// The inputs of every step.
struct Context<'a> {
    files: &'a Files,
    services: &'a [Service<'a>],
    project: &'a Project,
    variables: &'a Variables,
}

impl Remarks {
    /// Notes an item of a service's list that has no effect.
    fn omit(&mut self, key: &str, item: Node<'_>, reason: &str) {
        item.apply();
        let sentence = format!("Not applied: an item of `{key}` ({}), because {reason}.", item.place());
        if !self.notes.contains(&sentence) {
            self.notes.push(sentence);
        }
    }

    /// Adds a step, unless another service has asked for it.
    fn todo(&mut self, sentence: String) {
        if !self.todos.contains(&sentence) {
            self.todos.push(sentence);
        }
    }

    /// Returns each list that has a sentence, with its heading.
    pub fn sections(&self) -> impl Iterator<Item = (&'static str, &[String])> {
        let all = [
            ("Squall runs no images, but the programs of this machine", &self.stand_ins),
            ("Notes", &self.notes),
            ("To do", &self.todos),
        ];
        all.into_iter().filter(|(_, list)| !list.is_empty()).map(|(heading, list)| (heading, &list[..]))
    }
}

/// Translates the Compose file at `path`. The scenario's paths count from the folder `current`.
///
/// # Errors
/// Fails on a file that Compose rejects too, or that starts no service.
pub fn translate(path: &Path, current: &Path) -> Result<Translation, ImportError> {
    let mut remarks = Remarks::default();
    let mut variables = Variables::beside(path, current)?;
    let files = Files::load(path, current, &mut variables, &mut remarks)?;
    if let Some(name) =
        files.members().filter_map(|document| variables.constant(document.get("name").node)).last()
    {
        variables.project_name = name;
    }
    let services = Service::all(&files, &variables, &mut remarks)?;
    let project = Project::around(path, current, &services, &variables);
    let context = Context { files: &files, services: &services, project: &project, variables: &variables };
    let mut groups = Vec::new();
    for service in &services {
        groups.push(Group::of(service, &context, &mut remarks)?);
    }
    names::assign(&mut groups, &context, &mut remarks)?;
    mounts::note_shared_volumes(&groups, &mut remarks);
    // Faults spare a group that only migrates, and such groups come last.
    groups.sort_by_key(|group| group.is_job);
    variables.remark(&mut remarks);
    leftovers::note(&context, &mut remarks)?;
    let text = write::scenario(&path.display().to_string(), &groups, &context, &mut remarks);
    Ok(Translation { text, remarks })
}
