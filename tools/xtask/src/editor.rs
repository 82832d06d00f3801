//! Opens Squall's YAML and JSON files in yaml-language-server, which most editors use, with the schemas of `squall new`.

use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Command, Stdio};

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use xshell::{Shell, cmd};

use crate::project::{self, root};

/// Texts that end at the cursor, each with a word that the server must offer there.
const COMPLETIONS: [(&str, &str); 7] = [
    ("", "cluster"),
    ("model:\n  ", "Kafka"),
    ("model:\n  Raft:\n    ", "election_timeout"),
    ("model:\n  Raft:\n    reads: ", "ReadIndex"),
    ("faults:\n  - fault:\n      ", "Partition"),
    ("faults:\n  - fault: ", "Partition"),
    ("checks:\n  - ", "Linearizable"),
];

/// Mistakes in a valid file: the text, its replacement, and what the server must say.
const MISTAKES: [(&str, &str, &str); 6] = [
    ("nodes:", "nodse:", "nodse is not allowed"),
    ("nodes: 5", "nodes: five", "integer"),
    ("heartbeat: 50ms", "heartbeat: 50 seconds", "length of time"),
    ("heartbeat: 50ms", "heartbeat: 50", "length of time"),
    ("    heartbeat:", "  Paxos: {}\n  # ", "more properties"),
    ("Linearizable", "Linearisable", "Linearizable"),
];

pub fn run(sh: &Shell, squall: &Path) -> Result<()> {
    let folder = tempfile::tempdir()?;
    let _folder = sh.push_dir(folder.path());
    cmd!(sh, "npm install --silent --no-audit --no-fund yaml-language-server@1.25.0").run()?;
    cmd!(sh, "{squall} new mine.yaml").ignore_stdout().run()?;
    let mut server = Server::start(folder.path())?;
    help_with(&mut server, &sh.read_file("mine.yaml")?)?;

    let mut files = vec![("requirements", cmd!(sh, "{squall} advise").ignore_stderr().read()?)];
    for (kind, folder) in [("scenario", "library"), ("comparison", "comparisons")] {
        for file in project::files_below(&root().join("scenarios").join(folder), "ron")? {
            files.push((kind, sh.read_file(file)?));
        }
    }
    for kind in ["comparison", "requirements"] {
        sh.write_file(format!("squall-{kind}.schema.json"), cmd!(sh, "{squall} schema {kind}").read()?)?;
    }
    // The server waits 200 ms before it validates, so it gets many files at once.
    for batch in files.chunks(20) {
        let mut texts = Vec::new();
        for ((kind, text), format) in batch.iter().flat_map(|file| [(file, "yaml"), (file, "json")]) {
            let converted = cmd!(sh, "{squall} show - --format {format}").stdin(text).read()?;
            texts.push(format!("# yaml-language-server: $schema=./squall-{kind}.schema.json\n{converted}"));
        }
        let found = server.open(&texts)?;
        ensure!(found.is_empty(), "{}", found.join("\n"));
    }
    println!("{} files are valid as YAML and as JSON", files.len());
    Ok(())
}

/// Checks validation, completion and hover with the file that `squall new` wrote.
fn help_with(server: &mut Server, text: &str) -> Result<()> {
    for (right, wrong, message) in MISTAKES {
        let found = server.open(&[text.replace(right, wrong)])?;
        ensure!(found.iter().any(|found| found.contains(message)), "{wrong}: {found:?}");
    }
    let modeline = text.lines().next().unwrap_or_default();
    for (before, word) in COMPLETIONS {
        let before = format!("{modeline}\n{before}");
        server.open(&[&before])?;
        let offered = server.ask_after(&before, "completion")?;
        let labels =
            Vec::from_iter(offered["items"].as_array().into_iter().flatten().map(|item| &item["label"]));
        ensure!(labels.contains(&&json!(word)), "{before}: {labels:?}");
    }
    ensure!(server.open(&[text])?.is_empty(), "a new file has diagnostics");
    let inside_name = text.find("heartbeat: ").context("the new file has no heartbeat")? + 1;
    let hover = server.ask_after(&text[..inside_name], "hover")?;
    ensure!(hover.to_string().contains("heartbeats"), "{hover}");
    Ok(())
}

