//! The settings of an image that its Dockerfile states. No instruction runs.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use indexmap::IndexMap;
use parse_dockerfile::{
    AddInstruction, Command, CopyInstruction, Flag, HealthcheckArguments, Instruction, Source, Stage,
};
use servers::outside::interpolation::{self, Expansion, Part, Rule, Variable};

use super::project::normalized;
use super::variables::evaluated;

/// An image, as far as it comes from the Dockerfile and the build context.
#[derive(Clone, Debug, Default)]
pub(super) struct Image {
    /// The image that it builds on.
    pub(super) base: String,
    pub(super) workdir: Option<PathBuf>,
    pub(super) env: IndexMap<String, String>,
    /// Each absolute path of the image with the real file or folder that is copied there, in order.
    pub(super) copies: Vec<(PathBuf, PathBuf)>,
    pub(super) entrypoint: Vec<String>,
    pub(super) command: Vec<String>,
    pub(super) health: Vec<String>,
    pub(super) ports: Vec<u16>,
    /// Whether a `RUN` of any stage may install or build something.
    pub(super) has_run: bool,
    /// Whether an instruction may make a file executable.
    pub(super) has_chmod: bool,
    /// The variables of the base image that an instruction needs. It has no effect.
    pub(super) unknown: BTreeSet<String>,
    /// The variables that its arguments use. Its texts have `${NAME}` for each.
    pub(super) references: Vec<String>,
}

/// The inputs of a build.
pub(super) struct Build<'a> {
    pub(super) context: &'a Path,
    pub(super) target: Option<&'a str>,
    pub(super) args: BTreeMap<&'a str, String>,
    pub(super) expansion: Expansion,
}

type Named = Vec<(Option<String>, Image)>;

impl Build<'_> {
    /// Returns the image of the target, or an invalid line with the reason.
    pub(super) fn image(&self, text: &str) -> Result<Image, (usize, String)> {
        let file = parse_dockerfile::parse(text).map_err(|error| (error.line(), error.to_string()))?;
        let mut globals = BTreeMap::new();
        file.global_args().for_each(|own| self.declare(&own.arguments.value, &BTreeMap::new(), &mut globals));
        let mut stages = Named::new();
        for stage in file.stages() {
            let name = stage.from.as_.as_ref().map(|(_, name)| name.value.to_lowercase());
            stages.push((name, self.stage(&stage, &globals, &stages)));
        }
        self.expansion.check().map_err(|reason| (0, reason))?;
        let found = match self.target {
            Some(target) => find(&stages, target),
            None => stages.last().map(|(_, image)| image),
        };
        let has_run = file.instructions.iter().any(|own| matches!(own, Instruction::Run(_)));
        found
            .map(|image| Image { has_run, has_chmod: text.contains("chmod"), ..image.clone() })
            .ok_or_else(|| (0, "it lacks the stage that `target` names".into()))
    }

    fn stage(&self, stage: &Stage<'_, '_>, globals: &BTreeMap<String, String>, earlier: &Named) -> Image {
        let base = self.evaluated(&stage.from.image.value, globals);
        let mut image = find(earlier, &base).cloned().unwrap_or(Image { base, ..Image::default() });
        let mut args = BTreeMap::new();
        let mut has_own_command = false;
        for instruction in stage.instructions.iter().take_while(|_| self.expansion.check().is_ok()) {
            let known: BTreeMap<String, String> = args.clone().into_iter().chain(image.env.clone()).collect();
            let filled = |text: &str| self.evaluated(text, &known);
            match instruction {
                Instruction::Add(AddInstruction { dest, .. })
                | Instruction::Copy(CopyInstruction { dest, .. })
                    if !image.knows(&dest.value, &known, "") => {}
                Instruction::Workdir(own) if !image.knows(&own.arguments.value, &known, "") => {}
                Instruction::Arg(own) => self.declare(&own.arguments.value, globals, &mut args),
                Instruction::Env(own) => {
                    for (name, value) in assignments(&own.arguments.value) {
                        // `A=$A:more` only extends the base image's value.
                        if let Some(value) =
                            value.filter(|value| name == "PATH" || image.knows(value, &known, &name))
                        {
                            image.env.insert(name, filled(&value));
                        }
                    }
                }
                Instruction::Workdir(own) => {
                    image.workdir = Some(image.path(filled(&own.arguments.value).trim_matches('"')))
                }
                Instruction::Add(own) => {
                    self.copy(&mut image, (&own.options, &own.src, &own.dest.value), &filled, earlier)
                }
                Instruction::Copy(own) => {
                    self.copy(&mut image, (&own.options, &own.src, &own.dest.value), &filled, earlier)
                }
                Instruction::Cmd(own) => {
                    image.command = words(&own.arguments);
                    has_own_command = true;
                }
                Instruction::Entrypoint(own) => {
                    image.entrypoint = words(&own.arguments);
                    image.command.retain(|_| has_own_command);
                }
                Instruction::Healthcheck(own) => {
                    image.health = match &own.arguments {
                        HealthcheckArguments::Cmd { arguments, .. } => words(arguments),
                        _ => Vec::new(),
                    };
                }
                Instruction::Expose(own) => {
                    image.ports.extend(own.arguments.iter().filter_map(|port| tcp_port(&filled(&port.value))))
                }
                _ => {}
            }
        }
        image
    }

    fn evaluated(&self, text: &str, values: &BTreeMap<String, String>) -> String {
        evaluated(text, &|name| self.expansion.count(|| values.get(name).cloned()))
    }

    /// Handles `ARG`.
    fn declare(&self, text: &str, globals: &BTreeMap<String, String>, args: &mut BTreeMap<String, String>) {
        for (name, default) in assignments(text) {
            let default = default.map(|text| self.evaluated(&text, args));
            let value =
                self.args.get(name.as_str()).cloned().or(default).or_else(|| globals.get(&name).cloned());
            args.insert(name, value.unwrap_or_default());
        }
    }

    /// Handles `COPY` and `ADD`. A file that only a `RUN` creates is missing.
    fn copy(
        &self,
        image: &mut Image,
        (flags, sources, target): (&[Flag<'_>], &[Source<'_>], &str),
        filled: &dyn Fn(&str) -> String,
        earlier: &Named,
    ) {
        let from = flags.iter().find(|flag| flag.name.value == "from").and_then(|flag| flag.value.as_ref());
        let target = filled(target);
        let at = image.path(&target);
        for source in sources {
            let Source::Path(source) = source else { continue };
            let source = filled(&source.value);
            let reals = match from {
                None => matches(self.context, Path::new(source.trim_start_matches('/'))),
                Some(stage) => find(earlier, &filled(&stage.value))
                    .map(|own| own.real(&Path::new("/").join(&source)))
                    .unwrap_or_default(),
            };
            for real in reals {
                let is_into = target.ends_with(['/', '.']) || image.is_folder(&at);
                let name = real.file_name().filter(|_| is_into && !real.is_dir());
                image.copies.push((name.map_or(at.clone(), |name| at.join(name)), real));
            }
        }
    }
}

