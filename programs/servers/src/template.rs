//! Jinja templates and expressions, through which a scenario names nodes and describes requests.

use std::sync::{Arc, LazyLock};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use minijinja::syntax::SyntaxConfig;
use minijinja::value::{Serde, merge_maps};
use minijinja::{Environment, Error, ErrorKind, UndefinedBehavior, Value};
use serde_json::{Map, Value as Json};

use crate::outside::Outside;

/// The variables of a template, by name.
pub(crate) type Variables = Map<String, Json>;

/// Stops a template that loops for long.
const INSTRUCTIONS_MAX: u64 = 10_000_000;

/// In a template, a missing value is a mistake. In the expression for a reply, it is an absent key.
static TEMPLATES: LazyLock<Environment> = LazyLock::new(|| environment(UndefinedBehavior::Strict));
static EXPRESSIONS: LazyLock<Environment> = LazyLock::new(|| environment(UndefinedBehavior::Chainable));

/// The error of the function `todo`, which marks what the user must fill in.
#[derive(Debug, thiserror::Error)]
#[error("replace this `todo` with {0}")]
struct Todo(String);

fn environment(undefined: UndefinedBehavior) -> Environment<'static> {
    let mut environment = Environment::new();
    environment.set_undefined_behavior(undefined);
    environment.set_fuel(Some(INSTRUCTIONS_MAX));
    environment.set_syntax(SyntaxConfig::builder().keep_trailing_newline(true).build().unwrap_or_default());
    environment.add_filter("b64encode", |value: Value| BASE64_STANDARD.encode(value.to_string()));
    environment.add_filter("b64decode", |value: Value| {
        let Some(text) = value.as_str() else { return Ok(value) };
        let bytes = BASE64_STANDARD
            .decode(text)
            .map_err(|_| Error::new(ErrorKind::InvalidOperation, "not base64"))?;
        Ok::<_, Error>(Value::from(String::from_utf8_lossy(&bytes).into_owned()))
    });
    environment.add_filter("quote", |value: String| {
        shlex::Quoter::new().allow_nul(true).quote(&value).unwrap_or_default().into_owned()
    });
    environment.add_function("todo", |what: String| {
        Err::<Value, _>(Error::new(ErrorKind::InvalidOperation, "unfinished").with_source(Todo(what)))
    });
    environment
}

/// Returns the fields of a JSON object.
pub(crate) fn variables(object: Json) -> Variables {
    if let Json::Object(fields) = object { fields } else { Variables::new() }
}

/// Fills in a template. One that begins with a line break loses that and its indentation.
pub(crate) fn render(source: &str, variables: &Variables) -> Result<String, String> {
    render_with(source, variables, &[], &|_| None)
}

/// Like [`render`], for a setting of a group. That may also use `env` and `file`.
pub(crate) fn render_setting(
    source: &str,
    variables: &Variables,
    outside: &Arc<Outside>,
) -> Result<String, String> {
    let reader = outside.clone();
    let further = [
        ("env", Value::from_dyn_object(outside.clone())),
        ("file", Value::from_function(move |name: &str| reader.file(name))),
    ];
    outside.begin_template();
    let text = render_with(source, variables, &further, &|kind| outside.recover(kind));
    outside.failure().map_or(text, Err)
}

/// `recover` may know the result of a template whose evaluation has failed, or a better reason.
fn render_with(
    source: &str,
    variables: &Variables,
    further: &[(&str, Value)],
    recover: &dyn Fn(ErrorKind) -> Option<Result<String, String>>,
) -> Result<String, String> {
    let source = dedented(source);
    let template = TEMPLATES.template_from_str(&source).map_err(|error| describe(&error, &source))?;
    let context = merge_maps([Value::from(Serde(variables)), Value::from_pairs(further.iter().cloned())]);
    template.render(context).or_else(|error| {
        let known =
            Vec::from_iter(variables.keys().map(String::as_str).chain(further.iter().map(|own| own.0)));
        check_names(template.undeclared_variables(false), &known)?;
        if let Some(todo) = std::error::Error::source(&error).and_then(|cause| cause.downcast_ref::<Todo>()) {
            return Err(todo.to_string());
        }
        recover(error.kind()).unwrap_or_else(|| Err(describe(&error, &source)))
    })
}

