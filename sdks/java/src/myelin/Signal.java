package myelin;

import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Tells the handler of a request or job that its result is not wanted any more. */
public final class Signal {
    private final CompletableFuture<MyelinException> cancelled = new CompletableFuture<>();
    private final Instant deadline;
    private volatile MyelinException reason;

    Signal(Instant deadline) {
        this.deadline = deadline;
    }

    public boolean isCancelled() {
        return reason != null;
    }

    /** Throws the reason, whose code is for example SESSION_REQUEST_CANCELLED or JOB_CANCELLED. */
    public void throwIfCancelled() {
        if (reason != null) throw reason;
    }

    /** Completes with the reason. Use it to stop what the handler waits for. */
    public CompletableFuture<MyelinException> whenCancelled() {
        return cancelled.copy();
    }

    /** When the caller of a request stops waiting. The signal is cancelled then. */
    public Optional<Instant> deadline() {
        return Optional.ofNullable(deadline);
    }

    /** The first reason counts. What depends on it may wait, so it does not run in the calling thread. */
    synchronized void cancel(MyelinException why) {
        if (reason != null) return;
        reason = why;
        Thread telling = new Thread(() -> cancelled.complete(why), "myelin");
        telling.setDaemon(true);
        telling.start();
    }
}
