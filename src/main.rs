//! The `squall` binary: the library's command line with the built-in models.

squall::main!();
