//! Stands in for `run` on platforms without the supervisor. No scenario of servers is admitted there.

use sim_core::records::Unready;
use sim_core::{Context, Node, Peer, Time, Violation};

use crate::config::Servers;

pub struct Session;

pub enum Host {}

impl Session {
    pub(crate) fn new(_: &Servers, _: u32, _: sim_core::SimDuration) -> Session {
        Session
    }
}

impl Host {
    pub(crate) fn violation(&self, _: Time) -> Option<Violation> {
        match *self {}
    }

    pub(crate) fn unready(&self, _: Time) -> Option<Unready> {
        match *self {}
    }

    pub(crate) fn total_failure(&self) -> Option<String> {
        match *self {}
    }

    pub(crate) fn marks_of_tests(&self, _: bool) -> Vec<&'static str> {
        match *self {}
    }

    pub(crate) fn violated_entry(&self) -> Option<u64> {
        match *self {}
    }

    pub(crate) fn marks_of_states(&self) -> Vec<(&'static str, u64)> {
        match *self {}
    }

    pub(crate) fn show(&self, _: &mut models::interface::StateView<'_>) {
        match *self {}
    }
}

impl Node for Host {
    type Config = std::sync::Arc<Session>;
    type Message = ();
    type Timer = ();

    fn boot(_: &Self::Config, _: &mut Context<'_, (), ()>) -> Host {
        unreachable!("validation rejects servers without virtual time")
    }

    fn on_message(&mut self, _: Peer, (): (), _: &mut Context<'_, (), ()>) {}

    fn on_timer(&mut self, (): (), _: &mut Context<'_, (), ()>) {}
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Keeper;

impl Servers {
    /// Returns the same settings.
    pub fn keeping_evidence(&self) -> Servers {
        self.clone()
    }

    /// Writes nothing.
    pub fn write_evidence(&self, _: u32, _: &str, _: &std::path::Path) -> std::io::Result<()> {
        Ok(())
    }
}
