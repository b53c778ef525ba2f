//! Agents that identify themselves, find each other and talk, encrypted from end to end.
//!
//! The work is done by an agent in another process, the command `myelin`. [`Agent::start`] starts one for this
//! program, and [`Agent::connect`] connects with one that is running. Functions wait until they are done; an
//! agent can be used from many threads at once.

mod channel;
mod drain;
mod error;
mod frame;
mod handling;
mod job;
mod json;
mod link;
pub mod methods;
mod reader;
mod reconnect;
mod signal;
mod stream;
mod values;
mod worker;

pub use error::Error;
pub use handling::Answering;
pub use job::{Job, Part, Parts};
pub use json::{field, items, member, quote};
pub use methods::{Items, Json};
pub use reader::Reader;
pub use reconnect::ConnectionEvent;
pub use signal::Signal;
pub use stream::Stream;
pub use values::Values;
pub use worker::{RunningJob, Worker};

use channel::OpenChannel;
use frame::Frame;
use handling::Source;
use link::{Link, Taker};
use reconnect::Reconnector;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// An agent ends by itself once its last messages have arrived or stand still.
/// A full queue takes this long at the minimum rate.
const EXIT_MAX: Duration = Duration::from_secs(1200);

/// A connection with an agent. Dropping it ends an agent that this program has started.
pub struct Agent {
    /// The agent id, by which peers know the agent.
    pub id: String,
    link: Arc<Reconnector>,
    child: Option<Child>,
}

/// A message or an answer.
pub struct Message {
    /// The agent id of the sender.
    pub peer: String,
    /// The message type, or the topic.
    pub kind: String,
    /// What it says.
    pub payload: Vec<u8>,
    /// Whether the sender waits for an answer.
    pub is_request: bool,
    /// JSON with details of mail, a group or a retained topic, such as `cursor` and `attempts`, or empty.
    pub details: String,
}

/// An open channel, on which messages or streams arrive. Dropping it ends that.
#[must_use = "the channel is closed when this is dropped"]
pub struct Listener {
    _channel: OpenChannel,
    /// It is closed after this one.
    outer: Option<Box<Listener>>,
}

/// What a program is limited to. A type that ends in `*` stands for all that begin like it.
#[derive(Default)]
pub struct Limits<'a> {
    /// Message types and topics.
    pub types: Option<&'a [&'a str]>,
    /// Agents, by id or name.
    pub peers: Option<&'a [&'a str]>,
}

/// The operations that [`Agent::operate`] and [`Agent::listen`] start.
#[derive(Clone, Copy)]
#[repr(u8)]
#[allow(missing_docs)]
pub enum Operation {
    Message = frame::MESSAGE,
    Request = frame::REQUEST,
    Listen = frame::LISTEN,
    Subscribe = frame::SUBSCRIBE,
    Inbox = frame::INBOX,
    Publish = frame::PUBLISH,
    Call = frame::CALL,
}

