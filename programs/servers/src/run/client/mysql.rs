//! MySQL's protocol: the handshake with an empty password, and text queries with several statements.

use std::error::Error;
use std::mem::take;

use bytes::BytesMut;
use mysql_common::constants::{CapabilityFlags, Command, StatusFlags};
use mysql_common::io::ParseBuf;
use mysql_common::packets::{
    AuthPlugin, CommonOkPacket, ErrPacket, HandshakeResponse, OkPacketDeserializer, OkPacketKind,
    OldEofPacket,
};
use mysql_common::proto::MySerialize;
use mysql_common::proto::codec::PacketCodec;
use serde_json::{Value as Json, json};

use super::protocol::{Protocol, Response};
use super::sql;
use crate::template;

/// The errors after which a statement has no effect: a row that changed since the snapshot, a duplicate key, a lock's
/// timeout, a deadlock, and a read-only server.
const ROLLBACKS: [u16; 5] = [1020, 1062, 1205, 1213, 1290];

/// With `CLIENT_FOUND_ROWS`, `ROW_COUNT()` also counts a row that an update sets to its old value.
const CAPABILITIES: CapabilityFlags = CapabilityFlags::CLIENT_PROTOCOL_41
    .union(CapabilityFlags::CLIENT_LONG_PASSWORD)
    .union(CapabilityFlags::CLIENT_SECURE_CONNECTION)
    .union(CapabilityFlags::CLIENT_TRANSACTIONS)
    .union(CapabilityFlags::CLIENT_FOUND_ROWS)
    .union(CapabilityFlags::CLIENT_MULTI_STATEMENTS)
    .union(CapabilityFlags::CLIENT_MULTI_RESULTS);

const PACKET_BYTES_MAX: u32 = 1 << 30;

/// The first byte of a packet, or for `NULL` of a column.
const OK: u8 = 0x00;
const NULL: u8 = 0xFB;
const EOF: u8 = 0xFE;
const ERROR: u8 = 0xFF;
/// A packet that begins with `EOF` and is longer than this is a row.
const EOF_BYTES_MAX: usize = 8;

type Parsed<T> = Result<T, Box<dyn Error>>;

#[derive(Default)]
pub(super) struct Mysql {
    user: String,
    database: String,
    isolation: String,
    codec: PacketCodec,
    input: BytesMut,
    /// The part of the next packet that has arrived.
    packet: Vec<u8>,
    output: BytesMut,
    awaited: Awaited,
    results: Vec<Vec<Json>>,
    /// The number and the message of the first error.
    error: Option<(u16, String)>,
    /// Whether a statement of this request may have made changes that a rollback does not undo.
    may_have_committed: bool,
}

/// The packet that comes next.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Awaited {
    #[default]
    Handshake,
    Authentication,
    Result,
    Column,
    Row,
}

impl Mysql {
    pub(super) fn new(user: &str, database: &str, isolation: &str) -> Mysql {
        let mut mysql = Mysql {
            user: user.into(),
            database: database.into(),
            isolation: isolation.into(),
            ..Mysql::default()
        };
        mysql.codec.max_allowed_packet = PACKET_BYTES_MAX as usize;
        mysql
    }

    fn send(&mut self, mut packet: &[u8]) -> Parsed<()> {
        Ok(self.codec.encode(&mut packet, &mut self.output)?)
    }

    fn query(&mut self, text: &str) -> Parsed<()> {
        self.codec.reset_seq_id();
        self.awaited = Awaited::Result;
        self.send(&[&[Command::COM_QUERY as u8], text.trim_end().as_bytes()].concat())
    }

    /// Returns whether the connection is reusable, once the response is whole.
    fn read(&mut self) -> Parsed<Option<bool>> {
        while self.codec.decode(&mut self.input, &mut self.packet)? {
            let packet = take(&mut self.packet);
            if let Some(is_reusable) = self.receive(&packet)? {
                return Ok(Some(is_reusable));
            }
        }
        Ok(None)
    }

