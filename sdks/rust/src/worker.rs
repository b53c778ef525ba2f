//! Jobs, from the side of their worker.

use crate::channel::{self, OpenChannel};
use crate::drain::{drain_worker, DRAIN_DEFAULT};
use crate::handling::surviving;
use crate::job::{number_of, value_of};
use crate::json::{field, is_one, member, object, quote};
use crate::link::{lock, Link};
use crate::values::follow;
use crate::{Agent, Error, Signal, Values};
use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// How long this process may be frozen before its jobs go to other workers.
const LEASE_MS_DEFAULT: &str = "30000";

/// Takes jobs from a queue. Dropping it drains it for ten seconds; jobs that still run then go to other workers.
#[must_use = "the worker is closed when this is dropped"]
pub struct Worker {
    channel: OpenChannel,
    is_restored: bool,
    /// The latest session. It stays when the channel is taken.
    session: Arc<Mutex<Option<Session>>>,
    /// Cancelled when no more jobs arrive.
    closed: Signal,
}

/// The time of a worker on one link. Its jobs report only there.
#[derive(Clone)]
struct Session {
    link: Arc<Link>,
    id: u32,
    /// The parameters that name it.
    about: String,
    ended: Signal,
}

/// One attempt of a job.
pub struct RunningJob {
    /// The id of the job.
    pub id: String,
    /// JSON.
    pub input: String,
    /// What an earlier attempt has saved last, as JSON.
    pub checkpoint: Option<String>,
    /// Counts from 1.
    pub attempt: u64,
    /// JSON that has `queue`, `fence`, `from`, `submitter` and `trace` too.
    pub details: String,
    /// Is cancelled with `JOB_CANCELLED`, `JOB_TIME_LIMIT`, `JOB_LOST` or `JOB_CLOSED`.
    pub signal: Signal,
    link: Arc<Link>,
    run: String,
}

impl Agent {
    /// Calls the handler, in a thread of its own, for each job that it gets from the queue. The options are JSON or
    /// empty, such as `concurrency` and `at`. The handler returns the result as JSON. After an error, which the
    /// submitter reads, the job is tried again, unless that is [`Error::refused`].
    pub fn work<F>(&self, queue: &str, options: &str, handler: F) -> Result<Worker, Error>
    where
        F: Fn(&RunningJob) -> Result<String, Error> + Send + Sync + 'static,
    {
        let lease = member(options, "leaseMs")
            .is_none()
            .then_some(("leaseMs", LEASE_MS_DEFAULT));
        let parameters = object(
            &object(options, &Vec::from_iter(lease))?,
            &[("queue", &quote(queue))],
        )?;
        let (closed, handler) = (Signal::new(), Arc::new(handler));
        let (session, is_restored) = (Arc::new(Mutex::new(None)), self.link.is_on());
        let (latest, closing) = (session.clone(), closed.clone());
        let open = move |link: &Arc<Link>| {
            let ended = if is_restored {
                Signal::new()
            } else {
                closing.clone()
            };
            let opened = Session::open(link, &parameters, ended, handler.clone())?;
            let mut latest = lock(&latest);
            // The worker may have been dropped meanwhile.
            if is_restored && closing.check().is_err() {
                opened.close();
            }
            Ok(latest.insert(opened).id)
        };
        let name = format!("the worker of {}", quote(queue));
        Ok(Worker {
            channel: OpenChannel::new(&self.link, name, closed.clone(), open)?,
            is_restored,
            session,
            closed,
        })
    }
}

impl Session {
    fn open<F>(
        link: &Arc<Link>,
        parameters: &str,
        ended: Signal,
        handler: Arc<F>,
    ) -> Result<Session, Error>
    where
        F: Fn(&RunningJob) -> Result<String, Error> + Send + Sync + 'static,
    {
        let mut news = follow(link, "job-work", parameters, Some(&ended))?;
        let ready = news.next().unwrap_or_else(|| Err(closed_worker()))?;
        let session = Session {
            link: link.clone(),
            id: news.id(),
            about: object("", &[("worker", &value_of(&ready, "worker"))])?,
            ended,
        };
        let mut workers = lock(&link.workers);
        workers.retain(|(id, _)| link.has(*id));
        workers.push((session.id, session.about.clone()));

        let Session { link, ended, .. } = session.clone();
        std::thread::spawn(move || take_jobs(&link, news, &ended, handler));
        let Session {
            link, ended, about, ..
        } = session.clone();
        let interval = Duration::from_millis(number_of(parameters, "leaseMs").max(200) / 4);
        std::thread::spawn(move || {
            while ended.sleep(interval).is_ok() {
                let _ = link.call("job-beat", &about, None);
            }
        });
        Ok(session)
    }

