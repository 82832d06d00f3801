//! `#[derive(Describe)]`, which exposes a type's fields, variants and doc comments as constant data. The trait and its
//! tests are in `sim_core::types::describe`.
//!
//! We do not use `schemars`: it generates code for every member, and cannot distinguish a RON variant from a field.

use proc_macro2::TokenStream;
use quote::quote;
use syn::ext::IdentExt as _;
use syn::punctuated::Punctuated;
use syn::{Attribute, Data, DeriveInput, Error, Expr, ExprLit, Fields, Ident, Lit, Meta, Result, Token};

/// Derives reference documentation for a settings type from its doc comments, using the names that serde reads.
///
/// The macro honours serde's `rename`, `alias`, `default` and `skip`. With `remote = "Self"` it defines the constant
/// `DERIVED` and leaves the trait impl to you, as serde does. The name `sim_core` must be in scope; `squall::prelude`
/// imports it.
///
/// `#[describe(size)]` marks a setting that is an amount of a resource, such as nodes or cores. Comparisons then prefer
/// the smallest sufficient value.
///
/// `#[describe(seconds)]`, `milliseconds`, `percent`, `cores`, `on_off` and `words` let a field take a product's
/// spelling of its value, such as `30` for `"30s"`. Each adds a sentence about that spelling to the description.
///
/// To rename a field or a variant in files, give it `#[serde(alias = "new_name")]` and `#[describe(prefer_alias)]`.
/// Files accept both names, and Squall shows the new one. serde still writes the old one, so scenario hashes and JSON
/// stay the same. A type has its Rust name; `#[serde(rename = "OldName")]` on the type makes `OldName` its alias.
#[proc_macro_derive(Describe, attributes(serde, describe))]
pub fn describe(input: proc_macro::TokenStream) -> proc_macro::TokenStream {
    syn::parse(input)
        .and_then(|input| implementation(&input))
        .unwrap_or_else(Error::into_compile_error)
        .into()
}

