//! The keys at the top of a file that are no fields of a scenario. Each means what it means after `--set`.

use sim_core::types::describe::{Member, Shape};

use super::common::{self, Change, Word};
use super::{defaults, other_names, outer_forms, services};
use crate::format::schema::load::has_entry_points;
use crate::format::schema::{DEFAULT_NETWORK, FILE_SHAPE, registry};
use crate::syntax::write::children;
use crate::syntax::{Document, Kind, Name, Node, ParseError, Step, path_text, steps_of, translate};

/// The records whose fields may stand at the top, after those of the model. An earlier one wins.
const HOMES: [&str; 11] = [
    "run",
    "cluster",
    "network",
    "clients",
    "clients.workload",
    "clients.retry",
    "clients.load.Open",
    "network.link",
    "cluster.processor",
    "cluster.disk",
    "cluster.clock",
];

pub(super) fn shape_at(path: &str) -> Shape {
    shape_below(FILE_SHAPE, path).unwrap_or(Shape::NOTHING)
}

fn shape_below(outer: Shape, path: &str) -> Option<Shape> {
    path.split('.').try_fold(outer, |shape, name| Some(shape.member(name)?.shape))
}

fn field_at(path: &[Step]) -> Option<Member> {
    let path = path_text(path).replace("[0]", "");
    let (record, name) = path.rsplit_once('.')?;
    shape_at(record).member(name)
}

/// Returns the path of each record whose fields may stand at the top of a file of this model, with its shape.
pub fn homes(model: &str) -> impl Iterator<Item = (String, Shape)> {
    let paths = [format!("model.{model}")].into_iter().chain(HOMES.map(String::from));
    paths.map(|path| (shape_at(&path), path)).map(|(shape, path)| (path, shape))
}

/// Returns the full path and the shape of a key.
pub(super) fn home_of(model: &str, key: &str) -> Option<(String, Shape)> {
    homes(model).find_map(|(path, shape)| {
        shape.member(key).map(|field| (format!("{path}.{}", field.name), field.shape))
    })
}

pub(super) fn model_name(root: &Node) -> String {
    root.field("model").and_then(Node::name).unwrap_or_default().into()
}

/// Returns the keys that a file of this model may have besides the fields of a scenario.
pub(crate) fn keys(root: &Node) -> Vec<&'static str> {
    let model = model_name(root);
    let own = homes(&model).take(2).flat_map(|(_, shape)| shape.members().into_owned());
    Word::ALL.iter().map(|(_, name, _)| *name).chain(own.map(|field| field.name)).collect()
}

/// Removes the fields that `is_meant` selects.
pub(super) fn take_fields(root: &mut Node, is_meant: impl Fn(&str, &Node) -> bool) -> Vec<(Name, Node)> {
    let Kind::Record(_, fields) = &mut root.kind else { return Vec::new() };
    fields.extract_if(.., |(name, value)| is_meant(&name.text, value)).collect()
}

/// Moves each key to the one place that has it, and expands the short form of services. The common settings and the keys of
/// clients stay, in a form that needs no shape.
pub(super) fn lift(document: &mut Document) -> Result<(), ParseError> {
    outer_forms::open(document)?;
    imply_model(document.root_mut())?;
    defaults::complete_model(document.root_mut());
    let model = model_name(document.root());
    let mut keys = take_fields(document.root_mut(), |name, _| FILE_SHAPE.member(name).is_none());
    // A topology replaces the default link, and a key such as `web.retries` needs its service.
    keys.sort_by_key(|(name, _)| (name.text.contains('.'), name.text != "topology"));
    let before = (!keys.is_empty()).then(|| document.root().clone());
    for (mut name, mut value) in keys {
        let own = shape_at(&format!("model.{model}"));
        if let Some(range) = other_names::spread(own, &name.text, value.scalar().unwrap_or_default()) {
            value.kind = Kind::Text(range);
        }
        let meaning = other_names::meaning(own, &name.text, value.scalar().unwrap_or_default());
        if let Some(meaning) = meaning {
            meaning
                .selection(document.root())
                .into_iter()
                .for_each(|change| change.apply(document.root_mut()));
            meaning
                .choice(value.scalar().unwrap_or_default())
                .into_iter()
                .for_each(|choice| value.kind = Kind::Word(choice.into()));
            name.text = meaning.name;
        }
        refuse_repeated(document.root(), &name)?;
        let locate = |wrong: ParseError| wrong.within(&name.text);
        let (path, shape) = place_of(document.root(), &model, &name.text);
        let value = match path.as_deref().and_then(field_at).and_then(|field| translate(&value, &field)) {
            Some(kind) => Node { kind, ..value },
            None => document.shaped(value, shape).map_err(locate)?,
        };
        match path {
            Some(path) => put(document.root_mut(), &path, value).map_err(locate)?,
            None => push(document.root_mut(), name, value),
        }
    }
    if let Some(before) = before {
        // The number of nodes follows later, when the common settings have their values.
        let nodes = common::nodes_path_of(&before);
        follow(&before, document.root_mut(), |path| {
            path.first() == Some(&Step::Name("model".into())) && Some(path) != nodes.as_deref()
        });
    }
    services::expand(document)
}

