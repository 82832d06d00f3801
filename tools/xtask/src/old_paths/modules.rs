//! Parses the module trees of a workspace, and resolves the names in them.
//!
//! An item is public here only if rustdoc shows it, so `#[doc(hidden)]` counts as private. An item of a hidden module is
//! public at each documented path that re-exports it.
//!
//! Every feature counts as enabled. Of the code that a macro generates, the parser sees only public types and inherent
//! functions whose names are spelled out.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use anyhow::{Context, Result, bail};
use proc_macro2::{TokenStream, TokenTree};
use quote::ToTokens;
use syn::{
    Attribute, FnArg, Generics, Ident, ImplItem, Item, Meta, Signature, TraitItem, Type, UseTree, Visibility,
};

use crate::project::Library;

/// A definition, by the path at which it is written.
#[derive(Clone)]
pub enum Target {
    Module(String),
    Item(String),
}

enum Binding {
    Definition(Target),
    Import(Vec<String>),
}

/// Members, fields or variants of the type that `owner` names in `module`.
struct Detail {
    module: String,
    owner: Vec<String>,
    kind: &'static str,
    is_generic: bool,
    names: Vec<String>,
}

#[derive(Default)]
pub struct Modules {
    /// The bindings of each name in each module, and whether they are public.
    scopes: BTreeMap<String, BTreeMap<String, Vec<(bool, Binding)>>>,
    /// For each crate, the crates that it imports, by the name that it uses. A crate's root has its package's name.
    dependencies: BTreeMap<String, BTreeMap<String, String>>,
    /// The roots of the crates that are not hidden as a whole.
    roots: BTreeSet<String>,
    details: Vec<Detail>,
}

impl Modules {
    pub fn parse(libraries: &[Library]) -> Result<Modules> {
        let mut modules = Modules::default();
        for library in libraries {
            let root = library.package.replace('-', "_");
            let dependencies = library.dependencies.iter().filter_map(|(package, rename)| {
                let other = libraries.iter().find(|other| other.package == *package)?;
                Some((rename.as_ref().unwrap_or(&other.name).replace('-', "_"), package.replace('-', "_")))
            });
            modules.dependencies.insert(root.clone(), dependencies.collect());
            let folder = library.source.parent().context("a source file has no folder")?;
            let file = parse_file(&library.source)?;
            modules.add_items(&root, &file.items, folder)?;
            if !is_hidden(&file.attrs) {
                modules.roots.insert(root);
            }
        }
        Ok(modules)
    }

    pub fn roots(&self) -> impl Iterator<Item = &String> {
        self.roots.iter()
    }

    /// Whether other crates can name a module by the path at which it is written.
    pub fn is_public(&self, module: &str) -> bool {
        module.rsplit_once("::").map_or(self.roots.contains(module), |(parent, name)| {
            let declares = |(is_public, binding): &(bool, Binding)| {
                *is_public && matches!(binding, Binding::Definition(Target::Module(_)))
            };
            self.scopes[parent][name].iter().any(declares) && self.is_public(parent)
        })
    }

    /// The public names of a module, each with its definitions in all namespaces.
    pub fn public_names(&self, module: &str) -> impl Iterator<Item = (&String, Vec<Target>)> {
        self.scopes[module].keys().map(move |name| (name, self.lookup(module, name, true)))
    }

    /// The members, fields and variants of each definition, by the kind of their line in the list.
    pub fn details(&self) -> BTreeMap<(String, String), Vec<String>> {
        let mut all: BTreeMap<_, Vec<String>> = BTreeMap::new();
        for detail in &self.details {
            for target in self.resolve(&detail.module, &detail.owner, false) {
                let Target::Item(owner) = target else { continue };
                // A derive macro of another crate may have the name of the trait.
                if root_of(&owner) != root_of(&detail.module) {
                    continue;
                }
                let kind = format!("{}{}", if detail.is_generic { "generic " } else { "" }, detail.kind);
                all.entry((owner, kind)).or_default().extend(detail.names.iter().cloned());
            }
        }
        all
    }

