package myelin;

import java.lang.reflect.Array;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** JSON as maps, lists, texts, numbers, booleans and null. */
public final class Json {
    private final String text;
    private int at;

    private Json(String text) {
        this.text = text;
    }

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

    /** Bytes become {"$bytes": base64}, which the methods of an agent read as bytes. */
    public static String write(Object value) {
        StringBuilder target = new StringBuilder();
        write(value, target);
        return target.toString();
    }

    /** Throws DOOR_PROTOCOL if it is not JSON. */
    public static Object read(byte[] bytes) {
        Json json = new Json(new String(bytes, StandardCharsets.UTF_8));
        try {
            return json.value();
        } catch (IndexOutOfBoundsException | IllegalArgumentException error) {
            throw new MyelinException("DOOR_PROTOCOL", "the agent sent invalid JSON", "protocol");
        }
    }

    private static void write(Object value, StringBuilder target) {
        if (value instanceof Map<?, ?> map) {
            char before = '{';
            for (Map.Entry<?, ?> entry : map.entrySet()) {
                quote(entry.getKey().toString(), target.append(before));
                write(entry.getValue(), target.append(':'));
                before = ',';
            }
            target.append(map.isEmpty() ? "{}" : "}");
        } else if (value instanceof Iterable<?> list) {
            target.append('[');
            String before = "";
            for (Object one : list) {
                write(one, target.append(before));
                before = ",";
            }
            target.append(']');
        } else if (value instanceof byte[] bytes) {
            write(Map.of("$bytes", Base64.getEncoder().encodeToString(bytes)), target);
        } else if (value != null && value.getClass().isArray()) {
            write(IntStream.range(0, Array.getLength(value)).mapToObj(i -> Array.get(value, i)).toList(), target);
        } else if (value == null || value instanceof Number || value instanceof Boolean) target.append(value);
        else quote(value.toString(), target);
    }

    private static void quote(String text, StringBuilder target) {
        target.append('"');
        for (char one : text.toCharArray()) {
            if (one == '"' || one == '\\') target.append('\\').append(one);
            else if (one < ' ') target.append(String.format("\\u%04x", (int) one));
            else target.append(one);
        }
        target.append('"');
    }

    private Object value() {
        return switch (next()) {
            case '{' -> map();
            case '[' -> list();
            case '"' -> string();
            default -> literal();
        };
    }

    /** The next character that is no space. */
    private char next() {
        while (text.charAt(at) <= ' ') at++;
        return text.charAt(at);
    }

    /** Whether another element follows, behind a comma or the opening bracket. */
    private boolean hasNext(char end) {
        at++;
        if (next() != end) return true;
        at++;
        return false;
    }

    private Map<String, Object> map() {
        Map<String, Object> map = new LinkedHashMap<>();
        while (hasNext('}')) {
            next();
            String name = string();
            if (next() != ':') throw new IllegalArgumentException();
            at++;
            map.put(name, value());
            if (next() == '}') {
                at++;
                return map;
            }
        }
        return map;
    }

    private List<Object> list() {
        List<Object> list = new ArrayList<>();
        while (hasNext(']')) {
            list.add(value());
            if (next() == ']') {
                at++;
                return list;
            }
        }
        return list;
    }

    private String string() {
        StringBuilder target = new StringBuilder();
        for (at++; text.charAt(at) != '"'; at++) {
            char one = text.charAt(at);
            if (one != '\\') target.append(one);
            else if (text.charAt(++at) != 'u') {
                int known = "bfnrt".indexOf(text.charAt(at));
                target.append(known < 0 ? text.charAt(at) : "\b\f\n\r\t".charAt(known));
            } else {
                target.append((char) Integer.parseInt(text.substring(at + 1, at + 5), 16));
                at += 4;
            }
        }
        at++;
        return target.toString();
    }

    private Object literal() {
        int from = at;
        while (at < text.length() && ",]} \n".indexOf(text.charAt(at)) < 0) at++;
        String word = text.substring(from, at);
        return switch (word) {
            case "true" -> true;
            case "false" -> false;
            case "null" -> null;
            default -> word.matches("-?\\d{1,18}") ? (Object) Long.valueOf(word) : Double.valueOf(word);
        };
    }
}
