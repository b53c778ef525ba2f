//! Runs the commands of sdks/compliance with this package.

mod long_work;
mod readers;
mod typed;

use myelin::{
    field, Agent, ConnectionEvent, Error, Limits, Listener, Message, Operation, Reader, Signal,
    Stream,
};
use std::collections::HashMap;
use std::io::{self, BufRead, Read, Write};
use std::sync::{mpsc, Arc, Condvar, Mutex};
use std::time::{Duration, Instant};

/// One connection, and what was opened on it.
struct Driver {
    agent: Option<Arc<Agent>>,
    long_work: long_work::Opened,
    listeners: HashMap<String, Listener>,
    readers: HashMap<String, Reader>,
    stream: Option<Stream>,
    shared: Arc<Shared>,
    messages: mpsc::Receiver<String>,
    events: Option<mpsc::Receiver<ConnectionEvent>>,
}

/// What handlers use.
struct Shared {
    arrived: Mutex<mpsc::Sender<String>>,
    has_stumbled: Mutex<bool>,
    is_released: Mutex<bool>,
    released: Condvar,
}

impl Shared {
    fn note(&self, kind: &str, text: &str) {
        let _ = self.arrived.lock().unwrap().send(format!("{kind} {text}"));
    }

    fn await_cancellation(&self, signal: &Signal) -> Result<(), Error> {
        let reason = signal.sleep(Duration::MAX).expect_err("a cancellation");
        self.note("cancelled", &reason.code);
        Err(reason)
    }
}

impl Driver {
    fn new() -> Driver {
        let (arrived, messages) = mpsc::channel();
        let (has_stumbled, is_released) = (Mutex::new(false), Mutex::new(false));
        let shared = Shared {
            arrived: Mutex::new(arrived),
            has_stumbled,
            is_released,
            released: Condvar::new(),
        };
        Driver {
            agent: None,
            long_work: Default::default(),
            listeners: HashMap::new(),
            readers: HashMap::new(),
            stream: None,
            shared: Arc::new(shared),
            messages,
            events: None,
        }
    }

    fn run(&mut self, name: &str, line: &str) -> Result<String, Error> {
        let words = |count: usize| {
            let mut parts: Vec<&str> = line.splitn(count + 1, ' ').collect();
            parts.resize(count + 1, "");
            parts
        };
        match name {
            "connect" | "reconnect" => {
                let (w, list) = (words(2), |word: &str| {
                    word.split(',').map(str::to_owned).collect::<Vec<_>>()
                });
                let (types, peers) = (list(w[1]), list(w[2]));
                let (types, peers): (Vec<&str>, Vec<&str>) = (
                    types.iter().map(|one| &**one).collect(),
                    peers.iter().map(|one| &**one).collect(),
                );
                let limits = Limits {
                    types: (w[1] != "-").then_some(&types),
                    peers: (w[2] != "-").then_some(&peers),
                };
                let (report, events) = mpsc::channel();
                self.events = Some(events);
                let agent = match name {
                    "connect" => Agent::connect(w[0], &limits),
                    _ => Agent::connect_reconnecting(w[0], &limits, move |event| {
                        drop(report.send(event))
                    }),
                };
                self.agent = Some(agent?.into());
            }
            "start" => {
                self.agent =
                    Some(Agent::start(&line.split_whitespace().collect::<Vec<_>>())?.into())
            }
            "close" => {
                self.agent = None;
                self.listeners.clear();
                self.readers.clear();
                self.stream = None;
                self.long_work = Default::default();
            }
            "next" => {
                let next = self.messages.recv_timeout(Duration::from_secs(20));
                return next.map_err(|_| Error::failed("no message came"));
            }
            "release" => {
                *self.shared.is_released.lock().unwrap() = true;
                self.shared.released.notify_all();
            }
            "reader" => self.open_reader(&words(2))?,
            "ended" => self.readers[line].ended.sleep(Duration::from_secs(20))?,
            "leave" if self.readers.contains_key(line) => drop(self.readers.remove(line)),
            "leave" if !self.listeners.contains_key(line) => self.long_work.worker = None,
            "leave" => drop(self.listeners.remove(line)),
            "abandon" => self.stream = None,
            "write" | "end" | "read" => return self.use_stream(name, line),
            "event" => {
                return Ok(String::from(
                    match self.events.as_ref().map(|events| events.recv()) {
                        Some(Ok(ConnectionEvent::Lost(_))) => "lost",
                        Some(Ok(ConnectionEvent::Back(_))) => "back",
                        Some(Ok(ConnectionEvent::Refused(..))) => "refused",
                        _ => "none",
                    },
                ))
            }
            _ => return self.operate(name, &words),
        }
        Ok(String::new())
    }

