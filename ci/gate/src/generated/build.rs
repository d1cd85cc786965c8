//! Compiles mutants and the core's tests, in a copy of the workspace that has its own target directory.

use super::DIRECTORY;
use super::source::{Batch, CORE, Mutant, instrument};
use crate::job::print;
use crate::tree::{self, Files};
use anyhow::{Context, Result, ensure};
use cargo_metadata::diagnostic::{Diagnostic, DiagnosticLevel, DiagnosticSpan};
use cargo_metadata::{Artifact, Message};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The packages whose tests judge the mutants.
const PACKAGES: [&str; 3] = ["quorate-core", "quorate-core-tests", "quorate-filter"];

/// A test program.
#[derive(Clone)]
pub(super) struct Program {
    /// The name of the cargo target.
    pub name: String,
    pub path: PathBuf,
    /// The directory of its package.
    pub package: PathBuf,
    /// The argument that makes cargo build it.
    selector: String,
}

pub(super) struct Workspace<'a> {
    root: PathBuf,
    files: &'a Files,
}

/// The result of a cargo command.
#[derive(Default)]
struct Built {
    tests: Vec<Artifact>,
    errors: Vec<Diagnostic>,
}

impl Built {
    fn error_text(&self) -> String {
        self.errors.iter().filter_map(|error| error.rendered.as_deref()).collect()
    }
}

impl<'a> Workspace<'a> {
    pub(super) fn new(root: &Path, files: &'a Files) -> Result<Self> {
        let workspace = Workspace { root: root.join(DIRECTORY).join("workspace"), files };
        for (path, text) in files.iter().filter(|(path, _)| !path.starts_with(CORE)) {
            workspace.write(path, text)?;
        }
        for deleted in tree::read(&workspace.root)?.keys().filter(|path| !files.contains_key(*path)) {
            fs::remove_file(workspace.root.join(deleted))?;
        }
        Ok(workspace)
    }

    /// Leaves an unchanged file alone, because a new modification time would make cargo compile it again.
    fn write(&self, path: &str, text: &str) -> Result<()> {
        let path = self.root.join(path);
        if !fs::read_to_string(&path).is_ok_and(|old| old == text) {
            path.parent().map_or(Ok(()), fs::create_dir_all)?;
            fs::write(path, text)?;
        }
        Ok(())
    }

    fn compile_core(&self, batch: &Batch<'_>, alone: Option<usize>) -> Result<Built> {
        for (path, text) in self.files.iter().filter(|(path, _)| path.starts_with(CORE)) {
            self.write(path, &instrument(path, text, batch, alone).0)?;
        }
        self.cargo(&["build", "--lib"])
    }

    /// Compiles the core with these mutants, and leaves out each one whose copy of a function has an error.
    pub(super) fn compile_together<'m>(&self, mutants: &'m [Mutant]) -> Result<Batch<'m>> {
        print(&format!("building {} mutants in {DIRECTORY}", mutants.len()));
        let mut batch: Batch<'_> = mutants.iter().enumerate().collect();
        loop {
            let built = self.compile_core(&batch, None)?;
            if built.errors.is_empty() {
                return Ok(batch);
            }
            let spans = built.errors.iter().flat_map(|error| &error.spans).filter(|span| span.is_primary);
            let unviable: Vec<usize> = spans.filter_map(|span| self.owner(&batch, span)).collect();
            ensure!(
                !unviable.is_empty(),
                "the core has an error outside the mutants:\n{}",
                built.error_text()
            );
            batch.retain(|number, _| !unviable.contains(number));
        }
    }

    /// The mutant whose code contains a span, or calls the macro that does.
    fn owner(&self, batch: &Batch<'_>, span: &DiagnosticSpan) -> Option<usize> {
        if let Some(expansion) = &span.expansion {
            return self.owner(batch, &expansion.span);
        }
        let (_, owners) = instrument(&span.file_name, self.files.get(&span.file_name)?, batch, None);
        owners
            .into_iter()
            .find(|(_, bytes)| bytes.contains(&(span.byte_start as usize)))
            .map(|(number, _)| number)
    }

    /// Compiles the core with a mutant that has no switch. Returns whether it compiles.
    pub(super) fn compile_alone(&self, batch: &Batch<'_>, number: usize) -> Result<bool> {
        Ok(self.compile_core(batch, Some(number))?.errors.is_empty())
    }

    /// Builds all test programs, and returns copies that later builds do not overwrite.
    pub(super) fn programs(&self) -> Result<Vec<Program>> {
        let built = self.cargo(&["test", "--no-run", "--lib", "--test=*"])?;
        ensure!(built.errors.is_empty(), "the tests do not compile:\n{}", built.error_text());
        let program = |Artifact { executable, manifest_path, target, .. }| {
            let original = executable.context("a test has no program")?;
            let path = original.with_extension("switched").into();
            fs::copy(original, &path)?;
            let selector =
                if target.is_test() { format!("--test={}", target.name) } else { "--lib".to_owned() };
            Ok(Program {
                name: target.name,
                path,
                package: manifest_path.with_file_name("").into(),
                selector,
            })
        };
        built.tests.into_iter().map(program).collect()
    }

    /// Builds a test program against the core as it was compiled last; `None` if that fails.
    pub(super) fn rebuild(&self, program: &Program) -> Result<Option<PathBuf>> {
        let mut tests = self.cargo(&["test", "--no-run", &program.selector])?.tests.into_iter();
        Ok(tests
            .find(|test| test.target.name == program.name)
            .and_then(|test| test.executable)
            .map(PathBuf::from))
    }

    /// Runs cargo. A failure without a compiler's error at some line, such as a full disk, must not count as unviable.
    fn cargo(&self, arguments: &[&str]) -> Result<Built> {
        let mut cargo = Command::new("cargo");
        cargo.args(arguments).args(["--message-format=json", "--target-dir=target"]).current_dir(&self.root);
        for package in PACKAGES {
            let settings = ["incremental=true", "codegen-units=256"];
            cargo.args(["--package", package]);
            cargo.args(settings.map(|setting| format!("--config=profile.dev.package.{package}.{setting}")));
        }
        let (output, mut built) = (cargo.output().context("cannot run cargo")?, Built::default());
        for message in Message::parse_stream(&output.stdout[..]) {
            match message? {
                Message::CompilerArtifact(artifact) if artifact.profile.test => built.tests.push(artifact),
                Message::CompilerMessage(it) if it.message.level == DiagnosticLevel::Error => {
                    built.errors.push(it.message)
                }
                _ => {}
            }
        }
        let is_explained =
            output.status.success() || built.errors.iter().any(|error| !error.spans.is_empty());
        ensure!(
            is_explained,
            "cargo failed:\n{}{}",
            built.error_text(),
            String::from_utf8_lossy(&output.stderr)
        );
        Ok(built)
    }
}
