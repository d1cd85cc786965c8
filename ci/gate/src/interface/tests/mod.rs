//! Runs the interface checker on small temporary workspaces.

mod breaking;
mod commands;
mod compatible;
mod workspace;
