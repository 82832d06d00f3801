//! Shows a reported state with the fields and facts of a built-in model.

use models::interface::StateView;
use models::interface::facts::{ReplicatedEntry, ReplicatedLog};
use serde_json::Value as Json;
use sim_core::LogEntry;

use super::ReportedState;
use super::line::Checked;
use crate::secrets;

/// Maximum number of characters in a cell of the grid of logs.
const LABEL_MAX: usize = 12;
const NO_OP: &str = "no-op";

impl ReportedState {
    /// Adds what the node has reported to a view.
    pub fn show(&self, view: &mut StateView<'_>) {
        if let Some(role) = self.role {
            view.put("role", role);
        }
        if let Some(term) = self.term {
            view.put("term", term);
        }
        if let Some(vote) = &self.vote {
            view.put("voted for", vote.as_deref().unwrap_or("nobody"));
        }
        if self.log.is_some() || self.commit > 0 {
            view.put("committed", self.commit);
        }
        for (name, value) in &self.values {
            view.put(name, plain(value));
        }
        let Some(log) = &self.log else { return };
        view.set_compacted(log.snapshot);
        if log.snapshot > 0 && !self.values.contains_key("snapshot") {
            view.put("snapshot", log.snapshot);
        }
        view.show(&ReplicatedLog::new(log.last(), self.commit.min(log.last())).compacted(log.snapshot));
        let recent = ReplicatedLog::shown(log.last());
        let older = Vec::from_iter(view.entries().iter().copied().filter(|index| index < recent.start()));
        for (index, entry) in
            older.into_iter().chain(recent).filter_map(|index| Some((index, log.get(index)?)))
        {
            let position = LogEntry::new(index, index <= self.commit);
            let position = if self.check >= Checked::Raft { position.term(entry.term) } else { position };
            view.log_entry("log", position, format_args!("t{} {}", entry.term, plain(&entry.command)));
            if view.wants_facts() {
                let label = match &entry.command {
                    Json::Null => NO_OP.into(),
                    command => request(command).unwrap_or_else(|| plain(command)),
                };
                view.show(&ReplicatedEntry::new(index, entry.term, files::shortened(&label, LABEL_MAX)));
            }
        }
    }
}

fn plain(value: &Json) -> String {
    let text = value.as_str().filter(|text| !text.contains(char::is_control));
    secrets::masked(&text.map_or_else(|| value.to_string(), String::from))
}

/// Abbreviates the request of `lin-kv` within a command, or a command that is empty.
fn request(command: &Json) -> Option<String> {
    let field = |name: &str| command.get(name).map(plain);
    match command["type"].as_str() {
        Some("read") => Some(format!("x{}?", field("key")?)),
        Some("write") => Some(format!("x{}={}", field("key")?, field("value")?)),
        Some("cas") => Some(format!("x{}:{}→{}", field("key")?, field("from")?, field("to")?)),
        _ if command.as_object()?.values().all(Json::is_null) => Some(NO_OP.into()),
        _ => command.as_object()?.values().find_map(request),
    }
}