    fn close(&self) {
        // First, or the end of an aborted handler would count as its failure.
        channel::close(&self.link, self.id);
        self.ended.abort(closed_worker());
    }
}

impl Worker {
    /// Takes no more jobs, waits at most this long for those that run, and closes the worker.
    pub fn drain(self, limit: Duration) -> Result<(), Error> {
        self.close(limit)
    }

    fn close(&self, limit: Duration) -> Result<(), Error> {
        self.channel.take();
        let session = lock(&self.session).take();
        let drained = match &session {
            Some(one) if !self.is_restored || one.link.has(one.id) => {
                drain_worker(&one.link, &one.about, limit)
            }
            _ => Ok(()),
        };
        let reopened = lock(&self.session);
        session
            .iter()
            .chain(reopened.iter())
            .for_each(Session::close);
        self.closed.abort(closed_worker());
        drained
    }

    /// Waits until no more jobs arrive, because the agent has gone for example, and returns why. With
    /// [`Agent::connect_reconnecting`], it waits until the agent is dropped.
    pub fn wait(&self) -> Error {
        loop {
            if let Err(reason) = self.closed.sleep(Duration::MAX) {
                return reason;
            }
        }
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        // It fails if the agent has closed already.
        let _ = self.close(DRAIN_DEFAULT);
    }
}

fn take_jobs<F>(link: &Arc<Link>, news: Values<String>, closed: &Signal, handler: Arc<F>)
where
    F: Fn(&RunningJob) -> Result<String, Error> + Send + Sync + 'static,
{
    let signals = Arc::new(Mutex::new(HashMap::new()));
    for one in news {
        let Ok(one) = one.map_err(|reason| closed.abort(reason)) else {
            break;
        };
        let (run, text) = (value_of(&one, "run"), |name| {
            field(&one, name).unwrap_or_default()
        });
        if text("kind") == "job" {
            let job = RunningJob {
                id: text("id"),
                input: value_of(&one, "input"),
                checkpoint: member(&one, "checkpoint").map(str::to_owned),
                attempt: number_of(&one, "attempt"),
                details: one,
                signal: Signal::new(),
                link: link.clone(),
                run: run.clone(),
            };
            lock(&signals).insert(run, job.signal.clone());
            let (handler, signals) = (handler.clone(), signals.clone());
            std::thread::spawn(move || {
                job.finish(surviving(|| handler(&job)));
                lock(&signals).remove(&job.run);
            });
        } else if let Some(signal) = lock(&signals).get(&run).filter(|_| text("kind") == "abort") {
            signal.abort(Error::new(&text("code"), &text("message")));
        }
    }
    closed.abort(closed_worker());
    for signal in lock(&signals).values() {
        signal.abort(closed_worker());
    }
}

fn closed_worker() -> Error {
    Error::new("JOB_CLOSED", "the worker is closed")
}

impl RunningJob {
    /// Adds a part to the output, as JSON. It waits while the keeper is behind.
    pub fn send(&self, part: &str) -> Result<(), Error> {
        // Within the list, two values would pass for two parts.
        let parts = if is_one(part) {
            format!("[{part}]")
        } else {
            String::new()
        };
        self.report("job-yield", ("parts", &parts), Some(&self.signal))
    }

    /// Stores a checkpoint, as JSON. The next attempt gets it, and its parts follow those sent before.
    pub fn save(&self, checkpoint: &str) -> Result<(), Error> {
        self.report("job-save", ("checkpoint", checkpoint), Some(&self.signal))
    }

    fn report(
        &self,
        method: &str,
        value: (&str, &str),
        signal: Option<&Signal>,
    ) -> Result<(), Error> {
        self.link
            .call(method, &object("", &[("run", &self.run), value])?, signal)
            .map(drop)
    }

    fn finish(&self, outcome: Result<String, Error>) {
        // Another attempt would fail at the same result.
        let is_final = outcome.as_ref().map_or_else(Error::is_final, |_| true);
        let Err(error) =
            outcome.and_then(|result| self.report("job-finish", ("result", &result), None))
        else {
            return;
        };
        let (run, reason) = (&self.run, quote(&error.message));
        let parameters = format!("{{\"run\":{run},\"error\":{reason},\"isFinal\":{is_final}}}");
        let _ = self.link.call("job-finish", &parameters, None);
    }
}
