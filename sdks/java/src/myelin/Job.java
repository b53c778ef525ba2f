package myelin;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;

/** The handle of a submitted job. Cancelling one of its futures, or closing its parts, does not cancel the job. */
public final class Job {
    private final Reconnector links;
    private final String queue;
    /** The parameters that find it. */
    private final Map<String, Object> place;

    Job(Reconnector links, Map<String, Object> job, Map<String, Object> options) {
        this.links = links;
        queue = (String) job.get("queue");
        place = Json.object("id", job.get("id"));
        if (options.containsKey("at")) place.put("at", options.get("at"));
    }

    public String id() {
        return (String) place.get("id");
    }

    public String queue() {
        return queue;
    }

    /** Completes at the end of the job, or fails with JOB_DEAD or JOB_CANCELLED. */
    public CompletableFuture<Object> result() {
        return links.resume(link -> link.call("job-result", place, result -> result.get("value")));
    }

    /** Has state, attempt, error and more. */
    public CompletableFuture<Map<String, Object>> status() {
        return links.call("job-status", place);
    }

    /** Aborts the job and its handler. The result is false if the job is done or dead. */
    public CompletableFuture<Boolean> cancel() {
        return links.call("job-cancel", place, status -> "cancelled".equals(status.get("state")));
    }

    /**
     * The parts from the first. At the end of the job the loop throws what {@link #result} fails with. It throws
     * JOB_REWOUND if a later attempt replaces parts that it has read.
     */
    public CompletableFuture<Values<Object>> parts() {
        return parts(index -> {
            String message = "a later attempt has replaced the parts from number " + index + " on; read them again, or pass onRewind";
            throw new MyelinException("JOB_REWOUND", message, "recoverable");
        });
    }

    /** The same for a reader that can take parts back. The function gets the number of parts that still count. */
    public CompletableFuture<Values<Object>> parts(IntConsumer onRewind) {
        return JobPages.open(links, place, pages -> new Parts(pages, onRewind));
    }

    private static final class Parts implements Values<Object> {
        private final JobPages pages;
        private final IntConsumer onRewind;
        private final Queue<Map<?, ?>> events = new ArrayDeque<>();

        Parts(JobPages pages, IntConsumer onRewind) {
            this.pages = pages;
            this.onRewind = onRewind;
        }

        @Override
        public boolean hasNext() {
            while (true) {
                Map<?, ?> event = events.peek();
                if (event == null) {
                    List<?> page = pages.next();
                    if (page == null) return false;
                    for (Object one : page) events.add((Map<?, ?>) one);
                } else if ("rewind".equals(event.get("kind"))) {
                    // If it throws, it does so at each further call.
                    onRewind.accept(((Number) event.get("index")).intValue());
                    events.remove();
                } else return true;
            }
        }

        @Override
        public Object next() {
            if (!hasNext()) throw new NoSuchElementException();
            return events.remove().get("value");
        }

        @Override
        public void close() {
            pages.close();
        }
    }
}
