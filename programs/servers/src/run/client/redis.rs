//! Redis' protocol, RESP2. The commands of a request are sent together.

use redis_protocol::resp2::decode::decode;
use redis_protocol::resp2::encode::encode;
use redis_protocol::resp2::types::{OwnedFrame, Resp2Frame as _};
use serde_json::{Value as Json, json};

use super::protocol::{Protocol, Response};
use crate::template;

/// The errors with which `processCommand` in Redis' server.c refuses a command before it runs.
const REFUSALS: [&str; 11] = [
    "READONLY",
    "LOADING",
    "MASTERDOWN",
    "NOREPLICAS",
    "MISCONF",
    "OOM",
    "NOAUTH",
    "MOVED",
    "ASK",
    "CLUSTERDOWN",
    "EXECABORT",
];

#[derive(Default)]
pub(super) struct Redis {
    /// The name of each command of the request, in upper case.
    commands: Vec<String>,
    replies: Vec<OwnedFrame>,
}

impl Protocol for Redis {
    fn encode(&mut self, text: &str) -> Result<Vec<u8>, String> {
        let mut bytes = Vec::new();
        self.commands.clear();
        for line in text.lines().filter(|line| !line.trim().is_empty()) {
            let words = shlex::split(line).ok_or_else(|| format!("a quote is not closed in `{line}`"))?;
            self.commands.push(words.first().map_or_else(String::new, |name| name.to_uppercase()));
            let frame = OwnedFrame::Array(
                words.into_iter().map(|word| OwnedFrame::BulkString(word.into())).collect(),
            );
            let start = bytes.len();
            bytes.resize(start + frame.encode_len(false), 0);
            encode(&mut bytes[start..], &frame, false).map_err(|error| error.to_string())?;
        }
        if self.commands.is_empty() { Err("a request has no command".into()) } else { Ok(bytes) }
    }

    fn decode(&mut self, input: &mut Vec<u8>, _: bool) -> Result<Option<Response>, String> {
        while self.replies.len() < self.commands.len() {
            let parsed = decode(input).map_err(|_| "the reply is not in Redis' protocol")?;
            let Some((frame, length)) = parsed else { return Ok(None) };
            input.drain(..length);
            self.replies.push(frame);
        }
        let frames = std::mem::take(&mut self.replies);
        let error = frames.iter().find_map(first_error);
        let replies: Vec<Json> = frames.iter().map(to_json).collect();
        Ok(Some(Response {
            fields: template::variables(
                json!({ "reply": replies.last(), "replies": replies, "error": error }),
            ),
            is_definite: has_no_effect(&self.commands, &frames),
            is_absence: false,
            // The master may be another by now.
            is_reusable: error.is_none(),
            error,
        }))
    }
}

/// Returns whether the replies show that no command of a request has changed data.
fn has_no_effect(commands: &[String], replies: &[OwnedFrame]) -> bool {
    let mut is_queueing = false;
    for (command, reply) in commands.iter().zip(replies) {
        if matches!(command.as_str(), "EXEC" | "DISCARD") {
            is_queueing = false;
        }
        match (command.as_str(), reply) {
            ("MULTI", OwnedFrame::SimpleString(_)) => is_queueing = true,
            // A watched key has changed if `EXEC` returns null.
            ("EXEC", OwnedFrame::Null) | ("DISCARD" | "WATCH" | "UNWATCH", _) => {}
            ("EXEC", OwnedFrame::Error(text)) if code(text) == "EXECABORT" => {}
            _ if is_queueing => {}
            // A script may have written before it met such an error, and the message then names the script.
            (_, OwnedFrame::Error(text)) if !text.contains("script") && REFUSALS.contains(&code(text)) => {}
            _ => return false,
        }
    }
    true
}

fn code(error: &str) -> &str {
    error.split(' ').next().unwrap_or_default()
}

fn first_error(frame: &OwnedFrame) -> Option<String> {
    match frame {
        OwnedFrame::Error(text) => Some(text.clone()),
        OwnedFrame::Array(frames) => frames.iter().find_map(first_error),
        _ => None,
    }
}

fn to_json(frame: &OwnedFrame) -> Json {
    match frame {
        OwnedFrame::SimpleString(bytes) | OwnedFrame::BulkString(bytes) => {
            json!(String::from_utf8_lossy(bytes))
        }
        OwnedFrame::Error(text) => json!(text),
        OwnedFrame::Integer(number) => json!(number),
        OwnedFrame::Array(frames) => frames.iter().map(to_json).collect(),
        OwnedFrame::Null => Json::Null,
    }
}

#[cfg(test)]
mod tests {
    use super::{Protocol, Redis};

    #[test]
    fn only_a_request_of_which_nothing_ran_has_failed() {
        let is_definite = |request, wire: &str| {
            let mut redis = Redis::default();
            redis.encode(request).unwrap();
            redis.decode(&mut wire.into(), false).unwrap().unwrap().is_definite
        };
        assert!(is_definite("SET a 1", "-READONLY You can't write\r\n"));
        assert!(is_definite("MULTI\nSET a 1\nEXEC", "+OK\r\n-READONLY no\r\n-EXECABORT discarded\r\n"));
        assert!(!is_definite("SET a 1\nSET b 1", "+OK\r\n-OOM no\r\n"));
        let aborted = "+OK\r\n+OK\r\n-ERR unknown command\r\n-EXECABORT discarded\r\n";
        assert!(is_definite("WATCH a\nmulti\nSTE a 1\nexec", aborted));
        assert!(!is_definite("SET a 1\nMULTI\nSTE a 1\nEXEC", aborted));
        let twice = format!("+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n{aborted}");
        assert!(!is_definite("MULTI\nSET a 1\nEXEC\nWATCH a\nMULTI\nSTE a 1\nEXEC", &twice));
        assert!(!is_definite("MULTI\nSET a 1\nEXEC", "-LOADING\r\n+OK\r\n-ERR EXEC without MULTI\r\n"));
        assert!(!is_definite("MULTI\nEXEC\nSET a 1", "+OK\r\n-LOADING\r\n+OK\r\n"));
        assert!(!is_definite("SET a 1", "-ERR something\r\n"));
    }
}
