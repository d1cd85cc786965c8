//! Runs `quorated` with the names, the wildcards and the source ports of `network.c`.

mod self_connect;

use quorate_server_fixtures::cluster::{Server, program};
use quorate_server_fixtures::operator::run;
use std::process::Command;

pub(crate) fn command(process: &Server) -> Command {
    process.write("network.c", include_str!("network.c"));
    run("cc", process.dir(), "-shared -fPIC -o network.so network.c -ldl").unwrap();

    let mut command = Command::new(program());
    command.env("LD_PRELOAD", process.dir().join("network.so")).env("WILDCARD", "::1");
    command
}
