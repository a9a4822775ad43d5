package org.ashlar.spring;

/** How a write affects the expiry of a session. */
enum Renewal {
    /** The expiry stays as it is, as when an administrator changes another user's session. */
    NONE,
    /** The timeout starts again at the time of the write, so a slow request never shortens the lifetime. */
    FROM_NOW,
    /** The timeout counts from the last access, which the application has deliberately set to a time in the past. */
    FROM_LAST_ACCESS
}
