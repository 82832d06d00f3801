//! The options that describe one test: those of `maelstrom test`, with their meanings and defaults, and some more.

use std::path::PathBuf;

use clap::{Args, Parser, ValueEnum, ValueHint, value_parser};
use programs::topology::BroadcastTopology;
use programs::workload::MaelstromWorkload;
use sim_core::{Ratio, SimDuration};

use crate::cli::arguments::{self, OverrideArgs, Seeds, one_of};

/// Maximum of a time in seconds, a latency in milliseconds and a rate.
const AMOUNT_MAX: f64 = 1e6;

/// The options alone, as a suite has them.
#[derive(Debug, Parser)]
#[command(no_binary_name = true, disable_help_flag = true, args_override_self = true)]
pub struct OptionLine {
    #[command(flatten)]
    pub options: TestOptions,
}

// A doc comment here would replace the description of the command.
#[derive(Debug, Args)]
pub struct TestOptions {
    /// Workload to run
    #[arg(short, long, value_name = "NAME", default_value = "lin-kv", value_parser = one_of(&MaelstromWorkload::NAMES))]
    pub workload: MaelstromWorkload,
    /// Number of nodes, called n0, n1 and so on [default: 5]
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(1..=200))]
    pub node_count: Option<u32>,
    /// Names of the nodes, separated by commas, unless there is --node-count; repeatable
    #[arg(short = 'n', long, visible_alias = "node", value_name = "NAMES", value_delimiter = ',')]
    pub nodes: Vec<String>,
    /// File with the name of a node on each line
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub nodes_file: Option<PathBuf>,
    /// Simulated time in which clients send requests
    #[arg(long, value_name = "SECONDS", default_value = "60", value_parser = seconds)]
    pub time_limit: SimDuration,
    /// Requests per second, from all clients together
    #[arg(long, value_name = "RATE", default_value = "5", value_parser = amount)]
    pub rate: f64,
    /// Number of clients; 3n is three for each node
    #[arg(long, value_name = "N|Nn", default_value = "1n", value_parser = concurrency)]
    pub concurrency: Concurrency,
    /// Mean latency between nodes; clients have none
    #[arg(long, value_name = "MILLIS", default_value = "0", value_parser = amount)]
    pub latency: f64,
    /// Distribution of the latency
    #[arg(long, value_name = "TYPE", default_value = "constant")]
    pub latency_dist: LatencyDistribution,
    /// Faults to inject, separated by commas
    #[arg(long, value_name = "FAULTS", value_delimiter = ',', value_parser = one_of(&Nemesis::NAMES))]
    pub nemesis: Vec<Nemesis>,
    /// Mean time from the start of a fault to its end, and from there to the next
    #[arg(long, value_name = "SECONDS", default_value = "10", value_parser = seconds)]
    pub nemesis_interval: SimDuration,
    /// Share of requests that must succeed: 0 to 1, or total [default: any]
    #[arg(long, value_name = "EXPECTED", value_parser = availability)]
    pub availability: Option<Ratio>,
    /// Consistency models for transactions, separated by commas
    #[arg(long, value_name = "MODELS", default_value = "strict-serializable", value_delimiter = ',')]
    pub consistency_models: Vec<String>,
    /// Neighbours that broadcast suggests to the nodes [default: grid]
    #[arg(long, value_name = "SPEC", value_parser = one_of(&BroadcastTopology::NAMES))]
    pub topology: Option<BroadcastTopology>,
    /// Number of keys that transactions and kafka use at one time [default: 10]
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(1..=1000))]
    pub key_count: Option<u32>,
    /// Most reads and writes in a transaction [default: 4]
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(1..=1000))]
    pub max_txn_length: Option<u32>,
    /// Most writes to one key, for transactions and kafka [default: 16]
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(1..))]
    pub max_writes_per_key: Option<u32>,
    /// Seed of the run
    #[arg(long, value_name = "N", default_value_t = 1, conflicts_with = "seeds")]
    pub seed: u64,
    /// Run this many seeds, starting at 1, or a range A..B that excludes B
    #[arg(long, visible_alias = "test-count", value_name = "N|A..B", value_parser = arguments::seeds)]
    pub seeds: Option<Seeds>,
    /// The changes.
    #[command(flatten)]
    pub overrides: OverrideArgs,
    #[command(flatten)]
    _ignored: Ignored,
    /// Arguments of the program; put -- before one that begins with a hyphen
    #[arg(value_name = "ARGS")]
    pub args: Vec<String>,
}

