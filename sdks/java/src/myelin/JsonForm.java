package myelin;

import java.lang.reflect.Array;
import java.lang.reflect.RecordComponent;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.nio.file.Path;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalAmount;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;

/** Converts between values and the maps, lists and scalars of their JSON (spec/sdk-protocol.md, "Values"). */
final class JsonForm {
    private static final Set<String> TAGS = Set.of("$bytes", "$integer", "$float", "$msgpack", "$object");
    private static final int DEPTH_MAX = 256;
    private static final int STEPS_SHOWN = 12;

    private final Deque<Object> path = new ArrayDeque<>();

    private JsonForm() {}

    /** Throws DOOR_PROTOCOL for a value that would arrive changed. */
    static Object of(Object value) {
        return new JsonForm().form(value);
    }

    /** The reverse, for what Jackson has read. */
    static Object valueOf(Object form) {
        return switch (form) {
            case Integer small -> Long.valueOf(small);
            case List<?> list -> new ArrayList<>(list.stream().map(JsonForm::valueOf).toList());
            case Map<?, ?> map -> switch (tagOf(map)) {
                case "$bytes" -> Base64.getDecoder().decode((String) map.get("$bytes"));
                case "$integer" -> integerOf(new BigInteger((String) map.get("$integer")));
                case "$float" -> Double.valueOf((String) map.get("$float"));
                case "$msgpack" -> new Json.Msgpack((String) map.get("$msgpack"));
                case "$object" -> valuesOf((Map<?, ?>) map.get("$object"));
                default -> valuesOf(map);
            };
            case null, default -> form;
        };
    }

    private static Object integerOf(BigInteger integer) {
        return integer.bitLength() < Long.SIZE ? (Object) integer.longValue() : integer;
    }

    private static Map<String, Object> valuesOf(Map<?, ?> members) {
        Map<String, Object> values = new LinkedHashMap<>();
        members.forEach((name, member) -> values.put((String) name, valueOf(member)));
        return values;
    }

    private static String tagOf(Map<?, ?> map) {
        return map.size() == 1 && map.keySet().iterator().next() instanceof String name && TAGS.contains(name) ? name : "";
    }

    private Object form(Object value) {
        return switch (value) {
            case null -> null;
            case Boolean _, Byte _, Short _, Integer _, Long _ -> value;
            case BigInteger integer when integer.bitLength() < Long.SIZE + (integer.signum() > 0 ? 1 : 0) -> value;
            case BigInteger _ -> throw refusal("an integer can have at most 64 bits; use a text");
            case Double _, Float _ -> Double.isFinite(((Number) value).doubleValue()) ? value : Map.of("$float", value.toString());
            case BigDecimal decimal -> exactDouble(decimal);
            case CharSequence _, Character _, Enum<?> _, UUID _, URI _, Path _, TemporalAccessor _, TemporalAmount _ -> text(value);
            case byte[] bytes -> Map.of("$bytes", Base64.getEncoder().encodeToString(bytes));
            case Json.Msgpack(String base64) -> Map.of("$msgpack", base64);
            case Map<?, ?> map -> members(map);
            case Record fields -> members(componentsOf(fields));
            case List<?> list -> items(list);
            case Object array when array.getClass().isArray() ->
                items(IntStream.range(0, Array.getLength(array)).mapToObj(at -> Array.get(array, at)).toList());
            default -> throw refusal("it cannot contain " + value.getClass().getName() + "; use a Map, a List or a record");
        };
    }

    private double exactDouble(BigDecimal decimal) {
        double near = decimal.doubleValue();
        if (Double.isFinite(near) && BigDecimal.valueOf(near).compareTo(decimal) == 0) return near;
        throw refusal("a BigDecimal would be rounded; use a text");
    }

    private String text(Object value) {
        String text = value.toString();
        if (text.codePoints().noneMatch(point -> Character.getType(point) == Character.SURROGATE)) return text;
        throw refusal("a text contains half of a surrogate pair");
    }

    private Map<String, Object> members(Map<?, ?> map) {
        Map<String, Object> members = new LinkedHashMap<>();
        map.forEach((key, member) -> {
            if (!(key instanceof String name)) throw refusal("the keys of a Map must be texts");
            members.put(text(name), field(name, member));
        });
        return tagOf(members).isEmpty() ? members : Map.of("$object", members);
    }

    private List<Object> items(List<?> list) {
        List<Object> items = new ArrayList<>(list.size());
        for (Object item : list) items.add(field(items.size(), item));
        return items;
    }

    private Object field(Object step, Object value) {
        if (path.size() >= DEPTH_MAX) throw refusal("it has more than " + DEPTH_MAX + " levels, or contains itself");
        path.addLast(step);
        Object form = form(value);
        path.removeLast();
        return form;
    }

    private Map<String, Object> componentsOf(Record fields) {
        Map<String, Object> components = new LinkedHashMap<>();
        for (RecordComponent component : fields.getClass().getRecordComponents()) {
            try {
                var accessor = component.getAccessor();
                accessor.trySetAccessible();
                components.put(component.getName(), accessor.invoke(fields));
            } catch (ReflectiveOperationException _) {
                throw refusal("the component " + component.getName() + " of its record cannot be read");
            }
        }
        return components;
    }

    private MyelinException refusal(String reason) {
        StringBuilder at = new StringBuilder();
        path.stream().limit(STEPS_SHOWN).forEach(step ->
                at.append(step instanceof Integer ? "[" + step + "]" : (at.isEmpty() ? "" : ".") + "%.40s".formatted(step)));
        return new MyelinException("DOOR_PROTOCOL", "the value cannot be sent" + (at.isEmpty() ? "" : " at " + at) + ": " + reason, "usage");
    }
}
