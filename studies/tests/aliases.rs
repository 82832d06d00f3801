//! Tests every alias (alternative name) of a field or variant in the input file formats. The test inputs are generated
//! from the formats' type descriptions.

use scenarios::catalog::{explain, field_paths, is_one_type, types_in};
use scenarios::format::library;
use scenarios::format::schema::Scenario;
use scenarios::format::validated::ValidScenario;
use scenarios::syntax::write::tree;
use scenarios::syntax::{Document, Kind, Node};
use sim_core::Describe as _;
use sim_core::types::describe::{Description, Member, Shape};
use studies::advise::requirements_file::Requirements;
use studies::compare;

/// Placeholder for the name under test, in the text and path of a `Site`.
const NAME: &str = "@";

/// A field or variant that has an alias, together with the smallest RON value that contains it.
struct Site {
    member: Member,
    /// The value as RON text, with the placeholder `NAME` instead of the field's or variant's name.
    text: String,
    /// The path to the field or variant, with the placeholder `NAME` instead of its name.
    path: String,
}

impl Site {
    fn is_field(&self) -> bool {
        self.member.name.starts_with(char::is_lowercase) && !matches!(self.member.shape, Shape::Tuple([]))
    }

    fn inside(self, step: &str, wrap: impl Fn(&str) -> String) -> Site {
        Site { text: wrap(&self.text), path: format!("{step}{}", self.path), ..self }
    }
}

/// Returns the smallest value of the type that `shape` describes, as RON text.
fn sample(shape: Shape) -> String {
    match shape {
        Shape::Plain("SimDuration", _) => "1s".into(),
        Shape::Plain("Rate", _) => "1/s".into(),
        Shape::Plain("Bytes", _) => "1B".into(),
        Shape::Plain("bool", _) => "true".into(),
        Shape::Plain("String", _) => "\"a\"".into(),
        Shape::Plain(..) => "1".into(),
        Shape::Optional(inner) => sample(*inner),
        Shape::List(_) => "[]".into(),
        Shape::Map(_) => "{}".into(),
        Shape::Tuple(parts) => tuple(parts, None),
        Shape::Named(describe) if describe().is_enum => {
            let first = describe().members[0];
            variant(first.name, first.shape, &sample(first.shape))
        }
        Shape::Named(_) | Shape::Fields(_) => record(&shape.members(), "", ""),
    }
}

/// Returns a RON tuple of sample values. If `given` is `(index, text)`, the element at `index` is `text` instead.
fn tuple(parts: &[Shape], given: Option<(usize, &str)>) -> String {
    let part = |(index, shape): (usize, &Shape)| match given {
        Some((wanted, text)) if wanted == index => text.to_string(),
        _ => sample(*shape),
    };
    format!("({})", parts.iter().enumerate().map(part).collect::<Vec<_>>().join(", "))
}

/// Returns a RON struct with a sample value for each required field. The text `given` replaces the field named
/// `replaced`.
fn record(fields: &[Member], replaced: &str, given: &str) -> String {
    let required = fields.iter().filter(|field| !field.is_optional() && field.name != replaced);
    let others: String = required.map(|field| format!("{}: {}, ", field.name, sample(field.shape))).collect();
    format!("({others}{given})")
}

fn variant(name: &str, shape: Shape, content: &str) -> String {
    match shape {
        Shape::Tuple([]) => name.to_string(),
        Shape::Tuple(_) | Shape::Fields(_) => format!("{name}{content}"),
        _ => format!("{name}({content})"),
    }
}

