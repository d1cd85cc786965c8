/// Clients ask three times in all, and every lock that they get is released.
fn clients<G>(world: &World<Node, G>, requests: &mut Vec<Request>) {
    let busy = world.machines().filter(|(_, node)| node.phase != Idle).count();
    // Each busy client still needs one of the six requests for its release.
    if usize::from(world.left().next_request) + busy < 6 {
        requests.push(Ask);
    }
    requests.push(Release);
}

/// A client asks only if it holds nothing, and releases only what it holds. The filter sees only nodes that are up.
fn is_sensible<G>(world: &World<Node, G>, node: NodeId, request: &Request) -> bool {
    matches!((request, world.machine(node).unwrap().phase), (Ask, Idle) | (Release, Holding))
}
