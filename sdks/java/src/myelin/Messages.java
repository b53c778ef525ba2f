package myelin;

import java.util.function.Consumer;
import java.util.function.Function;

/** Hands what arrives on a channel to a handler, and answers. */
final class Messages implements Link.Entry {
    /** Requests that are handled at the same time. */
    private static final int REQUESTS_MAX = 16;

    private final Link link;
    private final Drain drain;
    /** One of the two is null. */
    private final Handler handler;
    private final StreamedHandler streamed;
    private final Lane messages;
    private final Lane requests;
    private final boolean isRestored;
    /** Null unless the channel is an inbox. */
    private final Consumer<MyelinException> inboxEnded;
    private final boolean countsAttempts;
    private int handledBytes;

    private Messages(Link link, Handler handler, StreamedHandler streamed, Lane messages, Reconnector links,
            Consumer<MyelinException> inboxEnded) {
        this.countsAttempts = inboxEnded != null;
        this.inboxEnded = inboxEnded;
        this.streamed = streamed;
        this.link = link;
        this.handler = handler;
        this.messages = messages;
        this.requests = new Lane(link.executor, REQUESTS_MAX);
        this.isRestored = links.isOn();
        this.drain = links.drain;
    }

    /** Makes the entry of a listener for each link. Its messages keep their order across them. */
    static Function<Link, Link.Entry> of(Reconnector links, Handler handler, StreamedHandler streamed) {
        Lane messages = new Lane(links.executor, 1);
        return link -> new Messages(link, handler, streamed, messages, links, null);
    }

    /** The same for an inbox, whose messages can be released. */
    static Function<Link, Link.Entry> ofInbox(Reconnector links, Handler handler, Consumer<MyelinException> ended) {
        Lane messages = new Lane(links.executor, 1);
        return link -> new Messages(link, handler, null, messages, links, ended);
    }

    @Override
    public void take(Frame frame) {
        boolean isRequest = frame.op() == Frame.REQUEST;
        if (!drain.admit()) {
            MyelinException closing = new MyelinException("FABRIC_NO_HANDLER", "the program is closing", "recoverable");
            if (isRequest) link.send(new Frame(Frame.FAIL, 0, frame.number(), 0, "", "", "", MyelinException.encode(closing)));
            return;
        }
        Question question = new Question(link, frame);
        (isRequest ? requests : messages).add(() -> {
            try {
                // What has not begun is delivered again, unless it is a plain message.
                if (isRequest || frame.number() == 0 || !drain.hasBegun()) run(frame, question);
            } finally {
                drain.release();
            }
        });
    }

    @Override
    public void end(MyelinException reason) {
        if (inboxEnded != null) inboxEnded.accept(reason);
    }

    private void run(Frame frame, Question question) {
        // The sender repeats a message whose answer is lost, or learns that it has failed.
        if (isRestored && frame.number() != 0 && link.failure() != null) return;
        Frame result = handle(frame, question);
        question.finish();
        if (frame.number() != 0) link.send(result);
        returnCredit(frame);
    }

    private Frame handle(Frame frame, Question question) {
        boolean isRequest = frame.op() == Frame.REQUEST;
        try {
            // It may have waited for its turn.
            question.signal.throwIfCancelled();
            Message message = new Message(frame.peer(), frame.type(), frame.payload(), isRequest, frame.details(), question.signal);
            if (streamed != null) return question.stream(streamed, message);
            byte[] answer = handler.handle(message);
            Frame result = Frame.about(Frame.ANSWER, frame.number(), 0, isRequest && answer != null ? answer : Frame.EMPTY);
            // It may be too large.
            result.encodeHead();
            return result;
        } catch (Exception | Error error) {
            if (error instanceof Error fatal && !countsAttempts) throw fatal;
            if (!question.signal.isCancelled()) HandlerFailures.log(frame.type(), error);
            return new Frame(Frame.FAIL, 0, frame.number(), 0, "", "", optionsOf(error), MyelinException.encode(error));
        }
    }

    private String optionsOf(Throwable error) {
        if (inboxEnded != null && error instanceof Release release) return "{\"delayMs\":" + release.delayMs + "}";
        return countsAttempts ? "{\"isFailed\":true}" : "";
    }

    /** A quarter of the credit at a time, or each message if attempts count. */
    private synchronized void returnCredit(Frame frame) {
        handledBytes += frame.size();
        if (handledBytes < Frame.CREDIT_BYTES / 4 && !countsAttempts) return;
        link.send(Frame.about(Frame.CREDIT, frame.id(), handledBytes, Frame.EMPTY));
        handledBytes = 0;
    }
}
