package org.ashlar.client;

import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** The progress of a scan. Each page gets the full timeout. */
final class Cursor {
    private final RawTable table;
    private final Range range;
    private final byte[] prefix;
    private final boolean keysOnly;
    private byte[] position = {};
    private long returned;
    private boolean hasMore;

    Cursor(RawTable table, Range range, boolean keysOnly) {
        this.table = table;
        this.range = range;
        this.keysOnly = keysOnly;
        prefix = range.effectivePrefix();
        hasMore = range.isWithinBounds(range.from);
    }

    static Cursor forPage(RawTable table, Range range, String after) {
        if (range.limit == 0) {
            throw new RejectedException("a page needs a range with a limit");
        }
        Cursor cursor = new Cursor(table, range, false);
        try {
            cursor.position = Base64.getUrlDecoder().decode(after == null ? "" : after);
        } catch (IllegalArgumentException e) {
            throw new RejectedException("after must be the token that the previous page returned as next");
        }
        return cursor;
    }

    boolean hasMore() {
        return hasMore;
    }

    Optional<String> token() {
        return position.length == 0 ? Optional.empty() : Optional.of(Base64.getUrlEncoder().withoutPadding().encodeToString(position));
    }

    /** Fetches the entries of the next page, which may be empty. */
    List<Response> fetch(Operation operation) {
        Response page = table.client.send(operation.newDeadline(), request());
        List<Response> selected = new ArrayList<>(page.items.size());
        for (Response item : page.items) {
            if (range.limit == 0 || returned < range.limit) {
                selected.add(item);
                returned++;
            }
        }
        position = page.position;
        hasMore = position.length > 0 && (range.limit == 0 || returned < range.limit);
        return selected;
    }

    /** Returns the remaining entries. The hooks see each page as one call. */
    Stream<Response> stream(long timeout) {
        return StreamSupport.stream(new Spliterators.AbstractSpliterator<Response>(Long.MAX_VALUE, Spliterator.ORDERED) {
            private Iterator<Response> page = Collections.emptyIterator();

            @Override
            public boolean tryAdvance(Consumer<? super Response> action) {
                while (!page.hasNext()) {
                    if (!hasMore) {
                        return false;
                    }
                    page = table.call("scan", timeout, Cursor.this::fetch).iterator();
                }
                action.accept(page.next());
                return true;
            }
        }, false);
    }

    private Request request() {
        int limit = range.limit == 0 ? 0 : (int) (range.limit - returned);
        Request request = table.request(Method.SCAN, null);
        request.group = ring -> ring.groupOfPrefix(table.name, prefix);
        request.fields = (out, hello) -> {
            out.bytesUnlessEmpty(Api.SCAN_REQUEST_PAGE, position);
            out.i32(Api.SCAN_REQUEST_LIMIT, limit);
            out.bytesUnlessEmpty(Api.SCAN_REQUEST_PREFIX, prefix);
            out.flag(Api.SCAN_REQUEST_REVERSE, range.isReversed);
            out.flag(Api.SCAN_REQUEST_KEYS_ONLY, keysOnly);
        };
        request.trailer = out -> {
            out.bytesUnlessEmpty(Api.SCAN_REQUEST_FROM_KEY, range.from);
            out.bytesUnlessEmpty(Api.SCAN_REQUEST_TO_KEY, range.to);
        };
        return request;
    }
}
