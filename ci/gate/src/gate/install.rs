//! Packages the workspace, installs the programs `quorate` and `quorated` as a user would, and tries them in an empty directory.
//! Other parts of the step do without our lock file: they install `quorated` again, and follow the [`guides`].
//!
//! Cargo builds a package against the others through a temporary registry in the target directory, and unpacks each version
//! from there only once. Every `cargo package` therefore gets a new target directory, or it would see stale source.

mod guides;
mod page;

use crate::job::{Job, Protocol, quote};
use crate::tree;
use anyhow::{Context, Result};
use cargo_metadata::Package;
use guides::GUIDES;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

/// A package with a program that users install.
pub(super) struct Program {
    pub package: &'static str,
    pub directory: &'static str,
}

pub(super) const PROGRAMS: [Program; 2] = [
    Program { package: "quorate-checks", directory: "checks" },
    Program { package: "quorate-server", directory: "impl/server" },
];

/// What the installed `quorate` checks: a refinement by shipped code, and a defect, whose trace the explorer then serves.
const CHECKS: [&str; 2] = ["paxos --scope short-duel", "naive-n1 --quick"];

/// `quorate-tla` is a workspace of its own, so the temporary registry cannot give it the harness. This also installs its
/// program from the package, and runs that.
const PACKAGE_TLA: &str = r#"cd checks/tla && harness="patch.crates-io.quorate.path='$PWD/../harness'" \
    && rm -rf target/package && cargo package --locked --allow-dirty --no-metadata --config "$harness" \
    && cargo install --debug --force --root target/installed --target-dir target --config "$harness" \
        --path target/package/quorate-tla-*/ \
    && target/installed/bin/quorate-tla check tests/specs/Blocks.tla"#;

/// Builds each member that may be published from its package alone.
pub(super) fn package(job: &mut Job<'_>) -> Result<()> {
    let scratch = tempfile::tempdir()?;
    let command = package_command(&publishable(job.root)?, scratch.path())?;
    job.run(&format!("CARGO_PROFILE_DEV_OPT_LEVEL=0 CARGO_PROFILE_DEV_DEBUG=false {command}"))?;
    if tree::tla_metadata(job.root)?.is_some() {
        job.run(PACKAGE_TLA)?;
    }
    Ok(())
}

/// The members that may be published. The others are tests and tools, and some of them compile files of their neighbours.
fn publishable(root: &Path) -> Result<Vec<Package>> {
    let metadata = tree::metadata(root)?;
    let mut packages = metadata.workspace_packages();
    packages.retain(|package| package.publish.as_ref().is_none_or(|registries| !registries.is_empty()));
    Ok(packages.into_iter().cloned().collect())
}

fn package_command(packages: &[Package], target: &Path) -> Result<String> {
    let selection: Vec<String> = packages.iter().map(|package| format!("-p {}", package.name)).collect();
    Ok(format!(
        "cargo package --locked --allow-dirty --no-metadata --target-dir {} {}",
        quote(target)?,
        selection.join(" ")
    ))
}

/// The parts of the step: the sources from which the programs are installed, and `guides/NAME` for each guide.
pub(super) fn sources(_: &mut Job<'_>) -> Result<Vec<String>> {
    let guides = GUIDES.iter().map(|guide| format!("guides/{}", guide.name));
    Ok(["git", "packages", "unlocked"].map(String::from).into_iter().chain(guides).collect())
}

pub(super) fn install(job: &mut Job<'_>, part: &str) -> Result<()> {
    match part {
        "git" => install_from_git(job),
        "packages" => install_from_packages(job),
        "unlocked" => install_unlocked_server(job),
        _ => {
            let guide = GUIDES.iter().find(|guide| part.strip_prefix("guides/") == Some(guide.name));
            guide.with_context(|| format!("the step has no part {part}"))?.follow(job)
        }
    }
}

fn git_url(root: &Path) -> String {
    format!("file://{}", root.display().to_string().replace(' ', "%20"))
}

/// The command `cargo` for builds without our lock file. They are unoptimised, and share a target directory.
/// `RUSTFLAGS` would override the flags that a guide sets.
fn unlocked_cargo(root: &Path) -> Result<String> {
    Ok(format!(
        "env -u RUSTFLAGS CARGO_INCREMENTAL=0 CARGO_PROFILE_DEV_OPT_LEVEL=0 CARGO_PROFILE_DEV_DEBUG=false \
         CARGO_TARGET_DIR={} cargo",
        quote(root.join("target/quorate/unlocked"))?
    ))
}

