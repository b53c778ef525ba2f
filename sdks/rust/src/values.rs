//! Streamed answers and methods that stream, from the side of their reader.

use crate::frame::{self, Frame};
use crate::link::{Link, Taker};
use crate::signal::Watch;
use crate::{json, Agent, Error, Message, Signal};
use std::sync::{mpsc, Arc};

/// How far a handler or method may run ahead of its reader.
const CREDIT_BYTES: usize = 64 * 1024;

/// Values that arrive one by one. Their source runs only a little ahead of the reader, and stops when this is
/// dropped. An error is the last item.
#[must_use = "the source is stopped when this is dropped"]
pub struct Values<T> {
    link: Arc<Link>,
    stop: Frame,
    /// Bounded by the credit, and gone after the end.
    arrived: Option<mpsc::Receiver<Result<Frame, Error>>>,
    read: fn(Frame) -> T,
    taken_bytes: usize,
    signal: Option<(Signal, Watch)>,
}

impl Agent {
    /// Asks a peer that answers with any number of values. The option `timeoutMs` limits the whole answer.
    pub fn request_stream(
        &self,
        peer: &str,
        kind: &str,
        payload: &[u8],
        options: &str,
        signal: Option<&Signal>,
    ) -> Result<Values<Message>, Error> {
        let mut first = Frame::new(frame::REQUEST, peer, kind, options, payload);
        first.flags = frame::STREAMED;
        Values::open(&self.link.reach(signal)?, first, signal, crate::message)
    }

    /// Calls a method that streams, such as `vault-changes` or `cluster-lock`, and returns when it has begun.
    /// Parameters and values are JSON.
    pub fn follow(
        &self,
        method: &str,
        parameters: &str,
        signal: Option<&Signal>,
    ) -> Result<Values<String>, Error> {
        follow(&self.link.reach(signal)?, method, parameters, signal)
    }
}

pub(crate) fn follow(
    link: &Arc<Link>,
    method: &str,
    parameters: &str,
    signal: Option<&Signal>,
) -> Result<Values<String>, Error> {
    let first = Frame::new(frame::FOLLOW, "", method, "", parameters.as_bytes());
    Values::open(link, first, signal, |value| value.text())
}

impl<T> Values<T> {
    pub(crate) fn id(&self) -> u32 {
        self.stop.id
    }

    fn open(
        link: &Arc<Link>,
        mut first: Frame,
        signal: Option<&Signal>,
        read: fn(Frame) -> T,
    ) -> Result<Values<T>, Error> {
        signal.map_or(Ok(()), Signal::check)?;
        first.options = json::object(&first.options, &[("credit", &CREDIT_BYTES.to_string())])?;
        let (sender, arrived) = mpsc::channel();
        let waking = sender.clone();
        let taker: Taker = Arc::new(move |taken| drop(sender.send(taken)));
        let stop = if first.op == frame::FOLLOW {
            Frame::about(
                frame::CLOSE,
                link.operate_until(first, Some(taker), signal)?.id,
            )
        } else {
            link.begin(&mut first, Some(taker), None)?;
            first.stop()
        };
        let (stopping, op, id) = (link.clone(), stop.op, stop.id);
        // The source is stopped even if nothing reads, and before the reader learns of it.
        let abort = move |reason| {
            std::thread::spawn(move || {
                stopping.stop(&Frame::about(op, id));
                let _ = waking.send(Err(reason));
            });
        };
        Ok(Values {
            link: link.clone(),
            stop,
            arrived: Some(arrived),
            read,
            taken_bytes: 0,
            signal: signal.map(|signal| (signal.clone(), signal.watch(abort))),
        })
    }
}

impl<T> Iterator for Values<T> {
    type Item = Result<T, Error>;

    fn next(&mut self) -> Option<Result<T, Error>> {
        let arrived = self.arrived.take()?;
        let checked = self
            .signal
            .as_ref()
            .map_or(Ok(()), |(signal, _)| signal.check());
        let gone = |_| Err(Error::closed("the agent has gone"));
        let value = match checked.and_then(|()| arrived.recv().unwrap_or_else(gone)) {
            Ok(value) if value.op == frame::PART || value.op == frame::MESSAGE => value,
            Ok(_) => {
                self.link.remove(self.stop.id);
                return None;
            }
            Err(error) => {
                self.link.stop(&self.stop);
                return Some(Err(error));
            }
        };
        self.arrived = Some(arrived);
        self.taken_bytes += value.size();
        if self.taken_bytes >= CREDIT_BYTES / 4 {
            let number = std::mem::take(&mut self.taken_bytes) as u32;
            self.link.send(&Frame {
                number,
                ..Frame::about(frame::CREDIT, value.id)
            });
        }
        Some(Ok((self.read)(value)))
    }
}

impl<T> Drop for Values<T> {
    fn drop(&mut self) {
        self.link.stop(&self.stop);
    }
}