/// Returns a `Site` for each field or variant with an alias that can occur in a value of type `shape`. Skips the types
/// in `visited`.
fn sites(shape: Shape, visited: &mut Vec<Description>) -> Vec<Site> {
    let mut nested = |shape, step: &str, wrap: &dyn Fn(&str) -> String| -> Vec<Site> {
        sites(shape, visited).into_iter().map(|site| site.inside(step, wrap)).collect()
    };
    match shape {
        Shape::Plain(..) => Vec::new(),
        Shape::Optional(inner) => nested(*inner, "", &|text| format!("Some({text})")),
        Shape::List(item) => nested(*item, "[0]", &|text| format!("[{text}]")),
        Shape::Map([_, value]) => nested(*value, ".key", &|text| format!("{{\"key\": {text}}}")),
        Shape::Tuple(parts) => (0..parts.len())
            .flat_map(|index| {
                nested(parts[index], &format!("[{index}]"), &|text| tuple(parts, Some((index, text))))
            })
            .collect(),
        Shape::Fields(fields) => member_sites(fields, false, visited),
        Shape::Named(describe) => {
            let description = describe();
            if visited.iter().any(|known| is_one_type(known, &description)) {
                return Vec::new();
            }
            visited.push(description.clone());
            member_sites(&description.members, description.is_enum, visited)
        }
    }
}

fn member_sites(members: &[Member], is_enum: bool, visited: &mut Vec<Description>) -> Vec<Site> {
    let mut found = Vec::new();
    for &member in members {
        let wrap = |name: &str, content: &str| match is_enum {
            true => variant(name, member.shape, content),
            false => record(members, member.name, &format!("{name}: {content}")),
        };
        if !member.aliases.is_empty() {
            found.push(Site { member, text: wrap(NAME, &sample(member.shape)), path: format!(".{NAME}") });
        }
        let step = format!(".{}", member.name);
        let nested = sites(member.shape, visited).into_iter();
        found.extend(nested.map(|site| site.inside(&step, |text| wrap(member.name, text))));
    }
    found
}

/// Returns each alias in the file format `file`, with the `Site` at which it occurs.
fn aliases(file: Shape) -> Vec<(&'static str, Site)> {
    let copy = |site: &Site| Site { text: site.text.clone(), path: site.path[1..].to_string(), ..*site };
    let all = sites(file, &mut Vec::new());
    all.iter().flat_map(|site| site.member.aliases.iter().map(|&alias| (alias, copy(site)))).collect()
}

/// Returns whether an alias can be a step of a path, unlike a product's `-1` or `when-synced`.
fn is_word(alias: &str) -> bool {
    alias.starts_with(char::is_alphabetic) && !alias.contains(['-', '.'])
}

fn read(text: &str, overrides: &[String]) -> Result<Scenario, String> {
    let has_network = tree(text).is_some_and(|root| root.field("network").is_some());
    let text = if has_network { text.into() } else { text.replacen('(', "(network: (), ", 1) };
    let document = Document::parse(&text, "test", Scenario::SHAPE, overrides);
    document.and_then(|document| document.read()).map_err(|error| error.to_string())
}

/// Returns whether a document keeps every name of a field or variant in `text`.
fn has_standard_names(text: &str, shape: Shape) -> bool {
    let document = Document::parse(text, "test", shape, &[]).expect(text);
    keeps_names(&tree(text).expect(text), document.root())
}

fn keeps_names(written: &Node, read: &Node) -> bool {
    match (&written.kind, &read.kind) {
        (Kind::Word(_) | Kind::Tuple(..) | Kind::Record(..), _) if written.name() != read.name() => false,
        (Kind::Record(_, written), Kind::Record(_, read)) => {
            written.iter().zip(read).all(|(a, b)| a.0.text == b.0.text && keeps_names(&a.1, &b.1))
        }
        (Kind::Map(written), Kind::Map(read)) => {
            written.iter().zip(read).all(|(a, b)| keeps_names(&a.1, &b.1))
        }
        (Kind::List(written) | Kind::Tuple(_, written), Kind::List(read) | Kind::Tuple(_, read)) => {
            written.iter().zip(read).all(|(a, b)| keeps_names(a, b))
        }
        _ => true,
    }
}

#[test]
fn the_generated_files_cover_every_alias() {
    let count = |members: &[Member]| members.iter().flat_map(|member| member.aliases).count();
    let in_variants =
        |member: &Member| if let Shape::Fields(fields) = member.shape { count(fields) } else { 0 };
    let declared: usize = types_in(&[Scenario::SHAPE])
        .iter()
        .map(|of| count(&of.members) + of.members.iter().map(in_variants).sum::<usize>())
        .sum();
    assert!(declared > 150, "{declared}");
    assert_eq!(aliases(Scenario::SHAPE).len(), declared);
}

