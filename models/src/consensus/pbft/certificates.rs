//! Facts for the player's table of who told what to whom: the votes that each replica holds, and the client's replies.
//!
//! A node is its index here, and a request is a prefix of its digest.

use serde::Serialize;
use sim_core::env::fingerprint::content_hash;
use sim_core::{Answer, Call};

use super::agreement::Votes;
use super::client::PendingCall;
use super::facts::result;
use super::message::{Sequence, Value, View};
use super::{ClientLibrary, Liar, Member, NodeConfig, Replica};
use crate::interface::StateView;
use crate::interface::facts::Fact;

/// The table has room for this many replicas and one client library.
const REPLICAS_MAX: u32 = 8;
/// The table is for short runs, so later sequence numbers have no facts.
const SEQUENCE_MAX: Sequence = 64;

/// The settings that the viewer can change.
#[derive(Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct Sizes<'a> {
    /// The settings' path for `--set`.
    path: &'static str,
    f: u32,
    replicas: u32,
    quorum: u32,
    replies: u32,
    /// The fewest replicas for which the other settings are valid.
    replicas_min: u32,
    liars: &'a [Liar],
}

/// A replica's view and progress.
#[derive(Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct Standing {
    view: View,
    primary: usize,
    is_changing: bool,
    executed: Sequence,
}

/// The messages that a replica holds for one sequence number.
#[derive(Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct Certificate {
    sequence: Sequence,
    /// The view and the request.
    accepted: Option<(View, u64)>,
    /// The voter, the view and the request of each vote.
    prepares: Vec<(usize, View, u64)>,
    commits: Vec<(usize, View, u64)>,
    /// The latest view in which the replica was prepared.
    prepared: Option<View>,
    committed: Option<u64>,
}

/// A request of the client, with the replies so far.
#[derive(Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct Replies {
    request: u64,
    operation: String,
    /// The replica and the result of each reply.
    replies: Vec<(usize, String)>,
    is_complete: bool,
}

impl Fact for Sizes<'_> {
    const KIND: &'static str = "byzantine sizes";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);
}

impl Fact for Standing {
    const KIND: &'static str = "byzantine standing";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);
}

impl Fact for Certificate {
    const KIND: &'static str = "byzantine certificate";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);

    fn key(&self) -> String {
        self.sequence.to_string()
    }
}

impl Fact for Replies {
    const KIND: &'static str = "byzantine replies";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);

    fn key(&self) -> String {
        self.request.to_string()
    }
}

pub(super) fn show(node: &Member, out: &mut StateView<'_>) {
    let fits = |shared: &NodeConfig| shared.libraries == 1 && shared.replica_count <= REPLICAS_MAX;
    match node {
        Member::Replica(replica) if fits(&replica.shared) && replica.executed <= SEQUENCE_MAX => {
            show_replica(replica, out);
        }
        Member::Library(library) if fits(&library.shared) => show_library(library, out),
        _ => {}
    }
}

fn show_replica(replica: &Replica, out: &mut StateView<'_>) {
    let Replica { view, is_changing, executed, .. } = *replica;
    out.show(&Standing { view, primary: replica.shared.primary(view).index(), is_changing, executed });
    let list = |votes: &Votes| {
        votes.0.iter().map(|(voter, (view, digest))| (voter.index(), *view, prefix(*digest))).collect()
    };
    for (sequence, slot) in replica.slots.iter().take_while(|(sequence, _)| *sequence <= SEQUENCE_MAX) {
        out.show(&Certificate {
            sequence,
            accepted: slot.accepted.as_ref().map(|proposal| (proposal.view, prefix(proposal.digest))),
            prepares: list(&slot.prepares),
            commits: list(&slot.commits),
            prepared: slot.prepared.as_ref().map(|proposal| proposal.view),
            committed: slot.decided.as_ref().map(identify),
        });
    }
}

fn show_library(library: &ClientLibrary, out: &mut StateView<'_>) {
    let settings = &library.shared.settings;
    let needed =
        settings.byzantine.iter().map(|liar| liar.replica + 1).chain(settings.quorum).chain(settings.replies);
    out.show(&Sizes {
        path: "model.Pbft",
        f: settings.f,
        replicas: settings.replicas(),
        quorum: settings.quorum(),
        replies: settings.replies(),
        replicas_min: needed.fold(settings.f + 1, u32::max),
        liars: &settings.byzantine,
    });
    for call in library.calls.values().take(SEQUENCE_MAX as usize) {
        out.show(&replies(call, false));
    }
    // A client can retry an operation that the library has completed.
    if let Some(call) = &library.completed
        && library.calls.values().all(|pending| pending.request != call.request)
    {
        out.show(&replies(call, true));
    }
}

fn replies(call: &PendingCall, is_complete: bool) -> Replies {
    let operation = &call.request.command.operation;
    let text =
        |answer: &Answer| if matches!(operation.call, Call::Write(_)) { "ok".into() } else { result(answer) };
    Replies {
        request: identify(&Some(call.request.clone())),
        operation: operation.to_string(),
        replies: call.replies.iter().map(|(replica, (_, answer))| (replica.index(), text(answer))).collect(),
        is_complete,
    }
}

fn identify(value: &Value) -> u64 {
    prefix(content_hash(value))
}

/// Shortens a digest to fit a JavaScript number.
fn prefix(digest: u64) -> u64 {
    digest >> 16
}

#[cfg(test)]
crate::interface::facts::test_typescript!("pbft.ts": Sizes, Standing, Certificate, Replies);