pub(crate) fn evaluate(source: &str, variables: &Variables) -> Result<Json, String> {
    let value =
        EXPRESSIONS.compile_expression(source).and_then(|expression| expression.eval(Serde(variables)));
    serde_json::to_value(value.map_err(|error| describe(&error, source))?).map_err(|error| error.to_string())
}

pub(crate) fn is_true(source: &str, variables: &Variables) -> Result<bool, String> {
    let value =
        EXPRESSIONS.compile_expression(source).and_then(|expression| expression.eval(Serde(variables)));
    value.map(|value| value.is_true()).map_err(|error| describe(&error, source))
}

/// Checks the syntax of a template, and that it uses only `known` names.
pub(crate) fn check_template(source: &str, known: &[&str]) -> Result<(), String> {
    let template = TEMPLATES.template_from_str(source).map_err(|error| describe(&error, source))?;
    check_names(template.undeclared_variables(false), known)
}

/// Like [`check_template`], for an expression.
pub(crate) fn check_expression(source: &str, known: &[&str]) -> Result<(), String> {
    if source.contains("{{") {
        return Err("this is an expression, so write it without {{ and }}".into());
    }
    let expression = EXPRESSIONS.compile_expression(source).map_err(|error| describe(&error, source))?;
    check_names(expression.undeclared_variables(false), known)
}

/// Says that `name` is none of the `known` names of its kind, and which is closest.
pub(crate) fn unknown(kind: &str, name: &str, known: &[&str]) -> String {
    let distance = |other: &&&str| strsim::damerau_levenshtein(name, other);
    let near = known.iter().min_by_key(distance).filter(|near| distance(near) <= 1.max(name.len() / 3));
    let all = format!("there are {}", known.join(", "));
    let hint = near.map_or(all, |near| format!("did you mean `{near}`?"));
    format!("there is no {kind} `{name}`; {hint}")
}

fn check_names(used: impl IntoIterator<Item = String>, known: &[&str]) -> Result<(), String> {
    let is_known =
        |name: &str| known.contains(&name) || TEMPLATES.globals().any(|(global, _)| global == name);
    used.into_iter()
        .filter(|name| !is_known(name))
        .min()
        .map_or(Ok(()), |name| Err(unknown("variable", &name, known)))
}

fn describe(error: &Error, source: &str) -> String {
    let what = error
        .detail()
        .map_or_else(|| error.kind().to_string(), |detail| format!("{}: {detail}", error.kind()));
    let line = error.line().and_then(|number| source.lines().nth(number.checked_sub(1)?));
    line.map_or(what.clone(), |line| format!("{what}, in `{}`", files::shortened(line.trim(), 100)))
}

fn dedented(text: &str) -> String {
    let text = text.replace("\r\n", "\n");
    let Some(rest) = text.strip_prefix('\n') else { return text };
    let indentation = |line: &str| line.len() - line.trim_start_matches([' ', '\t']).len();
    let common = rest.lines().filter(|line| !line.trim().is_empty()).map(indentation).min().unwrap_or(0);
    rest.split('\n').map(|line| &line[common.min(indentation(line))..]).collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{check_expression, evaluate, render, variables};

    #[test]
    fn a_template_loses_its_indentation_and_names_a_misspelt_variable() {
        let node = variables(json!({ "name": "n0", "address": "10.0.0.1" }));
        assert_eq!(render("\r\n    a {{ name }}\r\n      b\r\n  ", &node).as_deref(), Ok("a n0\n  b\n"));
        assert_eq!(
            render("{{ adress }}", &node).unwrap_err(),
            "there is no variable `adress`; did you mean `address`?"
        );
        assert!(render("x\n{{ name", &node).unwrap_err().contains("in `{{ name`"));
    }

    #[test]
    fn an_absent_part_of_a_reply_is_null() {
        let value = |body| evaluate("body.kvs[0].value | b64decode", &variables(json!({ "body": body })));
        assert_eq!(value(json!({ "kvs": [{ "value": "NDI=" }] })), Ok(json!("42")));
        assert_eq!(value(json!({})), Ok(json!(null)));
        assert!(check_expression("bdy.x", &["body"]).unwrap_err().contains("`body`"));
    }
}