    fn lookup(&self, module: &str, name: &str, only_public: bool) -> Vec<Target> {
        let bindings = self.scopes[module].get(name).into_iter().flatten();
        let targets = |(is_public, binding): &(bool, Binding)| match binding {
            Binding::Definition(target) => vec![target.clone()],
            // `use name;` and `use name::name;` import from a crate outside the workspace.
            Binding::Import(path) if path[0] == name && !self.is_known(module, name) => {
                vec![Target::Item(path.join("::"))]
            }
            Binding::Import(path) => self.resolve(module, path, *is_public),
        };
        bindings.filter(|(is_public, _)| *is_public || !only_public).flat_map(targets).collect()
    }

    /// The definitions that a path names in a module. What is defined outside the workspace is an item.
    fn resolve(&self, module: &str, path: &[String], only_public: bool) -> Vec<Target> {
        let Some((name, prefix)) = path.split_last() else { return Vec::new() };
        let root = root_of(module);
        let scope = if prefix.is_empty() { Some(module.into()) } else { self.resolve_module(module, prefix) };
        let Some(scope) = scope else { return vec![Target::Item(path.join("::"))] };
        let submodule = format!("{scope}::{name}");
        let found = match name.as_str() {
            "crate" => root,
            "self" => &scope,
            "super" => scope.rsplit_once("::").map_or(root, |(parent, _)| parent),
            _ if !prefix.is_empty() && only_public => return self.lookup(&scope, name, true),
            _ if self.scopes.contains_key(&submodule) => &submodule,
            _ => match self.dependencies[root].get(name).filter(|_| prefix.is_empty()) {
                Some(dependency) => dependency,
                None => return self.lookup(&scope, name, false),
            },
        };
        vec![Target::Module(found.into())]
    }

    fn resolve_module(&self, module: &str, path: &[String]) -> Option<String> {
        self.resolve(module, path, false).into_iter().find_map(|target| match target {
            Target::Module(found) => Some(found),
            Target::Item(_) => None,
        })
    }

    /// Whether a name is that of a submodule or of a dependency in the workspace.
    fn is_known(&self, module: &str, name: &str) -> bool {
        self.scopes.contains_key(&format!("{module}::{name}"))
            || self.dependencies[root_of(module)].contains_key(name)
    }

    fn bind(&mut self, module: &str, name: &str, is_public: bool, binding: Binding) {
        self.scopes
            .entry(module.into())
            .or_default()
            .entry(name.into())
            .or_default()
            .push((is_public, binding));
    }

    fn define(&mut self, module: &str, name: &Ident, is_public: bool) {
        let target = Target::Item(format!("{module}::{name}"));
        self.bind(module, &name.to_string(), is_public, Binding::Definition(target));
    }

    fn add_detail(
        &mut self,
        module: &str,
        owner: &Ident,
        kind: &'static str,
        is_generic: bool,
        names: Vec<String>,
    ) {
        self.details.push(Detail {
            module: module.into(),
            owner: vec![owner.to_string()],
            kind,
            is_generic,
            names,
        });
    }

    /// Adds the items of a module whose submodules are in `folder`.
    fn add_items(&mut self, module: &str, items: &[Item], folder: &Path) -> Result<()> {
        self.scopes.entry(module.into()).or_default();
        for item in items {
            match item {
                Item::Mod(item) if !is_test(&item.attrs) => self.add_module(module, item, folder)?,
                Item::Use(item) if !is_test(&item.attrs) && !is_hidden_glob(item) => {
                    self.add_import(module, &item.tree, &[], is_pub(&item.vis, &item.attrs))?
                }
                Item::Struct(item) if !is_test(&item.attrs) => self.add_struct(module, item),
                Item::Enum(item) if !is_test(&item.attrs) => self.add_enum(module, item),
                Item::Trait(item) if !is_test(&item.attrs) => self.add_trait(module, item),
                Item::Impl(item)
                    if !is_test(&item.attrs) && !is_hidden(&item.attrs) && item.trait_.is_none() =>
                {
                    self.add_impl(module, item)
                }
                Item::Const(item) if !is_test(&item.attrs) => {
                    self.define(module, &item.ident, is_pub(&item.vis, &item.attrs))
                }
                Item::Static(item) if !is_test(&item.attrs) => {
                    self.define(module, &item.ident, is_pub(&item.vis, &item.attrs))
                }
                Item::Type(item) if !is_test(&item.attrs) => {
                    self.define(module, &item.ident, is_pub(&item.vis, &item.attrs))
                }
                Item::Fn(item) if !is_test(&item.attrs) => {
                    let derive = arguments(&item.attrs, "proc_macro_derive").flatten().next();
                    let name =
                        if let Some(TokenTree::Ident(name)) = &derive { name } else { &item.sig.ident };
                    self.define(module, name, is_pub(&item.vis, &item.attrs));
                }
                Item::Macro(item) => match &item.ident {
                    Some(name) if has(&item.attrs, "macro_export") => {
                        self.define(root_of(module), name, !is_hidden(&item.attrs));
                    }
                    _ => self.add_generated(module, item.mac.tokens.clone(), None),
                },
                _ => {}
            }
        }
        Ok(())
    }

