//! The timeouts of Linux's TCP, for the presets that model the connections of their product.

use sim_core::SimDuration;

/// `TCP_RTO_MIN`, which is the retransmission timeout on a fast network.
pub(crate) const RTO_MIN: SimDuration = SimDuration::ms(200);
/// `TCP_RTO_MAX`.
pub(crate) const RTO_MAX: SimDuration = SimDuration::secs(120);
/// `TCP_TIMEOUT_INIT`, the first retransmission timeout of a SYN.
pub(crate) const SYN_TIMEOUT: SimDuration = SimDuration::secs(1);
/// `TCP_DELACK_MIN`.
pub(crate) const ACK_DELAY: SimDuration = SimDuration::ms(40);
