//! The built-in specifications' names and operations, and how a record is interpreted as one of them.

use super::event::{Event, Invalid, Kind, Record};
use super::mutex;
use super::value::Value;
use std::fmt::{self, Display};

/// A built-in specification.
#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
pub(crate) enum Specification {
    /// One value: read, write
    Register,
    /// One value: read, write, cas
    CasRegister,
    /// A value for each key: get, put, cas, append, delete
    #[value(alias = "key-value")]
    Kv,
    /// First in, first out: enqueue, dequeue
    Queue,
    /// Mutual exclusion with increasing fencing tokens, if it has any: acquire, release
    Lock,
    /// A lock without tokens that any process may release: acquire, release
    Mutex,
    /// What `Lock` means for a history without tokens: only the holder may release.
    #[value(skip)]
    OwnedMutex,
}

impl Specification {
    /// The name on the command line.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Specification::Register => "register",
            Specification::CasRegister => "cas-register",
            Specification::Kv => "kv",
            Specification::Queue => "queue",
            Specification::Lock | Specification::OwnedMutex => "lock",
            Specification::Mutex => "mutex",
        }
    }

    /// Whether the object is a register or a set of registers, and so has an initial value.
    pub(crate) fn has_registers(self) -> bool {
        matches!(self, Specification::Register | Specification::CasRegister | Specification::Kv)
    }

    /// Whether the object is a lock without tokens.
    pub(super) fn is_mutex(self) -> bool {
        matches!(self, Specification::Mutex | Specification::OwnedMutex)
    }

    /// Whether any specification has this function.
    pub(super) fn any_has(function: &str) -> bool {
        <Self as clap::ValueEnum>::value_variants().iter().any(|spec| spec.functions().contains(&function))
    }

    fn functions(self) -> &'static [&'static str] {
        match self {
            Specification::Register => &["read", "write", "get", "put"],
            Specification::CasRegister => &["read", "write", "cas", "get", "put"],
            Specification::Kv => &["get", "put", "cas", "append", "delete", "read", "write"],
            Specification::Queue => &["enqueue", "dequeue"],
            Specification::Lock | Specification::Mutex | Specification::OwnedMutex => &["acquire", "release"],
        }
    }
}

/// An operation on one object. Its response is the value read or dequeued, the token granted, or nil.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) enum Call {
    Read,
    Write(Value),
    /// The expected value, and the new one.
    Cas(Value, Value),
    /// The value is a string.
    Append(Value),
    Enqueue(Value),
    Dequeue,
    /// By this client.
    Acquire(u64),
    /// Ends the grant that this client holds.
    ReleaseOwn(u64),
    /// Ends the grant that has this token.
    ReleaseToken(i128),
}

impl Call {
    /// Whether the response carries a value.
    pub(super) fn has_result(&self) -> bool {
        matches!(self, Call::Read | Call::Dequeue | Call::Acquire(_))
    }
}

/// Prints the arguments, each after a space.
impl Display for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Call::Read | Call::Dequeue | Call::Acquire(_) | Call::ReleaseOwn(_) => Ok(()),
            Call::Write(value) | Call::Append(value) | Call::Enqueue(value) => {
                write!(f, " {}", value.brief())
            }
            Call::Cas(from, to) => write!(f, " [{} {}]", from.brief(), to.brief()),
            Call::ReleaseToken(token) => write!(f, " {token}"),
        }
    }
}

/// A record's meaning under a specification.
pub(super) struct Interpreted {
    pub(super) key: Option<Value>,
    pub(super) call: Call,
    /// Nil unless the operation succeeded and has a result.
    pub(super) response: Value,
}

/// Interprets an operation of `client`.
pub(super) fn interpret(spec: Specification, record: &Record, client: u64) -> Result<Interpreted, Invalid> {
    let invocation = &record.invocation;
    let function = invocation.function.as_str();
    if !spec.functions().contains(&function) {
        let known = spec.functions().join(", ");
        let cause = format!(
            "the specification {} has no function `{function}`; expected one of {known}",
            spec.name()
        );
        return Err(invocation.invalid(cause));
    }
    let has_pairs = spec == Specification::Kv || spec.is_mutex() && mutex::has_only_key(invocation);
    let is_tuple = has_pairs && invocation.key.is_none();
    let (key, argument) = key_and_value(invocation, is_tuple)?;
    let success = record.completion.as_ref().filter(|completion| completion.kind == Kind::Ok);
    let mut result = None;
    if let Some(success) = success {
        let (own_key, value) = key_and_value(success, is_tuple)?;
        if let Some((own, key)) = own_key.zip(key).filter(|(own, key)| own != key) {
            let cause = format!(
                "expected the key {} of line {}, found {}",
                key.brief(),
                invocation.line,
                own.brief()
            );
            return Err(success.invalid(cause));
        }
        result = value;
    }

    let owner = (spec == Specification::OwnedMutex).then_some(&invocation.process);
    let call = match function {
        "acquire" if spec.is_mutex() => Ok(Call::Cas(mutex::free(), mutex::held(owner))),
        "release" if spec.is_mutex() => Ok(Call::Cas(mutex::held(owner), mutex::free())),
        "read" | "get" => read(invocation, argument),
        "delete" => Ok(Call::Write(Value::Nil)),
        "dequeue" => Ok(Call::Dequeue),
        "acquire" => Ok(Call::Acquire(client)),
        _ => {
            let argument = agreed(invocation, argument, success.zip(result))?;
            update(function, argument, client)
        }
    };
    let call = call.map_err(|cause| invocation.invalid(cause))?;
    let response = match success.filter(|_| call.has_result()) {
        Some(success) => response(&call, result).map_err(|cause| success.invalid(cause))?,
        None => Value::Nil,
    };
    Ok(Interpreted { key: key.cloned(), call, response })
}

