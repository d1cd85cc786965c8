#[test]
fn threads_that_share_a_server_follow_the_specification() {
    let oracle = Oracle::new(Blocks(spec().constant("Max", 3).mapped()));
    loom::model(move || {
        let run = oracle.start();
        let server = Driver::<Allocator>::start(&Config { max: 3, ..CONFIG }, NodeId(0), &0, &mut Vec::new());
        let server = std::sync::Arc::new(loom::sync::Mutex::new(server));

        let clients = [1_u8, 2].map(|client| {
            let run = run.clone();
            let server = server.clone();
            loom::thread::spawn(move || {
                let id = RequestId(client.into());
                let mut call = run.call(format!("client {client}"));
                call.input(NodeId(0), &Input::Request { id, request: (client, 2) });

                let mut outputs = Vec::new();
                let server = &mut *server.lock().unwrap();
                server.request(id, (client, 2), &mut outputs);
                server.persisted(server.unsynced(), &mut outputs);
                let Some(quorate::machine::Output::Reply { response, .. }) = outputs.pop() else { panic!() };
                call.replied(NodeId(0), id, response);
            })
        });
        for client in clients {
            client.join().unwrap();
        }
        run.finish();
    });
}
