//! Generates the player's types in `reports/player/generated/` from the Rust types, with ts-rs.
//!
//! A type that the page reads has `#[cfg_attr(test, derive(ts_rs::TS))]`, and a unit test beside it calls [`Module::check`].
//! The product therefore compiles none of this. In return, a crate's tests cannot see the derives of another crate. A
//! field with a foreign type states its form: `ts(as = "u64")` for a time, or `ts(type = "import(…)")`.

use std::any::TypeId;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use ts_rs::{Config, TS, TypeVisitor};

const UPDATE: &str = "SQUALL_UPDATE_GOLDEN=1 cargo test --workspace --lib typescript";

/// A file of TypeScript.
#[derive(Default)]
pub struct Module {
    /// The Rust type and the declaration for each name.
    declarations: BTreeMap<String, (TypeId, String)>,
    /// The name of each kind's type.
    kinds: BTreeMap<&'static str, String>,
}

impl Module {
    /// Adds `T` and the types of its fields.
    #[must_use]
    pub fn with<T: TS + 'static>(mut self) -> Module {
        self.visit::<T>();
        self
    }

    /// Like `with`, and lists `T` under `kind` in the module's interface `Kinds`.
    #[must_use]
    pub fn with_kind<T: TS + 'static>(mut self, kind: &'static str) -> Module {
        self.kinds.insert(kind, T::ident(&config()));
        self.with::<T>()
    }

    /// Compares the module with the committed file `name`, or writes that file if `SQUALL_UPDATE_GOLDEN` is 1.
    ///
    /// # Panics
    /// The file differs.
    #[expect(clippy::disallowed_methods, reason = "the variable is a switch of the tests")]
    pub fn check(self, name: &str) {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../reports/player/generated").join(name);
        let text = self.text();
        if std::env::var("SQUALL_UPDATE_GOLDEN").is_ok_and(|value| value == "1") {
            fs::write(&path, &text).expect("a writable file");
        }
        let committed = fs::read_to_string(&path).unwrap_or_default().replace("\r\n", "\n");
        assert!(committed == text, "reports/player/generated/{name} is stale; run `{UPDATE}`");
    }

    fn text(&self) -> String {
        let mut text = format!("// Generated from the Rust types. Do not edit; run `{UPDATE}`.\n");
        for (_, declaration) in self.declarations.values() {
            text += &format!("\n{declaration}\n");
        }
        if !self.kinds.is_empty() {
            text += "\n/** The type of each kind of fact. */\nexport interface Kinds {\n";
            for (kind, name) in &self.kinds {
                text += &format!("  {kind:?}: {name};\n");
            }
            text += "}\n";
        }
        text
    }
}

impl TypeVisitor for Module {
    fn visit<T: TS + 'static + ?Sized>(&mut self) {
        // Numbers, lists and other built-in types have no declaration.
        if T::output_path().is_none() {
            return;
        }
        let name = T::ident(&config());
        if let Some((earlier, _)) = self.declarations.get(&name) {
            assert!(*earlier == TypeId::of::<T>(), "two types of one module have the name {name}");
            return;
        }
        let lines = T::decl(&config());
        let lines: Vec<&str> = lines.lines().map(str::trim_end).collect();
        let summary = T::docs().as_deref().map(summary).unwrap_or_default();
        self.declarations.insert(name, (TypeId::of::<T>(), format!("{summary}export {}", lines.join("\n"))));
        T::visit_dependencies(self);
    }
}

/// `JSON.parse` reads every integer as a `number`.
fn config() -> Config {
    Config::new().with_large_int("number")
}

/// Returns the first paragraph of a type's comment. The others are for users of Rust.
fn summary(comment: &str) -> String {
    let lines = comment.lines().take_while(|line| !["*", "*/"].contains(&line.trim()));
    format!("{}\n */\n", lines.collect::<Vec<_>>().join("\n"))
}
