//! The properties of the model. Each has a trigger, and returns the values that violate it.

use super::Dispatch;
use super::action::{Action, Input};
use super::scopes::Focus;
use super::state::{Host, Listing, Method, Outcome, Probe, Request, State};
use quorate_spec::Claims;

type Verdict = Result<(), String>;

/// Adds the claims whose triggers the inputs of `focus` can reach.
pub(super) fn claims(focus: Focus, claims: &mut Claims<Dispatch>) {
    if focus.has_registry() {
        let says = "no first attempt goes to a host whose check has failed, while a passing host is up";
        claims.always_step("RB-S41", says, passing_host_is_preferred).when_step(|_, before, action, _| {
            is_send(action)
                && passing_host(before).is_some()
                && before.hosts.iter().any(Host::has_failed_check)
        });
        claims
            .always_step("RB-S43", "a host whose check recovers returns", recovered_host_returns)
            .when_step(|_, before, _, after| recovered_host(before, after).is_some());
        claims
            .always_step(
                "RB-S46",
                "a request is refused only if the check of every host fails",
                reserves_serve,
            )
            .when_step(|_, before, action, _| is_send(action) && passing_host(before).is_none());
    }

    if focus == Focus::Probes {
        claims
            .always_step(
                "RB-S53",
                "while no host passes, timeouts of probes keep none out that answers a request",
                slow_host_serves,
            )
            .when_step(|_, before, action, _| slow_host(before, action).is_some());
    }

    if focus == Focus::Faults {
        let says = "nobody is blamed for a client's or the proxy's own fault";
        claims
            .always_step("RB-S42-fault", says, nobody_is_blamed)
            .when_step(|_, _, action, _| is_fault_of_others(action));
        claims
            .always_step("RB-S44", "a write that may be running is not sent again", write_is_not_repeated)
            .when_step(|_, before, action, _| running_write(before, action).is_some());
    }

    if focus == Focus::Errors {
        claims
            .always_step(
                "RB-S42-everywhere",
                "nobody is blamed for errors that every host gives",
                nobody_is_blamed,
            )
            .when_step(|_, before, action, _| fails_everywhere(before, action));
        claims
            .always_step(
                "RB-S45",
                "an earlier ejection does not keep a failing host in use",
                failing_host_leaves,
            )
            .when_step(|model, before, action, _| second_failing_host(model, before, action).is_some());
    }
}

fn is_send(action: &Action) -> bool {
    matches!(action.input, Input::Send(_))
}

fn ended<'s>(before: &'s State, action: &Action) -> Option<(&'s Request, Outcome)> {
    let Input::End(index, outcome) = action.input else { return None };
    Some((&before.running[index], outcome))
}

fn passing_host(state: &State) -> Option<usize> {
    state.hosts.iter().position(|host| host.is_passing() && !host.is_ejected)
}

fn passing_host_is_preferred(_: &Dispatch, before: &State, action: &Action, _: &State) -> Verdict {
    match action.host.zip(passing_host(before)) {
        Some((chosen, passing)) if is_send(action) && before.hosts[chosen].has_failed_check() => {
            Err(format!("host {chosen} gets a request although its check fails and host {passing} passes"))
        }
        _ => Ok(()),
    }
}

fn recovered_host(before: &State, after: &State) -> Option<usize> {
    after.hosts_where(|id, host| host.is_passing() && before.hosts[id].has_failed_check()).pop()
}

fn recovered_host_returns(_: &Dispatch, before: &State, _: &Action, after: &State) -> Verdict {
    match recovered_host(before, after) {
        Some(id) if !after.hosts[id].is_up() => {
            Err(format!("the check of host {id} has recovered, but it stays out"))
        }
        _ => Ok(()),
    }
}

fn reserves_serve(_: &Dispatch, before: &State, action: &Action, _: &State) -> Verdict {
    match before.hosts.iter().position(|host| !host.has_failed_check()) {
        Some(id) if is_send(action) && action.host.is_none() => {
            Err(format!("a request is refused although no check of host {id} fails"))
        }
        _ => Ok(()),
    }
}

