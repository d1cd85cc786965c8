//! Runs the program on small workspaces.

mod breaking;
mod commands;
mod compatible;
mod workspace;
