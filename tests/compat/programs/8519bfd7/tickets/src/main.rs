//! Squall's command line with the ticket machine.

squall::main!(tickets::Tickets);
