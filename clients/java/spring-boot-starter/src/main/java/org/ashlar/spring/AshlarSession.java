package org.ashlar.spring;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.Session;
import org.springframework.util.ClassUtils;

/** One request's view of a session. Its changes are stored by {@link AshlarSessionRepository#save}. */
public final class AshlarSession implements Session {
    /** A longer timeout means that the session never expires. This keeps its TTL below the limit of about 100 years. */
    private static final Duration MAX_TIMEOUT = Duration.ofDays(80 * 365);
    private static final Duration NEVER = Duration.ofSeconds(-1);
    private static final Set<String> PRINCIPAL_ATTRIBUTES = Set.of(FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME, "SPRING_SECURITY_CONTEXT");

    private final UnaryOperator<String> newIdFor; // It receives the ID under which the session is stored.
    private final Predicate<Saved> extend; // It restarts the timeout of the stored session, and returns whether it could.
    private final Instant created;
    private final Map<String, Object> attributes = new ConcurrentHashMap<>();
    private final Set<String> changedAttributes = ConcurrentHashMap.newKeySet();
    private final Set<String> assignedAttributes = ConcurrentHashMap.newKeySet(); // The others have only been removed or put back.
    private volatile Throwable readFailure;
    private volatile String id;
    private volatile Instant accessed;
    private volatile Instant idleSince; // Unlike a loaded access time, it is always from this machine's clock.
    private volatile boolean isExtended;
    private volatile Duration timeout;
    private volatile Renewal renewal = Renewal.FROM_NOW;
    private volatile Saved saved = new Saved(null, SessionValues.NONE);

    /**
     * The session as this request last loaded or saved it.
     *
     * @param id null if the session is new
     */
    record Saved(String id, SessionValues values) {}

    /** Creates a new session. */
    AshlarSession(String id, Duration timeout, UnaryOperator<String> newIdFor, Predicate<Saved> extend) {
        this.newIdFor = newIdFor;
        this.extend = extend;
        this.id = id;
        this.timeout = bounded(timeout);
        created = Instant.now();
        accessed = created;
        idleSince = created;
    }

    /**
     * Deserializes a stored session. It reads all attributes at once, so that an unreadable one cannot fail the request later. Such an
     * attribute is left out, but stays stored.
     *
     * @param expires null if the session never expires
     */
    AshlarSession(Saved saved, Instant expires, AshlarSerializer serializer, UnaryOperator<String> newIdFor, Predicate<Saved> extend) {
        this.newIdFor = newIdFor;
        this.extend = extend;
        this.saved = saved;
        id = saved.id();
        timeout = saved.values().timeout();
        created = saved.values().created();
        accessed = lastAccess(saved.values(), expires);
        idleSince = Instant.now();
        renewal = Renewal.NONE;
        for (Map.Entry<String, ByteBuffer> field : saved.values().fields().entrySet()) {
            if (field.getKey().startsWith(SessionValues.ATTRIBUTE)) {
                try {
                    attributes.put(field.getKey().substring(SessionValues.ATTRIBUTE.length()), serializer.deserialize(field.getValue().array()));
                } catch (IOException | ClassNotFoundException | RuntimeException | LinkageError e) {
                    readFailure = e;
                }
            }
        }
    }

    /** Returns why an attribute was left out, or null. */
    Throwable readFailure() {
        return readFailure;
    }

    /** A touch stores no time, but the expiry reveals when it happened. None happens within a quarter of the timeout after a write. */
    private static Instant lastAccess(SessionValues values, Instant expires) {
        if (expires == null) {
            return values.accessed();
        }
        Instant renewed = expires.minus(values.ttl());
        return renewed.isAfter(values.accessed().plus(values.timeout().dividedBy(8))) ? renewed : values.accessed();
    }

    private static Duration bounded(Duration timeout) {
        if (timeout.compareTo(MAX_TIMEOUT) > 0 || timeout.isNegative()) {
            return NEVER;
        }
        return Duration.ofMillis(timeout.toMillis());
    }

    @Override
    public String getId() {
        return id;
    }

    @Override
    public String changeSessionId() {
        id = newIdFor.apply(saved.id());
        return id;
    }

    @Override
    @SuppressWarnings("unchecked")
    public <T> T getAttribute(String name) {
        return name == null ? null : (T) attributes.get(name);
    }

    @Override
    public Set<String> getAttributeNames() {
        return Set.copyOf(attributes.keySet());
    }

    /**
     * Sets an attribute, which replaces what other requests have saved since the load. However, putting back the session's own object
     * counts only if that object has changed, because Spring does so with every session-scoped bean that a request has used.
     */
    @Override
    public void setAttribute(String name, Object value) {
        if (value == null) {
            attributes.remove(name);
        } else if (attributes.put(name, value) != value || isSharedConstant(value)) {
            assignedAttributes.add(name);
        }
        changedAttributes.add(name);
    }

    /** Returns whether equal values of this type tend to be the same object, whose identity then does not show where it came from. */
    private static boolean isSharedConstant(Object value) {
        return value instanceof Enum || value instanceof Locale || ClassUtils.isPrimitiveWrapper(value.getClass());
    }

    @Override
    public void removeAttribute(String name) {
        setAttribute(name, null);
    }

    @Override
    public Instant getCreationTime() {
        return created;
    }

