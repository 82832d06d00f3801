//! The kinds of spans in a request's trace, as OpenTelemetry defines them.

/// The role of a span in its trace.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum SpanKind {
    /// Work or waiting inside one node.
    #[default]
    Internal,
    /// The handling of a request while its caller waits.
    Server,
    /// A request to another node, until its reply.
    Client,
    /// A message that is sent for later processing.
    Producer,
    /// The processing of a producer's message.
    Consumer,
}
