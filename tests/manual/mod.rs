//! Tests of the book and the other Markdown files.

mod book;
mod course;
mod markdown;
