//! Compatible changes that the interface check must accept.

use super::workspace::{Case, Workspace};

#[test]
fn renames_with_aliases_equivalent_signatures_and_additions_are_accepted() {
    let groups = [("renames", RENAMES), ("spellings", SPELLINGS), ("additions", ADDITIONS)];
    let lower = "pub struct New; pub use New as Old; pub mod m { pub struct Moved; }";
    let workspace = Workspace::changed(&groups, ("pub struct Old;", lower));
    for action in ["update", "check"] {
        workspace.run(action).unwrap_or_else(|error| panic!("{action}: {error}"));
    }
}

/// Renames and moves that keep the old path.
#[rustfmt::skip]
const RENAMES: &[Case] = &[
    ("structure", "pub struct Old { pub a: u8 } pub fn f(_: Old) {}",
        "pub struct New { pub a: u8 } pub fn f(_: New) {} #[doc(hidden)] pub use New as Old;"),
    ("by_glob", "pub enum Old { A } impl Old { pub fn f(self) {} }",
        "pub enum New { A } impl New { pub fn f(self) {} } mod renamed { pub use super::New as Old; } pub use renamed::*;"),
    ("of_trait", "pub trait Old {} impl Old for u8 {} pub fn f(_: impl Old) {}",
        "pub trait New {} impl New for u8 {} pub fn f(_: impl New) {} pub use New as Old;"),
    ("function", "pub fn old() {} pub const OLD: u8 = 1;",
        "pub fn new() {} pub const NEW: u8 = 1; pub use {NEW as OLD, new as old};"),
    ("module", "pub mod old { pub struct S; }", "pub mod new { pub struct S; } pub use new as old;"),
    ("private_module", "mod a { pub struct S; } pub use a::S;", "mod b { pub struct S; } pub use b::S;"),
    ("to_lower", "pub mod m { pub struct Moved; } pub fn f(_: m::Moved) {}", "pub use lower::m; pub fn f(_: m::Moved) {}"),
    ("in_lower", "pub use lower::Old; pub fn f(_: Old) {}", "pub use lower::New as Old; pub fn f(_: lower::New) {}"),
    ("cycle", "pub mod inner { pub struct S; } pub use inner as alias;",
        "pub struct S; pub use super::cycle as inner; pub use inner as alias;"),
    ("unexported", "mod m { pub struct A; } pub fn f(_: m::A) {}", "mod n { pub struct B; } pub fn f(_: n::B) {}"),
    ("exported", "mod m { pub struct C; } pub fn f(_: m::C) {}", "pub struct C; pub fn f(_: C) {}"),
];

/// The same signature, written in another way.
#[rustfmt::skip]
const SPELLINGS: &[Case] = &[
    ("names", "pub fn f<'a, A>(a: &'a A) {}", "pub fn f<'b, B>(b: &'b B) {}"),
    ("clause", "pub fn f<A: Copy + Send>() {}", "pub fn f<A: Send>() where A: Copy {}"),
    ("block", "pub struct S<A>(A); impl<A: Copy> S<A> { pub fn f() {} }",
        "pub struct S<A>(A); impl<A> S<A> { pub fn f() where A: Copy {} }"),
    ("own_type", "pub struct S; impl S { pub fn f() -> S { S } }", "pub struct S; impl S { pub fn f() -> Self { S } }"),
    ("alias", "pub fn f(_: Vec<(u8, i8)>) {}", "pub type Pairs<A, B = i8> = Vec<(A, B)>; pub fn f(_: Pairs<u8>) {}"),
    ("default", "pub struct S<A = u8>(A); pub fn f(_: S<u8>) {}", "pub struct S<A = u8>(A); pub fn f(_: S) {}"),
    ("order", "pub struct S { pub a: u8, pub b: i8 }", "pub struct S { pub b: i8, pub a: u8 }"),
    ("derived", "pub struct S; impl Clone for S { fn clone(&self) -> S { S } }", "#[derive(Clone)] pub struct S;"),
];

/// Additions that break no program.
#[rustfmt::skip]
const ADDITIONS: &[Case] = &[
    ("items", "",
        "pub fn f() {} pub struct S(u8); pub struct Unit; pub trait T { fn f(); } #[non_exhaustive] pub enum E { A }"),
    ("variant", "#[non_exhaustive] pub enum E { A }", "#[non_exhaustive] pub enum E { A, B }"),
    ("variant_field", "pub enum E { #[non_exhaustive] A { a: u8 } }", "pub enum E { #[non_exhaustive] A { a: u8, b: u8 } }"),
    ("field", "#[non_exhaustive] pub struct S { pub a: u8 }", "#[non_exhaustive] pub struct S { pub a: u8, pub b: u8 }"),
    ("private_field", "pub struct S { pub a: u8, b: u8 }", "pub struct S { pub a: u8, c: i8, d: i8 }"),
    ("provided", "pub trait T { fn f(&self); }", "pub trait T { fn f(&self); fn g(&self) {} }"),
    ("default", "pub trait T { fn f(&self); }", "pub trait T { fn f(&self) {} }"),
    ("constness", "pub fn f() {}", "pub const fn f() {}"),
    ("derived", "pub struct S;", "#[derive(Clone)] pub struct S;"),
    ("auto_bound", "pub struct S<A>(Vec<A>);", "pub struct S<A>(fn() -> A);"),
];
