//! The meaning of gRPC's status codes, by `docs/rpc/grpc.md` in OpenTelemetry's semantic conventions (384d66161c).

/// A class of status codes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Code {
    Ok,
    /// The server answered a wrong request, as with `NOT_FOUND`.
    ValidReply,
    /// The call was cancelled or throttled. That is no error of the server, but its caller gets no answer.
    Unserved,
    Unavailable,
    ServerError,
}

/// The codes, in the order of their numbers.
const CODES: [(&str, Code); 17] = [
    ("OK", Code::Ok),
    ("CANCELLED", Code::Unserved),
    ("UNKNOWN", Code::ServerError),
    ("INVALID_ARGUMENT", Code::ValidReply),
    ("DEADLINE_EXCEEDED", Code::ServerError),
    ("NOT_FOUND", Code::ValidReply),
    ("ALREADY_EXISTS", Code::ValidReply),
    ("PERMISSION_DENIED", Code::ValidReply),
    ("RESOURCE_EXHAUSTED", Code::Unserved),
    ("FAILED_PRECONDITION", Code::ValidReply),
    ("ABORTED", Code::ValidReply),
    ("OUT_OF_RANGE", Code::ValidReply),
    ("UNIMPLEMENTED", Code::ServerError),
    ("INTERNAL", Code::ServerError),
    ("UNAVAILABLE", Code::Unavailable),
    ("DATA_LOSS", Code::ServerError),
    ("UNAUTHENTICATED", Code::ValidReply),
];

impl Code {
    /// Reads a code's number or its name, also as Go writes it: `DeadlineExceeded`.
    pub(crate) fn of(text: &str) -> Option<Code> {
        let letters = |name: &str| name.to_ascii_uppercase().replace('_', "");
        let by_name = || CODES.iter().find(|(name, _)| letters(name) == letters(text));
        text.parse().map_or_else(|_| by_name(), |number: usize| CODES.get(number)).map(|(_, code)| *code)
    }
}
