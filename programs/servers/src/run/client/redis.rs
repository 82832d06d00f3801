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
    commands: usize,
    replies: Vec<OwnedFrame>,
}

impl Protocol for Redis {
    fn encode(&mut self, text: &str) -> Result<Vec<u8>, String> {
        let mut bytes = Vec::new();
        self.commands = 0;
        for line in text.lines().filter(|line| !line.trim().is_empty()) {
            let words = shlex::split(line).ok_or_else(|| format!("a quote is not closed in `{line}`"))?;
            let frame = OwnedFrame::Array(
                words.into_iter().map(|word| OwnedFrame::BulkString(word.into())).collect(),
            );
            let start = bytes.len();
            bytes.resize(start + frame.encode_len(false), 0);
            encode(&mut bytes[start..], &frame, false).map_err(|error| error.to_string())?;
            self.commands += 1;
        }
        if self.commands == 0 { Err("a request has no command".into()) } else { Ok(bytes) }
    }

    fn decode(&mut self, input: &mut Vec<u8>, _: bool) -> Result<Option<Response>, String> {
        while self.replies.len() < self.commands {
            let parsed = decode(input).map_err(|_| "the reply is not in Redis' protocol")?;
            let Some((frame, length)) = parsed else { return Ok(None) };
            input.drain(..length);
            self.replies.push(frame);
        }
        let frames = std::mem::take(&mut self.replies);
        let error = frames.iter().find_map(first_error);
        // A script may have written before it met such an error, and the message then names the script.
        let is_refusal = |frame: &OwnedFrame| matches!(frame, OwnedFrame::Error(text) if !text.contains("script") && REFUSALS.contains(&code(text)));
        let is_aborted = matches!(frames.last(), Some(OwnedFrame::Error(text)) if code(text) == "EXECABORT");
        let replies: Vec<Json> = frames.iter().map(to_json).collect();
        Ok(Some(Response {
            fields: template::variables(
                json!({ "reply": replies.last(), "replies": replies, "error": error }),
            ),
            is_definite: is_aborted || frames.iter().all(is_refusal),
            is_absence: false,
            // The master may be another by now.
            is_reusable: error.is_none(),
            error,
        }))
    }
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
        assert!(!is_definite("SET a 1", "-ERR something\r\n"));
    }
}
