//! The words for the target of a fault: `leader`, `2 followers`, `n0 n1`, `stock`, `minority`.

use indexmap::IndexSet;
use sim_core::{Ratio, RoleClass, Target, Terminology};

use super::cast::Cast;
use crate::synonyms::ROLES;
use crate::syntax::{ParseError, nearest};

/// The targets that need no name.
pub(super) const PLAIN: [(&str, Target); 6] = [
    ("all", Target::All),
    ("minority", Target::Minority),
    ("majority", Target::Majority),
    ("clients", Target::Clients),
    ("latest", Target::Latest),
    ("in turn", Target::InTurn),
];

const COUNTS: [&str; 5] = ["one", "two", "three", "four", "five"];

/// The group of a model's own servers.
pub(super) const PLAIN_GROUP: &str = "n";

/// Most names that an error lists.
const LISTED_MAX: usize = 16;

/// One meaning of a name.
struct Reading {
    /// The word that selects this reading, as in `role primary`.
    kind: &'static str,
    /// All nodes that have the name.
    pool: Target,
    /// Whether the name alone means only one of them.
    is_one: bool,
}

/// Returns `None` if there are no words.
pub(super) fn read(words: &[&str], cast: &Cast) -> Result<Option<Target>, ParseError> {
    match words {
        ["any", rest @ ..] if !rest.is_empty() => among_all(rest, cast),
        ["on" | "to" | "a", rest @ ..] if !rest.is_empty() => read(rest, cast),
        _ => Ok(among_all(words, cast)?.map(|target| narrowed(target, cast))),
    }
}

/// Keeps a random choice to the protocol's own servers, where the model has other nodes too.
pub(super) fn narrowed(target: Target, cast: &Cast) -> Target {
    let Some((group, own)) = own_servers(cast) else { return target };
    let count = match target {
        Target::One => 1,
        Target::Some(count) => count,
        Target::Minority => ((own - 1) / 2).max(1),
        Target::Majority => own / 2 + 1,
        _ => return target,
    };
    among(count, Target::Group(group.into()))
}

/// Returns a random half of the protocol's own servers, where the model has other nodes too.
pub(super) fn half(cast: &Cast) -> Option<Target> {
    own_servers(cast).map(|(group, own)| among((own / 2).max(1), Target::Group(group.into())))
}

/// Returns the group of the protocol's own servers and their number, if the model has other nodes too.
fn own_servers(cast: &Cast) -> Option<(&str, u32)> {
    let (plural, groups) = (cast.main_nodes?, &cast.names.groups);
    let named = |name: &str| groups.iter().find(|group| *group == name);
    let group = named(PLAIN_GROUP)
        .or_else(|| named(plural.strip_suffix('s')?))
        .or_else(|| named(plural.get(..1)?))?;
    let own = groups.iter().filter(|own| *own == group).count() as u32;
    (own < cast.size).then_some((group, own))
}

fn among_all(words: &[&str], cast: &Cast) -> Result<Option<Target>, ParseError> {
    let is_filler = |word: &&str| ["the", "of", "random"].contains(word);
    let has_replicas = cast.has_parts && cast.roles.iter().all(|(role, _)| *role != "replica");
    let is_unit = |word: &&str| {
        ["node", "nodes", "instance", "instances"].contains(word)
            || has_replicas && ["replica", "replicas"].contains(word)
    };
    let is_own = |word: &&str| cast.names.groups.iter().any(|group| group == word);
    let kept: Vec<&str> = words.iter().copied().filter(|word| !is_filler(word) || is_own(word)).collect();
    let target = match kept[..] {
        [] => return Ok(None),
        ["node"] => Target::One,
        ["node" | "nodes", first, ..] if first.parse::<usize>().is_ok() => return Err(numbered(first, cast)),
        ["node" | "nodes", ref names @ ..] if !names.is_empty() => nodes(names, cast)?,
        [ref rest @ .., unit] if is_unit(&unit) && !is_own(&unit) && !rest.is_empty() => {
            return among_all(rest, cast);
        }
        ["not", ref role @ ..] => match only_reading(role, cast)?.pool {
            Target::Role(role) => Target::NotRole(role),
            _ => return Err(ParseError::new("expected a role after `not`, as in `not leader`")),
        },
        _ if let Some((_, plain)) = PLAIN.iter().find(|(name, _)| *name == kept.join(" "))
            && !is_own(&kept[0]) =>
        {
            plain.clone()
        }
        [first, ref name @ ..]
            if first.ends_with('%')
                && let Ok(share) = first.parse::<Ratio>() =>
        {
            share_of(share, name, cast)?
        }
        ["all", ref name @ ..] => only_reading(name, cast)?.pool,
        [first, ref name @ ..] if let Some(count) = count(first) => match (count, name) {
            (1, []) => Target::One,
            (_, []) => Target::Some(count),
            _ => among(count, only_reading(name, cast)?.pool),
        },
        [first, _, ..] if cast.names.node(first).is_some() && !is_own(&first) => nodes(&kept, cast)?,
        _ => match only_reading(&kept, cast)? {
            Reading { pool, is_one: true, .. } => among(1, pool),
            Reading { pool, .. } => pool,
        },
    };
    Ok(Some(target))
}

