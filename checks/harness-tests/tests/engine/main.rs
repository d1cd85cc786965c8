//! A search tests its own premises: each test here has a broken premise that would otherwise produce a false green.

mod ends;
mod hashes;
mod impure;
mod limits;
mod quotients;
mod toy;
mod types;