impl Image {
    /// Returns whether each variable of a text is `known`, has a default, or is the `spared` one. Records the others.
    fn knows(&mut self, text: &str, known: &BTreeMap<String, String>, spared: &str) -> bool {
        let mut is_known = true;
        for part in interpolation::parse(text).unwrap_or_default() {
            if let Part::Variable(Variable { name, rule: Rule::Plain, .. }) = part
                && !known.contains_key(&name)
                && name != spared
            {
                self.unknown.insert(name);
                is_known = false;
            }
        }
        is_known
    }

    /// Returns the absolute form of a path in an instruction.
    fn path(&self, text: &str) -> PathBuf {
        normalized(&self.workdir.as_deref().unwrap_or(Path::new("/")).join(text))
    }

    fn is_folder(&self, path: &Path) -> bool {
        self.workdir.as_ref().is_some_and(|own| own.starts_with(path))
            || self.real(path).iter().any(|real| real.is_dir())
            // The base image is unknown, but has these.
            || ["bin", "html"].iter().any(|name| path.ends_with(name))
            || path.extension().is_some_and(|ending| ending == "d")
            || ["/tmp", "/opt", "/etc", "/srv", "/home", "/root", "/etc/nginx"].iter().any(|own| Path::new(own) == path)
    }

    /// Returns the real files behind a path of the image.
    fn real(&self, path: &Path) -> Vec<PathBuf> {
        let behind = |(at, real): &(PathBuf, PathBuf)| Some(matches(real, path.strip_prefix(at).ok()?));
        self.copies.iter().rev().filter_map(behind).find(|all| !all.is_empty()).unwrap_or_default()
    }
}

/// Returns a stage by its name or number.
fn find<'n>(stages: &'n Named, name: &str) -> Option<&'n Image> {
    let named =
        stages.iter().rfind(|(own, _)| own.as_ref().is_some_and(|own| own.eq_ignore_ascii_case(name)));
    named.or_else(|| stages.get(name.parse::<usize>().ok()?)).map(|(_, image)| image)
}

/// Returns the number in `8000` or `8000/tcp`.
pub(super) fn tcp_port(text: &str) -> Option<u16> {
    text.trim_end_matches("/tcp").parse().ok()
}

/// Splits `A=1 B="two words" C`, and the old form `A two words`.
fn assignments(text: &str) -> Vec<(String, Option<String>)> {
    let words = shlex::split(text).unwrap_or_default();
    if let [name, value @ ..] = &words[..]
        && !name.contains('=')
        && !value.is_empty()
    {
        return vec![(name.clone(), Some(value.join(" ")))];
    }
    let pair = |word: &String| {
        word.split_once('=').map_or((word.clone(), None), |(name, value)| (name.into(), Some(value.into())))
    };
    words.iter().map(pair).collect()
}

fn words(command: &Command<'_>) -> Vec<String> {
    match command {
        Command::Exec(words) => words.value.iter().map(|word| word.value.to_string()).collect(),
        Command::Shell(text) => vec!["sh".into(), "-c".into(), text.value.replace("\\\n", "")],
        _ => Vec::new(),
    }
}

/// Returns the files that `pattern` names in `folder`, sorted. Each part of the pattern may have `*`, `?` and `[…]`.
fn matches(folder: &Path, pattern: &Path) -> Vec<PathBuf> {
    let mut paths = vec![folder.to_path_buf()];
    for part in pattern {
        paths = match wildcard(&part.to_string_lossy()) {
            Some(wildcard) => paths
                .iter()
                .flat_map(|path| fs::read_dir(path).into_iter().flatten().flatten())
                .filter(|entry| wildcard.matches(&entry.file_name().to_string_lossy()))
                .map(|entry| entry.path())
                .collect(),
            None => paths.iter().map(|path| path.join(part)).collect(),
        };
    }
    let mut paths = Vec::from_iter(paths.iter().map(|path| normalized(path)).filter(|path| path.exists()));
    paths.sort();
    paths
}

/// Returns the pattern of a name with wildcards. In Docker, `**` is `*`, and `^` negates a class.
fn wildcard(name: &str) -> Option<glob::Pattern> {
    let pattern = name.contains(['*', '?', '[']).then(|| name.replace("**", "*").replace("[^", "[!"))?;
    glob::Pattern::new(&pattern).ok()
}
