package myelin;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Takes jobs from a queue. Its threads do not keep the program alive, so wait for {@link #whenClosed}. */
public final class JobWorker implements AutoCloseable {
    /** How long this process may be frozen before its jobs go to other workers. */
    static final int LEASE_MS_DEFAULT = 30_000;
    /** The time that the agent gets after a drain, to pass on the last results. */
    private static final int REPORTS_MS_MAX = 3000;

    private final Reconnector links;
    private final Map<String, Object> parameters;
    private final JobHandler handler;
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private final Reconnector.Restorable restorable = new Reconnector.Restorable() {
        @Override
        public String name() {
            return "the worker of \"" + parameters.get("queue") + "\"";
        }

        @Override
        public void restore(Link link) {
            synchronized (JobWorker.this) {
                if (isLast || !session.isOver()) return;
            }
            open(link).join();
        }

        @Override
        public void finish(MyelinException reason) {
            links.executor.execute(() -> closed.completeExceptionally(reason));
        }
    };
    private WorkerSession session;
    /** No further session begins. */
    private boolean isLast;

    private JobWorker(Reconnector links, Map<String, Object> parameters, JobHandler handler) {
        this.links = links;
        this.parameters = parameters;
        this.handler = handler;
    }

    static CompletableFuture<JobWorker> start(Reconnector links, Map<String, Object> parameters, JobHandler handler) {
        JobWorker worker = new JobWorker(links, parameters, handler);
        CompletableFuture<JobWorker> started = links.on(worker::open);
        started.thenRun(() -> links.register(worker.restorable));
        return started;
    }

    /** Takes no more jobs, waits at most this long for those that run, and closes the worker. */
    public CompletableFuture<Void> drain(Duration limit) {
        WorkerSession last = lastSession();
        CompletableFuture<?> drained = links.isOn() && last.isOver() ? CompletableFuture.completedFuture(null) : last.drain(limit);
        return drained.whenComplete((none, error) -> abort()).thenApply(none -> null);
    }

    /** Completes when no more jobs arrive. It fails unless this program has closed the worker. */
    public CompletableFuture<Void> whenClosed() {
        return closed.copy();
    }

    /** Drains the worker for ten seconds. Jobs that still run are aborted, and go to other workers. */
    @Override
    public void close() {
        closeWithin(Drain.DEFAULT).join();
    }

    /** Never fails. The drain does if the worker or the agent has closed already. */
    CompletableFuture<Void> closeWithin(Duration limit) {
        return drain(limit).orTimeout(limit.toMillis() + REPORTS_MS_MAX, TimeUnit.MILLISECONDS).handle((none, error) -> {
            abort();
            return null;
        });
    }

    private void abort() {
        links.drain.workers.remove(this);
        WorkerSession last = lastSession();
        last.close();
        if (links.isOn()) last.ended.whenComplete((none, error) -> closed.complete(null));
    }

    private CompletableFuture<JobWorker> open(Link link) {
        return Inflow.follow(link, "job-work", parameters, news -> begin(new WorkerSession(link, news, handler)));
    }

    private synchronized JobWorker begin(WorkerSession next) {
        if (isLast) {
            next.close();
            return this;
        }
        links.drain.workers.add(this);
        session = next.start((Number) parameters.get("leaseMs"));
        if (links.isOn()) return this;
        next.ended.whenComplete((none, error) -> {
            if (error == null) closed.complete(null);
            else closed.completeExceptionally(error);
        });
        return this;
    }

    private synchronized WorkerSession lastSession() {
        isLast = true;
        links.unregister(restorable);
        return session;
    }
}