    fn use_stream(&mut self, name: &str, line: &str) -> Result<String, Error> {
        let stream = self.stream.as_mut().expect("a stream");
        let mut text = Vec::new();
        let done = match name {
            "write" => stream.write_all(&payload(line)),
            "read" => stream.read_to_end(&mut text).map(drop),
            _ => {
                stream.finish();
                Ok(())
            }
        };
        match done {
            Ok(()) if name == "read" => Ok(describe(&text)),
            Ok(()) => Ok(String::new()),
            Err(error) => Err(error
                .get_ref()
                .and_then(|cause| cause.downcast_ref::<Error>())
                .expect("a cause")
                .clone()),
        }
    }

    fn operate<'a>(
        &mut self,
        name: &str,
        words: &dyn Fn(usize) -> Vec<&'a str>,
    ) -> Result<String, Error> {
        let Some(agent) = &self.agent else {
            // The agent is dropped, so a program that uses it does not compile.
            let mut closed = Error::failed("the agent is closed");
            closed.code = "DOOR_CLOSED".to_owned();
            return Err(closed);
        };
        let (one, two, three) = (words(1), words(2), words(3));
        match name {
            "send" => agent.send(two[0], two[1], &payload(two[2]))?,
            "deliver" => {
                let options = "{\"delivery\":\"at-least-once\"}";
                agent.operate(
                    Operation::Message,
                    two[0],
                    two[1],
                    options,
                    &payload(two[2]),
                )?;
            }
            "burst" => {
                let text = payload(three[3]);
                let count: usize = three[2].parse().expect("a number");
                return std::thread::scope(|scope| {
                    let send = || {
                        (0..count.div_ceil(50))
                            .try_for_each(|_| agent.send(three[0], three[1], &text))
                    };
                    let threads: Vec<_> = (0..50.min(count)).map(|_| scope.spawn(send)).collect();
                    threads
                        .into_iter()
                        .try_for_each(|thread| thread.join().expect("no panic"))
                })
                .map(|()| String::new());
            }
            "mail" => {
                let receipt = agent.mail(three[0], three[1], &payload(three[3]), three[2])?;
                return Ok(field(&receipt, "level").unwrap_or_default());
            }
            "keyed" => {
                let (key, receipt) = (three[1], three[2]);
                let options = format!(r#"{{"receipt":"{receipt}","idempotencyKey":"{key}"}}"#);
                let text = payload(three[3]);
                agent.operate(Operation::Message, three[0], "note", &options, &text)?;
            }
            "request" => {
                let timeout = Some(three[2].parse().expect("a number"))
                    .filter(|ms| *ms > 0)
                    .map(Duration::from_millis);
                let answer = agent.request(three[0], three[1], &payload(three[3]), timeout)?;
                return Ok(format!("{} {}", answer.kind, describe(&answer.payload)));
            }
            "publish" => {
                let answer = agent.operate(Operation::Publish, "", one[0], "", &payload(one[1]))?;
                return Ok(
                    field(&String::from_utf8_lossy(&answer.payload), "delivered")
                        .unwrap_or_default(),
                );
            }
            "call" => return agent.call(one[0], one[1]),
            "stream" => self.stream = Some(agent.stream(two[0], two[1])?),
            "accept" => {
                let echo = |mut stream: Stream| {
                    let mut bytes = [0; 4096];
                    while let Ok(count) = stream.read(&mut bytes) {
                        if count == 0 {
                            return stream.finish();
                        }
                        if stream.write_all(&bytes[..count]).is_err() {
                            break;
                        }
                    }
                };
                self.listeners
                    .insert(one[0].to_owned(), agent.accept(one[0], echo)?);
            }
            "handle" | "serve" => {
                let shared = self.shared.clone();
                let handler =
                    move |message: &Message, signal: &Signal| obey(message, signal, &shared);
                let listener = match name {
                    "serve" => agent.serve(two[0], two[1], handler)?,
                    _ => agent.handle_with(one[0], "", handler)?,
                };
                self.listeners.insert(one[0].to_owned(), listener);
            }
            "produce" => {
                let shared = self.shared.clone();
                let listener = agent.handle_streamed(one[0], "", move |message, answering| {
                    long_work::produce(message, answering, &shared)
                })?;
                self.listeners.insert(one[0].to_owned(), listener);
            }
            "subscribe" | "inbox" | "share" => {
                let types = format!("{{\"types\":[\"{}\"]}}", one[0]);
                let (operation, kind, options) = match name {
                    "subscribe" => (Operation::Subscribe, one[0], ""),
                    "inbox" if one[0] == "-" => (Operation::Inbox, "", ""),
                    "inbox" => (Operation::Inbox, "", &*types),
                    _ => (Operation::Listen, one[0], "{\"isShared\":true}"),
                };
                let shared = self.shared.clone();
                let listener = agent.listen(operation, kind, options, move |message| {
                    obey(message, &Signal::new(), &shared)
                })?;
                self.listeners.insert(one[0].to_owned(), listener);
            }
            _ => return self.long_work.run(agent, name, words, &self.shared),
        }
        Ok(String::new())
    }
}