/// Changes those of the defaults that depend on the step from `before`, and for which `may_change` holds.
fn follow(before: &Node, root: &mut Node, may_change: impl Fn(&[Step]) -> bool) {
    let (stated, head) = (root.clone(), root.head());
    let is_stated = |path: &[Step]| stated.at(path).is_some_and(|value| value.span != head);
    let changes = common::followers(before, &stated, &is_stated);
    for Change { path, value } in changes.into_iter().filter(|change| may_change(&change.path)) {
        Change { path, value: Node { span: head, ..value } }.apply(root);
    }
}

pub(super) fn is_of_the_system(word: Word) -> bool {
    matches!(
        word,
        Word::Nodes | Word::Replicas | Word::Latency | Word::Loss | Word::ClockSkew | Word::Duration
    )
}

pub(super) fn refuse_repeated(root: &Node, name: &Name) -> Result<(), ParseError> {
    let repeated = || ParseError::new(format!("`{}` is given twice; keep one", name.text)).at(name.span);
    root.field(&name.text).map_or(Ok(()), |_| Err(repeated()))
}

/// Returns the path to which a key moves, if it does, and the shape of its value.
fn place_of(root: &Node, model: &str, key: &str) -> (Option<Vec<Step>>, Shape) {
    let (own, last) = (shape_at(&format!("model.{model}")), key.rsplit('.').next().unwrap_or(key));
    let is_new = Word::of(key).is_none() && home_of(model, key).is_none();
    if let Some(path) =
        other_names::field_path(own, last).filter(|path| is_new && (key == last || key == path))
    {
        let shape = shape_at(&format!("model.{model}.{}", path.replace("[0]", "")));
        return (Some(steps_of(&format!("model.{model}.{path}"))), shape);
    }
    if let Some(shape) = Some(key).filter(|key| key.contains('.')).and_then(|key| shape_below(own, key)) {
        return (Some(steps_of(&format!("model.{model}.{key}"))), shape);
    }
    if let Some((part, field)) = key.rsplit_once('.') {
        let above = if part == "users" { vec!["model", "users"] } else { vec!["model", "services", part] };
        let steps = |names: &[&str]| Vec::from_iter(names.iter().map(|name| Step::Name(name.to_string())));
        let exists = has_entry_points(model) && (part == "users" || root.at(&steps(&above)).is_some());
        let owner = match shape_at(&format!("model.{model}.{}", above[1])) {
            Shape::Map([_, service]) => *service,
            users => users,
        };
        let shape = owner.member(field).map_or(Shape::NOTHING, |field| field.shape);
        return (exists.then(|| steps(&[&above[..], &[field]].concat())), shape);
    }
    match (Word::of(key), home_of(model, key)) {
        (Some((_, word)), home) if word.is_common() || home.is_none() => (None, word.shape()),
        (_, Some((path, shape))) => ((!path.starts_with("clients")).then(|| steps_of(&path)), shape),
        _ => (None, Shape::NOTHING),
    }
}

pub(super) fn push(root: &mut Node, name: Name, value: Node) {
    if let Kind::Record(_, fields) = &mut root.kind {
        fields.push((name, value));
    }
}

/// `services` implies the model, unless the file is one of Compose.
fn imply_model(root: &mut Node) -> Result<(), ParseError> {
    let Some(services) = root.field("services").filter(|_| root.field("model").is_none()) else {
        return Ok(());
    };
    let is_container = |service: &Node| service.field("image").or(service.field("build")).is_some();
    let graphs = registry::models().entries.iter().find(|model| has_entry_points(model.name));
    let Some(model) = graphs.filter(|_| !children(services).any(is_container)) else {
        let advice =
            "this is no scenario; for a Compose file, write one with `squall new app.yaml --from FILE`";
        return Err(ParseError::new(advice).at(services.head()).within("services"));
    };
    let model = Node::built(&format!("{}()", model.name), services.head());
    root.set("model", model);
    Ok(())
}

