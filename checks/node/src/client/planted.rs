//! Known defects of the lock recipe, injected by a wrapper of the production client. The wrapper changes only the
//! client's inputs and effects. Each defect has the same id as in the model `recipe`.

use quorate_core::lock::{Change, Outcome, Stat};
use quorate_core::node::{Body, ClientRequest, LockClient, Message, Read};
use quorate_machine::{Effect, Effects, Input, Machine};

/// A known defect.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Defect {
    /// L01: a client whose predecessor is deleted takes the lock without listing the queue again.
    SkipsListing,
    /// L03: a client that got no reply to its create repeats it, instead of looking for its node.
    RepeatsCreate,
}

impl Defect {
    /// The file and a text of the line at which it acts.
    pub fn source(self) -> (&'static str, &'static str) {
        match self {
            Defect::SkipsListing => (file!(), "if is_woken && is_listing(request)"),
            Defect::RepeatsCreate => (file!(), "fn repeat_create("),
        }
    }
}

/// A defect, with what it remembers of the client's traffic.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Wrapper {
    defect: Defect,
    /// The name of the node that the client has created last.
    own_name: Option<String>,
    last_reply: Option<Message>,
    /// The last write, until a reply arrives.
    unanswered: Option<ClientRequest>,
    /// Whether the request in flight is a create that the client takes for a listing.
    has_repeated: bool,
}

impl Wrapper {
    pub(super) fn new(defect: Defect) -> Wrapper {
        Wrapper { defect, own_name: None, last_reply: None, unanswered: None, has_repeated: false }
    }

    /// Lets `client` handle the input, with the defect.
    pub(super) fn handle(
        &mut self,
        client: &mut LockClient,
        mut input: Input<LockClient>,
        effects: &mut Effects<LockClient>,
    ) {
        let is_woken = matches!(input, Input::Message { message: Message::Event(_, Change::Deleted(_)), .. });
        if let Input::Message { message, .. } = &mut input {
            self.receive(message);
        }

        let mut inner = Effects::default();
        client.handle(input, &mut inner);

        for mut effect in inner.drain() {
            if let Effect::Send { to, message: Message::Call { xid, request, .. } } = &mut effect {
                match self.defect {
                    // The listing never reaches the server. The client gets one in which its node is alone.
                    Defect::SkipsListing if is_woken && is_listing(request) => {
                        let message = self.own_listing(*xid);
                        client.handle(Input::Message { from: *to, message }, effects);
                        continue;
                    }
                    Defect::SkipsListing => {}
                    Defect::RepeatsCreate => self.repeat_create(request),
                }
            }
            effects.push(effect);
        }
    }

    fn receive(&mut self, message: &mut Message) {
        let Message::Reply { body, .. } = message else { return };

        if let Body::Written(Outcome::Created { path, .. }) = body {
            self.own_name = path.rsplit('/').next().map(str::to_owned);
        }
        if std::mem::take(&mut self.has_repeated) {
            *body = self.only_own_node();
        }

        self.unanswered = None;
        self.last_reply = Some(message.clone());
    }

    /// Replaces the listing with which the client looks for its node by the create that had no reply.
    fn repeat_create(&mut self, request: &mut ClientRequest) {
        if let ClientRequest::Write(_) = request {
            self.unanswered = Some(request.clone());
        } else if is_listing(request)
            && let Some(create) = &self.unanswered
        {
            *request = create.clone();
            self.has_repeated = true;
        }
    }

    /// A reply to the listing `request_xid`. Only the core can construct a reply, so this is a copy of the last one.
    fn own_listing(&self, request_xid: i32) -> Message {
        let mut reply = self.last_reply.clone().expect("a client that waits has had a reply");
        if let Message::Reply { xid, body, .. } = &mut reply {
            *xid = request_xid;
            *body = self.only_own_node();
        }
        reply
    }

    fn only_own_node(&self) -> Body {
        Body::Children(Vec::from_iter(self.own_name.clone()), Stat::default())
    }
}

fn is_listing(request: &ClientRequest) -> bool {
    matches!(request, ClientRequest::Read { read: Read::Children, .. })
}
