//! Tests with unusual and invalid input.

mod dropped;
mod extreme_settings;
mod notations;
mod odd_values;
mod saved_files;
mod typos;
mod valid_files;
