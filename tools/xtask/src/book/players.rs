//! Writes the book's players: the playground, and one for each `squall play` block of a lesson. Each is a page with a
//! recorded run, so it shows at once. All load the same engine file when a reader first changes a run.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};

use crate::project::files_below;

/// The file of the WebAssembly engine, at the root of the site.
pub const ENGINE: &str = "engine.js";

/// The playground's first run. Its address can name any other.
const PLAYGROUND: &str = "squall play";
/// The folder of the lessons' players.
const PLAYERS: &str = "lessons/players";

/// Writes the players into `pages`, and embeds them in the lessons there.
pub fn write(sh: &Shell, squall: &Path, pages: &Path) -> Result<()> {
    sh.remove_path(pages.join(PLAYERS))?;
    sh.remove_path(pages.join(ENGINE))?;
    write_player(sh, squall, PLAYGROUND, pages, "playground.html")?;
    if !pages.join(ENGINE).exists() {
        eprintln!("book: this squall has no engine, so readers cannot change a run; run: cargo xtask engine");
    }
    for lesson in files_below(&pages.join("lessons"), "md")? {
        let name = lesson.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let (text, players) = embed(&name, &sh.read_file(&lesson)?);
        for Player { command, file } in &players {
            write_player(sh, squall, command, pages, &format!("{PLAYERS}/{file}"))
                .with_context(|| format!("in book/src/lessons/{name}.md"))?;
        }
        sh.write_file(&lesson, text)?;
        println!("book: lessons/{name}, {} players", players.len());
    }
    Ok(())
}

/// Runs a `squall play` command as a reader's shell would. Stores its page as `file` in `pages`, and the engine as
/// `ENGINE`.
fn write_player(sh: &Shell, squall: &Path, command: &str, pages: &Path, file: &str) -> Result<()> {
    let temporary = tempfile::tempdir()?;
    let site = temporary.path();
    let folder = site.join(Path::new(file).parent().unwrap_or(Path::new("")));
    let engine = format!("{}{ENGINE}", "../".repeat(file.matches('/').count()));
    let script = format!(
        "squall() {{ command \"$SQUALL\" \"$@\" --no-open --out \"$OUT\" --engine-script {engine}; }}; {command}"
    );
    let shell = cmd!(sh, "bash -c {script}").env("SQUALL", squall).env("OUT", &folder);
    let output = shell.quiet().ignore_status().output()?;
    ensure!(output.status.success(), "`{command}` failed:\n{}", String::from_utf8_lossy(&output.stderr));
    sh.write_file(pages.join(file), sh.read_file(folder.join("report.html"))?)?;
    if site.join(ENGINE).exists() {
        sh.copy_file(site.join(ENGINE), pages)?;
    }
    Ok(())
}

/// A player of a lesson.
#[derive(Debug, PartialEq)]
struct Player {
    command: String,
    /// The name of its page in `PLAYERS`.
    file: String,
}

/// Replaces each `sh` block that holds only a `squall play` command with a player. Returns the text and the players.
fn embed(lesson: &str, text: &str) -> (String, Vec<Player>) {
    let (mut page, mut players) = (String::new(), Vec::new());
    let lines: Vec<&str> = text.lines().collect();
    let mut rest = lines.as_slice();
    while let [line, after @ ..] = rest {
        rest = after;
        match (*line, after) {
            ("```sh", [command, "```", after @ ..]) if command.starts_with("squall play ") => {
                rest = after;
                let player = Player {
                    command: (*command).into(),
                    file: format!("{lesson}-{}.html", players.len() + 1),
                };
                page.push_str(&player.html());
                players.push(player);
            }
            _ => page.push_str(line),
        }
        page.push('\n');
    }
    (page, players)
}

impl Player {
    /// Returns an HTML block for a Markdown page. The final line break ends the block. An embedded player
    /// has its own link to its full size.
    fn html(&self) -> String {
        let command = self.command.replace('&', "&amp;").replace('<', "&lt;").replace('"', "&quot;");
        let file = &self.file;
        format!(
            "<figure class=\"squall-player\">\
             <iframe src=\"../{PLAYERS}/{file}#embed\" title=\"Player: {command}\" loading=\"lazy\"></iframe>\
             <figcaption><code class=\"nohighlight\">{command}</code></figcaption>\
             </figure>\n"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::{Player, embed};

    #[test]
    fn only_a_block_with_one_play_command_becomes_a_player() {
        let others = "```sh\nsquall run a/b\n```\n```sh\nsquall play a/b\nsquall play a/c\n```\n";
        let command = "squall play a/b --set 'x=\"<1s\"'";
        let (page, players) = embed("raft", &format!("{others}```sh\n{command}\n```\nThe end.\n"));
        assert_eq!(players, [Player { command: command.into(), file: "raft-1.html".into() }]);
        assert!(page.starts_with(others) && page.ends_with("</figure>\n\nThe end.\n"), "{page}");
        assert!(page.contains("raft-1.html#embed") && page.contains("x=&quot;&lt;1s&quot;"), "{page}");
    }
}
