//! Breaking changes that the interface check must reject. Each case changes one thing, in a module of its
//! own.

use super::workspace::{Case, Workspace};
use std::sync::LazyLock;

const LOWER: &str = "pub struct S; pub trait T {} pub mod m { pub fn f() {} }";

const GROUPS: [(&str, &[Case]); 5] = [
    ("paths", PATHS),
    ("signatures", SIGNATURES),
    ("generics", GENERICS),
    ("impls", IMPLS),
    ("exhaustive", EXHAUSTIVE),
];

/// The output of `check` on a workspace with all cases. All tests share this one run, because rustdoc is
/// slow.
static REPORT: LazyLock<String> =
    LazyLock::new(|| Workspace::changed(&GROUPS, (LOWER, LOWER)).run("check").unwrap_err());

fn assert_each_breaks(group: &str) {
    let (_, cases) = GROUPS.iter().find(|(name, _)| *name == group).unwrap();
    let places =
        REPORT.lines().filter_map(|line| line.strip_prefix("removed: ").or(line.strip_prefix("changed: ")));
    let prefix = format!("upper::{group}::");
    let modules: Vec<&str> =
        places.filter_map(|place| place.strip_prefix(&prefix)?.split([':', ',']).next()).collect();
    let missed: Vec<&str> = cases.iter().map(|case| case.0).filter(|name| !modules.contains(name)).collect();
    assert!(missed.is_empty(), "no break is reported in {missed:?}:\n{}", *REPORT);
}

#[rustfmt::skip]
const PATHS: &[Case] = &[
    ("function", "pub fn f() {}", ""),
    ("private_function", "pub fn f() {}", "pub(crate) fn f() {}"),
    ("hidden_function", "#[doc(hidden)] pub fn f() {}", ""),
    ("method", "pub struct S; impl S { pub fn f() {} }", "pub struct S; impl S { fn f() {} }"),
    ("method_of_alias", "pub struct S; pub type A = S; impl A { pub fn f() {} }", "pub struct S; pub type A = S;"),
    ("constant", "pub struct S; impl S { pub const C: u8 = 1; }", "pub struct S;"),
    ("module", "pub mod m {}", ""),
    ("rename", "pub struct Old;", "pub struct New;"),
    ("reexport", "pub struct S; #[doc(hidden)] pub use S as Old;", "pub struct S;"),
    ("retargeted", "pub struct S; pub struct T; pub use S as A;", "pub struct S; pub struct T; pub use T as A;"),
    ("merged_types", "pub struct S; pub struct T;", "pub struct S; pub use S as T;"),
    ("glob", "mod m { pub fn f() {} } pub use m::*;", "mod m { pub fn f() {} }"),
    ("within_glob", "mod m { pub fn f() {} pub fn g() {} } pub use m::*;", "mod m { pub fn g() {} } pub use m::*;"),
    ("shadowed_glob", "mod m { pub fn f() {} } pub use m::*;", "mod m { pub fn f() {} } pub use m::*; pub fn f(_: u8) {}"),
    ("variant_glob", "pub enum E { A } pub use E::*;", "pub enum E { A }"),
    ("same_name", "pub mod f {} pub fn f() {}", "pub mod f {}"),
    ("other_crate", "pub use lower::S;", ""),
    ("other_crate_module", "pub use lower::m;", "pub mod m {}"),
    ("other_crate_glob", "pub use lower::m::*;", ""),
    ("other_crate_copy", "pub use lower::S;", "pub struct S;"),
    ("standard", "pub use std::fmt::Error;", "pub use std::io::Error;"),
    ("cycle", "pub use crate as again;", ""),
    ("emptied_cycle", "pub use crate as again;", "pub mod again {}"),
];

#[test]
fn a_path_that_is_removed_or_leads_elsewhere_is_a_break() {
    assert_each_breaks("paths");
}

