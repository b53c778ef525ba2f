package myelin;

/** Runs jobs. */
@FunctionalInterface
public interface JobHandler {
    /**
     * Runs one attempt and returns its result. After an exception, whose text the submitter reads, the job is tried again,
     * unless that is a {@link Refusal}.
     */
    Object handle(RunningJob job) throws Exception;
}
