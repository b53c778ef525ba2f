//! Hands what arrives on a channel to a handler, and answers.

use crate::drain::Admitted;
use crate::frame::{self, Frame, CREDIT_BYTES};
use crate::link::{lock, Link, Taker};
use crate::{field, json, message, quote, Agent, Error, Listener, Message, Signal};
use std::panic::{catch_unwind, AssertUnwindSafe};
use std::sync::{mpsc, Arc, Condvar, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// The streamed answer to a request.
pub struct Answering {
    /// Has the deadline, and is cancelled when the caller cancels or dies.
    pub signal: Signal,
    link: Arc<Link>,
    number: u32,
    is_request: bool,
    is_streamed: bool,
    /// The credit for parts, and what tells that it or the signal has changed.
    room: Arc<(Mutex<i64>, Condvar)>,
}

/// Where the messages of a channel come from.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Source {
    Peers,
    /// A reader, which takes one message at a time and can release it.
    Counted,
}

impl Agent {
    /// Like [`Agent::handle`] for long work: each request gets a thread of its own, and a signal with its deadline
    /// that is cancelled when the caller cancels or dies. The options are JSON, such as `isShared`.
    pub fn handle_with<F>(&self, kind: &str, options: &str, handler: F) -> Result<Listener, Error>
    where
        F: Fn(&Message, &Signal) -> Result<Vec<u8>, Error> + Send + Sync + 'static,
    {
        self.handle_at_once(kind, options, move |message, answering| {
            handler(message, &answering.signal).map(|payload| answer(message, payload))
        })
    }

    /// The same for a handler that answers with any number of values. Those for a message are dropped.
    pub fn handle_streamed<F>(
        &self,
        kind: &str,
        options: &str,
        handler: F,
    ) -> Result<Listener, Error>
    where
        F: Fn(&Message, &Answering) -> Result<(), Error> + Send + Sync + 'static,
    {
        self.handle_at_once(kind, options, move |message, answering| {
            if message.is_request && !answering.is_streamed {
                return Err(Error::new(
                    "FABRIC_ANSWER_STREAMED",
                    "the handler answers with a stream",
                ));
            }
            handler(message, answering)?;
            // Values may have been dropped, so this is no clean end.
            answering.signal.check()?;
            Ok(Frame::about(
                if message.is_request {
                    frame::END
                } else {
                    frame::ANSWER
                },
                0,
            ))
        })
    }

    /// Handles the type like [`Agent::handle_with`], and joins the pool that [`Agent::anycast`] calls under the
    /// topic. The agent has to be in a mesh.
    pub fn serve<F>(&self, topic: &str, kind: &str, handler: F) -> Result<Listener, Error>
    where
        F: Fn(&Message, &Signal) -> Result<Vec<u8>, Error> + Send + Sync + 'static,
    {
        let handling = self.handle_with(kind, "", handler)?;
        let options = json::object("", &[("serves", &quote(kind))])?;
        let mut place = self.open(frame::SUBSCRIBE, topic, move |_| {
            Ok((options.clone(), Arc::new(drop)))
        })?;
        place.outer = Some(Box::new(handling));
        Ok(place)
    }

    fn handle_at_once<F>(&self, kind: &str, options: &str, handler: F) -> Result<Listener, Error>
    where
        F: Fn(&Message, &Answering) -> Result<Frame, Error> + Send + Sync + 'static,
    {
        let run = Arc::new(
            move |channel: &Channel, frame: Frame, answering: Answering| {
                channel.run(frame, |message| handler(message, &answering))
            },
        );
        let running = run.clone();
        let lane = lane(self.link.is_on(), move |channel, frame| {
            let answering = Answering::new(&channel.link, &frame);
            running(channel, frame, answering)
        });
        let options = options.to_owned();
        self.open(frame::LISTEN, kind, move |link| {
            let options = json::object(&options, &[("isCancellable", "true")])?;
            let (channel, run) = (Channel::new(link, Source::Peers), run.clone());
            let messages = lane(channel.clone());
            let taker = move |taken: Result<Frame, Error>| match taken {
                Ok(request) if request.op == frame::REQUEST => {
                    let Some(admitted) = channel.admit(&request) else {
                        return;
                    };
                    // Its cancellation can follow at once.
                    let answering = Answering::new(&channel.link, &request);
                    let (channel, run) = (channel.clone(), run.clone());
                    std::thread::spawn(move || {
                        run(&channel, request, answering);
                        drop(admitted);
                    });
                }
                other => messages(other),
            };
            Ok((options, Arc::new(taker)))
        })
    }
}

/// Makes the taker for each link. Messages and requests are handled one after the other, across all links.
pub(crate) fn in_order<F>(
    is_restored: bool,
    source: Source,
    handler: F,
) -> impl Fn(&Arc<Link>) -> Taker
where
    F: Fn(&Message) -> Result<Vec<u8>, Error> + Send + 'static,
{
    let lane = lane(is_restored, move |channel, frame| {
        channel.run(frame, |message| {
            handler(message).map(|payload| answer(message, payload))
        })
    });
    move |link| lane(Channel::new(link, source))
}