/// Installs `quorated` and `quorate-tla` from the last commit, with the newest versions of their dependencies.
fn install_unlocked_server(job: &mut Job<'_>) -> Result<()> {
    let scratch = tempfile::tempdir()?;
    let prefix = quote(scratch.path())?;
    let cargo = unlocked_cargo(job.root)?;
    let url = quote(git_url(job.root))?;
    let commit = job.run("git rev-parse HEAD")?;

    // As in `install_from_git`, cargo would reuse the build of another commit.
    job.run(&format!("{cargo} clean --workspace --locked"))?;
    job.run(&format!(
        "cd {prefix} && {cargo} install --debug --root . --git {url} --rev {} quorate-server",
        commit.trim()
    ))?;
    if tree::tla_metadata(job.root)?.is_some() {
        let source = format!("--git {url} --rev {} quorate-tla", commit.trim());
        let specification = quote(job.root.join("checks/tla/tests/specs/Blocks.tla"))?;
        job.run(&format!("cd {prefix} && {cargo} install --debug --root . {source}"))?;
        job.run(&format!("cd {prefix} && bin/quorate-tla check {specification}"))?;
    }
    try_server(job, &format!("cd {prefix} && exec bin"))
}

/// Installs each program from the last commit, by a git URL.
fn install_from_git(job: &mut Job<'_>) -> Result<()> {
    let scratch = tempfile::tempdir()?;
    let url = quote(git_url(job.root))?;
    let commit = job.run("git rev-parse HEAD")?;
    let from_git = |package: &str| Ok(format!("--git {url} --rev {} {package}", commit.trim()));

    // Cargo assumes that the files of a git checkout never change, and would reuse the build of another commit.
    job.run("cargo clean --workspace --locked --target-dir target/quorate/install")?;
    install_and_try(job, from_git, &scratch.path().join("git"))
}

/// Installs each program from the packages of the working tree.
fn install_from_packages(job: &mut Job<'_>) -> Result<()> {
    let scratch = tempfile::tempdir()?;
    let unpacked = unpack(job, scratch.path())?;
    let config = quote(scratch.path().join("config.toml"))?;
    let from_packages = |package: &str| {
        let path =
            unpacked.get(package).with_context(|| format!("the workspace has no package {package}"))?;
        Ok(format!("--path {} --config {config}", quote(path)?))
    };
    install_and_try(job, from_packages, &scratch.path().join("packages"))
}

/// Packages the workspace and unpacks the packages into `scratch`. Writes a `config.toml` there that makes cargo use
/// them. Returns the directory of each package by its name.
fn unpack(job: &mut Job<'_>, scratch: &Path) -> Result<BTreeMap<String, PathBuf>> {
    let directory = quote(scratch)?;
    let packages = publishable(job.root)?;
    job.run(&format!("{} --no-verify", package_command(&packages, scratch)?))?;

    // Packaged files have a fixed old time. Without `-m`, cargo would take an earlier build of the program for up to date.
    job.run(&format!("cd {directory} && for file in package/*.crate; do tar -xzmf \"$file\"; done"))?;
    let (mut config, mut unpacked) = ("[patch.crates-io]\n".to_owned(), BTreeMap::new());
    for package in packages {
        let path = scratch.join(format!("{}-{}", package.name, package.version));
        config += &format!("{} = {{ path = {path:?} }}\n", package.name);
        unpacked.insert(package.name.to_string(), path);
    }
    // Packaging drops the build profiles. With those of the root manifest, both installations share their dependencies.
    let manifest = fs::read_to_string(job.root.join("Cargo.toml"))?;
    config += manifest.find("\n[profile.").map_or("", |start| &manifest[start..]);
    fs::write(scratch.join("config.toml"), config)?;
    Ok(unpacked)
}

/// Installs and runs the programs. `source` gives the arguments of `cargo install` for a package. All installations are
/// unoptimised and share a target directory: this step tests what the sources contain, and `check` runs the release build.
fn install_and_try(job: &mut Job<'_>, source: impl Fn(&str) -> Result<String>, prefix: &Path) -> Result<()> {
    fs::create_dir_all(prefix.join("empty"))?;
    let prefix = quote(prefix)?;
    for program in PROGRAMS {
        let source = source(program.package)?;
        // The optimisation level comes last, because `source` may name a file of settings that has another.
        job.run(&format!(
            "cargo install --locked --debug --root {prefix} --target-dir target/quorate/install {source} \
             --config profile.dev.opt-level=0"
        ))?;
    }
    let bin = format!("cd {prefix}/empty && exec ../bin");
    try_server(job, &bin)?;
    for selection in CHECKS {
        job.run(&format!("{bin}/quorate check {selection}"))?;
    }
    job.serve(&format!("{bin}/quorate explore --port 0"), Protocol::Http)
}

/// Probes both protocols of `quorated`. `bin` is the start of a command, up to the directory of the program.
fn try_server(job: &mut Job<'_>, bin: &str) -> Result<()> {
    for protocol in [Protocol::ZooKeeper, Protocol::Consul] {
        job.serve(&format!("{bin}/quorated --zk-addr 127.0.0.1:0 --http-addr 127.0.0.1:0"), protocol)?;
    }
    Ok(())
}

#[cfg(all(test, unix))]
mod tests {
    use super::{install, package};
    use crate::fixture::{Fixture, assert_fails};
    use crate::job::Job;

