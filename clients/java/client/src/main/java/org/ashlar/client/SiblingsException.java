package org.ashlar.client;

/** A key has several concurrent values (siblings), and the table does not say how to merge them. */
public final class SiblingsException extends AshlarException {
    private static final long serialVersionUID = 1;

    private final transient Entry<?> entry;

    SiblingsException(Entry<?> entry) {
        super(ErrorCode.NONE, "", "the key has " + entry.siblings().size() + " concurrent values (siblings): save one value in place of "
                + "this exception's entry, or open the table with withMerge or withLatest", null);
        this.entry = entry;
    }

    /** Returns the entry that was read, which has the {@linkplain Entry#siblings siblings}. {@link Table#save} replaces them all. */
    public Entry<?> entry() {
        return entry;
    }
}
