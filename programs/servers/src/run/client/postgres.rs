//! PostgreSQL's protocol: the start-up without a password, and simple queries.

use std::io;

use bytes::BytesMut;
use fallible_iterator::FallibleIterator as _;
use postgres_protocol::message::backend::{DataRowBody, ErrorResponseBody, Message};
use postgres_protocol::message::frontend;
use serde_json::{Value as Json, json};

use super::protocol::{Protocol, Response};
use super::sql;
use crate::template;

/// The SQLSTATEs after which a transaction has no effect: a serialization failure, a deadlock, a lock's timeout,
/// a duplicate key, and a read-only server.
const ROLLBACKS: [&str; 5] = ["40001", "40P01", "55P03", "23505", "25006"];

/// The tags of the statements that end a transaction and keep its changes. `END` and `COMMIT AND CHAIN` have the first.
const COMMITS: [&str; 3] = ["COMMIT", "PREPARE TRANSACTION", "COMMIT PREPARED"];

pub(super) struct Postgres {
    parameters: [(&'static str, String); 3],
    buffer: BytesMut,
    results: Vec<Vec<Json>>,
    /// The SQLSTATE and the message of the first error.
    error: Option<(String, String)>,
    /// Whether the last request has left a failed transaction open.
    needs_rollback: bool,
    /// Whether a statement of this request may have made changes that its error does not undo.
    may_have_committed: bool,
}

impl Postgres {
    pub(super) fn new(user: &str, database: &str, isolation: &str) -> Postgres {
        let parameters =
            [("user", user), ("database", database), ("default_transaction_isolation", isolation)];
        Postgres {
            parameters: parameters.map(|(name, value)| (name, value.into())),
            buffer: BytesMut::new(),
            results: Vec::new(),
            error: None,
            needs_rollback: false,
            may_have_committed: false,
        }
    }

    /// Returns the status of the transaction once the server is ready again.
    fn read(&mut self) -> io::Result<Option<u8>> {
        while let Some(message) = Message::parse(&mut self.buffer)? {
            match message {
                Message::RowDescription(_) => self.results.push(Vec::new()),
                Message::DataRow(row) => {
                    let row = columns(&row)?;
                    self.results.last_mut().into_iter().for_each(|rows| rows.push(row.clone()));
                }
                Message::CommandComplete(body) => self.may_have_committed |= COMMITS.contains(&body.tag()?),
                Message::ErrorResponse(body) if self.error.is_none() => self.error = Some(describe(&body)?),
                Message::AuthenticationCleartextPassword
                | Message::AuthenticationMd5Password(_)
                | Message::AuthenticationSasl(_) => {
                    return Err(io::Error::other("the server asks for a password; let it `trust` the user"));
                }
                Message::ReadyForQuery(body) => return Ok(Some(body.status())),
                _ => {}
            }
        }
        Ok(None)
    }
}

impl Protocol for Postgres {
    fn greet(&mut self) -> Option<Vec<u8>> {
        let mut bytes = BytesMut::new();
        frontend::startup_message(
            self.parameters.iter().map(|(name, value)| (*name, value.as_str())),
            &mut bytes,
        )
        .ok()?;
        Some(bytes.into())
    }

    fn encode(&mut self, text: &str) -> Result<Vec<u8>, String> {
        self.may_have_committed = runs_procedure(text);
        let (mut bytes, first) = (BytesMut::new(), if self.needs_rollback { "ROLLBACK;" } else { "" });
        frontend::query(&format!("{first}{text}"), &mut bytes).map_err(|error| error.to_string())?;
        Ok(bytes.into())
    }

    fn decode(&mut self, input: &mut Vec<u8>, has_end: bool) -> Result<Option<Response>, String> {
        self.buffer.extend(input.drain(..));
        let status = self.read().map_err(|error| error.to_string())?;
        // After a fatal error, the server closes the connection.
        if status.is_none() && !(has_end && self.error.is_some()) {
            return Ok(None);
        }
        self.needs_rollback = status == Some(b'E');
        let (results, error) = (std::mem::take(&mut self.results), self.error.take());
        let code = error.as_ref().map(|(code, _)| code.as_str());
        Ok(Some(Response {
            fields: template::variables(json!({ "rows": results.last(), "results": results, "error": code })),
            is_definite: !self.may_have_committed && code.is_some_and(|code| ROLLBACKS.contains(&code)),
            is_absence: false,
            is_reusable: matches!(status, Some(b'I' | b'E')),
            error: error.map(|(code, message)| format!("{message} ({code})")),
        }))
    }
}

/// Returns whether a request may have a `CALL` or a `DO` block. The server does not report the commits within them.
fn runs_procedure(text: &str) -> bool {
    let words = sql::words(text);
    // `ON CONFLICT` and rules have a `DO` too.
    let is_block =
        |pair: &[String]| pair[0] == "DO" && !["UPDATE", "NOTHING", "INSTEAD", "ALSO"].contains(&&*pair[1]);
    words.iter().any(|word| word == "CALL") || words.windows(2).any(is_block)
}

fn columns(row: &DataRowBody) -> io::Result<Json> {
    let text = |range: std::ops::Range<usize>| String::from_utf8_lossy(&row.buffer()[range]);
    row.ranges().map(|range| Ok(json!(range.map(text)))).collect::<Vec<Json>>().map(Json::from)
}

fn describe(body: &ErrorResponseBody) -> io::Result<(String, String)> {
    let field = |kind: u8| {
        let found = body.fields().find(|field| Ok(field.type_() == kind));
        found.map(|field| {
            field.map(|field| String::from_utf8_lossy(field.value_bytes()).into_owned()).unwrap_or_default()
        })
    };
    Ok((field(b'C')?, field(b'M')?))
}

#[cfg(test)]
mod tests {
    use super::{Postgres, Protocol};

    fn message(kind: u8, body: &str) -> Vec<u8> {
        [&[kind][..], &(body.len() as u32 + 4).to_be_bytes(), body.as_bytes()].concat()
    }

    #[test]
    fn a_duplicate_key_is_definite_only_if_nothing_has_committed() {
        let mut postgres = Postgres::new("postgres", "postgres", "serializable");
        for (request, tags, is_definite) in [
            ("BEGIN; INSERT …; COMMIT; INSERT …", &["BEGIN", "INSERT 0 1", "COMMIT"][..], false),
            ("INSERT … ON CONFLICT (id) DO UPDATE SET val = 1; INSERT …", &["INSERT 0 1"], true),
            ("BEGIN; INSERT …; PREPARE TRANSACTION 'a'; INSERT …", &["BEGIN", "PREPARE TRANSACTION"], false),
            ("BEGIN; INSERT …; ROLLBACK; INSERT …", &["BEGIN", "INSERT 0 1", "ROLLBACK"], true),
            ("call put(1)", &[], false),
            ("DO $$ BEGIN INSERT …; COMMIT; INSERT …; END $$", &[], false),
            ("BEGIN; INSERT …; COMMIT", &["BEGIN", "INSERT 0 1"], true),
        ] {
            postgres.encode(request).unwrap();
            let mut wire: Vec<u8> = tags.iter().flat_map(|tag| message(b'C', &format!("{tag}\0"))).collect();
            wire.extend([message(b'E', "C23505\0Mduplicate key\0\0"), message(b'Z', "I")].concat());
            assert_eq!(
                postgres.decode(&mut wire, false).unwrap().unwrap().is_definite,
                is_definite,
                "{request}"
            );
        }
    }
}
