//! Generates the book's pages from the library and the catalog, and checks their links.

pub mod contents;
pub mod fault_origins;
pub mod fields;
pub mod links;
pub mod page;
pub mod site;
pub mod vocabulary;
