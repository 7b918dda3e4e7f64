package io.tollgate.kafka.status;

import java.rmi.ConnectException;
import java.rmi.UnknownHostException;
import java.security.GeneralSecurityException;
import javax.net.ssl.SSLException;

/** Why a broker cannot be read, and what to do about it. */
final class Unreachable extends Exception {
    private static final long serialVersionUID = 1;
    /** The server sends these exceptions, so their causes may form a cycle. */
    private static final int MOST_CAUSES = 16;

    final String advice;

    Unreachable(String reason, String advice) {
        super(reason);
        this.advice = advice;
    }

    static Unreachable of(Throwable failure) {
        return of(failure, "Check that the broker runs, that this is its JMX port, and whether it needs --tls.");
    }

    /** RMI wraps a failure several times. The innermost message is the one that helps. */
    static Unreachable of(Throwable failure, String defaultAdvice) {
        String reason = failure.toString();
        String advice = defaultAdvice;
        Throwable cause = failure;
        for (int depth = 0; cause != null && depth < MOST_CAUSES; depth++) {
            if (cause instanceof Unreachable known) {
                return known;
            } else if (cause instanceof SecurityException) {
                return new Unreachable(
                        cause.getMessage(), "Check username and password in the file of --command-config.");
            } else if (cause instanceof SSLException || cause instanceof GeneralSecurityException) {
                advice = "Check the trust store and the key store in the file of --command-config.";
            } else if (cause instanceof ConnectException || cause instanceof UnknownHostException) {
                // Only this message has the host, which may be another than the one that was asked.
                return new Unreachable(
                        cause.getMessage().split(";", 2)[0],
                        "The broker advertises this name in java.rmi.server.hostname, or a firewall blocks its RMI"
                                + " port. Run this command on the broker without an address.");
            } else if (cause instanceof java.net.UnknownHostException) {
                return new Unreachable("unknown host", "Check the host name.");
            } else if (cause instanceof java.net.ConnectException) {
                advice = "Check the address, that the broker runs, and that it has a JMX_PORT.";
            }
            if (cause.getMessage() != null) {
                reason = cause.getMessage().split("; nested exception", 2)[0];
            }
            cause = cause.getCause();
        }
        return new Unreachable(reason, advice);
    }
}
