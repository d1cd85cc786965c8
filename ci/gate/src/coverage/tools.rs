//! Finds `llvm-cov` and `llvm-profdata`. The format of a profile changes with LLVM's major version, so theirs must
//! be the compiler's.

use crate::job::quote;
use anyhow::{Context, Result};
use std::path::{Path, PathBuf};
use std::process::Command;

/// The two programs, each as one word of a shell command.
pub(super) struct Tools {
    pub cov: String,
    pub profdata: String,
}

impl Tools {
    pub(super) fn find() -> Result<Tools> {
        let compiler = output("rustc", &["-vV"]).context("cannot run rustc")?;
        let major = major_version(&compiler).context("rustc -vV names no LLVM version")?;
        let libraries = output("rustc", &["--print", "target-libdir"]).context("cannot run rustc")?;
        let rustup = Path::new(libraries.trim()).with_file_name("bin");
        let find = |name: &str| {
            first_of_version([rustup.join(name), format!("{name}-{major}").into(), name.into()], major)
                .with_context(|| {
                    format!(
                        "expected {name} of LLVM {major}, which rustc uses, and found none: run \
                         `rustup component add llvm-tools`, or put the tools of LLVM {major} on the path"
                    )
                })
                .and_then(quote)
        };
        Ok(Tools { cov: find("llvm-cov")?, profdata: find("llvm-profdata")? })
    }
}

fn first_of_version(programs: [PathBuf; 3], major: u32) -> Option<PathBuf> {
    let version = |program: &PathBuf| major_version(&output(program, &["--version"])?);
    programs.into_iter().find(|program| version(program) == Some(major))
}

fn output(program: impl AsRef<Path>, arguments: &[&str]) -> Option<String> {
    String::from_utf8(Command::new(program.as_ref()).args(arguments).output().ok()?.stdout).ok()
}

/// The major version of LLVM in the output of `rustc -vV`, or of an LLVM program's `--version`.
pub(super) fn major_version(text: &str) -> Option<u32> {
    text.split_once("LLVM version")?.1.trim_start_matches([':', ' ']).split('.').next()?.parse().ok()
}
