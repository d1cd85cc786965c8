//! A search tests its own assumptions. Each test here breaks one that would otherwise produce a false pass.

mod ends;
mod hashes;
mod impure;
mod limits;
mod quotients;
mod toy;
mod types;
