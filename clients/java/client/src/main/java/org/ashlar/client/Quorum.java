package org.ashlar.client;

/**
 * Which nodes must respond to the requests of a table.
 *
 * @param ownersOnly whether only replicas count, or null for the table's setting
 * @param hasStrictReads whether only replicas count for reads in any case, and a write must not go ahead without its read
 */
record Quorum(Consistency level, Boolean ownersOnly, boolean hasStrictReads) {
    static final Quorum DEFAULT = new Quorum(Consistency.DEFAULT, null, false);

    void write(WireWriter out, boolean isWrite) {
        Boolean isStrict = hasStrictReads && !isWrite ? Boolean.TRUE : ownersOnly;
        if (level == Consistency.DEFAULT && isStrict == null) {
            return;
        }
        out.struct(Api.REQUEST_OPTIONS_CONSISTENCY);
        level.write(out, isWrite);
        if (isStrict != null) {
            out.bool(Api.CONSISTENCY_OWNERS_ONLY, isStrict);
        }
        out.stop();
    }
}