    fn receive(&mut self, packet: &[u8]) -> Parsed<Option<bool>> {
        match (self.awaited, packet) {
            (awaited, [ERROR, ..]) => {
                let has_session = !matches!(awaited, Awaited::Handshake | Awaited::Authentication);
                let is_first = self.error.is_none();
                self.error.get_or_insert(describe(packet)?);
                if !(has_session && is_first) {
                    return Ok(Some(false));
                }
                // Most errors undo only their statement, and the transaction keeps its locks.
                self.query("ROLLBACK")?;
            }
            (Awaited::Handshake, _) => {
                self.awaited = Awaited::Authentication;
                self.send(&self.login())?;
            }
            // The server changes to the user's plugin. In each, an empty password is an empty packet.
            (Awaited::Authentication, [EOF, ..]) => self.send(&[])?,
            (Awaited::Authentication, [OK, ..]) => {
                self.query(&format!("SET SESSION TRANSACTION ISOLATION LEVEL {}", self.isolation))?;
            }
            (Awaited::Authentication, _) => {
                return Err("the server asks for a password; give the user an empty one".into());
            }
            (Awaited::Result, [OK, ..]) => return self.end_statement::<CommonOkPacket>(packet),
            (Awaited::Result, _) => {
                self.results.push(Vec::new());
                self.awaited = Awaited::Column;
            }
            (Awaited::Column, [EOF, ..]) => self.awaited = Awaited::Row,
            (Awaited::Column, _) => {}
            (Awaited::Row, [EOF, ..]) if packet.len() <= EOF_BYTES_MAX => {
                return self.end_statement::<OldEofPacket>(packet);
            }
            (Awaited::Row, _) => {
                let row = columns(packet).ok_or("a row ends within a column")?;
                self.results.last_mut().into_iter().for_each(|rows| rows.push(row.clone()));
            }
        }
        Ok(None)
    }

    fn login(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        HandshakeResponse::new(
            None::<&[u8]>,
            (8, 0, 0),
            Some(self.user.as_bytes()),
            Some(self.database.as_bytes()),
            Some(AuthPlugin::MysqlNativePassword),
            CAPABILITIES,
            None,
            PACKET_BYTES_MAX,
        )
        .serialize(&mut bytes);
        bytes
    }

    fn end_statement<K: OkPacketKind>(&mut self, packet: &[u8]) -> Parsed<Option<bool>> {
        let ok: OkPacketDeserializer<'_, K> = ParseBuf(packet).parse(CAPABILITIES)?;
        let ok = ok.into_inner();
        let status = ok.status_flags();
        let is_idle = !status.contains(StatusFlags::SERVER_STATUS_IN_TRANS);
        // After an error, this is the `ROLLBACK`. It warns if it has left changes in a table without transactions.
        self.may_have_committed |= if self.error.is_none() { is_idle } else { ok.warnings() > 0 };
        self.awaited = Awaited::Result;
        Ok((!status.contains(StatusFlags::SERVER_MORE_RESULTS_EXISTS)).then_some(is_idle))
    }
}

impl Protocol for Mysql {
    /// The server speaks first.
    fn greet(&mut self) -> Option<Vec<u8>> {
        Some(Vec::new())
    }

    fn encode(&mut self, text: &str) -> Result<Vec<u8>, String> {
        self.may_have_committed = commits_unseen(text);
        self.query(text).map_err(|error| error.to_string())?;
        Ok(self.take_follow_up())
    }

    fn decode(&mut self, input: &mut Vec<u8>, has_end: bool) -> Result<Option<Response>, String> {
        self.input.extend(input.drain(..));
        let whole = self.read().map_err(|error| error.to_string())?;
        // After a fatal error, the server closes the connection, which rolls back too.
        let Some(is_reusable) = whole.or((has_end && self.error.is_some()).then_some(false)) else {
            return Ok(None);
        };
        let (results, error) = (take(&mut self.results), self.error.take());
        let code = error.as_ref().map(|(code, _)| *code);
        Ok(Some(Response {
            fields: template::variables(json!({ "rows": results.last(), "results": results, "error": code })),
            is_definite: !take(&mut self.may_have_committed)
                && code.is_some_and(|code| ROLLBACKS.contains(&code)),
            is_absence: false,
            is_reusable: is_reusable && self.input.is_empty(),
            error: error.map(|(code, message)| format!("{message} ({code})")),
        }))
    }

    fn take_follow_up(&mut self) -> Vec<u8> {
        take(&mut self.output).into()
    }
}

/// Returns whether a request may commit without leaving a transaction at the end of a statement: in a procedure, with
/// `COMMIT AND CHAIN`, or with a statement that commits implicitly before it begins a transaction or fails.
fn commits_unseen(text: &str) -> bool {
    const IMPLICIT: [&str; 8] = ["BEGIN", "START", "CREATE", "ALTER", "DROP", "RENAME", "TRUNCATE", "TABLES"];
    let commits = |(index, word): (usize, &String)| {
        ["CALL", "CHAIN", "ATOMIC"].contains(&word.as_str()) || index > 0 && IMPLICIT.contains(&word.as_str())
    };
    sql::words(text).iter().enumerate().any(commits)
}

