//! A workspace below `target/`: a copy of the core, in which defects are planted, its twin for loom, and the programs that
//! search the scopes, compiled from the files of `checks/`. Their common dependencies are compiled once for all
//! defects.

use std::{
    collections::BTreeMap,
    fs, io,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

/// Its folder, below the root.
const FOLDER: &str = "target/quorate/kills";

/// The profiles of the two packages that each defect changes.
const PARTS: &str = "quorate-core = { codegen-units = 256 }\nquorate-kills = { codegen-units = 256, debug-assertions = false }\n";

/// The workspace, locked by one process at a time.
pub(super) struct Workspace {
    root: PathBuf,
    folder: PathBuf,
    /// The files in which a defect is currently planted.
    planted: Vec<String>,
    /// Where cargo builds. Published crates are there already, if the project was built.
    target: PathBuf,
    _lock: fs::File,
}

impl Workspace {
    /// Creates the workspace, with the unmodified core. Waits while another process uses it.
    pub(super) fn open(root: &Path) -> io::Result<Workspace> {
        let folder = root.join(FOLDER);
        fs::create_dir_all(&folder)?;
        let lock = fs::File::create(folder.join("lock"))?;
        lock.lock()?;
        let manifest = fs::read_to_string(root.join("Cargo.toml"))?;
        write(&folder.join("Cargo.toml"), &members(&manifest, root))?;
        let manifest = fs::read_to_string(root.join("checks/kills/Cargo.toml"))?;
        write(&folder.join("kills/Cargo.toml"), &elsewhere(&manifest, &root.join("checks/kills")))?;
        let manifest = fs::read_to_string(root.join("checks/kills/threads/Cargo.toml"))?;
        write(&folder.join("threads/Cargo.toml"), &elsewhere(&manifest, &root.join("checks/kills/threads")))?;
        let manifest = fs::read_to_string(root.join("checks/loom/Cargo.toml"))?;
        write(&folder.join("loom/Cargo.toml"), &manifest.replace("../../impl/core/", "../core/"))?;
        if !folder.join("Cargo.lock").exists()
            || is_newer(&root.join("Cargo.lock"), &folder.join("Cargo.lock"))
        {
            fs::copy(root.join("Cargo.lock"), folder.join("Cargo.lock"))?;
        }
        let target = root.join(std::env::var_os("CARGO_TARGET_DIR").unwrap_or_else(|| "target".into()));
        let (root, planted) = (root.to_owned(), Vec::new());
        let mut workspace = Workspace { root, folder, planted, target, _lock: lock };
        workspace.copy_core()?;
        Ok(workspace)
    }

    /// Copies the core's manifest and sources, which removes defects planted by an earlier run.
    fn copy_core(&mut self) -> io::Result<()> {
        let (from, to) = (self.root.join("impl/core"), self.folder.join("core"));
        write(&to.join("Cargo.toml"), &fs::read_to_string(from.join("Cargo.toml"))?)?;
        for entry in walkdir::WalkDir::new(to.join("src")).into_iter().filter_map(Result::ok) {
            let inside = entry.path().strip_prefix(&to).unwrap_or(entry.path());
            if entry.file_type().is_file() && !from.join(inside).exists() {
                fs::remove_file(entry.path())?;
            }
        }
        for entry in walkdir::WalkDir::new(from.join("src")) {
            let entry = entry?;
            let inside = entry.path().strip_prefix(&from).unwrap_or(entry.path());
            if entry.file_type().is_file() {
                write(&to.join(inside), &fs::read_to_string(entry.path())?)?;
            }
        }
        Ok(())
    }

    /// Plants these files, by path below the root, and restores those planted before.
    pub(super) fn plant(&mut self, files: &BTreeMap<String, String>) -> io::Result<()> {
        for file in self.planted.drain(..).filter(|file| !files.contains_key(file)) {
            write(&self.folder.join(inside(&file)), &fs::read_to_string(self.root.join(&file))?)?;
        }
        for (file, text) in files {
            self.planted.push(file.clone());
            write(&self.folder.join(inside(file)), text)?;
        }
        Ok(())
    }

    /// Compiles one of the programs.
    ///
    /// # Errors
    /// The output of the compiler.
    pub(super) fn build(&self, program: &str) -> Result<(), String> {
        let package = if program == "threads" { "quorate-kills-threads" } else { "quorate-kills" };
        let output = Command::new("cargo")
            .args(["build", "--quiet", "--message-format", "short", "-p", package, "--bin"])
            .arg(format!("kill-{program}"))
            .current_dir(&self.folder)
            .env("CARGO_TARGET_DIR", &self.target)
            // From one defect to the next, only a few functions change.
            .env("CARGO_INCREMENTAL", "1")
            .env("CARGO_TERM_COLOR", "never")
            .stdin(Stdio::null())
            .output()
            .map_err(|error| format!("cargo: {error}"))?;
        if output.status.success() {
            return Ok(());
        }
        Err(String::from_utf8_lossy(&output.stderr).into_owned())
    }

    /// Searches a scope with the program that was built last, and returns its line of JSON.
    ///
    /// # Errors
    /// Its output, if that is not such a line.
    pub(super) fn search(&self, program: &str, arguments: &[&str]) -> Result<serde_json::Value, String> {
        let path = self.target.join("debug").join(format!("kill-{program}"));
        let output = Command::new(&path)
            .args(arguments)
            .env("RUST_BACKTRACE", "0")
            .stdin(Stdio::null())
            .output()
            .map_err(|error| format!("{}: {error}", path.display()))?;
        let (text, said) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
        if arguments.contains(&"--trace") {
            super::say(said.trim_end());
        }
        serde_json::from_str(text.trim()).map_err(|_| format!("{text}{said}"))
    }
}

/// The path of a core file in this workspace.
fn inside(file: &str) -> String {
    file.replacen("impl/core/", "core/", 1)
}

/// Writes a file if its text differs, because cargo compiles every file that is newer than the last build.
fn write(path: &Path, text: &str) -> io::Result<()> {
    if fs::read_to_string(path).is_ok_and(|old| old == text) {
        return Ok(());
    }
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    fs::write(path, text)
}

fn is_newer(one: &Path, other: &Path) -> bool {
    let time = |path: &Path| fs::metadata(path).and_then(|data| data.modified()).ok();
    time(one) > time(other)
}

/// The manifest of this workspace: its members, and the other packages at their original paths.
fn members(manifest: &str, root: &Path) -> String {
    let (before, rest) = manifest.split_once("members = [").unwrap_or((manifest, "]"));
    let after = rest.split_once(']').map_or("", |(_, after)| after);
    let text = format!("{before}members = [\"core\", \"kills\", \"loom\", \"threads\"]{after}");
    // Our packages are compiled in many small parts here, so that a defect compiles few functions again.
    let text = text.replace("[profile.dev.package]\n", &format!("[profile.dev.package]\n{PARTS}"));
    let text = elsewhere(&text, root).replace(&format!("{}/checks/loom\"", root.display()), "loom\"");
    text.replace(&format!("{}/impl/core\"", root.display()), "core\"")
}

/// A manifest whose relative paths are resolved from `folder`.
fn elsewhere(manifest: &str, folder: &Path) -> String {
    manifest.replace("path = \"", &format!("path = \"{}/", folder.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_workspace_has_its_own_core_and_every_other_package_where_it_is() {
        let manifest = "[workspace]\nmembers = [\n  \"a\",\n  \"impl/core\",\n]\n\n[workspace.dependencies]\n\
                        a = { path = \"a\" }\nquorate-core = { path = \"impl/core\" }\n";
        let text = members(manifest, Path::new("/r"));
        assert!(text.contains("members = [\"core\", \"kills\", \"loom\", \"threads\"]\n"), "{text}");
        assert!(text.contains("a = { path = \"/r/a\" }\nquorate-core = { path = \"core\" }\n"), "{text}");
    }
}
