//! The tests of the workspace. Cargo builds them, and they run here, two programs at a time: cargo itself runs one after the
//! other, although many end with one long test that keeps a single thread busy.

use super::{
    output,
    step::{Done, Gate, SHOWN, log_path},
};
use cargo_metadata::{Message, MetadataCommand, Target, TargetKind, camino::Utf8Path};
use std::{
    fs,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    sync::Mutex,
    thread,
    time::Instant,
};

const NAME: &str = "test";

/// A program with tests.
struct Program {
    /// The program, or cargo for the tests in documentation.
    path: PathBuf,
    arguments: Vec<String>,
    folder: PathBuf,
    /// The command that runs it alone.
    again: String,
}

/// The output of a program, and whether it passed.
struct Ran {
    is_ok: bool,
    text: String,
    again: String,
}

/// Builds and runs all tests except those with these names. `None` if they are not selected.
pub(super) fn run(gate: &Gate<'_>, skipped: &[&str]) -> Option<Done> {
    if !gate.wants(NAME) {
        return None;
    }
    let clock = Instant::now();
    let mut done = Done::new(NAME);
    match programs(gate.root, skipped) {
        Ok(programs) => judge(gate.root, side_by_side(programs), &mut done),
        Err(text) => {
            done.complaints = output::complaints(&text, SHOWN);
            done.reproduce = vec!["cargo test --workspace --locked --no-run".into()];
        }
    }
    done.seconds = clock.elapsed().as_secs_f64();
    Some(done)
}

/// Builds the tests.
///
/// # Errors
/// The output of cargo, if it fails.
fn programs(root: &Path, skipped: &[&str]) -> Result<Vec<Program>, String> {
    let cargo = || {
        let mut cargo = Command::new("cargo");
        cargo.current_dir(root).env("CARGO_TERM_COLOR", "never").stdin(Stdio::null());
        cargo.args(["test", "--workspace", "--locked"]);
        cargo
    };
    let built = cargo().args(["--no-run", "--message-format", "json-render-diagnostics"]).output();
    let built = built.map_err(|error| format!("cargo: {error}"))?;
    if !built.status.success() {
        return Err(String::from_utf8_lossy(&built.stderr).into_owned());
    }
    let arguments: Vec<String> =
        skipped.iter().flat_map(|name| ["--skip".to_owned(), (*name).to_owned()]).collect();
    let examples = documented(root).map_err(|error| error.to_string())?;
    let again = examples.join(" ");
    let mut programs = vec![Program {
        path: "cargo".into(),
        arguments: examples.into_iter().chain(["--no-fail-fast".to_owned()]).collect(),
        folder: root.to_owned(),
        again: format!("cargo {again}"),
    }];
    for message in Message::parse_stream(&built.stdout[..]) {
        let Ok(Message::CompilerArtifact(artifact)) = message else { continue };
        let Some(path) = artifact.executable.filter(|_| artifact.profile.test) else { continue };
        let folder = artifact.manifest_path.parent().unwrap_or(Utf8Path::new(""));
        let (name, kind) = (&artifact.target.name, artifact.target.kind.first());
        let which = match kind {
            Some(TargetKind::Test) => format!("--test {name}"),
            Some(TargetKind::Example) => format!("--example {name}"),
            Some(TargetKind::Bin) => format!("--bin {name}"),
            _ => "--lib".to_owned(),
        };
        let manifest = artifact.manifest_path.strip_prefix(root).unwrap_or(&artifact.manifest_path);
        programs.push(Program {
            path: path.into(),
            arguments: arguments.clone(),
            folder: folder.into(),
            again: format!("cargo test --manifest-path {manifest} {which}"),
        });
    }
    // Those of the checks take longest.
    programs.sort_by_key(|program| !program.folder.ends_with("checks"));
    Ok(programs)
}

/// The command that runs the examples in documentation. Cargo runs those of every package that it is given, although a
/// manifest may say that its package has none. That is wanted, except of a library that has the files of another package.
fn documented(root: &Path) -> cargo_metadata::Result<Vec<String>> {
    let packages = MetadataCommand::new().current_dir(root).no_deps().exec()?.packages;
    let is_borrowed = |target: &Target| target.is_lib() && target.src_path.iter().any(|part| part == "..");
    let without = packages
        .iter()
        .filter(|package| package.targets.iter().any(is_borrowed))
        .flat_map(|package| ["--exclude".to_owned(), package.name.to_string()]);
    Ok(["test", "--workspace", "--locked", "--doc"].map(str::to_owned).into_iter().chain(without).collect())
}

/// Runs the programs, two at a time, and returns the results as they come.
fn side_by_side(programs: Vec<Program>) -> Vec<Ran> {
    let (waiting, results) = (Mutex::new(programs.into_iter()), Mutex::new(Vec::new()));
    let next = || waiting.lock().ok()?.next();
    let work = || {
        while let Some(program) = next() {
            let ran = program.run();
            if let Ok(mut results) = results.lock() {
                results.push(ran);
            }
        }
    };
    thread::scope(|scope| {
        scope.spawn(work);
        scope.spawn(work);
    });
    results.into_inner().unwrap_or_default()
}