/// The host that answers a request while nothing but a timeout fails its checks, and no other passes.
fn slow_host(before: &State, action: &Action) -> Option<usize> {
    let (request, outcome) = ended(before, action)?;
    let host = before.hosts[request.host];
    let is_slow = host.probe == Some(Probe::Hung) && !host.is_sick && host.listing != Listing::Failing;
    let is_needed = !before.hosts.iter().any(Host::is_passing);
    (is_slow && is_needed && outcome == Outcome::Answered).then_some(request.host)
}

fn slow_host_serves(_: &Dispatch, before: &State, action: &Action, after: &State) -> Verdict {
    match slow_host(before, action) {
        Some(id) if !after.hosts[id].is_healthy => {
            Err(format!("host {id} answers a request, but counts as down"))
        }
        _ => Ok(()),
    }
}

fn is_fault_of_others(action: &Action) -> bool {
    use Outcome::{ClientFault, ClientLeft, ProxyFault, Unprocessed};
    matches!(action.input, Input::End(_, ClientFault | ClientLeft | ProxyFault | Unprocessed))
}

fn fails_everywhere(before: &State, action: &Action) -> bool {
    ended(before, action).is_some_and(|(request, outcome)| {
        outcome.is_error_response()
            && before.hosts_where(|id, host| id != request.host && !host.is_erring()).is_empty()
    })
}

fn nobody_is_blamed(_: &Dispatch, before: &State, action: &Action, after: &State) -> Verdict {
    let is_blamed = |id: usize, host: &Host| {
        host.failures > before.hosts[id].failures || (host.is_ejected && !before.hosts[id].is_ejected)
    };
    match after.hosts_where(is_blamed).pop() {
        Some(id) if is_fault_of_others(action) => {
            Err(format!("host {id} is blamed when {}", action.describe(before)))
        }
        Some(id) if fails_everywhere(before, action) => {
            Err(format!("host {id} is blamed for an error that every host gives"))
        }
        _ => Ok(()),
    }
}

/// The write whose attempt ends without a sign that its host has stopped. A POST must not be executed twice at all.
fn running_write<'s>(before: &'s State, action: &Action) -> Option<&'s Request> {
    let (request, outcome) = ended(before, action)?;
    let has_stopped =
        matches!(outcome, Outcome::Answered | Outcome::Error | Outcome::Unavailable | Outcome::Closed);
    let is_harmless = request.method == Method::Get || (request.method == Method::Put && has_stopped);
    (!is_harmless && !outcome.is_unsent()).then_some(request)
}

fn write_is_not_repeated(_: &Dispatch, before: &State, action: &Action, _: &State) -> Verdict {
    match running_write(before, action).zip(action.host) {
        Some((Request { method, host, .. }, next)) => {
            Err(format!("a {method:?} goes to host {next} while host {host} may be executing it"))
        }
        None => Ok(()),
    }
}

/// The host that reaches the threshold while another is ejected.
fn second_failing_host(model: &Dispatch, before: &State, action: &Action) -> Option<usize> {
    let (request, outcome) = ended(before, action)?;
    let host = before.hosts[request.host];
    let is_failing =
        outcome.is_error_response() && host.is_up() && host.failures + 1 >= model.focus.threshold();
    (is_failing && before.ejected().is_some()).then_some(request.host)
}

fn failing_host_leaves(model: &Dispatch, before: &State, action: &Action, after: &State) -> Verdict {
    match second_failing_host(model, before, action).zip(before.ejected()) {
        Some((failing, earlier))
            if after.hosts[earlier].is_ejected && !after.hosts[failing].is_passed_over =>
        {
            Err(format!("host {failing} keeps failing, but stays in use because host {earlier} is ejected"))
        }
        _ => Ok(()),
    }
}