    /** Records an access. If the time is the present, this extends the stored session at once, so that it cannot expire before the save. */
    @Override
    public void setLastAccessedTime(Instant time) {
        renewal = time.isBefore(Instant.now().minusSeconds(1)) ? Renewal.FROM_LAST_ACCESS : Renewal.FROM_NOW;
        accessed = time;
        idleSince = time;
        isExtended = renewal == Renewal.FROM_NOW && saved.id() != null && extend.test(saved);
    }

    /** Returns the time of the last access. In a session that was just loaded, it may be early by up to a quarter of the timeout. */
    @Override
    public Instant getLastAccessedTime() {
        return accessed;
    }

    /** Sets the timeout. As in Spring's own repositories, a negative one means that the session never expires, and zero ends it. */
    @Override
    public void setMaxInactiveInterval(Duration interval) {
        Duration wanted = bounded(Objects.requireNonNull(interval, "interval"));
        if (renewal == Renewal.NONE && !wanted.equals(timeout)) {
            renewal = Renewal.FROM_NOW;
        }
        timeout = wanted;
    }

    @Override
    public Duration getMaxInactiveInterval() {
        return timeout;
    }

    /** A session that a node has just returned has not expired, whatever this machine's clock shows, so its timeout counts from the load. */
    @Override
    public boolean isExpired() {
        return timeout.isZero() || !timeout.isNegative() && !Instant.now().isBefore(idleSince.plus(timeout));
    }

    /** Returns whether the timeout must still be restarted, even if nothing has changed. */
    boolean needsExtension() {
        return renewal == Renewal.FROM_NOW && !isExtended;
    }

    /** Returns the fields that the application has set on purpose, whether or not their values differ from the loaded ones. */
    Set<String> assignedFields() {
        Set<String> fields = new HashSet<>();
        assignedAttributes.forEach(name -> fields.add(SessionValues.ATTRIBUTE + name));
        if (!Collections.disjoint(assignedAttributes, PRINCIPAL_ATTRIBUTES)) {
            fields.add(SessionValues.USER);
        }
        return fields;
    }

    Saved saved() {
        return saved;
    }

    Renewal renewal() {
        return renewal;
    }

    /** Returns whether the application has ended the session through its timeout or its access time. A slow request alone does not. */
    boolean isExpiredOnPurpose() {
        return timeout.isZero() || renewal == Renewal.FROM_LAST_ACCESS && isExpired();
    }

    /**
     * Returns the session's current values, and serializes only the attributes that were set. The access time is updated only together with
     * another change, so the result equals the saved values whenever a touch is enough.
     *
     * @param user returns the hash of the principal's name, or null
     */
    SessionValues serialize(AshlarSerializer serializer, Supplier<String> user) {
        Map<String, ByteBuffer> fields = new HashMap<>(saved.values().fields());
        for (String name : changedAttributes) {
            Object value = attributes.get(name);
            try {
                setField(fields, SessionValues.ATTRIBUTE + name, value == null ? null : serializeAttribute(serializer, name, value));
            } catch (IOException | ClassNotFoundException e) {
                throw new IllegalArgumentException("cannot serialize the session attribute '" + name + "': " + e, e);
            }
        }
        // The principal may be in an attribute that was left out.
        if (readFailure == null ? !changedAttributes.isEmpty() : !Collections.disjoint(changedAttributes, PRINCIPAL_ATTRIBUTES)) {
            String hash = user.get();
            setField(fields, SessionValues.USER, hash == null ? null : SessionValues.encode(hash));
        }
        fields.put(SessionValues.CREATED, SessionValues.encode(created.toEpochMilli()));
        fields.put(SessionValues.TIMEOUT, SessionValues.encode(timeout.toMillis()));
        if (!fields.equals(saved.values().fields()) || !id.equals(saved.id()) || renewal == Renewal.FROM_LAST_ACCESS || isAccessUnrecorded()) {
            fields.put(SessionValues.ACCESSED, SessionValues.encode(accessed.toEpochMilli()));
        }
        return new SessionValues(fields);
    }

    /** Returns the loaded bytes for an object that was put back unchanged, even if it now serializes differently, as a hash map may. */
    private ByteBuffer serializeAttribute(AshlarSerializer serializer, String name, Object value) throws IOException, ClassNotFoundException {
        ByteBuffer bytes = ByteBuffer.wrap(serializer.serialize(value));
        ByteBuffer loaded = saved.values().fields().get(SessionValues.ATTRIBUTE + name);
        if (loaded == null || loaded.equals(bytes) || assignedAttributes.contains(name)) {
            return bytes;
        }
        return Arrays.equals(serializer.serialize(serializer.deserialize(loaded.array())), bytes.array()) ? loaded : bytes;
    }

    /** A session without an expiry is never touched, so its access time is written from time to time instead. */
    private boolean isAccessUnrecorded() {
        return timeout.isNegative() && accessed.isAfter(saved.values().accessed().plus(Duration.ofMinutes(10)));
    }

    private static void setField(Map<String, ByteBuffer> fields, String name, ByteBuffer value) {
        fields.compute(name, (key, old) -> value);
    }

    void markSaved(Saved now) {
        saved = now;
        renewal = Renewal.NONE;
        isExtended = false;
        changedAttributes.clear();
        assignedAttributes.clear();
    }
}