fn count(word: &str) -> Option<u32> {
    word.parse().ok().or_else(|| COUNTS.iter().position(|own| *own == word).map(|index| index as u32 + 1))
}

/// Reads `30%` of the nodes, or of a group, as the nearest count.
fn share_of(share: Ratio, name: &[&str], cast: &Cast) -> Result<Target, ParseError> {
    if share.get() == 0.0 {
        return Err(ParseError::new("0% selects no node; leave the fault out"));
    }
    let count = |all: usize| ((share.get() * all as f64).round() as u32).max(1);
    if name.is_empty() && !cast.has_parts {
        return Ok(Target::Some(count(own_servers(cast).map_or(cast.size, |(_, own)| own) as usize)));
    }
    match only_reading(name, cast)?.pool {
        Target::Group(group) => {
            let size = cast.names.groups.iter().filter(|own| **own == group).count();
            Ok(among(count(size), Target::Group(group)))
        }
        _ => Err(ParseError::new("a share is one of all nodes, or of a service; for a role, give a count")),
    }
}

fn among(count: u32, pool: Target) -> Target {
    match pool {
        Target::Group(group) if count == 1 => Target::OneOf(vec![group]),
        Target::Nodes(_) if count == 1 => pool,
        pool => Target::Among(count, Box::new(pool)),
    }
}

/// Refuses `node 2`, which may be n2, the second node, or two nodes.
fn numbered(number: &str, cast: &Cast) -> ParseError {
    let problem =
        ParseError::new(format!("`node {number}` is ambiguous; name the node, or write `{number} nodes`"));
    match cast.names.nodes.iter().find(|name| name.trim_start_matches(char::is_alphabetic) == number) {
        Some(name) => problem.correcting(&format!("node {number}"), name),
        None => problem,
    }
}

pub(super) fn nodes(names: &[&str], cast: &Cast) -> Result<Target, ParseError> {
    match names.iter().find(|name| cast.is_complete && cast.names.peer(name).is_none()) {
        Some(name) => Err(unknown(name, cast)),
        None => Ok(Target::Nodes(names.iter().map(ToString::to_string).collect())),
    }
}

/// Reads `NAME`, `KIND NAME`, or a role within a group: `orders primary` or `orders/primary`.
fn only_reading(words: &[&str], cast: &Cast) -> Result<Reading, ParseError> {
    let (kind, words) = match words {
        [kind @ ("role" | "group" | "zone"), rest @ ..] if !rest.is_empty() => (Some(*kind), rest),
        _ => (None, words),
    };
    let name = words.join(" ");
    let plural = if name.ends_with('s') { "s" } else { "" };
    let names =
        [name.clone()].into_iter().chain(ROLES.meanings_of(&name).map(|other| format!("{other}{plural}")));
    let mut found =
        names.map(|name| readings(&name, cast)).find(|found| !found.is_empty()).unwrap_or_default();
    found.retain(|reading| kind.is_none_or(|kind| kind == reading.kind));
    // A model gives one name to a group and to the role of its nodes, and a group of one names its node.
    if found.iter().any(|reading| reading.kind == "group") {
        found.retain(|reading| reading.kind != "node" && (cast.has_parts || reading.kind != "role"));
    }
    match found.len() {
        0 if !cast.is_complete => Ok(Reading { kind: "group", pool: Target::Group(name), is_one: false }),
        0 if !cast.knows_roles && matches!(kind, Some("role")) => Ok(role(&name, None, cast)
            .unwrap_or(Reading { kind: "role", pool: Target::Role(name), is_one: false })),
        0 => Err(unknown(&name, cast)),
        1 => Ok(found.remove(0)),
        _ => {
            let [first, second] = [found[0].kind, found[1].kind];
            let message =
                format!("`{name}` is a {first} and a {second}; write `{first} {name}` or `{second} {name}`");
            Err(ParseError::new(message).correcting(&name, &format!("{first} {name}")))
        }
    }
}

