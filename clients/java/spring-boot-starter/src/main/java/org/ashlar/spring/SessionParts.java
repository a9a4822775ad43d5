package org.ashlar.spring;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
import org.ashlar.spring.SessionRecord.Field;
import org.ashlar.spring.SessionRecord.State;

/**
 * A session that is divided into records which each fit into one value. They are stored as siblings, and merge into the whole.
 *
 * <p>A part with changed attributes has a unique label, which its head has too. The head and its labelled parts count only once all of them
 * are stored. Any other save may drop a part that has no head yet, and then leaves a whole session of its own.
 *
 * @param head has the metadata, the tombstones and a placeholder for each other part, so that a reader notices if that part is missing
 * @param rest the parts with the attributes that the head lacks
 */
record SessionParts(SessionRecord head, List<SessionRecord> rest) {
    /** The prefix of a label. A label is stored as a tombstone, so that it is no part of the session's values. */
    static final String LABEL = "#";
    /** The timestamp of the label and the metadata in a part. It distinguishes a part from a head, and lets the metadata of every head win. */
    private static final long PART_TIMESTAMP = 2;

    /** Returns the siblings that make up the session. These are none if there is no head. */
    static List<SessionRecord> committed(List<SessionRecord> siblings) {
        List<SessionRecord> waiting = waitingHeads(siblings);
        List<SessionRecord> heads = heads(siblings).filter(head -> !waiting.contains(head)).toList();
        return siblings.stream().filter(sibling -> !isPart(sibling) ? !waiting.contains(sibling)
                : heads.stream().anyMatch(head -> labelOf(sibling).map(head.fields()::containsKey).orElse(true))).toList();
    }

    /** Returns the heads that lack a labelled part, unless there is no other head that could serve as the session. */
    static List<SessionRecord> waitingHeads(List<SessionRecord> siblings) {
        List<SessionRecord> waiting = heads(siblings).filter(head -> unfilled(head, siblings).anyMatch(name -> name.startsWith(LABEL))).toList();
        return waiting.size() < heads(siblings).count() ? waiting : List.of();
    }

    /** Returns whether any head has all its parts. */
    static boolean hasWholeSession(List<SessionRecord> siblings) {
        return heads(siblings).anyMatch(head -> unfilled(head, siblings).findAny().isEmpty());
    }

    private static Stream<SessionRecord> heads(List<SessionRecord> siblings) {
        return siblings.stream().filter(sibling -> sibling.isLive() && !isPart(sibling));
    }

    /** Returns the names of the head's placeholders for which no sibling has a field. */
    private static Stream<String> unfilled(SessionRecord head, List<SessionRecord> siblings) {
        return head.fields().keySet().stream().filter(name -> head.fields().get(name).equals(SessionRecord.PLACEHOLDER) && siblings.stream()
                .allMatch(other -> other.fields().getOrDefault(name, SessionRecord.PLACEHOLDER).equals(SessionRecord.PLACEHOLDER)));
    }

    List<SessionRecord> labelled() {
        return rest.stream().filter(part -> labelOf(part).isPresent()).toList();
    }

    /** Returns whether the siblings have these changes or later ones, so that storing the parts again would make no difference. */
    boolean isContainedIn(List<SessionRecord> siblings) {
        List<SessionRecord> all = Stream.of(siblings, rest, List.of(head)).flatMap(List::stream).toList();
        return SessionRecord.merge(all).values().equals(SessionRecord.merge(siblings).values());
    }

