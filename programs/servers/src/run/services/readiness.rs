//! The reasons why a node is not ready, for a client, for the cluster's start and for the end of a run.

use sim_core::records::Unready;
use sim_core::{Peer, Time};

use super::{Phase, Role, Services};
use crate::config::Readiness;
use crate::run::Site;
use crate::run::diagnosis::Diagnosis;
use crate::run::start::Delay;

/// Number of exits within `limits.ready` that make a crash loop.
const CRASH_LOOP_EXITS: usize = 3;

impl Services {
    /// Returns the reason why the node cannot take an operation.
    pub(in crate::run) fn obstacle(&self, site: &Site) -> Option<String> {
        match self.phase {
            Phase::Starting { .. } => Some(format!("the server is not ready: {}", missing(site))),
            Phase::Stopping => Some("the server is stopping".into()),
            Phase::Left => Some("the server has exited".into()),
            Phase::Ready if site.session.is_initialized() => None,
            Phase::Ready => {
                let delay = site.session.shared().first_delay(&site.plan).map(|(reason, _)| reason);
                Some(delay.unwrap_or("the nodes are still starting".into()))
            }
        }
    }

    /// Describes the node if its server has not become ready, or crashes in a loop.
    pub(in crate::run) fn unready(&self, node: Peer, site: &Site, at: Time) -> Option<Unready> {
        let limit = site.session.settings.limits.ready;
        let exits = self.exits.iter().filter(|exit| exit.saturating_add(limit.0) > at.0).count();
        let (reason, log) = match (self.phase, self.server()) {
            _ if exits >= CRASH_LOOP_EXITS => (
                format!("the server crashes in a loop, {exits} times in the last {limit}"),
                self.last_words.clone(),
            ),
            (Phase::Starting { .. }, Some(server)) => (missing(site), server.last_output.excerpt()),
            (Phase::Starting { .. }, None) => (missing(site), self.last_words.clone()),
            _ => return None,
        };
        Some(Unready { node, limit, reason, log })
    }

    /// Says what this node lacks for the cluster to form.
    pub(super) fn delay(&self, site: &Site) -> Option<Delay> {
        let running = |role: Role, reason: String| {
            self.process(role).map(|process| Delay { reason, log: process.last_output.excerpt() })
        };
        if self.phase == Phase::Ready {
            let unfinished = || running(Role::Init, "a command of `init` has not ended".into());
            return self.failed_init.clone().or_else(unfinished);
        }
        let reason = format!("the server is not ready: {}", missing(site));
        let ended =
            (!self.exits.is_empty()).then(|| Delay { reason: reason.clone(), log: self.last_words.clone() });
        running(Role::Migration, "`migrate` has not ended".into())
            .or(ended)
            .or_else(|| running(Role::Server, reason))
    }

    /// Describes a first start that has exceeded `limits.ready`.
    pub(super) fn late(&self, site: &Site) -> Diagnosis {
        let limit = site.session.settings.limits.ready;
        if let Some(migration) = self.process(Role::Migration) {
            let reason = format!(
                "`migrate` has not ended within {limit}; if it needs longer, raise model.Servers.limits.ready"
            );
            return Diagnosis::cannot_start(reason).with_log(migration);
        }
        let late =
            Diagnosis::cannot_start(format!("the server is not ready within {limit}: {}", missing(site)));
        match self.server() {
            Some(server) => late.with_log(server),
            None => late.with_output(&self.last_words),
        }
    }
}

fn missing(site: &Site) -> String {
    let Some(sign) = &site.group().ready else { return "it has not started".into() };
    match sign {
        Readiness::Port(port) => format!("nothing listens on port {port}"),
        Readiness::Log(text) => format!("no line of its output has {text:?}"),
        Readiness::Command(_) => "the command of `ready` has not succeeded".into(),
    }
}
