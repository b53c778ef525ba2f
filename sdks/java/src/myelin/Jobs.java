package myelin;

import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Durable queues of work. Inputs, parts, checkpoints and results are the values of {@link Json}. The options are those
 * of docs/reference/jobs.md; at names the agent that keeps the queue.
 */
public final class Jobs extends JobMethods {
    Jobs(Reconnector links) {
        super(links);
    }

    /** Completes when the job is stored. */
    public CompletableFuture<Job> submit(String queue, Object input, Map<String, Object> options) {
        return links.call("job-submit", Json.with(options, "queue", queue, "input", input), job -> new Job(links, job, options));
    }

    /** Finds a job by its id, also after a restart. */
    public CompletableFuture<Job> get(String id, Map<String, Object> options) {
        return links.call("job-status", Json.with(options, "id", id), job -> new Job(links, job, options));
    }

    /** Calls the handler, in a thread of its own, for each job that it gets. The option concurrency says for how many at once. */
    public CompletableFuture<JobWorker> work(String queue, JobHandler handler, Map<String, Object> options) {
        Object leaseMs = options.getOrDefault("leaseMs", JobWorker.LEASE_MS_DEFAULT);
        Map<String, Object> parameters = Json.with(options, "queue", queue, "leaseMs", leaseMs);
        return JobWorker.start(links, parameters, handler);
    }
}
