package myelin;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.logging.Logger;

/**
 * An open inbox of mail, a group or a retained topic. Its handler acknowledges a message by returning, or throws
 * {@link Release} or {@link Refusal}. After any other exception the message comes again, and after attemptsMax
 * attempts it is a dead letter.
 */
public final class Reader implements AutoCloseable {
    private final Listener listener;
    private final CompletableFuture<Void> ended;

    private Reader(Listener listener, CompletableFuture<Void> ended) {
        this.listener = listener;
        this.ended = ended;
        ended.whenComplete((none, error) -> listener.close());
    }

    /** If attempts count, it asks for one message at a time, because the agent counts each that it hands out. */
    static CompletableFuture<Reader> open(Reconnector links, int op, int flags, String source, Map<String, Object> options, Handler handler) {
        String written = Json.write(Json.with(options, "credit", 1));
        Frame opening = new Frame(op, flags, 0, 0, "", source, written, Frame.EMPTY);
        String name = op == Frame.INBOX ? "the inbox" : "the reader of \"" + source + "\"";
        CompletableFuture<Void> ended = new CompletableFuture<>();
        Function<Link, Link.Entry> entries = Messages.ofInbox(links, handler, reason -> {
            boolean hasFailed = reason != null && !reason.code().endsWith("_CLOSED");
            if (hasFailed) Logger.getLogger("myelin").severe("the agent has ended " + name + ": " + reason);
            if (hasFailed || !links.isOn()) links.executor.execute(() -> {
                if (reason == null) ended.complete(null);
                else ended.completeExceptionally(reason);
            });
        });
        return Channel.open(links, name, link -> opening, entries).thenApply(listener -> new Reader(listener, ended));
    }

    /** Completes when the reader is closed, or fails with the error with which the agent has ended it, such as TOPIC_UNKNOWN. */
    public CompletableFuture<Void> ended() {
        return ended.copy();
    }

    @Override
    public void close() {
        listener.close();
        ended.complete(null);
    }
}
