//! The options with which the user lets a scenario start a program. Every command accepts them.

use clap::{Args, Command, ValueHint};
use programs::consent::Consent;
use programs::secrets;

/// The hidden option that gives a page's engine its consent.
const PAGE_OPTION: &str = "page-consent";
/// The variable that gives it the values of `--env`, because every user of a machine can read a command line.
const PAGE_VARIABLE: &str = "SQUALL_PAGE_ENV";

// A doc comment here would replace the description of `squall` itself.
#[derive(Debug, Args)]
#[command(next_help_heading = "Programs")]
pub struct ConsentArgs {
    /// Run FILE as each node of a scenario for programs
    #[arg(long, global = true, value_name = "FILE", value_hint = ValueHint::ExecutablePath)]
    bin: Option<String>,
    /// Let a scenario start the program that it names, with its arguments. This is no sandbox
    #[arg(long, global = true)]
    allow_programs: bool,
    /// Give the program this variable, or without =VALUE your own; repeatable. Outputs have only its name
    #[arg(long, global = true, value_name = "NAME=VALUE", value_parser = super::variables::parse)]
    env: Vec<(String, String)>,
    /// Write the programs' logs and disks to reports and exports, even if they may hold secret values
    #[arg(long, global = true)]
    include_logs: bool,
    #[arg(long = PAGE_OPTION, global = true, hide = true, value_parser = |text: &str| serde_json::from_str::<Consent>(text))]
    page_consent: Option<Consent>,
}

/// The commands that need no consent. `lint` starts nothing, but a scenario is valid only with consent.
const WITHOUT_PROGRAMS: [&str; 11] =
    ["advise", "check", "completions", "explain", "grade", "import", "list", "man", "new", "schema", "show"];

/// The commands whose files can have logs.
const WITH_LOGS: [&str; 6] = ["cluster", "export", "play", "report", "run", "test"];

/// Hides the options, and gives each command that needs them a visible copy.
pub(super) fn show_where_needed(command: Command) -> Command {
    let is_consent = |argument: &&clap::Arg| argument.is_global_set() && !argument.is_hide_set();
    let visible = Vec::from_iter(command.get_arguments().filter(is_consent).cloned());
    let command =
        visible.iter().fold(command, |command, own| command.mut_arg(own.get_id(), |own| own.hide(true)));
    command.mut_subcommands(|own| {
        let name = own.get_name().to_owned();
        let is_needed = |argument: &&clap::Arg| match argument.get_id().as_str() {
            "include_logs" => WITH_LOGS.contains(&name.as_str()),
            _ => !WITHOUT_PROGRAMS.contains(&name.as_str()),
        };
        own.args(visible.iter().filter(is_needed))
    })
}

impl ConsentArgs {
    pub fn grant(self) {
        let mut consent = Consent::new(self.bin, self.allow_programs);
        consent.env.extend(self.env);
        if let Some(of_page) = self.page_consent {
            let values = std::env::var_os(PAGE_VARIABLE).unwrap_or_default();
            consent = of_page;
            consent.env = serde_json::from_slice(values.as_encoded_bytes()).unwrap_or_default();
        }
        if self.include_logs {
            secrets::include_logs();
        }
        consent.grant();
    }
}

/// Lets a page's engine start the program of the served scenario, and no other.
pub fn give_to_page(engine: &mut std::process::Command) {
    let Some(consent) = Consent::in_use() else { return };
    engine.arg(format!("--{PAGE_OPTION}={}", serde_json::to_string(&consent).unwrap_or_default()));
    engine.env(PAGE_VARIABLE, serde_json::json!(consent.env).to_string());
}

/// Returns the options that give another process the consent of this one.
pub fn arguments() -> Vec<String> {
    let Consent { bin, is_trusted, env, .. } = Consent::granted();
    let variables = env.iter().map(|(name, value)| format!("--env={name}={value}"));
    let program = bin.map(|bin| format!("--bin={bin}"));
    program.into_iter().chain(is_trusted.then(|| "--allow-programs".into())).chain(variables).collect()
}
