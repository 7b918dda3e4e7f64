package io.tollgate.kafka.config;

import java.net.InetAddress;
import java.nio.ByteBuffer;

/**
 * How the clients of one user are told apart, so that they share its quota. The client.id does not
 * serve: Java numbers its default ones, so a loop of producers would be a new client each time.
 */
public enum Source {
    /** By the address from which a client connects. */
    ADDRESS,
    /** Not at all: whoever comes first gets the quota. */
    NONE;

    /**
     * The engine's number for an address. An IPv6 address counts by its first 64 bits, because one
     * machine may use all addresses that begin with them.
     */
    public static long of(InetAddress address) {
        ByteBuffer bytes = ByteBuffer.wrap(address.getAddress());
        // No IPv6 network begins with 0:ffff, so an IPv4 address never equals one.
        return bytes.remaining() == Integer.BYTES
                ? 0xffff_0000_0000L | Integer.toUnsignedLong(bytes.getInt())
                : bytes.getLong();
    }

    /** Returns the IPv4 address or the IPv6 network for which {@link #of} has returned a number. */
    public static String describe(long source) {
        if (source >>> Integer.SIZE == 0xffff) {
            return (source >> 24 & 0xff) + "." + (source >> 16 & 0xff) + "." + (source >> 8 & 0xff) + "."
                    + (source & 0xff);
        }
        return String.format(
                "%x:%x:%x:%x::/64", source >>> 48, source >> 32 & 0xffff, source >> 16 & 0xffff, source & 0xffff);
    }
}
