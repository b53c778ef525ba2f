package myelin;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** The time of a worker on one link. Its jobs report only there. */
final class WorkerSession {
    /** Completes when no more jobs arrive. It fails unless this program has closed the session. */
    final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final Link link;
    private final Values<Map<String, Object>> news;
    private final JobHandler handler;
    private final Object number;
    private final Map<Object, Signal> signals = new ConcurrentHashMap<>();
    private volatile boolean isClosing;

    WorkerSession(Link link, Values<Map<String, Object>> news, JobHandler handler) {
        this.link = link;
        this.news = news;
        this.handler = handler;
        number = news.next().get("worker");
    }

    WorkerSession start(Number leaseMs) {
        link.executor.execute(this::work);
        beat(leaseMs.longValue() / 4);
        return this;
    }

    boolean isOver() {
        return ended.isDone() || link.failure() != null;
    }

    CompletableFuture<?> drain(Duration limit) {
        return link.call("job-drain", Json.object("worker", number, "drainMs", limit.toMillis()));
    }

    void close() {
        isClosing = true;
        news.close();
    }

    private void beat(long intervalMs) {
        CompletableFuture.delayedExecutor(intervalMs, TimeUnit.MILLISECONDS, link.executor).execute(() -> {
            if (ended.isDone()) return;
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
        if (failure == null) ended.complete(null);
        else ended.completeExceptionally(failure);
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
