package myelin;

import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.json.JsonMapper;

/** The values of jobs, vaults and other methods as JSON. docs/reference/messages.md#values lists them. */
public final class Json {
    /** The size of a frame is the limit of texts and keys. */
    private static final StreamReadConstraints LIMITS = StreamReadConstraints.builder()
            .maxStringLength(Integer.MAX_VALUE).maxNameLength(Integer.MAX_VALUE).build();
    private static final JsonMapper MAPPER = new JsonMapper(JsonFactory.builder().streamReadConstraints(LIMITS).build());

    /** A MessagePack extension or timestamp that another language has stored, as its encoding in base64. */
    public record Msgpack(String base64) {}

    private Json() {}

    /** Pairs of names and values, in this order. */
    public static Map<String, Object> object(Object... pairs) {
        Map<String, Object> object = new LinkedHashMap<>();
        for (int i = 0; i < pairs.length; i += 2) object.put((String) pairs[i], pairs[i + 1]);
        return object;
    }

    /** A copy with further pairs, which come last. */
    static Map<String, Object> with(Map<String, Object> given, Object... pairs) {
        Map<String, Object> object = new LinkedHashMap<>(given);
        object.putAll(object(pairs));
        return object;
    }

    /** The text of an error has to arrive, also if it was cut in the middle of a character. */
    static String wellFormed(String text) {
        return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
    }

    /**
     * Writes what JSON lacks as the methods of an agent read it, such as bytes as {"$bytes": base64}. Throws DOOR_PROTOCOL
     * with the path of the field for a value that would arrive changed.
     */
    public static String write(Object value) {
        return MAPPER.writeValueAsString(JsonForm.of(value));
    }

    /** Whole numbers become Long, or from 2^63 BigInteger. Throws DOOR_PROTOCOL if it is not JSON. */
    public static Object read(byte[] bytes) {
        try {
            return JsonForm.valueOf(MAPPER.readValue(bytes, Object.class));
        } catch (JacksonException | IllegalArgumentException | ClassCastException _) {
            throw new MyelinException("DOOR_PROTOCOL", "the agent sent invalid JSON", "protocol");
        }
    }
}
