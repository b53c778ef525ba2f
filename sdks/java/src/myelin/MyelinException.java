package myelin;

import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * An error with a code, which stays the same between versions. docs/reference/errors.md lists those of the
 * agent. This package adds DOOR_CLOSED (there is no agent, or not any more), DOOR_PROTOCOL (the other side
 * does not speak the protocol) and DOOR_TOO_LARGE (a message does not fit into a frame).
 */
public final class MyelinException extends RuntimeException {
    private static final long serialVersionUID = 1;
    private final String code;
    private final String kind;
    private final String reason;
    private final transient Map<?, ?> data;

    MyelinException(String code, String message, String kind) {
        this(code, message, kind, null, Map.of());
    }

    private MyelinException(String code, String message, String kind, String reason, Map<?, ?> data) {
        super(message);
        this.code = code;
        this.kind = kind;
        this.reason = reason;
        this.data = data;
    }

    public String code() {
        return code;
    }

    /** recoverable, protocol, usage or fatal. */
    public String kind() {
        return kind;
    }

    /** Tells the cases of one code apart. It is null for most errors. */
    public String reason() {
        return reason;
    }

    /** The texts, numbers and booleans that belong to the reason, by their names. */
    public Map<?, ?> data() {
        return data == null ? Map.of() : data;
    }

    @Override
    public String toString() {
        return code + ": " + getMessage();
    }

    static MyelinException closed(String reason) {
        return new MyelinException("DOOR_CLOSED", reason, "recoverable");
    }

    static MyelinException outdated() {
        return new MyelinException("DOOR_PROTOCOL", "the agent runs a release of Myelin before 0.4.0; upgrade it, and start it again", "usage");
    }

    /** Reads the payload of a fail frame. */
    static MyelinException of(Frame frame) {
        if (Json.read(frame.payload()) instanceof Map<?, ?> fault && fault.get("code") instanceof String code)
            return new MyelinException(
                    code,
                    "" + fault.get("message"),
                    "" + fault.get("kind"),
                    fault.get("reason") instanceof String reason ? reason : null,
                    fault.get("data") instanceof Map<?, ?> data ? data : Map.of());
        return new MyelinException("DOOR_PROTOCOL", "the agent sent an error without a code", "protocol");
    }

    /** The payload of a fail frame about the exception of a handler. */
    static byte[] encode(Throwable error) {
        boolean isRefusal = error instanceof Refusal;
        return encode(isRefusal ? "FABRIC_HANDLER_REFUSED" : "PROGRAM", "" + error.getMessage(), isRefusal ? "fatal" : "recoverable");
    }

    static byte[] encode(String code, String message, String kind) {
        Map<String, Object> fault = Json.object("code", code, "message", Json.wellFormed(message), "kind", kind);
        return Json.write(fault).getBytes(StandardCharsets.UTF_8);
    }
}
