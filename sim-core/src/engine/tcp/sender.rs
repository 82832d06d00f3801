//! The sender of a connection that has lost a packet. It does no I/O.
//!
//! The timer is that of `transport`. The acknowledgement of a later packet also shows a loss, as with RACK in Linux.
//! From then on, each acknowledged packet lets one more go, and progress at the front another (`tcp_cwnd_reduction`).
//! Before any loss is known, one probe repeats the last packet (`tcp_schedule_loss_probe`). A timeout restarts from one packet.

use std::collections::{BTreeSet, VecDeque};

use crate::types::time::{SimDuration, Time};
use crate::types::units::Bytes;

/// The payload of a TCP segment on Ethernet. Messages that wait share a packet up to this size.
const SEGMENT_BYTES: u64 = 1_448;
/// Linux's initial congestion window.
const WINDOW_BYTES: u64 = 10 * SEGMENT_BYTES;
/// Linux's `TCP_TIMEOUT_MIN_US`.
const PROBE_MARGIN: SimDuration = SimDuration::ms(2);

/// A stored message that has no arrival on the event queue.
#[derive(Clone, Copy)]
pub(in crate::engine) struct Held {
    /// The key of its arrival, which links that to its send.
    pub(super) tie: u64,
    pub(super) slot: u32,
    pub(super) bytes: u32,
    pub(super) kind: &'static str,
}

pub(super) struct Packet {
    messages: Vec<Held>,
    pub(super) bytes: u32,
    pub(super) kind: &'static str,
    pub(super) state: State,
    /// The first arrival of any copy, or `Time::NEVER`.
    arrives: Time,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum State {
    Unsent,
    /// In flight since the transmission with this number.
    Sent(u64),
    Lost,
    Acknowledged,
}

/// An acknowledgement in flight. It reports all packets that had arrived when it was sent.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Acknowledgement {
    arrives: Time,
    sent: Time,
    transmission: u64,
}

pub(super) struct Sender {
    /// From the first packet that is not acknowledged. Unsent ones come last.
    pub(super) packets: VecDeque<Packet>,
    /// Number of the first packets whose messages are on their way to the receiver's process.
    released: usize,
    acknowledgements: BTreeSet<Acknowledgement>,
    transmissions: u64,
    /// Number of packets that may go. `None` until the sender knows of a loss.
    credit: Option<usize>,
    round_trip: SimDuration,
    user_timeout: SimDuration,
    /// Start of the wait for the first packet's acknowledgement, and the number of timeouts since then.
    since: Time,
    timeouts: u32,
    retransmit_at: Time,
    /// The last write or restart of the timer.
    active_at: Time,
    has_probed: bool,
    /// Whether a congestion window would have slowed the connection beyond this recovery.
    pub(super) is_bulk: bool,
}

impl Packet {
    fn new(held: Held, state: State) -> Packet {
        Packet { messages: vec![held], bytes: held.bytes, kind: held.kind, state, arrives: Time::NEVER }
    }
}

impl Sender {
    pub(super) fn new(round_trip: SimDuration, user_timeout: Option<SimDuration>, now: Time) -> Sender {
        let mut sender = Sender {
            packets: VecDeque::new(),
            released: 0,
            acknowledgements: BTreeSet::new(),
            transmissions: 0,
            credit: None,
            round_trip,
            user_timeout: user_timeout.unwrap_or(SimDuration::FOREVER),
            since: now,
            timeouts: 0,
            retransmit_at: now,
            active_at: now,
            has_probed: false,
            is_bulk: false,
        };
        sender.restart_timer(now);
        sender
    }

    /// Adds a message that the network has lost. It was sent before all that the sender holds.
    pub(super) fn add_lost(&mut self, held: Held, now: Time) {
        self.active_at = now;
        self.is_bulk |= u64::from(held.bytes) > WINDOW_BYTES;
        self.packets.insert(self.released, Packet::new(held, State::Sent(self.transmissions)));
    }

    pub(super) fn write(&mut self, held: Held, mtu: Option<Bytes>, now: Time) {
        self.active_at = now;
        let limit = mtu.map_or(SEGMENT_BYTES, |mtu| mtu.0.min(SEGMENT_BYTES));
        match self.packets.back_mut() {
            Some(last)
                if last.state == State::Unsent && u64::from(last.bytes) + u64::from(held.bytes) <= limit =>
            {
                last.bytes += held.bytes;
                last.messages.push(held);
            }
            _ => self.packets.push_back(Packet::new(held, State::Unsent)),
        }
    }

    /// Returns the index of a packet that may go now.
    pub(super) fn next_packet(&self) -> Option<usize> {
        if self.credit == Some(0) {
            return None;
        }
        self.packets.iter().position(|packet| matches!(packet.state, State::Unsent | State::Lost))
    }

    /// Records a transmission, with the arrivals of the packet and of its acknowledgement. Either may be `Time::NEVER`.
    pub(super) fn on_sent(&mut self, index: usize, arrives: Time, acknowledged: Time) {
        self.transmissions += 1;
        self.credit = self.credit.map(|credit| credit - 1);
        let packet = &mut self.packets[index];
        packet.state = State::Sent(self.transmissions);
        packet.arrives = packet.arrives.min(arrives);
        if acknowledged < Time::NEVER {
            let transmission = self.transmissions;
            self.acknowledgements.insert(Acknowledgement {
                arrives: acknowledged,
                sent: arrives,
                transmission,
            });
        }
    }