    /** Returns a part with only the siblings' tombstones of removed fields, if there are any. Without a head, it is no session. */
    static Optional<SessionRecord> tombstonesOf(List<SessionRecord> siblings) {
        Map<String, Field> fields = new TreeMap<>();
        siblings.forEach(sibling -> sibling.fields().forEach((name, field) -> {
            if (field.value() == null && !field.equals(SessionRecord.PLACEHOLDER) && !name.startsWith(LABEL)) {
                fields.merge(name, field, BinaryOperator.maxBy(Comparator.comparingLong(Field::timestamp)));
            }
        }));
        if (fields.isEmpty()) {
            return Optional.empty();
        }
        SessionValues.REQUIRED.forEach(name -> fields.put(name, new Field(PART_TIMESTAMP, SessionValues.encode(0))));
        return Optional.of(new SessionRecord(State.LIVE, fields, 0, List.of()));
    }

    static boolean isPart(SessionRecord record) {
        return record.isLive() && record.fields().get(SessionValues.CREATED).timestamp() == PART_TIMESTAMP;
    }

    private static Optional<String> labelOf(SessionRecord part) {
        return part.fields().keySet().stream().filter(name -> name.startsWith(LABEL)).findFirst();
    }

    /**
     * Divides a record into parts of at most {@code maxBytes}, or returns an empty result if that is impossible. If the attributes that
     * differ from {@code stored} fit into the head, they go there, so that no part needs a label.
     */
    static Optional<SessionParts> of(SessionRecord record, SessionRecord stored, int maxBytes) {
        List<String> attributes = record.values().fields().keySet().stream().filter(name -> name.startsWith(SessionValues.ATTRIBUTE)).sorted().toList();
        List<String> unchanged = attributes.stream().filter(name -> isUnchanged(record, stored, name)).toList();
        // The floor needs a placeholder for each older attribute. It only guards against a rare race, so it is given up as a last resort.
        return divide(record, stored, unchanged, record.floor(), maxBytes)
                .or(() -> divide(record, stored, attributes, record.floor(), maxBytes))
                .or(() -> divide(record, stored, attributes, 0, maxBytes));
    }

    private static boolean isUnchanged(SessionRecord record, SessionRecord stored, String name) {
        return record.fields().get(name).equals(stored.fields().get(name));
    }

    private static Optional<SessionParts> divide(SessionRecord record, SessionRecord stored, List<String> movedOut, long floor, int maxBytes) {
        Map<String, Field> head = new TreeMap<>(record.fields());
        for (String name : movedOut) {
            head.compute(name, (key, field) -> field.timestamp() <= floor ? SessionRecord.PLACEHOLDER : null);
        }
        List<SessionRecord> rest = new ArrayList<>();
        List<List<String>> groups = new ArrayList<>(movedOut.isEmpty() ? List.of() : List.of(movedOut));
        while (!groups.isEmpty()) {
            List<String> names = groups.remove(groups.size() - 1);
            SessionRecord part = partWith(record, stored, names);
            if (SessionFormat.storedBytes(part) <= maxBytes) {
                rest.add(part);
                head.put(labelOf(part).orElse(names.get(0)), SessionRecord.PLACEHOLDER);
            } else if (names.size() == 1) {
                return Optional.empty();
            } else {
                int middle = middleOf(record, names);
                groups.addAll(List.of(names.subList(0, middle), names.subList(middle, names.size())));
            }
        }
        return Optional.of(new SessionParts(new SessionRecord(State.LIVE, head, floor, List.of()), rest))
                .filter(parts -> SessionFormat.storedBytes(parts.head) <= maxBytes);
    }

    /** A part has no floor, because that would remove the attributes of the other parts in a merge. */
    private static SessionRecord partWith(SessionRecord record, SessionRecord stored, List<String> attributes) {
        Map<String, Field> fields = new TreeMap<>();
        SessionValues.REQUIRED.forEach(name -> fields.put(name, new Field(PART_TIMESTAMP, record.fields().get(name).value())));
        attributes.forEach(name -> fields.put(name, record.fields().get(name)));
        if (!attributes.stream().allMatch(name -> isUnchanged(record, stored, name))) {
            fields.put(LABEL + Long.toHexString(ThreadLocalRandom.current().nextLong()), new Field(PART_TIMESTAMP, null));
        }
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