#[test]
fn both_names_give_the_same_scenario_and_it_prints_the_standard_name() {
    for (alias, site) in aliases(Scenario::SHAPE) {
        let written =
            if is_word(alias) || alias.parse::<i64>().is_ok() { alias.into() } else { format!("{alias:?}") };
        let (standard, aliased) =
            (site.text.replace(NAME, site.member.name), site.text.replace(NAME, &written));
        let scenario = read(&standard, &[]).unwrap_or_else(|error| panic!("{error}"));
        assert_eq!(read(&aliased, &[]).as_ref(), Ok(&scenario), "{aliased}");
        assert!(has_standard_names(&scenario.to_text(), Scenario::SHAPE), "{standard}");
        assert_eq!(read(&scenario.to_text(), &[]), Ok(scenario), "{standard}");
        if is_word(alias) {
            assert_eq!(
                field_paths::standard(&site.path.replace(NAME, alias)),
                site.path.replace(NAME, site.member.name)
            );
        }
    }
}

#[test]
fn an_override_by_either_name_replaces_the_field_of_either_name() {
    for (alias, site) in aliases(Scenario::SHAPE).into_iter().filter(|(_, site)| site.is_field()) {
        let expected = read(&site.text.replace(NAME, alias), &[]);
        let value = sample(site.member.shape);
        for (in_file, in_path) in [(alias, site.member.name), (site.member.name, alias)] {
            let text = site.text.replace(&format!("{NAME}: {value}"), &format!("{in_file}: Invalid"));
            assert!(read(&text, &[]).is_err(), "{text}");
            let line = format!("{}={value}", site.path.replace(NAME, in_path));
            assert_eq!(read(&text, std::slice::from_ref(&line)), expected, "{line}");
        }
    }
}

#[test]
fn both_names_of_one_field_are_an_error_in_every_type_of_file() {
    for file in [Scenario::SHAPE, Requirements::SHAPE, compare::file::SHAPE] {
        for (alias, site) in aliases(file).into_iter().filter(|(_, site)| site.is_field()) {
            let name = site.member.name;
            let text = site.text.replace(NAME, &format!("{alias}: {}, {name}", sample(site.member.shape)));
            let error = Document::parse(&text, "test", file, &[]).expect_err(&text);
            assert_eq!(error.message, format!("`{alias}` and `{name}` are two names of one field"));
            assert_eq!(error.path, site.path.replace(NAME, name));
        }
    }
}

#[test]
fn both_names_give_the_same_requirements() {
    for (alias, site) in aliases(Requirements::SHAPE) {
        let read = |name| {
            let document = Document::parse(&site.text.replace(NAME, name), "test", Requirements::SHAPE, &[]);
            document
                .and_then(|document| document.read::<Requirements>())
                .unwrap_or_else(|error| panic!("{error}"))
        };
        assert_eq!(read(alias), read(site.member.name));
    }
}

#[test]
fn no_name_belongs_to_two_members_of_a_type() {
    for of in types_in(&[Scenario::SHAPE, Requirements::SHAPE, compare::file::SHAPE]) {
        let variants = of.members.iter().filter(|member| matches!(member.shape, Shape::Fields(_)));
        for members in variants.map(|variant| variant.shape.members()).chain([of.members.clone()]) {
            for alias in members.iter().flat_map(|member| member.aliases) {
                assert_eq!(members.iter().filter(|member| member.is_named(alias)).count(), 1, "{alias}");
            }
        }
    }
}

#[test]
fn explain_answers_an_alias_with_the_standard_name() {
    for (alias, site) in aliases(Scenario::SHAPE).into_iter().filter(|(alias, _)| is_word(alias)) {
        let path = site.path.replace(NAME, alias);
        let name = if path.contains(".key.") || path.contains("][") { alias } else { &path };
        let text = explain(name).unwrap_or_else(|near| panic!("{name}: {near:?}"));
        assert!(
            text.contains(site.member.name) && text.contains(&site.member.documentation()),
            "{name}: {text}"
        );
    }
}