/// An event's key and value. With `is_tuple`, both are in the field `value`, as Jepsen writes independent keys.
fn key_and_value(event: &Event, is_tuple: bool) -> Result<(Option<&Value>, Option<&Value>), Invalid> {
    match event.value.as_ref() {
        value if !is_tuple => Ok((event.key.as_ref(), value)),
        None if event.kind == Kind::Ok => Ok((None, None)),
        value => match value.and_then(Value::pair) {
            Some((key, value)) => Ok((Some(key), Some(value))),
            None => {
                Err(event.invalid("expected a field `key`, or a value of the form [key value]".to_owned()))
            }
        },
    }
}

fn read(invocation: &Event, argument: Option<&Value>) -> Result<Call, String> {
    // In an entry with `start` and `end`, the value is the result.
    match argument.and_then(Value::pair) {
        Some((key, Value::Nil)) if !invocation.is_whole => Err(format!(
            "a read has no argument, but this one seems to name the key {}; `--spec kv` reads [key value] pairs",
            key.brief()
        )),
        _ => Ok(Call::Read),
    }
}

/// The argument of an update. The invocation or the completion may leave it nil; otherwise both must agree.
fn agreed<'v>(
    invocation: &Event,
    argument: Option<&'v Value>,
    success: Option<(&Event, &'v Value)>,
) -> Result<Option<&'v Value>, Invalid> {
    match (argument, success) {
        (_, None | Some((_, Value::Nil))) => Ok(argument),
        (None | Some(Value::Nil), Some((_, repeated))) => Ok(Some(repeated)),
        (Some(argument), Some((_, repeated))) if argument == repeated => Ok(Some(argument)),
        (Some(argument), Some((success, repeated))) => Err(success.invalid(format!(
            "expected the value {} of the invocation at line {}, found {}",
            argument.brief(),
            invocation.line,
            repeated.brief()
        ))),
    }
}

fn update(function: &str, argument: Option<&Value>, client: u64) -> Result<Call, String> {
    let expected =
        |what: &str, found: &Value| format!("`{function}` expects {what}, found {}", found.brief());
    match (function, argument) {
        ("release", None | Some(Value::Nil)) => Ok(Call::ReleaseOwn(client)),
        (_, None) => Err("the field `value` is missing".to_owned()),
        ("release", Some(value)) => {
            token(value).map(Call::ReleaseToken).ok_or_else(|| expected("a fencing token or nil", value))
        }
        ("cas", Some(value)) => match value.pair() {
            Some((from, to)) => Ok(Call::Cas(from.clone(), to.clone())),
            None => Err(expected("a value of the form [old new]", value)),
        },
        ("append", Some(value @ Value::Text(_))) => Ok(Call::Append(value.clone())),
        ("append", Some(value)) => Err(expected("a string", value)),
        ("enqueue", Some(Value::Nil)) => {
            Err("nil cannot be enqueued: it stands for an empty queue".to_owned())
        }
        ("enqueue", Some(value)) => Ok(Call::Enqueue(value.clone())),
        (_, Some(value)) => Ok(Call::Write(value.clone())),
    }
}

fn response(call: &Call, result: Option<&Value>) -> Result<Value, String> {
    let result = result.ok_or("the field `value`, with the result, is missing")?;
    match call {
        Call::Acquire(_) => token(result).map(Value::Integer).ok_or_else(|| {
            format!(
                "expected an integer fencing token as the result, found {}; `--spec mutex` ignores tokens",
                result.brief()
            )
        }),
        _ => Ok(result.clone()),
    }
}

/// A fencing token: an integer, or a map that has one under `fence` or `token`.
pub(super) fn token(value: &Value) -> Option<i128> {
    match value {
        Value::Integer(token) => Some(*token),
        Value::Map(entries) => {
            token(&entries.iter().find(|(key, _)| matches!(key.name(), Some("fence" | "token")))?.1)
        }
        _ => None,
    }
}
