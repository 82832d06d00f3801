//! The faults that a test's own code causes. Each function works in any async task, and panics if a name is no host's.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;

use sim_core::nodes::Effect;
use sim_core::nodes::machine::MachineEvent;
use sim_core::nodes::tasks::Command;
use sim_core::{Crash, Peer};

use crate::net::links::{Link, Links};
use crate::runtime::ambient;
use crate::runtime::process::Process;

/// Drops the packets between two hosts, including those on their way. TCP repeats them after a repair.
#[track_caller]
pub fn partition(a: &str, b: &str) {
    partition_oneway(a, b);
    partition_oneway(b, a);
}

/// Drops the packets from one host to another.
#[track_caller]
pub fn partition_oneway(from: &str, to: &str) {
    change(from, to, "cuts", |links, link| links.cut.insert(link));
}

/// Ends a partition in both directions.
#[track_caller]
pub fn repair(a: &str, b: &str) {
    repair_oneway(a, b);
    repair_oneway(b, a);
}

/// Ends a partition in one direction.
#[track_caller]
pub fn repair_oneway(from: &str, to: &str) {
    change(from, to, "repairs", |links, link| links.cut.remove(&link));
}

/// Keeps the packets between two hosts from arriving until [`release`].
#[track_caller]
pub fn hold(a: &str, b: &str) {
    for (from, to) in [(a, b), (b, a)] {
        change(from, to, "holds", |links, link| links.held.insert(link));
    }
}

/// Delivers the held packets between two hosts, and holds no more.
#[track_caller]
pub fn release(a: &str, b: &str) {
    for (from, to) in [(a, b), (b, a)] {
        change(from, to, "releases", |links, link| links.release(link, &Process::current().directory));
        command(find(to), Command::Wake);
    }
}

/// Kills a host's process when the caller next waits. Its connections close, and its files keep all writes. It stays
/// down until [`bounce`].
#[track_caller]
pub fn crash(host: &str) {
    stop(host, Crash::KeepAll);
}

/// Cuts a host's power when the caller next waits. Its connections fall silent, and its files lose what is not durable.
#[track_caller]
pub fn power_off(host: &str) {
    assert!(stop(host, super::script::power_loss()), "{host} is down; call `power_off` instead of `crash`");
}

/// Starts a host again, after a [`crash`] if it is up.
#[track_caller]
pub fn bounce(host: &str) {
    crash(host);
    let node = find(host);
    DOWN.with_borrow_mut(|down| down.remove(&node));
    command(node, Command::Boot);
}

/// Returns a host's address.
#[must_use]
#[track_caller]
pub fn lookup(host: &str) -> IpAddr {
    let node = find(host);
    Process::current().directory.address(node).into()
}

/// Returns the time since the start of the run, on the caller's clock.
#[must_use]
pub fn elapsed() -> Duration {
    Duration::from_nanos(ambient::now())
}

thread_local! {
    /// The hosts that this thread's run keeps down.
    static DOWN: RefCell<BTreeSet<Peer>> = const { RefCell::new(BTreeSet::new()) };
}

#[track_caller]
fn find(host: &str) -> Peer {
    assert!(
        super::script::is_running(),
        "this function works only in the async tasks of a test's hosts and clients"
    );
    match Process::current().directory.find(host) {
        Ok(node) => node,
        Err(message) => panic!("{message}"),
    }
}

/// Returns whether the host was up.
#[track_caller]
fn stop(host: &str, how: Crash) -> bool {
    let node = find(host);
    assert!(super::script::is_host(node), "{host} is a client, which cannot start again; make it a host");
    let was_up = DOWN.with_borrow_mut(|down| down.insert(node));
    if was_up {
        Process::current().add_fault(|faults| {
            (faults.process, faults.network) = (true, true);
            faults.disk |= how != Crash::KeepAll;
        });
        command(node, Command::Crash(how));
        // The host's destructors may wake the tasks of others.
        command(Process::current().me, Command::Wake);
    }
    was_up
}

fn command(node: Peer, command: Command) {
    Process::current().run.report(MachineEvent::Command(node, command));
}

#[track_caller]
fn change(from: &str, to: &str, verb: &str, edit: fn(&mut Links, Link) -> bool) {
    let (link, process) = ((find(from), find(to)), Process::current());
    process.add_fault(|faults| faults.network = true);
    let (links, sockets) = (&mut *process.run.links.lock(), &mut process.kernel.lock().sockets);
    // The caller's earlier writes meet the links as they were.
    sockets.advance(ambient::now());
    sockets.stack.send_packets(&mut sockets.outbox);
    links.drop_blocked(&mut sockets.outbox, &process.directory);
    if edit(links, link) {
        process
            .run
            .notes
            .lock()
            .push(Effect::Log(format!("squall: the test {verb} the link from {from} to {to}")));
    }
}
