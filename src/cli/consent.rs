//! The options with which the user lets a scenario start a program. Every command accepts them.

use clap::{Args, Command, ValueHint};
use scenarios::programs::__private::Consent;

/// The hidden option that gives a page's engine its consent.
const PAGE_OPTION: &str = "page-consent";

// A doc comment here would replace the description of `squall` itself.
#[derive(Debug, Args)]
#[command(next_help_heading = "Programs")]
pub struct ConsentArgs {
    /// Run FILE as each node of a scenario for programs
    #[arg(long, global = true, value_name = "FILE", value_hint = ValueHint::ExecutablePath)]
    bin: Option<String>,
    /// Let a scenario start the program that it names. This is no sandbox
    #[arg(long, global = true)]
    allow_programs: bool,
    /// Give the program this variable, or without =VALUE your own; repeatable
    #[arg(long, global = true, value_name = "NAME=VALUE", value_parser = variable)]
    env: Vec<(String, String)>,
    #[arg(long = PAGE_OPTION, global = true, hide = true, value_parser = |text: &str| serde_json::from_str::<Consent>(text))]
    page_consent: Option<Consent>,
}

/// The commands that need no consent. `lint` starts nothing, but a scenario is valid only with consent.
const WITHOUT_PROGRAMS: [&str; 11] =
    ["advise", "check", "completions", "explain", "grade", "import", "list", "man", "new", "schema", "show"];

/// Hides the options, and gives each command that needs them a visible copy.
pub(super) fn show_where_needed(command: Command) -> Command {
    let is_consent = |argument: &&clap::Arg| argument.is_global_set() && !argument.is_hide_set();
    let visible = Vec::from_iter(command.get_arguments().filter(is_consent).cloned());
    let command =
        visible.iter().fold(command, |command, own| command.mut_arg(own.get_id(), |own| own.hide(true)));
    command.mut_subcommands(
        |own| if WITHOUT_PROGRAMS.contains(&own.get_name()) { own } else { own.args(&visible) },
    )
}

fn variable(text: &str) -> Result<(String, String), String> {
    match text.split_once('=') {
        _ if text.is_empty() || text.starts_with('=') => Err("use NAME=VALUE, as in LOG=debug".into()),
        Some((name, value)) => Ok((name.into(), value.into())),
        None => {
            let own = std::env::var_os(text).and_then(|value| value.into_string().ok());
            Ok((text.into(), own.ok_or(format!("your shell has no such variable; use {text}=VALUE"))?))
        }
    }
}

impl ConsentArgs {
    pub fn grant(self) {
        let mut consent = Consent::new(self.bin, self.allow_programs);
        consent.env.extend(self.env);
        self.page_consent.unwrap_or(consent).grant();
    }
}

/// Returns the argument that lets a page's engine start the program of the served scenario, and no other.
pub fn for_page() -> Option<String> {
    Some(format!("--{PAGE_OPTION}={}", serde_json::to_string(&Consent::in_use()?).ok()?))
}

/// Returns the options that give another process the consent of this one. The shell's own variables stay unwritten.
pub fn arguments() -> Vec<String> {
    let Consent { bin, is_trusted, env, .. } = Consent::granted();
    let variables = env.iter().map(|(name, value)| match variable(name) {
        Ok((_, own)) if own == *value => format!("--env={name}"),
        _ => format!("--env={name}={value}"),
    });
    let program = bin.map(|bin| format!("--bin={bin}"));
    program.into_iter().chain(is_trusted.then(|| "--allow-programs".into())).chain(variables).collect()
}
