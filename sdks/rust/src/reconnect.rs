//! Gives each operation its link. For [`Agent::connect_reconnecting`], it replaces a link that has ended.

use crate::channel::Restorable;
use crate::frame::Frame;
use crate::link::{lock, Link};
use crate::{Agent, Error, Limits, Signal};
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// How long a new call waits for an agent that is away.
const RETURN_MAX: Duration = Duration::from_secs(10);
/// How often such a call looks for the new link.
const LOOK_PAUSE: Duration = Duration::from_millis(10);
const REDIAL_PAUSE: Duration = Duration::from_millis(100);
/// The pause before something that the agent has refused or ended is opened again.
const RESTORE_PAUSE: Duration = Duration::from_secs(1);

/// What happens to the connection of [`Agent::connect_reconnecting`]. It prints as a line for a log.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum ConnectionEvent {
    /// The connection has ended, for this reason.
    Lost(Error),
    /// The agent with this id answers at the socket. If it has got a new identity, that differs from `Agent::id`.
    Back(String),
    /// The agent refuses to restore what the text names. It is tried again, and reported again if the reason changes.
    Refused(String, Error),
}

pub struct Reconnector {
    /// Cancelled when the agent is dropped.
    closed: Signal,
    /// None if the first link is the only one.
    socket: Option<PathBuf>,
    current: Mutex<Arc<Link>>,
    /// It becomes current when it is restored.
    newest: Mutex<Arc<Link>>,
    registered: Mutex<Vec<Arc<Restorable>>>,
}

impl Agent {
    /// Like [`Agent::connect`] for a program that outlives restarts of its agent. Whenever the connection ends, it
    /// connects with the same socket again and restores listeners and workers, until the agent is dropped.
    ///
    /// A call in flight then fails, and is never sent again. A new call waits 10 s for the agent, and then fails with
    /// `NODE_DAEMON_ABSENT`. The result and the parts of a job resume. `report` runs in the thread that reconnects,
    /// so it should not wait.
    pub fn connect_reconnecting(
        socket: impl AsRef<Path>,
        limits: &Limits,
        report: impl Fn(ConnectionEvent) + Send + 'static,
    ) -> Result<Agent, Error> {
        let (socket, hello) = (socket.as_ref(), limits.hello());
        let agent = Agent::greet(Link::dial(socket)?, None, &hello, Some(socket.to_owned()))?;
        let (reconnector, socket) = (agent.link.clone(), socket.to_owned());
        std::thread::spawn(move || reconnector.run(&socket, &hello, &report));
        Ok(agent)
    }
}

impl Reconnector {
    pub fn new(first: Arc<Link>, socket: Option<PathBuf>) -> Arc<Reconnector> {
        Arc::new(Reconnector {
            closed: Signal::new(),
            socket,
            current: Mutex::new(first.clone()),
            newest: Mutex::new(first),
            registered: Mutex::default(),
        })
    }

    pub fn is_on(&self) -> bool {
        self.socket.is_some()
    }

    /// The link for a new operation.
    pub fn reach(&self, signal: Option<&Signal>) -> Result<Arc<Link>, Error> {
        let mut began = None;
        loop {
            let link = lock(&self.current).clone();
            let Some(socket) = self.socket.as_ref().filter(|_| !link.is_open()) else {
                return Ok(link);
            };
            signal.map_or(Ok(()), Signal::check)?;
            if began.get_or_insert_with(Instant::now).elapsed() >= RETURN_MAX {
                let path = socket.display();
                let message = format!("the agent at {path} has ended, so nothing was sent; start it with \"myelin up\"");
                return Err(Error::new("NODE_DAEMON_ABSENT", &message));
            }
            self.closed.sleep(LOOK_PAUSE)?;
        }
    }

    /// Sends an operation once, and waits for the answer.
    pub fn operate(&self, frame: Frame, signal: Option<&Signal>) -> Result<Frame, Error> {
        self.reach(signal)?.operate_until(frame, None, signal)
    }

    pub fn call(
        &self,
        method: &str,
        parameters: &str,
        signal: Option<&Signal>,
    ) -> Result<String, Error> {
        self.reach(signal)?.call(method, parameters, signal)
    }

