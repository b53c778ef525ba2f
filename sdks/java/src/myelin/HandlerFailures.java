package myelin;

import java.util.logging.Level;
import java.util.logging.Logger;

/** Logs what handlers throw, because the peer learns only that they failed. The logger is named "myelin". */
final class HandlerFailures {
    private HandlerFailures() {}

    static void log(String handled, Throwable error) {
        if (error instanceof Refusal || error instanceof Release) return;
        Logger.getLogger("myelin").log(Level.SEVERE, "the handler of " + handled + " failed", error);
    }
}
