package myelin;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** The first phase of closing: the program takes no more work, and what it has begun ends. */
final class Drain {
    /** How long {@code close} waits for running handlers and jobs. */
    static final Duration DEFAULT = Duration.ofSeconds(10);

    final Set<JobWorker> workers = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<Void> idle = new CompletableFuture<>();
    private boolean hasBegun;
    /** The messages that were taken and are not handled. */
    private int open;

    /** Counts a message until {@link #release}, unless the program is closing. */
    synchronized boolean admit() {
        if (!hasBegun) open++;
        return !hasBegun;
    }

    synchronized void release() {
        if (--open == 0 && hasBegun) idle.complete(null);
    }

    synchronized boolean hasBegun() {
        return hasBegun;
    }

    void run(Duration limit) {
        synchronized (this) {
            hasBegun = true;
            if (open == 0) idle.complete(null);
        }
        List<CompletableFuture<Void>> ends = new ArrayList<>();
        ends.add(idle.copy().completeOnTimeout(null, limit.toMillis(), TimeUnit.MILLISECONDS));
        for (JobWorker worker : workers) ends.add(worker.closeWithin(limit));
        ends.forEach(CompletableFuture::join);
    }
}
