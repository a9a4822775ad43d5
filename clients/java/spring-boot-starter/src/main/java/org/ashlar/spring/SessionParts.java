package org.ashlar.spring;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.ashlar.spring.SessionRecord.Field;
import org.ashlar.spring.SessionRecord.State;

/**
 * A session that is too large for one value, divided into records that are stored as siblings and merge into the whole.
 *
 * @param head has the metadata, the tombstones and a placeholder for at least one attribute of each other part, so that a reader notices
 *     if that part is missing
 * @param rest the parts with the attributes that the head lacks
 */
record SessionParts(SessionRecord head, List<SessionRecord> rest) {
    /**
     * Divides a record into parts of at most {@code maxBytes}, or returns an empty result if that is impossible. If the attributes that
     * differ from {@code stored} fit into the head, they go there, so that one write makes all of them visible.
     */
    static Optional<SessionParts> of(SessionRecord record, SessionRecord stored, int maxBytes) {
        List<String> attributes = record.values().fields().keySet().stream().filter(name -> name.startsWith(SessionValues.ATTRIBUTE)).sorted().toList();
        List<String> unchanged = attributes.stream().filter(name -> record.fields().get(name).equals(stored.fields().get(name))).toList();
        // The floor needs a placeholder for each older attribute. It only guards against a rare race, so it is given up as a last resort.
        return divide(record, unchanged, record.floor(), maxBytes)
                .or(() -> divide(record, attributes, record.floor(), maxBytes))
                .or(() -> divide(record, attributes, 0, maxBytes));
    }

    private static Optional<SessionParts> divide(SessionRecord record, List<String> movedOut, long floor, int maxBytes) {
        Map<String, Field> head = new TreeMap<>(record.fields());
        for (String name : movedOut) {
            head.compute(name, (key, field) -> field.timestamp() <= floor ? SessionRecord.PLACEHOLDER : null);
        }
        List<SessionRecord> rest = new ArrayList<>();
        List<List<String>> pending = new ArrayList<>(movedOut.isEmpty() ? List.of() : List.of(movedOut));
        while (!pending.isEmpty()) {
            List<String> names = pending.remove(pending.size() - 1);
            SessionRecord part = partWith(record, names);
            if (SessionFormat.storedBytes(part) <= maxBytes) {
                rest.add(part);
                head.put(names.get(0), SessionRecord.PLACEHOLDER);
            } else if (names.size() == 1) {
                return Optional.empty();
            } else {
                int middle = middleOf(record, names);
                pending.addAll(List.of(names.subList(0, middle), names.subList(middle, names.size())));
            }
        }
        return Optional.of(new SessionParts(new SessionRecord(State.LIVE, head, floor, List.of()), rest))
                .filter(parts -> SessionFormat.storedBytes(parts.head) <= maxBytes);
    }

    /** A part has no floor, because that would remove the attributes of the other parts in a merge. */
    private static SessionRecord partWith(SessionRecord record, List<String> attributes) {
        Map<String, Field> fields = new TreeMap<>();
        SessionValues.REQUIRED.forEach(name -> fields.put(name, record.fields().get(name)));
        attributes.forEach(name -> fields.put(name, record.fields().get(name)));
        return new SessionRecord(State.LIVE, fields, 0, List.of());
    }

    /** Returns the position that divides two or more attributes into halves of about the same size, of which neither is empty. */
    private static int middleOf(SessionRecord record, List<String> names) {
        long[] sizes = names.stream().mapToLong(name -> name.length() + record.fields().get(name).value().capacity()).toArray();
        long left = Arrays.stream(sizes).sum() / 2 - sizes[0];
        int middle = 1;
        while (middle < sizes.length - 1 && left > sizes[middle] / 2) {
            left -= sizes[middle++];
        }
        return middle;
    }
}
