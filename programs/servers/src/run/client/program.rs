//! A client of the user's own: a process that reads an operation as a line of JSON, and writes its end as one.

use std::net::Ipv4Addr;

use serde::Deserialize;
use serde_json::Value as Json;

use super::{Completion, Line, broken};
use crate::operation::Function;
use crate::plan::Job;
use crate::run::diagnosis::Diagnosis;
use crate::run::process::{Supervised, log, shown};
use crate::run::{Ctx, Site};
use crate::template::Variables;

pub(super) struct ClientProgram {
    process: Supervised,
    is_busy: bool,
}

/// A line of the program's standard output.
#[derive(Deserialize)]
struct Answer {
    r#type: Kind,
    #[serde(default)]
    value: Json,
    #[serde(default)]
    error: Json,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Kind {
    Ok,
    Fail,
    Info,
}

impl ClientProgram {
    pub(super) fn spawn(job: &Job, site: &Site, ctx: Ctx<'_, '_>) -> Result<ClientProgram, Diagnosis> {
        let process = Supervised::spawn(&site.machine, job, ctx.rng().bits(), site.now, false)?;
        Ok(ClientProgram { process, is_busy: false })
    }

    fn parse(&mut self, line: &str) -> Result<Completion, Diagnosis> {
        let wrong = |reason: String| {
            broken(format!(
                "{} wrote `{}`: {reason}; its log belongs on standard error",
                self.process.name,
                files::shortened(&shown(line), 100)
            ))
        };
        let Answer { r#type, value, error } =
            serde_json::from_str(line).map_err(|error| wrong(shown(&error.to_string())))?;
        if !self.is_busy {
            return Err(wrong("no operation was waiting".into()));
        }
        self.is_busy = false;
        let error = shown(&error.as_str().map_or_else(|| error.to_string(), String::from));
        Ok(match r#type {
            Kind::Ok => Completion::Ok(value),
            Kind::Fail => Completion::Fail(error),
            Kind::Info => Completion::Info(error),
        })
    }
}

impl Line for ClientProgram {
    fn begin(&mut self, function: Function, mut arguments: Variables, _: &Site) {
        arguments.insert("f".into(), function.name().into());
        self.process.write_line(&Json::from(arguments).to_string());
        self.is_busy = true;
    }

    fn poll(&mut self, site: &Site, ctx: Ctx<'_, '_>) -> Result<Option<Completion>, Diagnosis> {
        let Some(output) = self.process.step(site.now) else { return Ok(None) };
        output.stderr.iter().for_each(|line| log(&format!("client: {line}"), ctx));
        if let Some(end) = output.end {
            return Err(Diagnosis::ended(&self.process, &end)
                .before_start("as the client, which must keep reading operations"));
        }
        output
            .stdout
            .iter()
            .filter(|line| !line.is_empty())
            .try_fold(None, |_, line| self.parse(line).map(Some))
    }

    fn is_usable(&self) -> bool {
        true
    }

    fn is_unsent(&self) -> bool {
        false
    }

    fn last_peer(&self) -> Option<Ipv4Addr> {
        self.process.last_peer()
    }

    fn wake_at(&self) -> Option<u64> {
        self.process.wake_at()
    }
}
