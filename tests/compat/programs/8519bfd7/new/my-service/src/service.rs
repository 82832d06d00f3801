//! The service: `PUT /notes/KEY` stores a line of text durably, and `GET /notes/KEY` returns it.
//!
//! Only the import of `fs` differs from production, where it is `tokio::fs`.

use std::collections::HashMap;
use std::io;
use std::sync::Arc;

use axum::Router;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::routing::get;
use squall_tokio::fs;
use tokio::io::AsyncWriteExt;
use tokio::sync::{Mutex, RwLock};

const LOG: &str = "notes.log";

struct Store {
    notes: RwLock<HashMap<String, String>>,
    log: Mutex<fs::File>,
    publishes_early: bool,
}

/// Recovers the notes from the log, and returns the routes.
pub async fn router(publishes_early: bool) -> io::Result<Router> {
    let log = fs::File::options().create(true).append(true).open(LOG).await?;
    let text = fs::read_to_string(LOG).await?;
    // A power loss may have torn the last line.
    let whole = text.split_inclusive('\n').take_while(|line| line.ends_with('\n') && !line.contains('\0'));
    log.set_len(whole.clone().map(str::len).sum::<usize>() as u64).await?;
    log.sync_all().await?;
    let pairs = whole.filter_map(|line| line.trim_end().split_once(' '));
    let notes: HashMap<_, _> = pairs.map(|(key, note)| (key.to_owned(), note.to_owned())).collect();
    tracing::info!(notes = notes.len(), "recovered");
    let store = Store { notes: RwLock::new(notes), log: Mutex::new(log), publishes_early };
    Ok(Router::new().route("/notes/{key}", get(read).put(write)).with_state(Arc::new(store)))
}

async fn read(State(store): State<Arc<Store>>, Path(key): Path<String>) -> Result<String, StatusCode> {
    store.notes.read().await.get(&key).cloned().ok_or(StatusCode::NOT_FOUND)
}

async fn write(State(store): State<Arc<Store>>, Path(key): Path<String>, note: String) -> StatusCode {
    // axum drops a handler whose client has gone, so the write gets a task of its own.
    let written = tokio::spawn(async move {
        let mut log = store.log.lock().await;
        log.write_all(format!("{key} {note}\n").as_bytes()).await?;
        if store.publishes_early {
            store.notes.write().await.insert(key.clone(), note.clone());
        }
        log.sync_data().await?;
        tracing::info!(key, note, "stored");
        store.notes.write().await.insert(key, note);
        io::Result::Ok(())
    });
    if matches!(written.await, Ok(Ok(()))) { StatusCode::OK } else { StatusCode::INTERNAL_SERVER_ERROR }
}
