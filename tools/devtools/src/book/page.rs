//! Generates the book page for one scenario or comparison.

use scenarios::format::header_comment::{Action, Header, Suggestion};
use scenarios::format::library::{self, verb};
use scenarios::format::schema::Expect;
use scenarios::resolve::load;
use scenarios::teaching::Referee;

/// The charts and output of a run, for inclusion in its page.
pub struct Material {
    pub figures: Vec<Figure>,
    /// The run's terminal output.
    pub output: Option<String>,
}

/// A chart in the run's output folder.
pub struct Figure {
    pub file: String,
    pub title: String,
}

/// Extracts the title of an SVG image.
pub fn title(svg: &str) -> String {
    let from_title = svg.split_once("<title").map_or("", |(_, rest)| rest);
    let text = from_title.split_once('>').map_or("", |(_, rest)| rest);
    text.split('<').next().unwrap_or("").to_string()
}

/// Renders the page for the library file `name`.
pub fn page(name: &str, comment: &Header, note: Option<&str>, material: &Material) -> String {
    let about = library::about(name).unwrap_or_default();
    let (shown, others): (Vec<_>, Vec<_>) = material.figures.iter().partition(|figure| {
        let named = comment.look_for.contains(&format!("`{}`", figure.file));
        named || (!comment.look_for.contains(".svg`") && figure.file == "timeline.svg")
    });
    let mut text = format!("# {name}\n\n**{about}.**\n\n{}\n\n", linked(&comment.story.join("\n\n")));
    if !comment.source.is_empty() {
        text += &format!("Source: {}\n\n", addressed(&comment.source));
    }
    text += &block("sh", &format!("squall {} {name} --out out", verb(name)));
    text += &format!("{}\n## Look for\n\n{}\n\n", expected(name), linked(&comment.look_for));
    text += &pictures(name, &shown);
    text += "## Change next\n\n";
    text.extend(comment.changes.iter().map(|change| item(name, change)));
    if let Some(note) = note {
        text += &format!("{}\n\n", note.trim_end());
    }
    if let Some(output) = &material.output {
        text += "## Output\n\n";
        text += &block("console", &format!("$ squall {} {name}\n{}", verb(name), output.trim_end()));
        text += "\n";
    }
    if !others.is_empty() {
        text += &format!("## More pictures\n\n{}", pictures(name, &others));
    }
    text + "## File\n\n" + &file(name)
}

/// Renders a file's code. The code of a puzzle is folded, because it contains the solution.
fn file(name: &str) -> String {
    let text = library::either(name).unwrap_or_default();
    let listing = block("ron", code(text));
    match Referee::of(name, text) {
        Ok(Some(_)) => {
            format!("<details><summary>The file, with the solution</summary>\n\n{listing}\n</details>\n")
        }
        Ok(None) | Err(_) => listing,
    }
}

/// Returns a sentence describing the violation that the scenario expects, if any.
fn expected(name: &str) -> String {
    match load(name, &[]).map(|loaded| loaded.scenario.expect) {
        Ok(Expect::Violates { check, share: (min, max) }) if min == max => {
            format!("\nThe check `{check}` fails on {min} of the seeds, as the file expects.\n")
        }
        Ok(Expect::Violates { check, share: (min, max) }) => {
            format!("\nThe check `{check}` fails on {min} to {max} of the seeds, as the file expects.\n")
        }
        Ok(Expect::Holds) | Err(_) => String::new(),
    }
}

fn pictures(name: &str, figures: &[&Figure]) -> String {
    let line = |figure: &&Figure| format!("![{}](../../figures/{name}/{})\n\n", figure.title, figure.file);
    figures.iter().map(line).collect()
}

/// Renders a suggested change and its command as a list item.
fn item(name: &str, change: &Suggestion) -> String {
    let mut effect = linked(&change.effect);
    if let Action::Other(other) = &change.action {
        effect = format!("{}: {effect}", linked(&format!("`{other}`")));
    } else if !effect.is_empty() {
        let first = effect.remove(0);
        effect.insert_str(0, &first.to_uppercase().to_string());
    }
    let command = change.command(verb(name), name, None).unwrap_or_default();
    format!("- {effect}\n\n  ```sh\n  {command}\n  ```\n\n")
}

/// Turns each backticked library name in `text` into a link to its page.
fn linked(text: &str) -> String {
    let pieces = text.split('`').enumerate().map(|(at, piece)| match (at % 2, library::either(piece)) {
        (1, Some(_)) => format!("[{piece}](../{piece}.md)"),
        (1, None) => format!("`{piece}`"),
        _ => piece.to_string(),
    });
    pieces.collect()
}

/// Turns each URL in `text` into a link.
fn addressed(text: &str) -> String {
    let word = |word: &str| {
        let address = word.trim_end_matches(['.', ',', ';', ')']);
        let is_address = address.starts_with("https://");
        if is_address { format!("<{address}>{}", &word[address.len()..]) } else { word.to_string() }
    };
    text.split(' ').map(word).collect::<Vec<_>>().join(" ")
}

/// Strips the header comment from a scenario file.
fn code(text: &str) -> &str {
    text.find("\n(").map_or(text, |at| &text[at + 1..])
}

fn block(language: &str, text: &str) -> String {
    format!("```{language}\n{}\n```\n", text.trim_end())
}