impl Agent {
    /// Starts an agent for this program, with the flags of the command `myelin door`. The environment variable
    /// `MYELIN_COMMAND` may name another command.
    pub fn start(flags: &[&str]) -> Result<Agent, Error> {
        let given = std::env::var("MYELIN_COMMAND").unwrap_or_default();
        let mut words = given.split_whitespace();
        let mut command = Command::new(words.next().unwrap_or("myelin"));
        command
            .args(words)
            .arg("door")
            .args(flags)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped());
        let mut child = command
            .spawn()
            .map_err(|error| Error::closed(&error.to_string()))?;
        let (Some(input), Some(output)) = (child.stdout.take(), child.stdin.take()) else {
            return Err(Error::closed("the agent has no standard input and output"));
        };
        Agent::greet(
            Link::open(input, output),
            Some(child),
            &Limits::default().hello(),
            None,
        )
    }

    /// Connects with a running agent, at `door.sock` in its home.
    pub fn connect(socket: impl AsRef<Path>, limits: &Limits) -> Result<Agent, Error> {
        Agent::greet(Link::dial(socket.as_ref())?, None, &limits.hello(), None)
    }

    /// With a socket, it is going to reconnect there.
    fn greet(
        link: Arc<Link>,
        child: Option<Child>,
        hello: &str,
        socket: Option<PathBuf>,
    ) -> Result<Agent, Error> {
        let mut agent = Agent {
            id: String::new(),
            link: Reconnector::new(link.clone(), socket),
            child,
        };
        agent.id = link.greet(hello, "")?;
        Ok(agent)
    }

    /// Sends a message to a peer, by its agent id or name. It may be lost.
    pub fn send(&self, peer: &str, kind: &str, payload: &[u8]) -> Result<(), Error> {
        self.operate(Operation::Message, peer, kind, "", payload)
            .map(drop)
    }

    /// Sends a message that waits on disk until the peer has it. The receipt says how far it has to come: none,
    /// sent, stored, delivered or read. The result is the signed receipt as JSON, and empty for none.
    pub fn mail(
        &self,
        peer: &str,
        kind: &str,
        payload: &[u8],
        receipt: &str,
    ) -> Result<String, Error> {
        let options = format!("{{\"receipt\":{}}}", quote(receipt));
        self.operate(Operation::Message, peer, kind, &options, payload)
            .map(text)
    }

    /// Asks a peer, and waits for the answer.
    pub fn request(
        &self,
        peer: &str,
        kind: &str,
        payload: &[u8],
        timeout: Option<Duration>,
    ) -> Result<Message, Error> {
        let options = timeout.map(|timeout| format!("{{\"timeoutMs\":{}}}", timeout.as_millis()));
        self.operate(
            Operation::Request,
            peer,
            kind,
            &options.unwrap_or_default(),
            payload,
        )
    }

    /// The same with options as JSON, such as `timeoutMs`, and with a signal that cancels the request.
    pub fn request_with(
        &self,
        peer: &str,
        kind: &str,
        payload: &[u8],
        options: &str,
        signal: Option<&Signal>,
    ) -> Result<Message, Error> {
        let frame = Frame::new(frame::REQUEST, peer, kind, options, payload);
        self.link.operate(frame, signal).map(message)
    }

    /// Asks one other agent that serves the topic. It has the options of a request, and `balance`, `key` and
    /// `isRepeatable`.
    pub fn anycast(
        &self,
        topic: &str,
        kind: &str,
        payload: &[u8],
        options: &str,
        signal: Option<&Signal>,
    ) -> Result<Message, Error> {
        let options = json::object(options, &[("topic", &quote(topic))])?;
        self.request_with("", kind, payload, &options, signal)
    }

    /// Sends a message to all peers that have subscribed to the topic.
    pub fn publish(&self, topic: &str, payload: &[u8]) -> Result<(), Error> {
        self.operate(Operation::Publish, "", topic, "", payload)
            .map(drop)
    }

    /// Calls a method of the agent. Parameters and result are JSON. spec/sdk-protocol.md lists the
    /// methods, such as `status`, `peers` and `vault-get`.
    pub fn call(&self, method: &str, parameters: &str) -> Result<String, Error> {
        self.link.call(method, parameters, None)
    }

    /// Returns a token with which one other agent can join this one.
    pub fn invite(&self) -> Result<String, Error> {
        Ok(field(&self.call("invite", "")?, "token").unwrap_or_default())
    }

    /// Gets to know the agent that has made the token.
    pub fn join(&self, token: &str) -> Result<(), Error> {
        self.call("join", &format!("{{\"token\":{}}}", quote(token)))
            .map(drop)
    }

    /// Any operation, with the options of spec/sdk-protocol.md as JSON.
    pub fn operate(
        &self,
        operation: Operation,
        peer: &str,
        kind: &str,
        options: &str,
        payload: &[u8],
    ) -> Result<Message, Error> {
        let frame = Frame::new(operation as u8, peer, kind, options, payload);
        self.link.operate(frame, None).map(message)
    }

    /// Handles messages and requests of the type, one after the other, in a thread of its own. The result answers
    /// a request. For long work, use [`Agent::handle_with`].
    pub fn handle<F>(&self, kind: &str, handler: F) -> Result<Listener, Error>
    where
        F: Fn(&Message) -> Result<Vec<u8>, Error> + Send + 'static,
    {
        self.listen(Operation::Listen, kind, "", handler)
    }

    /// The same for other channels: `Subscribe` (the type is the topic) and `Inbox`, and for options. The
    /// handler of an `Inbox` works like that of a [`Reader`].
    pub fn listen<F>(
        &self,
        operation: Operation,
        kind: &str,
        options: &str,
        handler: F,
    ) -> Result<Listener, Error>
    where
        F: Fn(&Message) -> Result<Vec<u8>, Error> + Send + 'static,
    {
        if matches!(operation, Operation::Inbox) {
            let handler = move |message: &Message| handler(message).map(drop);
            let reader = self.read((frame::INBOX, 0), kind, options, handler)?;
            return Ok(reader.listener);
        }
        let (taker_for, options) = (
            handling::in_order(self.link.is_on(), Source::Peers, handler),
            options.to_owned(),
        );
        self.open(operation as u8, kind, move |link| {
            Ok((options.clone(), taker_for(link)))
        })
    }

    /// Opens a stream to a peer.
    pub fn stream(&self, peer: &str, kind: &str) -> Result<Stream, Error> {
        let link = self.link.reach(None)?;
        let (mut stream, taker) = Stream::new(link.clone(), 0, peer);
        let frame = Frame::new(frame::STREAM, peer, kind, "", &[]);
        stream.id = link.operate(frame, Some(taker))?.id;
        Ok(stream)
    }

    /// Calls the handler, in a thread of its own, for each stream that a peer opens with the type.
    pub fn accept<F: Fn(Stream) + Send + Sync + 'static>(
        &self,
        kind: &str,
        handler: F,
    ) -> Result<Listener, Error> {
        let handler = Arc::new(handler);
        self.open(frame::ACCEPT, kind, move |link| {
            let (link, handler) = (Arc::downgrade(link), handler.clone());
            let taker = move |taken: Result<Frame, Error>| {
                let (Ok(frame), Some(link)) = (taken, link.upgrade()) else {
                    return;
                };
                if frame.op != frame::STREAM {
                    return;
                }
                // Its first bytes can follow at once.
                let (stream, taker) = Stream::new(link.clone(), frame.id, &frame.peer);
                link.add(frame.id, taker);
                let handler = handler.clone();
                std::thread::spawn(move || handler(stream));
            };
            Ok((String::new(), Arc::new(taker)))
        })
    }

    /// `prepare` gives the options and the taker for a link.
    fn open(
        &self,
        op: u8,
        kind: &str,
        prepare: impl Fn(&Arc<Link>) -> Result<(String, Taker), Error> + Send + Sync + 'static,
    ) -> Result<Listener, Error> {
        let name = match op {
            frame::INBOX => "the inbox".to_owned(),
            _ => format!("the listener of {}", quote(kind)),
        };
        let kind = kind.to_owned();
        let channel = OpenChannel::new(&self.link, name, Signal::new(), move |link| {
            let (options, taker) = prepare(link)?;
            let frame = Frame::new(op, "", &kind, &options, &[]);
            Ok(link.operate(frame, Some(taker))?.id)
        })?;
        Ok(Listener {
            _channel: channel,
            outer: None,
        })
    }
}

