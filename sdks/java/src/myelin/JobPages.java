package myelin;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Reads the events of a job. After a restart of the agent, it goes on behind the last one. */
final class JobPages {
    private final Reconnector links;
    private Map<String, Object> parameters;
    private volatile Values<Map<String, Object>> pages;
    private volatile boolean isClosed;

    private JobPages(Reconnector links, Map<String, Object> parameters, Values<Map<String, Object>> first) {
        this.links = links;
        this.parameters = parameters;
        pages = first;
    }

    static <T> CompletableFuture<T> open(Reconnector links, Map<String, Object> job, Function<JobPages, T> use) {
        return links.resume(link -> Inflow.follow(link, "job-events", job, first -> use.apply(new JobPages(links, job, first))));
    }

    /** The next events, or null at the end. */
    List<?> next() {
        while (true) {
            try {
                if (!pages.hasNext()) return null;
                List<?> events = (List<?>) pages.next().get("events");
                for (Object one : events) parameters = Json.with(parameters, "after", ((Map<?, ?>) one).get("cursor"));
                return events;
            } catch (MyelinException error) {
                if (isClosed || Thread.currentThread().isInterrupted() || !links.isInterruption(error)) throw error;
                pages = new PendingValues<>(reopen(parameters));
                if (isClosed) pages.close();
            }
        }
    }

    void close() {
        isClosed = true;
        pages.close();
    }

    private CompletableFuture<Values<Map<String, Object>>> reopen(Map<String, Object> behind) {
        return links.resume(link -> Inflow.follow(link, "job-events", behind, values -> values));
    }
}