#[rustfmt::skip]
const SIGNATURES: &[Case] = &[
    ("argument", "pub fn f(_: u8) {}", "pub fn f(_: u16) {}"),
    ("arity", "pub fn f(_: u8) {}", "pub fn f(_: u8, _: u8) {}"),
    ("result", "pub fn f() -> Vec<u8> { loop {} }", "pub fn f() -> Vec<i8> { loop {} }"),
    ("namesake", "pub mod a { pub struct S; } pub mod b { pub struct S; } use a::S; pub fn f(_: S) {}",
        "pub mod a { pub struct S; } pub mod b { pub struct S; } use b::S; pub fn f(_: S) {}"),
    ("private_alias", "type A = u8; pub fn f(_: A) {}", "type A = u16; pub fn f(_: A) {}"),
    ("alias", "pub type A<T> = Vec<T>;", "pub type A<T> = Box<T>;"),
    ("receiver", "pub struct S; impl S { pub fn f(&self) {} }", "pub struct S; impl S { pub fn f(&mut self) {} }"),
    ("no_receiver", "pub struct S; impl S { pub fn f(&self) {} }", "pub struct S; impl S { pub fn f(_: &S) {} }"),
    ("lifetime", "pub fn f(_: &str) {}", "pub fn f(_: &'static str) {}"),
    ("length", "pub fn f(_: [u8; 2]) {}", "pub fn f(_: [u8; 3]) {}"),
    ("closure", "pub fn f(_: impl Fn(u8)) {}", "pub fn f(_: impl Fn(u16)) {}"),
    ("pointer", "pub fn f(_: fn() -> u8) {}", "pub fn f(_: fn()) {}"),
    ("object", "pub fn f(_: Box<dyn Fn()>) {}", "pub fn f(_: Box<dyn Fn() + Send>) {}"),
    ("item", "pub fn f(_: impl Iterator<Item = u8>) {}", "pub fn f(_: impl Iterator<Item = i8>) {}"),
    ("opaque", "pub fn f() -> impl Copy + Send {}", "pub fn f() -> impl Copy {}"),
    ("constness", "pub const fn f() {}", "pub fn f() {}"),
    ("unsafety", "pub fn f() {}", "pub unsafe fn f() {}"),
    ("asynchrony", "pub fn f() {}", "pub async fn f() {}"),
    ("field", "pub struct S { pub a: u8 }", "pub struct S { pub a: u16 }"),
    ("tuple", "pub struct S(pub u8, pub u16);", "pub struct S(pub u16, pub u8);"),
    ("variant", "pub enum E { A(u8) }", "pub enum E { A(u16) }"),
    ("open_variant", "pub enum E { #[non_exhaustive] A { a: u8 } }", "pub enum E { #[non_exhaustive] A { a: i8 } }"),
    ("discriminant", "pub enum E { A = 1 }", "pub enum E { A = 2 }"),
    ("constant", "pub const C: u8 = 1;", "pub const C: u16 = 1;"),
    ("global", "pub static G: u8 = 1;", "pub static G: u16 = 1;"),
    ("unexported", "mod m { pub struct Old(pub u8); } pub fn f(_: m::Old) {}",
        "mod m { pub struct New(pub i8); } pub fn f(_: &m::New) {}"),
];

#[test]
fn a_changed_signature_or_type_is_a_break() {
    assert_each_breaks("signatures");
}

#[test]
fn a_change_to_a_renamed_unexported_type_is_reported_under_its_recorded_name() {
    assert!(REPORT.contains("changed: upper::_::Old, .0\n    was: u8\n    now: i8\n"), "{}", *REPORT);
}

#[rustfmt::skip]
const GENERICS: &[Case] = &[
    ("parameter", "pub fn f<A>() {}", "pub fn f<A, B>() {}"),
    ("order", "pub fn f<A, B>(_: A, _: B) {}", "pub fn f<B, A>(_: A, _: B) {}"),
    ("bound", "pub fn f<A>() {}", "pub fn f<A: Default>() {}"),
    ("lost_bound", "pub fn f<A: Default>() {}", "pub fn f<A>() {}"),
    ("clause", "pub fn f<A: Iterator>() {}", "pub fn f<A: Iterator>() where A::Item: Copy {}"),
    ("sized", "pub fn f<A: ?Sized>() {}", "pub fn f<A>() {}"),
    ("outlives", "pub fn f<A>() {}", "pub fn f<A: 'static>() {}"),
    ("type_bound", "pub struct S<A>(A);", "pub struct S<A: Copy>(A);"),
    ("impl_bound", "pub struct S<A>(A); impl<A> S<A> { pub fn f() {} }",
        "pub struct S<A>(A); impl<A: Copy> S<A> { pub fn f() {} }"),
    ("impl_type", "pub struct S<A>(A); impl S<u8> { pub fn f() {} }", "pub struct S<A>(A); impl S<i8> { pub fn f() {} }"),
    ("default", "pub struct S<A = u8>(A);", "pub struct S<A = u16>(A);"),
    ("lost_default", "pub struct S<A = u8>(A);", "pub struct S<A>(A);"),
    ("constant", "pub struct S<const N: u8>;", "pub struct S<const N: u16>;"),
    ("supertrait", "pub trait T {}", "pub trait T: Send {}"),
    ("associated", "pub trait T { type A; }", "pub trait T { type A: Copy; }"),
];

