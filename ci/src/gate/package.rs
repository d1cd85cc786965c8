//! Packs the libraries that others can depend on, and builds each from its package alone.

use super::step::{Done, Gate, Step};
use crate::tree::Tree;
use std::{
    fs,
    hash::{DefaultHasher, Hash, Hasher},
};

const NAME: &str = "package";

/// The folder below which the packages are built.
const FOLDER: &str = "target/quorate/package";

/// Runs the step for the libraries of this project.
pub(super) fn libraries(gate: &mut Gate<'_>) {
    let names = ["", "-core", "-filter", "-flat", "-machine", "-model", "-spec", "-tower", "-wire"];
    if gate.wants(NAME) {
        let done = packed(gate, &names.map(|name| format!(" -p quorate{name}")).concat());
        gate.record(done);
    }
}

/// Runs `cargo package` with these further arguments, in a target directory that is named after the present source.
///
/// Cargo builds a package against the others through a registry in the target directory. It unpacks each version from there only once,
/// into its home, and never notices a change. In a directory that was used before, a library would be built against old source.
fn packed(gate: &Gate<'_>, arguments: &str) -> Done {
    let tree = match Tree::read(gate.root) {
        Ok(tree) => tree,
        Err(error) => return Done { complaints: vec![error.to_string()], ..Done::new(NAME) },
    };
    let mut source = DefaultHasher::new();
    tree.files().for_each(|file| (&file.path, &file.text).hash(&mut source));
    let target = format!("{FOLDER}/{:016x}", source.finish());
    if !gate.root.join(&target).exists() {
        // Builds of other source only take up space.
        drop(fs::remove_dir_all(gate.root.join(FOLDER)));
    }
    let line = format!("cargo package --quiet --locked --allow-dirty --target-dir {target}{arguments}");
    gate.result(&Step::new(NAME, &line))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_library_is_built_against_the_present_source_of_another() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let write = |name: &str, text: &str| {
            let path = folder.path().join(name);
            fs::create_dir_all(path.parent().expect("a folder")).expect("it can be made");
            fs::write(path, text).expect("it can be written");
        };
        let package =
            |name| format!("[package]\nname = \"quorate-{name}\"\nversion = \"0.1.0\"\nedition = \"2024\"\n");
        let needs = "[dependencies]\nquorate-lower = { path = \"../lower\", version = \"0.1.0\" }\n";
        write("Cargo.toml", "[workspace]\nresolver = \"3\"\nmembers = [\"lower\", \"upper\"]\n");
        write("lower/Cargo.toml", &package("lower"));
        write("upper/Cargo.toml", &(package("upper") + needs));
        let locked = |name| format!("\n[[package]]\nname = \"quorate-{name}\"\nversion = \"0.1.0\"\n");
        let (lower, upper) = (locked("lower"), locked("upper"));
        write("Cargo.lock", &format!("version = 4\n{lower}{upper}dependencies = [\"quorate-lower\"]\n"));
        for (defined, used) in [("one", "one"), ("two", "two"), ("three", "two")] {
            write("lower/src/lib.rs", &format!("pub fn {defined}() {{}}\n"));
            write("upper/src/lib.rs", &format!("pub use quorate_lower::{used};\n"));
            let done = packed(&Gate::new(folder.path(), &[]), " --workspace --offline");
            assert_eq!(
                done.ok,
                defined == used,
                "{defined} is defined and {used} is used: {:?}",
                done.complaints
            );
        }
    }
}
