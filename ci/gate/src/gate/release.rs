//! The release whose programs and clusters must upgrade to this tree.

use crate::job::Job;
use anyhow::{Context, Result};

/// Version 0.1.17.
pub(super) const COMMIT: &str = "b4539b540673c7a644b348f55cd5f967a5e0ac92";

/// Writes the files of `commit` into `directory`, which is relative to the root. Other files there are deleted.
pub(super) fn unpack(job: &mut Job<'_>, commit: &str, directory: &str) -> Result<()> {
    // Without `-m` the files would keep their old times, and cargo could reuse the build of another commit.
    job.run(&format!(
        "rm -rf {directory} && mkdir -p {directory} && git archive {commit} | tar -xm -C {directory}"
    ))
    .context("this step needs a clone with the full history")?;
    Ok(())
}