fn readings(name: &str, cast: &Cast) -> Vec<Reading> {
    let names = &cast.names;
    let size = |group: &str| names.groups.iter().filter(|own| *own == group).count();
    let group = |group: String, is_one: bool| {
        (size(&group) > 0).then(|| Reading {
            kind: "group",
            is_one: is_one && size(&group) > 1,
            pool: Target::Group(group),
        })
    };
    let is_plural = name.ends_with('s');
    let group = group(name.into(), !cast.has_parts && !is_plural)
        .or_else(|| group(name.strip_suffix('s')?.into(), false))
        .or_else(|| group(format!("{name}s"), true));
    let node = names.node(name).map(|_| Reading {
        kind: "node",
        pool: Target::Nodes(vec![name.into()]),
        is_one: false,
    });
    let is_zone = names.places.iter().any(|place| place == name || place.split('/').next() == Some(name));
    let zone = is_zone.then(|| Reading { kind: "zone", pool: Target::Zone(name.into()), is_one: false });
    let scoped = || name.rsplit_once(['/', ' ']).filter(|(group, _)| size(group) > 0);
    let role =
        role(name, None, cast).or_else(|| scoped().and_then(|(group, name)| role(name, Some(group), cast)));
    // Another word for a role of the same class yields to any name.
    let found: Vec<Reading> = [group, node, zone, role].into_iter().flatten().collect();
    let (group, name) = scoped().map_or((None, name), |(group, name)| (Some(group), name));
    if found.is_empty() {
        Vec::from_iter(role_of_class(name, group, cast).or_else(|| main_group(name, cast)))
    } else {
        found
    }
}

/// Reads the model's word for the nodes that have the plain names n0, n1 and so on: `broker`, or `servers`.
fn main_group(name: &str, cast: &Cast) -> Option<Reading> {
    let plural = cast.main_nodes.filter(|_| cast.names.groups.iter().any(|group| group == PLAIN_GROUP))?;
    let is_one = plural.strip_suffix('s') == Some(name);
    (is_one || plural == name).then(|| Reading {
        kind: "group",
        pool: Target::Group(PLAIN_GROUP.into()),
        is_one,
    })
}

fn role(name: &str, group: Option<&str>, cast: &Cast) -> Option<Reading> {
    let named = |name: &str| cast.roles.iter().find(|(own, _)| *own == name);
    let (word, class) = named(name).or_else(|| named(name.strip_suffix('s')?))?;
    let is_unique = match class {
        RoleClass::Leader => !cast.has_several_leaders,
        RoleClass::Coordinator | RoleClass::Singleton | RoleClass::LockHolder => true,
        _ => false,
    };
    let pool = Target::Role(group.map_or(word.to_string(), |group| format!("{group}/{word}")));
    Some(Reading { kind: "role", pool, is_one: *word == name && !is_unique })
}

/// Finds the model's role for a conventional one, such as PBFT's `primary` for `leader`.
fn role_of_class(name: &str, group: Option<&str>, cast: &Cast) -> Option<Reading> {
    let singular = name.strip_suffix('s').unwrap_or(name);
    let of_class = |class| cast.roles.iter().find(|(_, own)| *own == class);
    let (word, _) = match Terminology::new().class_of(singular) {
        RoleClass::Leader | RoleClass::Coordinator if ["leader", "primary", "master"].contains(&singular) => {
            of_class(RoleClass::Leader).or_else(|| of_class(RoleClass::Coordinator))
        }
        RoleClass::Follower => of_class(RoleClass::Follower),
        _ => None,
    }?;
    role(&format!("{word}{}", &name[singular.len()..]), group, cast)
}

fn unknown(name: &str, cast: &Cast) -> ParseError {
    let names = &cast.names;
    let roles = cast.roles.iter().map(|(word, _)| *word);
    let groups = names.groups.iter().map(String::as_str).filter(|group| *group != PLAIN_GROUP);
    let others = names.places.iter().chain(&names.nodes).map(String::as_str);
    let known: IndexSet<&str> = cast
        .main_nodes
        .into_iter()
        .chain(groups)
        .chain(roles)
        .chain(others)
        .filter(|name| !name.is_empty())
        .collect();
    let mut listed: Vec<&str> = known.iter().copied().take(LISTED_MAX).collect();
    listed.extend((known.len() > LISTED_MAX).then_some("…"));
    let problem = ParseError::new(format!("no node, role, service or zone is called `{name}`"))
        .expecting(format!("a count, `minority`, `majority`, `all`, or one of {}", listed.join(", ")));
    match nearest(name, known.into_iter().chain(PLAIN.map(|(name, _)| name))) {
        Some(meant) => problem.correcting(name, meant),
        None => problem,
    }
}
