//! Logs and traces that earlier releases wrote, given to today's code. `data/README.md` describes the files.
//!
//! If a test here fails, change the code and never the data.

mod lock;
mod records;
mod specimen;
mod store;
mod traces;

use std::path::{Path, PathBuf};

fn data(file: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("stored/data").join(file)
}
