//! Adds the short forms of files to a schema. The types do not describe them.

use scenarios::format::presets::PRESETS;
use scenarios::format::short_forms::{VERBS, Word, homes};
use scenarios::syntax::letters;
use serde_json::{Map, Value, json};
use sim_core::types::describe::{Member, Shape};
use sim_core::{Describe as _, Distribution, Load, Rate, Ratio};

use super::{Walk, add_member, names};

impl Walk<'_> {
    pub(super) fn add_short_forms(&mut self, root: &mut Value) {
        if let Some(zones) = root.pointer_mut("/properties/zones/type") {
            *zones = json!(["array", "integer"]);
        }
        let time = "[0-9.][0-9_.]* *[a-zµμ]+";
        let pattern = format!("^({time} +to +{time}|([eE]xponential|[lL]ognormal) +{time})$");
        self.allow("Distribution", json!({"type": "string", "pattern": pattern}));
        self.allow("Backoff", json!({"type": "string", "pattern": format!("^exponential +{time}$")}));
        self.allow("ConsistencyLevel", json!({"type": "integer", "minimum": 1}));
        if let Some(models) = self.root.member("model") {
            self.add_lines(root);
            self.add_services();
            self.add_top_level(root, models.shape);
        }
    }

    /// Adds another form to a type.
    fn allow(&mut self, definition: &str, form: Value) {
        if let Some(Value::Array(forms)) =
            self.definitions.get_mut(definition).and_then(|own| own.get_mut("anyOf"))
        {
            forms.push(form);
        }
    }

    fn add_lines(&mut self, root: &mut Value) {
        let line = |verb: &scenarios::format::short_forms::Verb| {
            let body = format!("{} ${{1:leader}} {} at ${{2:5s}} for ${{3:2s}}", verb.name, verb.sample)
                .replace("  ", " ");
            json!({"label": verb.name, "body": body})
        };
        let lines = json!({
            "type": "string",
            "pattern": "^[a-z]",
            "description": "A fault in one line: VERB [WHOM] [AMOUNT] [at T] [every T] [for T].",
            "defaultSnippets": Vec::from_iter(VERBS.iter().map(line)),
        });
        let plans = names(PRESETS.iter().map(|preset| (preset.word(), preset.about.into())));
        or(&mut root["properties"]["faults"]["items"], [lines, json!(plans)]);
        self.allow("Target", json!({"type": "string", "pattern": "^[a-z0-9]"}));
        let about = "A bound, such as `availability >= 99%` or `read_p95 < 80ms`.";
        self.allow("CheckSpec", json!({"type": "string", "pattern": "[<>=]", "description": about}));
        or(&mut root["properties"]["clients"], [json!({"type": "object"})]);
        let traffic = &mut root["properties"]["load"]["additionalProperties"];
        let one = json!({"anyOf": [self.value(Rate::SHAPE), traffic, self.value(Load::SHAPE)]});
        *traffic = json!({"anyOf": [one, {"type": "array", "items": one}]});
        // Without `cluster.nodes`, the model has to say how many nodes it needs.
        let nodes =
            self.definitions.get_mut("ClusterSpec").and_then(|own| own.pointer_mut("/properties/nodes"));
        nodes.and_then(Value::as_object_mut).map(|nodes| nodes.remove("default"));
        self.definitions.get_mut("RunSpec").and_then(Value::as_object_mut).map(|run| run.remove("required"));
    }

    fn word(&mut self, word: Word) -> Value {
        let mut schema = self.value(word.shape());
        schema["description"] = json!(word.about());
        schema
    }

    fn add_services(&mut self) {
        if !self.definitions.contains_key("ServiceSpec") {
            return;
        }
        for owner in ["ServiceSpec", "Users", "Edge"] {
            for word in Word::OF_CALLS {
                self.definitions[owner]["properties"][word.name()] = self.word(word);
            }
        }
        let calls = json!({"type": "array", "items": {"anyOf": [{"$ref": "#/definitions/Edge"}, {"type": "string"}]}});
        for (name, mut schema, about) in [
            ("replicas", self.value(u32::SHAPE), "Number of instances."),
            (
                "work",
                self.value(Distribution::SHAPE),
                "Time that a worker needs for a request, without its calls.",
            ),
            ("calls", calls, "The calls that follow the work, one after the other."),
            ("errors", self.value(Ratio::SHAPE), "Share of the requests that fail after their calls."),
        ] {
            schema["description"] = json!(about);
            self.definitions["ServiceSpec"]["properties"][name] = schema;
        }
    }

    /// Editors offer a model's own settings only in a file of that model.
    fn add_top_level(&mut self, root: &mut Value, models: Shape) {
        root.as_object_mut().map(|root| root.remove("required"));
        root["anyOf"] = json!([{"required": ["model"]}, {"required": ["services"]}]);
        for (word, name, _) in Word::ALL.into_iter().chain(Word::MORE.into_iter().take(1)) {
            let schema = self.word(word);
            match root["properties"].get_mut(name) {
                Some(field) => or(field, [schema]),
                None => root["properties"][name] = schema,
            }
        }
        let taken = root["properties"].clone();
        let (mut cases, mut bare) = (Vec::new(), Vec::new());
        for model in models.members().iter() {
            let mut own = Map::new();
            for (_, shape) in homes(model.name) {
                for field in shape.members().iter().filter(|field| taken.get(field.name).is_none()) {
                    if !own.contains_key(field.name) {
                        add_member(&mut own, field, self.top_level_value(field));
                    }
                }
            }
            own.keys().for_each(|name| root["properties"][name] = json!({"doNotSuggest": true}));
            let named = json!({"properties": {"model": {"enum": [model.name, letters(model.name)]}}});
            let implied = if model.shape.member("services").is_some() { json!([]) } else { json!(["model"]) };
            cases.push(json!({"if": {"allOf": [named, {"required": implied}]}, "then": {"properties": own}}));
            bare.push((letters(model.name), model.documentation()));
        }
        let capitalized = Vec::from_iter(models.members().iter().map(|model| model.name)).join("|");
        let capitalized = json!({"type": "string", "pattern": format!("^({capitalized})$")});
        or(&mut root["properties"]["model"], [capitalized, json!(names(bare.into_iter()))]);
        root["allOf"] = cases.into();
    }

    fn top_level_value(&mut self, field: &Member) -> Value {
        let schema = self.value(field.shape);
        match scenarios::syntax::spelling_of(field) {
            Some(spelling) => json!({"anyOf": [schema, self.spelled(spelling, field.shape)]}),
            None if field.shape.is_list() => json!({"anyOf": [schema, {"type": "integer"}]}),
            None => schema,
        }
    }
}

/// Adds other forms to a field, which keeps its description.
fn or<const N: usize>(field: &mut Value, others: [Value; N]) {
    let description = field.get("description").cloned();
    *field = json!({"anyOf": Vec::from_iter([field.take()].into_iter().chain(others))});
    description.into_iter().for_each(|description| field["description"] = description);
}
