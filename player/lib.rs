//! The player's static assets: HTML, CSS, JavaScript modules and the compiled engine. The `reports` crate combines them
//! with a run.

/// The HTML of the player.
pub const FRAME: &str = include_str!("player.html");

/// The player's style sheet.
pub const STYLE: &str = include_str!("player.css");

/// The WebAssembly engine: its build ID, a newline, then the LZMA-compressed module in base64. `None` unless
/// `cargo xtask engine` has been run.
pub const ENGINE: Option<&str> = include!(concat!(env!("OUT_DIR"), "/engine.rs"));

/// JavaScript modules as (name, source), in dependency order.
pub const MODULES: &[(&str, &str)] = &[
    ("kinds", include_str!("src/kinds.js")),
    ("time", include_str!("src/time.js")),
    ("words", include_str!("src/words.js")),
    ("unpack", include_str!("src/unpack.js")),
    ("lzma", include_str!("src/lzma.js")),
    ("engine", include_str!("src/engine.js")),
    ("copy", include_str!("src/copy.js")),
    ("commands", include_str!("src/commands.js")),
    ("about", include_str!("src/about.js")),
    ("world", include_str!("src/world.js")),
    ("live", include_str!("src/live.js")),
    ("editor", include_str!("src/editor.js")),
    ("flights", include_str!("src/flights.js")),
    ("changes", include_str!("src/changes.js")),
    ("touch", include_str!("src/touch.js")),
    ("run", include_str!("src/run.js")),
    ("mentions", include_str!("src/mentions.js")),
    ("causes", include_str!("src/causes.js")),
    ("beats", include_str!("src/beats.js")),
    ("colors", include_str!("src/colors.js")),
    ("sheet", include_str!("src/sheet.js")),
    ("layout", include_str!("src/layout.js")),
    ("tints", include_str!("src/tints.js")),
    ("walls", include_str!("src/walls.js")),
    ("ring", include_str!("src/ring.js")),
    ("spacetime", include_str!("src/spacetime.js")),
    ("timeline", include_str!("src/timeline.js")),
    ("logs", include_str!("src/logs.js")),
    ("states", include_str!("src/states.js")),
    ("details", include_str!("src/details.js")),
    ("cursor", include_str!("src/cursor.js")),
    ("address", include_str!("src/address.js")),
    ("controls", include_str!("src/controls.js")),
    ("main", include_str!("src/main.js")),
];
