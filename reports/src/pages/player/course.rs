//! The files of the course: its home page, which is a player, and the pages that `reports/player/course/` fills.
//!
//! The pages hold no runs, and share their scripts. All URLs are relative, so the files work at any path.

use maud::{DOCTYPE, Html, html};
use serde_json::Value;
use squall_player::{COURSE_SCRIPT, COURSE_STYLE, FRAME, MODULES, STYLE};

use super::{EngineLocation, source};

/// The pages of the navigation bar, and their labels.
const SECTIONS: [(&str, &str); 6] = [
    ("index", "Sandbox"),
    ("lessons", "Lessons"),
    ("puzzles", "Puzzles"),
    ("lab", "Lab"),
    ("library", "Library"),
    ("glossary", "Glossary"),
];

const ICON: &str = include_str!("icon.svg");

/// The content of the course.
#[derive(Clone, Copy, Debug)]
pub struct CoursePages<'a> {
    /// The library scenario of the home page.
    pub scenario: &'a str,
    /// The paths of the other pages, without `.html`.
    pub pages: &'a [&'a str],
    /// The texts and the library, as `reports/player/course/content.ts` reads them.
    pub content: &'a Value,
    /// The engine of the players.
    pub engine: EngineLocation<'a>,
    /// This program's build ID (`scenarios::format::build_id::build()`).
    pub build: &'a str,
}

impl CoursePages<'_> {
    /// Returns the path and the text of each file.
    #[must_use]
    pub fn files(&self) -> Vec<(String, String)> {
        // A browser loads no modules from a disk, so each bundle becomes a classic script.
        let classic = |module: &str| format!("(()=>{{\"use strict\";{module}}})();\n");
        let mut files = vec![
            ("content.js".into(), format!("globalThis.squallCourse = {};\n", self.content)),
            ("course.js".into(), classic(COURSE_SCRIPT)),
            ("player.js".into(), MODULES.iter().map(|(_, module)| classic(module)).collect()),
            ("page.css".into(), include_str!("../page.css").into()),
            ("player.css".into(), STYLE.into()),
            ("course.css".into(), COURSE_STYLE.into()),
            ("icon.svg".into(), ICON.into()),
        ];
        let player = html! {
            div id="c-start" role="status" data-scenario=(self.scenario) {}
            (Html::from_already_escaped_const(FRAME))
            (source::engine_element(self.build, self.engine))
        };
        files.push(self.page("index", &["player.js"], &player));
        let empty = html! { div id="course" {} };
        files.extend(self.pages.iter().map(|name| self.page(name, &["content.js", "course.js"], &empty)));
        files
    }

    fn page(&self, name: &str, scripts: &[&str], body: &Html) -> (String, String) {
        let root = "../".repeat(name.matches('/').count());
        // The query keeps a browser from using the cached file of an earlier build.
        let asset = |file: &str| format!("{root}{file}?{}", self.build);
        let engine = match self.engine {
            EngineLocation::Server(_) => "; connect-src 'self'",
            _ => " 'wasm-unsafe-eval'; worker-src blob:",
        };
        let policy = format!(
            "default-src 'none'; script-src 'self'{engine}; style-src 'self' 'unsafe-inline'; \
             img-src 'self' data:; frame-src 'self'"
        );
        let page = html! {
            (DOCTYPE)
            html lang="en" data-page=(name) {
                head {
                    meta charset="utf-8";
                    meta name="viewport" content="width=device-width, initial-scale=1";
                    meta http-equiv="Content-Security-Policy" content=(policy);
                    title { "Squall" }
                    link rel="icon" href=(asset("icon.svg"));
                    @for file in ["page.css", "player.css", "course.css"] { link rel="stylesheet" href=(asset(file)); }
                    @for file in scripts { script defer src=(asset(file)) {} }
                }
                body {
                    nav id="c-bar" aria-label="Course" {
                        b { img src=(asset("icon.svg")) alt=""; span { "Squall" } }
                        @for (section, label) in SECTIONS {
                            @let current = name.starts_with(section).then_some("page");
                            a href={ (root) (section) ".html" } aria-current=[current] { (label) }
                        }
                        @if name == "index" {
                            a id="c-invitation" href="lessons.html" { "New to distributed systems? Start here →" }
                        }
                    }
                    noscript { p { "The course needs JavaScript." } }
                    (body)
                }
            }
        };
        (format!("{name}.html"), page.into_string())
    }
}
