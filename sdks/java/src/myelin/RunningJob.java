package myelin;

import java.util.Collections;
import java.util.Map;
import java.util.concurrent.CompletionException;

/** One attempt of a job. */
public final class RunningJob {
    private final Link link;
    private final Map<String, Object> facts;
    private final Signal signal = new Signal(null);

    RunningJob(Link link, Map<String, Object> facts) {
        this.link = link;
        this.facts = Collections.unmodifiableMap(facts);
    }

    public String id() {
        return (String) facts.get("id");
    }

    public Object input() {
        return facts.get("input");
    }

    /** What an earlier attempt has saved last, or null. */
    public Object checkpoint() {
        return facts.get("checkpoint");
    }

    /** Counts from 1. */
    public int attempt() {
        return ((Number) facts.get("attempt")).intValue();
    }

    /** Has queue, fence, from, submitter and trace too; see docs/reference/jobs.md. */
    public Map<String, Object> details() {
        return facts;
    }

    /** Is cancelled with JOB_CANCELLED, JOB_TIME_LIMIT, JOB_LOST or JOB_CLOSED. The next two methods throw that then. */
    public Signal signal() {
        return signal;
    }

    /** Adds a part to the output. It waits while the keeper is behind. */
    public void emit(Object part) {
        signal.throwIfCancelled();
        report("job-yield", "parts", Collections.singletonList(part));
    }

    /** Stores a checkpoint. The next attempt gets it, and its parts follow those emitted before. */
    public void save(Object checkpoint) {
        signal.throwIfCancelled();
        report("job-save", "checkpoint", checkpoint);
    }

    void run(JobHandler handler) {
        boolean hasReturned = false;
        try {
            Object result = handler.handle(this);
            hasReturned = true;
            report("job-finish", "result", result);
        } catch (Exception | Error error) {
            // Another attempt would fail at the same result.
            boolean isFinal = hasReturned || error instanceof Refusal;
            String reason = error instanceof Refusal ? "" + error.getMessage() : error.toString();
            link.call("job-finish", Json.object("run", facts.get("run"), "error", Json.wellFormed(reason), "isFinal", isFinal));
        }
    }

    private void report(String method, String name, Object value) {
        try {
            link.call(method, Json.object("run", facts.get("run"), name, value)).join();
        } catch (CompletionException error) {
            throw error.getCause() instanceof MyelinException known ? known : error;
        }
    }
}
