//! The file to which a node's SDKs write. It is a named pipe, so no process can truncate or overwrite another's
//! messages. The node empties it in the event in which its programs run, so no crash can take a message either.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use programs::message::intern;

use super::satisfy;
use crate::antithesis::EVALUATED;
use crate::antithesis::output::{self, Assertion, Message};
use crate::plan::OUTPUT;
use crate::run::diagnosis::Diagnosis;
use crate::run::process::{log, shown};
use crate::run::{Ctx, Site};

/// A pipe of the usual 64 kB that is full holds at least this much; see pipe(7).
const FULL_BYTES: usize = 1 << 14;
/// A longer line is malformed.
const LINE_BYTES_MAX: usize = 4 << 20;

pub(super) struct Sink(File);

impl Sink {
    pub(super) fn open(site: &Site) -> io::Result<Sink> {
        let pipe = site.machine.create_pipe(Path::new(OUTPUT))?;
        site.session.shared().evidence.unread.entry(site.index).or_default().push(b'\n');
        Ok(Sink(pipe))
    }

    /// Handles the new messages. Returns whether the pipe may have been full.
    pub(super) fn drain(&mut self, site: &Site, ctx: Ctx<'_, '_>) -> Result<bool, Diagnosis> {
        let mut bytes = Vec::new();
        match self.0.read_to_end(&mut bytes) {
            Err(error) if error.kind() != io::ErrorKind::WouldBlock => return Err(error.into()),
            _ if bytes.is_empty() => return Ok(false),
            _ => {}
        }
        let messages = {
            let mut shared = site.session.shared();
            let unread = shared.evidence.unread.entry(site.index).or_default();
            unread.extend((unread.len() > LINE_BYTES_MAX).then_some(b'\n'));
            unread.extend(&bytes);
            output::take(unread)
        };
        for message in messages {
            match message {
                Message::Assertion(assertion) => judge(&assertion, site, ctx)?,
                Message::SetupComplete => {
                    ctx.mark("setup complete");
                    site.session.shared().evidence.is_setup_complete = true;
                }
                Message::Event(event) => log(&format!("event: {event}"), ctx),
                Message::Ignored => {}
                Message::Malformed(line) => {
                    log(&format!("squall: malformed output of an SDK: {line}"), ctx);
                    let line = format!("on {}, {line}", site.node().name);
                    site.session.shared().evidence.first_malformed.get_or_insert(line);
                }
            }
        }
        Ok(bytes.len() >= FULL_BYTES)
    }
}

fn judge(assertion: &Assertion, site: &Site, ctx: Ctx<'_, '_>) -> Result<(), Diagnosis> {
    let (kind, message) = (assertion.kind(), assertion.message());
    let name = kind.name(&message);
    if assertion.hit {
        ctx.mark(EVALUATED);
    }
    if assertion.is_satisfied() {
        satisfy(name.clone(), site, ctx);
    } else if kind.is_required() {
        site.session.shared().evidence.properties.entry(name.clone()).or_default();
    }
    if !assertion.is_violated() || site.session.shared().reports.ignores(&name) {
        return Ok(());
    }
    let details = Some(&assertion.details).filter(|details| !details.is_null());
    let lines = [
        assertion.location().map(|location| format!("location: {location}")),
        details.map(|details| format!("details: {details}")),
    ];
    let lines = lines.into_iter().flatten().map(|line| shown(&line));
    Err(Diagnosis::new(intern(&name), format!("{kind:?} \"{message}\" fails")).with_lines(lines))
}
