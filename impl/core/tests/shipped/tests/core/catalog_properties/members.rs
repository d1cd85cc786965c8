//! How servers join the catalog and fail, and how it stays unused while a member could not read it.

use crate::catalog_properties::cluster::{NAMES, READY_TICKS, Servers, TICK_MS, settings};
use quorate_core::catalog::{Entry, Operation, Query, SERVER_CHECK, Session};
use quorate_core::node::{CatalogReply, CatalogRequest, Consistency, Request};
use quorate_core_tests::runner::{Draw, check, ensure, same, variant, words};
use quorate_machine::{NodeId, Replicated};

#[test]
fn only_the_isolated_server_fails_and_it_joins_again() {
    check(12, 0, &[&["leader with a short timeout", "follower"]], |record, draw, _| {
        let (cut, timeout) = (draw.below(2) as u16, draw.pick(&[1, 6]));
        record.reach("leader with a short timeout", (cut, timeout) == (0, 1));
        record.reach("follower", cut == 1);
        let mut servers = Servers::joined(3, timeout * TICK_MS);
        for name in &NAMES[..3] {
            let mut session = Session::new(name, name);
            session.node_checks.push(SERVER_CHECK.into());
            servers.write(2, vec![Operation::put(session)]);
        }
        servers.tick(draw.pick(&[1, 9]));
        // A repeated start changes nothing.
        servers.start_agent(cut);
        servers.isolated = Some(cut);
        if cut == 0 {
            servers.elect(2);
        }
        let alive = |servers: &Servers| [0, 1, 2].map(|server| servers.is_alive(server));
        servers.tick(timeout.max(READY_TICKS + 1));
        same("no server fails early", alive(&servers), [true; 3])?;
        servers.tick(1);
        same("the silent server fails", alive(&servers), [0, 1, 2].map(|server| server != cut))?;
        servers.isolated = None;
        servers.tick(4);
        same("a failed server joins again", alive(&servers), [true; 3])?;
        let sessions = servers.newest().query(&Query::Sessions).sessions;
        let others = [NAMES[usize::from(1 - cut)], NAMES[2]];
        same(
            "only its session has ended",
            Vec::from_iter(sessions.iter().map(|it| it.id.as_str())),
            others.into(),
        )
    });
}

#[test]
fn a_session_lasts_that_opens_just_before_its_server_would_have_failed() {
    let mut servers = Servers::joined(3, 6 * TICK_MS);
    servers.isolated = Some(1);
    servers.tick(5);

    // The server becomes ready by a heartbeat that the leader does not count.
    servers.isolated = None;
    servers.tick(1);
    let mut session = Session::new("s", NAMES[1]);
    session.node_checks.push(SERVER_CHECK.into());
    servers.write(1, vec![Operation::put(session)]);

    servers.tick(10);
    assert_eq!(servers.newest().query(&Query::Sessions).sessions.len(), 1);
}

#[test]
fn nothing_of_the_catalog_is_written_before_a_request_that_all_members_support() {
    check(25, 16, &[&words("Found Executed Unsupported old-observer idle")], |record, draw, steps| {
        let mut config = settings(3);
        (config.log.observers, config.snapshot_bytes) = (1, 1);
        let (mut servers, server) = (Servers::new(config, 0), draw.below(3) as u16);
        // An observer that has never connected does not count.
        let mut support = [0, 1, 2, 3].map(|peer| peer == server || peer == 3);
        for mut draw in steps.iter().map(|step| Draw::new(step)) {
            let peer = (server + 1 + draw.below(3) as u16) % 4;
            support[usize::from(peer)] = !draw.one_in(4);
            servers.cluster.ask(server, Request::CatalogSupport(NodeId(peer), support[usize::from(peer)]));
            servers.tick(1);
            let written = format!("{:?}", std::mem::take(&mut servers.cluster.written));
            ensure(
                "no entry or chunk has the catalog yet",
                !written.contains("Catalog"),
                format_args!("{written}"),
            )?;
            record.reach("idle", support == [true; 4]);
            record.reach("old-observer", support == [true, true, true, false]);
            let read = CatalogRequest::Read {
                query: Query::Nodes,
                consistency: Consistency::Stale,
                seen: 0,
                cached: 0,
            };
            let write = CatalogRequest::Execute(
                vec![Operation::put(Entry::new("k", b""))].into(),
                Consistency::Default,
            );
            let on = servers.call(server, draw.pick(&[read, write]));
            servers.tick(1);
            let replies = servers.replies();
            replies.iter().for_each(|(_, reply)| record.reach(&variant(reply), true));
            let Some(old) = support.iter().position(|has_it| !has_it) else {
                let is_served =
                    matches!(replies[..], [(_, CatalogReply::Found(..) | CatalogReply::Executed(Ok(_)))]);
                ensure("the first request is served", is_served, format_args!("{replies:?}"))?;
                same(
                    "the disks now show the catalog",
                    format!("{:?}", servers.cluster.written).contains("Catalog"),
                    true,
                )?;
                return same("every member joins", [0, 1, 2, 3].map(|it| servers.is_alive(it)), [true; 4]);
            };
            same(
                "the refusal names a member",
                replies,
                vec![(on, CatalogReply::Unsupported(NodeId(old as u16)))],
            )?;
        }
        Ok(())
    });
}
