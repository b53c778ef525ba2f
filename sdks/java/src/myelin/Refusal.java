package myelin;

/**
 * A handler throws it to refuse a message for a reason that the sender reads. Mail becomes a dead letter.
 * The text of any other exception stays here, and mail is delivered again. A job that is refused gets no
 * further attempt.
 */
public final class Refusal extends Exception {
    private static final long serialVersionUID = 1;

    public Refusal(String reason) {
        super(reason);
    }
}