impl Program {
    fn run(self) -> Ran {
        let ran = Command::new(&self.path)
            .args(&self.arguments)
            .current_dir(&self.folder)
            .env("CARGO_MANIFEST_DIR", &self.folder)
            .env("CARGO_TERM_COLOR", "never")
            .env("NO_COLOR", "1")
            .stdin(Stdio::null())
            .output();
        let (is_ok, text) = match ran {
            Ok(ran) => {
                let text = [ran.stdout, ran.stderr].concat();
                (ran.status.success(), String::from_utf8_lossy(&text).into_owned())
            }
            Err(error) => (false, format!("error: {}: {error}\n", self.path.display())),
        };
        Ran { is_ok, text, again: self.again }
    }
}

fn judge(root: &Path, all: Vec<Ran>, done: &mut Done) {
    done.ok = all.iter().all(|ran| ran.is_ok);
    let mut log = String::new();
    for ran in all {
        let (passed, failed) = output::count_tests(&ran.text);
        (done.passed, done.failed) = (done.passed + passed, done.failed + failed);
        log += &format!("$ {}\n{}\n", ran.again, ran.text);
        if !ran.is_ok {
            done.complaints.extend(output::complaints(&ran.text, SHOWN));
            done.reproduce.push(ran.again);
        }
    }
    let path = log_path(NAME);
    let written = fs::create_dir_all(root.join(&path).with_file_name(""))
        .and_then(|()| fs::write(root.join(&path), log));
    if !done.ok {
        done.complaints.push(match written {
            Ok(()) => format!("(all of it: {path})"),
            Err(error) => format!("{path}: {error}"),
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn program(path: &str, argument: &str) -> Program {
        let arguments = vec![argument.to_owned()];
        Program { path: path.into(), arguments, folder: ".".into(), again: format!("{path} {argument}") }
    }

    #[test]
    fn all_tests_of_a_workspace_are_built_and_run_except_those_left_out() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let write = |name: &str, text: &str| {
            let path = folder.path().join(name);
            fs::create_dir_all(path.parent().expect("a folder")).expect("it can be made");
            fs::write(path, text).expect("it can be written");
        };
        write(
            "Cargo.toml",
            "[workspace]\nmembers = [\"twin\"]\n\n[package]\nname = \"small\"\nversion = \"0.0.0\"\nedition = \"2024\"\n",
        );
        // The same source under another name: its examples would not compile.
        write(
            "twin/Cargo.toml",
            "[package]\nname = \"twin\"\nversion = \"0.0.0\"\nedition = \"2024\"\n\n\
             [lib]\npath = \"../src/lib.rs\"\ntest = false\ndoctest = false\n",
        );
        write(
            "Cargo.lock",
            "version = 4\n\n[[package]]\nname = \"small\"\nversion = \"0.0.0\"\n\n[[package]]\nname = \"twin\"\nversion = \"0.0.0\"\n",
        );
        write(
            "src/lib.rs",
            "/// ```\n/// small::empty();\n/// ```\npub fn empty() {}\n#[test]\nfn inside() {}\n",
        );
        let beside = "#[test]\nfn in_its_folder() { assert!(std::path::Path::new(\"src/lib.rs\").exists()) }\n\
                      #[test]\nfn elsewhere() { panic!() }\n";
        write("tests/beside.rs", beside);
        let run = |skipped: &[&str]| {
            let mut done = Done::new(NAME);
            let programs = programs(folder.path(), skipped).expect("it compiles");
            judge(folder.path(), side_by_side(programs), &mut done);
            done
        };
        let done = run(&["elsewhere"]);
        assert!(done.ok, "{:?}", done.complaints);
        assert_eq!((done.passed, done.failed), (3, 0));
        let done = run(&[]);
        let again = "cargo test --manifest-path Cargo.toml --test beside";
        assert_eq!((done.ok, done.failed, done.reproduce), (false, 1, vec![again.to_owned()]));
    }

    #[test]
    fn one_program_that_fails_fails_the_step_and_says_how_to_repeat_it() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let mut done = Done::new(NAME);
        let good = || program("cargo", "--version");
        judge(folder.path(), side_by_side(vec![good(), good(), good()]), &mut done);
        assert!(done.ok && done.reproduce.is_empty() && done.complaints.is_empty());
        let all = vec![good(), program("cargo", "no-such-command"), good(), program("no-such-program", "x")];
        judge(folder.path(), side_by_side(all), &mut done);
        done.reproduce.sort();
        assert_eq!(
            (done.ok, done.reproduce),
            (false, vec!["cargo no-such-command".to_owned(), "no-such-program x".to_owned()])
        );
        assert!(done.complaints.iter().any(|line| line.contains("no-such-command")), "{:?}", done.complaints);
    }
}
