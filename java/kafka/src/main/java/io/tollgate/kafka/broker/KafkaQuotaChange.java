package io.tollgate.kafka.broker;

import io.tollgate.kafka.config.ClientQuotas.Users;
import io.tollgate.kafka.config.LiveQuotas;
import kafka.server.metadata.ClientIdEntity;
import kafka.server.metadata.DefaultUserEntity$;
import kafka.server.metadata.DefaultUserExplicitClientIdEntity;
import kafka.server.metadata.ExplicitUserExplicitClientIdEntity;
import kafka.server.metadata.UserEntity;
import scala.Option;

/** Reads a changed quota from the objects in which Kafka's metadata listener has it. */
public final class KafkaQuotaChange {
    private KafkaQuotaChange() {}

    /**
     * @param entity a kafka.server.metadata.QuotaEntity
     * @param value a scala.Option of a Double; empty if the quota was removed
     */
    public static void apply(Object entity, Object value, LiveQuotas quotas) {
        Option<?> option = (Option<?>) value;
        Double perHour = option.isEmpty() ? null : (Double) option.get();
        if (entity instanceof UserEntity user) {
            quotas.set(user.user(), perHour);
        } else if (entity == DefaultUserEntity$.MODULE$) {
            quotas.setDefault(perHour);
        } else if (entity instanceof ExplicitUserExplicitClientIdEntity both) {
            quotas.setOfClient(Users.named(both.user()), both.clientId(), perHour);
        } else if (entity instanceof DefaultUserExplicitClientIdEntity client) {
            quotas.setOfClient(Users.EACH, client.clientId(), perHour);
        } else if (entity instanceof ClientIdEntity client) {
            quotas.setOfClient(Users.ALL, client.clientId(), perHour);
        } else {
            quotas.ignore(entity.toString(), perHour);
        }
    }
}