fn columns(packet: &[u8]) -> Option<Json> {
    let (mut rest, mut row) = (ParseBuf(packet), Vec::new());
    while let Some(&first) = rest.0.first() {
        row.push(if first == NULL {
            rest.skip(1);
            Json::Null
        } else {
            json!(String::from_utf8_lossy(rest.checked_eat_lenenc_str()?))
        });
    }
    Some(row.into())
}

fn describe(packet: &[u8]) -> Parsed<(u16, String)> {
    // An error in place of the handshake has no SQLSTATE.
    let capabilities = if packet.get(3) == Some(&b'#') { CAPABILITIES } else { CapabilityFlags::empty() };
    match ParseBuf(packet).parse(capabilities)? {
        ErrPacket::Error(error) => Ok((error.error_code(), error.message_str().into_owned())),
        ErrPacket::Progress(_) => Err("the server reports progress unasked".into()),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{Mysql, Protocol, Response, commits_unseen};

    const BEGUN: &[u8] = b"\0\0\0\x09\0\0\0";
    const COMMITTED: &[u8] = b"\0\0\0\x0a\0\0\0";
    const IDLE: &[u8] = b"\0\0\0\x02\0\0\0";
    const DEADLOCK: &[u8] = b"\xff\xbd\x04#40001Deadlock";

    /// Delivers packets byte by byte.
    fn deliver(mysql: &mut Mysql, first: u8, packets: &[&[u8]]) -> Result<Option<Response>, String> {
        let frame = |(packet, number): (&&[u8], u8)| [&[packet.len() as u8, 0, 0, number], *packet].concat();
        let mut bytes = packets.iter().zip(first..).flat_map(frame);
        bytes.try_fold(None, |_, byte| mysql.decode(&mut vec![byte], false))
    }

    fn asked() -> Mysql {
        let mut mysql = Mysql::new("root", "mysql", "serializable");
        assert_eq!(mysql.encode("x").unwrap(), b"\x02\0\0\0\x03x");
        mysql
    }

    #[test]
    fn rows_have_text_and_nulls_and_a_short_row_is_an_error() {
        let eof = b"\xfe\0\0\x02\0";
        let reply = |row| deliver(&mut asked(), 1, &[BEGUN, b"\x03", b"a", b"b", b"c", eof, row, eof]);
        let response = reply(b"\0\xfb\x0242").unwrap().unwrap();
        assert_eq!(response.fields["results"], json!([[["", null, "42"]]]));
        assert!(response.is_reusable && response.error.is_none());
        assert_eq!(reply(b"\x0942").err().unwrap(), "a row ends within a column");
    }

    #[test]
    fn a_deadlock_is_definite_only_if_no_statement_has_committed() {
        for (earlier, error, is_definite) in [
            (BEGUN, DEADLOCK, true),
            (COMMITTED, DEADLOCK, false),
            (BEGUN, b"\xff\x9c\x04#HY000Commit", false),
        ] {
            let mut mysql = asked();
            assert!(deliver(&mut mysql, 1, &[earlier, error]).unwrap().is_none());
            assert!(mysql.take_follow_up().ends_with(b"ROLLBACK"));
            let response = deliver(&mut mysql, 1, &[IDLE]).unwrap().unwrap();
            assert_eq!((response.is_definite, response.is_reusable), (is_definite, true));
        }
    }

    #[test]
    fn some_commits_and_changes_do_not_show_in_the_status() {
        for request in
            ["CALL put(1)", "BEGIN; INSERT …; COMMIT AND CHAIN; INSERT …", "BEGIN; INSERT …; begin; INSERT …"]
        {
            assert!(commits_unseen(request), "{request}");
        }
        assert!(!commits_unseen("START TRANSACTION; INSERT …; COMMIT"));
        let mut mysql = asked();
        assert!(deliver(&mut mysql, 1, &[BEGUN, DEADLOCK]).unwrap().is_none());
        let with_warning = b"\0\0\0\x02\0\x01\0";
        assert!(!deliver(&mut mysql, 1, &[with_warning]).unwrap().unwrap().is_definite);
    }

    #[test]
    fn a_refused_connection_gives_its_reason() {
        let mut mysql = Mysql::new("root", "mysql", "serializable");
        let response = deliver(&mut mysql, 0, &[b"\xff\x10\x04Too many connections"]).unwrap().unwrap();
        assert_eq!(response.error.unwrap(), "Too many connections (1040)");
        assert!(!response.is_reusable);
    }
}
