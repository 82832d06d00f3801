//! The image of a service: a name, or what its Dockerfile states.

use std::io;
use std::path::Path;

use super::dockerfile::{Build, Image};
use super::project::text_of;
use super::service::Service;
use super::{Context, Remarks};
use crate::error::ImportError;

/// Returns a service's image, and the name of its base to print. Another service may build it.
pub(super) fn of(
    service: &Service<'_>,
    context: &Context<'_>,
    remarks: &mut Remarks,
) -> Result<(Image, String), ImportError> {
    let (variables, named) = (context.variables, service.last("image").node);
    named.apply();
    let builds_it = |other: &&Service<'_>| {
        other.context_value().is_some() && variables.peek(other.last("image").node) == variables.peek(named)
    };
    let with_name = |image: Image| (image.clone(), image.base);
    if service.context_value().is_some() {
        return Ok(with_name(built(service, context, remarks)?));
    }
    if !named.is_scalar() {
        return Err(service.error("a service needs an `image` or a `build`"));
    }
    match context.services.iter().find(builds_it) {
        Some(builder) => Ok(with_name(built(builder, context, &mut Remarks::default())?)),
        None => Ok((Image { base: variables.peek(named), ..Image::default() }, variables.shown(named))),
    }
}

/// Reads the Dockerfile. Without a readable one, the service still gets a group.
fn built(service: &Service<'_>, context: &Context<'_>, remarks: &mut Remarks) -> Result<Image, ImportError> {
    let Context { variables, project, .. } = context;
    let Some(folder) =
        service.build_context(variables).filter(|folder| project.within(folder, ".").is_some())
    else {
        remarks.notes.push(format!(
            "{}: the context of its `build` has a variable or is no folder of the project, so its Dockerfile is not read.",
            service.name
        ));
        return Ok(Image::default());
    };
    service.each("build").iter().for_each(|build| build.short_or("context").node.apply());
    let stated = |path| {
        let node = service.last(path).node;
        node.apply();
        Some(node).filter(|node| !variables.peek(*node).is_empty())
    };
    let mut build = Build { context: &folder, target: None, args: [].into(), expansion: Default::default() };
    let target = stated("build.target").map(|node| variables.peek(node));
    build.target = target.as_deref();
    let mut references = Vec::new();
    for (name, (text, node)) in service.pairs("build.args") {
        references.extend(variables.set_in(text.unwrap_or(&format!("${name}"))));
        node.apply();
        let value = text.map_or_else(|| variables.placeholder(name), |text| Some(variables.shown_part(text)));
        build.args.extend(value.map(|value| (name, value)));
    }
    let file = stated("build.dockerfile");
    let real = folder.join(file.map_or("Dockerfile".into(), |node| variables.peek(node)));
    let inline =
        |node| variables.constant(node).ok_or_else(|| io::Error::other("`dockerfile_inline` has a variable"));
    let text = stated("build.dockerfile_inline").map_or_else(|| files::read(&real), inline);
    let image = text.map_err(|error| (0, error.to_string())).and_then(|text| build.image(&text));
    let image = image.or_else(|(line, reason)| {
        let shown = folder.join(file.map_or("Dockerfile".into(), |node| variables.shown(node)));
        let name = text_of(&project.name.join(project.within(Path::new(""), &shown).unwrap_or(shown)));
        let error = ImportError::at(&name, line, reason);
        if build.expansion.check().is_err() {
            return Err(error);
        }
        remarks.notes.push(format!("{}: its Dockerfile is not applied: {}.", service.name, error.placed()));
        Ok(Image::default())
    })?;
    if !image.unknown.is_empty() {
        let names = Vec::from_iter(image.unknown.iter().map(String::as_str)).join(", ");
        remarks.notes.push(format!("{}: the lines of its Dockerfile that use {names} are not applied, because only its base image may have a value.", service.name));
    }
    if image.workdir.as_ref().is_some_and(|folder| text_of(folder).contains("${")) {
        remarks
            .todo(format!("{}: replace the variable in `workdir` and `mounts` by its value.", service.name));
    }
    Ok(Image { references, ..image })
}

/// Returns the name of an image without its registry, owner, tag and digest.
pub(super) fn short_name(image: &str) -> &str {
    let named = image.split('@').next().unwrap_or(image);
    named.rsplit('/').next().and_then(|last| last.split(':').next()).unwrap_or(named)
}
