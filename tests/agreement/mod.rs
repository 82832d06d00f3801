//! The law that the command line and Rust agree on a run. `python/tests/test_agreement.py` extends it to Python.

mod library;
mod runs;
