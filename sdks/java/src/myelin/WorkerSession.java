package myelin;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Takes jobs from a queue. Its threads do not keep the program alive, so wait for {@link #whenClosed}. */
public final class JobWorker implements AutoCloseable {
    /** How long this process may be frozen before its jobs go to other workers. */
    static final int LEASE_MS_DEFAULT = 30_000;

    private final Link link;
    private final Values<Map<String, Object>> news;
    private final JobHandler handler;
    private final Object number;
    private final Map<Object, Signal> signals = new ConcurrentHashMap<>();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private volatile boolean isClosing;

    JobWorker(Link link, Values<Map<String, Object>> news, JobHandler handler) {
        this.link = link;
        this.news = news;
        this.handler = handler;
        number = news.next().get("worker");
    }

    JobWorker start(Number leaseMs) {
        link.executor.execute(this::work);
        beat(leaseMs.longValue() / 4);
        return this;
    }

    /** Takes no more jobs, waits at most this long for those that run, and closes the worker. */
    public CompletableFuture<Void> drain(Duration limit) {
        Map<String, Object> parameters = Json.object("worker", number, "drainMs", limit.toMillis());
        return link.call("job-drain", parameters).whenComplete((none, error) -> close()).thenApply(none -> null);
    }

    /** Completes when no more jobs arrive. It fails unless this program has closed the worker. */
    public CompletableFuture<Void> whenClosed() {
        return closed.copy();
    }

    /** Aborts the running jobs, which go to other workers. */
    @Override
    public void close() {
        isClosing = true;
        news.close();
    }

    private void beat(long intervalMs) {
        CompletableFuture.delayedExecutor(intervalMs, TimeUnit.MILLISECONDS, link.executor).execute(() -> {
            if (closed.isDone()) return;
            link.call("job-beat", Map.of("worker", number));
            beat(intervalMs);
        });
    }

    private void work() {
        MyelinException failure = null;
        try (news) {
            for (Map<String, Object> one : news) take(one);
        } catch (MyelinException error) {
            if (!isClosing) failure = error;
        }
        for (Signal signal : signals.values()) signal.cancel(new MyelinException("JOB_CLOSED", "the worker is closed", "usage"));
        if (failure == null) closed.complete(null);
        else closed.completeExceptionally(failure);
    }

    private void take(Map<String, Object> one) {
        Object run = one.get("run");
        if ("job".equals(one.get("kind"))) {
            RunningJob job = new RunningJob(link, one);
            signals.put(run, job.signal());
            link.executor.execute(() -> {
                job.run(handler);
                signals.remove(run);
            });
        } else if ("abort".equals(one.get("kind"))) {
            Signal signal = signals.get(run);
            if (signal != null) signal.cancel(new MyelinException("" + one.get("code"), "" + one.get("message"), "recoverable"));
        }
    }
}
