//! Kubernetes: an indexed job, <https://kubernetes.io/docs/concepts/workloads/controllers/job/>.
//!
//! The API server names each job (`generateName`), so a submission never touches an existing job. Every `kubectl`
//! command names the context and namespace to which the job was submitted, so a later `kubectl config use-context`
//! cannot send commands to another cluster.

use std::fmt;
use std::io::{self, IsTerminal};
use std::path::Path;

use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use scenarios::format::escape::quoted;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sim_core::types::number::counted;

use super::engine::{Pending, SHARD_SCRIPT, Waiting};
use super::job::Job;
use super::shell::{last_line, run_in};
use crate::cli::error::{CliError, cli_error};

/// Name of the job manifest.
pub const FILE: &str = "kubernetes.yaml";
/// `kubectl` arguments that create the job and print `job.batch/NAME`.
const SUBMIT: [&str; 4] = ["create", "--output=name", "--filename", FILE];

/// Options for Kubernetes.
#[derive(Debug, Args)]
#[command(next_help_heading = "Kubernetes")]
pub struct KubernetesArgs {
    /// kubectl context to submit to [default: the current context]
    #[arg(long, value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    pub context: Option<String>,
    /// Namespace of the job [default: the context's]
    #[arg(long, value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    pub namespace: Option<String>,
    /// Container image with sh and this build of squall. You must build and push it
    #[arg(long, value_name = "IMAGE", default_value = concat!("squall:", env!("CARGO_PKG_VERSION")))]
    pub image: String,
    /// Persistent volume claim whose root is the current directory. You must create it
    #[arg(long, value_name = "CLAIM", default_value = "squall")]
    pub volume: String,
}

/// A kubectl context and namespace. A field that is `None` uses kubectl's default.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Target {
    context: Option<String>,
    namespace: Option<String>,
}

/// Returns the job manifest as YAML.
pub fn text(job: &Job<'_>) -> String {
    // A JSON string is a YAML string. Kubernetes expands `$(NAME)` in a command, and reads `$$` as `$`.
    let script = Value::from(format!("{}/{SHARD_SCRIPT}", job.paths().1).replace('$', "$$"));
    let KubernetesArgs { image, volume, .. } = &job.args.kubernetes;
    let (image, volume) = (Value::from(image.as_str()), Value::from(volume.as_str()));
    let (heading, shards, cpus) = (job.heading(), job.shards, job.args.cpus);
    format!(
        r#"{heading}
# The root of the volume is the directory in which the command was typed.
apiVersion: batch/v1
kind: Job
metadata:
  generateName: squall-
  labels: {{ app.kubernetes.io/name: squall }}
spec:
  completions: {shards}
  parallelism: {shards}
  completionMode: Indexed
  backoffLimitPerIndex: 5
  ttlSecondsAfterFinished: 86400
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: shard
          image: {image}
          command: ["sh", {script}]
          workingDir: /work
          resources:
            requests: {{ cpu: {cpus} }}
          volumeMounts:
            - {{ name: work, mountPath: /work }}
      volumes:
        - name: work
          persistentVolumeClaim: {{ claimName: {volume} }}
"#
    )
}

/// Prints the target cluster and returns it. Asks the user for confirmation, unless `--on` or `--context` was given.
pub fn confirm_target(job: &Job<'_>) -> Result<Target, CliError> {
    let options = &job.args.kubernetes;
    let target = Target::resolve(options)?;
    say!("squall: Kubernetes {target}");
    say!(
        "squall: {} with {} each, image {}, volume claim {}",
        counted(job.shards, "pod"),
        counted(job.args.cpus.into(), "CPU"),
        options.image,
        options.volume
    );
    if job.args.on.is_some() || options.context.is_some() {
        return Ok(target);
    }
    if io::stdin().is_terminal() && io::stderr().is_terminal() {
        say!("squall: submit the job to this cluster? [y/N]");
        let mut answer = String::new();
        io::stdin().read_line(&mut answer).map_err(|error| cli_error(format!("standard input: {error}")))?;
        if matches!(answer.trim().to_lowercase().as_str(), "y" | "yes") {
            return Ok(target);
        }
    }
    Err(cli_error(
        "nothing was submitted. To use this cluster, add --on kubernetes; for another, add --context NAME",
    ))
}

impl Target {
    /// Creates a target from `--context` and `--namespace` alone.
    pub fn named(options: &KubernetesArgs) -> Target {
        Target { context: options.context.clone(), namespace: options.namespace.clone() }
    }

    /// Creates a target from the options, with defaults from kubectl's configuration. Does not contact a cluster.
    fn resolve(options: &KubernetesArgs) -> Result<Target, CliError> {
        let mut target = Target::named(options);
        if target.context.is_none() {
            match target.kubectl(&["config", "current-context"]) {
                Ok(context) => target.context = Some(context.trim().to_string()),
                // Inside a pod, kubectl needs no context.
                Err(_) if std::env::var_os("KUBERNETES_SERVICE_HOST").is_some() => return Ok(target),
                Err(CliError::CannotRun(error)) => {
                    return Err(cli_error(format!(
                        "{error}. Choose a cluster with --context NAME, or another engine with --on"
                    )));
                }
            }
        }
        if target.namespace.is_none() {
            let namespace =
                target.kubectl(&["config", "view", "--minify", "--output=jsonpath={..namespace}"])?;
            target.namespace = Some(namespace.split_whitespace().next().unwrap_or("default").to_string());
        }
        Ok(target)
    }