    /// A fake `quorate` program. Its `explore` command answers every request with the HTTP status that the
    /// test's library defines.
    const PROGRAM: &str = r#"
        use std::io::{BufRead, BufReader, Write};
        fn main() {
            assert!(cfg!(not(debug_assertions)), "the profile of the workspace is not applied");
            if std::env::args().nth(1).unwrap() == "explore" {
                let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
                println!("Open http://{}/", listener.local_addr().unwrap());
                for stream in listener.incoming() {
                    let stream = stream.unwrap();
                    BufReader::new(&stream).lines().find(|line| line.as_ref().unwrap().is_empty());
                    write!(&stream, "HTTP/1.1 {} \r\n\r\npage", quorate_library::STATUS).unwrap();
                }
            }
        }"#;

    /// A fake `quorated` program, which answers a four-letter word and returns one value over HTTP.
    const SERVER: &str = r#"
        use std::io::{Read, Write};
        fn main() {
            let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
            println!("listening zookeeper={0} http={0}", listener.local_addr().unwrap());
            for mut stream in listener.incoming().map(Result::unwrap) {
                let is_word = stream.read(&mut [0; 1024]).unwrap() == 4;
                let reply = if is_word { "imok" } else { "HTTP/1.1 200 \r\n\r\nstored" };
                stream.write_all(reply.as_bytes()).unwrap();
            }
        }"#;

    pub(super) const COMMIT: &str =
        "git -c user.name=test -c user.email=test@example.org -c commit.gpgsign=false commit -qam test";

    /// Creates a job that has a private cargo home and no network access.
    pub(super) fn job(fixture: &Fixture) -> Job<'_> {
        let mut job = Job::new(&fixture.root, "step");
        let (cargo, home) = (env!("CARGO"), fixture.root.join("target/home"));
        // Only a target directory that the step chooses inside the fixture applies.
        let unset =
            format!("case $CARGO_TARGET_DIR in {:?}/*) ;; *) unset CARGO_TARGET_DIR; esac", fixture.root);
        let script = format!("#!/bin/sh\n{unset}\nCARGO_HOME={home:?} exec {cargo:?} \"$@\"\n");
        fixture.write("target/bin/cargo", &script);
        job.run("chmod +x target/bin/cargo").unwrap();
        job.programs = Some(fixture.root.join("target/bin"));
        job
    }

    pub(super) fn committed_workspace() -> Fixture {
        let mut fixture = Fixture::new();
        let dependency = "[dependencies]\nquorate-library = { path = '../library', version = '0.1.0' }";
        fixture.package("library", "quorate-library", "").package("checks", "quorate-checks", dependency);
        fixture.package("server", "quorate-server", "").write("server/src/bin/quorated.rs", SERVER);
        fixture.manifest("[profile.dev]\ndebug-assertions = false\n").write(".gitignore", "target\n");
        fixture
            .write("library/src/lib.rs", "pub const STATUS: u16 = 200;")
            .write("checks/src/bin/quorate.rs", PROGRAM);
        job(&fixture)
            .run(&format!("cargo generate-lockfile && git init -q && git add . && {COMMIT}"))
            .unwrap();
        fixture
    }

    #[test]
    fn the_programs_are_installed_and_run_both_from_git_and_from_packages() {
        let fixture = committed_workspace();
        let mut both = job(&fixture);
        for source in ["git", "packages"] {
            install(&mut both, source).unwrap();
        }
        assert_eq!(fixture.read("target/quorate/gate/step.log").matches("Open http://127.0.0.1:").count(), 2);
        fixture.write("library/src/lib.rs", "pub const STATUS: u16 = 404;");
        both.run(COMMIT).unwrap();
        for source in ["git", "packages"] {
            assert_fails(
                install(&mut job(&fixture), source),
                "expected status 200 with a body, got \"HTTP/1.1 404",
            );
        }
        fixture.write("server/src/bin/quorated.rs", &SERVER.replace("imok", "busy"));
        assert_fails(install(&mut job(&fixture), "packages"), "expected \"imok\", got \"busy\"");
        fixture.write("server/src/bin/quorated.rs", &SERVER.replace("stored", "lost"));
        assert_fails(install(&mut job(&fixture), "packages"), "expected \"stored\", got \"lost\"");
    }

    #[test]
    fn the_server_is_also_installed_from_the_last_commit_without_the_lock_file() {
        let fixture = committed_workspace();
        let mut unlocked = job(&fixture);
        install(&mut unlocked, "unlocked").unwrap();
        fixture.write("server/src/bin/quorated.rs", &SERVER.replace("imok", "busy"));
        unlocked.run(COMMIT).unwrap();
        assert_fails(install(&mut unlocked, "unlocked"), "expected \"imok\", got \"busy\"");
    }

    #[test]
    fn a_file_included_from_outside_its_package_fails_unless_that_is_never_published() {
        let mut fixture = committed_workspace();
        fixture.package("tests", "quorate-tests", "publish = false");
        fixture.write("tests/src/lib.rs", "include!(\"../../library/src/lib.rs\");");
        job(&fixture).run("cargo generate-lockfile").unwrap();
        package(&mut job(&fixture)).unwrap();
        fixture
            .write("status", "200")
            .write("library/src/lib.rs", "pub const STATUS: u16 = include!(\"../../status\");");
        assert_fails(package(&mut job(&fixture)), "couldn't find file");
    }
}