    fn add_module(&mut self, parent: &str, item: &syn::ItemMod, folder: &Path) -> Result<()> {
        let name = item.ident.to_string();
        let module = format!("{parent}::{name}");
        let folder = folder.join(folder_on_x86_64(&item.attrs).as_ref().unwrap_or(&name));
        self.bind(
            parent,
            &name,
            is_pub(&item.vis, &item.attrs),
            Binding::Definition(Target::Module(module.clone())),
        );
        if let Some((_, items)) = &item.content {
            return self.add_items(&module, items, &folder);
        }
        let file = Some(folder.with_extension("rs")).filter(|file| file.is_file());
        self.add_items(&module, &parse_file(&file.unwrap_or_else(|| folder.join("mod.rs")))?.items, &folder)
    }

    fn add_import(&mut self, module: &str, tree: &UseTree, prefix: &[String], is_public: bool) -> Result<()> {
        let path = |last: &Ident| [prefix, &[last.to_string()]].concat();
        let (name, last) = match tree {
            UseTree::Path(tree) => return self.add_import(module, &tree.tree, &path(&tree.ident), is_public),
            UseTree::Group(group) => {
                return group
                    .items
                    .iter()
                    .try_for_each(|tree| self.add_import(module, tree, prefix, is_public));
            }
            UseTree::Glob(_) => bail!("{module} has a glob import, which this task cannot resolve"),
            UseTree::Name(tree) if tree.ident == "self" => {
                (prefix.last().cloned().unwrap_or_default(), &tree.ident)
            }
            UseTree::Name(tree) => (tree.ident.to_string(), &tree.ident),
            UseTree::Rename(tree) => (tree.rename.to_string(), &tree.ident),
        };
        if name != "_" {
            self.bind(module, &name, is_public, Binding::Import(path(last)));
        }
        Ok(())
    }

    fn add_struct(&mut self, module: &str, item: &syn::ItemStruct) {
        self.define(module, &item.ident, is_pub(&item.vis, &item.attrs));
        let public = item.fields.iter().enumerate().filter(|(_, field)| is_pub(&field.vis, &field.attrs));
        let mut names: Vec<String> = public
            .map(|(index, field)| field.ident.as_ref().map_or(index.to_string(), Ident::to_string))
            .collect();
        if names.len() < item.fields.len() || has(&item.attrs, "non_exhaustive") {
            names.push("..".into());
        }
        if names != [".."] {
            self.add_detail(module, &item.ident, "struct", has_parameters(&item.generics), names);
        }
    }

    fn add_enum(&mut self, module: &str, item: &syn::ItemEnum) {
        self.define(module, &item.ident, is_pub(&item.vis, &item.attrs));
        let shown = item.variants.iter().filter(|variant| !is_hidden(&variant.attrs));
        let mut names: Vec<String> = shown.map(|variant| variant.ident.to_string()).collect();
        if names.len() < item.variants.len() || has(&item.attrs, "non_exhaustive") {
            names.push("..".into());
        }
        self.add_detail(module, &item.ident, "enum", has_parameters(&item.generics), names);
    }

    fn add_trait(&mut self, module: &str, item: &syn::ItemTrait) {
        self.define(module, &item.ident, is_pub(&item.vis, &item.attrs));
        for member in &item.items {
            let name = match member {
                TraitItem::Fn(member) if !is_hidden(&member.attrs) => &member.sig.ident,
                TraitItem::Const(member) if !is_hidden(&member.attrs) => &member.ident,
                _ => continue,
            };
            self.add_detail(module, &item.ident, "members", true, vec![name.to_string()]);
        }
    }

