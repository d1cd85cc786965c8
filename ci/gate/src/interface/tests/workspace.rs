//! A temporary workspace of small libraries, on which tests run the interface checker.

use crate::interface::{Action, Warnings, cargo, perform};
use crate::job::plain_command;
use cargo_metadata::MetadataCommand;
use clap::ValueEnum;
use std::fs;
use std::path::PathBuf;
use tempfile::TempDir;

/// The name of a module, its source in the release, and its source afterwards.
pub(crate) type Case = (&'static str, &'static str, &'static str);

pub(crate) const RECORD: &str = "ci/interface/released/upper.txt";

pub(crate) struct Workspace(TempDir);

impl Workspace {
    /// Creates a workspace with these libraries, each given as (name, source), and records their interface as
    /// released.
    pub(crate) fn released(libraries: &[(&str, &str)]) -> Workspace {
        let workspace = Workspace(TempDir::new().unwrap());
        workspace.write("Cargo.toml", "[workspace]\nresolver = '3'\nmembers = ['libraries/*']\n");
        workspace.write("ci/interface/released/exempt", "");
        libraries.iter().for_each(|(name, source)| workspace.library(name, source));
        workspace.run("update").unwrap();
        workspace
    }

    /// Creates a workspace that has changed since its release. Each group becomes a module of the library
    /// `upper`, with a submodule for each case.
    pub(crate) fn changed(groups: &[(&str, &[Case])], lower: (&str, &str)) -> Workspace {
        let upper = |source: fn(&Case) -> &str| -> String {
            let case = |case: &Case| format!("pub mod {} {{ {} }}\n", case.0, source(case));
            let group = |(name, cases): &(&str, &[Case])| {
                format!("pub mod {name} {{ {} }}", String::from_iter(cases.iter().map(case)))
            };
            groups.iter().map(group).collect()
        };
        let workspace = Workspace::released(&[("lower", lower.0), ("upper", &upper(|case| case.1))]);
        workspace.library("lower", lower.1);
        workspace.library("upper", &upper(|case| case.2));
        workspace
    }

    /// Writes a library. The library `upper` depends on the library `lower`, if there is one.
    pub(crate) fn library(&self, name: &str, source: &str) {
        let has_lower = name == "upper" && self.path("libraries/lower").exists();
        let dependencies = if has_lower { "lower.path = '../lower'" } else { "" };
        let manifest =
            format!("[package]\nname = '{name}'\nedition = '2024'\n[dependencies]\n{dependencies}\n");
        self.write(&format!("libraries/{name}/Cargo.toml"), &manifest);
        self.write(&format!("libraries/{name}/src/lib.rs"), source);
    }

    pub(crate) fn path(&self, file: &str) -> PathBuf {
        self.0.path().join(file)
    }

    pub(crate) fn read(&self, file: &str) -> String {
        fs::read_to_string(self.path(file)).unwrap()
    }

    pub(crate) fn write(&self, file: &str, contents: &str) {
        let file = self.path(file);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, contents).unwrap();
    }

    /// The checker's summary if it succeeds, and its error message if it fails.
    pub(crate) fn run(&self, action: &str) -> Result<String, String> {
        let metadata = MetadataCommand::new()
            .current_dir(self.0.path())
            .env("CARGO_TARGET_DIR", self.path("target"))
            .no_deps()
            .exec()
            .unwrap();
        let record = metadata.workspace_root.join("ci/interface/released").into_std_path_buf();
        perform(Action::from_str(action, false)?, plain_command(cargo()), &metadata, &record, Warnings::Allow)
            .map_err(|error| format!("error: {error:#}\n"))
    }

    pub(crate) fn git(&self, arguments: &[&str]) {
        crate::fixture::git(self.0.path(), arguments);
    }
}
