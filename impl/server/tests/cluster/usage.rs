//! The conventions of the command line.

use quorate_server_fixtures::cluster::Server;
use quorate_server_fixtures::operator::{assert_fails, quorated, run};

#[test]
fn every_command_has_help_and_the_short_form_fits_on_a_screen() {
    let server = Server::new(1);
    let overview = quorated(server.dir(), "-h").unwrap();
    assert!(overview.lines().count() <= 35, "{overview}");
    assert!(quorated(server.dir(), "--help").unwrap().contains("--max-watches"));

    for command in
        ["agent", "completions", "import", "lock", "member", "proxy", "recover", "snapshot", "status"]
    {
        assert!(overview.contains(&format!("\n  {command} ")), "{command}: {overview}");
        let long = quorated(server.dir(), &format!("help {command}")).unwrap();
        assert!(long.contains(&format!("Usage: quorated {command}")), "{long}");
        let short = quorated(server.dir(), &format!("{command} -h")).unwrap();
        assert!(short.lines().count() <= 35, "{short}");
    }
}

#[test]
fn every_size_takes_a_unit_as_a_flag_and_as_a_key() {
    let server = Server::new(1);
    let help = quorated(server.dir(), "--help").unwrap();
    let mut flags: Vec<&str> = help.split_whitespace().collect();
    flags.retain(|word| word.starts_with("--") && word.ends_with("-bytes"));
    assert!(flags.contains(&"--snapshot-bytes"));

    for flag in flags {
        quorated(server.dir(), &format!("--check {flag} 8MiB")).unwrap();
        assert_fails(quorated(server.dir(), &format!("--check {flag} 8MiBs")), "expected a size such as");

        server.write("a.toml", format!("{} = '8 MiB'", flag[2..].replace('-', "_")));
        quorated(server.dir(), "--check --config a.toml").unwrap();
    }

    assert_fails(quorated(server.dir(), "--check --max-frame-bytes 1GiB"), "got 1073741824");
    assert_fails(quorated(server.dir(), "--check --max-frame-bytes 5GB"), "5GB is too large");
}

#[test]
fn a_check_of_the_configuration_writes_nothing_and_names_a_mistyped_key() {
    let server = Server::new(1);
    server.write("a.toml", "data_dir = 'data'");
    quorated(server.dir(), "--check --config a.toml").unwrap();
    assert!(!server.dir().join("data").exists());

    server.write("a.toml", "datadir = 'data'");
    assert_fails(quorated(server.dir(), "--check --config a.toml"), "the nearest is `data_dir`");
}

#[test]
fn bash_completes_a_flag_of_the_proxy() {
    let server = Server::new(1);
    let script = quorated(server.dir(), "completions bash").unwrap();
    let press_tab =
        "COMP_WORDS=(quorated proxy --pol); COMP_CWORD=2; _quorated quorated --pol proxy; echo $COMPREPLY";
    server.write("complete.sh", script + press_tab);

    assert_eq!(run("bash", server.dir(), "complete.sh").unwrap(), "--policy\n");
}
