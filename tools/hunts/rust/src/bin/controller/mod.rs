//! The controller of `isr`, which stores the in-sync replicas and elects the leader among them.

use std::collections::{BTreeMap, BTreeSet};

use squall::prelude::*;

use crate::journal::Journal;
use crate::{CONTROLLER, Ctx, Message, TICK};

/// The time without a heartbeat after which a broker counts as dead.
const SESSION: SimDuration = SimDuration::ms(200);

#[derive(Clone, Debug, Default, Hash)]
pub struct Assignment {
    /// Grows with every change, the epoch only with an election.
    pub version: u64,
    pub epoch: u64,
    /// The leader, and the number of its boots. A restarted leader needs a new epoch.
    pub leader: Option<(Peer, u64)>,
    pub isr: BTreeSet<Peer>,
}

impl Assignment {
    pub fn encode(&self) -> Vec<u64> {
        let (leader, boots) = self.leader.unwrap_or((CONTROLLER, 0));
        let isr = self.isr.iter().map(|peer| peer.index() as u64);
        [self.version, self.epoch, leader.index() as u64, boots].into_iter().chain(isr).collect()
    }

    pub fn decode(words: &[u64]) -> Assignment {
        let leader = (words[2] > 0).then(|| (Peer::node(words[2] as u32), words[3]));
        let isr = words[4..].iter().map(|index| Peer::node(*index as u32)).collect();
        Assignment { version: words[0], epoch: words[1], leader, isr }
    }

    pub fn redirect(&self) -> Reply {
        Reply::Redirect(self.leader.map(|(peer, _)| peer))
    }
}

pub struct Controller {
    journal: Journal<Message>,
    assignment: Assignment,
    /// Each live broker's number of boots and last heartbeat.
    alive: BTreeMap<Peer, (u64, Time)>,
}

impl Node for Controller {
    type Config = u32;
    type Message = Message;
    type Timer = ();

    fn boot(&nodes: &u32, ctx: &mut Ctx<'_>) -> Controller {
        let (mut journal, records) = Journal::open(ctx);
        let first = Assignment { isr: (1..nodes).map(Peer::node).collect(), ..Default::default() };
        let assignment = records.last().map_or(first, |words| Assignment::decode(words));
        journal.write(&assignment.encode(), ctx);
        ctx.arm((), SESSION);
        Controller { journal, assignment, alive: BTreeMap::new() }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        ctx.reply(request.id, self.assignment.redirect());
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Heartbeat(boots) => drop(self.alive.insert(from, (boots, ctx.now()))),
            Message::Alter(version, isr) if version == self.assignment.version => {
                (self.assignment.version, self.assignment.isr) = (version + 1, isr);
                self.journal.write(&self.assignment.encode(), ctx);
            }
            _ => {}
        }
        self.journal.send(from, Message::Assign(self.assignment.clone()), ctx);
    }

    fn on_timer(&mut self, (): (), ctx: &mut Ctx<'_>) {
        ctx.arm((), TICK);
        self.alive.retain(|_, (_, at)| ctx.now().since(*at) < SESSION);
        let Assignment { version, epoch, leader, mut isr } = self.assignment.clone();
        if leader.is_some_and(|(peer, boots)| self.alive.get(&peer).is_some_and(|seen| seen.0 <= boots)) {
            return;
        }
        isr.retain(|peer| self.alive.contains_key(peer));
        let Some(&elected) = isr.first() else { return };
        let leader = Some((elected, self.alive[&elected].0));
        self.assignment = Assignment { version: version + 1, epoch: epoch + 1, leader, isr };
        self.journal.write(&self.assignment.encode(), ctx);
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        self.journal.on_synced(sync, result, ctx);
    }
}