/// A running language server.
struct Server {
    process: Child,
    output: BufReader<ChildStdout>,
    folder: PathBuf,
    /// Number of documents opened so far. The last one is current.
    opened: usize,
}

impl Server {
    fn start(folder: &Path) -> Result<Server> {
        let mut process = Command::new(folder.join("node_modules/.bin/yaml-language-server"))
            .arg("--stdio")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let output = BufReader::new(process.stdout.take().context("no pipe")?);
        let mut server = Server { process, output, folder: folder.into(), opened: 0 };
        server.request(
            "initialize",
            &json!({"rootUri": format!("file://{}", folder.display()), "capabilities": {}}),
        )?;
        server.send(&json!({"method": "initialized", "params": {}}))?;
        Ok(server)
    }

    fn uri(&self) -> String {
        format!("file://{}/{}.yaml", self.folder.display(), self.opened)
    }

    /// Opens new documents, and returns their diagnostics, each with its line of text.
    fn open(&mut self, texts: &[impl AsRef<str>]) -> Result<Vec<String>> {
        let (mut waiting, mut found) = (BTreeMap::new(), Vec::new());
        for text in texts.iter().map(AsRef::as_ref) {
            self.opened += 1;
            let document = json!({"uri": self.uri(), "languageId": "yaml", "version": 1, "text": text});
            self.send(&json!({"method": "textDocument/didOpen", "params": {"textDocument": document}}))?;
            waiting.insert(self.uri(), text);
        }
        while !waiting.is_empty() {
            let published =
                self.wait_for(|message| message["method"] == "textDocument/publishDiagnostics")?;
            let Some(text) = published["params"]["uri"].as_str().and_then(|uri| waiting.remove(uri)) else {
                continue;
            };
            for one in published["params"]["diagnostics"].as_array().context("no diagnostics")? {
                let line =
                    one["range"]["start"]["line"].as_u64().and_then(|line| text.lines().nth(line as usize));
                found.push(format!("{}: {}", line.unwrap_or_default(), one["message"]));
            }
        }
        Ok(found)
    }

    /// Asks about the current document, with the cursor after its beginning `before`.
    fn ask_after(&mut self, before: &str, question: &str) -> Result<Value> {
        let column = before.rsplit('\n').next().unwrap_or_default().len();
        let position = json!({"line": before.matches('\n').count(), "character": column});
        let place = json!({"textDocument": {"uri": self.uri()}, "position": position});
        self.request(&format!("textDocument/{question}"), &place)
    }

    fn request(&mut self, method: &str, params: &Value) -> Result<Value> {
        self.send(&json!({"id": method, "method": method, "params": params}))?;
        Ok(self.wait_for(|message| message["id"] == method)?["result"].take())
    }

    fn send(&mut self, message: &Value) -> Result<()> {
        let mut message = message.clone();
        message["jsonrpc"] = json!("2.0");
        let (input, body) = (self.process.stdin.as_mut().context("no pipe")?, message.to_string());
        Ok(write!(input, "Content-Length: {}\r\n\r\n{body}", body.len())?)
    }

    /// Reads messages up to the wanted one, and answers the server's requests.
    fn wait_for(&mut self, is_wanted: impl Fn(&Value) -> bool) -> Result<Value> {
        loop {
            let mut header = String::new();
            while !header.ends_with("\r\n\r\n") {
                ensure!(self.output.read_line(&mut header)? > 0, "the language server has ended");
            }
            let mut body = vec![0; header.trim_start_matches("Content-Length:").trim().parse()?];
            self.output.read_exact(&mut body)?;
            let message: Value = serde_json::from_slice(&body)?;
            if is_wanted(&message) {
                return Ok(message);
            }
            // Without these settings, the server would download catalogues of schemas.
            let settings =
                json!([{"schemaStore": {"enable": false}, "kubernetesCRDStore": {"enable": false}}]);
            if message.get("id").is_some() {
                let result =
                    if message["method"] == "workspace/configuration" { settings } else { Value::Null };
                self.send(&json!({"id": message["id"], "result": result}))?;
            }
        }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill().and_then(|()| self.process.wait());
    }
}
