package io.tollgate.kafka.admit;

import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Setting;

/** Why a request is refused. */
enum Cause {
    QUOTA,
    HEAP,
    /** It would overtake a refused batch. */
    ORDER,
    /** It would do so if this broker became its leader just now. */
    NOT_LEADER;

    /** For the client. */
    String message(String user, int throttleMs) {
        return switch (this) {
            case QUOTA ->
                "User '" + user + "' has used too many new producer IDs on this broker (quota " + LiveQuotas.KEY
                        + " or " + Setting.RATE.key + "). Retry in " + throttleMs + " ms";
            case HEAP ->
                "User '" + user + "' has used too many new producer IDs for this broker's heap ("
                        + Setting.HEAP_SHARE.key + "). Retry in " + throttleMs + " ms";
            case ORDER -> "An earlier batch of this producer was not written. Send that one first";
            case NOT_LEADER -> "This broker does not lead the partition";
        };
    }
}