impl Limits<'_> {
    /// The options of hello.
    fn hello(&self) -> String {
        let mut options = String::from("{\"version\":1");
        for (name, list) in [("types", self.types), ("peers", self.peers)] {
            options.extend(list.map(|list| format!(",\"{name}\":{}", json::list(list))));
        }
        options + "}"
    }
}

fn message(frame: Frame) -> Message {
    let Frame {
        op,
        peer,
        kind,
        options,
        payload,
        ..
    } = frame;
    Message {
        peer,
        kind,
        payload,
        is_request: op == frame::REQUEST,
        details: options,
    }
}

fn text(answer: Message) -> String {
    String::from_utf8_lossy(&answer.payload).into_owned()
}

impl Agent {
    /// Takes no more work, waits at most this long for running handlers and jobs, and ends the connection. Dropping
    /// the agent does the same with ten seconds.
    pub fn close(self, limit: Duration) {
        self.link.close(limit);
    }
}

impl Drop for Agent {
    fn drop(&mut self) {
        self.link.close(drain::DRAIN_DEFAULT);
        let Some(child) = &mut self.child else { return };
        let started = Instant::now();
        while matches!(child.try_wait(), Ok(None)) {
            if started.elapsed() > EXIT_MAX {
                let _ = child.kill();
                let _ = child.wait();
            }
            std::thread::sleep(Duration::from_millis(10));
        }
    }
}
