//! A machine that issues the tickets 1, 2, 3 … A backup keeps a copy of the last number issued and takes over after a
//! timeout.

mod numbered;

use serde::{Deserialize, Serialize};
use squall::prelude::*;

/// A ticket machine (n0) and its backup (n1).
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Tickets {
    /// Time without a heartbeat after which the backup takes over.
    pub patience: SimDuration,
}

pub struct Machine {
    patience: SimDuration,
    last: i64,
    serves: bool,
}

type Ctx<'a> = Context<'a, i64, ()>;

impl Node for Machine {
    type Config = SimDuration;
    type Message = i64;
    type Timer = ();

    fn boot(patience: &SimDuration, ctx: &mut Ctx<'_>) -> Machine {
        ctx.arm((), *patience);
        Machine { patience: *patience, last: 0, serves: ctx.me().index() == 0 }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        match request.operation.call {
            Call::Invoke { method: 0, .. } if self.serves => {
                self.last += 1;
                ctx.reply(request.id, Reply::value(Value::Int(self.last)));
                self.tell(ctx);
            }
            _ => ctx.reply(request.id, Reply::Redirect(None)),
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Ctx<'_>) {
        if !self.serves {
            ctx.mark("took over");
            self.serves = true;
        }
        self.tell(ctx);
    }

    fn on_message(&mut self, _from: Peer, last: i64, ctx: &mut Ctx<'_>) {
        self.last = self.last.max(last);
        if !self.serves {
            // Arming a timer again replaces it.
            ctx.arm((), self.patience);
        }
    }
}

impl Machine {
    /// Sends the last ticket number to the other node and schedules the next heartbeat, well within that node's
    /// timeout.
    fn tell(&self, ctx: &mut Ctx<'_>) {
        ctx.send(Peer::node(1 - ctx.me().index() as u32), self.last);
        ctx.arm((), self.patience.times(0.25));
    }
}

impl Model for Tickets {
    type Node = Machine;
    type Invariants = ();

    const NAME: &'static str = "Tickets";
    const SUMMARY: &'static str = "a ticket machine and its backup";

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<SimDuration>> {
        cluster.alike(self.patience)
    }

    fn extend() {
        squall::add!(numbered::Numbered);
    }
}
