//! Tests with unusual and invalid input.

mod extreme_settings;
mod odd_values;
mod saved_files;
mod typos;
mod valid_files;
