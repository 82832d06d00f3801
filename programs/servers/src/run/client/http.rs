//! HTTP/1.1, with requests written as text (RFC 9112).

use std::net::SocketAddrV4;

use httparse::Status;
use serde_json::{Value as Json, json};

use super::protocol::{Protocol, Response};
use crate::template::{self, Variables};

const HEADERS_MAX: usize = 100;

pub(super) struct Http {
    server: SocketAddrV4,
    is_head: bool,
}

impl Http {
    pub(super) fn new(server: SocketAddrV4) -> Http {
        Http { server, is_head: false }
    }
}

impl Protocol for Http {
    fn encode(&mut self, text: &str) -> Result<Vec<u8>, String> {
        let (head, body) = text.trim().split_once("\n\n").unwrap_or((text.trim(), ""));
        let mut lines = head.lines().map(str::trim);
        let (method, path) =
            match lines.next().unwrap_or_default().split_whitespace().collect::<Vec<_>>()[..] {
                [method, path] | [method, path, "HTTP/1.1"] if path.starts_with('/') => (method, path),
                _ => return Err(
                    "a request begins with a line such as `GET /path`, and an empty line precedes its body"
                        .into(),
                ),
            };
        self.is_head = method == "HEAD";
        let mut headers: Vec<String> = lines.map(String::from).collect();
        let is_header =
            |line: &&String| line.split_once(':').is_some_and(|(name, _)| !name.contains([' ', '"', '{']));
        if let Some(line) = headers.iter().find(|line| !is_header(line)) {
            return Err(format!("`{line}` is no header; an empty line precedes the body"));
        }
        let json = body.starts_with(['{', '[']).then(|| ("Content-Type", "application/json".into()));
        for (name, value) in [("Host", self.server.to_string()), ("Content-Length", body.len().to_string())]
            .into_iter()
            .chain(json)
        {
            if !headers
                .iter()
                .any(|line| line.to_lowercase().starts_with(&format!("{}:", name.to_lowercase())))
            {
                headers.push(format!("{name}: {value}"));
            }
        }
        Ok(format!("{method} {path} HTTP/1.1\r\n{}\r\n\r\n{body}", headers.join("\r\n")).into_bytes())
    }

    fn decode(&mut self, input: &mut Vec<u8>, has_end: bool) -> Result<Option<Response>, String> {
        let mut headers = [httparse::EMPTY_HEADER; HEADERS_MAX];
        let mut head = httparse::Response::new(&mut headers);
        let parsed = head.parse(input).map_err(|error| format!("the reply is not HTTP: {error}"))?;
        let (Status::Complete(start), Some(status)) = (parsed, head.code) else { return Ok(None) };
        let field = |header: &httparse::Header| {
            (header.name.to_lowercase(), json!(String::from_utf8_lossy(header.value)))
        };
        let headers: Variables = head.headers.iter().map(field).collect();
        let header = |name: &str| headers.get(name).and_then(Json::as_str).map(str::to_lowercase);
        let rest = &input[start..];
        let body = match header("content-length").and_then(|length| length.parse().ok()) {
            _ if self.is_head || matches!(status, 100..200 | 204 | 304) => Some((Vec::new(), 0)),
            _ if header("transfer-encoding").is_some() => chunks(rest)?,
            Some(length) => rest.get(..length).map(|body| (body.to_vec(), length)),
            None => has_end.then(|| (rest.to_vec(), rest.len())),
        };
        let Some((body, length)) = body else { return Ok(None) };
        let is_reusable = head.version == Some(1) && header("connection").as_deref() != Some("close");
        input.drain(..start + length);
        if status < 200 {
            return self.decode(input, has_end);
        }
        let text = String::from_utf8_lossy(&body);
        let body = serde_json::from_str(&text).unwrap_or_else(|_| json!(text));
        Ok(Some(Response {
            fields: template::variables(json!({ "status": status, "headers": headers, "body": body })),
            error: (status >= 300).then(|| format!("status {status}: {}", text.trim())),
            is_definite: false,
            is_absence: status == 404,
            is_reusable,
        }))
    }
}

/// Returns a chunked body and its length on the wire, once it is whole.
fn chunks(bytes: &[u8]) -> Result<Option<(Vec<u8>, usize)>, String> {
    let (mut body, mut position) = (Vec::new(), 0);
    loop {
        let parsed =
            httparse::parse_chunk_size(&bytes[position..]).map_err(|_| "a chunk of the reply has no size")?;
        let Status::Complete((start, size)) = parsed else { return Ok(None) };
        position += start;
        if size == 0 {
            let mut trailers = [httparse::EMPTY_HEADER; HEADERS_MAX];
            let parsed = httparse::parse_headers(&bytes[position..], &mut trailers)
                .map_err(|error| error.to_string())?;
            return Ok(if let Status::Complete((length, _)) = parsed {
                Some((body, position + length))
            } else {
                None
            });
        }
        let Some(chunk) = bytes[position..].get(..(size as usize).saturating_add(2)) else { return Ok(None) };
        body.extend(&chunk[..size as usize]);
        position += chunk.len();
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{Http, Protocol};

    fn http() -> Http {
        Http::new("10.0.0.1:80".parse().unwrap())
    }

    #[test]
    fn a_request_gets_the_headers_that_it_lacks() {
        let bytes = http().encode("PUT /k\nhost: db\n\n{}\n").unwrap();
        let expected =
            "PUT /k HTTP/1.1\r\nhost: db\r\nContent-Length: 2\r\nContent-Type: application/json\r\n\r\n{}";
        assert_eq!(String::from_utf8(bytes).unwrap(), expected);
        assert!(http().encode("PUT /k\n{\"a\": 1}").unwrap_err().contains("empty line"));
    }

    #[test]
    fn a_response_is_whole_only_with_its_last_byte() {
        for wire in [
            "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\n[1]",
            "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n[1\r\n1\r\n]\r\n0\r\nA: b\r\n\r\n",
        ] {
            let (mut http, mut input) = (http(), Vec::new());
            for (index, byte) in wire.bytes().enumerate() {
                input.push(byte);
                let body =
                    http.decode(&mut input, false).unwrap().map(|response| response.fields["body"].clone());
                assert_eq!(body, (index + 1 == wire.len()).then(|| json!([1])));
            }
            assert!(input.is_empty());
        }
    }
}