fn implementation(input: &DeriveInput) -> Result<TokenStream> {
    let mut type_notes = Notes::of(&input.ident, &input.attrs)?;
    type_notes.prefer_name(input.ident.unraw().to_string());
    let shape = match &input.data {
        Data::Struct(data) if matches!(data.fields, Fields::Unnamed(_)) => unnamed(&data.fields),
        Data::Struct(data) => named(&type_notes, false, &fields(&data.fields, type_notes.has_default)?),
        Data::Enum(data) => {
            let mut variants = Vec::new();
            for variant in &data.variants {
                let notes = Notes::of(&variant.ident, &variant.attrs)?;
                let shape = match variant.fields {
                    Fields::Named(_) => {
                        let fields = fields(&variant.fields, false)?;
                        quote!(sim_core::types::describe::Shape::Fields(&[#(#fields),*]))
                    }
                    _ => unnamed(&variant.fields),
                };
                variants.extend(notes.member(&shape, false));
            }
            named(&type_notes, true, &variants)
        }
        Data::Union(_) => return Err(Error::new_spanned(&input.ident, "a union cannot be described")),
    };
    let name = &input.ident;
    let (parameters, arguments, bounds) = input.generics.split_for_impl();
    let (of_trait, constant) = if type_notes.is_remote {
        (quote!(), quote!(DERIVED))
    } else {
        (quote!(sim_core::Describe for), quote!(SHAPE))
    };
    Ok(quote! {
        impl #parameters #of_trait #name #arguments #bounds {
            const #constant: sim_core::types::describe::Shape = #shape;
        }
    })
}

/// Generates the `Shape` of a struct or enum. The shape holds a function that returns the description, because types
/// can be recursive.
fn named(Notes { name, text, .. }: &Notes, is_enum: bool, members: &[TokenStream]) -> TokenStream {
    quote! {
        sim_core::types::describe::Shape::Named(|| const { sim_core::types::describe::Description::new(#name, #text, #is_enum, &[#(#members),*]) })
    }
}

/// Generates the `Shape` of tuple fields. A newtype has the shape of its only field.
fn unnamed(fields: &Fields) -> TokenStream {
    let shape = |of: &syn::Type| quote!(<#of as sim_core::Describe>::SHAPE);
    match fields.iter().map(|field| shape(&field.ty)).collect::<Vec<_>>().as_slice() {
        [only] => only.clone(),
        all => quote!(sim_core::types::describe::Shape::Tuple(&[#(#all),*])),
    }
}

fn fields(fields: &Fields, have_defaults: bool) -> Result<Vec<TokenStream>> {
    let mut members = Vec::new();
    for field in fields {
        let (Some(name), of) = (&field.ident, &field.ty) else { continue };
        let shape = quote!(<#of as sim_core::Describe>::SHAPE);
        members.extend(Notes::of(name, &field.attrs)?.member(&shape, have_defaults));
    }
    Ok(members)
}

/// The name, doc comment and serde options of a type, field or variant.
struct Notes {
    name: String,
    text: String,
    has_default: bool,
    is_skipped: bool,
    is_remote: bool,
}

impl Notes {
    fn of(name: &Ident, attributes: &[Attribute]) -> Result<Notes> {
        let (mut name, mut lines) = (name.unraw().to_string(), Vec::new());
        let (mut has_default, mut is_skipped, mut is_remote, mut is_size) = (false, false, false, false);
        let (mut aliases, mut prefer_alias, mut spelling) = (Vec::new(), None, None);
        for attribute in attributes {
            if attribute.path().is_ident("doc") {
                lines.extend(text_of(&attribute.meta).map(|line| line.trim().to_string()));
            } else if attribute.path().is_ident("describe") {
                match attribute.parse_args::<Ident>()?.to_string().as_str() {
                    "size" => is_size = true,
                    "prefer_alias" => prefer_alias = Some(attribute),
                    other => spelling = Some(spelling_sentence(other, attribute)?),
                }
            } else if attribute.path().is_ident("serde") {
                for meta in attribute.parse_args_with(Punctuated::<Meta, Token![,]>::parse_terminated)? {
                    match meta.path().get_ident().map(Ident::to_string).as_deref() {
                        Some("default") => has_default = true,
                        Some("skip" | "skip_deserializing") => is_skipped = true,
                        Some("remote") => is_remote = true,
                        Some("rename") => name = text_of(&meta).unwrap_or(name),
                        Some("alias") => aliases.extend(text_of(&meta)),
                        Some("rename_all" | "rename_all_fields" | "flatten") => {
                            let reason =
                                "`Describe` does not follow this attribute; name each member with `rename`";
                            return Err(Error::new_spanned(meta, reason));
                        }
                        _ => {}
                    }
                }
            }
        }
        if let Some(attribute) = prefer_alias {
            let missing =
                || Error::new_spanned(attribute, "`prefer_alias` requires `#[serde(alias = \"…\")]`");
            std::mem::swap(&mut name, aliases.first_mut().ok_or_else(missing)?);
        }
        let mut lines = Vec::from_iter(prose(&lines));
        lines.extend(spelling.map(String::from));
        lines.extend((!aliases.is_empty()).then(|| also_accepted(&aliases)));
        // `Member::is_size` looks for this sentence.
        lines.extend(is_size.then(|| "Counts as a size in comparisons.".to_string()));
        Ok(Notes { name, text: lines.join(" "), has_default, is_skipped, is_remote })
    }

    /// Makes `name` the standard name, and turns serde's name into an alias.
    fn prefer_name(&mut self, name: String) {
        if name != self.name {
            let alias = std::mem::replace(&mut self.name, name);
            self.text = format!("{} {}", self.text, also_accepted(&[alias])).trim_start().to_string();
        }
    }

    fn member(&self, shape: &TokenStream, has_default: bool) -> Option<TokenStream> {
        let (name, text, has_default) = (&self.name, &self.text, has_default || self.has_default);
        let member = quote!(sim_core::types::describe::Member { name: #name, text: #text, shape: #shape, has_default: #has_default });
        (!self.is_skipped).then_some(member)
    }
}

/// Joins the lines of a doc comment into one line. A comment with a list keeps a line for each paragraph and item.
fn prose(lines: &[String]) -> Option<String> {
    let is_item = |line: &String| line.starts_with("- ");
    let has_list = lines.iter().any(is_item);
    let mut text = String::new();
    for paragraph in lines.split(String::is_empty) {
        for (index, line) in paragraph.iter().enumerate() {
            text.push_str(match index {
                0 if has_list => "\n\n",
                _ if is_item(line) => "\n",
                _ => " ",
            });
            text.push_str(line);
        }
    }
    (!text.is_empty() && !cfg!(feature = "no-docs")).then(|| text.trim_start().to_string())
}

/// Returns the sentence that lists `aliases` in a description. sim-core's `describe_notes` reads it.
fn also_accepted(aliases: &[String]) -> String {
    format!("Also accepted: `{}`.", aliases.join("`, `"))
}

/// Returns the sentence that declares a product's spelling. sim-core's `describe_notes` reads it.
fn spelling_sentence(name: &str, attribute: &Attribute) -> Result<&'static str> {
    Ok(match name {
        "seconds" => "A bare number is in seconds.",
        "milliseconds" => "A bare number is in milliseconds.",
        "percent" => "A bare number above 1 is a percentage.",
        "cores" => "The suffix `m` means millicores.",
        "on_off" => "Also takes on, off, yes and no.",
        "words" => "Also takes one text with spaces.",
        _ => {
            let expected = "expected `size`, `prefer_alias`, `seconds`, `milliseconds`, `percent`, `cores`, \
                            `on_off` or `words`";
            return Err(Error::new_spanned(attribute, expected));
        }
    })
}

/// Returns the string value of a `name = "text"` attribute.
fn text_of(meta: &Meta) -> Option<String> {
    match &meta.require_name_value().ok()?.value {
        Expr::Lit(ExprLit { lit: Lit::Str(text), .. }) => Some(text.value()),
        _ => None,
    }
}
