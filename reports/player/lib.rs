//! The player's static assets: HTML, CSS, JavaScript modules and the compiled engine. The `reports` crate combines them
//! with a run.
//! This crate is internal, and has no stable API.

/// The HTML of the player.
pub const FRAME: &str = include_str!("player.html");

/// The player's style sheet.
pub const STYLE: &str = include_str!("dist/player.css");

/// The script of the course's pages.
pub const COURSE_SCRIPT: &str = include_str!("dist/course.js");

/// The style sheet of the course's pages.
pub const COURSE_STYLE: &str = include_str!("dist/course.css");

/// The WebAssembly engine: its build ID, a newline, then the xz-compressed module in base64. `None` unless
/// `cargo xtask engine` has been run.
pub const ENGINE: Option<&str> = include!(concat!(env!("OUT_DIR"), "/engine.rs"));

/// JavaScript modules as (name, source), in dependency order. `npm run bundle` joins the sources into one.
pub const MODULES: &[(&str, &str)] = &[("player", include_str!("dist/player.js"))];