#[test]
fn a_changed_parameter_bound_or_default_is_a_break() {
    assert_each_breaks("generics");
}

#[rustfmt::skip]
const IMPLS: &[Case] = &[
    ("derived", "#[derive(Clone, Debug)] pub struct S;", "#[derive(Debug)] pub struct S;"),
    ("auto", "pub struct S(u8);", "pub struct S(std::cell::Cell<u8>);"),
    ("auto_bound", "pub struct S<A>(Box<A>);", "pub struct S<A>(std::sync::Arc<A>);"),
    ("bound", "pub struct S<A>(A); impl<A> Default for S<A> { fn default() -> Self { loop {} } }",
        "#[derive(Default)] pub struct S<A>(A);"),
    ("for_foreign", "pub trait T {} impl T for u8 {}", "pub trait T {}"),
    ("for_lower", "pub struct S; impl lower::T for S {}", "pub struct S;"),
    ("blanket", "pub trait T {} impl<A: Copy> T for A {}", "pub trait T {}"),
    ("reference", "pub struct S; impl lower::T for S {} impl lower::T for &S {}", "pub struct S; impl lower::T for S {}"),
    ("argument", "pub struct S; impl From<S> for u8 { fn from(_: S) -> u8 { 0 } }", "pub struct S;"),
    ("associated", "pub trait T { type A; } impl T for u8 { type A = u8; }",
        "pub trait T { type A; } impl T for u8 { type A = i8; }"),
    ("object", "pub trait T {}", "pub trait T { fn f<A>(&self) {} }"),
];

#[test]
fn a_lost_trait_impl_is_a_break() {
    assert_each_breaks("impls");
}

#[rustfmt::skip]
const EXHAUSTIVE: &[Case] = &[
    ("variant", "pub enum E { A }", "pub enum E { A, B }"),
    ("hidden_variant", "pub enum E { A }", "pub enum E { A, #[doc(hidden)] B }"),
    ("lost_variant", "#[non_exhaustive] pub enum E { A, B }", "#[non_exhaustive] pub enum E { A }"),
    ("variant_field", "pub enum E { A { a: u8 } }", "pub enum E { A { a: u8, b: u8 } }"),
    ("field", "pub struct S { pub a: u8 }", "pub struct S { pub a: u8, pub b: u8 }"),
    ("private_field", "pub struct S { pub a: u8 }", "pub struct S { pub a: u8, b: u8 }"),
    ("private_position", "pub struct S(pub u8);", "pub struct S(pub u8, u8);"),
    ("unit", "pub struct S;", "pub struct S(());"),
    ("open_enum", "pub enum E { A }", "#[non_exhaustive] pub enum E { A }"),
    ("open_variant", "pub enum E { A }", "pub enum E { #[non_exhaustive] A }"),
    ("open_struct", "pub struct S { pub a: u8 }", "#[non_exhaustive] pub struct S { pub a: u8 }"),
    ("method", "pub trait T { fn f(&self); }", "pub trait T { fn f(&self); fn g(&self); }"),
    ("first_method", "pub trait T {}", "pub trait T { fn f(&self); }"),
    ("lost_default", "pub trait T { fn f(&self) {} }", "pub trait T { fn f(&self); }"),
    ("associated_type", "pub trait T {}", "pub trait T { type A; }"),
    ("associated_constant", "pub trait T: Sized {}", "pub trait T: Sized { const C: u8; }"),
];

#[test]
fn a_new_variant_field_or_required_item_is_a_break() {
    assert_each_breaks("exhaustive");
}