    fn add_impl(&mut self, module: &str, item: &syn::ItemImpl) {
        let Type::Path(owner) = &*item.self_ty else { return };
        let owner: Vec<String> =
            owner.path.segments.iter().map(|segment| segment.ident.to_string()).collect();
        for member in &item.items {
            let (name, is_generic) = match member {
                ImplItem::Fn(member) if is_pub(&member.vis, &member.attrs) && !is_test(&member.attrs) => {
                    (&member.sig.ident, is_generic_function(&member.sig))
                }
                ImplItem::Const(member) if is_pub(&member.vis, &member.attrs) && !is_test(&member.attrs) => {
                    (&member.ident, false)
                }
                _ => continue,
            };
            let (is_generic, names) = (is_generic || has_parameters(&item.generics), vec![name.to_string()]);
            self.details.push(Detail {
                module: module.into(),
                owner: owner.clone(),
                kind: "members",
                is_generic,
                names,
            });
        }
    }

    /// Adds the public types and functions in the tokens of a macro. `owner` is the type of the enclosing `impl`.
    fn add_generated(&mut self, module: &str, tokens: TokenStream, owner: Option<&Ident>) {
        let tokens: Vec<TokenTree> = tokens.into_iter().collect();
        for start in 0..tokens.len() {
            use TokenTree::{Group, Ident};
            match (&tokens[start..], owner) {
                ([Ident(first), Ident(kind), Ident(name), ..], _)
                    if first == "pub" && (kind == "enum" || kind == "struct") =>
                {
                    self.define(module, name, true);
                }
                ([Ident(first), Ident(kind), Ident(name), ..], Some(owner))
                    if first == "pub" && kind == "fn" =>
                {
                    self.add_detail(module, owner, "members", true, vec![name.to_string()]);
                }
                ([Ident(first), Ident(name), Group(body), ..], _) if first == "impl" => {
                    self.add_generated(module, body.stream(), Some(name));
                }
                ([Group(group), ..], _) => self.add_generated(module, group.stream(), None),
                _ => {}
            }
        }
    }
}

fn root_of(path: &str) -> &str {
    path.split_once("::").map_or(path, |(root, _)| root)
}

fn parse_file(file: &Path) -> Result<syn::File> {
    let context = || format!("cannot parse {}", file.display());
    syn::parse_file(&fs::read_to_string(file).with_context(context)?).with_context(context)
}

fn is_pub(visibility: &Visibility, attributes: &[Attribute]) -> bool {
    matches!(visibility, Visibility::Public(_)) && !is_hidden(attributes)
}

fn is_hidden(attributes: &[Attribute]) -> bool {
    arguments(attributes, "doc").any(|argument| argument.to_string() == "hidden")
}

/// Whether this is a hidden `pub use path::*`, which keeps the paths of an earlier release.
fn is_hidden_glob(item: &syn::ItemUse) -> bool {
    is_hidden(&item.attrs) && item.tree.to_token_stream().to_string().ends_with('*')
}

fn has(attributes: &[Attribute], name: &str) -> bool {
    attributes.iter().any(|attribute| attribute.path().is_ident(name))
}

/// The arguments of each attribute with this name.
fn arguments(attributes: &[Attribute], name: &str) -> impl Iterator<Item = TokenStream> {
    attributes.iter().filter_map(move |attribute| match &attribute.meta {
        Meta::List(list) if list.path.is_ident(name) => Some(list.tokens.clone()),
        _ => None,
    })
}

/// The folder of a module that has one for each CPU.
fn folder_on_x86_64(attributes: &[Attribute]) -> Option<String> {
    arguments(attributes, "cfg_attr").find_map(|argument| {
        let text = argument.to_string().replace([' ', '"'], "");
        Some(text.strip_prefix("target_arch=x86_64,path=")?.strip_suffix("/mod.rs")?.into())
    })
}

fn is_test(attributes: &[Attribute]) -> bool {
    arguments(attributes, "cfg").any(|condition| condition.to_string() == "test")
}

/// Whether there are type or constant parameters. The compiler can always infer lifetimes.
fn has_parameters(generics: &Generics) -> bool {
    generics.params.len() > generics.lifetimes().count()
}

fn is_generic_function(signature: &Signature) -> bool {
    let has_impl_type = |argument: &FnArg| match argument {
        FnArg::Typed(argument) => argument.ty.to_token_stream().to_string().contains("impl "),
        FnArg::Receiver(_) => false,
    };
    has_parameters(&signature.generics) || signature.inputs.iter().any(has_impl_type)
}