impl TestOptions {
    /// Returns the options that differ from their defaults, among those that a suite does not pass on to its tests.
    pub fn unused_by_suites(&self) -> Vec<String> {
        let defaults = OptionLine::parse_from([""; 0]).options;
        macro_rules! changed {
            ($($field:ident),*) => { [$((self.$field != defaults.$field).then_some(stringify!($field))),*] };
        }
        let fields = changed!(
            workload,
            node_count,
            nodes,
            nodes_file,
            time_limit,
            rate,
            concurrency,
            latency,
            latency_dist,
            nemesis,
            nemesis_interval,
            availability,
            consistency_models,
            key_count,
            max_txn_length,
            max_writes_per_key,
            seed
        );
        fields.into_iter().flatten().map(|field| format!("--{}", field.replace('_', "-"))).collect()
    }
}

// Jepsen's options for real machines, which have no effect in Maelstrom either.
#[derive(Debug, Args)]
struct Ignored {
    #[arg(long, hide = true)]
    username: Option<String>,
    #[arg(long, hide = true)]
    password: Option<String>,
    #[arg(long, hide = true)]
    ssh_private_key: Option<String>,
    #[arg(long, hide = true)]
    no_ssh: bool,
    #[arg(long, hide = true)]
    strict_host_key_checking: bool,
    #[arg(long, hide = true)]
    leave_db_running: bool,
    #[arg(long, hide = true)]
    logging_json: bool,
}

/// A number of clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Concurrency {
    Total(u32),
    PerNode(u32),
}

#[derive(Clone, Copy, Debug, PartialEq, ValueEnum)]
pub enum LatencyDistribution {
    Constant,
    Uniform,
    Exponential,
}

/// A kind of fault. Maelstrom has only the first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Nemesis {
    Partition,
    Kill,
    Pause,
    Clock,
    Loss,
    Duplicate,
    OneWay,
}

impl Nemesis {
    pub const NAMES: [(&str, Nemesis); 7] = [
        ("partition", Nemesis::Partition),
        ("kill", Nemesis::Kill),
        ("pause", Nemesis::Pause),
        ("clock", Nemesis::Clock),
        ("loss", Nemesis::Loss),
        ("duplicate", Nemesis::Duplicate),
        ("one-way", Nemesis::OneWay),
    ];
}

fn amount(text: &str) -> Result<f64, String> {
    let number = text.parse().ok().filter(|number| (0.0..=AMOUNT_MAX).contains(number));
    number.ok_or_else(|| format!("use a number from 0 to {AMOUNT_MAX}, without a unit"))
}

fn seconds(text: &str) -> Result<SimDuration, String> {
    let seconds = amount(text).ok().filter(|seconds| *seconds >= 0.001);
    seconds
        .map(SimDuration::from_secs_f64)
        .ok_or_else(|| format!("use 0.001 to {AMOUNT_MAX} seconds, without a unit"))
}

fn concurrency(text: &str) -> Result<Concurrency, &'static str> {
    let count = |digits: &str| digits.parse().ok().filter(|count| (1..=100_000).contains(count));
    let per_node = text.strip_suffix('n').and_then(count).map(Concurrency::PerNode);
    per_node
        .or(count(text).map(Concurrency::Total))
        .ok_or("use a whole number from 1, or one for each node, as in 2n")
}

fn availability(text: &str) -> Result<Ratio, &'static str> {
    let share = if text == "total" { Some(1.0) } else { text.parse().ok() };
    share.and_then(Ratio::new).ok_or("use a number from 0 to 1, or total")
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use super::{Concurrency, OptionLine};

    #[test]
    fn maelstroms_options_parse() {
        let line = "-w kafka --node-count 2 --concurrency 2n --time-limit 20 --rate 1000 --availability total --no-ssh a";
        let options = OptionLine::try_parse_from(line.split(' ')).unwrap().options;
        assert_eq!((options.concurrency, options.args), (Concurrency::PerNode(2), vec!["a".to_string()]));
        for wrong in
            ["--concurrency n", "--rate=-1", "--rate NaN", "--availability 2", "--time-limit 0", "-w kv"]
        {
            assert!(OptionLine::try_parse_from(wrong.split(' ')).is_err(), "{wrong}");
        }
    }
}
