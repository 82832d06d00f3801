//! Selects the model to check a history against: the one given with `--model`, or one inferred from the history's
//! operations and its store (the directory in which Jepsen saved the test).

use checks::histories::{FileDetails, ParsedHistory};
use checks::query::{Bounds, Query, QueryArgs, infer};

use super::CheckArgs;
use super::store::Store;

/// The models that take `--total`, `--settle`, `--versions` or `--age`.
const BOUNDED: [&str; 7] =
    ["bank", "staleness", "convergence", "durability", "updates", "delivery", "effects"];

/// The model and options that a history is checked against.
#[derive(Clone, Debug)]
pub struct ModelChoice {
    pub model: String,
    pub question: Query,
    /// How the model was inferred; `None` if it was given with `--model`.
    pub inferred: Option<Inferred>,
}

/// The origin of an inferred model.
#[derive(Clone, Debug)]
pub struct Inferred {
    /// Source of the inference, such as "the operations".
    pub source: &'static str,
    /// Options taken from the Jepsen store, in command-line syntax.
    pub options: Vec<String>,
    /// Other models that fit the operations.
    pub alternatives: Vec<&'static str>,
}

impl ModelChoice {
    /// Selects `model` with the options from the command line.
    pub fn named(model: &str, args: &CheckArgs) -> Result<ModelChoice, String> {
        let words = QueryArgs {
            model,
            initial: args.initial.clone(),
            consistency: &args.consistency,
            anomalies: &args.anomalies,
            assume: &args.assume,
            bounds: bounds(args),
        };
        let mut question = Query::new(&words)?;
        if let Some(configurations) = args.configurations {
            question = question.giving_up_after(configurations);
        }
        Ok(ModelChoice { model: model.to_owned(), question, inferred: None })
    }

    /// Infers the model. Uses a model that the Jepsen store suggests if that model supports the history's operations;
    /// otherwise chooses one from the operations themselves. Options that only some models take, such as `--total`,
    /// narrow the choice.
    pub fn infer(
        foreign: &ParsedHistory,
        spelling: impl FnOnce() -> FileDetails,
        store: &Store,
        args: &CheckArgs,
    ) -> Result<ModelChoice, String> {
        let choose = |model: &str, source: &'static str, alternatives: Vec<&'static str>| {
            let (args, options) = with_stored_options(model, store, args);
            let inferred = Some(Inferred { source, options, alternatives });
            ModelChoice::named(model, &args).map(|choice| ModelChoice { inferred, ..choice })
        };
        let fits = |model: &&str| {
            ModelChoice::named(model, args).is_ok_and(|choice| choice.question.misfit(foreign).is_none())
        };
        if let Some((model, source)) = store.models.iter().find(|(model, _)| fits(model)) {
            return choose(model, source, Vec::new());
        }
        let inference = infer(foreign, spelling);
        let is_bounded = bounds(args) != Bounds::default();
        let others = if is_bounded { &BOUNDED[..] } else { &inference.alternatives };
        let candidates: Vec<&'static str> = others.iter().copied().filter(fits).collect();
        match (inference.model, candidates.as_slice()) {
            (Some(model), _) if fits(&model) => {
                choose(model, "the operations", if is_bounded { Vec::new() } else { candidates })
            }
            (_, [only]) => choose(only, "the operations and the options", Vec::new()),
            (_, [_, _, ..]) => Err(format!(
                "the operations fit several models; choose one with --model: {} (`squall explain NAME` describes each)",
                candidates.join(", ")
            )),
            // Nothing fits. Try the most likely model anyway, so that its error names the unsupported option or
            // operation.
            (model, []) => match model.or(inference.alternatives.first().copied()) {
                Some(model) => choose(model, "the operations", Vec::new())
                    .map_err(|reason| format!("inferred --model {model}, but {reason}")),
                // For an empty history every model returns `unknown`, so any will do.
                None if foreign.history.entries.is_empty() => ModelChoice::named("register", args),
                None => {
                    Err("no model has these operations; `squall list checks` lists all models".to_owned())
                }
            },
        }
    }

    /// Returns a message that says which model was inferred and from what.
    pub fn note(&self) -> Option<String> {
        let Inferred { source, options, alternatives } = self.inferred.as_ref()?;
        let mut note = format!("inferred --model {} from {source}", self.model);
        if !options.is_empty() {
            note.push_str(&format!(", with the test's {}", options.join(" ")));
        }
        if !alternatives.is_empty() {
            note.push_str(&format!("; they also fit {}", alternatives.join(", ")));
        }
        Some(note)
    }
}

fn bounds(args: &CheckArgs) -> Bounds {
    Bounds {
        total: args.total,
        negative: args.allow_negative,
        settle: args.settle,
        versions: args.versions,
        age: args.age,
    }
}

/// Fills in options missing from the command line with the stored test's values. Also returns the options added.
fn with_stored_options(model: &str, store: &Store, args: &CheckArgs) -> (CheckArgs, Vec<String>) {
    let (mut args, mut options) = (args.clone(), Vec::new());
    let is_transactional = ["list-append", "rw-register"].contains(&model.trim_start_matches("txn-"));
    // Do not copy strict serializability from the store. It is the default anyway.
    let is_weaker = !store.consistency.is_empty() && store.consistency != ["strict-serializable"];
    if is_transactional && is_weaker && args.consistency.is_empty() && args.anomalies.is_empty() {
        args.consistency.clone_from(&store.consistency);
        options.push(format!("--consistency {}", args.consistency.join(",")));
    }
    // Maelstrom always assumes that writes follow reads within a transaction.
    if model == "txn-rw-register" && args.assume.is_empty() {
        args.assume.push("writes-follow-reads-keys".to_owned());
        options.push(format!("--assume {}", args.assume[0]));
    }
    if model == "bank" {
        if let (None, Some(total)) = (args.total, store.total) {
            args.total = Some(total);
            options.push(format!("--total {total}"));
        }
        if store.allows_negative && !args.allow_negative {
            args.allow_negative = true;
            options.push("--allow-negative".to_owned());
        }
    }
    (args, options)
}
