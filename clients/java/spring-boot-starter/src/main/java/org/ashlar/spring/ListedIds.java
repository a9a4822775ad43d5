package org.ashlar.spring;

import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * Recognises the very string objects that a search for a user's sessions has returned as IDs.
 *
 * <p>Spring Security ends a listed session by loading it again with that string, and marking it as expired. That must work even if the
 * session cannot be deserialized. A web request, whose equal ID comes from its cookie, must not get such a session.
 */
final class ListedIds {
    private final Map<String, WeakReference<String>> listed = new WeakHashMap<>();

    /** Returns an equal string, which is recognised for as long as it is in use. */
    synchronized String list(String id) {
        String known = find(id);
        if (known == null) {
            known = new String(id);
            listed.put(known, new WeakReference<>(known));
        }
        return known;
    }

    synchronized boolean isListed(String id) {
        return find(id) == id;
    }

    private String find(String id) {
        WeakReference<String> known = listed.get(id);
        return known == null ? null : known.get();
    }
}