/// Does what a message says, and answers with its text.
fn obey(message: &Message, signal: &Signal, shared: &Shared) -> Result<Vec<u8>, Error> {
    shared.note(&message.kind, &describe(&message.payload));
    let is_soon = |deadline: Instant| {
        (Instant::now()..Instant::now() + Duration::from_secs(10)).contains(&deadline)
    };
    match &*message.payload {
        b"refuse" => return Err(Error::refused("not today")),
        b"break" => return Err(Error::failed("a secret of the program")),
        b"stumble" if !std::mem::replace(&mut *shared.has_stumbled.lock().unwrap(), true) => {
            return Err(Error::failed("for the first time"));
        }
        b"wait" => shared.await_cancellation(signal)?,
        b"deadline" if signal.deadline().is_some_and(is_soon) => return Ok(payload("soon")),
        b"slow" => std::thread::sleep(Duration::from_secs(1)),
        b"hold" => drop(
            shared
                .released
                .wait_while(shared.is_released.lock().unwrap(), |is_released| {
                    !*is_released
                }),
        ),
        _ => {}
    }
    Ok(message.payload.clone())
}

/// Reads a text: - is empty, and *N is N times x.
fn payload(text: &str) -> Vec<u8> {
    match text.strip_prefix('*') {
        Some(count) => vec![b'x'; count.parse().expect("a number")],
        None if text == "-" => Vec::new(),
        None => text.as_bytes().to_vec(),
    }
}

/// The reverse of `payload`.
fn describe(bytes: &[u8]) -> String {
    match bytes.len() {
        0 => "-".to_owned(),
        101.. if bytes.iter().all(|byte| *byte == b'x') => format!("*{}", bytes.len()),
        _ => String::from_utf8_lossy(bytes).into_owned(),
    }
}

fn main() {
    let mut driver = Driver::new();
    for line in io::stdin().lock().lines().map_while(Result::ok) {
        let (name, rest) = line.split_once(' ').unwrap_or((&line, ""));
        if name.ends_with("connect") || name == "start" {
            driver = Driver::new();
        }
        match driver.run(name, rest) {
            Ok(result) if result.is_empty() => println!("ok"),
            Ok(result) => println!("ok {result}"),
            Err(error) => println!("error {}", error.code),
        }
    }
}
