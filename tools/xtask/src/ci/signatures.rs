//! Checks that every type of Squall in a documented signature of `squall` or `squall-tokio` has a documented path there.
//!
//! It reads rustdoc's JSON, which the crate `rustdoc-types` describes. That format is unstable, so this relies on few keys.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, ensure};
use serde_json::Value;
use xshell::{Shell, cmd};

use crate::project::{self, root};

/// The crates that have a stable API.
const PUBLIC: [&str; 2] = ["squall", "squall_tokio"];

/// The JSON of each crate, by its name.
struct Crates(BTreeMap<String, Value>);

/// An item, with the JSON of its crate.
#[derive(Clone, Copy)]
struct Item<'a> {
    within: &'a Value,
    json: &'a Value,
}

pub fn check(sh: &Shell) -> Result<()> {
    // The variable would make Cargo compile the usual folder again.
    let target = project::target_dir(sh, "target").join("signatures");
    cmd!(sh, "cargo doc --quiet --workspace --no-deps --locked --target-dir {target}")
        .env("RUSTC_BOOTSTRAP", "1")
        .env("RUSTDOCFLAGS", "-Z unstable-options --output-format json --document-hidden-items -A warnings")
        .run()?;
    let mut crates = Crates(BTreeMap::new());
    for library in project::libraries(sh, root())?.into_iter().filter(|library| library.is_published) {
        let text = sh.read_file(target.join(format!("doc/{}.json", library.name)))?;
        crates.0.insert(library.name, serde_json::from_str(&text)?);
    }
    let documented = crates.documented();
    let mut named = BTreeSet::new();
    for (owner, item) in &documented {
        for id in item.signature() {
            let entry = &item.within["paths"][id.to_string()];
            if entry["path"][0].as_str().is_some_and(|name| crates.0.contains_key(name)) {
                named.insert((path(entry), owner));
            }
        }
    }
    let has_hidden = documented.keys().any(|path| path.contains("::__"));
    ensure!(!named.is_empty() && !has_hidden, "the format of rustdoc's JSON has changed");
    named.retain(|(path, _)| !documented.contains_key(path));
    let lines = String::from_iter(named.iter().map(|(path, owner)| format!("\n  {path}, in {owner}")));
    ensure!(named.is_empty(), "export these types from `squall`, or hide the members that name them:{lines}");
    println!("the signatures of {} documented items name only documented types", documented.len());
    Ok(())
}

impl Crates {
    /// Returns the items that have a path without a hidden part, by the paths of their definitions.
    fn documented(&self) -> BTreeMap<String, Item<'_>> {
        let mut found = BTreeMap::new();
        let public = PUBLIC.iter().filter_map(|name| self.0.get(*name));
        let mut open = Vec::from_iter(public.map(|within| Item::of(within, &within["root"])));
        while let Some(item) = open.pop() {
            if item.is_hidden() {
                continue;
            }
            let inner = &item.json["inner"];
            if let Some(import) = inner.get("use") {
                let target = self.find(item.within, &import["id"]);
                if item.json["attrs"].to_string().contains("doc(no_inline)") {
                    // Only the name is a part of the API, so the import stands for its target.
                    found.extend(target.map(|target| (target.path(), item)));
                } else {
                    open.extend(target);
                }
            } else if found.insert(item.path(), item).is_none() {
                open.extend(items(&inner["module"]["items"]).map(|id| Item::of(item.within, id)));
            }
        }
        found
    }

    /// Returns the definition to which a crate's id refers, if that is in Squall.
    fn find(&self, within: &Value, id: &Value) -> Option<Item<'_>> {
        let wanted = &within["paths"][id.to_string()];
        let within = self.0.get(wanted["path"][0].as_str()?)?;
        let mut paths = within["paths"].as_object()?.iter();
        let (id, _) =
            paths.find(|(_, own)| own["path"] == wanted["path"] && own["kind"] == wanted["kind"])?;
        Some(Item { within, json: within["index"].get(id)? })
    }
}

impl<'a> Item<'a> {
    fn of(within: &'a Value, id: &Value) -> Item<'a> {
        Item { within, json: &within["index"][id.to_string()] }
    }

    fn path(self) -> String {
        path(&self.within["paths"][self.json["id"].to_string()])
    }

    fn is_hidden(self) -> bool {
        self.json["attrs"].to_string().contains("doc(hidden)")
    }

    /// Returns the ids of the types that the item and its members name. A private supertrait only seals a trait.
    fn signature(self) -> Vec<&'a Value> {
        let inner = &self.json["inner"];
        let mut ids = Vec::new();
        let has_none =
            [&inner["module"], &inner["use"], &inner["impl"]["trait"]].into_iter().any(Value::is_object);
        if self.is_hidden() || has_none {
            return ids;
        }
        let mut open = vec![inner.pointer("/trait/items").unwrap_or(inner)];
        while let Some(value) = open.pop() {
            ids.extend(value.get("path").and(value.get("id")));
            open.extend(value.as_object().into_iter().flat_map(|fields| fields.values()));
            for element in items(value) {
                // A list of numbers has the ids of fields, variants, impls or their items.
                if element.is_number() {
                    ids.extend(Item::of(self.within, element).signature());
                } else {
                    open.push(element);
                }
            }
        }
        ids
    }
}

/// Returns the kind and the path of an entry in a crate's `paths`.
fn path(entry: &Value) -> String {
    let path = Vec::from_iter(items(&entry["path"]).filter_map(Value::as_str)).join("::");
    format!("{} {path}", entry["kind"].as_str().unwrap_or_default())
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}
