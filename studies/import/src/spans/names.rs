//! Route names and peer names without the parts that differ from request to request.

use std::borrow::Cow;

/// Replaces numbers and ids in a path with `{id}`, and drops its query: `GET /users/7?a=b` is `GET /users/{id}`.
pub(super) fn without_ids(name: &str) -> Cow<'_, str> {
    let Some(slash) = name.find('/') else { return name.into() };
    let name = name[slash..].find('?').map_or(name, |query| &name[..slash + query]);
    if !name.split('/').skip(1).any(is_id) {
        return name.into();
    }
    let parts =
        name.split('/').enumerate().map(|(index, part)| if index > 0 && is_id(part) { "{id}" } else { part });
    parts.collect::<Vec<_>>().join("/").into()
}

fn is_id(part: &str) -> bool {
    let is_hex = || part.len() >= 16 && part.bytes().all(|byte| byte.is_ascii_hexdigit() || byte == b'-');
    !part.is_empty() && (part.bytes().all(|byte| byte.is_ascii_digit()) || is_hex())
}

/// Splits a URL into its host with the port, and its path. User names and passwords are dropped.
pub(super) fn host_and_path(url: &str) -> (&str, &str) {
    let Some((_, rest)) = url.split_once("://") else { return ("", url) };
    let (authority, path) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
    (authority.rsplit('@').next().unwrap_or(authority), path)
}

/// Returns whether a host is an IP address or `localhost`, which only its port makes a service.
pub(super) fn is_address(host: &str) -> bool {
    host == "localhost" || host.trim_matches(['[', ']']).parse::<std::net::IpAddr>().is_ok()
}

#[cfg(test)]
mod tests {
    use super::{host_and_path, without_ids};

    #[test]
    fn ids_and_queries_leave_a_path() {
        for (name, expected) in [
            ("GET /users/7/orders/0f8fad5b-d9cb-469f-a165-70867728950e?x=1", "GET /users/{id}/orders/{id}"),
            ("/v2/cafe", "/v2/cafe"),
            ("404", "404"),
            ("SELECT ? FROM t", "SELECT ? FROM t"),
        ] {
            assert_eq!(without_ids(name), expected);
        }
    }

    #[test]
    fn a_url_loses_its_password() {
        assert_eq!(host_and_path("https://me:secret@api.test:8443/a?b"), ("api.test:8443", "/a?b"));
    }
}
