//! Bundles the player's JavaScript modules into one script, because a page opened from a local file cannot import
//! modules.
//!
//! Each module becomes a function that returns its exports. Imports and exports are rewritten line by line. The sources
//! also run unbundled.

use squall_player::MODULES;

/// Returns all modules as one script.
pub(super) fn bundle() -> String {
    MODULES.iter().map(|(name, source)| module(name, source)).collect()
}

fn module(name: &str, source: &str) -> String {
    let (mut body, mut exports) = (String::new(), Vec::new());
    for line in source.lines() {
        if let Some((names, from)) =
            line.strip_prefix("import ").and_then(|rest| rest.split_once(" from './"))
        {
            let from = from.trim_end_matches(".js';");
            body.push_str(&format!("const {names} = $.{from};\n"));
            continue;
        }
        let code = line.strip_prefix("export ").unwrap_or(line);
        if code.len() < line.len() {
            let kinds = ["async function ", "function ", "const ", "class "];
            let rest = kinds.iter().find_map(|kind| code.strip_prefix(kind)).unwrap_or_default();
            let is_name = |c: &char| c.is_ascii_alphanumeric() || *c == '_';
            exports.push(rest.chars().take_while(is_name).collect::<String>());
        }
        body.push_str(code);
        body.push('\n');
    }
    let opening = if name == "kinds" { "const $ = {};\n" } else { "" };
    format!("{opening}$.{name} = (() => {{\n{body}return {{ {} }};\n}})();\n", exports.join(", "))
}

#[cfg(test)]
mod tests {
    use super::{MODULES, bundle, module};

    #[test]
    fn a_module_answers_what_it_exports() {
        let source = "import { b } from './time.js';\n\nexport const A = b;\nexport async function f() {}\n";
        let joined = module("x", source);
        let body = "const { b } = $.time;\n\nconst A = b;\nasync function f() {}\n";
        assert_eq!(joined, format!("$.x = (() => {{\n{body}return {{ A, f }};\n}})();\n"));
    }

    #[test]
    fn imports_come_first_and_nothing_ends_the_script() {
        let index_of = |name: &str| MODULES.iter().position(|(module, _)| *module == name);
        for (module, source) in MODULES {
            for (_, rest) in source.lines().filter_map(|line| line.split_once(" from './")) {
                let other = rest.trim_end_matches(".js';");
                assert!(
                    index_of(other).expect("a module") < index_of(module).expect("a module"),
                    "{module} imports {other}"
                );
            }
            assert!(
                source.lines().all(|line| !line.starts_with("import ") || line.ends_with(".js';")),
                "{module}"
            );
        }
        assert!(!bundle().contains("</script"));
    }
}