    /// Returns true unless the options name a different context or namespace.
    pub fn matches(&self, options: &KubernetesArgs) -> bool {
        (options.context.is_none() || options.context == self.context)
            && (options.namespace.is_none() || options.namespace == self.namespace)
    }

    /// Builds a `kubectl` argument list with this target's context and namespace.
    fn command(&self, arguments: &[&str]) -> Vec<String> {
        let context = self.context.iter().map(|name| format!("--context={name}"));
        let namespace = self.namespace.iter().map(|name| format!("--namespace={name}"));
        let words = ["kubectl"].iter().chain(arguments).map(ToString::to_string);
        words.chain(context).chain(namespace).collect()
    }

    /// Formats a `kubectl` command for this target, quoted for a shell.
    fn shell_command(&self, arguments: &[&str]) -> String {
        self.command(arguments).iter().map(|word| quoted(word)).collect::<Vec<_>>().join(" ")
    }

    fn kubectl(&self, arguments: &[&str]) -> Result<String, CliError> {
        run_in(Path::new("."), &self.command(arguments))
    }

    /// Runs `kubectl get` and returns the listed objects.
    fn list(&self, kind: &str, selector: &str) -> Result<Vec<Value>, CliError> {
        let text = self.kubectl(&["get", kind, selector, "--output=json"])?;
        let mut list: Value = serde_json::from_str(&text)
            .map_err(|error| cli_error(format!("`kubectl get {kind}` printed no JSON: {error}")))?;
        Ok(list.get_mut("items").and_then(Value::as_array_mut).map(std::mem::take).unwrap_or_default())
    }

    /// Returns the shell command that submits the job manually from its directory.
    pub fn submit_command(&self) -> String {
        self.shell_command(&SUBMIT)
    }

    /// Submits the job in a directory and returns its name.
    pub fn submit(&self, dir: &Path) -> Result<String, CliError> {
        let output = run_in(dir, &self.command(&SUBMIT))?;
        Ok(last_line(&output).rsplit('/').next().unwrap_or_default().to_string())
    }

    /// Returns true if the job exists and has neither completed nor failed.
    pub fn is_active(&self, name: &str) -> Result<bool, CliError> {
        let fields = r#"--output=jsonpath={.kind} {.status.conditions[?(@.status=="True")].type}"#;
        let state = self.kubectl(&["get", &format!("job.batch/{name}"), "--ignore-not-found", fields])?;
        let has = |wanted: &str| state.split_whitespace().any(|word| word == wanted);
        Ok(has("Job") && !has("Complete") && !has("Failed"))
    }

    /// Returns the job's pending pods by reason. If the job has no pods, returns the reason why none could be created,
    /// such as a quota.
    pub fn pending(&self, name: &str) -> Result<Pending, CliError> {
        let pods = self.list("pods", &format!("--selector=job-name={name}"))?;
        let mut pending = Pending::new();
        for pod in pods.iter().filter(|pod| pod["status"]["phase"] == "Pending") {
            let status = &pod["status"];
            let container = &status["containerStatuses"][0]["state"]["waiting"];
            let mut conditions = status["conditions"].as_array().into_iter().flatten();
            let unmet = conditions.find(|condition| condition["status"] == "False");
            let cause = unmet.filter(|_| container.is_null()).unwrap_or(container);
            let waiting =
                pending.entry(cause["reason"].as_str().unwrap_or("not started").to_string()).or_default();
            waiting.count += 1;
            waiting.detail = cause["message"].as_str().unwrap_or_default().to_string();
        }
        if pods.is_empty() {
            let selector = format!("--field-selector=involvedObject.name={name},reason=FailedCreate");
            if let Some(event) = self.list("events", &selector)?.last() {
                let detail = event["message"].as_str().unwrap_or_default().to_string();
                pending.insert("FailedCreate".into(), Waiting { count: 0, detail });
            }
        }
        Ok(pending)
    }

    /// Deletes a job, and waits until its pods have stopped writing.
    pub fn cancel(&self, name: &str) -> Result<(), CliError> {
        let job = format!("job.batch/{name}");
        self.kubectl(&["delete", &job, "--ignore-not-found", "--cascade=foreground"]).map(drop)
    }

    /// Returns a sentence that tells the user how to find the logs of unfinished shards.
    pub fn log_hint(&self, name: &str) -> String {
        let logs = self.shell_command(&["logs", &format!("--selector=job-name={name}")]);
        format!("Check that the current directory is the root of the volume, and see `{logs}`")
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [context, namespace] =
            [&self.context, &self.namespace].map(|name| name.as_deref().unwrap_or("of this pod"));
        write!(f, "context {context}, namespace {namespace}")
    }
}
