//! Parses and handles the JSON requests that the player sends to its engine. The WebAssembly engine in `reports/player/engine`
//! includes this file, so it may use only that crate's dependencies.

use std::sync::Arc;

use bugs::explain::story_for_player;
use checks::query::sketch::{Bar, judge_sketch};
use reports::data::Finding;
use reports::pages::player::{Player, PlayerData};
use scenarios::explore::SeedSummary;
use scenarios::format::library;
use scenarios::format::rewrite::Notation;
use scenarios::runner::{Outcome, RunOptions, recording, replay, run};
use scenarios::teaching::{Refusal, World, for_player};
use serde::Deserialize;
use serde_json::{Value, json};
use sim_core::Time;

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "snake_case")]
enum Request {
    /// Returns the engine's build ID (`scenarios::format::build_id::build`).
    Build,
    /// Lists the names of the library scenarios.
    Library,
    /// Returns the text of a library scenario.
    Show(String),
    /// Runs a scenario and records it for the player.
    Play {
        world: World,
        /// Start of the recorded interval, in nanoseconds. Default: chosen automatically.
        #[serde(default)]
        from: Option<u64>,
    },
    /// Returns a scenario file that repeats a run.
    Save { world: World, notation: Notation },
    /// Runs a scenario and returns only the verdicts.
    Judge(World),
    /// Runs a scenario and returns the story of its violation. That takes further runs, so `Play` leaves it out.
    Explain(World),
    /// Judges a history from the playground by each consistency model.
    Check(Vec<Bar>),
}

/// Handles a JSON request and returns the JSON reply. The reply to an invalid request is a [`Refusal`].
pub fn reply(request: &[u8]) -> Vec<u8> {
    let reply =
        serde_json::from_slice(request).map_err(|why| Refusal::from(why.to_string())).and_then(answer);
    let reply = reply.unwrap_or_else(|refusal| json!(refusal).to_string());
    reply.into_bytes()
}

fn answer(request: Request) -> Result<String, Refusal> {
    Ok(match request {
        Request::Build => json!({ "build": scenarios::format::build_id::build() }).to_string(),
        Request::Library => json!({ "names": library::names() }).to_string(),
        Request::Show(name) => match library::text(&name) {
            Some(text) => json!({ "text": text }).to_string(),
            None => return Err(format!("the library has no scenario \"{name}\"").into()),
        },
        Request::Play { world, from } => play(&world, from.map(Time))?,
        Request::Save { world, notation } => json!({ "text": world.to_file(notation)? }).to_string(),
        Request::Check(bars) => json!({ "models": judge_sketch(&bars)? }).to_string(),
        Request::Judge(world) => {
            let (loaded, seed) = world.load()?;
            let summary = SeedSummary::new(run(&loaded, seed, &RunOptions::default()));
            json!({
                "seed": seed.to_string(),
                "verdict": summary.verdict,
                "as_expected": summary.as_expected,
                "not_passed": summary.failed,
                "fingerprint": summary.fingerprint.to_string(),
            })
            .to_string()
        }
        Request::Explain(world) => {
            let (loaded, seed) = world.load()?;
            let outcome = run(&loaded, seed, &RunOptions::default());
            json!({ "explanation": story_for_player(&loaded, &outcome) }).to_string()
        }
    })
}

/// Runs and records a scenario. Returns JSON with the player's data and the equivalent command line.
fn play(world: &World, from: Option<Time>) -> Result<String, Refusal> {
    let (loaded, seed) = world.load()?;
    let loaded = &loaded;
    Refusal::check_size(loaded)?;
    let (outcome, _, whole) = recording::run_for_player(loaded, seed, &Arc::default(), None);
    let (recording, annotations) =
        whole.window(loaded, &outcome, from).ok_or_else(|| "the run has no event to show".to_string())?;
    let caveats = outcome.caveat_sentences(&loaded.scenario);
    let notes = [loaded.notes.clone(), outcome.unapplied(loaded)].concat();
    let Outcome { record, checks, metrics, as_expected, .. } = outcome;
    let metrics: Vec<(String, f64)> = metrics.into_iter().collect();
    let teaching = for_player(loaded, Some(world), &record, &checks, &metrics);
    let findings: Vec<Finding> = checks
        .into_iter()
        .map(|check| Finding { check: check.name, verdict: check.verdict, detail: check.detail })
        .collect();
    let command = |verb| replay::command(verb, &loaded.name, &loaded.overrides, seed);
    let run = reports::data::Run {
        record: &record,
        findings: &findings,
        metrics: &metrics,
        replay: &command("replay"),
        about: &loaded.about(),
        as_expected: Some(as_expected),
        caveats: &caveats,
        ..reports::data::Run::of(&record)
    };
    let about = json!({
        "seed": seed.to_string(),
        "fingerprint": record.fingerprint.to_string(),
        "command": command("run"),
        "notes": notes,
    });
    let fault_lines = loaded.scenario.fault_ids();
    let played = PlayerData {
        recording: &recording,
        fault_lines: &fault_lines,
        duration: loaded.scenario.run.duration,
    };
    let document = Player::new(played, &annotations).with(&teaching).document(&run);
    // Splice the document in as text. It can be many megabytes, so avoid serializing it twice.
    Ok(format!("{{\"about\":{},\"document\":{document}}}", Value::to_string(&about)))
}
