//! Tests of the book and the other Markdown files.

mod book;
mod markdown;
