//! Tests of the commands, one file for each group of them.

mod advise;
mod cli;
mod clusters;
mod debugging;
mod evidence;
mod exports;
mod gates;
mod kubernetes;
mod maelstrom;
mod regressions;
mod studies;
