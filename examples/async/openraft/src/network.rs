//! openraft's RPCs, as calls between nodes.

use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::RPCOption;
use openraft::raft::{AppendEntriesRequest, AppendResult, SnapshotResponse, VoteRequest, VoteResponse};
use openraft::type_config::alias::{SnapshotOf, VoteOf};
use openraft::{EmptyNode, RaftNetworkFactory, RaftNetworkV2};
use squall::prelude::Peer;
use squall_tokio::Node;

use crate::{OpenraftKv, Raft, Types};

#[derive(Debug)]
pub enum Message {
    Append(AppendEntriesRequest<Types>),
    Vote(VoteRequest<Types>),
}

#[derive(Debug)]
pub enum Response {
    Appended(AppendResult<Types>),
    Voted(VoteResponse<Types>),
    Stopped,
}

pub struct Network(pub Node<OpenraftKv>);

pub struct Client(Node<OpenraftKv>, Peer);

/// Hands the calls of other nodes to `raft`.
pub fn serve(node: &Node<OpenraftKv>, raft: &Raft) {
    let raft = raft.clone();
    node.serve(move |_, message| {
        let raft = raft.clone();
        async move {
            match message {
                Message::Append(request) => {
                    raft.append_entries(request).await.map_or(Response::Stopped, Response::Appended)
                }
                Message::Vote(request) => raft.vote(request).await.map_or(Response::Stopped, Response::Voted),
            }
        }
    });
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Client;

    async fn new_client(&mut self, target: u64, _: &EmptyNode) -> Client {
        Client(self.0.clone(), Peer::node(target as u32))
    }
}

impl Client {
    async fn call(&self, message: Message, option: RPCOption) -> Option<Response> {
        tokio::time::timeout(option.hard_ttl(), self.0.call(self.1, message)).await.ok()?.ok()
    }
}

impl RaftNetworkV2<Types> for Client {
    type SnapshotData = ();

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Result<AppendResult<Types>, RPCError<Types>> {
        match self.call(Message::Append(request), option).await {
            Some(Response::Appended(response)) => Ok(response),
            _ => Err(unreachable().into()),
        }
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        match self.call(Message::Vote(request), option).await {
            Some(Response::Voted(response)) => Ok(response),
            _ => Err(unreachable().into()),
        }
    }

    async fn full_snapshot(
        &mut self,
        _: VoteOf<Types>,
        _: SnapshotOf<Types, ()>,
        _: impl Future<Output = ReplicationClosed> + Send + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        unreachable!("the log is never compacted")
    }
}

fn unreachable() -> Unreachable<Types> {
    Unreachable::new(&std::io::Error::other("no response"))
}