    /// Repeats an operation that only reads, for as long as restarts of the agent interrupt it.
    pub fn resume<T>(
        &self,
        signal: Option<&Signal>,
        mut read: impl FnMut() -> Result<T, Error>,
    ) -> Result<T, Error> {
        loop {
            match read() {
                Err(error) if self.is_interruption(&error) => {
                    signal.unwrap_or(&self.closed).sleep(REDIAL_PAUSE)?
                }
                outcome => return outcome,
            }
        }
    }

    /// Whether the error says that the agent is away or shutting down, and this is waiting for it.
    pub fn is_interruption(&self, error: &Error) -> bool {
        let is_away = error.code.ends_with("_CLOSED") || error.code == "NODE_DAEMON_ABSENT";
        is_away && self.is_on() && self.closed.check().is_ok()
    }

    pub fn register(&self, one: Restorable) {
        if self.is_on() {
            lock(&self.registered).push(Arc::new(one));
        }
    }

    /// Drops the handlers of what the program has closed.
    pub fn prune(&self) {
        let mut registered = lock(&self.registered);
        let (open, closed): (Vec<_>, Vec<_>) =
            registered.drain(..).partition(|one| one.is_wanted());
        *registered = open;
        // A handler may own something that needs the lock when it is dropped.
        drop(registered);
        drop(closed);
    }

    pub fn close(&self, limit: Duration) {
        let current = lock(&self.current).clone();
        crate::drain::drain(&current, limit);
        let reason = Error::closed("the connection is closed");
        // First, so that nothing takes the end of the link for a restart.
        self.closed.abort(reason.clone());
        let link = lock(&self.newest).clone();
        link.close_workers();
        link.close(reason.clone());
        let registered = std::mem::take(&mut *lock(&self.registered));
        for one in registered {
            one.finish(reason.clone());
        }
    }

    fn run(
        &self,
        socket: &Path,
        hello: &str,
        report: &dyn Fn(ConnectionEvent),
    ) -> Result<(), Error> {
        let mut link = lock(&self.current).clone();
        loop {
            let reason = loop {
                match link.ended.sleep(RESTORE_PAUSE) {
                    Ok(()) => self.restore(&link, report),
                    Err(reason) => break reason,
                }
            };
            self.closed.check()?;
            report(ConnectionEvent::Lost(reason));
            let mut refusal = String::new();
            let id;
            (link, id) = loop {
                self.closed.sleep(REDIAL_PAUSE)?;
                match self.redial(socket, hello) {
                    Ok(greeted) => break greeted,
                    Err(error) => self.refuse("the connection", error, &mut refusal, report),
                }
            };
            // First, so that the calls that wait find their handlers.
            self.restore(&link, report);
            *lock(&self.current) = link.clone();
            self.closed.check()?;
            report(ConnectionEvent::Back(id));
        }
    }

    fn redial(&self, socket: &Path, hello: &str) -> Result<(Arc<Link>, String), Error> {
        let link = Link::dial(socket)?;
        *lock(&self.newest) = link.clone();
        if let Err(reason) = self.closed.check() {
            link.close(reason);
        }
        let program = lock(&lock(&self.current).program).clone();
        link.greet(hello, &program).map(|id| (link, id))
    }

    fn restore(&self, link: &Arc<Link>, report: &dyn Fn(ConnectionEvent)) {
        let registered = lock(&self.registered).clone();
        for one in registered {
            let mut refusal = lock(&one.refusal);
            match one.restore(link) {
                Ok(()) => refusal.clear(),
                Err(error) => self.refuse(&one.name, error, &mut refusal, report),
            }
        }
    }

    fn refuse(
        &self,
        name: &str,
        error: Error,
        last: &mut String,
        report: &dyn Fn(ConnectionEvent),
    ) {
        if self.closed.check().is_ok()
            && !self.is_interruption(&error)
            && *last != error.to_string()
        {
            *last = error.to_string();
            report(ConnectionEvent::Refused(name.to_owned(), error));
        }
    }
}

impl fmt::Display for ConnectionEvent {
    fn fmt(&self, target: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Lost(reason) => write!(target, "the agent has ended; reconnecting: {reason}"),
            Self::Back(id) => write!(target, "the agent {id} is back"),
            Self::Refused(name, reason) => {
                write!(
                    target,
                    "the agent refuses to restore {name}; trying again: {reason}"
                )
            }
        }
    }
}