fn put(root: &mut Node, path: &[Step], value: Node) -> Result<(), ParseError> {
    refuse_twice(root, path, &value)?;
    if path_text(path).starts_with("network.") && path != steps_of("network.topology") {
        root.field_or("network", DEFAULT_NETWORK);
    }
    // A key of a list's item needs that item.
    if let Some(end) = path.iter().position(|step| matches!(step, Step::Index(_))) {
        match root.at(&path[..end]).map_or(0, |list| list.items().len()) {
            0 => Change { path: path[..end].to_vec(), value: Node::built("[()]", value.span) }.apply(root),
            1 => {}
            _ => {
                return Err(ParseError::new(format!(
                    "`{}` has several items; set it in one",
                    path_text(&path[..end])
                ))
                .at(value.span));
            }
        }
    }
    Change { path: path.to_vec(), value }.apply(root);
    Ok(())
}

fn refuse_twice(root: &Node, path: &[Step], value: &Node) -> Result<(), ParseError> {
    // A default has the span of the file's beginning.
    match root.at(path).filter(|stated| stated.span != root.head()) {
        Some(_) => {
            Err(ParseError::new(format!("`{}` sets this too; keep one", path_text(path))).at(value.head()))
        }
        None => Ok(()),
    }
}

/// The keys that [`lift`] has left at the top.
pub(super) struct Settings {
    words: Vec<(Name, Node)>,
    of_clients: Vec<(Name, Node)>,
}

impl Settings {
    /// Removes the keys from the tree, and adds the clients and the run that they need.
    pub(super) fn take(root: &mut Node) -> Result<Settings, ParseError> {
        let model = model_name(root);
        let is_word = |name: &str, value: &Node| {
            matches!(Word::of(name), Some(("", word)) if word.is_common() || home_of(&model, name).is_none())
                && (FILE_SHAPE.member(name).is_none() || value.scalar().is_some())
        };
        let mut words = take_fields(root, is_word);
        words.extend(services::take_words(root));
        words.sort_by_key(|(name, _)| {
            Word::of(&name.text).map(|(scope, word)| (word as usize, scope.is_empty()))
        });
        let of_clients =
            take_fields(root, |name, _| FILE_SHAPE.member(name).is_none() && home_of(&model, name).is_some());
        let is_of_clients = |(name, _): &&(Name, Node)| {
            matches!(Word::of(&name.text), Some(("", Word::Clients | Word::Load | Word::ReadShare)))
        };
        if let Some((rate, _)) = of_clients.iter().find(|(name, _)| name.text == "rate")
            && words.iter().any(|(name, _)| name.text == Word::Load.name())
        {
            return Err(ParseError::new("`rate` is that of each client, and `load` that of all; keep one")
                .at(rate.span));
        }
        let of_clients_at = words.iter().find(is_of_clients).or(of_clients.first()).map(|(_, value)| value);
        defaults::add_clients(root, &model, of_clients_at)?;
        if !words.iter().any(|(name, _)| Word::of(&name.text) == Some(("", Word::Duration)))
            && !model.is_empty()
        {
            defaults::add_duration(root, &model);
        }
        Ok(Settings { words, of_clients })
    }

    /// Sets the values. The model's defaults that depend on them follow.
    pub(super) fn apply(self, root: &mut Node) -> Result<(), ParseError> {
        let before = (!self.words.is_empty()).then(|| root.clone());
        let model = model_name(root);
        for (name, value) in self.of_clients {
            let (path, _) = home_of(&model, &name.text).expect("only such keys were taken");
            let groups = root.field("clients").map_or(0, |clients| clients.items().len());
            if groups == 0 {
                return Err(ParseError::new("only a scenario with `clients` has this setting")
                    .at(name.span)
                    .within(name.text));
            }
            let paths =
                (0..groups).map(|index| steps_of(&path.replacen("clients", &format!("clients[{index}]"), 1)));
            paths.for_each(|path| Change { path, value: value.clone() }.apply(root));
        }
        for (name, value) in self.words {
            set_word(root, &name, &value).map_err(|wrong| wrong.within(&name.text))?;
        }
        defaults::add_nodes(root, &model);
        if let Some(before) = before {
            follow(&before, root, |_| true);
        }
        Ok(())
    }
}

fn set_word(root: &mut Node, name: &Name, value: &Node) -> Result<(), ParseError> {
    let (scope, word) = Word::of(&name.text).expect("only such keys were taken");
    let no_part = || ParseError::new(format!("no part of this scenario has `{}`", name.text)).at(name.span);
    for mut change in common::changes(root, scope, word, value)?.ok_or_else(no_part)? {
        if let Some(kind) = field_at(&change.path).and_then(|field| translate(&change.value, &field)) {
            change.value.kind = kind;
        }
        if scope.is_empty()
            && is_of_the_system(word)
            && change.value.span == value.span
            && !matches!(change.value.kind, Kind::List(_))
        {
            refuse_twice(root, &change.path, value)?;
        }
        change.apply(root);
    }
    Ok(())
}
