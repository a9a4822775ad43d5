package org.ashlar.spring;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
import org.ashlar.spring.SessionRecord.Field;
import org.ashlar.spring.SessionRecord.State;

/**
 * Reads the sessions that starters up to 0.15.0 have divided into siblings, which merge into the whole. The next save makes them one value.
 *
 * <p>The head has the metadata, the tombstones and a placeholder for each other part. A part with changed attributes has a unique label,
 * which its head has too. The head and its labelled parts count only once all of them are stored.
 */
final class SessionParts {
    /** The prefix of a label. A label is stored as a tombstone, so that it is no part of the session's values. */
    static final String LABEL = "#";
    /** The timestamp of the label and the metadata in a part. It distinguishes a part from a head, and lets the metadata of every head win. */
    private static final long PART_TIMESTAMP = 2;

    private SessionParts() {}

    /** Returns the siblings that make up the session. These are none if there is no head. */
    static List<SessionRecord> committed(List<SessionRecord> siblings) {
        if (siblings.stream().noneMatch(sibling -> isPart(sibling) || sibling.isIncomplete())) {
            return siblings;
        }
        List<SessionRecord> waiting = waitingHeads(siblings);
        List<SessionRecord> heads = heads(siblings).filter(head -> !waiting.contains(head)).toList();
        return siblings.stream().filter(sibling -> !isPart(sibling) ? !waiting.contains(sibling)
                : heads.stream().anyMatch(head -> labelOf(sibling).map(head.fields()::containsKey).orElse(true))).toList();
    }

    /** Returns the heads that lack a labelled part, unless there is no other head that could serve as the session. */
    private static List<SessionRecord> waitingHeads(List<SessionRecord> siblings) {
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
}
