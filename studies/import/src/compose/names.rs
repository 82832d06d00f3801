//! The names of the groups, their further host names, and the groups that each waits for.

use std::collections::BTreeMap;

use super::files::Layer;
use super::group::Group;
use super::service::unknown_service;
use super::{Context, Remarks};
use crate::document::Node;
use crate::error::ImportError;

/// Squall has these groups itself.
const RESERVED: [&str; 2] = ["c", "test"];
const DIGITS: [&str; 10] = ["zero", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine"];
/// Leaves room for a suffix, within the 40 characters of a group's name.
const LENGTH_MAX: usize = 30;

pub(super) fn assign(
    groups: &mut [Group<'_>],
    context: &Context<'_>,
    remarks: &mut Remarks,
) -> Result<(), ImportError> {
    let mut taken = Vec::from_iter(RESERVED.map(String::from));
    // A service whose name is valid keeps it.
    let mut order = Vec::from_iter(groups.iter_mut());
    order.sort_by_key(|group| group_name(group.service.name) != group.service.name);
    for group in order {
        let plain = group_name(group.service.name);
        let mut candidates = [plain.clone()]
            .into_iter()
            .chain((1..).map(|number| format!("{plain}-{}", group_name(&number.to_string()))));
        group.name = candidates.find(|name| !taken.contains(name)).unwrap_or(plain);
        taken.push(group.name.clone());
    }
    add_dependencies(groups, context, remarks)?;
    add_hosts(groups, context, remarks);
    Ok(())
}

/// A group's name has only lowercase letters and hyphens, because a number follows it in the name of a node.
fn group_name(service: &str) -> String {
    let spelt = |own: char| match own.to_digit(10) {
        Some(digit) => format!(" {} ", DIGITS[digit as usize]),
        None if own.is_ascii_alphabetic() => own.to_ascii_lowercase().into(),
        None => " ".into(),
    };
    let mut name =
        Vec::from_iter(service.chars().map(spelt).collect::<String>().split_whitespace()).join("-");
    name.truncate(LENGTH_MAX);
    if name.is_empty() { "service".into() } else { name }
}

fn add_dependencies(
    groups: &mut [Group<'_>],
    context: &Context<'_>,
    remarks: &mut Remarks,
) -> Result<(), ImportError> {
    let names = BTreeMap::from_iter(groups.iter().map(|group| (group.service.name, group.name.clone())));
    let has_sign = |group: &&Group<'_>| !group.is_job && (group.recipe.is_some() || group.ready.is_some());
    let with_sign = Vec::from_iter(groups.iter().filter(has_sign).map(|group| group.service.name));
    let mut waits_longer = false;
    for group in groups.iter_mut() {
        let mut wanted: Vec<(String, Node<'_>)> = Vec::new();
        for layer in [group.service.each("depends_on"), group.service.each("links")].concat() {
            let listed = layer.node.items().map(|node| (context.variables.peek(node), node));
            wanted.extend(listed.chain(layer.node.fields().map(|node| (node.key().into(), node))));
        }
        for (text, node) in wanted {
            let service = text.split(':').next().unwrap_or_default();
            let [condition, required] = ["condition", "required"].map(|key| node.get(key));
            if node.is_map() {
                [condition, required].into_iter().for_each(Node::apply)
            } else {
                node.apply()
            }
            let is_left_out = || {
                context
                    .files
                    .members()
                    .flat_map(|own| own.get("services").fields())
                    .any(|own| own.node.key() == service)
            };
            match names.get(service) {
                _ if node.tag() == Some("!reset") => {
                    group.after.retain(|own| Some(own) != names.get(service))
                }
                Some(name) if !group.after.contains(name) => group.after.push(name.clone()),
                None if required.text() != "false" && !is_left_out() => {
                    return Err(unknown_service(
                        node,
                        if node.is_scalar() { node.text() } else { service },
                        names.keys().copied(),
                    ));
                }
                _ => {}
            }
            if condition.text() == "service_healthy"
                && names.contains_key(service)
                && !with_sign.contains(&service)
            {
                remarks.todo(format!("{service}: add `ready`, since another service waits for a health check that only its image has."));
            }
            waits_longer |=
                with_sign.contains(&service) && ["", "service_started"].contains(&condition.text());
        }
    }
    if waits_longer {
        remarks.notes.push("`after` waits until a group is ready, even where `depends_on` waits only for its start. To test that race, remove it.".into());
    }
    let mut started: Vec<&str> = Vec::new();
    while let Some(next) = groups.iter().find(|own| {
        !started.contains(&own.name.as_str()) && own.after.iter().all(|name| started.contains(&name.as_str()))
    }) {
        started.push(&next.name);
    }
    match groups.iter().find(|group| !started.contains(&group.name.as_str())) {
        Some(stuck) => Err(stuck.service.error("its `depends_on` leads in a circle")),
        None => Ok(()),
    }
}

fn add_hosts(groups: &mut [Group<'_>], context: &Context<'_>, remarks: &mut Remarks) {
    let nodes =
        |group: &Group<'_>| Vec::from_iter((0..group.count).map(|index| format!("{}{index}", group.name)));
    let mut owners: BTreeMap<String, String> = BTreeMap::new();
    for group in groups.iter() {
        owners.extend(
            nodes(group).into_iter().chain([group.name.clone()]).map(|host| (host, group.name.clone())),
        );
    }
    // The services' own names come before all aliases.
    let mut wanted = Vec::from_iter(
        groups.iter().enumerate().map(|(index, group)| (index, group.service.name.to_owned())),
    );
    for (index, group) in groups.iter().enumerate() {
        wanted.extend(aliases(group, context).into_iter().map(|alias| (index, alias)));
    }
    for (index, host) in wanted {
        let group = &mut groups[index];
        let is_part = |part: &str| {
            (1..60).contains(&part.len())
                && part.chars().all(|own| own.is_ascii_alphanumeric() || "-_".contains(own))
        };
        let is_valid =
            host.split('.').all(is_part) && host != "localhost" && host.contains(char::is_alphabetic);
        let service = group.service.name;
        match owners.get(&host.to_lowercase()) {
            Some(owner) if *owner == group.name => {}
            Some(owner) => remarks
                .notes
                .push(format!("{service}: it does not get the host name {host}, which {owner} has.")),
            None if !is_valid => remarks.notes.push(format!("{service}: {host:?} is no valid host name.")),
            None => {
                owners.insert(host.to_lowercase(), group.name.clone());
                if group.count == 1 {
                    group.hosts.push(host);
                } else {
                    remarks.notes.push(format!(
                        "{service}: the host name {host} leads only to its first node, and {} to all.",
                        group.name
                    ));
                    group.hosts.push(format!("{host}{{{{ '-' ~ index if index else '' }}}}"));
                }
            }
        }
    }
}

/// Returns the further names by which other services reach a group's service.
fn aliases(group: &Group<'_>, context: &Context<'_>) -> Vec<String> {
    let service = group.service;
    let networks = service.each("networks").into_iter().flat_map(Layer::fields);
    let values = [service.last("hostname"), service.last("container_name")]
        .into_iter()
        .chain(networks.flat_map(|own| own.get("aliases").items()));
    let mut all = Vec::from_iter(
        values.filter_map(|own| context.variables.constant(own.node).inspect(|_| own.node.apply())),
    );
    for link in context.services.iter().flat_map(|other| other.items("links")) {
        let text = context.variables.shown(link.node);
        all.extend(
            text.split_once(':')
                .filter(|(target, _)| *target == service.name)
                .map(|(_, alias)| alias.to_owned()),
        );
    }
    all
}
