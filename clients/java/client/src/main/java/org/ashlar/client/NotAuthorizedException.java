package org.ashlar.client;

/** The client lacks a permission or a certificate. The message says which. */
public final class NotAuthorizedException extends RejectedException {
    private static final long serialVersionUID = 1;

    NotAuthorizedException(String detail, Throwable cause) {
        super(ErrorCode.NOT_AUTHORIZED, detail, cause);
    }
}
