//! A small workspace in a temporary directory, in which a test plants a defect.

use std::fs;
use std::path::{Path, PathBuf};

pub(crate) struct Fixture {
    pub root: PathBuf,
    members: Vec<String>,
    _directory: tempfile::TempDir,
}

/// The root of this repository.
pub(crate) fn repository() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap()
}

/// Asserts that `result` is an error whose message contains `expected`.
#[track_caller]
pub(crate) fn assert_fails<T>(result: anyhow::Result<T>, expected: &str) {
    let Err(error) = result else { panic!("expected an error with {expected:?}, got success") };
    assert!(format!("{error:#}").contains(expected), "expected an error with {expected:?}, got:\n{error:#}");
}

/// Runs a git command in `directory`. It must succeed.
pub(crate) fn git(directory: &Path, arguments: &[&str]) {
    let mut git = crate::tree::git(directory);
    for setting in ["user.name=test", "user.email=test@example.invalid", "commit.gpgsign=false"] {
        git.args(["-c", setting]);
    }
    let output = git.args(arguments).output().unwrap();
    assert!(output.status.success(), "{output:?}");
}

impl Fixture {
    /// A workspace without packages.
    pub(crate) fn new() -> Fixture {
        let directory = tempfile::tempdir().unwrap();
        let root = directory.path().join("a checkout");
        let fixture = Fixture { root, members: Vec::new(), _directory: directory };
        fixture.manifest("");
        fixture
    }

    pub(crate) fn write(&self, path: &str, text: &str) -> &Fixture {
        let path = self.root.join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
        self
    }

    pub(crate) fn read(&self, path: &str) -> String {
        fs::read_to_string(self.root.join(path)).unwrap()
    }

    /// Writes the root manifest: the members so far, followed by `rest`.
    pub(crate) fn manifest(&self, rest: &str) -> &Fixture {
        self.write(
            "Cargo.toml",
            &format!("[workspace]\nresolver = '3'\nmembers = {:?}\n{rest}", self.members),
        )
    }

    /// Adds or replaces a library. `rest` is appended to its manifest, with `ROOT` replaced by the path to
    /// the workspace root.
    pub(crate) fn package(&mut self, directory: &str, name: &str, rest: &str) -> &mut Fixture {
        let rest = rest.replace("ROOT/", &"../".repeat(directory.split('/').count()));
        let manifest = format!("[package]\nname = '{name}'\nversion = '0.1.0'\nedition = '2024'\n{rest}\n");
        self.write(&format!("{directory}/Cargo.toml"), &manifest)
            .write(&format!("{directory}/src/lib.rs"), "");
        self.members.push(directory.to_owned());
        self.manifest("");
        drop(fs::remove_file(self.root.join("Cargo.lock")));
        self
    }
}