    /// Takes the next messages that no gap holds back, with the arrival of their packet.
    pub(super) fn release(&mut self) -> Option<(Time, Vec<Held>)> {
        let packet = self.packets.get_mut(self.released).filter(|packet| packet.arrives < Time::NEVER)?;
        self.released += 1;
        Some((packet.arrives, std::mem::take(&mut packet.messages)))
    }

    /// Takes a shorter round trip. Nothing in flight takes longer than it would if it were sent now.
    pub(super) fn hasten(&mut self, round_trip: SimDuration, now: Time) {
        let latest = now + round_trip.times(0.5);
        for packet in self.packets.iter_mut().filter(|packet| packet.arrives < Time::NEVER) {
            packet.arrives = packet.arrives.min(latest);
        }
        for mut acknowledgement in std::mem::take(&mut self.acknowledgements) {
            acknowledgement.sent = acknowledgement.sent.min(latest);
            acknowledgement.arrives = acknowledgement.arrives.min(now + round_trip);
            self.acknowledgements.insert(acknowledgement);
        }
        let planned = self.retransmit_at;
        self.round_trip = round_trip;
        self.restart_timer(now);
        self.retransmit_at = self.retransmit_at.min(planned);
    }

    pub(super) fn holds_messages(&self) -> bool {
        self.released < self.packets.len()
    }

    pub(super) fn into_held(self) -> impl Iterator<Item = Held> {
        self.packets.into_iter().flat_map(|packet| packet.messages)
    }

    /// Returns the time of the next call of [`Sender::advance`].
    pub(super) fn next_time(&self) -> Time {
        let timer = self.probe_at().min(self.retransmit_at);
        self.next_acknowledgement().min(timer).min(self.since + self.user_timeout)
    }

    /// Returns the time of the tail loss probe. A single packet may only await a delayed acknowledgement.
    fn probe_at(&self) -> Time {
        if self.has_probed || self.credit.is_some() {
            Time::NEVER
        } else if self.packets.len() > 1 {
            self.retransmit_at.min(self.active_at + self.round_trip.times(2.0) + PROBE_MARGIN)
        } else {
            self.retransmit_at
        }
    }

    pub(super) fn next_acknowledgement(&self) -> Time {
        self.acknowledgements.first().map_or(Time::NEVER, |first| first.arrives)
    }

    /// Applies the acknowledgements and the timeout that are due. Returns false if the connection has timed out.
    pub(super) fn advance(&mut self, now: Time) -> bool {
        while self.next_acknowledgement() <= now
            && let Some(first) = self.acknowledgements.pop_first()
        {
            self.acknowledge(first, now);
        }
        if now >= self.probe_at() {
            if let Some(last) = self.packets.iter_mut().rfind(|packet| matches!(packet.state, State::Sent(_)))
            {
                last.state = State::Lost;
            }
            self.has_probed = true;
            self.restart_timer(now);
        } else if now >= self.retransmit_at {
            for packet in self.packets.iter_mut().filter(|packet| matches!(packet.state, State::Sent(_))) {
                packet.state = State::Lost;
            }
            self.credit = Some(1);
            self.timeouts += 1;
            self.restart_timer(now);
        }
        self.timeouts <= transport::RETRIES && now < self.since + self.user_timeout
    }

    fn acknowledge(&mut self, acknowledgement: Acknowledgement, now: Time) {
        let mut earned = 0;
        let mut shows_loss = false;
        for packet in &mut self.packets {
            match packet.state {
                State::Unsent => break,
                State::Sent(_) | State::Lost if packet.arrives <= acknowledgement.sent => {
                    packet.state = State::Acknowledged;
                    earned += 1;
                }
                // A simulated link reorders far more packets than a real one, so a late packet does not count as lost.
                State::Sent(number)
                    if number < acknowledgement.transmission && packet.arrives == Time::NEVER =>
                {
                    packet.state = State::Lost;
                    shows_loss = true;
                }
                _ => {}
            }
        }
        let done = self.packets.iter().take_while(|packet| packet.state == State::Acknowledged).count();
        if done > 0 {
            self.packets.drain(..done);
            self.released = self.released.checked_sub(done).expect("packets without a gap are released");
            self.since = now;
            self.timeouts = 0;
            self.has_probed = false;
            self.restart_timer(now);
            earned += usize::from(!shows_loss);
        }
        if self.credit.is_none() && shows_loss {
            self.credit = Some(0);
            self.is_bulk |=
                self.packets.iter().map(|packet| u64::from(packet.bytes)).sum::<u64>() > WINDOW_BYTES;
            self.restart_timer(now);
        }
        self.credit = self.credit.map(|credit| credit + earned);
    }

    fn restart_timer(&mut self, now: Time) {
        self.active_at = now;
        self.retransmit_at =
            now + SimDuration::from(transport::retransmission_timeout(self.round_trip.0, self.timeouts));
    }
}
