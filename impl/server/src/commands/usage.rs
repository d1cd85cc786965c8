//! The help text and the shell completions of `quorated`.

use clap::{Arg, Command};
use clap_complete::Shell;

/// The settings of a server that `-h` shows. `--help` shows all.
const COMMON_SETTINGS: [&str; 7] =
    ["id", "data_dir", "zk_addr", "http_addr", "dns_addr", "join", "quota_bytes"];

/// Adds the proxy, which parses its own arguments, and shortens `-h`.
pub(crate) fn complete(command: Command) -> Command {
    shorten_help(command).subcommand(quorate_proxy::command().name("proxy").display_order(0))
}

/// Hides the rarer settings from `-h`, in this command and in each subcommand that takes a server's settings.
fn shorten_help(command: Command) -> Command {
    let command = command.mut_subcommands(shorten_help);
    if !command.get_arguments().any(|flag| flag.get_id() == "zoo_cfg") {
        return command;
    }

    // It accepts every setting only so that a server's flags can be repeated.
    let is_recover = command.get_name() == "recover";
    command.mut_args(|flag: Arg| {
        let is_rare = flag.get_help_heading().is_some() && !COMMON_SETTINGS.contains(&flag.get_id().as_str());
        flag.hide_short_help(is_rare).hide_long_help(is_rare && is_recover)
    })
}

/// The script that completes this command in a shell.
pub(crate) fn completions(mut command: Command, shell: Shell) -> String {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut command, "quorated", &mut script);
    String::from_utf8_lossy(&script).into_owned()
}
