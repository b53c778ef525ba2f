package myelin;

import java.time.Instant;
import java.util.Map;

/** What this program is handling: its signal, and for a request the credit of a streamed answer. */
final class Question implements Link.Entry {
    final Signal signal;
    private final Link link;
    private final int number;
    private final boolean isRequest;
    private final boolean isStreamed;
    private long room;
    private boolean isFinished;

    Question(Link link, Frame frame) {
        this.link = link;
        number = frame.number();
        isRequest = frame.op() == Frame.REQUEST;
        isStreamed = (frame.flags() & Frame.STREAMED) != 0;
        Map<String, Object> options = isRequest ? frame.details() : Map.of();
        signal = new Signal(options.get("timeoutMs") instanceof Number left ? Instant.now().plusMillis(left.longValue()) : null);
        if (options.get("credit") instanceof Number credit) room = credit.longValue();
        // Its cancellation can follow at once.
        if (isRequest) link.add(number, this);
    }

    /** Runs the handler, and returns the last frame of its answer. */
    Frame stream(StreamedHandler handler, Message message) throws Exception {
        if (!isRequest) {
            handler.handle(message, value -> {});
            return Frame.about(Frame.ANSWER, number);
        }
        if (!isStreamed) {
            byte[] reason = MyelinException.encode("FABRIC_ANSWER_STREAMED", "the handler answers with a stream", "usage");
            return Frame.about(Frame.FAIL, number, 0, reason);
        }
        // The frame is written later, and the handler may use its array again.
        handler.handle(message, value -> send(value.clone()));
        // Values may have been dropped, so this is no clean end.
        signal.throwIfCancelled();
        return Frame.about(Frame.END, number);
    }

    private void send(byte[] value) {
        Frame part = Frame.about(Frame.PART, number, 0, value);
        part.encodeHead();
        synchronized (this) {
            try {
                while (room <= 0 && !signal.isCancelled() && !isFinished) wait();
            } catch (InterruptedException error) {
                Thread.currentThread().interrupt();
                throw MyelinException.closed("the thread was interrupted");
            }
            signal.throwIfCancelled();
            if (isFinished) throw new IllegalStateException("the handler has returned");
            room -= part.size();
        }
        link.send(part);
    }

    void finish() {
        if (isRequest) link.remove(number);
        synchronized (this) {
            isFinished = true;
            notifyAll();
        }
    }

    @Override
    public synchronized void take(Frame frame) {
        if (frame.op() == Frame.CREDIT) room += frame.number();
        if (frame.op() == Frame.CANCEL) signal.cancel(MyelinException.of(frame));
        notifyAll();
    }

    @Override
    public synchronized void end(MyelinException reason) {
        if (reason != null) signal.cancel(reason);
        notifyAll();
    }
}
