package myelin;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Converts the values of {@link Json} for the generated classes. A field that an earlier agent lacks reads as empty. */
final class Fields {
    private Fields() {}

    static String text(Object json) {
        return (String) json;
    }

    static boolean flag(Object json) {
        return Boolean.TRUE.equals(json);
    }

    static long integer(Object json) {
        return json == null ? 0 : ((Number) json).longValue();
    }

    static double number(Object json) {
        return json == null ? 0 : ((Number) json).doubleValue();
    }

    static byte[] bytes(Object json) {
        return json == null ? new byte[0] : (byte[]) json;
    }

    @SuppressWarnings("unchecked")
    static Map<String, Object> object(Object json) {
        return json == null ? Map.of() : (Map<String, Object>) json;
    }

    static <T> List<T> list(Object json, Function<Object, T> read) {
        return json == null ? List.of() : ((List<?>) json).stream().<T>map(read).toList();
    }

    static <T> Map<String, T> map(Object json, Function<Object, T> read) {
        Map<String, T> map = new LinkedHashMap<>();
        object(json).forEach((name, value) -> map.put(name, read.apply(value)));
        return map;
    }

    static <T> T optional(Object json, Function<Object, T> read) {
        return json == null ? null : read.apply(json);
    }

    /** An object of those pairs whose value is not null. */
    static Map<String, Object> present(Object... pairs) {
        Map<String, Object> object = Json.object(pairs);
        object.values().removeIf(Objects::isNull);
        return object;
    }

    static <T> CompletableFuture<Values<T>> follow(
            Reconnector links, String method, Map<String, Object> parameters, Function<Object, T> read) {
        return links.on(link -> Inflow.follow(link, method, parameters, values -> new Values<T>() {
            @Override
            public boolean hasNext() {
                return values.hasNext();
            }

            @Override
            public T next() {
                return read.apply(values.next());
            }

            @Override
            public void close() {
                values.close();
            }
        }));
    }
}