#[test]
fn the_library_uses_standard_names() {
    let scenarios = library::names().into_iter().map(|name| (name, Scenario::SHAPE));
    for (name, shape) in
        scenarios.chain(library::comparisons().into_iter().map(|name| (name, compare::file::SHAPE)))
    {
        let text = library::either(name).expect("a file of the library");
        assert!(has_standard_names(text, shape), "{name}");
    }
}

/// A scenario that uses an alias wherever one exists.
const ALIASED: &str = r#"(
    about: "aliases",
    model: Crdt(kind: GCounter, sends: Deltas, every: "100ms"),
    cluster: (nodes: 3),
    network: (),
    clients: [(count: 1, load: Closed(think: "1s"), mix: (operations: [(Increment, 1)], keys: 1), routing: Own,
        retry: (timeout: "1s", attempts: 1))],
    faults: [(when: At("1s"), fault: Unusual("10%"), lasts: "1s")],
    run: (duration: "3s", settle: "2s", calm: "1s"),
    checks: [Agrees("1s"), Share(from: "0s", until: "1s", least: "1%")],
)"#;

#[test]
fn an_alias_gives_the_same_hash() {
    let aliased = ValidScenario::parse("test", ALIASED, &[]).expect("a scenario");
    let standard = ValidScenario::parse("test", &aliased.scenario.to_text(), &[]).expect("a scenario");
    assert!(!has_standard_names(ALIASED, Scenario::SHAPE));
    assert_eq!(aliased.hash, standard.hash);
}

#[test]
fn an_override_may_omit_the_variant_before_an_alias() {
    let expected = read(&ALIASED.replace("100ms", "7ms"), &[]);
    for line in ["model.every=7ms", "model.interval=7ms", "model.Crdt.every=7ms"] {
        assert_eq!(read(ALIASED, &[line.into()]), expected, "{line}");
    }
}

#[test]
fn errors_use_standard_names() {
    for (from, to, expected) in [
        (r#", least: "1%""#, "", "missing field `min`"),
        ("lasts:", "last:", "did you mean `duration`?"),
        ("settle:", "recover:", "one of `duration`, `recovery`, `quiet_period`, `drain`, `stop`, `limits`\n"),
        ("Agrees", "Agree", "did you mean `ReplicasConverge`?"),
        ("Own", "3", "`Node`, `Local`, `LocalFrom`, `StickyLocal`, `StickyFrom`"),
        (r#"Unusual("10%")"#, "Lie", "write `Lie(kind: …)`"),
        (r#"least: "1%""#, "least: true", "field: checks[1].Share.min"),
        ("100ms", "0ms", "field: model.Crdt.interval"),
        ("100ms", "0ms", "test:3:55"),
    ] {
        let error = ValidScenario::parse("test", &ALIASED.replace(from, to), &[]).expect_err(to).to_string();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn a_renamed_struct_has_both_names() {
    #[derive(Debug, PartialEq, serde::Deserialize, sim_core::Describe)]
    #[describe(alias = "Mix")]
    struct Workload {
        kind: Option<Operation>,
    }
    #[derive(Debug, PartialEq, serde::Deserialize, sim_core::Describe)]
    enum Operation {
        Read,
    }
    let read = |text| Document::parse(text, "test", Workload::SHAPE, &[])?.read::<Workload>();
    for text in ["Mix(kind: Read)", "Workload(kind: Read)", "(kind: Read)"] {
        assert_eq!(read(text), Ok(Workload { kind: Some(Operation::Read) }), "{text}");
    }
    assert_eq!(read("Workload()"), Ok(Workload { kind: None }));
    assert_eq!(read("(kind: Reed)").expect_err("a typo").message, "unknown operation `Reed`");
}

#[test]
fn a_comparison_cannot_vary_one_field_under_both_names() {
    let vary = ["run.settle=1s,2s", "run.recovery=3s,4s"].map(|text| text.parse().expect("values"));
    let sources = [compare::grid::Source::named("raft/healthy")];
    let error = compare::grid::candidates(&sources, &[], &vary).expect_err("one field").to_string();
    assert_eq!(error, "run.settle and run.recovery are two names of one field; remove one");
}
