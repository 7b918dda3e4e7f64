package io.tollgate.kafka.compat;

import java.util.concurrent.Delayed;
import kafka.network.RequestChannel;
import kafka.server.ClientQuotaManager;
import kafka.server.ClientSensors;

/** 3.8 and 3.9. */
public final class Kafka38Quotas extends ScalaQuotas {
    @Override
    ClientSensors sensors(ClientQuotaManager quotas, RequestChannel.Request request) {
        return quotas.getOrCreateQuotaSensors(request.session(), CLIENT_ID);
    }

    @Override
    Delayed throttledChannel(RequestChannel channel, RequestChannel.Request request, int throttleMs) {
        return ScalaThrottle.start(channel, request, throttleMs);
    }
}