/// Makes takers that share one thread. That ends when the result and all its takers are dropped.
fn lane(
    is_restored: bool,
    run: impl Fn(&Channel, Frame) + Send + 'static,
) -> impl Fn(Arc<Channel>) -> Taker {
    let (arrived, frames) = mpsc::channel::<(Arc<Channel>, Frame, Admitted)>();
    std::thread::spawn(move || {
        for (channel, frame, _admitted) in frames {
            // The sender repeats a message whose answer is lost, or learns that it has failed.
            let is_lost = is_restored && !channel.link.is_open();
            let is_left = frame.op == frame::MESSAGE && channel.link.drain.has_begun();
            if frame.number == 0 || !(is_lost || is_left) {
                run(&channel, frame);
            }
        }
    });
    move |channel| {
        let arrived = arrived.clone();
        Arc::new(move |taken| match taken {
            Ok(frame) if frame.op == frame::MESSAGE || frame.op == frame::REQUEST => {
                if let Some(admitted) = channel.admit(&frame) {
                    drop(arrived.send((channel.clone(), frame, admitted)))
                }
            }
            _ => {}
        })
    }
}

fn answer(message: &Message, payload: Vec<u8>) -> Frame {
    let payload = if message.is_request {
        payload
    } else {
        Vec::new()
    };
    Frame {
        payload,
        ..Frame::about(frame::ANSWER, 0)
    }
}

/// A handler that panics has failed, and its caller must not wait for it.
pub(crate) fn surviving<T>(handler: impl FnOnce() -> Result<T, Error>) -> Result<T, Error> {
    catch_unwind(AssertUnwindSafe(handler))
        .unwrap_or_else(|_| Err(Error::failed("the handler has panicked")))
}

struct Channel {
    source: Source,
    link: Arc<Link>,
    /// What was handled, and for which the agent has got no credit yet.
    handled_bytes: Mutex<usize>,
}

impl Channel {
    fn new(link: &Arc<Link>, source: Source) -> Arc<Channel> {
        Arc::new(Channel {
            source,
            link: link.clone(),
            handled_bytes: Mutex::new(0),
        })
    }

    /// A program that is closing refuses a request, and leaves a message to be delivered again.
    fn admit(&self, frame: &Frame) -> Option<Admitted> {
        let admitted = Admitted::new(&self.link);
        if admitted.is_none() && frame.op == frame::REQUEST {
            let (link, number) = (self.link.clone(), frame.number);
            let closing = Error::new("FABRIC_NO_HANDLER", "the program is closing");
            // Writing can wait, and a taker must not.
            std::thread::spawn(move || link.send(&closing.frame(number)));
        }
        admitted
    }

    fn run(&self, frame: Frame, handler: impl FnOnce(&Message) -> Result<Frame, Error>) {
        let (id, number, size) = (frame.id, frame.number, frame.size());
        let message = message(frame);
        let last = surviving(|| handler(&message))
            .and_then(|last| last.check().map(|()| Frame { id: number, ..last }));
        if number != 0 {
            self.link
                .send(&last.unwrap_or_else(|error| self.failure(&error, number)));
        }
        let mut handled = lock(&self.handled_bytes);
        *handled += size;
        if *handled >= CREDIT_BYTES / 4 || self.source == Source::Counted {
            let number = std::mem::take(&mut *handled) as u32;
            self.link.send(&Frame {
                number,
                ..Frame::about(frame::CREDIT, id)
            });
        }
    }

    fn failure(&self, error: &Error, number: u32) -> Frame {
        let options = match (self.source, error.delay) {
            (Source::Peers, _) => String::new(),
            (_, Some(delay)) => format!("{{\"delayMs\":{}}}", delay.as_millis()),
            (Source::Counted, None) => "{\"isFailed\":true}".to_owned(),
        };
        Frame {
            options,
            ..error.frame(number)
        }
    }
}

impl Answering {
    /// Sends one value. It waits while the caller does not read, and fails once the request is cancelled.
    pub fn send(&self, value: &[u8]) -> Result<(), Error> {
        if !self.is_request {
            return Ok(());
        }
        let part = Frame {
            payload: value.to_vec(),
            ..Frame::about(frame::PART, self.number)
        };
        part.check()?;
        let (room, changed) = &*self.room;
        let is_full = |room: &mut i64| *room <= 0 && self.signal.check().is_ok();
        *changed
            .wait_while(lock(room), is_full)
            .unwrap_or_else(PoisonError::into_inner) -= part.size() as i64;
        self.signal.check()?;
        self.link.send(&part);
        Ok(())
    }

    fn new(link: &Arc<Link>, asked: &Frame) -> Answering {
        let option =
            |name| field(&asked.options, name).and_then(|number| number.parse::<f64>().ok());
        let mut signal = Signal::new();
        signal.deadline =
            option("timeoutMs").map(|left| Instant::now() + Duration::from_millis(left as u64));
        let room = Arc::new((
            Mutex::new(option("credit").unwrap_or(0.0) as i64),
            Condvar::new(),
        ));
        let (cancelling, granting) = (signal.clone(), room.clone());
        let taker = move |taken: Result<Frame, Error>| {
            let mut granted = 0;
            match taken {
                Ok(frame) if frame.op == frame::CREDIT => granted = i64::from(frame.number),
                Ok(frame) if frame.op == frame::CANCEL => {
                    cancelling.abort(Error::read(&frame.payload))
                }
                Ok(_) => {}
                Err(reason) => cancelling.abort(reason),
            }
            *lock(&granting.0) += granted;
            granting.1.notify_all();
        };
        let is_request = asked.op == frame::REQUEST;
        if is_request {
            link.add(asked.number, Arc::new(taker));
        }
        Answering {
            signal,
            link: link.clone(),
            number: asked.number,
            is_request,
            is_streamed: asked.flags & frame::STREAMED != 0,
            room,
        }
    }
}

impl Drop for Answering {
    fn drop(&mut self) {
        if self.is_request {
            self.link.remove(self.number);
        }
    }
}
