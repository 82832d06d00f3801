//! Turns a list of old paths into Rust code that names each of them.

use anyhow::{Result, bail};

/// The probe of a missing function. If the compiler does not report it, it has not checked the other probes either.
pub const CANARY: &str = "String::no_such_function";

#[derive(Default)]
pub struct Probes {
    /// Code that must compile.
    pub concrete: String,
    /// Code that names generic items without their parameters. Its only errors may be those of type inference.
    pub generic: String,
}

impl Probes {
    /// Adds the probes of one release. An alias covers only the paths of its own list.
    pub fn add_list(&mut self, list: &str) -> Result<()> {
        let lines: Vec<Vec<&str>> = list
            .lines()
            .filter(|line| !line.starts_with('#'))
            .map(|line| line.split(' ').collect())
            .collect();
        for line in &lines {
            match line[..] {
                ["items", path, ref names @ ..] => self.concrete += &import(path, names),
                ["alias", path, module] => self.concrete += &import_alias(&lines, path, module),
                ["generic", kind, path, ref names @ ..] => self.generic += &probe(kind, path, names)?,
                [kind, path, ref names @ ..] => self.concrete += &probe(kind, path, names)?,
                _ => bail!("cannot read the line `{}`", line.join(" ")),
            }
        }
        self.generic += &function(&format!("let _ = {CANARY};"));
        Ok(())
    }
}

fn import(module: &str, names: &[&str]) -> String {
    let names: String = names.iter().map(|name| format!(", {name} as _")).collect();
    format!("use ::{module}::{{self as _{names}}};\n")
}

/// Imports everything below `module` through `alias`.
fn import_alias(lines: &[Vec<&str>], alias: &str, module: &str) -> String {
    let mut code = String::new();
    for line in lines {
        let rest = line.get(1).and_then(|path| path.strip_prefix(module));
        let Some(rest) = rest.filter(|rest| rest.is_empty() || rest.starts_with("::")) else { continue };
        match line[..] {
            ["items", _, ref names @ ..] => code += &import(&format!("{alias}{rest}"), names),
            ["alias", _, inner] => code += &import_alias(lines, &format!("{alias}{rest}"), inner),
            _ => {}
        }
    }
    code
}

/// Patterns without `..` or `_` also fail when a struct gains a field or an enum gains a variant.
fn probe(kind: &str, path: &str, names: &[&str]) -> Result<String> {
    let each = |listed: &dyn Fn(&str) -> String, rest: &str| -> String {
        names.iter().map(|&name| if name == ".." { rest.into() } else { listed(name) }).collect()
    };
    Ok(match kind {
        "members" => each(&|name| function(&format!("let _ = ::{path}::{name};")), ""),
        "struct" => {
            function(&format!("let _ = |::{path} {{ {} }}| ();", each(&|name| format!("{name}: _, "), "..")))
        }
        "enum" if names.is_empty() => function(&format!("let _ = |value: ::{path}| match value {{}};")),
        "enum" => {
            let arms = each(&|name| format!("::{path}::{name} {{ .. }} => (), "), "_ => ()");
            function(&format!("let _ = |value| match value {{ {arms} }};"))
        }
        _ => bail!("unknown kind of line: {kind}"),
    })
}

/// Each probe has its own function, because one error can hide others in the same function.
fn function(body: &str) -> String {
    format!("const _: () = {{ fn probe() {{ {body} }} }};\n")
}

#[cfg(test)]
mod tests {
    use super::Probes;

    #[test]
    fn an_alias_repeats_every_path_below_its_module() {
        let list = "items a X\nitems a::b Y\nalias a::c a::b\nitems ab Z\nalias d::e a";
        let mut probes = Probes::default();
        probes.add_list("items a Earlier").and_then(|()| probes.add_list(list)).expect("valid lists");
        let code = probes.concrete;
        let through_alias: Vec<&str> = code.lines().filter(|line| line.contains("d::e")).collect();
        let expected = [
            "use ::d::e::{self as _, X as _};",
            "use ::d::e::b::{self as _, Y as _};",
            "use ::d::e::c::{self as _, Y as _};",
        ];
        assert_eq!(through_alias, expected);
    }
}
